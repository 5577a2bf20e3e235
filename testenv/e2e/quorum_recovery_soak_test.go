//go:build soak

package e2e

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/testenv"
)

// A recovery writes to the metadata log, so each series is tested. The suite procedures covers the newest one.
func TestSoakQuorumRecovery_Combined(t *testing.T) {
	for _, version := range []string{"4.0.2", "4.1.2", "4.2.2", "4.3.2"} {
		t.Run(version, func(t *testing.T) { recoverFromStoppedSurvivor(t, version) })
	}
}

// The only survivor was stopped before the last records were written. The earlier records must remain.
func recoverFromStoppedSurvivor(t *testing.T, version string) {
	c := newProcedureCluster(t)
	c.install(t, layout{strings.ReplaceAll(securedLayout.keys, "4.4.0", version), securedLayout.users})
	orders := newLedger("orders", c.addresses(3, kafka.DefaultTLSPort), c.clientConfig(t, procedureUser))
	orders.mustWrite(t)
	on(t, c.machine(2), "systemctl stop "+kafka.Unit)
	survivorHad := len(orders.acked)
	orders.mustWrite(t)
	orders.acked = orders.acked[:survivorHad]
	c.loseDisks(t, kafka.Unit, 1, 3)
	wantAll(t, c.run(t, c.recoverArgs(1, 3)...), "were not in the ISR", "the quorum has 3 voters")
	orders.check(t)
	c.run(t, "roll", "--yes")
}

func TestSoakQuorumRecovery_Dedicated(t *testing.T) {
	c := newProcedureCluster(t)
	c.declare(t, 4, `mode: kraft, version: 4.0.2, jvmOptions: "`+quickJVM+` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.0.2.jsa", `+
		"brokers: {node-1: 1, node-2: 2}, controllers: {node-1: 3001, node-2: 3002, node-3: 3003, node-4: 3004}")
	c.run(t, "up", "--yes", "--no-verify")
	brokers := c.addresses(2, 9092)
	brokerPIDs := func() string {
		const command = "systemctl show --property=MainPID " + kafka.Unit
		return on(t, c.machine(1), command) + on(t, c.machine(2), command)
	}
	before := brokerPIDs()
	all := []int{1, 2, 3, 4}
	late := newLedger("late", brokers, loadConfig())
	run := func(name string, scenario func(t *testing.T)) {
		if !t.Run(name, scenario) {
			t.FailNow()
		}
	}

	run("majority_lost_and_the_survivor_lags", func(t *testing.T) {
		on(t, c.machine(4), "systemctl stop "+kafka.ControllerUnit)
		eventually(t, "a topic is created without node-4", func() bool {
			r, _ := c.ops(t.Context(), "topic", "create", "late", "--partitions", "3", "--yes", "--stack", procedureStack)
			return r.code == 0 || strings.Contains(r.all(), "exists")
		})
		late.mustWrite(t)
		c.loseDisks(t, kafka.ControllerUnit, 1, 2, 3)
		wantAll(t, c.expect(t, 1, "up", "--yes"), "ops quorum recover", "--lost node-1 --lost node-2 --lost node-3")
		wantAll(t, c.run(t, c.recoverArgs(1, 2, 3)...), "node-4: copied the metadata log of broker", "the quorum has 4 voters")
		late.check(t)
	})

	run("all_lost", func(t *testing.T) {
		c.loseDisks(t, kafka.ControllerUnit, all...)
		wantAll(t, c.expect(t, 1, "up", "--yes"), "the quorum is lost", "--lost node-1 --lost node-2 --lost node-3 --lost node-4")
		c.killRecovery(t, "formatted", all...)
		wantAll(t, c.run(t, c.recoverArgs(all...)...), "the quorum has 4 voters")
		late.check(t)
		wantAll(t, c.run(t, "up", "--yes", "--no-verify"), "no changes, checked in")
	})

	run("two_machines_gone_and_two_survivors", func(t *testing.T) {
		for _, n := range []int{3, 4} {
			if err := testenv.Remove(t.Context(), procedureStack, c.machine(n).Name); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, "doctor reports the lost quorum", func() bool {
			r, _ := c.ops(t.Context(), "doctor", "--stack", procedureStack)
			return strings.Contains(r.all(), "--lost node-3 --lost node-4")
		})
		wantAll(t, c.run(t, c.recoverArgs(3, 4)...), "unknown (unreachable; ", "the quorum has 2 voters")
		late.check(t)
		c.run(t, "up", "--yes", "--no-verify")
	})

	run("all_lost_and_reinstalled", func(t *testing.T) {
		c.loseDisks(t, kafka.ControllerUnit, all...)
		for _, n := range all {
			on(t, c.machine(n), "systemctl stop "+kafka.ControllerUnit+"; rm /etc/weir/kafka/controller.properties")
		}
		on(t, c.machine(3), `rm -rf /etc/systemd/system/weir-kafka* /etc/weir/kafka /opt/weir/kafka /var/lib/weir/kafka* /var/lib/weir/manifest/kafka*
rm -rf /var/lib/weir/tmp /var/log/weir; systemctl daemon-reload; userdel weir-kafka`)
		wantAll(t, c.run(t, c.recoverArgs(all...)...), "restored the metadata to controller 3003")
		c.run(t, "up", "--yes", "--no-verify")
		late.check(t)
	})

	if after := brokerPIDs(); after != before {
		t.Errorf("the brokers were restarted: %q, was %q", after, before)
	}
	c.run(t, "verify")
}
