package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
)

// send sends all records and waits for their acknowledgements. Each record carries its send time as an offset
// from began, which is used to measure its latency.
func (r *run) send(ctx context.Context, began time.Time, rate int) (Result, error) {
	producer, err := sarama.NewAsyncProducerFromClient(r.client)
	if err != nil {
		return Result{}, err
	}
	// Close the producer only after all records are acknowledged. If it were closed right after the last send,
	// it would reject the records that sarama retries. If ctx is canceled, in-flight records are abandoned.
	defer producer.AsyncClose()
	fed := make(chan int, 1)
	go func() {
		n := 0
		defer func() { fed <- n }()
		for ; n < r.Records && r.pace(ctx, began, n, rate); n++ {
			sent := time.Since(began)
			m := &sarama.ProducerMessage{Topic: r.topic, Value: sarama.ByteEncoder(r.value(sent)), Metadata: sent}
			select {
			case producer.Input() <- m:
			case <-ctx.Done():
				return
			}
		}
	}()
	histogram := newHistogram()
	var result Result
	var failed error
	for total := r.Records; result.Records+result.Failed < total; {
		select {
		case m := <-producer.Successes():
			result.Records++
			r.ends[m.Partition] = max(r.ends[m.Partition], m.Offset+1)
			recordLatency(histogram, time.Since(began)-m.Metadata.(time.Duration))
		case e := <-producer.Errors():
			result.Failed++
			failed = e.Err
		case total = <-fed:
		case <-ctx.Done():
			return Result{}, context.Cause(ctx)
		}
	}
	result.Seconds, result.Latency = time.Since(began).Seconds(), latencyOf(histogram)
	if failed != nil {
		failed = fmt.Errorf("%d of %d records were not acknowledged; last error: %w", result.Failed, r.Records, failed)
	}
	return result, errors.Join(failed, ctx.Err())
}

// endToEnd produces and consumes concurrently, measuring the time from send to receipt.
func (r *run) endToEnd(ctx context.Context) (Result, error) {
	messages, stop, err := r.subscribe(ctx)
	if err != nil {
		return Result{}, err
	}
	defer stop()
	histogram := newHistogram()
	began := time.Now()
	var read int
	var readErr error
	var wg sync.WaitGroup
	wg.Go(func() {
		read, readErr = take(ctx, messages, r.Records, func(value []byte) {
			if len(value) >= minSize {
				recordLatency(histogram, time.Since(began)-time.Duration(binary.BigEndian.Uint64(value)))
			}
		})
	})
	sent, err := r.send(ctx, began, r.Rate)
	wg.Wait()
	if ctx.Err() != nil { // an interrupted run would wrongly report records as lost
		return Result{}, context.Cause(ctx)
	}
	result := Result{Records: read, Seconds: time.Since(began).Seconds(), Latency: latencyOf(histogram), Failed: sent.Failed, Lost: sent.Records - read}
	return result, errors.Join(err, readErr)
}

// subscribe consumes the measured records from all partitions until stop is called. It uses its own client
// because the producer's connections allow only one request in flight, so produce requests would queue behind
// the fetches that are waiting for them.
func (r *run) subscribe(ctx context.Context) (_ <-chan *sarama.ConsumerMessage, stop func(), _ error) {
	config := r.session.Config()
	config.Consumer.Return.Errors = false
	client, err := r.open(ctx, config)
	if err != nil {
		return nil, nil, err
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return nil, nil, errors.Join(err, client.Close())
	}
	messages := make(chan *sarama.ConsumerMessage, 1024)
	ctx, cancel := context.WithCancel(ctx)
	var partitions []sarama.PartitionConsumer
	stop = func() {
		cancel()
		for _, p := range partitions {
			p.AsyncClose()
		}
		_ = client.Close() // read-only; a close error is harmless
	}
	for p, from := range r.begins {
		partition, err := timeout.Bounded(ctx, func() (sarama.PartitionConsumer, error) {
			return consumer.ConsumePartition(r.topic, int32(p), from)
		})
		if err != nil {
			stop()
			return nil, nil, fmt.Errorf("consume partition %d: %w", p, err)
		}
		partitions = append(partitions, partition)
		go func() {
			for m := range partition.Messages() {
				select {
				case messages <- m:
				case <-ctx.Done():
					return
				}
			}
		}()
	}
	return messages, stop, nil
}

// take calls do for each of count records. It gives up if none arrives within idleTimeout.
func take(ctx context.Context, messages <-chan *sarama.ConsumerMessage, count int, do func(value []byte)) (int, error) {
	idle := time.NewTimer(idleTimeout)
	defer idle.Stop()
	for n := 0; ; {
		if n == count {
			return n, nil
		}
		select {
		case m := <-messages:
			n++
			do(m.Value)
			idle.Reset(idleTimeout)
		case <-idle.C:
			return n, fmt.Errorf("consumed only %d of %d records: no records received for %v", n, count, idleTimeout)
		case <-ctx.Done():
			return n, context.Cause(ctx)
		}
	}
}
