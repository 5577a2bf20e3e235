package e2e

import (
	"net"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

func testProgram_KeepsDeclaredObjects(t *testing.T) {
	s := newProgramStack(t, 1, section{"name": "swap", "partitions": 1, "deleteData": true})
	s.Topic, s.kafka["deleteData"] = "invoices", true
	wantAll(t, s.run(t, 0, pulumiUp), "deleteData is set, so removing this resource later deletes its data")
	const broker = "systemctl show --property InvocationID weir-kafka"
	ledgers, started := s.fill(t, "swap", "invoices", "invoices-retries"), on(t, s.machine(1), broker)
	_, login := s.outputLogin(t)
	check := func(t *testing.T) {
		for _, l := range ledgers {
			l.check(t)
		}
		if now := on(t, s.machine(1), broker); now != started {
			t.Errorf("the broker restarted: got %s, want %s", now, started)
		}
	}
	step(t, "a topic and a user are replaced", func(t *testing.T) {
		s.Topic = "renamed"
		wantAll(t, s.run(t, 0, pulumiUp+" --replace '**::events/swap' --replace '**::events/shop'"), "topic invoices keeps its records", "topic swap keeps its records", "user shop keeps")
		check(t)
	})
	s.handOverEverything(t, check)
	step(t, "another provider and route", func(t *testing.T) {
		s.Topic, s.OwnProvider = "moved", true
		wantAll(t, s.run(t, 0, pulumiUp), "topic invoices keeps its records")
		check(t)
	})
	step(t, "what is no longer declared is removed", func(t *testing.T) {
		s.Topic, s.Cluster["users"] = "", section{"shop": section{"read": []string{"*"}}}
		s.run(t, 0, pulumiUp+" --replace '**/shop'")
		wantNone(t, s.run(t, 0, "ops topic list"), "invoices")
		if err := ledgers[0].write(1); err == nil {
			t.Error("got a successful write by the replaced user, want that ACL revoked")
		}
		if found, _, err := ledgers[0].read(t.Context()); err != nil || len(found) == 0 {
			t.Errorf("got %d records and error %v, want the user to keep reading", len(found), err)
		}
		if _, now := s.outputLogin(t); now != login {
			t.Error("got another password or CA after the replacements, want the same outputs")
		}
	})
	step(t, "a rename with other edits", func(t *testing.T) {
		s.Cluster["users"].(section)["guest"] = section{"read": []string{"swap"}}
		s.run(t, 0, pulumiUp)
		old := s.Resource
		s.Resource, s.Cluster["users"] = "last", section{"shop": section{"read": []string{"other"}}}
		s.run(t, pulumiFailed, pulumiUp+" --target-dependents --target '**::"+old+"/swap'")
		s.Cluster["topics"] = nil
		wantAll(t, s.run(t, 0, "pulumi up --yes"), "removing topic swap deletes it")
		wantNone(t, s.run(t, 0, "ops topic list && ops user list && ops acl list"), "swap", "guest", "undeclared")
	})
	step(t, "destroy with the program", func(t *testing.T) {
		wantNone(t, s.run(t, 0, "pulumi destroy --yes --skip-preview --run-program"), "now manages it")
	})
}

func testProgram_PreviewNamesLosses(t *testing.T) {
	logs := section{"name": "logs", "partitions": 1}
	topics := []section{logs, {"name": "swap", "partitions": 1, "deleteData": true}, {"name": "kept", "partitions": 1}}
	s := newProgramStack(t, 1, topics...)
	users := s.Cluster["users"].(section)
	users["partner"] = section{"authentication": "mtls", "read": []string{"logs"}}
	s.Cluster["requireConfirmation"] = false // a refusal would end the preview before its other warnings
	s.run(t, 0, "pulumi up --yes")
	s.fill(t, "logs")
	step(t, "no change", func(t *testing.T) {
		wantNone(t, s.run(t, 0, "pulumi preview --expect-no-changes"), "removing", "expires")
	})
	step(t, "a broker setting changes no user", func(t *testing.T) {
		s.config["queued.max.requests"] = "600"
		preview := s.run(t, 0, "pulumi preview")
		wantAll(t, preview, "events/kafka update", "1 to update")
		wantNone(t, preview, "to replace")
		delete(s.config, "queued.max.requests")
	})
	step(t, "an ACL changes no password", func(t *testing.T) {
		users["shop"].(section)["groups"] = []string{"shop"}
		preview := s.run(t, 0, "pulumi preview")
		wantAll(t, preview, "events/shop update", "1 to update")
		wantNone(t, preview, "to replace")
	})
	step(t, "a new password and a lower default retention", func(t *testing.T) {
		s.Cluster["secrets"], s.config["log.retention.ms"] = section{"password.shop": "another-long-password"}, "1"
		wantAll(t, s.run(t, 0, "pulumi preview"), "appSecret replace", "expires up to 300 of 300 records")
		delete(s.Cluster, "secrets")
		delete(s.config, "log.retention.ms")
	})
	step(t, "a lower retention and removed topics", func(t *testing.T) {
		logs["config"], s.Cluster["topics"] = section{"retention.ms": "1"}, topics[:1]
		wantAll(t, s.run(t, 0, "pulumi preview"), "expires up to 300 of 300 records", "removing topic swap deletes it and all its records", "removing topic kept keeps it")
		wantAll(t, s.run(t, 0, "pulumi preview --refresh=false"), "expires up to 300 of 300 records", "removing topic swap deletes all its records if deleteData was set")
	})
	step(t, "the hint consents to the expiry", func(t *testing.T) {
		delete(s.Cluster, "requireConfirmation")
		output := s.run(t, 0, suggested(t, s.run(t, pulumiFailed, pulumiUp), "WEIR_EXPIRE_RECORDS=logs pulumi up")+" --yes")
		wantAll(t, output, "removing topic swap deletes it") // the failed update has left that pending
		wantNone(t, s.run(t, 0, "pulumi preview --expect-no-changes"), "removing")
	})
}

func testProgram_HintsWorkAfterFaults(t *testing.T) {
	logs := section{"name": "logs", "partitions": 1, "replicationFactor": 2, "config": section{"min.insync.replicas": "1"}}
	s := newProgramStack(t, 3, logs)
	s.run(t, 0, pulumiUp)
	kept := s.fill(t, "logs")[0]
	step(t, "a reassignment", func(t *testing.T) {
		logs["replicationFactor"] = 3
		wantAll(t, s.run(t, 0, "pulumi up --yes"), "from replication factor 2 to 3, by a throttled reassignment that copies", "moved 1 of 1 partition")
		s.run(t, 0, "ops topic reassign logs --replication-factor 2 --allow-declared --yes") // only an edit starts a move
		s.run(t, 0, suggested(t, s.run(t, pulumiFailed, "pulumi preview"), "ops topic reassign")+" --yes")
	})
	step(t, "a deferred change is reported and retried", func(t *testing.T) {
		changed := func() (brokers int) {
			for n := 1; n <= s.Machines; n++ {
				brokers += strings.Count(on(t, s.machine(n), "cat /etc/weir/kafka/server.properties"), "queued.max.requests=900")
			}
			return brokers
		}
		s.config["queued.max.requests"] = "900"
		on(t, s.machine(3), "ip link set eth0 down")
		wantAll(t, s.run(t, 0, "pulumi up --yes"), "the change will be deferred on k-1, k-2", "the change was not applied, and is deferred on k-1, k-2, k-3")
		on(t, s.machine(3), "ip link set eth0 up")
		deferred := changed()
		wantNone(t, s.run(t, 0, pulumiUp+" --refresh=false"), "is deferred")
		if retried := changed(); deferred != 0 || retried != 3 {
			t.Errorf("got the setting on %d and then %d brokers, want 0 and then 3", deferred, retried)
		}
		s.run(t, 0, "pulumi preview --refresh=false --expect-no-changes")
	})
	step(t, "the loss of a disk is accepted", func(t *testing.T) {
		s.run(t, 0, "ops topic create solo --partitions 3 --replication-factor 1 --config min.insync.replicas=1 --yes")
		solo := s.fill(t, "solo")[0]
		on(t, s.machine(3), "systemctl stop weir-kafka; find /var/lib/weir/kafka -mindepth 1 -delete")
		refusal := s.run(t, pulumiFailed, "WEIR_ACCEPT_DATA_LOSS='*' "+pulumiUp)
		s.run(t, 0, suggested(t, refusal, "WEIR_ACCEPT_DATA_LOSS=solo pulumi up")+" --yes --skip-preview")
		if found, _, err := solo.read(t.Context()); err != nil || len(found) < 200 {
			t.Errorf("got %d records and error %v, want the 200 of the other two partitions", len(found), err)
		}
		kept.check(t)
	})
	step(t, "an unreachable machine is abandoned", func(t *testing.T) {
		const destroy = " pulumi destroy --yes --skip-preview --refresh=false"
		on(t, s.machine(3), "ip link set eth0 down")
		s.run(t, 0, suggested(t, s.run(t, pulumiFailed, destroy), "WEIR_ABANDON_MACHINES=k-3")+destroy)
	})
}

func testProgram_ConfirmsIrreversibleSteps(t *testing.T) {
	s := newProgramStack(t, 1, section{"name": "logs", "partitions": 1})
	users := s.Cluster["users"]
	s.useZooKeeper()
	s.run(t, 0, pulumiUp)
	l := s.fill(t, "logs")[0]
	const finalize = "WEIR_FINALIZE=events pulumi up"
	step(t, "a migration is finalized", func(t *testing.T) {
		s.kafka["mode"] = "kraft"
		s.run(t, 0, pulumiUp)
		delete(s.Cluster, "zookeeper")
		refusal := s.run(t, pulumiFailed, "WEIR_FINALIZE=another pulumi up --yes")
		wantAll(t, refusal, "this step cannot be undone", "was not confirmed")
		s.run(t, 0, suggested(t, refusal, finalize)+" --yes --skip-preview")
		l.check(t)
	})
	step(t, "an upgrade is finalized", func(t *testing.T) {
		s.kafka["version"], s.kafka["jvmOptions"] = "4.4.0", componentJVM
		wantNone(t, s.run(t, 0, pulumiUp), "raised a feature level")
		wantAll(t, s.run(t, 0, suggested(t, s.run(t, 0, "ops status"), finalize)+" --yes --skip-preview"), "raised a feature level")
	})
	step(t, "the open ports are closed", func(t *testing.T) {
		s.kafka["tls"], s.kafka["security"], s.Cluster["users"] = section{}, section{}, users
		s.Cluster["verify"] = true
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), anonymousAccessFinding)
		anonymous, err := net.Dial("tcp", l.brokers[0])
		if err != nil {
			t.Fatal(err)
		}
		defer anonymous.Close()
		refusal := s.run(t, pulumiFailed, pulumiUp)
		s.run(t, 0, suggested(t, refusal, "WEIR_DISCONNECT_CLIENTS=events pulumi up")+" --yes --skip-preview")
		wantNone(t, on(t, s.machine(1), "grep ^listeners= /etc/weir/kafka/server.properties"), ":9092")
		var login adminapi.Login
		l.brokers, login = s.outputLogin(t)
		if err := login.Apply(l.config); err != nil {
			t.Fatal(err)
		}
		l.check(t)
	})
}
