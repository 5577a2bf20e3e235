//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/testenv"
)

const removedUserConfig = `config:
  weir:cluster:
    machines: [{name: one, address: 172.30.11.11, container: true}]
    containers: {subnet: 172.30.11.0/24}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, %s heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    topics: [{name: orders, partitions: 1}]
    %s
`

// The broker is stopped when authentication is disabled, so it starts without an authorizer, and its ACLs cannot be deleted
// in that run. They must not apply when authentication is enabled again.
func TestSecurity_RemovedUsersRegainNothing_Soak(t *testing.T) {
	p, stack := newTestProject(t), stackName+"-removed"
	m := testenv.Machine{Stack: stack, Name: "one"}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	})
	ops := func(code int, args ...string) string {
		t.Helper()
		return p.mustOps(t, code, append(args, "--stack", stack)...).all()
	}
	up := func(security, users string) {
		t.Helper()
		if err := p.write(stack, fmt.Sprintf(removedUserConfig, security, users)); err != nil {
			t.Fatal(err)
		}
		ops(0, "up", "--no-verify", "--yes-disconnect-clients")
	}
	const tools = "/opt/weir/kafka/current/bin/"
	up("security: {},", `users: {former: {authentication: mtls, write: [orders]}, shop: {write: ["*"]}}`)
	ops(0, "env", "--client", "former", "--dir", t.TempDir())
	old := p.login(t, stack, "shop")
	on(t, m, "systemctl stop weir-kafka.service")
	up("", "")
	on(t, m, tools+"kafka-configs.sh --bootstrap-server 172.30.11.11:9092 --alter --entity-type users --entity-name shop --add-config 'SCRAM-SHA-256=[password=unmanaged]'")
	for range 2 { // the second run closes the plaintext ports
		up("security: {},", "users: {shop: {read: [prices]}}")
	}

	acls := ops(0, "acl", "list")
	wantAll(t, acls, "Read on topic prices")
	wantNone(t, acls, "former", "Write")
	if err := fetchMetadata("172.30.11.11:9094", userTLSConfig(t, p.ca(t, stack), "former", time.Now())); !errors.Is(err, errNotAllowed) {
		t.Errorf("the removed user's certificate: got %v, want %v", err, errNotAllowed)
	}
	for _, l := range []broker.Login{old, {User: "shop", Password: "unmanaged", Mechanism: sarama.SASLTypeSCRAMSHA256, Authority: old.Authority}} {
		if err := authenticateAll(t.Context(), l, []string{"172.30.11.11:9096"}); !errors.Is(err, broker.ErrWrongPassword) {
			t.Errorf("an earlier %s password: got %v, want it to be rejected", l.Mechanism, err)
		}
	}

	on(t, m, tools+"kafka-acls.sh --bootstrap-server 172.30.11.11:9091 --command-config /etc/weir/kafka/login.properties --add --allow-principal User:former --operation Write --topic orders")
	wantAll(t, ops(10, "verify", "--only", "access"), "user former was removed from the stack file", "acl delete former")
	ops(0, "acl", "delete", "former", "--yes")
	ops(0, "verify", "--only", "access")
}
