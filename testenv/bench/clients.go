package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
)

// The load during a rolling restart. It is light, because the brokers and the tools share the host's cores.
const (
	clientPartitions = 30
	clientRate       = 300
	// clientWarmUp is the number of first records that are not measured, because they open the connections.
	clientWarmUp = clientRate
)

var clientTopic = kafka.Topic{Name: "bench-clients", Partitions: clientPartitions, ReplicationFactor: 3}

// underLoad calls do while a producer writes to every partition with acks=all, and returns the latency of each record. The
// producer keeps its rate during a pause, so that every record that an application would have had to hold counts.
func underLoad(bootstrap []string, do func() error) (latencies []time.Duration, _ error) {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	config.Producer.Partitioner = sarama.NewRoundRobinPartitioner
	config.Producer.Retry.Max = int(settleTimeout / config.Producer.Retry.Backoff)
	config.Metadata.Retry.Backoff = config.Producer.Retry.Backoff // 100 ms, like retry.backoff.ms of the Java client
	producer, err := sarama.NewAsyncProducer(bootstrap, config)
	if err != nil {
		return nil, err
	}
	var all sync.WaitGroup
	var failed error
	warm, stop := make(chan struct{}), make(chan struct{})
	begin := sync.OnceFunc(func() { close(warm) })
	all.Go(func() { produceUntil(producer, stop) })
	all.Go(func() {
		for m := range producer.Successes() {
			if latencies = append(latencies, time.Since(m.Metadata.(time.Time))); len(latencies) == clientWarmUp {
				begin()
			}
		}
	})
	all.Go(func() {
		for e := range producer.Errors() {
			failed = cmp.Or(failed, fmt.Errorf("a client's write failed: %w", e))
			begin()
		}
	})
	<-warm
	err = do()
	close(stop)
	all.Wait()
	return slices.Clone(latencies[min(clientWarmUp, len(latencies)):]), errors.Join(err, failed)
}

// produceUntil sends records at clientRate, each with the time at which it was due, and then closes the producer.
func produceUntil(producer sarama.AsyncProducer, stop <-chan struct{}) {
	defer producer.AsyncClose()
	value := sarama.ByteEncoder(make([]byte, 100))
	for due := time.Now(); ; due = due.Add(time.Second / clientRate) {
		select {
		case <-stop:
			return
		case <-time.After(time.Until(due)):
			producer.Input() <- &sarama.ProducerMessage{Topic: clientTopic.Name, Value: value, Metadata: due}
		}
	}
}
