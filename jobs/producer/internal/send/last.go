package send

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

const (
	// firstStep is the number of offsets at the end of the log that Last scans first. Each further step back is
	// four times as large, up to maxStep.
	firstStep = 10_000
	maxStep   = 1_000_000
	// fetchBytes limits the size of one fetch.
	fetchBytes = 8 << 20
	// readAttempts is the maximum number of consecutive attempts to read part of the log. With backoff they
	// take about half a minute, which allows for a leader election.
	readAttempts = 35
)

// Found is a record that Last found.
type Found struct {
	Offset        int64
	Header, Value []byte
}

// Last searches the partition backward for the last record whose RunHeader satisfies match. If no record does,
// it scans the whole partition and returns nil. It calls progress with each offset that it reaches.
func (w *Writer) Last(ctx context.Context, client sarama.Client, match func(header []byte) bool, progress func(offset int64)) (*Found, error) {
	r := &reverseScanner{partition: partition{client: client, topic: w.options.Topic, id: w.partition}, match: match}
	defer r.disconnect()
	start, end, err := r.bounds(ctx)
	for step := int64(firstStep); err == nil && end > start && r.found == nil; step = min(4*step, maxStep) {
		from := max(start, end-step)
		err = r.read(ctx, from, end)
		end = from
		progress(end)
	}
	if err != nil {
		return nil, fmt.Errorf("search for run %s in topic %s partition %d: %w", w.options.Run, w.options.Topic, w.partition, err)
	}
	return r.found, nil
}

// reverseScanner scans a partition in ranges, from the end to the beginning.
type reverseScanner struct {
	partition
	match  func([]byte) bool
	broker *sarama.Broker
	found  *Found
}

// bounds returns the log start and end offsets.
func (r *reverseScanner) bounds(ctx context.Context) (start, end int64, err error) {
	err = r.retry(ctx, func() error {
		if start, err = r.client.GetOffset(r.topic, r.id, sarama.OffsetOldest); err != nil {
			return err
		}
		end, err = r.client.GetOffset(r.topic, r.id, sarama.OffsetNewest)
		return err
	})
	return start, end, err
}

// read scans the offset range [from, to).
func (r *reverseScanner) read(ctx context.Context, from, to int64) error {
	for from < to {
		err := r.retry(ctx, func() error {
			next, err := r.fetch(from, to)
			if errors.Is(err, sarama.ErrOffsetOutOfRange) { // retention may have advanced the log start offset
				if oldest, _ := r.client.GetOffset(r.topic, r.id, sarama.OffsetOldest); oldest > from {
					next, err = oldest, nil
				}
			}
			from = max(from, next)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// retry calls read until it succeeds, up to readAttempts times.
func (r *reverseScanner) retry(ctx context.Context, read func() error) error {
	for failures := 1; ; failures++ {
		err := read()
		if err == nil || failures == readAttempts || ctx.Err() != nil {
			return err
		}
		r.disconnect()
		if kafkaclient.Pause(ctx, failures) != nil {
			return context.Cause(ctx)
		}
		_ = r.client.RefreshMetadata(r.topic) // best effort; errors surface on the next attempt
	}
}

// fetch sends one Fetch request and returns the next offset to read.
func (r *reverseScanner) fetch(from, to int64) (next int64, err error) {
	if r.broker == nil {
		if r.broker, err = r.dial(); err != nil {
			return from, err
		}
	}
	block, err := rawrequest.Fetch{Version: 11, Topic: r.topic, ID: r.id, Offset: from, MaxBytes: fetchBytes, MaxWait: time.Second}.From(r.broker)
	if err != nil {
		return from, fmt.Errorf("fetch from %s: %w", r.broker.Addr(), err)
	}
	if next = r.scan(block, from, to); next == from {
		return from, fmt.Errorf("fetch at offset %d returned no records, expected records up to offset %d", from, to)
	}
	return next, nil
}

// scan records the last matching record in the offset range [from, to), and returns the offset that follows the block.
func (r *reverseScanner) scan(block *sarama.FetchResponseBlock, from, to int64) (next int64) {
	next, _ = rawrequest.Walk(block, from, func(offset int64, _ *sarama.RecordBatch, record *sarama.Record) bool {
		for _, h := range record.Headers {
			if offset < to && string(h.Key) == RunHeader && r.match(h.Value) {
				r.found = &Found{Offset: offset, Header: h.Value, Value: record.Value}
			}
		}
		return true
	})
	return next
}

func (r *reverseScanner) disconnect() {
	if r.broker != nil {
		_ = r.broker.Close() // read-only; a close error is harmless
		r.broker = nil
	}
}
