package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/IBM/sarama"
)

// testInvalidStates checks that the calculator refuses to start from an unusable state directory. state has
// counted the whole topic, and before is an earlier copy of it.
// The last subtest deletes records from the topic, so nothing can be recounted afterwards.
func (x *trial) testInvalidStates(state, before string) {
	x.t.Run("unprovable totals are rejected, and recreated with --rebuild", func(t *testing.T) {
		x := x.in(t)
		dir := filepath.Join(t.TempDir(), "state")
		x.write(x.snapshots(), 0, &sarama.ProducerMessage{Key: sarama.StringEncoder("0/page1")})
		x.wantStartFailure(dir, "the state is missing", "--rebuild")
		x.storeFlags, x.starts = []string{"--state-dir", dir, "--rebuild"}, 2
		x.group += ".rebuilt" // the original group's offsets are already at the end
		x.startCalculator(0)
		x.awaitCounted()
		x.stop(0, syscall.SIGTERM, 0)
		if err := x.checkTotals(onDisk(dir)); err != nil {
			t.Fatal(err)
		}
	})
	x.t.Run("state locked by another process is rejected", func(t *testing.T) {
		x := x.in(t)
		x.storeFlags = []string{"--state-dir", state, "--take-over"}
		x.startCalculator(0)
		x.awaitLog(0, "partition acquired", 3)
		x.wantStartFailureOf(1, state, "the state directory is locked by another process")
		x.stop(0, syscall.SIGTERM, 0)
	})
	x.t.Run("expired records are a break", func(t *testing.T) {
		x := x.in(t)
		x.write(x.topic, 0, &sarama.ProducerMessage{Value: sarama.StringEncoder("never counted|1|1|1")})
		ends := x.ends()
		if err := x.admin.DeleteRecords(x.topic, map[int32]int64{0: ends[0]}); err != nil {
			t.Fatal(err)
		}
		x.wantStartFailure(copyState(t, before), "is fenced")
		x.storeFlags = []string{"--state-dir", t.TempDir()}
		x.startCalculator(0)
		x.awaitCounted()
		x.stop(0, syscall.SIGTERM, 0)
		found := visitTopic{brokers, x.topic}.await(t, func(publishedVisits) error { return nil })
		if b := found.markers[0].Breaks.Last(); b.From != ends[0]-1 || b.Until != ends[0] {
			t.Errorf("got the break %+v, want only offset %d", b, ends[0]-1)
		}
	})
}

// copyState copies a state directory and returns the path of the copy.
func copyState(t *testing.T, state string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "state")
	if err := os.CopyFS(dir, os.DirFS(state)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// wantStartFailure starts a calculator on a state directory and checks that it exits with the given messages.
func (x *trial) wantStartFailure(dir string, want ...string) {
	x.t.Helper()
	x.wantStartFailureOf(0, dir, want...)
}

func (x *trial) wantStartFailureOf(instance int, dir string, want ...string) {
	x.t.Helper()
	x.startCalculatorWith(instance, "--group", x.group, "--state-dir", dir)
	x.await(x.calculators[instance], 1)
	wantAll(x.t, x.calculators[instance].text(), want...)
}
