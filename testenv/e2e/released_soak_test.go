//go:build soak

package e2e

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/kafka"
)

// An earlier release creates a cluster and is killed in the middle of a procedure, which this version finishes.
func TestReleased_InterruptedProceduresResume_Soak(t *testing.T) {
	const combined roleLayout = "vvv"
	released := programsAt(t, "ed8e3c83")
	up := func(t *testing.T, r quorumReplay) { r.run(t, "up", "--yes", "--no-verify") }
	for _, p := range []struct {
		name              string
		to                roleLayout
		interrupt, resume func(*testing.T, quorumReplay)
	}{
		{"role change", "xxx", func(t *testing.T, r quorumReplay) {
			r.declare(t, 3, roleLayout("xxx").keys())
			r.killWhen(t, func(ctx context.Context) bool { // a voter has left, and its successor has yet to join
				return len(r.voters(ctx)) == 2
			}, "up", "--yes")
		}, up},
		{"replacement", "vv-v", func(t *testing.T, r quorumReplay) {
			replace := strings.NewReplacer("node-3", "node-4", procedureSubnet+"13", procedureSubnet+"14, replaces: node-3")
			if err := r.write(procedureStack, replace.Replace(procedureStackFile(3, combined.keys()))); err != nil {
				t.Fatal(err)
			}
			r.killUpAt(t, 4, "systemctl", "is-active", kafka.Unit)
			r.awaitLag(t, 3) // the old machine's directory is still the voter
		}, up},
		{"recovery", combined, func(t *testing.T, r quorumReplay) {
			r.loseDisks(t, kafka.Unit, 2, 3)
			// That release trusts a leader that has not noticed the loss yet.
			eventually(t, "the leader resigns", func() bool { return r.voters(t.Context()) == nil })
			r.killRecovery(t, "node-1: started", 2, 3)
		}, func(t *testing.T, r quorumReplay) {
			wantAll(t, r.expect(t, 1, "up", "--yes"), "has not finished", "ops quorum recover", "--lost node-2 --lost node-3")
			wantAll(t, r.run(t, r.recoverArgs(2, 3)...), "resume the interrupted recovery")
			up(t, r)
		}},
	} {
		t.Run(p.name, func(t *testing.T) {
			c := newProcedureCluster(t)
			c.usePrograms(t, released)
			r := c.installRoles(t, combined)
			r.records.brokers = r.records.brokers[:2] // a client waits long for the replaced machine
			r.reach(t, p.to, func() {
				p.interrupt(t, r)
				r.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
				p.resume(t, r)
			})
			r.roll(t, p.to)
		})
	}
}
