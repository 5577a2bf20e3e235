//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// An upgrade between two Kafka 4 releases is applied, rolled back, then repeated and finalized.
func TestUpgrade_BetweenKafka4Releases_Soak(t *testing.T) {
	k := newKraft(t, "4.3.2")
	k.up(t, "--no-verify")
	k.wantFeatureTable(t, "4.3.2")
	l := startLoad(t, "next", k.brokers)
	k.declare(t, "4.4.0")
	leader := k.leader(t)
	wantAll(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes").stderr, "metadata.version 30 of 33", "downgrade by setting kafka.version to 4.3.2.")
	if order := k.startOrder(t); order[2] != leader {
		t.Errorf("the brokers were changed in the order %v, want the controllers' leader, %s, last", order, leader)
	}
	k.declare(t, "4.3.2")
	wantNone(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes", "--no-verify").all(), "feature levels")
	k.declare(t, "4.4.0")
	wantAll(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes-finalize", "--no-verify").stderr, "metadata.version 30 of 33", "an upgrade is never finalized in the run that installs it")
	k.declare(t, "4.4.0, raiseLevels: true") // the non-interactive way to finalize, as used by Pulumi programs
	k.wantFinalized(t, kraftStack, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes"))
	l.finish(t)
}

// startOrder returns the machines ordered by the most recent start time of their brokers.
func (k kraft) startOrder(t *testing.T) []string {
	t.Helper()
	var all []string
	for _, m := range k.machines {
		at := strings.TrimSpace(on(t, m, "systemctl show --property=ExecMainStartTimestampMonotonic --value weir-kafka.service"))
		all = append(all, fmt.Sprintf("%020s %s", at, m.Name))
	}
	slices.Sort(all)
	for i, line := range all {
		_, all[i], _ = strings.Cut(line, " ")
	}
	return all
}

// leader returns the machine that hosts the active controller.
func (k kraft) leader(t *testing.T) string {
	t.Helper()
	var status struct {
		Kafka struct {
			Controller int `json:"controller"`
		} `json:"kafka"`
	}
	r := k.mustOps(t, 0, "status", "--stack", kraftStack, "-o", "json")
	if err := json.Unmarshal([]byte(r.stdout), &status); err != nil {
		t.Fatal(err)
	}
	if id := status.Kafka.Controller; id >= 0 && id < len(k.machines) {
		return k.machines[id].Name
	}
	t.Fatalf("the controllers' leader is %d, want one of three", status.Kafka.Controller)
	return ""
}
