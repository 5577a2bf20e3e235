package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

// Fetch request parameters. They match the defaults of Kafka's own consumer.
const (
	fetchBytes = 1 << 20
	fetchWait  = 500 * time.Millisecond
	// fetchVersion is the first version with record batches and the oldest that Kafka 4 still supports.
	fetchVersion = 4
)

// fetchPause is the backoff between attempts to fetch from a leaderless partition.
const fetchPause = 100 * time.Millisecond

// fetched holds the result for one partition.
type fetched struct {
	records int
	next    int64
	// took holds the latencies of requests that returned records. Empty fetches are excluded because they
	// always take the full fetchWait.
	took *hdrhistogram.Histogram
	err  error
}

// consume reads all records that were sent, with one request in flight per partition. It issues its own fetch
// requests because sarama's consumer does not expose request latencies.
func (r *run) consume(ctx context.Context, sent Result) (Result, error) {
	began := time.Now()
	partitions := make([]fetched, r.Partitions)
	var wg sync.WaitGroup
	for p := range partitions {
		wg.Go(func() { partitions[p] = r.fetchAll(ctx, int32(p)) })
	}
	wg.Wait()
	result := Result{Seconds: time.Since(began).Seconds(), Failed: sent.Failed}
	took := newHistogram()
	var errs []error
	for _, f := range partitions {
		result.Records += f.records
		took.Merge(f.took)
		errs = append(errs, f.err)
	}
	result.Lost = max(0, sent.Records-result.Records) // a record may have been written even though its send failed
	if result.Fetches = int(took.TotalCount()); result.Fetches > 0 {
		result.FetchLatency = latencyOf(took)
	}
	return result, errors.Join(errs...)
}

// fetchAll reads a partition up to the last acknowledged offset, following leader changes.
func (r *run) fetchAll(ctx context.Context, p int32) fetched {
	f := fetched{took: newHistogram(), next: r.begins[p]}
	for last := time.Now(); ; {
		before := f.next
		err := r.fetchFrom(ctx, p, &f)
		if f.next > before {
			last = time.Now()
		}
		switch {
		case ctx.Err() != nil:
			f.err = context.Cause(ctx)
			return f
		case err == nil:
			return f
		case time.Since(last) > idleTimeout:
			f.err = fmt.Errorf("partition %d stalled at offset %d of %d: no records received for %v: %w", p, f.next, r.ends[p], idleTimeout, err)
			return f
		}
		_ = timeout.Pause(ctx, fetchPause)    // the next iteration checks ctx
		_ = r.client.RefreshMetadata(r.topic) // if this fails, the next fetch fails too and reports the error
	}
}

// fetchFrom continues reading from the partition's current leader. It uses a dedicated connection because, on
// the client's connection, requests would queue behind those for other partitions.
func (r *run) fetchFrom(ctx context.Context, p int32, f *fetched) error {
	leader, err := r.client.Leader(r.topic, p)
	if err != nil {
		return err
	}
	b, err := rawrequest.Connect(r.client.Config(), leader.Addr())
	if err != nil {
		return err
	}
	defer b.Close()
	for f.next < r.ends[p] && ctx.Err() == nil {
		start, before := time.Now(), f.records
		block, err := rawrequest.Fetch{Version: fetchVersion, Topic: r.topic, ID: p, Offset: f.next, MaxBytes: fetchBytes, MaxWait: fetchWait}.From(b)
		took := time.Since(start)
		if err != nil {
			return err
		}
		f.next, _ = rawrequest.Walk(block, f.next, func(int64, *sarama.RecordBatch, *sarama.Record) bool { f.records++; return true })
		if f.records > before {
			recordLatency(f.took, took)
		}
	}
	return nil
}
