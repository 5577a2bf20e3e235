//go:build soak

package e2e

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// sentVisit is an entry of the sender's ledger. Each visit has its own page.
type sentVisit struct {
	page      string
	partition int32
	offset    int64
}

// breakTrial is a trial whose input loses records. Its oracle is the sender's ledger, because the topic can no longer
// prove the totals.
type breakTrial struct {
	*trial
	input visitTopic
	// newStore returns the flags of an empty store.
	newStore func() []string
	sent     int
	// retained holds the visits that the topic still has, and kept those that were published.
	retained []sentVisit
	kept     map[string]int64
}

// soakBreaks uses a topic whose only replicas are on weir-3, so that no other broker can refill them.
func soakBreaks(t *testing.T, name string, seed uint64, instances int, newStore func() []string) {
	x := &breakTrial{input: visitTopic{brokers, name}, newStore: newStore}
	x.trial = newTrial(t, name, seed, newStore()...)
	if err := x.admin.AlterPartitionReassignments(name, [][]int32{{2}, {2}, {2}}); err != nil {
		t.Fatal(err)
	}
	x.until("weir-3 has the only replicas", func() bool {
		topics, err := x.admin.DescribeTopics([]string{name})
		replicated := func(p *sarama.PartitionMetadata) bool { return len(p.Replicas) > 1 || p.Leader != 2 }
		return err == nil && !slices.ContainsFunc(topics[0].Partitions, replicated)
	})
	for i := range instances {
		x.startCalculator(i)
	}
	x.check()
	faults := []func(){
		x.truncate,
		func() { x.whileKilled(x.truncate) },
		func() { x.whileKilled(x.expireSome) },
		func() { x.whileKilled(x.loseState, x.truncate) },
		func() { x.whileKilled(x.loseState, x.expireSome) },
		func() { x.whileKilled(x.loseState) },
	}
	for _, i := range x.random.Perm(len(faults)) {
		x.sendSome()
		x.sleepRandom(2 * time.Second)
		faults[i]()
		x.check()
	}
	for i := range x.calculators {
		x.stop(i, syscall.SIGTERM, 0)
	}
}

func (x *breakTrial) sendSome() {
	for partition := range int32(3) {
		for range 1 + x.random.IntN(4) {
			x.sent++
			page := fmt.Sprint("visit", x.sent)
			x.retained = append(x.retained, sentVisit{page, partition, x.input.send(x.t, partition, page)})
		}
	}
}

func (x *breakTrial) whileKilled(faults ...func()) {
	for i := range x.calculators {
		x.stop(i, syscall.SIGKILL, -1)
	}
	x.sendSome()
	for _, fault := range faults {
		fault()
	}
	for i := range x.calculators {
		x.startCalculator(i)
	}
}

func (x *breakTrial) loseState() { x.storeFlags = x.newStore() }

// truncate crashes the broker, and removes up to about ten visits from each partition.
// New visits then reuse the offsets.
func (x *breakTrial) truncate() {
	script := "systemctl kill --signal KILL " + kafkaUnit + "; systemctl stop " + kafkaUnit + "; cd " + brokerDir
	for partition := range 3 {
		segment := fmt.Sprintf(`"$(ls %s-%d/*.log | tail -n 1)"`, x.topic, partition)
		script += fmt.Sprintf("; truncate -s -%d %s", x.random.IntN(800), segment)
	}
	on(x.t, machine("weir-3"), script+"; systemctl start "+kafkaUnit)
	x.until("the broker is back in sync", x.healthy)
	x.forgetLost()
	x.sendSome()
}

func (x *breakTrial) expireSome() {
	partition := x.random.Int32N(3)
	before := x.offsetOf(partition, sarama.OffsetNewest) - x.random.Int64N(2)
	if err := x.admin.DeleteRecords(x.topic, map[int32]int64{partition: before}); err != nil {
		x.t.Fatal(err)
	}
	x.forgetLost()
}

func (x *breakTrial) offsetOf(partition int32, at int64) (offset int64) {
	x.until("the leader reports its offsets", func() bool {
		var err error
		offset, err = x.client.GetOffset(x.topic, partition, at)
		return err == nil
	})
	return offset
}

func (x *breakTrial) forgetLost() {
	for partition := range int32(3) {
		start, end := x.offsetOf(partition, sarama.OffsetOldest), x.offsetOf(partition, sarama.OffsetNewest)
		x.retained = slices.DeleteFunc(x.retained, func(v sentVisit) bool {
			return v.partition == partition && (v.offset < start || v.offset >= end)
		})
	}
}

// check requires that no visit counts twice, that none has left the published totals, and that every retained one is
// counted or lies in a break.
func (x *breakTrial) check() {
	x.t.Helper()
	x.sendSome()
	ends := x.ends()
	found := x.input.await(x.t, func(found publishedVisits) error {
		for _, v := range x.retained {
			m := found.markers[v.partition]
			if m.NextOffset != ends[v.partition] || (found.pages[v.page] == 0 && !m.Breaks.Covers(v.offset)) {
				return fmt.Errorf("%+v is neither counted up to offset %d nor in %+v", v, m.NextOffset, m.Breaks)
			}
		}
		return nil
	})
	for page, n := range found.pages {
		if n != 1 {
			x.t.Fatalf("got %s %d times, want once", page, n)
		}
	}
	for page := range x.kept {
		if found.pages[page] == 0 {
			x.t.Fatalf("got no %s, want it kept, because it was published", page)
		}
	}
	x.kept = found.pages
	count := found.markers[0].Breaks.Len() + found.markers[1].Breaks.Len() + found.markers[2].Breaks.Len()
	x.t.Logf("%d visits sent, %d retained, %d counted, %d breaks", x.sent, len(x.retained), len(found.pages), count)
}
