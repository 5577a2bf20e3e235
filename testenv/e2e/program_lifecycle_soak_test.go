//go:build soak

package e2e

import (
	"strings"
	"testing"
)

// Only pulumi up and its hints take a cluster from ZooKeeper to secured KRaft, and then add and remove a broker. Each update verifies it.
func TestProgram_Lifecycle_Soak(t *testing.T) {
	s := newProgramStack(t, 3, section{"name": "anonymous", "partitions": 3}, section{"name": "orders", "partitions": 8})
	users := s.Cluster["users"]
	s.useZooKeeper()
	delete(s.Cluster, "verify")
	up := func(t *testing.T, line string) string {
		t.Helper()
		output := s.run(t, 0, line+" --yes --skip-preview")
		wantAll(t, output, "cluster events is healthy")
		return output
	}
	up(t, "pulumi up")
	brokers, _ := s.outputLogin(t)
	anonymous := startLoadOn(t, "anonymous", brokers, loadConfig())
	step(t, "migrate", func(t *testing.T) {
		s.kafka["mode"] = "kraft"
		up(t, "pulumi up")
		delete(s.Cluster, "zookeeper")
		up(t, suggested(t, s.run(t, 0, "pulumi preview"), "WEIR_FINALIZE=events pulumi up"))
	})
	step(t, "upgrade", func(t *testing.T) {
		s.kafka["version"], s.kafka["jvmOptions"] = "4.4.0", componentJVM
		up(t, suggested(t, up(t, "pulumi up"), "WEIR_FINALIZE=events pulumi up"))
	})
	step(t, "enable authentication", func(t *testing.T) {
		s.kafka["tls"], s.kafka["security"], s.Cluster["users"] = section{}, section{}, users
		wantAll(t, s.run(t, pulumiFailed, pulumiUp+" --continue-on-error"), anonymousAccessFinding, ", 1 failed")
	})
	config := loadConfig()
	brokers, login := s.outputLogin(t)
	if err := login.Apply(config); err != nil {
		t.Fatal(err)
	}
	orders := startLoadOn(t, "orders", brokers, config)
	step(t, "close the open ports", func(t *testing.T) {
		anonymous.finish(t)
		up(t, "pulumi up")
		wantNone(t, on(t, s.machine(1), "grep ^listeners= /etc/weir/kafka/server.properties"), ":9092")
	})
	step(t, "grow", func(t *testing.T) {
		s.Machines = 4
		wantAll(t, s.run(t, 0, "pulumi preview"), "the update moves replicas to broker 3", "to copy for")
		wantAll(t, up(t, suggested(t, up(t, "pulumi up"), "WEIR_REBALANCE=events pulumi up")), "complete: moved")
		if held := on(t, s.machine(4), "ls /var/lib/weir/kafka"); !strings.Contains(held, "orders-") && !strings.Contains(held, "anonymous-") {
			t.Errorf("got these replicas on the new broker, want one of orders or anonymous:\n%s", held)
		}
	})
	step(t, "shrink", func(t *testing.T) {
		s.Machines = 3
		drain := suggested(t, s.run(t, pulumiFailed, "pulumi up --yes"), "WEIR_DRAIN=k-4 pulumi up")
		wantAll(t, s.run(t, 0, drain+" --yes"), "the update first drains broker 3", "cluster events is healthy")
		s.run(t, 0, "pulumi preview --expect-no-changes")
	})
	orders.finish(t)
	anonymous.brokers, anonymous.config = brokers, config
	anonymous.finish(t)
}

func TestProgram_Verification_Soak(t *testing.T) {
	logs := section{"name": "logs", "partitions": 1}
	s := newProgramStack(t, 1, logs)
	users := s.Cluster["users"].(section)
	users["leaver"] = section{"read": []string{"logs"}}
	delete(s.Cluster, "verify")
	const healthy, unhealthy = "cluster events is healthy", "the cluster failed its checks"
	wantAll(t, s.run(t, 0, "pulumi up --yes"), healthy)
	step(t, "no change runs no checks", func(t *testing.T) {
		wantNone(t, s.run(t, 0, pulumiUp+" --expect-no-changes"), healthy)
	})
	step(t, "preflight also stops an unverified update", func(t *testing.T) {
		s.kafka["heap"] = "900g"
		wantAll(t, s.run(t, pulumiFailed, "pulumi preview"), "the preflight checks failed")
		s.Cluster["verify"] = false
		wantAll(t, s.run(t, pulumiFailed, "pulumi preview"), "the preflight checks failed")
		s.kafka["heap"], s.Cluster["verify"] = "320m", true
	})
	s.run(t, 0, "ops config set broker 0 leader.replication.throttled.rate=1000 --yes") // no update removes it
	step(t, "failed checks follow the changes, and allow a repair", func(t *testing.T) {
		s.Cluster["topics"] = []section{logs, {"name": "added", "partitions": 1}}
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), "events/added created", unhealthy)
		wantAll(t, s.run(t, 0, "ops repair --yes --no-verify"), "no changes")
		wantAll(t, s.run(t, 0, "pulumi preview"), "events/verification update", "1 to update")
	})
	step(t, "the first checks do not keep a user", func(t *testing.T) {
		users["guest"], s.Cluster["verify"] = users["leaver"], false
		s.run(t, 0, pulumiUp)
		delete(users, "guest")
		s.Cluster["verify"] = true
		wantAll(t, s.run(t, pulumiFailed, pulumiUp+" --refresh=false"), "the removals are complete", unhealthy)
		wantNone(t, s.run(t, 0, "ops acl list"), "guest")
	})
	step(t, "failed checks do not keep a user", func(t *testing.T) {
		delete(users, "leaver")
		failure := s.run(t, pulumiFailed, pulumiUp+" --refresh=false")
		wantAll(t, failure, "the removals are complete", unhealthy)
		wantNone(t, s.run(t, 0, "ops acl list"), "leaver")
		s.run(t, 0, suggested(t, failure, "ops topic reassign")+" --yes")
	})
	step(t, "the checks run again", func(t *testing.T) {
		wantAll(t, s.run(t, 0, pulumiUp), healthy)
		s.run(t, 0, "pulumi preview --expect-no-changes")
	})
}
