// Linked fetches a release by its built-in lock file and prints the path of a directory that contains its
// files, for use by local tools such as a compiler:
//
//	linked spark 4.3.0
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"

	"weir/provision/release"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "linked:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 2 {
		return errors.New("expected a release name and version, such as spark 4.3.0")
	}
	lock, err := release.Named(args[0], args[1])
	if err != nil {
		return err
	}
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	store := release.Store{Dir: cache, Sources: release.DefaultSources(), Progress: func(p release.Progress) { fmt.Fprintln(os.Stderr, p) }}
	dir, err := store.Link(ctx, lock)
	if err != nil {
		return err
	}
	fmt.Println(dir)
	return nil
}
