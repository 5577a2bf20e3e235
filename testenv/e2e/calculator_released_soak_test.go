//go:build soak

package e2e

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/jobs/popularity/snapshot"
)

// Some records expire before each step, so only the release's state or snapshots can explain the totals.
func TestCalculator_ContinuesRelease_Soak(t *testing.T) {
	released := releasedPrograms(t)
	x := newTrial(t, "continued", faultSeed(t))
	visits := 0
	count := func(programs, dir string) snapshot.Marker {
		t.Helper()
		x.programs = programs
		x.startCalculatorWith(0, "--group", x.group, "--state-dir", dir, "--snapshot-interval", "100ms", "--take-over")
		visits += x.visitAll()
		m := x.awaitPublished(visits)
		x.stop(0, syscall.SIGTERM, 0)
		x.expire()
		return m
	}
	state := filepath.Join(t.TempDir(), "state")
	before := count(released, state)
	if m := count("", state); m.State != before.State || m.Writer != before.Writer || m.Breaks != nil {
		t.Errorf("with the release's state, got the marker %+v, want a continuation of %+v", m, before)
	}
	before = count(released, state)
	if m := count("", filepath.Join(t.TempDir(), "state")); m.State != before.State || m.Breaks != nil {
		t.Errorf("without a state, got the marker %+v, want a continuation of %+v", m, before)
	}
	wantAll(t, x.calculators[0].text(), "resumed from the published totals")
}

const calculatorStack = `topics: [{name: visits, partitions: 1, replicationFactor: 1}]
jobs: [{name: top, kind: popularity, machine: MACHINE, topic: visits}]
`

// The release's calculator refuses to start, and reports no outcome. The hints must still lead to its totals.
func TestCalculator_RebuildsReleasedJob_Soak(t *testing.T) {
	s := newSSHStack(t, "released-job", 1)
	jobs := strings.Replace(calculatorStack, "MACHINE", s.machines[0].Name, 1)
	ops := func(code int, line string) string {
		t.Helper()
		return s.mustOps(t, code, strings.Fields(line)...).all()
	}
	awaitTop := func(want string) {
		t.Helper()
		eventually(t, "the ranking has "+want, func() bool {
			out, _ := s.ops(t.Context(), "top")
			return strings.Contains(out.stdout, want) || !pace(t.Context(), time.Second)
		})
	}
	s.usePrograms(t, releasedPrograms(t))
	s.up(t, 0, untuned+jobs)
	s.shell(t, 0, "echo 'before|1|1|1' | ops console producer visits")
	awaitTop("before")
	ops(0, "topic delete visits --allow-declared --yes-delete-data")
	s.up(t, 0, untuned+jobs)

	s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
	const keepTotals = "job rebuild top --keep-totals --from earliest --yes"
	wantAll(t, ops(1, keepTotals), "too old", "ops up")
	s.declare(t, untuned+anonymousLine+jobs)
	wantAll(t, ops(10, "up --yes"), "--keep-totals")
	wantAll(t, ops(1, "job rebuild top --from-snapshots --yes"), "did not start", "a deleted topic named visits")
	ops(0, keepTotals)
	s.shell(t, 0, "echo 'after|1|1|1' | ops console producer visits")
	awaitTop("after")
	wantAll(t, ops(0, "top"), "before")
}
