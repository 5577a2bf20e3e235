//go:build soak

package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/testenv"
)

// The clients are in a second network. Its gateway, which is this host, runs the proxy and the identity provider.
const (
	externalStack  = "e2e-external"
	outsideStack   = "e2e-outside"
	brokersSubnet  = "172.30.182.0/24"
	outsideSubnet  = "172.30.183.0/24"
	outsideGateway = "172.30.183.1"
	outsideAddress = "172.30.183.11"
)

// externalConfig takes the issuer, the JWKS URL, the token URL and the CA of the identity provider.
const externalConfig = `config:
  weir:cluster:
    machines:
      - {name: ext-1, address: 172.30.182.11, container: true}
      - {name: ext-2, address: 172.30.182.12, container: true}
      - {name: ext-3, address: 172.30.182.13, container: true}
    containers: {subnet: ` + brokersSubnet + `}
    kafka:
      mode: kraft
      version: 4.4.0
      brokers: {ext-1: 1, ext-2: 2, ext-3: 3}
      tls: {}
      security:
        oauth: {issuer: %q, jwksUrl: %q, tokenUrl: %q, caCertificate: %q, audience: kafka, scope: kafka}
      externalListeners:
        - {name: PUBLIC, port: 9192, advertised: "{machine}.kafka.test:{22500+id}"}
        - {name: PARTNERS, port: 9193, advertised: "lb.kafka.test:{22510+id}", authentication: [mtls]}
      heap: 320m
      jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
    monitoring: {prometheus: none, allow: [172.30.182.1], interval: 5s}
    topics:
      - {name: orders, partitions: 3}
    users:
      shop: {write: [orders], read: [orders], groups: ["*"]}
      till: {authentication: mtls, write: [orders], read: [orders], groups: ["*"]}
      partner: {authentication: mtls, write: [orders], read: [orders], groups: ["*"]}
      etl: {authentication: oauth, subject: 4f1c@clients, write: [orders], read: [orders], groups: ["*"]}
`

// clientsTimeout allows for a JVM to compile and start the client on a busy host, and for a group to rebalance.
const clientsTimeout = 90 * time.Second

// outside is the clients' machine. dir is a directory that has the same path there and on this host.
type outside struct {
	testenv.Machine
	dir string
	// users holds the directory that ops user credentials wrote for each user.
	users []string
}

// Java and librdkafka clients that reach the brokers only through a TCP proxy, under other names, produce and consume with
// SCRAM, mTLS and OAuth. They have only the files that ops user credentials wrote, and lose nothing in a rolling restart.
func TestExternalClients_ProduceAndConsumeThroughProxy_Soak(t *testing.T) {
	p, o := newTestProject(t), newOutside(t)
	provider := kafkatest.NewIdentityProvider(t, outsideGateway, 22520)
	// The lifetime is short, so that clients refresh their tokens and reauthenticate during the test.
	provider.Client = &kafkatest.OAuthClient{ID: "4f1c", Secret: "s3cret-of-the-test", Scope: "kafka", Subject: "4f1c@clients", Lifetime: 90 * time.Second}
	provider.Start(t)
	for id := 1; id <= 3; id++ {
		startProxy(t, fmt.Sprintf("%s:%d", outsideGateway, 22500+id), fmt.Sprintf("172.30.182.%d:9192", 10+id))
		startProxy(t, fmt.Sprintf("%s:%d", outsideGateway, 22510+id), fmt.Sprintf("172.30.182.%d:9193", 10+id))
	}
	ops := func(t *testing.T, args ...string) string {
		t.Helper()
		return p.mustOps(t, 0, append(args, "--stack", externalStack)...).all()
	}
	step(t, "install", func(t *testing.T) {
		if err := p.write(externalStack, fmt.Sprintf(externalConfig, provider.OAuth.Issuer, provider.OAuth.JWKSURL, provider.TokenURL(), provider.OAuth.CACertificate)); err != nil {
			t.Fatal(err)
		}
		ops(t, "up", "--yes", "--no-verify")
	})
	step(t, "export", func(t *testing.T) {
		t.Setenv("WEIR_OAUTH_CLIENT_SECRET", provider.Client.Secret)
		export := func(user, listener string, more ...string) {
			o.users = append(o.users, filepath.Join(o.dir, user))
			t.Log(ops(t, append([]string{"user", "credentials", user, "--listener", listener, "--dir", filepath.Join(o.dir, user)}, more...)...))
		}
		export("shop", "PUBLIC")
		export("etl", "PUBLIC", "--client-id", provider.Client.ID)
		export("till", "PARTNERS")
		export("partner", "PARTNERS", "--csr", newRequest(t, o.dir))
		runOnHost(t, `cd "$1/partner" && mv ../key.pem . && eval "$(sed -n 's/^# Create the key store from your private key: //p' client.properties)"`, o.dir)
	})
	step(t, "clients", func(t *testing.T) {
		o.startClients(t)
		o.awaitProgress(t)
	})
	step(t, "rolling restart", func(t *testing.T) {
		ops(t, "roll", "--yes")
		o.awaitProgress(t)
	})
	step(t, "count", o.wantAllRecords)
	step(t, "expiry is exported", func(t *testing.T) {
		monitor := testenv.Machine{Stack: externalStack, Name: "ext-1"}
		on(t, monitor, "grep -q ClientCertificateExpires /etc/weir/monitoring/alerts.yml")
		wantAll(t, on(t, monitor, `bash -c 'exec 3<>/dev/tcp/172.30.182.11/9393; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; grep ^weir_client_certificate_end <&3'`), `user="till"`, `user="partner"`)
	})
	step(t, "verify", func(t *testing.T) { t.Log(ops(t, "verify", "--only", "access,listeners,partitions")) })
}

// startProxy forwards TCP connections like one port of a load balancer, until the test ends.
func startProxy(t *testing.T, from, to string) {
	t.Helper()
	listener, err := net.Listen("tcp", from)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relayTo(client, to)
		}
	}()
}

func runOnHost(t *testing.T, script string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// newOutside creates the clients' machine, which has no route to the brokers. Both stacks are removed when the test ends.
func newOutside(t *testing.T) *outside {
	t.Helper()
	o, python := &outside{dir: t.TempDir()}, filepath.Join(repositoryOf(t), "bin", "python")
	if _, err := os.Stat(python); err != nil {
		t.Fatalf("%v; run `make setup SETUP=--clients`", err)
	}
	runOnHost(t, `cp -RL "$2/libs" "$3" testdata/external/* "$1"`, o.dir, kafkatest.Software(t, "4.4.0"), python)
	sweep := func() {
		for _, stack := range []string{outsideStack, externalStack} {
			if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
				t.Error(err)
			}
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	var err error
	o.Machine, err = testenv.Ensure(t.Context(), testenv.Spec{
		Stack: outsideStack, Name: "clients", Subnet: outsideSubnet, Address: outsideAddress, KeysDir: t.TempDir(), Shared: o.dir, Disposable: true,
	}, nil)
	if err == nil {
		err = o.Cut(t.Context(), brokersSubnet)
	}
	if err != nil {
		t.Fatal(err)
	}
	on(t, o.Machine, fmt.Sprintf(`mkdir -p "$(dirname %[1]s)" && ln -s %[2]s %[1]s
echo %[3]s lb.kafka.test ext-1.kafka.test ext-2.kafka.test ext-3.kafka.test >>/etc/hosts
command -v python3 || { apt-get update -qq && apt-get install -qq -y --no-install-recommends python3; } >/dev/null`, remote.Quote(o.dir), testenv.SharedDir, outsideGateway))
	t.Cleanup(func() {
		if t.Failed() {
			journal, err := o.Exec(cleanupContext(t), "journalctl", "--no-pager", "-n", "80", "-u", "java-client", "-u", "librdkafka-client")
			t.Logf("the clients' journal: %v\n%s", err, journal)
		}
	})
	return o
}

// startClients starts a producer and a consumer for each library and user. The Java client gets the JVM option that
// client.properties asks for.
func (o *outside) startClients(t *testing.T) {
	t.Helper()
	on(t, o.Machine, fmt.Sprintf(`cd %s
option=$(sed -n 's/^# Kafka 4 clients need the JVM option //p' etl/client.properties)
systemd-run -q --same-dir --unit java-client java -Xmx256m %s "$option" -cp 'libs/*' Client.java orders stop %[3]s
systemd-run -q --same-dir --unit librdkafka-client --setenv PYTHONPATH=python python3 -B client.py orders stop %[3]s`,
		remote.Quote(o.dir), quickJVM, remote.QuoteAll(o.users...)))
}

// clientLog holds the values that a client has logged, by event: acked, consumed, flushed or failed.
type clientLog map[string][]string

// logs returns the log of each client, keyed by library and user. It fails the test if a client has reported an error.
func (o *outside) logs(t *testing.T) map[string]clientLog {
	t.Helper()
	all := map[string]clientLog{}
	for _, dir := range o.users {
		for _, library := range []string{"java", "librdkafka"} {
			name, log := library+"-"+filepath.Base(dir), clientLog{}
			text, _ := os.ReadFile(filepath.Join(dir, library+".log")) // missing until the client has started
			for line := range strings.Lines(string(text)) {
				if line, complete := strings.CutSuffix(line, "\n"); complete {
					event, value, _ := strings.Cut(line, " ")
					log[event] = append(log[event], value)
				}
			}
			if all[name] = log; len(log["failed"]) > 0 {
				t.Fatalf("%s reported %d errors, starting with %s", name, len(log["failed"]), log["failed"][0])
			}
		}
	}
	return all
}

// await polls the logs until pending returns "" for every client.
func (o *outside) await(t *testing.T, pending func(name string, log clientLog) string) {
	t.Helper()
	for deadline := time.Now().Add(clientsTimeout); ; time.Sleep(time.Second) {
		var waiting []string
		for name, log := range o.logs(t) {
			if why := pending(name, log); why != "" {
				waiting = append(waiting, name+" "+why)
			}
		}
		if len(waiting) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %s:\n%s", clientsTimeout, strings.Join(waiting, "\n"))
		}
	}
}

// awaitProgress waits until every client has produced and consumed some more records.
func (o *outside) awaitProgress(t *testing.T) {
	t.Helper()
	const more = 10
	before := o.logs(t)
	o.await(t, func(name string, log clientLog) string {
		for _, event := range []string{"acked", "consumed"} {
			if n := len(log[event]) - len(before[name][event]); n < more {
				return fmt.Sprintf("has %s only %d more records", event, n)
			}
		}
		return ""
	})
}

// wantAllRecords stops the producers, and waits until every consumer has every record that any producer had acknowledged.
func (o *outside) wantAllRecords(t *testing.T) {
	runOnHost(t, `touch "$1/stop"`, o.dir)
	o.await(t, func(_ string, log clientLog) string {
		if len(log["flushed"]) == 0 {
			return "has not flushed its records"
		}
		return ""
	})
	var acked []string
	for _, log := range o.logs(t) {
		acked = append(acked, log["acked"]...)
	}
	o.await(t, func(_ string, log clientLog) string {
		missing := map[string]bool{}
		for _, value := range acked {
			missing[value] = true
		}
		for _, value := range log["consumed"] {
			delete(missing, value)
		}
		if len(missing) > 0 {
			return fmt.Sprintf("has not consumed %d of %d acknowledged records", len(missing), len(acked))
		}
		return ""
	})
	for name, log := range o.logs(t) {
		t.Logf("%s: %d acknowledged, %d consumed of %d", name, len(log["acked"]), len(log["consumed"]), len(acked))
	}
}
