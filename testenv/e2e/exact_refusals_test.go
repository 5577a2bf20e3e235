//go:build !own

package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// refusals checks the states from which a calculator must refuse to continue, once all of the
// topic is counted in a state. before is an earlier copy of that state, and beyond one that
// was started on the topic that [trial.beyond] describes. Records that the last check deletes
// are not counted any more.
func (x *trial) testInvalidStates(state, before string, beyond *trial) {
	x.t.Run("a state that is missing is refused, and made anew with --rebuild", func(t *testing.T) {
		x := x.in(t)
		dir := filepath.Join(t.TempDir(), "state")
		x.wantStartFailure(dir, "the state is missing", "--rebuild")
		x.storeFlags, x.starts = []string{"--state-dir", dir, "--rebuild"}, 2
		x.group += ".rebuilt" // the other says already that all is counted
		x.startCalculator(0)
		x.awaitCounted()
		x.stop(0, syscall.SIGTERM, 0)
		if err := x.checkTotals(onDisk(dir)); err != nil {
			t.Fatal(err)
		}
	})
	x.t.Run("a state that another process uses is refused", func(t *testing.T) {
		x := x.in(t)
		x.storeFlags = []string{"--state-dir", state}
		x.startCalculator(0)
		x.awaitLog(0, "partition taken", 3)
		x.wantStartFailureOf(1, state, "another process uses this state directory")
		x.stop(0, syscall.SIGTERM, 0)
	})
	x.t.Run("an offset above the log's end is refused", func(t *testing.T) {
		x := beyond.in(t)
		x.await(beyond.calculators[0], 1)
		wantAll(t, beyond.calculators[0].text(), "partition 0", "is above the end of its log", "--rebuild")
	})
	x.t.Run("an offset below the log's start is refused", func(t *testing.T) {
		ends := x.ends()
		if err := x.admin.DeleteRecords(x.topic, map[int32]int64{0: ends[0]}); err != nil {
			t.Fatal(err)
		}
		x.in(t).wantStartFailure(copyState(t, before), "partition 0", "is below the start of its log", "were deleted before they were counted", "--rebuild")
	})
}

// beyond starts a calculator on a copy of a state that has counted more than the topic holds. It waits
// half a minute for the rest while the test continues, so it publishes to topics of its own.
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

// copied returns a copy of a state.
func copyState(t *testing.T, state string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "state")
	if err := os.CopyFS(dir, os.DirFS(state)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// refused starts a calculator on a state, and wants it to end and say why.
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
