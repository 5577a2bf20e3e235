// Package exporter shows for Prometheus what the brokers' own metrics do not tell: which brokers
// answer, how far groups are behind, whether or not they run, and who keeps the metadata.
//
// It asks each broker itself, at an interval, and answers from what it saw last: a dead broker delays
// neither the others nor Prometheus.
package exporter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/program"
)

// Main runs the program until ctx is cancelled, and returns its exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s Settings
	flags := program.NewFlags("weir-exporter", stderr)
	check := s.flags(flags)
	if code, done := flags.Read(args, stdout, check); done {
		return code
	}
	log := program.Logger(stderr)
	fmt.Fprintf(stderr, "weir-exporter %s: brokers %v, every %s, metrics on %s\n", program.Version(), s.Brokers, s.Interval, s.MetricsAddress)
	if err := Run(ctx, s, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	return program.ExitOK
}

// Run looks at the cluster at the interval of the settings, until ctx is cancelled.
func Run(ctx context.Context, s Settings, log *slog.Logger) error {
	var latest atomic.Pointer[View]
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector{&latest})
	page, err := program.Serve(s.MetricsAddress, registry, func() error { return health(latest.Load(), s.Interval) }, log)
	if err != nil {
		return err
	}
	defer page.Close()
	w, err := newWatcher(s)
	if err != nil {
		return err
	}
	defer w.close()
	ticker := time.NewTicker(s.Interval)
	defer ticker.Stop()
	for {
		latest.Store(w.poll(time.Now()))
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// health says what is wrong where the last look is old.
func health(v *View, interval time.Duration) error {
	switch {
	case v == nil:
		return errors.New("nothing was seen yet")
	case time.Since(v.Taken) > 2*interval+maxPollTime:
		return fmt.Errorf("the last look was %s ago", time.Since(v.Taken).Round(time.Second))
	}
	return nil
}
