//go:build soak

package e2e

import (
	"strings"
	"testing"
)

// fiveMembers is the shared cluster's config with two extra ZooKeeper-only machines.
var fiveMembers = strings.NewReplacer(
	"    containers:", "      - {name: weir-4, address: 172.30.78.14, container: true}\n"+
		"      - {name: weir-5, address: 172.30.78.15, container: true}\n    containers:",
	"    kafka: {", "    kafka: {brokers: {weir-1: 0, weir-2: 1, weir-3: 2}, ",
).Replace(stackConfig)

// The ensemble grows from three members to five and shrinks back under load. No message may be lost or
// rejected.
func TestEnsemble_ShrinksFromFiveToThreeUnderLoad_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "counted-by-five", brokers)
	if err := p.write(stackName, fiveMembers); err != nil {
		t.Fatal(err)
	}
	r := p.mustOps(t, 0, "up", "--stack", stackName)
	wantAll(t, r.all(), "4 of 4 followers", "cluster "+stackName+" is healthy")

	if err := p.write(stackName, stackConfig); err != nil {
		t.Fatal(err)
	}
	r = p.mustOps(t, 0, "preview", "--stack", stackName)
	wantAll(t, r.stdout, "stop service weir-zookeeper.service", "(being removed)", "changes in", "remove weir-4 from the ensemble")
	// The new member with the highest ID is usually the leader, so removing it forces an election.
	r = p.mustOps(t, 0, "up", "--stack", stackName)
	wantAll(t, r.all(), "2 of 2 followers", "cluster "+stackName+" is healthy")
	l.finish(t)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify").stdout, ": no changes")
}
