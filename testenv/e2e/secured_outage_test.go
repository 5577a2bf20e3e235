package e2e

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/kafkatest"
)

// edit replaces the first occurrence of old in the stack file. It fails the test if there is none.
func (c securedCluster) edit(t *testing.T, old, now string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, "Pulumi."+securedStack+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), old) {
		t.Fatalf("the stack file lacks %q:\n%s", old, text)
	}
	if err := c.write(securedStack, strings.Replace(string(text), old, now, 1)); err != nil {
		t.Fatal(err)
	}
}

// testMachineDown changes users, passwords, topics and settings while sshd and the broker are stopped on one
// machine. The first up that reaches the machine must bring it up to date.
func (c securedCluster) testMachineDown(t *testing.T) {
	down := c.machines[2]
	on(t, down, "systemctl stop weir-kafka.service 'ssh.*'")
	c.edit(t, "    topics:\n", "    topics:\n      - {name: meanwhile, partitions: 1}\n")
	c.edit(t, "config: {", "config: {log.retention.ms: 86400000, ")
	c.edit(t, "    users:\n", "    users:\n      newcomer: {write: [meanwhile], quotas: {producer_byte_rate: 1000000}}\n")
	output := c.mustOps(t, 10, "up", "--stack", securedStack, "--no-verify").all()
	wantAll(t, output, "changes to Kafka kafka", " on closed-3 are deferred")

	c.mustOps(t, 0, "user", "password", "newcomer", "--yes", "--stack", securedStack)
	newcomer, err := kafkatest.Connect(t, &net.Dialer{}, c.login(t, "newcomer"), c.at(9096)[:2]...)
	if err == nil {
		err = newcomer.Write("meanwhile")
	}
	if err != nil {
		t.Errorf("a user that was made while a machine was off: %v", err)
	}
	const value = "grep -c '^log.retention.ms=86400000' /etc/weir/kafka/server.properties || true"
	if here, there := strings.TrimSpace(on(t, c.machines[0], value)), strings.TrimSpace(on(t, down, value)); here != "1" || there != "0" {
		t.Errorf("the new setting is in %s files of closed-1 and in %s of closed-3; want it in that of closed-1 alone", here, there)
	}
	wantAll(t, c.mustOps(t, 10, "status", "--stack", securedStack).stdout, "pending: changes to Kafka kafka", " on closed-3 are deferred")

	on(t, down, "systemctl start ssh.service weir-kafka.service")
	password := c.login(t, "newcomer")
	if err := rollout.Wait(t.Context(), settleTimeout, func(ctx context.Context) error { return c.authenticateAll(ctx, password) }, nil); err != nil {
		t.Fatal(err)
	}
	c.mustOps(t, 0, "user", "password", "newcomer", "--revoke-old", "--yes", "--stack", securedStack)
	c.up(t, "--no-verify")
	if there := strings.TrimSpace(on(t, down, value)); there != "1" {
		t.Errorf("the machine is back, and lacks the setting after an up")
	}
	wantAll(t, c.up(t, "--no-verify"), "no changes, checked in")
	wantNone(t, c.mustOps(t, 0, "status", "--stack", securedStack).stdout, "pending:")
}
