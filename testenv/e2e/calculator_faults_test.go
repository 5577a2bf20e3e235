package e2e

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

// stateDisk is the size of the state disk in bytes. It fits the state for 100 pages plus the logs of the most
// recent commits, each of which preallocates 18 MB.
const stateDisk = 256 << 20

func testCalculator_NothingIsLostOrCountedTwiceUnderFaults(t *testing.T) {
	dir, limited := smallDisk(t, stateDisk)
	state := filepath.Join(dir, "state")
	x := newTrial(t, "exact-disk", faultSeed(t), "--state-dir", state)
	x.startCalculator(0)
	x.produce()
	x.awaitRecords(20_000)
	x.killAndRestart(0)
	x.awaitRecords(5_000)
	if limited {
		x.fullDisk(dir)
	}
	x.killBroker("weir-3", func() {
		x.killAndRestart(0)
		x.awaitRecords(5_000)
	})
	x.moveLeaders()
	x.awaitRecords(5_000)
	x.abort()
	x.awaitRecords(5_000)

	// Copy the state here. The subtests below count the remaining records again, starting from the copy.
	x.stop(0, syscall.SIGTERM, 0)
	before := copyState(t, state)
	x.awaitRecords(20_000)
	x.startCalculator(0)
	x.finish()
	if err := x.checkTotals(onDisk(state)); err != nil {
		t.Fatal(err)
	}
	t.Run("double-counted batch is detected", func(t *testing.T) { x.in(t).wantShiftDetected(before, -1000) })
	t.Run("lost batch is detected", func(t *testing.T) { x.in(t).wantShiftDetected(before, 1000) })
	x.testInvalidStates(state, before)
}

// abort writes to every partition in a transaction and then aborts it. read_committed consumers must not see
// those records.
func (x *trial) abort() {
	x.t.Helper()
	config := *x.client.Config()
	config.Producer.Transaction.ID, config.Producer.Idempotent = x.topic, true
	config.Producer.RequiredAcks, config.Net.MaxOpenRequests = sarama.WaitForAll, 1
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	p, err := sarama.NewSyncProducer(brokers, &config)
	if err != nil {
		x.t.Fatal(err)
	}
	defer p.Close()
	err = p.BeginTxn()
	for i := range 300 {
		if err == nil {
			_, _, err = p.SendMessage(&sarama.ProducerMessage{Topic: x.topic, Partition: int32(i % 3), Value: sarama.StringEncoder("page1|1|1.0|1")})
		}
	}
	if err = errors.Join(err, p.AbortTxn()); err != nil {
		x.t.Fatalf("a transaction that is given up: %v", err)
	}
}

// wantShiftDetected corrupts a copy of the state by shifting its offset without changing its totals, so that
// records are skipped or counted twice. It then resumes counting and checks that the comparison with the
// recount fails.
func (x *trial) wantShiftDetected(before string, shift int64) {
	t := x.t
	dir := copyState(t, before)
	if err := shiftOffset(t, dir, shift); err != nil {
		t.Fatal(err)
	}
	x.group = fmt.Sprintf("%s.planted.%d", x.topic, shift)
	x.storeFlags = []string{"--state-dir", dir, "--take-over"}
	x.startCalculator(0)
	x.awaitCounted()
	x.stop(0, syscall.SIGTERM, 0)
	err := x.checkTotals(onDisk(dir))
	if err == nil || !strings.HasPrefix(err.Error(), "the state: partition 0: page") {
		t.Errorf("with %d offsets of partition 0 between the sums and the position: got %v, want a page whose sums differ", shift, err)
	}
	t.Logf("noticed: %v", err)
}

func shiftOffset(t *testing.T, dir string, shift int64) (err error) {
	s, err := onDisk(dir)()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close(t.Context())) }()
	id, found, err := s.Identity(t.Context())
	if err != nil || !found {
		return fmt.Errorf("found a state: %t, %w", found, err)
	}
	positions, err := s.Positions(t.Context())
	if err != nil {
		return err
	}
	p := positions[0]
	p.Next += shift
	p.Published = min(p.Published, p.Next)
	// The preceding record is now a different one, so its leader epoch is unknown.
	p.LeaderEpoch = -1
	p.Trail = ""
	return s.(*disk.Store).Begin(t.Context(), id, map[int32]store.Position{0: p})
}
