//go:build soak

package e2e

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"weir/provision/certificate"
	"weir/testenv"
)

var rotationStack = stackName + "-ca"

const rotationConfig = `config:
  weir:cluster:
    machines:
      - {name: ca-1, address: 172.30.144.11, container: true}
      - {name: ca-2, address: 172.30.144.12, container: true}
      - {name: ca-3, address: 172.30.144.13, container: true}
    containers: {subnet: 172.30.144.0/24}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, config: {broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"}
    topics:
      - {name: orders, partitions: 3}
      - {name: user-behavior-topic, partitions: 1}
    users:
      shop: {acls: [{allow: [All], topics: ["*"]}]}
    jobs:
      - {name: popularity, kind: popularity, machine: ca-2, topic: user-behavior-topic}
`

// rotatingClient is an mTLS client whose trust store and certificate can be replaced while it runs.
type rotatingClient struct{ current atomic.Pointer[tls.Config] }

func (c *rotatingClient) use(t *testing.T, bundle string, own certificate.Pair) {
	t.Helper()
	c.current.Store(clientTLSConfig(t, certificate.Pair{Certificate: bundle}, own))
}

func (c *rotatingClient) config() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection checks against the current trust store
		VerifyConnection:   func(s tls.ConnectionState) error { return certificate.VerifyServer(s, c.current.Load().RootCAs, "") },
		GetClientCertificate: func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.current.Load().GetClientCertificate(request)
		},
	}
}

// rotation is the cluster whose CA is rotated.
type rotation struct{ securedCluster }

func newRotation(t *testing.T) rotation {
	t.Helper()
	r := rotation{securedCluster{project: newTestProject(t)}}
	for i := range 3 {
		r.machines = append(r.machines, testenv.Machine{Stack: rotationStack, Name: fmt.Sprintf("ca-%d", i+1)})
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), rotationStack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	if err := r.write(rotationStack, rotationConfig); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r rotation) at(port int) (all []string) {
	for i := range r.machines {
		all = append(all, fmt.Sprintf("172.30.144.%d:%d", 11+i, port))
	}
	return all
}

func (r rotation) run(t *testing.T, code int, args ...string) result {
	t.Helper()
	began := time.Now()
	res := r.mustOps(t, code, append(args, "--stack", rotationStack)...)
	t.Logf("ops %s took %s:\n%s", strings.Join(args, " "), time.Since(began).Round(time.Second), res.all())
	return res
}

// wantConnects opens a new connection to every broker.
func (r rotation) wantConnects(t *testing.T, who string, config *tls.Config, want bool) {
	t.Helper()
	for _, address := range r.at(9094) {
		err := fetchMetadata(address, config)
		if want && err != nil || !want && (err == nil || !strings.Contains(err.Error(), "certificate")) {
			t.Errorf("%s at %s: got error %v, want a connection: %t", who, address, err, want)
		}
	}
}

// restartTimeout bounds the time until a command has restarted its first broker.
const restartTimeout = 3 * time.Minute

// killAfterFirstRestart runs ops, and kills it as soon as one broker has restarted.
func (r rotation) killAfterFirstRestart(t *testing.T, args ...string) {
	t.Helper()
	before := r.processes(t)
	var output bytes.Buffer
	cmd := r.command(t.Context(), append(args, "--stack", rotationStack)...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	restarted := func(pid string) bool { return pid != "0" && !slices.Contains(before, pid) }
	deadline := time.Now().Add(restartTimeout)
	for !slices.ContainsFunc(r.processes(t), restarted) && time.Now().Before(deadline) {
		time.Sleep(time.Second)
	}
	err := r.killAll()
	_ = cmd.Wait() // it was killed
	t.Logf("killed ops %s:\n%s", strings.Join(args, " "), output.String())
	if err := errors.Join(err, r.killAll()); err != nil || time.Now().After(deadline) {
		t.Fatalf("no broker restarted within %s, or the kill failed: %v", restartTimeout, err)
	}
}

func TestSoakCARotation_UnderLoad(t *testing.T) {
	r := newRotation(t)
	r.run(t, 0, "up", "--no-verify")
	issue := func() certificate.Pair {
		issued, err := r.project.ca(t, rotationStack).IssueUser("shop", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return issued
	}
	oldCA, oldCertificate := r.run(t, 0, "certificate").stdout, issue()
	var client rotatingClient
	client.use(t, oldCA, oldCertificate)
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, client.config()
	load := startLoadAs(t, "sold", r.at(9094), config)

	wantAll(t, r.run(t, 0, "certificate", "--rotate-ca", "--yes").stdout, "step 1 of 3", "--reissue")
	r.wantConnects(t, "a client with only the old CA", client.config(), true)
	wantAll(t, r.run(t, 2, "certificate", "--drop-old-ca", "--yes").stderr, "not the next step")
	wantAll(t, r.run(t, 2, "certificate", "--reissue").stderr, "confirmation is required: after this step")
	bundle := r.run(t, 0, "certificate").stdout
	client.use(t, bundle, oldCertificate)

	r.killAfterFirstRestart(t, "certificate", "--reissue", "--yes")
	wantAll(t, r.run(t, 2, "certificate", "--drop-old-ca", "--yes").stderr, "step 2 of 3", "is incomplete")
	r.run(t, 0, "up", "--no-verify")
	wantAll(t, r.run(t, 0, "status").stdout, "step 2 of 3", "is complete", "--drop-old-ca")
	r.wantConnects(t, "a client with the old certificate", client.config(), true)
	r.wantConnects(t, "a client with only the old CA", clientTLSConfig(t, certificate.Pair{Certificate: oldCA}, oldCertificate), false)
	newCertificate := issue()
	client.use(t, bundle, newCertificate)

	wantNone(t, r.run(t, 0, "certificate", "--drop-old-ca", "--yes").stdout, "of 3 (")
	final := r.run(t, 0, "certificate").stdout
	if cas := certificate.Bundle(final).CAs(); len(cas) != 1 || cas[0] == oldCA {
		t.Errorf("got the bundle\n%s\nwant only the new CA", final)
	}
	client.use(t, final, newCertificate)
	r.wantConnects(t, "a client with the new certificate", client.config(), true)
	r.wantConnects(t, "a client with the old certificate", clientTLSConfig(t, certificate.Pair{Certificate: final}, oldCertificate), false)
	load.finish(t)
	for _, m := range r.machines {
		if failed := on(t, m, "journalctl -u weir-kafka.service -o cat | grep 'Connection to node.*failed authentication' | head -3"); strings.TrimSpace(failed) != "" {
			t.Errorf("the node on %s was rejected by another one:\n%s", m.Name, failed)
		}
	}
	r.run(t, 0, "verify")
	wantAll(t, r.run(t, 0, "up", "--no-verify").stdout, "no changes, checked in")
}
