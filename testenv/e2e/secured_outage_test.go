package e2e

import (
	"context"
	"net"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/kafkatest"
)

// testMachineDown changes users, passwords, topics and settings while sshd and the broker are stopped on one
// machine. The first up that reaches the machine must bring it up to date.
func (c securedCluster) testMachineDown(t *testing.T) {
	down := c.machines[2]
	on(t, down, "systemctl stop weir-kafka.service 'ssh.*'")
	c.editFile(t, "    topics:\n", "    topics:\n      - {name: meanwhile, partitions: 1}\n")
	c.editFile(t, "config: {", "config: {log.retention.ms: 86400000, ")
	c.editFile(t, "    users:\n", "    users:\n      newcomer: {write: [meanwhile], quotas: {producer_byte_rate: 1000000}}\n")
	output := c.mustOps(t, 10, "up", "--no-verify").all()
	wantAll(t, output, "changes to Kafka kafka", " on closed-3 are deferred")

	c.mustOps(t, 0, "user", "password", "newcomer", "--yes")
	newcomer, err := kafkatest.Connect(t, &net.Dialer{}, c.login(t, "newcomer"), c.at(9096)[:2]...)
	if err == nil {
		err = newcomer.Write("meanwhile")
	}
	if err != nil {
		t.Errorf("a user that was made while a machine was off: %v", err)
	}
	const value = "grep -c '^log.retention.ms=86400000' /etc/weir/kafka/server.properties || true"
	if here, there := strings.TrimSpace(on(t, c.machines[0], value)), strings.TrimSpace(on(t, down, value)); here != "1" || there != "0" {
		t.Errorf("got the setting in %s files on closed-1 and %s on closed-3, want 1 and 0", here, there)
	}
	wantAll(t, c.mustOps(t, 10, "status").stdout, "pending: changes to Kafka kafka", " on closed-3 are deferred")

	on(t, down, "systemctl start ssh.service weir-kafka.service")
	password := c.login(t, "newcomer")
	if err := rollout.Wait(t.Context(), settleTimeout, func(ctx context.Context) error { return c.authenticateAll(ctx, password) }, nil); err != nil {
		t.Fatal(err)
	}
	c.mustOps(t, 0, "user", "password", "newcomer", "--revoke-old", "--yes")
	c.mustOps(t, 0, "up", "--no-verify")
	if there := strings.TrimSpace(on(t, down, value)); there != "1" {
		t.Errorf("got the setting in %s files on the returned machine, want 1", there)
	}
	wantAll(t, c.mustOps(t, 0, "up", "--no-verify").all(), "no changes, checked in")
	wantNone(t, c.mustOps(t, 0, "status").stdout, "pending:")
}
