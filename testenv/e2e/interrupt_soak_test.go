//go:build soak

package e2e

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"weir/provision/runlog"
	"weir/testenv"
)

// scenario describes a run that is repeated with an interruption after each step in turn.
type scenario struct {
	name string
	// ends is the number of distinct end states. Run n reaches end state n%ends.
	ends int
	// begin prepares the machines for run n and returns the ops arguments for that run.
	begin func(t *testing.T, n int) (g target, args []string)
	// check, if not nil, verifies that existing data was preserved.
	check func(t *testing.T)
}

func TestInstall_ResumesAfterEarlySteps_Soak(t *testing.T) { installScenario().soak(t, 0, 2) }
func TestInstall_ResumesAfterLateSteps_Soak(t *testing.T)  { installScenario().soak(t, 1, 2) }

func TestConfigChange_ResumesAfterAnyStep_Soak(t *testing.T) { changeScenario(t).soak(t, 0, 1) }

func TestAdopt_ResumesAfterEarlySteps_Soak(t *testing.T)  { adoptScenario().soak(t, 0, 3) }
func TestAdopt_ResumesAfterMiddleSteps_Soak(t *testing.T) { adoptScenario().soak(t, 1, 3) }
func TestAdopt_ResumesAfterLateSteps_Soak(t *testing.T)   { adoptScenario().soak(t, 2, 3) }

// soak injects a fault after every step, cycling through the kinds of fault. The next up must reach the same state as an
// uninterrupted run, with no leftovers.
//
// All steps together take too long for one shard, so they are divided into equal parts, of which soak runs one. WEIR_SOAK_STEPS
// (for example "10-19") narrows the part further.
func (s scenario) soak(t *testing.T, part, parts int) {
	first, last := stepsToSoak(t)
	began := time.Now()
	var ends [][]string
	var whole []runlog.Entry
	for n := range s.ends { // uninterrupted reference runs
		g, args := s.begin(t, n)
		g.mustOps(t, 0, args...)
		var run []string
		for _, m := range g.machines {
			run = append(run, endState(t, m))
		}
		ends = append(ends, run)
		_, entries, err := runlog.In(g.dir, g.stack).Find(runlog.Last)
		if err != nil {
			t.Fatal(err)
		}
		whole = interruptionPoints(entries)
	}
	injected, n := 0, s.ends
	for k := max(first, part*len(whole)/parts); k <= min(last, (part+1)*len(whole)/parts-1); k++ {
		f := faults[k%len(faults)]
		t.Run(fmt.Sprintf("%d of %d, %s", k, len(whole), f.name), func(t *testing.T) {
			g, args := s.begin(t, n)
			res, lastEntry, hit := g.interrupted(t, f, func(entries []runlog.Entry) bool { return len(interruptionPoints(entries)) > k }, args...)
			wantCleanOutput(t, res, nil)
			if hit {
				injected++
				t.Logf("%s behind %q, exit code %d", f.name, lastEntry, res.code)
			}
			g.wantResumed(t)
			g.mustOps(t, 0, "verify", "--stack", g.stack, "--only", "machines,topics")
			for i, m := range g.machines {
				wantEndState(t, m, ends[n%s.ends][i])
			}
			if s.check != nil {
				s.check(t)
			}
			if t.Failed() {
				t.Logf("what was interrupted said:\n%s", res.all())
			}
		})
		n++
	}
	t.Logf("%s: %d steps, %d interruptions in %v", s.name, len(whole), injected, time.Since(began).Round(time.Second))
}

func installScenario() scenario {
	return scenario{name: "install", ends: 1, begin: func(t *testing.T, _ int) (target, []string) {
		return newSmall(t, 31), []string{"up", "--stack", smallName, "--no-verify"}
	}}
}

// changeScenario returns a scenario that toggles a setting that requires a broker restart.
func changeScenario(parent *testing.T) scenario {
	var g target
	return scenario{name: "change", ends: 2, begin: func(t *testing.T, n int) (target, []string) {
		args := []string{"up", "--stack", smallName, "--no-verify"}
		if n == 0 {
			g = newSmall(parent, 33)
			g.declare(t, 501)
			g.mustOps(t, 0, args...)
		}
		g.declare(t, 500+n%2)
		return g, args
	}}
}

func adoptScenario() scenario {
	var h existingCluster
	var ids string
	return scenario{name: "adopt", ends: 1,
		begin: func(t *testing.T, _ int) (target, []string) {
			if err := testenv.Remove(t.Context(), bareStack, "bare-32"); err != nil { // left over from the previous run
				t.Fatal(err)
			}
			h = existingCluster{}.create(t, kafkaTree(t), 32)
			h.seedTopic(t, "kept", fewMessages)
			ids = h.identity(t)
			return target{newTestProject(t), adoptStack, h.machines}, slices.Concat([]string{"adopt", adoptStack}, h.flags(t), []string{"--yes"})
		},
		check: func(t *testing.T) {
			h.wantMessages(t, "kept", fewMessages)
			if now := h.identity(t); now != ids {
				t.Errorf("ids were changed:\n%s", difference(ids, now))
			}
			h.wantAdopted(t)
		},
	}
}

// stepsToSoak returns the range of steps selected by WEIR_SOAK_STEPS.
func stepsToSoak(t *testing.T) (first, last int) {
	t.Helper()
	text, set := os.LookupEnv("WEIR_SOAK_STEPS")
	if !set {
		return 0, 1 << 20
	}
	if n, err := fmt.Sscanf(text, "%d-%d", &first, &last); n != 2 || first < 0 || last < first {
		t.Fatalf("WEIR_SOAK_STEPS is %q, want FIRST-LAST, as in 10-19: %v", text, err)
	}
	return first, last
}
