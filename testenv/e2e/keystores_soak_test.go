//go:build soak

package e2e

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// storeFiles defines shell functions that issue a broker's files in /etc/pki/kafka, readable only by root.
const storeFiles = `set -e; umask 077; mkdir -p /etc/pki/kafka; cd /etc/pki/kafka
[ -e ca.pem ] || openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -subj /CN=Example-Root -days 900 2>/dev/null
issue() { # DAYS [OPTION]
  echo "subjectAltName=IP:$(hostname -I | cut -d' ' -f1)" >leaf.ext
  openssl req -newkey rsa:2048 -nodes -keyout broker.key -subj /CN=broker 2>/dev/null |
    openssl x509 -req -CA ca.pem -CAkey ca.key -days "$@" -extfile leaf.ext -out broker.crt 2>/dev/null
}
rewrite() { openssl "$@" -in broker.key -out rewritten 2>/dev/null; printf %s "$(cat rewritten)" >broker.key; }
`

const brokerPID = "systemctl show --property=MainPID --value weir-kafka.service"

func TestSoakRenewedFilesAreValidatedBeforeTheyReplaceAKeyStore(t *testing.T) {
	t.Parallel()
	const stack = adoptStack + "-stores"
	s, p := newOwnCAStack(t, stack, `      listeners: [{name: BROKERS, port: 9092, protocol: SSL}, {name: CONTROLLER, port: 9093, protocol: SSL}]
      config:
        ssl.keystore.location: /etc/pki/kafka/broker.key,/etc/pki/kafka/broker.crt
        ssl.truststore.location: /etc/pki/kafka/ca.pem
        ssl.client.auth: required
        log.cleaner.dedupe.buffer.size: 4194304
        offsets.topic.num.partitions: 1
`, 71)
	m := s.machines[0]
	ops := func(code int, args ...string) string { return p.loggedOps(t, code, append(args, "--stack", stack)...) }
	on(t, m, storeFiles+"issue 100")
	ops(0, "up", "--yes", "--no-verify")
	pid, first := on(t, m, brokerPID), certExpiries(t, m)["9092"]

	// An upgrade of weir replaces the helper's files.
	on(t, m, "rm -f /etc/weir/kafka/StoreCheck.java; echo '# an earlier version' >>/etc/weir/kafka/certificates.sh")
	ops(0, "up", "--yes", "--no-verify")

	on(t, m, storeFiles+"issue 200; rewrite rsa -traditional; /etc/weir/kafka/certificates.sh")
	eventually(t, "the listeners present the certificate of the PKCS #1 key", func() bool {
		all := certExpiries(t, m)
		return all["9092"] != first && all["9093"] == all["9092"]
	})

	const mismatch = "the private key does not match the certificate"
	wantAll(t, on(t, m, storeFiles+"cp ca.key broker.key; /etc/weir/kafka/certificates.sh 2>&1 || echo failed"), "rejected: key store /etc/pki/kafka/broker.key", mismatch, "failed")
	wantAll(t, ops(10, "verify", "--only", "keystores"), "a renewed file was rejected", mismatch)
	set := p.command(t.Context(), "secret", "set", "kafka.ssl.key.password", "--stack", stack)
	set.Stdin = strings.NewReader(storePassword)
	if out, err := set.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	p.forStack(stack).editCluster(t, func(_, k map[string]any) { k["secrets"] = []any{"ssl.key.password"} })
	wantAll(t, ops(1, "up", "--yes", "--no-verify"), "no services were changed", mismatch)
	if now := on(t, m, brokerPID); now != pid {
		t.Errorf("got broker PID %s, want %s", now, pid)
	}

	// The broker restarts with the new password, so its copy must be converted first.
	on(t, m, storeFiles+"issue 300; rewrite pkcs8 -topk8 -passout pass:"+storePassword)
	ops(0, "up", "--yes", "--no-verify")
	if on(t, m, brokerPID) == pid {
		t.Error("got the same broker PID, want a restart with the encrypted key")
	}
	ops(0, "verify", "--only", "keystores,brokers,probe")
	wantAll(t, ops(0, "up", "--no-verify"), "no changes, checked in")
}

// The kafka-configs.sh of this version does not start.
func TestSoakKeyStoresAreReloadedWithoutKafkaConfigs(t *testing.T) {
	t.Parallel()
	const stack = adoptStack + "-reload"
	s, p := newOwnCAStack(t, stack, `      listeners: [{name: BROKERS, port: 9092, protocol: SSL}, {name: CONTROLLER, port: 9093, protocol: SSL}]
      config: {ssl.keystore.location: "/etc/pki/kafka/broker.key,/etc/pki/kafka/broker.crt", ssl.truststore.location: /etc/pki/kafka/ca.pem}
`, 70)
	p.forStack(stack).editCluster(t, func(_, k map[string]any) { k["version"], k["jvmOptions"] = kafka.WrongConfigCommand, quickJVM })
	m := s.machines[0]
	on(t, m, storeFiles+"issue 100")
	p.loggedOps(t, 0, "up", "--yes", "--no-verify", "--stack", stack)
	pid, first := on(t, m, brokerPID), certExpiries(t, m)["9092"]
	on(t, m, storeFiles+"issue 200; /etc/weir/kafka/certificates.sh")
	eventually(t, "the listeners present the renewed certificate", func() bool {
		all := certExpiries(t, m)
		return all["9092"] != "" && all["9092"] != first && all["9093"] == all["9092"]
	})
	if now := on(t, m, brokerPID); now != pid {
		t.Errorf("got broker PID %s, want %s", now, pid)
	}
}

func TestSoakANodeThatCouldNotRestartIsReported(t *testing.T) {
	t.Parallel()
	const stack = adoptStack + "-restart"
	s, p := newOwnCAStack(t, stack, `      tls: {authority: issuer.pem, sign: sh sign.sh}
      security: {}
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
`, 72)
	m := s.machines[0]
	ops := func(code int, args ...string) string { return p.loggedOps(t, code, append(args, "--stack", stack)...) }
	local := func(script string) {
		c := exec.CommandContext(t.Context(), "sh", "-ec", script)
		c.Dir = p.dir
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	local(`openssl req -x509 -newkey rsa:2048 -nodes -keyout issuer.key -out issuer.pem -subj /CN=Example-Issuer -days 900
echo 'openssl x509 -req -CA issuer.pem -CAkey issuer.key -days 400 -copy_extensions copy -extfile leaf.ext' >sign.sh
echo extendedKeyUsage=serverAuth >leaf.ext`)
	wantAll(t, ops(1, "preview"), "does not have the extended key usage clientAuth")
	local("echo extendedKeyUsage=serverAuth,clientAuth >leaf.ext")
	ops(0, "up", "--yes", "--no-verify")
	ops(0, "verify", "--only", "keystores")
	pid := on(t, m, brokerPID)

	const order = "the chain is out of order"
	on(t, m, "cd /etc/weir/kafka; cat authority-*.pem authority-*.pem >>$(echo broker-*.pem)")
	wantAll(t, ops(10, "verify", "--only", "keystores"), "would fail to rejoin the cluster after a restart", order)
	wantAll(t, ops(1, "roll", "--yes"), "nothing was restarted", order)
	if now := on(t, m, brokerPID); now != pid {
		t.Errorf("got broker PID %s, want %s", now, pid)
	}
	ops(0, "up", "--yes", "--no-verify")
	on(t, m, "chown root /etc/weir/kafka/broker-*.pem")
	wantAll(t, ops(10, "verify", "--only", "keystores"), "the user weir-kafka cannot read it")
}

// existingBroker starts a broker whose PKCS #12 store has two keys. Standard input has the Kafka release.
const existingBroker = storeFiles + `umask 022; mkdir -p /opt/kafka; tar -xf - -C /opt/kafka
ip=$(hostname -I | cut -d' ' -f1)
for alias in old new; do
  issue 100
  openssl pkcs12 -export -name $alias -in broker.crt -inkey broker.key -passout pass:example -out $alias.p12
done
keytool -importkeystore -srckeystore old.p12 -srcstorepass example -destkeystore new.p12 -deststorepass example
cp new.p12 store
cat >server.properties <<END
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@$ip:9093
listeners=INSIDE://$ip:9092,CONTROLLER://$ip:9093
listener.security.protocol.map=INSIDE:SSL,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
inter.broker.listener.name=INSIDE
log.dirs=/srv/kafka
log.cleaner.dedupe.buffer.size=4194304
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
ssl.keystore.type=PKCS12
ssl.keystore.location=$PWD/store
ssl.keystore.password=example
ssl.truststore.type=PEM
ssl.truststore.location=$PWD/ca.pem
ssl.client.auth=required
END
/opt/kafka/bin/kafka-storage.sh format -t ` + kraftID + ` -c server.properties
KAFKA_HEAP_OPTS=-Xmx320m KAFKA_JVM_PERFORMANCE_OPTS='` + quickJVM + `' setsid /opt/kafka/bin/kafka-server-start.sh $PWD/server.properties >server.log 2>&1 </dev/null &
`

func TestSoakAdoptReadsKeyStoresAsKafkaDoes(t *testing.T) {
	t.Parallel()
	const stack = adoptStack + "-keys"
	s, p := &confluentCluster{}, newTestProject(t)
	m := tempMachine(t, 73)
	s.machines = append(s.machines, m)
	lock, err := kafka.Release(kafka.Newest)
	if err != nil {
		t.Fatal(err)
	}
	software, err := packRelease(t, lock).Open()
	if err != nil {
		t.Fatal(err)
	}
	defer software.Close()
	root, err := remote.Dial(t.Context(), sshHost(m))
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if _, err := root.Run(t.Context(), remote.Script{Step: "start a broker", Stdin: software, Text: existingBroker}); err != nil {
		t.Fatal(err)
	}
	eventuallyWithin(t, 3*time.Minute, "the broker has started", func() bool {
		return strings.Contains(on(t, m, "tail -n 50 /etc/pki/kafka/server.log"), "Kafka Server started")
	})
	adopt := func(code int, flags ...string) string {
		return p.loggedOps(t, code, slices.Concat([]string{"adopt", stack}, flags, s.flags(t))...)
	}
	on(t, m, storeFiles+"{ openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in broker.key -passout pass:example; cat broker.crt; } >store")
	adopt(0, "--dry-run")
	on(t, m, storeFiles+"issue 100 -sha1; cat broker.key broker.crt >store")
	wantAll(t, adopt(1, "--dry-run"), "/etc/pki/kafka/store is signed with SHA-1")
	on(t, m, storeFiles+"cp new.p12 store")
	wantAll(t, adopt(0, "--yes"), "is healthy")
}

// loggedOps runs bin/ops, logs its output and returns it. The test continues after an unexpected exit code.
func (p project) loggedOps(t *testing.T, code int, args ...string) string {
	t.Helper()
	r, err := p.ops(t.Context(), args...)
	t.Logf("ops %s:\n%s", strings.Join(args, " "), r.all())
	if err != nil || r.code != code {
		t.Errorf("ops %s: got exit code %d, want %d; error %v", strings.Join(args, " "), r.code, code, err)
	}
	return r.all()
}
