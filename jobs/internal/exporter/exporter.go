// Package exporter exposes Prometheus metrics that the brokers do not provide themselves: broker reachability,
// consumer lag for both active and inactive groups, and the health of the controller quorum or ZooKeeper
// ensemble.
//
// It polls each broker directly at a fixed interval and serves the latest results, so a dead broker delays
// neither the other brokers' polls nor a scrape. Between polls, it pings the brokers to detect short outages.
package exporter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/internal/program"
)

// Main runs the program until ctx is canceled and returns its exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s Settings
	flags := program.NewFlags("weir-exporter", stderr)
	check := s.flags(flags)
	if code, done := flags.Read(args, stdout, check); done {
		return code
	}
	log := program.Logger(stderr)
	fmt.Fprintf(stderr, "weir-exporter %s: brokers %v, polling every %s, metrics on %s\n", program.Version(), s.Brokers, s.Interval, s.MetricsAddress)
	if err := Run(ctx, s, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	return program.ExitOK
}

// Run polls the cluster every s.Interval until ctx is canceled.
func Run(ctx context.Context, s Settings, log *slog.Logger) error {
	var latest atomic.Pointer[View]
	registry := prometheus.NewRegistry()
	recent := newRecentHealth(s.Interval)
	registry.MustRegister(collector{&latest, recent})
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
	pinged, err := newWatcher(s)
	if err != nil {
		return err
	}
	defer pinged.close()
	var pinging sync.WaitGroup
	defer pinging.Wait()
	pinging.Go(func() { every(ctx, pingInterval, newPinger(pinged, recent).pingAll) })
	every(ctx, s.Interval, func(now time.Time) {
		v := w.poll(now)
		recent.addPartitions(now, v.Cluster)
		latest.Store(v)
	})
	return nil
}

// every calls f immediately, and then at each interval until ctx is canceled.
func every(ctx context.Context, interval time.Duration, f func(now time.Time)) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		f(time.Now())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// health returns an error if there has been no recent poll.
func health(v *View, interval time.Duration) error {
	switch {
	case v == nil:
		return errors.New("the first poll has not completed yet")
	case time.Since(v.CollectedAt) > 2*interval+maxPollTime:
		return fmt.Errorf("the last poll was %s ago", time.Since(v.CollectedAt).Round(time.Second))
	}
	return nil
}
