//go:build soak

package e2e

import (
	"slices"
	"testing"
	"time"

	"weir/provision/workstation/runlog"
	"weir/testenv"
)

// An installation and a change that are interrupted at every step must reach the same state as uninterrupted ones.
func TestUp_ResumesAfterEveryStep_Soak(t *testing.T) {
	up := []string{"up", "--yes", "--stack", smallName, "--no-verify"}
	reference := newSmall(t, 31)
	reference.mustOps(t, 0, up...)
	installed := endState(t, reference.machines[0])
	reference.declare(t, 501)
	reference.mustOps(t, 0, up...)
	changed := endState(t, reference.machines[0])

	step(t, "upload", func(t *testing.T) { // the log has no entry for an upload in progress
		g := newSmall(t, 31)
		uploading := func([]runlog.Entry) bool {
			_, err := g.machines[0].Exec(t.Context(), "sh", "-c", "ls -d /opt/weir/releases/.new-kafka*")
			return err == nil
		}
		if res, _, injected := g.interrupted(t, faultOf(t, "ops is killed"), uploading, up...); !injected {
			t.Fatalf("the run ended without an upload:\n%s", res.all())
		}
		g.wantResumed(t)
		wantEndState(t, g.machines[0], installed)
	})

	g := newSmall(t, 31)
	step(t, "install", func(t *testing.T) {
		g.interruptAtEveryStep(t, up...)
		wantEndState(t, g.machines[0], installed)
	})
	step(t, "change", func(t *testing.T) {
		g.declare(t, 501)
		g.interruptAtEveryStep(t, up...)
		wantEndState(t, g.machines[0], changed)
	})
	step(t, "missing outputs", func(t *testing.T) {
		g.dropOutputs(t)
		g.wantResumed(t)
		g.mustOps(t, 0, "status", "--stack", smallName)
	})
}

func TestAdopt_ResumesAfterEveryStep_Soak(t *testing.T) {
	existing := func() (existingCluster, target, []string) {
		if err := testenv.Remove(t.Context(), bareStack, "bare-32"); err != nil {
			t.Fatal(err)
		}
		h := existingCluster{}.create(t, kafkaTree(t), 32)
		h.seedTopic(t, "kept", fewMessages)
		return h, target{newTestProject(t), adoptStack, h.machines}, slices.Concat([]string{"adopt", adoptStack}, h.flags(t), []string{"--yes"})
	}
	_, reference, adopt := existing()
	reference.mustOps(t, 0, adopt...)
	want := endState(t, reference.machines[0])

	h, g, adopt := existing()
	ids := h.identity(t)
	g.interruptAtEveryStep(t, adopt...)
	wantEndState(t, g.machines[0], want)
	h.wantMessages(t, "kept", fewMessages)
	if now := h.identity(t); now != ids {
		t.Errorf("the ids have changed:\n%s", difference(ids, now))
	}
	h.wantAdopted(t)
}

// maxInterruptions is several times the number of steps of an installation.
const maxInterruptions = 200

// interruptAtEveryStep runs a command, and then resumes it with up until a run finishes. It injects a fault whenever a step
// is logged for the first time. The kinds of fault take turns, and WEIR_SOAK_SEED selects the first one.
func (g target) interruptAtEveryStep(t *testing.T, args ...string) {
	t.Helper()
	seed := envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix()))
	t.Logf("WEIR_SOAK_SEED=%d", seed)
	seen := map[string]bool{}
	advanced := func(entries []runlog.Entry) bool {
		before := len(seen)
		for _, e := range interruptionPoints(entries) {
			seen[describe(e)] = true
		}
		return len(seen) > before
	}
	r := g.begin(t, args...)
	for n, injected := 0, false; n < maxInterruptions; {
		if last, running := r.await(t, advanced); running { // a run may survive a fault by reconnecting
			f := faults[(seed+n)%len(faults)]
			f.inject(t, r)
			n, injected = n+1, true
			t.Logf("fault %d: %s after %q", n, f.name, last)
			advanced(r.entries()) // these steps preceded the fault
			continue
		}
		res := r.result()
		wantCleanOutput(t, res, nil)
		if !injected {
			if n == 0 || res.code != 0 {
				t.Fatalf("after %d faults, an uninterrupted run exited with %d:\n%s", n, res.code, res.all())
			}
			g.wantResumed(t)
			g.mustOps(t, 0, "verify", "--stack", g.stack, "--exit-when-healthy") // after a reboot, verify reports the broker's recent exits
			return
		}
		r, injected = g.begin(t, "up", "--yes", "--stack", g.stack, "--no-verify"), false
	}
	t.Fatalf("the runs still log new steps after %d interruptions", maxInterruptions)
}
