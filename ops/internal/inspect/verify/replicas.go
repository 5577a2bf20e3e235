package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

const (
	// replicasLimit allows for waiting for the probe and then reading the replicas.
	replicasLimit = 25 * time.Second
	// replicaTimeout bounds the wait for a follower's high watermark to advance. The follower learns it from
	// its next fetch, half a second later.
	replicaTimeout = 5 * time.Second
	// replicaPoll is the interval at which the follower is polled in the meantime.
	replicaPoll = 100 * time.Millisecond
	// replicaBytes limits the size of a fetch response. The probe messages take about 10 KiB.
	replicaBytes = 1 << 20
	// followerFetch is the first fetch version that followers can serve (KIP-392, Kafka 2.4).
	followerFetch = 11
)

// checkReplicas passes if every offset that the probe wrote to weir-verify holds exactly one record, and all
// replicas hold the same records. With Kafka 2.4 and later, the followers are read directly.
func checkReplicas(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for the probe messages")
	topic := c.probeTopicReady(ctx)
	results, err := c.probePartitions(ctx)
	if err != nil {
		r.fail(c.noProbeTopic(err))
		return
	}
	r.addMachines(brokerMachines(c.cluster)...)
	r.setActivity("reading %s from every replica", ProbeTopic)
	compares := c.canFetchFromFollowers()
	var wg sync.WaitGroup
	followers, records := 0, 0
	for _, p := range results {
		r.fail(c.evalOffsets(p)...)
		if p.err != nil {
			continue
		}
		records += len(p.records)
		for _, id := range topic.replicas[p.partition] {
			if compares && id != p.leader {
				followers++
				wg.Go(func() { r.fail(c.compare(ctx, p, id)...) })
			}
		}
		r.note("%s-%d: offsets %d to %d, %d sent by this run, leader broker %d, replicas %v", ProbeTopic, p.partition, p.from, p.to, len(p.acked), p.leader, topic.replicas[p.partition])
	}
	wg.Wait()
	if !compares {
		r.note("followers were not read because Kafka %s does not support fetching from followers", c.cluster.Kafka.Version)
	}
	r.summarize("%d records at the expected offsets, %d followers match their leaders", records, followers)
}

// canFetchFromFollowers reports whether this Kafka version supports fetching from followers.
func (c *checker) canFetchFromFollowers() bool {
	return kafka.VersionOrDefault(c.cluster.Kafka.Version).Protocol.IsAtLeast(sarama.V2_4_0_0)
}

// evalOffsets checks that every offset from the previous end offset to the last acknowledged message holds
// exactly one record. Concurrent runs may have written some of them.
func (c *checker) evalOffsets(p partitionProbe) []report.Finding {
	found := ""
	switch {
	case p.err != nil:
		found = fmt.Sprintf("cannot produce to and consume from %s-%d: %v", ProbeTopic, p.partition, p.err)
	case int64(len(p.records)) != p.to-p.from:
		found = fmt.Sprintf("%s-%d advanced from offset %d to %d but has %d records in that range", ProbeTopic, p.partition, p.from, p.to, len(p.records))
	default:
		for i, r := range p.records {
			if r.offset != p.from+int64(i) {
				found = fmt.Sprintf("%s-%d returned offset %d instead of %d", ProbeTopic, p.partition, r.offset, p.from+int64(i))
				break
			}
		}
	}
	if found == "" {
		return nil
	}
	return []report.Finding{report.Finding{
		Machine: brokerMachine(c.cluster, p.leader), Found: found, Expected: "exactly one record at each produced offset",
		Next: kafkaLog(c.cluster, p.leader),
	}.WithCause(p.err, report.AllBrokers)}
}

// compare reads the probed offsets from a follower and compares the records with the leader's.
func (c *checker) compare(ctx context.Context, p partitionProbe, id int32) []report.Finding {
	machine := brokerMachine(c.cluster, id)
	f := report.Finding{
		Machine: machine, Expected: fmt.Sprintf("the same %d records as the leader (broker %d)", len(p.records), p.leader),
		Next: kafkaLog(c.cluster, id),
	}
	if machine == "" {
		f.Found = fmt.Sprintf("broker %d has a replica of %s-%d but is not declared in the stack file", id, ProbeTopic, p.partition)
		return []report.Finding{f}
	}
	records, err := c.readReplica(ctx, machine, p)
	switch {
	case err != nil:
		f.Found = fmt.Sprintf("broker %d: cannot read the replica of %s-%d: %v", id, ProbeTopic, p.partition, err)
	case !slices.Equal(records, p.records):
		f.Found = fmt.Sprintf("broker %d: the replica of %s-%d differs from the leader in offsets %d to %d: %s", id, ProbeTopic, p.partition, p.from, p.to, difference(records, p.records))
	default:
		return nil
	}
	return []report.Finding{f.WithCause(err, report.AllBrokers)}
}

func difference(got, want []storedRecord) string {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Sprintf("expected %[4]q at offset %[1]d, got %[3]q at offset %[2]d", want[i].offset, got[i].offset, got[i].value, want[i].value)
		}
	}
	return fmt.Sprintf("got %d records, expected %d", len(got), len(want))
}

// readReplica reads the probed offsets from the replica on machine, polling until it has all of them.
func (c *checker) readReplica(ctx context.Context, machine string, p partitionProbe) ([]storedRecord, error) {
	ctx, cancel := c.bounded(ctx, replicaTimeout, "timed out after")
	defer cancel()
	return opsconn.WithBroker(ctx, c.Session, machine, func(b *sarama.Broker) (all []storedRecord, err error) {
		for next := p.from; next < p.to; {
			records, err := fetchStored(b, p.partition, next)
			if err != nil && !errors.Is(err, sarama.ErrOffsetOutOfRange) { // a follower can briefly lag behind the requested offset
				return all, err
			}
			for _, r := range records {
				if r.offset >= next && r.offset < p.to {
					all, next = append(all, r), r.offset+1
				}
			}
			if next >= p.to || len(records) > 0 {
				continue
			}
			if timeout.Pause(ctx, replicaPoll) != nil {
				return all, fmt.Errorf("received only %d of %d records: %w", len(all), len(p.records), context.Cause(ctx))
			}
		}
		return all, nil
	})
}

func fetchStored(b *sarama.Broker, partition int32, from int64) (all []storedRecord, _ error) {
	block, err := rawrequest.Fetch{Version: followerFetch, Topic: ProbeTopic, ID: partition, Offset: from, MaxBytes: replicaBytes, MaxWait: replicaPoll}.From(b)
	if err != nil {
		return nil, err
	}
	rawrequest.Walk(block, from, func(offset int64, _ *sarama.RecordBatch, r *sarama.Record) bool {
		all = append(all, storedRecord{offset, string(r.Value)})
		return true
	})
	return all, nil
}
