package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	provision "weir/provision/machine"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/testenv"
)

// adoptStack is the name of the stack that the existing cluster is adopted into.
const adoptStack = "e2e-adopted"

// famsHome is the home directory that holds the article's entire installation.
const famsHome = "/home/fams"

// create installs and starts an unmanaged cluster on machines that are removed when the test ends.
func (h existingCluster) create(t *testing.T, tree release.Pack, numbers ...int) existingCluster {
	t.Helper()
	cleanUpBareMachines(t, numbers...)
	h.machines = bareMachines(t, numbers...)
	for _, m := range h.machines {
		h.brokers = append(h.brokers, m.Address+":9092")
	}
	t.Cleanup(func() { h.dumpLogs(t) })
	h.each(func(i int, m testenv.Machine) { h.install(t, i, m, tree) })
	h.each(func(i int, m testenv.Machine) { h.start(t, i, m) })
	return h
}

// dumpLogs logs the servers' most recent output if the test has failed.
func (h existingCluster) dumpLogs(t *testing.T) {
	if !t.Failed() {
		return
	}
	for _, m := range h.machines {
		output, err := m.Exec(cleanupContext(t), "sh", "-c", "tail -n 8 "+famsHome+"/kafka/*.log; journalctl --no-pager --output cat --lines 20 --unit 'zookeeper*' --unit 'kafka*' --unit 'weir-*'")
		t.Logf("%s: %v\n%s", m.Name, err, output)
	}
}

// each calls do for every machine concurrently.
func (h existingCluster) each(do func(i int, m testenv.Machine)) {
	var wg sync.WaitGroup
	for i, m := range h.machines {
		wg.Go(func() { do(i, m) })
	}
	wg.Wait()
}

// kafkaTree returns the default Kafka release as a tar archive.
func kafkaTree(t *testing.T) release.Pack {
	t.Helper()
	lock, err := kafka.Release(kafka.DefaultVersion)
	if err != nil {
		t.Fatal(err)
	}
	return packRelease(t, lock)
}

func packRelease(t *testing.T, lock release.Lock) release.Pack {
	t.Helper()
	cache, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	pack, err := (&release.Store{Dir: cache}).Pack(t.Context(), lock)
	if err != nil {
		t.Fatal(err)
	}
	return pack
}

// addFams creates fams, the user from the article. The user shares root's authorized keys, has passwordless
// sudo, and has a private home directory.
func addFams(t *testing.T, m testenv.Machine) {
	t.Helper()
	on(t, m, `useradd --create-home --shell /bin/bash fams
chmod 0700 `+famsHome+`
echo 'fams ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/fams
install -d -m 0700 -o fams -g fams `+famsHome+`/.ssh
install -m 0600 -o fams -g fams /root/.ssh/authorized_keys `+famsHome+`/.ssh/authorized_keys`)
}

// install performs steps 2 to 6 of the article on one machine.
func (h existingCluster) install(t *testing.T, i int, m testenv.Machine, tree release.Pack) {
	addFams(t, m)
	on(t, m, "sed -i '1i echo Welcome back, fams' "+famsHome+"/.bashrc") // insert before Debian's early return for non-interactive shells
	fams := h.login(t, m)
	software, err := tree.Open()
	if err != nil {
		t.Error(err)
		return
	}
	defer software.Close()
	var members, connect []string
	for n, other := range h.machines {
		members = append(members, fmt.Sprintf("server.%d=%s:2888:3888", n+1, other.Address))
		connect = append(connect, other.Address+":2181")
	}
	_, err = fams.Run(t.Context(), remote.Script{Step: "unpack Kafka", Stdin: software, Text: `set -e
cd ~
mkdir kafka zk_data kafka-logs
tar -xf - -C kafka
mkdir -p kafka/config
echo ` + fmt.Sprint(i+1) + ` >zk_data/myid
cat >kafka/config/zookeeper.properties <<'END'
tickTime=2000
dataDir=` + famsHome + `/zk_data/
clientPort=2181
initLimit=5
syncLimit=2
` + strings.Join(members, "\n") + `
END
cat >kafka/config/server.properties <<'END'
broker.id=` + fmt.Sprint(i) + `
port=9092
host.name=` + m.Address + `
listeners=PLAINTEXT://` + m.Address + `:9092
zookeeper.connect=` + strings.Join(connect, ",") + `
log.dirs=` + famsHome + `/kafka-logs
log.retention.hours=48
zookeeper.connection.timeout.ms=60000
` + h.singleBrokerConfig() + h.ownConfig(m) + `END
`})
	if err != nil {
		t.Error(err)
	}
}

// singleBrokerConfig returns the internal topic settings that a single-broker cluster needs, as in Kafka's
// sample configuration. Consumer groups do not work without them.
func (h existingCluster) singleBrokerConfig() string {
	if len(h.machines) > 1 {
		return ""
	}
	return "offsets.topic.replication.factor=1\ntransaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
}

// ownConfig returns the settings that only the given machine's broker has.
func (h existingCluster) ownConfig(m testenv.Machine) string {
	if m.Name != h.different {
		return ""
	}
	return "num.io.threads=4\n"
}

// brokerHeap returns the heap size of a machine's broker.
func (h existingCluster) brokerHeap(m testenv.Machine) string {
	if m.Name != h.different {
		return "256m"
	}
	return "288m"
}

// login connects to a machine as fams.
func (h existingCluster) login(t *testing.T, m testenv.Machine) *remote.Client {
	host := sshHost(m)
	host.User = "fams"
	c, err := remote.Dial(t.Context(), host)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// quickJVMWithCDS adds a class data sharing archive to quickJVM, which speeds up startup further once the
// servers run weir's release.
const quickJVMWithCDS = quickJVM + " -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"

// start performs step 7 of the article, which starts the servers with nohup. The last machine uses systemd
// units instead.
func (h existingCluster) start(t *testing.T, i int, m testenv.Machine) {
	fams := h.login(t, m)
	if i == len(h.machines)-1 {
		on(t, m, famsUnit("zookeeper", "")+famsUnit("kafka", "Requires=zookeeper.service\nAfter=zookeeper.service")+`systemctl daemon-reload
systemctl enable --quiet --now zookeeper.service kafka.service`)
		return
	}
	if _, err := fams.Run(t.Context(), remote.Script{Step: "start", Text: `cd ~/kafka
export KAFKA_HEAP_OPTS='-Xmx256m -Xms256m' KAFKA_JVM_PERFORMANCE_OPTS='` + quickJVMWithCDS + `'
nohup bin/zookeeper-server-start.sh config/zookeeper.properties >zookeeper.log 2>&1 </dev/null &
KAFKA_HEAP_OPTS='-Xmx` + h.brokerHeap(m) + ` -Xms256m' nohup bin/kafka-server-start.sh config/server.properties >kafka.log 2>&1 </dev/null &
`}); err != nil {
		t.Error(err)
	}
}

// famsUnit returns a script that writes a tutorial-style systemd unit. unit is the body of its [Unit] section.
func famsUnit(server, unit string) string {
	file := map[string]string{"zookeeper": "zookeeper", "kafka": "server"}[server]
	return `cat >/etc/systemd/system/` + server + `.service <<'END'
[Unit]
` + unit + `
[Service]
User=fams
WorkingDirectory=` + famsHome + `/kafka
Environment="KAFKA_HEAP_OPTS=-Xmx256m -Xms256m" "KAFKA_JVM_PERFORMANCE_OPTS=` + quickJVMWithCDS + `"
ExecStart=` + famsHome + `/kafka/bin/` + server + `-server-start.sh config/` + file + `.properties
Restart=always
RestartSec=5
[Install]
WantedBy=multi-user.target
END
`
}

// seedTopic creates a topic and writes count numbered messages to it.
func (h existingCluster) seedTopic(t *testing.T, topic string, count int) {
	t.Helper()
	config := loadConfig()
	eventuallyWithin(t, 2*settleTimeout, "the manually installed cluster creates a topic", func() bool {
		admin, err := sarama.NewClusterAdmin(h.brokers, config)
		if err != nil {
			return false
		}
		defer admin.Close()
		brokers, _, err := admin.DescribeCluster()
		if err != nil || len(brokers) != len(h.brokers) {
			return false
		}
		err = admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: int16(min(3, len(h.brokers)))}, false)
		return err == nil || errors.Is(err, sarama.ErrTopicAlreadyExists) // a previous attempt may have created it
	})
	produceNumbered(t, h.brokers, topic, count)
}

// requireSudoPassword makes sudo require a password from fams, which is sudo's default behavior.
func (h existingCluster) requireSudoPassword(t *testing.T) {
	t.Helper()
	for _, m := range h.machines {
		on(t, m, "echo fams:"+usersPassword+" | "+setPasswords+"; echo 'fams ALL=(ALL) ALL' >/etc/sudoers.d/fams")
	}
}

// identity returns the IDs that adoption must preserve: myid, broker.id and cluster.id.
func (h existingCluster) identity(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	for _, m := range h.machines {
		b.WriteString(on(t, m, "echo "+m.Name+"; cat "+famsHome+"/zk_data/myid; grep -E '^(cluster|broker).id' "+famsHome+"/kafka-logs/meta.properties | sort"))
	}
	return b.String()
}

// flags returns the ops adopt flags that identify the machines.
func (h existingCluster) flags(t *testing.T) []string {
	t.Helper()
	known := filepath.Join(t.TempDir(), "known_hosts")
	var lines, flags []string
	for _, m := range h.machines {
		lines = append(lines, m.Address+" "+m.HostKey)
		flags = append(flags, "--machine", m.Name+"=fams@"+m.Address)
	}
	if err := os.WriteFile(known, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return append(flags, "--key", h.machines[0].PrivateKeyFile, "--known-hosts", known)
}

const keptMessages = 10_000

func testAdopt_PreservesDataAndIDs(t *testing.T) {
	t.Parallel() // this test uses dedicated machines
	h := existingCluster{different: "bare-22"}.create(t, kafkaTree(t), 21, 22, 23)
	h.seedTopic(t, "kept", keptMessages)
	before := h.identity(t)
	l := startLoad(t, "meanwhile", h.brokers)

	p := newProject(t, adoptStack)
	adopt := slices.Concat([]string{"adopt", adoptStack}, h.flags(t))
	refused := p.mustOps(t, 2, adopt...)
	wantAll(t, refused.stderr, "requires confirmation, but stdin is not a terminal", "--yes")
	adopt = append(adopt, "--yes")
	h.requireSudoPassword(t)
	refused = p.mustOps(t, 1, adopt...)
	wantAll(t, refused.stderr, "user fams cannot become root", "ops secret set sudoPassword --stack "+adoptStack)
	p.initPulumiStack(t)
	p.setPulumiSecrets(t, map[string]string{"sudoPassword": usersPassword})
	r := p.mustOps(t, 0, adopt...)
	wantCleanOutput(t, r, nil)
	wantAll(t, r.stdout, "found Kafka 3.9.2", "kafka.Kafka "+famsHome+"/kafka/config/server.properties", "stop and disable kafka.service",
		"leaving dependent units running (kafka.service)",
		famsHome+"/zk_data", "The old installation is left in place", "is healthy")

	if after := h.identity(t); after != before {
		t.Errorf("got changed IDs, want the original ones:\n%s", difference(before, after))
	}
	r = p.mustOps(t, 0, "up", "--yes", "--no-verify")
	wantAll(t, r.stdout, "no changes, checked in")
	wantNoFileWith(t, p.dir, []string{usersPassword})
	h.wantAdopted(t)
	h.wantOneServerAtATime(t)
	wantLogLevelsApplied(t, h.adoptedBy(p), "0")

	migrateToKRaft(t, p)
	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)
}

// wantOneServerAtATime checks that a broker whose unit requires the ZooKeeper unit kept running while ZooKeeper
// was adopted, and that neither unit was left in a failed state.
func (h existingCluster) wantOneServerAtATime(t *testing.T) {
	t.Helper()
	last := h.machines[len(h.machines)-1]
	order := on(t, last, "journalctl --no-pager --output cat --unit kafka.service --unit weir-zookeeper.service | grep -oE '^(Started weir-zookeeper|Stopping kafka)'")
	if order != "Started weir-zookeeper\nStopping kafka\n" {
		t.Errorf("%s: got\n%swant the broker to stop after weir's ZooKeeper has started", last.Name, order)
	}
	if failed := on(t, last, "systemctl list-units --failed --plain --no-legend 'zookeeper*' 'kafka*'"); failed != "" {
		t.Errorf("%s: got failed units, want none:\n%s", last.Name, failed)
	}
}

// wantAdopted checks that the servers run under weir's units, as separate users and with unchanged settings,
// and that no manually started server remains.
func (h existingCluster) wantAdopted(t *testing.T) {
	t.Helper()
	for _, m := range h.machines {
		// The class data sharing archive is built in the background, for as long as a busy host needs.
		running := on(t, m, "ps -C java -o user:32=,args= | grep -v -e -Xshare:dump | sed -E 's/^([^ ]+) .* -Xmx([^ ]+) .* (-XX:TieredStopAtLevel=1) .* ([^ ]+) ([^ ]+)$/\\1 \\2 \\3 \\4 \\5/' | sort")
		want := "weir-kafka " + h.brokerHeap(m) + " -XX:TieredStopAtLevel=1 kafka.Kafka /etc/weir/kafka/server.properties\n" +
			"weir-zookeeper 256m -XX:TieredStopAtLevel=1 org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/weir/zookeeper/zookeeper.properties\n"
		if running != want {
			t.Errorf("servers on %s: got\n%swant\n%s", m.Name, running, want)
		}
		settings := on(t, m, "cat /etc/weir/kafka/server.properties")
		for _, line := range []string{"log.retention.hours=48", "auto.create.topics.enable=true", "min.insync.replicas=1", "num.partitions=1"} {
			if !regexp.MustCompile("(?m)^" + regexp.QuoteMeta(line) + "$").MatchString(settings) {
				t.Errorf("%s: got this server.properties, want it to keep %s:\n%s", m.Name, line, settings)
			}
		}
		if has := strings.Contains(settings, "num.io.threads=4\n"); has != (m.Name == h.different) {
			t.Errorf("num.io.threads is set on %s: got %t, want it only on %q", m.Name, has, h.different)
		}
		wantAll(t, on(t, m, "systemctl is-enabled kafka.service 2>&1 || true; ls "+famsHome+"/kafka/config"), "server.properties")
	}
	wantAll(t, on(t, h.machines[len(h.machines)-1], "systemctl is-enabled kafka.service || true"), "disabled")
}

// fakeServer starts a process named java that imitates a manually started server. It has the main class on its
// command line, listens on a port, and holds a file open in its data directory.
const fakeServer = fakeServerFiles + "su fams -c 'sh /home/fams/taken/start'"

// fakeServerFiles creates the files that fakeServer needs.
const fakeServerFiles = `id fams >/dev/null 2>&1 || useradd --create-home --shell /bin/bash fams
chmod 0700 /home/fams
mkdir -p /home/fams/taken/data/topic-0
cp /usr/bin/perl /home/fams/taken/java
echo 'log.dirs = /home/fams/taken/data/' >/home/fams/taken/server.properties
chown -R fams: /home/fams/taken
cat >/home/fams/taken/start <<'END'
cd /home/fams/taken
nohup ./java "-euse IO::Socket::INET;\$s=IO::Socket::INET->new(Listen=>1,LocalPort=>9755,ReuseAddr=>1)or die;open(F,q(>data/topic-0/log));open(R,q(>ready));close(R);sleep(1000)" weir.test.Server server.properties >/dev/null 2>&1 </dev/null &
END
`

// fakeServerData is the data directory of fakeServer.
const fakeServerData = "/home/fams/taken/data"

// adoptingState returns the desired state of a component that replaces fakeServer.
func adoptingState(t *testing.T, p machineConn) provision.State {
	t.Helper()
	undo(t, p.at, "pkill -u fams || true; userdel --remove fams 2>/dev/null || true; rm -rf /home/fams")
	want := sleeper("taken")
	want.Directories[1].Path = fakeServerData
	want.Services[0].Ports = []int{9755}
	want.Services[0].Takeover = &provision.Takeover{Main: "weir.test.Server", Starts: "start-the-taken", Keys: []string{"log.dirs"}, Data: fakeServerData, Timeout: settleTimeout}
	return want
}

// crashLoopUnit installs a unit whose server is stuck in a crash loop. This can happen after a reboot if one of
// the server's dependencies failed to start.
const crashLoopUnit = `cat >/etc/systemd/system/by-hand.service <<'END'
[Unit]
StartLimitIntervalSec=0
[Service]
WorkingDirectory=/home/fams/taken
ExecStart=/bin/false start-the-taken server.properties
Restart=always
RestartSec=5
RestartSec=200ms
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable --quiet --now by-hand.service || true`

// A crash-looping server has no process to find, so it has to be detected by its unit.
func testAdopt_DisablesCrashLoopingUnit(t *testing.T) {
	p := connect(t)
	want := adoptingState(t, p)
	undo(t, p.at, "systemctl disable --quiet --now by-hand.service || true; rm -rf /etc/systemd/system/by-hand*; systemctl daemon-reload")
	on(t, p.at, fakeServerFiles+crashLoopUnit)
	plan := p.install(t, want)
	if !hasStep(plan, provision.Change, "service", "by-hand.service") || !hasStep(plan, provision.Change, "data", fakeServerData) || plan.Interrupts() {
		t.Errorf("got this plan, want one that stops and disables by-hand.service, and adopts its data without an interruption:\n%s", steps(plan))
	}
	if left := on(t, p.at, "systemctl is-enabled by-hand || true; systemctl is-active by-hand || true; systemctl is-active weir-taken"); left != "disabled\nfailed\nactive\n" && left != "disabled\ninactive\nactive\n" {
		t.Errorf("after the adoption: got the states\n%swant the original unit disabled and stopped, and weir's unit active", left)
	}
}

// Adoption stops the old server, transfers ownership of its data, and starts a unit in its place. A fake server
// is enough to test this, without a cluster.
func testAdopt_ReplacesManuallyStartedServer(t *testing.T) {
	p := connect(t)
	want := adoptingState(t, p)
	const dir = fakeServerData
	on(t, p.at, fakeServer)
	eventually(t, "the manually started server is ready", func() bool {
		return strings.TrimSpace(on(t, p.at, "ls /home/fams/taken/ready 2>/dev/null || true")) != ""
	})
	pid := strings.TrimSpace(on(t, p.at, "pgrep -u fams java"))

	undeclared := want
	undeclared.Services = slices.Clone(want.Services)
	undeclared.Services[0].Takeover = nil
	if err := provision.Refuse(p.at.Name, undeclared, p.observe(t, undeclared)); err == nil || !strings.Contains(err.Error(), "port 9755") {
		t.Errorf("where it is not declared: got %v, want a refusal for the port", err)
	}
	observed := p.observe(t, want)
	if err := provision.Refuse(p.at.Name, want, observed); err != nil {
		t.Fatal(err)
	}
	plan := p.install(t, want)
	if !hasStep(plan, provision.Stop, "process", pid) || !hasStep(plan, provision.Change, "data", dir) || !plan.Interrupts() {
		t.Errorf("got this plan, want one that stops process %s, adopts its data and reports an interruption:\n%s", pid, steps(plan))
	}
	if left := on(t, p.at, "pgrep -u fams java || true; stat -c '%U:%G %a %n' "+dir+"; stat -c '%U:%G %n' "+dir+"/topic-0/log; systemctl is-active weir-taken"); left !=
		"weir-taken:weir-taken 750 "+dir+"\nweir-taken:weir-taken "+dir+"/topic-0/log\nactive\n" {
		t.Errorf("after the adoption: got\n%swant an active service whose user owns the data", left)
	}
}

// dependentUnits creates units that systemd stops whenever the server's unit is stopped.
const dependentUnits = fakeServerFiles + `
unit() { # NAME TYPE LINE COMMAND
  printf '[Unit]\n%s\n[Service]\nType=%s\nExecStart=%s\nUser=fams\n' "$3" "$2" "$4" >"/etc/systemd/system/by-hand$1.service"
}
unit '' forking '' '/bin/sh /home/fams/taken/start'
for line in Requires PartOf BindsTo; do unit "-$line" simple "$line=by-hand.service
After=by-hand.service" 'sleep infinity'; done
systemctl daemon-reload
systemctl start by-hand by-hand-Requires by-hand-PartOf by-hand-BindsTo`

func testAdopt_LeavesDependentUnitsRunning(t *testing.T) {
	p := connect(t)
	want := adoptingState(t, p)
	undo(t, p.at, "systemctl stop 'by-hand*'; rm -rf /etc/systemd/system/by-hand*; systemctl daemon-reload")
	on(t, p.at, dependentUnits)
	eventually(t, "the manually started server is ready", func() bool {
		return strings.TrimSpace(on(t, p.at, "ls /home/fams/taken/ready 2>/dev/null || true")) != ""
	})
	err := provision.Refuse(p.at.Name, want, p.observe(t, want))
	if err == nil || !strings.Contains(err.Error(), "stopping by-hand.service would also stop by-hand-BindsTo.service") ||
		!strings.Contains(err.Error(), "replace BindsTo=by-hand.service with Requires=by-hand.service in by-hand-BindsTo.service and run systemctl daemon-reload, then retry") {
		t.Fatalf("where a unit is bound to it: got %v, want a refusal that says what to write", err)
	}
	on(t, p.at, "sed -i s/BindsTo=/Requires=/ /etc/systemd/system/by-hand-BindsTo.service; systemctl daemon-reload")
	if err := provision.Refuse(p.at.Name, want, p.observe(t, want)); err != nil {
		t.Fatalf("once that is written: %v", err)
	}
	plan := p.install(t, want)
	if wantMsg := "dependent units keep running: by-hand-BindsTo.service, by-hand-PartOf.service, by-hand-Requires.service"; !strings.Contains(steps(plan), wantMsg) {
		t.Errorf("got this plan, want it to contain %q:\n%s", wantMsg, steps(plan))
	}
	if states := on(t, p.at, "systemctl is-active by-hand by-hand-Requires by-hand-PartOf by-hand-BindsTo weir-taken || true"); states != "inactive\nactive\nactive\nactive\nactive\n" {
		t.Errorf("after the adoption: got the states\n%swant all units but the first active", states)
	}
	const restartDependent = "systemctl restart by-hand-Requires; systemctl is-active by-hand by-hand-Requires || true"
	if states := on(t, p.at, restartDependent); states != "inactive\nactive\n" {
		t.Errorf("after a restart of a dependent unit: got the states\n%swant the original unit inactive, and the dependent unit active", states)
	}
	on(t, p.at, "systemctl disable --quiet --now weir-taken; chown -R fams: "+fakeServerData)
	if states := on(t, p.at, restartDependent); states != "active\nactive\n" {
		t.Errorf("after a manual rollback: got the states\n%swant the original and the dependent unit active", states)
	}
}

func testRemoval_LeavesAdoptedDataWithOriginalOwner(t *testing.T) {
	p := connect(t)
	want := adoptingState(t, p)
	want.Files = append(want.Files, provision.File{Path: fakeServerData + "/myid", Owner: "weir-taken", Group: "weir-taken", Mode: 0o644, Content: "1\n"})
	const data = "cd " + fakeServerData + "; stat -c '%U:%G %a %n' . myid topic-0"
	on(t, p.at, fakeServerFiles+"echo 1 >"+fakeServerData+"/myid; chown -R fams: "+fakeServerData)
	before := on(t, p.at, data)
	p.install(t, want)
	if taken := on(t, p.at, data); !strings.HasPrefix(taken, "weir-taken:weir-taken 750 .\n") {
		t.Fatalf("got these files, want weir-taken to own them:\n%s", taken)
	}
	removal, err := provision.Removal(p.at.Name, want, p.observe(t, want), false)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.apply(t.Context(), removal); err != nil {
		t.Fatal(err)
	}
	if after := on(t, p.at, data); after != before {
		t.Errorf("after the removal: got\n%swant the original files\n%s", after, before)
	}
}
