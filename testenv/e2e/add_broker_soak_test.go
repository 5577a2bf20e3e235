//go:build soak

package e2e

import (
	"context"
	"regexp"
	"strings"
	"testing"
)

// reassignHint matches the command that verify suggests for a broker with no replicas.
var reassignHint = regexp.MustCompile(`broker 3 has no replicas of .* yet; next: bin/ops (topic reassign .*)`)

func TestAddBroker_VerifySuggestsReassignment_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	if err := p.write(stackName, fourBrokers); err != nil {
		t.Fatal(err)
	}
	r := p.mustOps(t, 0, "up", "--stack", stackName)
	hint := reassignHint.FindStringSubmatch(r.stdout)
	if hint == nil || strings.Contains(r.all(), "retrying checks: topics") {
		t.Fatalf("want a healthy cluster, at once, and what gives broker 3 its share; got\n%s", r.all())
	}
	t.Cleanup(func() { // runs before the original config is restored
		r, err := p.ops(context.WithoutCancel(t.Context()), "topic", "reassign", "--remove-broker", "3", "--stack", stackName, "--yes")
		if err != nil || r.code != 0 {
			t.Errorf("broker 3 is not empty: %v\n%s", err, r.all())
		}
	})
	p.mustOps(t, 0, append(strings.Fields(hint[1]), "--yes")...)
	r = p.mustOps(t, 0, "verify", "--stack", stackName)
	if strings.Contains(r.stdout, "no replicas of") {
		t.Errorf("after %q, verify says\n%s", hint[0], r.stdout)
	}
}
