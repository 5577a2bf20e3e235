//go:build soak

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

// Authentication and then TLS are disabled on a running cluster, and TLS is enabled again, all under load. Each run that
// switches TLS is killed as soon as one broker's listeners differ from the rest.
func TestSecurity_DisabledThenTLSSwitchedUnderLoad_Soak(t *testing.T) {
	k := newKraft(t, "4.4.0, tls: {}, security: {}")
	step(t, "disable authentication", k.testDisableAuthentication)
	l := startLoad(t, "switched", k.brokers)
	changed := func(to string) func(context.Context) bool {
		return func(ctx context.Context) bool {
			return slices.ContainsFunc(k.machines, func(m testenv.Machine) bool {
				_, err := m.Exec(ctx, "grep", "-q", to, "/etc/weir/kafka/server.properties")
				return err == nil
			})
		}
	}
	switchTo := func(t *testing.T, keys, killAt string) {
		if changed(killAt)(t.Context()) {
			t.Fatalf("got %q on a broker before the switch, want it only afterwards, because it triggers the kill", killAt)
		}
		k.declare(t, keys)
		if err := killUpWhen(t, k.project, kraftStack, changed(killAt), "--yes"); err != nil {
			t.Fatal(err)
		}
		wantAll(t, k.up(t, "--yes"), "cluster "+kraftStack+" is healthy")
	}

	step(t, "disable TLS", func(t *testing.T) {
		switchTo(t, "4.4.0", "listener.name=PLAINTEXT")
		if changed("ssl")(t.Context()) {
			t.Error("got TLS settings on a broker, want none")
		}
	})

	step(t, "enable TLS", func(t *testing.T) {
		// Without the old CA, the run must generate one, as for a cluster that never had TLS.
		if err := os.Remove(filepath.Join(k.dir, ".weir", kraftStack, "authority.pem")); err != nil {
			t.Fatal(err)
		}
		switchTo(t, "4.4.0, tls: {}", "BROKERS://")
		k.wantTLSWrites(t)
		wantAll(t, k.up(t, "--no-verify"), "no changes, checked in")
	})
	l.finish(t)
}

// testDisableAuthentication installs the secured cluster and disables authentication. That must not interrupt mTLS clients,
// although their ACLs are deleted.
func (k kraft) testDisableAuthentication(t *testing.T) {
	k.editCluster(t, func(cluster, _ map[string]any) {
		acl := map[string]any{"allow": []string{"All"}, "topics": []string{"opened"}}
		cluster["users"] = map[string]any{"shop": map[string]any{"authentication": "mtls", "acls": []any{acl}}}
	})
	k.up(t, "--no-verify")
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, k.ca(t), "shop", time.Now())
	l := startLoadAs(t, "opened", k.tlsBrokers(), config)
	k.declare(t, "4.4.0, tls: {}")
	wantNone(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--no-verify").all(), "may be using a client certificate", anonymousAccessNotice)
	if err := fetchMetadata(k.brokers[0], nil); err != nil {
		t.Errorf("an anonymous client is rejected: %v", err)
	}
	l.finish(t)
	// Without an authorizer, only the metadata log shows the ACLs.
	log := on(t, k.machines[0], `/opt/weir/kafka/current/bin/kafka-dump-log.sh --cluster-metadata-decoder --files "$(find /var/lib/weir -path '*/__cluster_metadata-0/*.log' | paste -sd,)" | grep -o '"[A-Z_]*ACCESS_CONTROL_ENTRY_RECORD"'`)
	if created, deleted := strings.Count(log, `"ACCESS_CONTROL`), strings.Count(log, `"REMOVE_ACCESS_CONTROL`); created == 0 || deleted != created {
		t.Errorf("got %d created and %d deleted ACLs, want all deleted", created, deleted)
	}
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
		wantOnlyRestarted(t, k.project, "kraft-3")
		t.Log(k.mustOps(t, 0, "runs", "show", "last", "--stack", kraftStack).stdout)
		wantAll(t, on(t, k.machines[2], "cat /etc/weir/kafka/server.properties"), "\nprocess.roles=broker\n")
		wantNone(t, k.mustOps(t, 0, "status", "--stack", kraftStack).stdout, "unfinished change")
	})
	l.finish(t)
}
