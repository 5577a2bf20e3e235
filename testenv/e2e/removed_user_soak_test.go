//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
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

// An unauthenticated cluster stores ACLs and a password, as after an older weir disabled authentication. They must not apply
// when authentication is enabled.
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
	declare := func(kafka, users string) {
		t.Helper()
		if err := p.write(stack, fmt.Sprintf(removedUserConfig, kafka, users)); err != nil {
			t.Fatal(err)
		}
	}
	up := func(kafka, users string) {
		t.Helper()
		declare(kafka, users)
		ops(0, "up", "--no-verify", "--yes-disconnect-clients")
	}
	const tools = "/opt/weir/kafka/current/bin/"
	up("config: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer, super.users: 'User:ANONYMOUS'},", "")
	on(t, m, tools+"kafka-acls.sh --bootstrap-server 172.30.11.11:9092 --add --allow-principal User:former --allow-principal User:shop --allow-principal User:job-connect --operation Write --topic '*'")
	up("", "")
	on(t, m, tools+"kafka-configs.sh --bootstrap-server 172.30.11.11:9092 --alter --entity-type users --entity-name shop --add-config 'SCRAM-SHA-256=[password=earlier]'")
	declare("security: {},", "users: {shop: {read: [prices]}, till: {authentication: mtls}}")
	open := ops(10, "up", "--yes")
	wantAll(t, open, anonymousAccessFinding, "NOT healthy", anonymousAccessNotice)
	wantNone(t, open, "is healthy", "authentication required")
	wantAll(t, ops(0, "status"), "NOT healthy: 1 check failed (access)") // its exit code ignores the health
	wantAll(t, ops(10, "doctor"), "NOT healthy", anonymousAccessFinding)
	wantNone(t, ops(0, "roll", "--dry-run"), "refused")
	ops(0, "repair", "--yes", "--no-verify")
	anonymous, err := net.Dial("tcp", "172.30.11.11:9092")
	if err != nil {
		t.Fatal(err)
	}
	defer anonymous.Close()
	wantAll(t, ops(10, "up", "--yes", "--no-verify"), "authentication is not enforced yet", "--yes-disconnect-clients")
	wantAll(t, ops(0, "up", "--no-verify", "--yes-disconnect-clients"), "authentication required")

	acls := ops(0, "acl", "list")
	wantAll(t, acls, "Read on topic prices")
	wantNone(t, acls, "former", "job-connect", "Write")
	if err := fetchMetadata("172.30.11.11:9094", userTLSConfig(t, p.forStack(stack).ca(t), "former", time.Now())); !errors.Is(err, errNotAllowed) {
		t.Errorf("the removed user's certificate: got %v, want %v", err, errNotAllowed)
	}
	current, brokers := p.forStack(stack).login(t, "shop"), []string{"172.30.11.11:9096"}
	earlier := adminapi.Login{User: "shop", Password: "earlier", Mechanism: sarama.SASLTypeSCRAMSHA256, Authority: current.Authority}
	if err := authenticateAll(t.Context(), earlier, brokers); !errors.Is(err, adminapi.ErrWrongPassword) {
		t.Errorf("the earlier password: got %v, want it to be rejected", err)
	}
	if err := authenticateAll(t.Context(), current, brokers); err != nil {
		t.Errorf("the current password: %v", err)
	}

	// If the cluster is already secured again, verify finds the leftovers.
	till := t.TempDir()
	ops(0, "user", "credentials", "till", "--dir", till)
	up("security: {},", "users: {shop: {read: [prices]}}")
	on(t, m, tools+"kafka-acls.sh --bootstrap-server 172.30.11.11:9091 --command-config /etc/weir/kafka/login.properties --add --allow-principal User:till --operation Write --topic orders")
	wantAll(t, ops(10, "verify", "--only", "access"), "user till was removed from the stack file", "ops acl delete")
	ops(0, "acl", "delete", "till", "--yes")
	ops(0, "verify", "--only", "access")

	// The removed user's certificate must not get the permissions of a new user.
	consume := func(code int) {
		t.Helper()
		p.mustOps(t, code, "console", "consumer", "orders", "--from-beginning", "--to-end",
			"--client-config", till+"/client.properties")
	}
	const refusal = "cannot create user till"
	declare("security: {},", "users: {shop: {read: [prices]}, till: {read: [orders]}}")
	wantAll(t, ops(1, "preview"), refusal, "--reinstate-certificates till")
	wantAll(t, ops(1, "up", "--yes"), refusal)
	on(t, m, "systemctl stop weir-kafka") // the preview cannot read the certificates, so the update must
	wantAll(t, ops(1, "up", "--yes"), refusal)
	consume(1)
	ops(0, "up", "--yes", "--no-verify", "--reinstate-certificates", "till")
	consume(0)

	// A declared user needs no consent, even for new ACLs or after the state is gone.
	up("security: {},", "users: {till: {read: [orders, prices]}}")
	ops(0, "down", "--forget", "--yes")
	ops(0, "up", "--yes", "--no-verify")
	consume(0)
}
