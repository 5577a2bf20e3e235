package kafkatest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/loglevel"
	"weir/provision/kafka/security/certificate"
	"weir/testenv/child"
)

// SecuredBroker is a running Kafka broker with authentication and ACLs enabled.
type SecuredBroker struct {
	// Admin is connected as a super user.
	Admin *cluster.Admin
	// Open is the address of the plaintext listener, which grants super user access. Passwords is the address
	// of the SASL/SCRAM listener, and Certificates is the address of the mTLS listener.
	Open, Passwords, Certificates string
	// CA is the CA certificate that clients use to verify the broker.
	CA string
	// Issuer is the CA that signed the broker's certificate. KeyFile holds the broker's key, followed by that
	// certificate.
	Issuer  certificate.Pair
	KeyFile string
	// Software is the directory of the Kafka installation.
	Software string
	// Log is the file with the broker's errors and denials, in the format of a deployed Kafka 4 broker.
	Log string
	// Restart kills the broker and starts it again.
	Restart func()
}

// startTimeout allows for a slow JVM startup on a busy host.
const startTimeout = 2 * time.Minute

// StartSecured starts a secured Kafka 4.4.0 broker that is stopped when the test ends. settings are additional lines of its
// server.properties. Go and Java must be installed.
func StartSecured(t *testing.T, settings ...string) SecuredBroker {
	t.Helper()
	return StartRelease(t, "4.4.0", settings...)
}

// StartRelease is like [StartSecured] for another Kafka release.
func StartRelease(t *testing.T, release string, settings ...string) SecuredBroker {
	t.Helper()
	dir, ports, software := t.TempDir(), [4]int{child.Port(t), child.Port(t), child.Port(t), child.Port(t)}, Software(t, release)
	ca, err := certificate.NewCA("test", time.Now())
	must(t, err)
	own, err := ca.Issue("127.0.0.1", time.Now())
	must(t, err)
	write(t, dir+"/key.pem", own.Key+own.Certificate)
	write(t, dir+"/ca.pem", ca.Certificate)
	write(t, dir+"/server.properties", fmt.Sprintf(`process.roles=broker,controller
node.id=1
listeners=OPEN://127.0.0.1:%[1]d,PASSWORDS://:%[2]d,CONTROLLERS://127.0.0.1:%[3]d,CLIENTS://127.0.0.1:%[5]d
advertised.listeners=OPEN://127.0.0.1:%[1]d,PASSWORDS://127.0.0.1:%[2]d,CLIENTS://127.0.0.1:%[5]d
listener.security.protocol.map=OPEN:PLAINTEXT,PASSWORDS:SASL_SSL,CONTROLLERS:PLAINTEXT,CLIENTS:SSL
inter.broker.listener.name=OPEN
controller.listener.names=CONTROLLERS
controller.quorum.voters=1@127.0.0.1:%[3]d
log.dirs=%[4]s/data
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=0
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=1
ssl.keystore.type=PEM
ssl.keystore.location=%[4]s/key.pem
ssl.truststore.type=PEM
ssl.truststore.location=%[4]s/ca.pem
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
allow.everyone.if.no.acl.found=false
listener.name.clients.ssl.client.auth=required
listener.name.passwords.sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
listener.name.passwords.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.passwords.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
`, ports[0], ports[1], ports[2], dir, ports[3])+strings.Join(settings, "\n"))
	java := []string{"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", software + "/libs/*"}
	run(t, "java", append(java, "kafka.tools.StorageTool", "format", "--config", dir+"/server.properties", "--cluster-id", "d2VpciBjbG9zZWQgdGVzdA")...)
	write(t, dir+"/log4j2.properties", loglevel.Log4j2.Render(map[string]string{loglevel.Root: "ERROR", "kafka.authorizer.logger": "INFO"}))
	java = append(java, "-Dlog4j2.configurationFile="+dir+"/log4j2.properties")
	broker := func() (stop func()) {
		return start(t, dir+"/broker.log", exec.Command("java", append(java, "kafka.Kafka", dir+"/server.properties")...))
	}
	stop := broker()
	c := SecuredBroker{Open: fmt.Sprintf("127.0.0.1:%d", ports[0]), Passwords: fmt.Sprintf("127.0.0.1:%d", ports[1]), CA: ca.Certificate, Issuer: ca, KeyFile: dir + "/key.pem", Software: software}
	c.Certificates = fmt.Sprintf("127.0.0.1:%d", ports[3])
	c.Log = dir + "/broker.log"
	version := kafka.VersionOrDefault(release).In(kafka.KRaft)
	c.Admin, err = cluster.NewAdmin([]string{c.Open}, version, nil, nil)
	must(t, err)
	t.Cleanup(func() { _ = c.Admin.Close() })
	c.Restart = func() {
		t.Helper()
		stop()
		stop = broker()
		c.waitReady(t, dir+"/broker.log")
	}
	c.waitReady(t, dir+"/broker.log")
	return c
}

// waitReady waits until the broker responds to requests.
func (c SecuredBroker) waitReady(t *testing.T, log string) {
	t.Helper()
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(200 * time.Millisecond) {
		_, err := c.Admin.View(t.Context())
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			output, _ := os.ReadFile(log)
			t.Fatalf("broker not ready after %s: %v\n%s", startTimeout, err, output[max(0, len(output)-2000):])
		}
	}
}

// Software returns a directory with the files of a Kafka release.
func Software(t *testing.T, version string) string {
	t.Helper()
	root, err := filepath.Abs(".")
	must(t, err)
	for root != "/" {
		if _, err := os.Stat(root + "/go.mod"); err == nil {
			break
		}
		root = filepath.Dir(root)
	}
	return run(t, "go", "run", root+"/provision/release/linked", "kafka", version)
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	var problems bytes.Buffer
	c := exec.CommandContext(t.Context(), name, args...)
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, out, &problems)
	}
	return strings.TrimSpace(string(out))
}

// start starts a process that is killed when the test ends or stop is called.
func start(t *testing.T, log string, c *exec.Cmd) (stop func()) {
	t.Helper()
	out, err := os.Create(log)
	must(t, err)
	c.Stdout, c.Stderr, c.SysProcAttr = out, out, child.Bound(syscall.SysProcAttr{})
	must(t, c.Start())
	stop = sync.OnceFunc(func() {
		_ = c.Process.Kill() // the process may already have exited
		_ = c.Wait()
		_ = out.Close()
	})
	t.Cleanup(stop)
	return stop
}

func write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.WriteFile(name, []byte(text), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
