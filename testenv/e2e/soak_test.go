//go:build soak

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

// soakStack is the stack for this file's test. Its cluster is created and removed in every round.
const soakStack = "soak"

// soakConfig returns the stack's config with the given log retention in hours.
func soakConfig(hours int) string {
	config := strings.ReplaceAll(stackConfig, "172.30.78.", "172.30.82.")
	return strings.Replace(config, "kafka: {config: {",
		fmt.Sprintf("kafka: {config: {log.retention.hours: %d, ", hours), 1)
}

// ops up is killed after a random delay between minKillDelay and maxKillDelay, up to maxKills times in a row.
// An initial install takes less than maxKillDelay on an idle host, so any step can be hit.
const (
	minKillDelay = 500 * time.Millisecond
	maxKillDelay = 30 * time.Second
	maxKills     = 5
)

// ops up may be killed at any moment. The next uninterrupted run must succeed regardless, and down must remove
// everything.
//
// WEIR_SOAK_ROUNDS sets the number of clusters to create. WEIR_SOAK_SEED reproduces the kill timings of a
// failed run.
func TestUp_RecoversFromRandomKills_Soak(t *testing.T) {
	rounds := envInt(t, "WEIR_SOAK_ROUNDS", 5)
	seed := uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))
	t.Logf("%d rounds; to have them again: WEIR_SOAK_SEED=%d", rounds, seed)
	sweepSoak(t) // clean up after a killed run
	t.Cleanup(func() { sweepSoak(t) })
	for i := range rounds {
		done := t.Run(fmt.Sprintf("round %d", i+1), func(t *testing.T) {
			soakRound(t, rand.New(rand.NewPCG(seed, uint64(i))))
		})
		if !done {
			return // the failed round's machines would break the next round
		}
	}
}

func soakRound(t *testing.T, random *rand.Rand) {
	p := newTestProject(t)
	t.Cleanup(func() {
		if err := p.killAll(); err != nil {
			t.Error(err)
		}
	})
	for _, hours := range []int{72, 71} { // the first value is the initial install, the second a config change
		if err := p.write(soakStack, soakConfig(hours)); err != nil {
			t.Fatal(err)
		}
		for range 1 + random.IntN(maxKills) {
			p.killUpAfter(t, soakStack, minKillDelay+time.Duration(random.Int64N(int64(maxKillDelay-minKillDelay))))
		}
		p.mustOps(t, 0, "up", "--stack", soakStack) // up also runs verify
		p.mustOps(t, 0, "verify", "--stack", soakStack)
		wantAll(t, p.mustOps(t, 0, "up", "--stack", soakStack, "--no-verify").stdout, ": no changes")
		wantRetention(t, hours)
	}
	p.mustOps(t, 0, "down", "--stack", soakStack, "--yes")
	if left := sweepSoak(t); len(left) > 0 {
		t.Errorf("after ops down: got %v, want no containers or networks", left)
	}
	p.forStack(soakStack).wantOnlyLogs(t)
}

// killUpAfter starts ops up and kills it, along with all its child processes, after a delay. If it exits before
// then, it must succeed.
func (p project) killUpAfter(t *testing.T, stack string, delay time.Duration) {
	t.Helper()
	var output bytes.Buffer
	cmd := p.command(t.Context(), "up", "--stack", stack, "--no-verify")
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.WaitDelay = time.Second // a process spawned during the kill may keep the pipes open
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		if err != nil {
			t.Fatalf("ops up ended by itself, before it could be killed: %v\n%s", err, output.String())
		}
		t.Logf("ops up ended well before it could be killed after %s", delay)
	case <-time.After(delay):
		err := p.killAll()
		<-ended
		if err := errors.Join(err, p.killAll()); err != nil { // kill again to catch a process spawned during the first kill
			t.Fatal(err)
		}
		t.Logf("killed ops up after %s", delay)
	}
}

func wantRetention(t *testing.T, hours int) {
	t.Helper()
	for _, name := range []string{"weir-1", "weir-2", "weir-3"} {
		m := testenv.Machine{Stack: soakStack, Name: name}
		wantAll(t, on(t, m, "cat /etc/weir/kafka/server.properties"), fmt.Sprintf("log.retention.hours=%d\n", hours))
	}
}

func sweepSoak(t *testing.T) (removed []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), sweepTimeout)
	defer cancel()
	removed, err := testenv.Sweep(ctx, soakStack)
	if err != nil {
		t.Fatal(err)
	}
	return removed
}

// envInt returns the positive integer in an environment variable, or fallback if it is unset.
func envInt(t *testing.T, name string, fallback int) int {
	t.Helper()
	text, ok := os.LookupEnv(name)
	if !ok {
		return fallback
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s: got %q, want a positive integer", name, text)
	}
	return n
}
