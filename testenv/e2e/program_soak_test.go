//go:build soak

package e2e

import (
	"testing"
	"time"

	"weir/provision/kafka/security/certificate"
)

// The program has edits that would expire records, and remove topics inside and outside the cluster.
func TestProgram_Repair_Soak(t *testing.T) {
	s := newProgramStack(t, 1, section{"name": "logs", "partitions": 1})
	ca, err := certificate.NewCA("company", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	signer := raftCluster{project: s.project, ca: ca}
	signer.signFor(t, certificate.Validity{NotBefore: time.Now().Add(-8 * time.Hour), NotAfter: time.Now().Add(3 * time.Hour)})
	s.save(t, "team.yaml", "topics: [{name: team, partitions: 1}]\n")
	s.kafka["tls"], s.Cluster["include"], s.Topic = section{"authority": "ca.pem", "sign": "sh sign.sh"}, []string{"team.yaml"}, "invoices"
	s.run(t, 0, pulumiUp)
	ledgers, outputs := s.fill(t, "logs", "invoices"), s.shell(t, 0, "pulumi stack output --json").stdout
	signer.signFor(t, certificate.Validity{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(renewedPeriod)})
	s.save(t, "team.yaml", "topics: [{name: unreviewed, partitions: 1}]\n")
	s.config["log.retention.ms"], s.Topic = "1", ""
	t.Run("known limit: a dependent resource was removed", func(t *testing.T) {
		wantAll(t, s.run(t, 1, "ops repair --yes"), "Topic::invoices", "check out its last applied version")
	})
	s.Topic = "invoices"
	t.Run("expiring certificates", func(t *testing.T) {
		wantAll(t, s.run(t, 0, "ops repair --certificates --yes --no-verify"), "certificate", "restart")
		wantAll(t, s.run(t, 0, "ops repair --certificates --yes --no-verify"), "no changes")
	})
	t.Run("stopped broker", func(t *testing.T) {
		on(t, s.machine(1), "systemctl stop weir-kafka")
		wantAll(t, s.run(t, 0, "ops repair --cluster events --yes"), "is healthy")
	})
	t.Run("renamed cluster", func(t *testing.T) {
		s.Resource = "renamed"
		wantNone(t, s.run(t, 1, "ops repair --yes"), "update of stack")
		s.Resource = "events"
	})
	t.Run("nothing else has changed", func(t *testing.T) {
		for _, l := range ledgers {
			l.check(t)
		}
		if got := s.shell(t, 0, "pulumi stack output --json").stdout; got != outputs {
			t.Errorf("got the outputs %s, want %s", got, outputs)
		}
		s.save(t, "team.yaml", "topics: [{name: team, partitions: 1}]\n")
		delete(s.config, "log.retention.ms")
		s.run(t, 0, "pulumi preview --expect-no-changes")
	})
	t.Run("the backend of pulumi login", func(t *testing.T) {
		clone := t.TempDir()
		wantAll(t, s.run(t, 0, "cp -r Pulumi*.yaml .weir/state "+clone+" && cd "+clone+` && unset PULUMI_BACKEND_URL PULUMI_STACK WEIR_ROOT && export PULUMI_HOME="$PWD/home" &&
			pulumi login "file://$PWD/state" && pulumi stack select `+s.stack+" && ops topic list"), "invoices")
	})
	t.Run("unfinished update", func(t *testing.T) {
		s.config["log.retention.ms"], s.Cluster["topics"] = "999999999999", []section{{"name": "logs", "partitions": 1, "config": section{"retention.ms": "1"}}}
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), "events/kafka updated")
		wantAll(t, s.run(t, 1, "ops repair --yes"), "a later update is unfinished")
	})
}

// Program_KeepsDeclaredObjects covers the resources of a secured cluster.
func TestProgram_KeepsOtherComponents_Soak(t *testing.T) {
	s := newProgramStack(t, 1, section{"name": "logs", "partitions": 1}, section{"name": "clicks", "partitions": 1})
	s.useZooKeeper()
	s.kafka["deleteData"], s.Cluster["monitoring"] = true, section{}
	s.Cluster["jobs"] = []section{{"name": "producer", "kind": "producer", "machine": "k-1", "topic": "clicks"}}
	s.run(t, 0, pulumiUp)
	l := s.fill(t, "logs")[0]
	s.handOverEverything(t, func(t *testing.T) {
		s.run(t, 0, "pulumi preview --expect-no-changes")
		l.check(t)
	})
}
