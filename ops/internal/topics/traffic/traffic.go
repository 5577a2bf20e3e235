// Package traffic samples the write and read rates of a cluster's partitions.
package traffic

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/throughput"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/remote/timeout"
)

// Rate and Sample are defined by the planner, which cannot import the jobs' meter.
type (
	Rate   = reassign.Rate
	Sample = reassign.Sample
)

// queryTimeout bounds the observation of one broker, including a connection through SSH.
const queryTimeout = 6 * time.Second

// A sample has up to maxIntervals intervals of at least minInterval, so that a log that shrinks in one of them is still
// measured by the others.
const (
	maxIntervals = 5
	minInterval  = time.Second
)

// Measure observes all partitions for a duration. It fails only if there is no metadata or ctx is canceled.
func Measure(ctx context.Context, s reassign.Conn, duration time.Duration) (Sample, error) {
	view, err := s.View(ctx)
	if err != nil {
		return Sample{}, err
	}
	sample := Sample{Duration: duration, View: view}
	var meter throughput.Meter
	var earlier, later throughput.Commits
	var groups sync.WaitGroup
	defer groups.Wait()
	intervals := min(max(1, duration/minInterval), maxIntervals)
	for i := range intervals + 1 {
		if i > 0 {
			if err := timeout.Pause(ctx, duration/intervals); err != nil {
				return Sample{}, err
			}
		}
		if i == 0 && intervals > 1 { // few groups commit during a shorter sample
			groups.Go(func() { earlier, _ = committed(ctx, s, sample.View) })
		} else if i == intervals-1 {
			groups.Go(func() { later, sample.GroupsErr = committed(ctx, s, sample.View) })
		}
		if complete := observe(ctx, s, view, &meter); !complete && intervals > 1 {
			if fresh, err := s.View(ctx); err == nil { // leaders may have changed
				view = fresh
			}
		}
	}
	groups.Wait()
	sample.Rates = map[rawrequest.Partition]Rate{}
	for partition, rate := range meter.Rates(earlier, later) {
		sample.Rates[partition] = Rate(rate)
	}
	return sample, ctx.Err()
}

// observe adds the logs of all leaders to meter, and reports whether none is missing.
func observe(ctx context.Context, s reassign.Conn, view cluster.View, meter *throughput.Meter) (complete bool) {
	led, missing := map[int32][]rawrequest.Partition{}, 0
	for _, p := range view.Partitions {
		if !p.Offline() {
			led[p.Leader], missing = append(led[p.Leader], p.Key()), missing+1
		}
	}
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	responses, _ := adminapi.QueryAll(ctx, s.Access().Config(ctx), view.Brokers, func(id int32, b *sarama.Broker) (map[rawrequest.Partition]throughput.Log, error) {
		return throughput.Observe(b, s.Access().Version, id, led[id])
	})
	for _, logs := range responses {
		meter.Add(logs)
		missing -= len(logs)
	}
	return missing == 0
}

// committed returns the offsets of all groups whose coordinators respond.
func committed(ctx context.Context, s reassign.Conn, view cluster.View) (throughput.Commits, error) {
	all, failed := opsconn.Groups(ctx, s.Access(), view).ReadAll(ctx)
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		errs = append(errs, fmt.Errorf("broker %d: %w", id, failed[id]))
	}
	return throughput.CommitsOf(all), errors.Join(errs...)
}
