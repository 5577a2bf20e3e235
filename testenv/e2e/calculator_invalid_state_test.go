package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/IBM/sarama"
)

// testInvalidStates checks that the calculator refuses to start from an unusable state directory. state has
// counted the whole topic, before is an earlier copy of it, and beyond is the result of [trial.startBeyondEnd].
// The last subtest deletes records from the topic, so nothing can be recounted afterwards.
func (x *trial) testInvalidStates(state, before string, beyond *trial) {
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
		x.storeFlags = []string{"--state-dir", state}
		x.startCalculator(0)
		x.awaitLog(0, "partition acquired", 3)
		x.wantStartFailureOf(1, state, "the state directory is locked by another process")
		x.stop(0, syscall.SIGTERM, 0)
	})
	x.t.Run("offset beyond the log end is rejected", func(t *testing.T) {
		x := beyond.in(t)
		x.await(beyond.calculators[0], 1)
		wantAll(t, beyond.calculators[0].text(), "partition 0", "is beyond the log end offset", "--rebuild")
	})
	x.t.Run("offset below the log start is rejected", func(t *testing.T) {
		x.write(x.topic, 0, &sarama.ProducerMessage{Value: sarama.StringEncoder("never counted|1|1|1")})
		ends := x.ends()
		if err := x.admin.DeleteRecords(x.topic, map[int32]int64{0: ends[0]}); err != nil {
			t.Fatal(err)
		}
		x.in(t).wantStartFailure(copyState(t, before), "partition 0", "were deleted before their totals were published", "--rebuild")
		x.in(t).wantStartFailure(state, "partition 0", "is below the log start offset", "were deleted before they were counted", "--rebuild")
	})
}

// startBeyondEnd starts a calculator on a copy of a state whose offset is past the end of the log. The
// calculator waits 30s for the missing records while the test continues, so it publishes to separate topics.
func (x *trial) startBeyondEnd(before string) *trial {
	x.t.Helper()
	dir := copyState(x.t, before)
	if err := shiftOffset(x.t, dir, 100_000_000); err != nil {
		x.t.Fatal(err)
	}
	late := x.in(x.t)
	snapshots, deadLetters := x.topic+".beyond", x.topic+".beyond-letters"
	late.createOutputTopics(snapshots, deadLetters)
	late.startCalculatorWith(0, "--group", x.group+".beyond", "--state-dir", dir, "--snapshot-topic", snapshots, "--dead-letter-topic", deadLetters)
	return late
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
