//go:build soak

package e2e

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/security/certificate"
	"weir/testenv"
)

const raftConfig = `config:
  weir:cluster:
    machines:
      - {name: raft-1, address: 172.30.140.11, container: true}
      - {name: raft-2, address: 172.30.140.12, container: true}
      - {name: raft-3, address: 172.30.140.13, container: true}
    containers: {subnet: 172.30.140.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config:
        log.cleaner.dedupe.buffer.size: 4194304
        offsets.topic.num.partitions: 3
`

// The original certificates are in the last third of their validity period from the start, so that the tests only have
// to wait for them to expire.
const (
	originalAge       = 8 * time.Minute
	originalRemaining = 210 * time.Second
	// renewedPeriod is Vault's default.
	renewedPeriod = 32 * 24 * time.Hour
)

// raftCluster is a cluster whose controller listener requires client certificates.
type raftCluster struct {
	project
	stack    string
	ca       certificate.Pair
	machines []testenv.Machine
	nodes    []raftNode
}

type raftNode struct {
	machine       testenv.Machine
	id            int
	unit, dataDir string
}

func newRaftCluster(t *testing.T) *raftCluster {
	t.Helper()
	ca, err := certificate.NewCA("company", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	c := &raftCluster{project: newTestProject(t), stack: stackName + "-raft", ca: ca}
	for i := range 3 {
		c.machines = append(c.machines, testenv.Machine{Stack: c.stack, Name: fmt.Sprintf("raft-%d", i+1)})
	}
	if _, err := testenv.Sweep(t.Context(), c.stack); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, m := range c.machines {
				out, _ := m.Exec(cleanupContext(t), "sh", "-c", "journalctl -u 'weir-kafka*' -o cat | grep -v '^\\s' | tail -n 25 | cut -c1-250; cat /run/*.prom")
				t.Logf("%s:\n%s", m.Name, out)
			}
		}
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	})
	return c
}

func (c *raftCluster) declare(t *testing.T, config string) {
	t.Helper()
	if err := c.write(c.stack, raftConfig+config); err != nil {
		t.Fatal(err)
	}
}

// run runs ops, logs its output, and continues after an unexpected exit code.
func (c *raftCluster) run(t *testing.T, code int, args ...string) result {
	t.Helper()
	began := time.Now()
	r, err := c.ops(t.Context(), append(args, "--stack", c.stack)...)
	if !slices.Contains(args, "json") {
		t.Logf("%s: ops %s (%s):\n%.6000s", began.Format(time.TimeOnly), args, time.Since(began).Round(time.Second), r.all())
	}
	if err != nil || r.code != code {
		t.Errorf("ops %s: exit code %d, want %d: %v", args, r.code, code, err)
	}
	return r
}

func (c *raftCluster) pids(t *testing.T) (all []string) {
	t.Helper()
	for _, n := range c.nodes {
		all = append(all, on(t, n.machine, "systemctl show --property=MainPID --value "+n.unit))
	}
	return all
}

func (c *raftCluster) wantDeadline(t *testing.T, want time.Time) {
	t.Helper()
	var status struct {
		RaftCertificates []struct {
			Machine, Unit string
			RestartBy     time.Time
			Estimated     bool
		}
	}
	r, err := c.ops(t.Context(), "status", "--slow", "3", "-o", "json", "--stack", c.stack)
	if err != nil || json.Unmarshal([]byte(r.stdout), &status) != nil || len(status.RaftCertificates) != len(c.nodes) {
		t.Errorf("status lacks a deadline for each node: %v\n%s", err, r.all())
	}
	for _, n := range status.RaftCertificates {
		if n.RestartBy.Unix() != want.Unix() || n.Estimated {
			t.Errorf("got %+v, want the deadline %s", n, want)
		}
	}
}

// restartsInTime checks that restart restarts every node, and that neither up nor roll restarts one afterwards.
func (c *raftCluster) restartsInTime(t *testing.T, renewed certificate.Validity, restart func()) {
	t.Helper()
	before := c.pids(t)
	restart()
	for i, pid := range c.pids(t) {
		if pid == before[i] {
			t.Errorf("node %d was not restarted", c.nodes[i].id)
		}
	}
	c.wantDeadline(t, renewed.NotAfter)
	wantNone(t, c.run(t, 0, "up", "--yes", "--no-verify").all(), "change Kafka") // it may give the exporter the renewed certificate
	wantAll(t, c.run(t, 0, "roll", "--if-required").all(), "no restart is required")
	c.run(t, 0, "verify", "--slow", "3", "--only", "listeners")
}

// leader waits until all nodes except one agree on a leader other than that one.
func (c *raftCluster) leader(t *testing.T, except int) raftNode {
	t.Helper()
	at := -1
	eventually(t, "all nodes follow one leader", func() bool {
		var leaders []int
		for _, n := range c.nodes {
			var state struct{ LeaderID int }
			if n.id != except && json.Unmarshal([]byte(on(t, n.machine, "cat "+n.dataDir+"/__cluster_metadata-0/quorum-state")), &state) == nil {
				leaders = append(leaders, state.LeaderID)
			}
		}
		at = slices.IndexFunc(c.nodes, func(n raftNode) bool {
			return n.id != except && slices.Equal(slices.Compact(slices.Clone(leaders)), []int{n.id})
		})
		return at >= 0
	})
	return c.nodes[at]
}

// survivesFailovers waits for the original certificates to expire, and then suspends the leader twice. Without the
// restart, the second failover breaks the quorum.
func (c *raftCluster) survivesFailovers(t *testing.T, original certificate.Validity) {
	t.Helper()
	eventuallyWithin(t, 2*originalRemaining, "the original certificates expire", func() bool { return time.Since(original.NotAfter) > time.Second })
	for i := range 2 {
		old, began := c.leader(t, -1), time.Now()
		on(t, old.machine, "systemctl kill --signal=STOP "+old.unit)
		next := c.leader(t, old.id)
		t.Logf("failover from node %d to %d took %s", old.id, next.id, time.Since(began).Round(time.Second))
		on(t, old.machine, "systemctl kill --signal=CONT "+old.unit)
		c.leader(t, -1)
		c.run(t, 0, "topic", "create", fmt.Sprint("after-failover-", i), "--partitions", "1", "--replication-factor", "1", "--yes", "--slow", "3")
	}
	for _, n := range c.nodes {
		wantNone(t, on(t, n.machine, "journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show --property=InvocationID --value "+n.unit+") | grep RaftManager"), "failed authentication")
	}
}

// signFor writes the CA and a signing command that issues certificates with the given validity.
func (c *raftCluster) signFor(t *testing.T, v certificate.Validity) {
	t.Helper()
	const layout = "20060102150405Z"
	for name, content := range map[string]string{
		"ca.pem": c.ca.Certificate, "ca.key": c.ca.Key, "index": "",
		"ca.cnf": "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\nnew_certs_dir=.\nunique_subject=no\ndefault_md=sha256\npolicy=any\ncopy_extensions=copy\nx509_extensions=usage\n" +
			"[any]\ncommonName=supplied\n[usage]\nextendedKeyUsage=serverAuth,clientAuth\n",
		"sign.sh": "openssl ca -config ca.cnf -batch -notext -rand_serial -cert ca.pem -keyfile ca.key -in /dev/stdin" +
			" -startdate " + v.NotBefore.UTC().Format(layout) + " -enddate " + v.NotAfter.UTC().Format(layout) + "\n",
	} {
		if err := os.WriteFile(filepath.Join(c.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSoakRaftCertificates_SigningCommand(t *testing.T) {
	c := newRaftCluster(t)
	for i, m := range c.machines {
		c.nodes = append(c.nodes, raftNode{m, i, kafka.Unit, "/var/lib/weir/kafka"})
	}
	original := certificate.Validity{NotBefore: time.Now().Add(-originalAge), NotAfter: time.Now().Add(originalRemaining)}
	c.signFor(t, original)
	c.declare(t, "      tls: {authority: ca.pem, sign: sh sign.sh}\n      security: {}\n")
	if c.run(t, 0, "up", "--yes", "--no-verify"); t.Failed() {
		return
	}
	c.wantDeadline(t, original.NotAfter)

	renewed := certificate.Validity{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(renewedPeriod)}
	c.signFor(t, renewed)
	c.restartsInTime(t, renewed, func() {
		wantAll(t, c.run(t, 0, "up", "--yes", "--no-verify").all(), "restarts because the certificate that the node's Raft client loaded at startup")
	})
	c.survivesFailovers(t, original)
}

// install writes the files that an agent such as certbot would.
func (c *raftCluster) install(t *testing.T, v certificate.Validity) {
	t.Helper()
	for i, m := range c.machines {
		pair := signCert(t, c.ca, &x509.Certificate{
			SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: m.Name}, IPAddresses: []net.IP{net.IPv4(172, 30, 140, byte(11+i))},
			NotBefore: v.NotBefore, NotAfter: v.NotAfter, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		})
		on(t, m, fmt.Sprintf(`umask 077; mkdir -p /etc/company; cd /etc/company; printf %%s '%s' >ca.pem; printf %%s '%s' >node.pem
openssl pkcs12 -export -in node.pem -out node.p12 -passout pass:example`, c.ca.Certificate, pair.Key+pair.Certificate))
	}
}

// renew installs new files, and runs the script that each machine runs every five minutes.
func (c *raftCluster) renew(t *testing.T, v certificate.Validity) {
	t.Helper()
	c.install(t, v)
	var wg sync.WaitGroup
	for _, m := range c.machines {
		wg.Go(func() {
			if out, err := m.Exec(t.Context(), "/etc/weir/kafka/certificates.sh"); err != nil {
				t.Errorf("%s: %v\n%s", m.Name, err, out)
			}
		})
	}
	wg.Wait()
}

func TestSoakRaftCertificates_FilesRenewedUnattended(t *testing.T) {
	c := newRaftCluster(t)
	c.nodes = []raftNode{{c.machines[0], 1, kafka.Unit, "/var/lib/weir/kafka"}}
	for i, m := range c.machines {
		c.nodes = append(c.nodes, raftNode{m, 3001 + i, kafka.ControllerUnit, "/var/lib/weir/kafka-controller"})
	}
	const config = `        ssl.keystore.location: /etc/company/node.p12
        ssl.keystore.type: PKCS12
        ssl.keystore.password: example
        ssl.truststore.location: /etc/company/ca.pem
        ssl.client.auth: required
      brokers: {raft-1: 1}
      controllers: {raft-1: 3001, raft-2: 3002, raft-3: 3003}
      listeners:
        - {name: BROKERS, port: 9092, protocol: SSL}
        - {name: CONTROLLER, port: 9093, protocol: SSL}
`
	c.declare(t, config)
	wantAll(t, c.run(t, 1, "up", "--yes", "--no-verify").all(), "/etc/company") // creates the machines
	original := certificate.Validity{NotBefore: time.Now().Add(-3 * originalAge), NotAfter: time.Now().Add(originalRemaining)}
	c.install(t, original)
	if c.run(t, 0, "up", "--yes", "--no-verify"); t.Failed() {
		return
	}
	started := c.pids(t)
	c.wantDeadline(t, original.NotAfter)
	// A restart does not help before the renewal.
	c.declare(t, config+"    monitoring: {interval: 2s, alerts: {RaftCertificateExpires: 1s}}\n")
	c.run(t, 0, "up", "--yes", "--no-verify")

	renewed := certificate.Validity{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(renewedPeriod)}
	c.renew(t, renewed)
	if now := c.pids(t); !slices.Equal(now, started) {
		t.Errorf("the renewal restarted nodes: PIDs are %q, were %q", now, started)
	}
	c.wantDeadline(t, original.NotAfter)
	status, _ := c.ops(t.Context(), "status", "--slow", "3", "--stack", c.stack)
	t.Log(status.all())
	wantAll(t, status.all(), "restart due", "RaftCertificateExpires")
	const finding = ": the certificate that the node's Raft client loaded at startup expires"
	wantAll(t, c.run(t, 10, "verify", "--slow", "3", "--only", "listeners").all(), kafka.Unit+finding, kafka.ControllerUnit+finding)
	c.restartsInTime(t, renewed, func() { c.run(t, 0, "roll", "--if-required", "--yes") })
	c.survivesFailovers(t, original)
}

func TestSoakRaftCertificates_MissedDeadline(t *testing.T) {
	c := newRaftCluster(t)
	c.declare(t, `        ssl.keystore.location: /etc/company/node.pem
        ssl.truststore.location: /etc/company/ca.pem
        ssl.client.auth: required
        listener.name.apps.sasl.enabled.mechanisms: SCRAM-SHA-512
        listener.name.apps.scram-sha-512.sasl.jaas.config: org.apache.kafka.common.security.scram.ScramLoginModule required;
      listeners:
        - {name: BROKERS, port: 9092, protocol: SSL}
        - {name: APPS, port: 9094, protocol: SASL_SSL}
        - {name: CONTROLLER, port: 9093, protocol: SSL}
    topics: [{name: orders, partitions: 3}]
`)
	wantAll(t, c.run(t, 1, "up", "--yes", "--no-verify").all(), "/etc/company") // creates the machines
	const remaining = 70 * time.Second
	original := certificate.Validity{NotBefore: time.Now().Add(-originalAge), NotAfter: time.Now().Add(remaining)}
	c.install(t, original)
	if c.run(t, 0, "up", "--yes", "--no-verify"); t.Failed() {
		return
	}
	for _, m := range c.machines {
		eventually(t, "the loaded certificate is recorded", func() bool {
			return strings.Contains(on(t, m, "ls /run/weir-kafka-raft"), "loaded-chain")
		})
	}
	c.renew(t, certificate.Validity{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(renewedPeriod)})
	c.pipe(t, "one\ntwo\nthree\n", "console", "producer", "orders")

	t.Run("sets a password", func(t *testing.T) {
		c.pipe(t, "example\n", "user", "password", "shop", "--yes")
		client := adminapi.Access{Client: "test", Version: kafka.VersionOrDefault("4.4.0").Protocol, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
		eventually(t, "the user authenticates", func() bool {
			return client.LogIn(t.Context(), "172.30.140.11:9094", adminapi.Login{User: "shop", Password: "example", Mechanism: "SCRAM-SHA-512", Authority: c.ca.Certificate}) == nil
		})
	})
	t.Run("restores the quorum", func(t *testing.T) {
		eventuallyWithin(t, 2*remaining, "the original certificates expire", func() bool { return time.Since(original.NotAfter) > time.Second })
		suspensions := 0
		eventuallyWithin(t, 2*time.Minute, "suspending the nodes in turn breaks the quorum", func() bool {
			on(t, c.machines[suspensions%3], "systemctl kill --signal=STOP "+kafka.Unit+"; sleep 6; systemctl kill --signal=CONT "+kafka.Unit)
			suspensions++
			r, _ := c.ops(t.Context(), "roll", "--if-required", "--stack", c.stack) // without --yes, it restarts nothing
			t.Log(r.all())
			return r.code == 1 && strings.Contains(r.stderr, "--yes-outage")
		})
		c.run(t, 0, "roll", "--if-required", "--yes-outage")
		wantAll(t, c.run(t, 0, "console", "consumer", "orders", "--from-beginning", "--to-end", "--slow", "3").stdout, "one", "two", "three")
		wantAll(t, c.run(t, 0, "roll", "--if-required").all(), "no restart is required")
	})
	t.Run("keeps the good copy across a reboot", func(t *testing.T) {
		m, sum := c.machines[2], "sha256sum /run/weir-kafka/etc/company/node.pem"
		good := on(t, m, sum)
		wantAll(t, on(t, m, "echo damaged >/etc/company/node.pem; /etc/weir/kafka/certificates.sh 2>&1 || touch /run/before-reboot"), "rejected")
		if err := errors.Join(m.Stop(t.Context()), m.Start(t.Context())); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the broker runs after the reboot", func() bool {
			_, err := m.Exec(t.Context(), "sh", "-c", "[ ! -e /run/before-reboot ] && systemctl is-active "+kafka.Unit)
			return err == nil
		})
		wantAll(t, on(t, m, sum), good)
		on(t, m, "systemctl is-system-running --wait || true; systemctl stop weir-kafka-certificates.service; [ ! -e /var/lib/weir/saved-stores ]")
	})
}

// pipe runs ops with standard input, and expects it to succeed.
func (c *raftCluster) pipe(t *testing.T, input string, args ...string) {
	t.Helper()
	command := c.command(t.Context(), append(args, "--slow", "3", "--stack", c.stack)...)
	command.Stdin = strings.NewReader(input)
	if out, err := command.CombinedOutput(); err != nil {
		t.Errorf("ops %s: %v\n%s", args, err, out)
	}
}
