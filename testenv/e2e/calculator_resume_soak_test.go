//go:build soak

package e2e

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
)

// Each calculator has its own state directory, as on different machines.
func TestCalculator_ResumesFromSnapshots_Soak(t *testing.T) {
	const (
		first, second, third = 0, 1, 2
		refusal              = "another calculator is publishing"
	)
	released, dirs := programsAt(t, "100c3350"), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	x := newTrial(t, "resumed", faultSeed(t))
	for key, value := range compactable() {
		alter(t, x.snapshots(), key, *value)
	}
	quickCleaner(t)
	start := func(instance int, programs string, more ...string) {
		x.programs = programs
		args := []string{"--group", x.group, "--state-dir", filepath.Join(dirs[instance], "state")}
		x.startCalculatorWith(instance, slices.Concat(args, []string{"--snapshot-interval", "100ms"}, more)...)
	}
	visits := 0
	visitAndCheck := func() snapshot.Marker {
		t.Helper()
		visits += x.visitAll()
		return x.awaitPublished(visits)
	}

	t.Log("a released state continues")
	x.write(x.topic, 0, &sarama.ProducerMessage{Value: sarama.StringEncoder("page0|1|1|1\n")})
	start(first, released)
	before := visitAndCheck()
	x.stop(first, syscall.SIGTERM, 0)
	start(first, "")
	if m := visitAndCheck(); m.State != before.State || m.GrammarFrom != before.NextOffset {
		t.Errorf("got %+v, want the same state as %+v, with the new grammar from its offset", m, before)
	}
	x.stop(first, syscall.SIGTERM, 0)

	t.Log("a released calculator must stop first, and its interrupted publication is resumed after compaction")
	start(first, released)
	visitAndCheck()
	start(second, "")
	x.await(x.calculators[second], 1)
	wantAll(t, x.calculators[second].text(), refusal)
	x.expire()
	visits += x.suspendWhilePublishing(first)
	x.compacted(x.snapshots(), 0)
	start(second, "")
	x.awaitLog(second, "resumed from the published totals", 1)
	visitAndCheck()

	t.Log("its writes are detected and repaired")
	x.resume(first)
	x.await(x.calculators[second], 1)
	wantAll(t, x.calculators[second].text(), refusal)
	x.stop(first, syscall.SIGKILL, -1)
	start(second, "")
	visitAndCheck()

	t.Log("a current calculator is fenced")
	visits += x.suspendWhilePublishing(second)
	start(third, "")
	before = visitAndCheck()
	x.resume(second)
	x.await(x.calculators[second], 1)
	wantAll(t, x.calculators[second].text(), "is fenced")
	if m := x.awaitPublished(visits); m != before {
		t.Errorf("got the marker %+v, want %+v", m, before)
	}

	t.Log("an older state takes the newer totals")
	visitAndCheck()
	x.stop(third, syscall.SIGKILL, -1)
	x.expire()
	start(second, "", "--take-over")
	x.awaitLog(second, "resumed from the published totals", 1)
	visitAndCheck()

	t.Log("an older state that can recount is restored")
	x.stop(second, syscall.SIGKILL, -1)
	start(third, "", "--take-over")
	if m := visitAndCheck(); m.State <= before.State {
		t.Errorf("got state %s, want one after %s", m.State, before.State)
	}

	t.Log("a machine is lost while it publishes a restored state")
	x.until("the publication is interrupted", func() bool {
		x.stop(third, syscall.SIGKILL, -1)
		from := x.endOf(x.snapshots())
		start(second, "", "--take-over")
		for deadline := time.Now().Add(floodTimeout); x.endOf(x.snapshots()) <= from+latePages/100; {
			if time.Now().After(deadline) {
				t.Fatalf("got no publication within %s, want one", floodTimeout)
			}
		}
		x.stop(second, syscall.SIGKILL, -1)
		interrupted := x.isMidPublish(from)
		dirs[third] = t.TempDir()
		start(third, "")
		visitAndCheck()
		return interrupted
	})
}

func (x *trial) resume(instance int) {
	x.t.Helper()
	if err := x.calculators[instance].Process.Signal(syscall.SIGCONT); err != nil {
		x.t.Fatal(err)
	}
}

// expire deletes the records of partition 0.
func (x *trial) expire() {
	x.t.Helper()
	if err := x.admin.DeleteRecords(x.topic, map[int32]int64{0: x.endOf(x.topic)}); err != nil {
		x.t.Fatal(err)
	}
}

// awaitPublished waits until the last record of every page has the given number of visits, and returns the marker of partition 0.
func (x *trial) awaitPublished(visits int) (m snapshot.Marker) {
	x.t.Helper()
	x.until(fmt.Sprintf("every page is published with %d visits", visits), func() bool {
		all, err := snapshotlog.Log{Client: x.client, Topic: x.snapshots()}.Contents(x.t.Context())
		maps.DeleteFunc(all.Pages[0], func(_ string, page snapshot.Page) bool { return page.Sums.N != int64(visits) })
		m = all.Markers[0]
		return err == nil && len(all.Pages[0]) == latePages && m.Total.N == int64(visits*latePages)
	})
	return m
}
