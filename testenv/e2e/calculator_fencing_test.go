package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
)

// latePages is enough pages that publishing them takes several requests, so that an instance can be suspended
// in between.
const latePages = 12_000

// An instance is suspended halfway through publishing, another takes over, and the first then resumes. Its
// stale page records must not be written after the newer ones, because compaction keeps only the last record
// per key.
func testCalculator_ResumedInstanceCannotPublishStalePages(t *testing.T) {
	url := database.URL(t)
	x := newTrial(t, "late-pages", faultSeed(t), "--store", url, "--snapshot-interval", "100ms")
	for key, value := range compactable() {
		alter(t, x.snapshots(), key, *value)
	}
	quickCleaner(t)
	x.startCalculator(0)
	x.awaitLog(0, "partition acquired", 3)
	visits := x.suspendWhilePublishing(0)

	x.startCalculator(1)
	x.awaitLog(1, "partition acquired", 3)
	visits += x.visitAll()
	x.awaitCounted()
	x.stop(1, syscall.SIGTERM, 0) // a clean shutdown publishes everything
	if err := x.calculators[0].Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	x.awaitLog(0, "restarting from the stored state", 1)
	x.awaitLog(0, "partition acquired", 6)
	x.stop(0, syscall.SIGTERM, 0)

	var view snapshot.View
	for _, m := range x.compacted(x.snapshots(), 0) {
		message, err := snapshot.Decode(m.Key, m.Value)
		if err != nil {
			t.Fatal(err)
		}
		view.Add(message)
	}
	s, complete := view.Snapshot(0)
	if !complete || len(s.Pages) != latePages {
		t.Errorf("of partition 0 %d pages are left, and add up: %t; want %d that do", len(s.Pages), complete, latePages)
	}
	for page, sums := range s.Pages {
		if sums.N != int64(visits) {
			t.Fatalf("%s has %d visits, want %d", page, sums.N, visits)
		}
	}
}

// visitAll writes one visit for every page to partition 0.
func (x *trial) visitAll() int {
	x.t.Helper()
	messages := make([]*sarama.ProducerMessage, latePages)
	for i := range messages {
		messages[i] = &sarama.ProducerMessage{Value: sarama.StringEncoder(fmt.Sprintf("page%d|1|1.0|1", i))}
	}
	x.write(x.topic, 0, messages...)
	return 1
}

// suspendWhilePublishing suspends an instance after it has published some pages but before the marker that
// follows them. It returns the number of visits per page that it wrote to achieve this.
func (x *trial) suspendWhilePublishing(instance int) (visits int) {
	x.t.Helper()
	process := x.calculators[instance].Process
	signal := func(s syscall.Signal) {
		if err := process.Signal(s); err != nil {
			x.t.Fatal(err)
		}
	}
	x.until("it is suspended in the middle of a publication", func() bool {
		x.visitAll()
		visits++
		from := x.endOf(x.snapshots())
		// Poll without sleeping, because publishing takes less than a second.
		for deadline := time.Now().Add(floodTimeout); x.endOf(x.snapshots()) <= from+latePages/100; {
			if time.Now().After(deadline) {
				x.t.Fatalf("nothing was published within %s", floodTimeout)
			}
		}
		signal(syscall.SIGSTOP)
		if x.isMidPublish(from) {
			return true
		}
		signal(syscall.SIGCONT)
		x.awaitCounted()
		return false
	})
	return visits
}

// isMidPublish reports whether the last record published since offset from is a page rather than the closing
// marker. It first waits for in-flight records to reach the brokers.
func (x *trial) isMidPublish(from int64) bool {
	x.t.Helper()
	time.Sleep(time.Second)
	last := ""
	err := fetch.Range(x.t.Context(), x.client, x.snapshots(), 0, from, x.endOf(x.snapshots()), func(r *fetch.Record) {
		if key := string(r.Key); key != snapshot.TopKey {
			last = key
		}
	})
	if err != nil {
		x.t.Fatal(err)
	}
	return strings.Contains(last, "/")
}

// endOf returns the end offset of partition 0 of a topic.
func (x *trial) endOf(topic string) int64 {
	x.t.Helper()
	end, err := x.client.GetOffset(topic, 0, sarama.OffsetNewest)
	if err != nil {
		x.t.Fatal(err)
	}
	return end
}
