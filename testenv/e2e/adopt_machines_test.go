package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/release"
	"weir/provision/remote"
)

// adoptCase describes a typical manual installation of a single broker. Kafka is installed in /opt/kafka and
// owned by the user kafka.
type adoptCase struct {
	name string
	// kraft selects KRaft instead of ZooKeeper. settings holds extra server.properties lines to add to
	// singleBrokerSettings.
	kraft    bool
	settings string
	// script starts the servers. ADDRESS is replaced with the machine's address.
	script string
	// hosts is a hostname that the machine's /etc/hosts maps to 127.0.1.1, as Debian does.
	hosts string
	// refused lists substrings of the expected error from ops adopt. It is empty if adoption should succeed.
	refused []string
	// wantOutput lists substrings expected in the output of ops adopt. after is a script to run at the end, and
	// wantAfter is its expected output.
	wantOutput       []string
	after, wantAfter string
	// then runs additional checks on the adopted cluster.
	then func(t *testing.T, p project, h existingCluster)
	// fails is true if the new server is expected to fail to start, so that the old one is restarted.
	fails bool
}

// singleBrokerSettings are settings for a single-broker cluster, as in Kafka's sample configuration.
const singleBrokerSettings = `listeners=PLAINTEXT://:9092
advertised.listeners=PLAINTEXT://ADDRESS:9092
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
`

const zooKeeperSettings = "zookeeper.connect=ADDRESS:2181\n"

const kraftSettings = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=ADDRESS:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://ADDRESS:9092,CONTROLLER://ADDRESS:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
`

// adoptPrelude is the start of every setup script. It creates the kafka user, the data directories and the
// ZooKeeper configuration.
const adoptPrelude = `useradd --system --home-dir /opt/kafka --shell /bin/bash kafka
mkdir -p /srv/kafka /srv/zookeeper
printf 'dataDir=/srv/zookeeper\nclientPort=2181\n' >/opt/kafka/config/zookeeper.properties
chown -R kafka: /opt/kafka /srv/kafka /srv/zookeeper
export KAFKA_HEAP_OPTS='-Xmx256m -Xms256m' KAFKA_JVM_PERFORMANCE_OPTS='` + quickJVM + `'
by_hand() { # NAME FILE
  su kafka -c "nohup /opt/kafka/bin/$1-server-start.sh /opt/kafka/config/$2.properties >/opt/kafka/$1.log 2>&1 </dev/null &"
}
`

const format = "su kafka -c '/opt/kafka/bin/kafka-storage.sh format --standalone -t " + kraftID + " -c /opt/kafka/config/server.properties'\n"

// kraftID is the cluster ID used to format unmanaged KRaft clusters.
const kraftID = "iInmDtGlRV287r7LFor6mg"

// adoptCases lists the installations that the adopt suite covers.
var adoptCases = []adoptCase{
	{
		name: "background process started by cloud-init", kraft: true,
		settings: "log.dirs=/data\n",
		script: `install -d -o kafka /data
` + format + `cat >/etc/systemd/system/cloud-final.service <<END
[Service]
Type=oneshot
RemainAfterExit=yes
KillMode=process
Environment="KAFKA_HEAP_OPTS=$KAFKA_HEAP_OPTS" "KAFKA_JVM_PERFORMANCE_OPTS=$KAFKA_JVM_PERFORMANCE_OPTS"
ExecStart=/bin/sh -c 'nohup /opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties >/var/log/kafka.out 2>&1 &'
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable --quiet --now cloud-final
`,
		after:     "systemctl is-enabled cloud-final || true; stat -c %U /data",
		wantAfter: "disabled\nweir-kafka\n",
		then:      testKafka4Features,
	},
	{
		name: "data under /tmp", kraft: true,
		settings: "log.dirs=/tmp/kraft-combined-logs\n",
		script:   format + "by_hand kafka server\n",
		refused:  []string{"/tmp and /var/tmp are hidden from services", "copy /tmp/kraft-combined-logs with cp -a to a new directory"},
	},
	{
		name: "new server fails to start", kraft: true,
		settings: "log.dirs=/srv/kafka/logs\n",
		script: format + `by_hand kafka server
cat >/usr/local/bin/java <<'END'
#!/bin/sh
case " $* " in *" kafka.Kafka /etc/weir/"*) echo 'Error: the disk is on fire' >&2; exit 1 ;; esac
exec /usr/bin/java "$@"
END
chmod +x /usr/local/bin/java
`,
		fails:     true,
		after:     "stat -c %U /srv/kafka/logs; ps -o user= -C java; systemctl is-enabled weir-kafka || true",
		wantAfter: "kafka\nkafka\ndisabled\n",
	},
}

// firstAdoptMachine is the machine number of the first case.
const firstAdoptMachine = 31

func testAdopt_TypicalManualInstallations(t *testing.T) { runAdoptCases(t, adoptCases) }

func runAdoptCases(t *testing.T, cases []adoptCase) {
	tree := map[bool]release.Pack{false: kafkaTree(t)}
	newest, err := kafka.Release(kafka.Newest)
	if err != nil {
		t.Fatal(err)
	}
	tree[true] = packRelease(t, newest)
	for i, s := range cases {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.run(t, tree[s.kraft], firstAdoptMachine+i)
		})
	}
}

// install creates the machine and starts its servers.
func (s adoptCase) install(t *testing.T, tree release.Pack, number int) existingCluster {
	t.Helper()
	cleanUpBareMachines(t, number)
	h := existingCluster{machines: bareMachines(t, number)}
	m := h.machines[0]
	h.brokers = []string{m.Address + ":9092"}
	t.Cleanup(func() {
		if t.Failed() {
			output, err := m.Exec(cleanupContext(t), "sh", "-c", "tail -n 4 /opt/kafka/*.log; journalctl --no-pager --output cat --lines 20 --unit 'weir-*' || true")
			t.Logf("%v\n%s", err, output)
		}
	})
	software, err := tree.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer software.Close()
	root, err := remote.Dial(t.Context(), sshHost(m))
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	settings := singleBrokerSettings + zooKeeperSettings
	if s.kraft {
		settings = singleBrokerSettings + kraftSettings
	} else if !strings.Contains(s.script, "zookeeper") {
		t.Fatal("got a script that does not mention ZooKeeper, want one that starts it")
	}
	if s.hosts != "" {
		on(t, m, "echo 127.0.1.1 "+s.hosts+" >>/etc/hosts")
	}
	text := "set -e\nmkdir /opt/kafka\ntar -xf - -C /opt/kafka\nprintf %s " + remote.Quote(settings+s.settings) + " >/opt/kafka/config/server.properties\n" + adoptPrelude + s.script
	if _, err := root.Run(t.Context(), remote.Script{Step: "set up the machine", Stdin: software, Text: strings.ReplaceAll(text, "ADDRESS", m.Address)}); err != nil {
		t.Fatal(err)
	}
	return h
}

// run adopts the machine while a client is producing, and checks that no records are lost.
func (s adoptCase) run(t *testing.T, tree release.Pack, number int) {
	h := s.install(t, tree, number)
	stack := fmt.Sprintf("%s-%d", adoptStack, number)
	m := h.machines[0]
	h.seedTopic(t, "kept", 1000)
	finish := func(*testing.T) {}
	if len(s.refused) == 0 { // a rejected adoption ends too quickly for a load test to prove anything
		finish = startLoad(t, "meanwhile", h.brokers).finish
	}
	p := newProject(t, stack)
	flags := h.flags(t)
	flags[1] = fmt.Sprintf("%s=root@%s", m.Name, m.Address)
	adopt := slices.Concat([]string{"adopt", stack, "--yes"}, flags)
	switch {
	case len(s.refused) > 0:
		before := on(t, m, "pgrep java")
		wantAll(t, p.mustOps(t, 1, adopt...).stderr, s.refused...)
		if after := on(t, m, "pgrep java"); after != before {
			t.Errorf("after the refused adoption: got PID %s, want %s", after, before)
		}
	case s.fails:
		wantAll(t, p.mustOps(t, 1, adopt...).all(), "weir-kafka.service failed to start", "the original server was restarted")
	default:
		wantAll(t, p.mustOps(t, 0, adopt...).stdout, append(s.wantOutput, "is healthy")...)
		wantAll(t, p.mustOps(t, 0, "up", "--no-verify").stdout, "no changes, checked in")
	}
	finish(t)
	h.wantMessages(t, "kept", 1000)
	if s.then != nil {
		s.then(t, p, h)
	}
	if s.after != "" {
		if left := on(t, m, s.after); left != strings.ReplaceAll(s.wantAfter, "ADDRESS", m.Address) {
			t.Errorf("after the adoption: got\n%swant\n%s", left, s.wantAfter)
		}
	}
}
