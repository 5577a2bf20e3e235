// Prefetch builds the machine image and fetches the default Kafka release, so that `ops up` finds both cached. The
// Makefile runs it while ops is still compiling. It must import only packages that ops imports too, so that
// compiling it first adds no work.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"weir/provision/kafka"
	"weir/provision/release"
	"weir/testenv"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	image := make(chan error)
	go func() {
		_, err := testenv.EnsureImage(ctx, func(line string) { fmt.Println(line) })
		image <- err
	}()
	// A failure is only a warning, because the step that needs the image or the release retries and reports the error.
	if err := errors.Join(fetchKafka(ctx), <-image); err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "warning: prefetching failed, and will be retried:", err)
	}
}

func fetchKafka(ctx context.Context) error {
	lock, err := kafka.Release(kafka.DefaultVersion)
	if err != nil {
		return err
	}
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	store := release.Store{Dir: cache, Sources: release.DefaultSources(), Progress: func(p release.Progress) { fmt.Println(p) }}
	_, err = store.Pack(ctx, lock)
	return err
}
