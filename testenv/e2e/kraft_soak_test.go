//go:build soak

package e2e

import (
	"context"
	"slices"
	"testing"

	"weir/testenv"
)

// TLS is enabled and then disabled on a running cluster under load. Each time, a run is killed as soon as one
// broker's listeners differ from the rest.
func TestTLS_EnabledAndDisabledUnderLoad_Soak(t *testing.T) {
	k := newKraft(t, "4.4.0")
	k.up(t, "--no-verify")
	l := startLoad(t, "secured", k.brokers)
	changed := func(to string) func(context.Context) bool {
		return func(ctx context.Context) bool {
			return slices.ContainsFunc(k.machines, func(m testenv.Machine) bool {
				_, err := m.Exec(ctx, "grep", "-q", to, "/etc/weir/kafka/server.properties")
				return err == nil
			})
		}
	}
	k.declare(t, "4.4.0, tls: {}")
	if err := killUpWhen(t, k.project, kraftStack, changed("BROKERS://"), "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, k.up(t, "--yes"), "cluster "+kraftStack+" is healthy")
	k.wantTLSWrites(t)
	wantAll(t, k.up(t, "--no-verify"), "no changes, checked in")

	k.declare(t, "4.4.0")
	if err := killUpWhen(t, k.project, kraftStack, changed("listener.name=PLAINTEXT"), "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, k.up(t, "--yes"), "cluster "+kraftStack+" is healthy")
	if changed("ssl")(t.Context()) {
		t.Error("a broker still has settings of TLS")
	}
	l.finish(t)
}

// loseElection records that a node voted for itself in the current epoch. Kafka does not start such a node once it has left
// the quorum. Nodes read the file only at startup.
const loseElection = `cd /var/lib/weir/kafka
id=$(sed -n 's/^node.id=//p' meta.properties) directory=$(sed -n 's/^directory.id=//p' meta.properties)
sed -i -E 's/"votedId":[^,]*,"votedDirectoryId":"[^"]*"/"votedId":'$id',"votedDirectoryId":"'$directory'"/' __cluster_metadata-0/quorum-state
grep -F -e "$directory" __cluster_metadata-0/quorum-state`

// Nodes leave the quorum although they last voted for themselves. TestRoles_GrowSwitchAndShrink_Soak covers the other placements.
func TestRoles_ChangedAfterLostElection_Soak(t *testing.T) {
	const combined = "4.4.0, tls: {}, dataDirs: [/var/lib/weir/kafka, /var/lib/weir/second]"
	k := newKraft(t, combined)
	k.up(t, "--no-verify")
	l := startLoad(t, "lived", k.brokers)

	step(t, "dedicated controllers and back", func(t *testing.T) {
		// The controllers take over the brokers' port and hand it back.
		k.declare(t, combined+", controllers: {kraft-1: 3001, kraft-2: 3002, kraft-3: 3003}")
		for _, m := range k.machines {
			on(t, m, loseElection)
		}
		wantAll(t, k.mustOps(t, 0, "preview", "--stack", kraftStack).all(), "replace the old controller with the new one")
		k.up(t, "--no-verify")
		wantAll(t, k.mustOps(t, 0, "status", "--stack", kraftStack).stdout, "3001", "3002", "3003")
		k.declare(t, combined)
		wantAll(t, k.up(t), "cluster "+kraftStack+" is healthy")
		l.logPause(t)
	})

	step(t, "voter becomes a broker only", func(t *testing.T) {
		k.declare(t, combined+", voters: [kraft-1, kraft-2]")
		on(t, k.machines[2], loseElection)
		wantOnlyRestarted(t, k.project, kraftStack, k.machines, "kraft-3")
		t.Log(k.mustOps(t, 0, "runs", "show", "last", "--stack", kraftStack).stdout)
		wantAll(t, on(t, k.machines[2], "cat /etc/weir/kafka/server.properties"), "\nprocess.roles=broker\n")
		wantNone(t, k.mustOps(t, 0, "status", "--stack", kraftStack).stdout, "unfinished change")
	})
	l.finish(t)
}
