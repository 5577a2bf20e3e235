//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/postgres"
)

// soakFaults is the number of faults per round. It is high enough that most pairs of faults occur back to back
// in some round.
const soakFaults = 12

// The final totals must be exact after any sequence of faults, except for the reported breaks. Each round uses
// a new topic and state.
// WEIR_SOAK_ROUNDS sets the number of rounds and WEIR_SOAK_SEED the random seed.
func TestCalculator_ExactlyOnceUnderRandomFaults_Soak(t *testing.T) {
	seed := faultSeed(t)
	for i := range envInt(t, "WEIR_SOAK_ROUNDS", 3) {
		ok := t.Run(fmt.Sprintf("a directory, round %d", i+1), func(t *testing.T) { soakDirectory(t, seed+uint64(i), i) }) &&
			t.Run(fmt.Sprintf("PostgreSQL, round %d", i+1), func(t *testing.T) { soakShared(t, seed+uint64(i), i) }) &&
			t.Run(fmt.Sprintf("breaks with a directory, round %d", i+1), func(t *testing.T) {
				newStore := func() []string { return []string{"--state-dir", t.TempDir()} }
				soakBreaks(t, fmt.Sprint("breaks-disk-", i), seed+uint64(i), 1, newStore)
			}) &&
			t.Run(fmt.Sprintf("breaks with PostgreSQL, round %d", i+1), func(t *testing.T) {
				newStore := func() []string { return []string{"--store", database.URL(t)} }
				soakBreaks(t, fmt.Sprint("breaks-shared-", i), seed+uint64(i), 2, newStore)
			})
		if !ok {
			return // the cluster may be unhealthy after a failure
		}
	}
}

// commonFaults returns the faults that apply to every kind of store.
func (x *trial) commonFaults(instances int) []func() {
	broker := func() string { return fmt.Sprintf("weir-%d", 1+x.random.IntN(3)) }
	return []func(){
		func() { x.killAndRestart(x.random.IntN(instances)) },
		func() { x.moveLeaders() },
		func() { x.killBroker(broker(), func() { x.killAndRestart(x.random.IntN(instances)) }) },
		func() { x.killBroker(broker(), func() { x.sleepRandom(5 * time.Second) }) },
		func() { x.suspend(x.producer.Process.Signal) },
		func() { x.suspend(x.calculators[x.random.IntN(instances)].Process.Signal) },
	}
}

// suspend suspends a process for longer than the session, lease and request timeouts.
func (x *trial) suspend(signal func(os.Signal) error) {
	x.t.Helper()
	const past = 20 * time.Second
	if err := signal(syscall.SIGSTOP); err != nil {
		x.t.Fatal(err)
	}
	time.Sleep(past)
	if err := signal(syscall.SIGCONT); err != nil {
		x.t.Fatal(err)
	}
}

func (x *trial) soak(faults []func()) {
	for range soakFaults {
		x.awaitRecords(5_000)
		faults[x.random.IntN(len(faults))]()
	}
	x.awaitRecords(5_000) // a producer that the last fault has restarted does not handle SIGTERM yet
}

func soakDirectory(t *testing.T, seed uint64, round int) {
	dir, limited := smallDisk(t, stateDisk)
	state := filepath.Join(dir, "state")
	x := newTrial(t, fmt.Sprintf("soak-disk-%d", round), seed, "--state-dir", state)
	x.startCalculator(0)
	x.produce()
	x.awaitRecords(20_000)
	for range 3 { // each kill can hit a calculator or producer that is still recovering from the previous one
		x.killAndRestart(0)
	}
	faults := x.commonFaults(1)
	if limited {
		faults = append(faults, func() { x.fullDisk(dir) })
	}
	x.soak(faults)
	x.finish()
	if err := x.checkTotals(onDisk(state)); err != nil {
		t.Fatal(err)
	}
}

func soakShared(t *testing.T, seed uint64, round int) {
	url := database.URL(t)
	x := newTrial(t, fmt.Sprintf("soak-shared-%d", round), seed, "--store", url)
	x.produce()
	x.startCalculator(0)
	x.startCalculator(1)
	drain := func() { // the other instance takes over its partitions
		instance := x.random.IntN(2)
		x.stop(instance, syscall.SIGTERM, 0)
		x.sleepRandom(5 * time.Second)
		x.startCalculator(instance)
	}
	x.soak(append(x.commonFaults(2), drain, drain))
	x.finish()
	if err := x.checkTotals(func() (store.Store, error) { return postgres.Open(t.Context(), url, "reader", false) }); err != nil {
		t.Fatal(err)
	}
}
