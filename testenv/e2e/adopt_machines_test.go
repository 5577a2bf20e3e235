//go:build !shared

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/testenv"
)

// setUp is a machine with one broker as people make it: Kafka is in /opt/kafka, and belongs to the
// user kafka.
type adoptCase struct {
	name string
	// kraft has no ZooKeeper; settings are lines of server.properties besides usualSettings.
	kraft    bool
	settings string
	// script starts the servers; ADDRESS is the machine's.
	script string
	// hosts is the machine's name for itself, which is 127.0.1.1 in its /etc/hosts, as Debian has it.
	hosts string
	// refused lists parts of adopt's refusal; it is empty for machines that are taken over.
	refused []string
	// says lists parts of what adopt shows. after is a script that is run at the end, and left its
	// expected output.
	wantOutput       []string
	after, wantAfter string
	// then does more with the cluster that was taken over.
	then func(t *testing.T, p project, stack string, h existingCluster)
	// fails says that the new server does not come up, and the old one is started again.
	fails bool
}

// usualSettings suit a broker without others, as the file that comes with Kafka.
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

// prepared makes the user, the files and, without ZooKeeper, the metadata.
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

// kraftID is the id with which clusters without ZooKeeper are formatted by hand.
const kraftID = "iInmDtGlRV287r7LFor6mg"

// setUps are tried by make test, and further ones by make soak.
var adoptCases = []adoptCase{
	{
		name:     "supervisord, which has a shop too",
		settings: "broker.id=3\nlog.dirs=/srv/kafka/logs\n",
		script: `apt-get install -qq -y supervisor >/dev/null 2>&1 || { apt-get update -qq && apt-get install -qq -y supervisor >/dev/null; }
cat >/etc/supervisor/conf.d/kafka.conf <<END
[program:kafka]
command=/opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties
environment=KAFKA_HEAP_OPTS="$KAFKA_HEAP_OPTS",KAFKA_JVM_PERFORMANCE_OPTS="$KAFKA_JVM_PERFORMANCE_OPTS"
user=kafka
autorestart=true
[program:shop]
command=/usr/bin/sleep infinity
END
by_hand zookeeper zookeeper
systemctl restart supervisor
`,
		wantOutput: []string{"have supervisord not start it again"},
		after:      "supervisorctl status | awk '{ print $1, $2 }'; systemctl restart supervisor; timeout 60 sh -c 'until supervisorctl status shop | grep -q RUNNING; do sleep 1; done'; supervisorctl status | awk '{ print $1, $2 }'",
		wantAfter:  "kafka STOPPED\nshop RUNNING\nkafka STOPPED\nshop RUNNING\n",
	},
	{
		name: "a script of cloud-init that leaves it in the background", kraft: true,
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
		name: "data where systemd hides it", kraft: true,
		settings: "log.dirs=/tmp/kraft-combined-logs\n",
		script:   format + "by_hand kafka server\n",
		refused:  []string{"services do not see what is below /tmp", "copy /tmp/kraft-combined-logs with cp -a to a new directory"},
	},
	{
		name: "a new server that does not come up", kraft: true,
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

// firstSetUp is the number of the first machine of setUps.
const firstAdoptMachine = 31

func TestAdopt_TypicalManualInstallations_Soak(t *testing.T) {
	tree := map[bool]release.Pack{false: kafkaTree(t)}
	newest, err := kafka.Release(kafka.Newest)
	if err != nil {
		t.Fatal(err)
	}
	tree[true] = packRelease(t, newest)
	for i, s := range adoptCases {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.run(t, tree[s.kraft], firstAdoptMachine+i)
		})
	}
}

// made returns the machine, on which the servers were started.
func (s adoptCase) install(t *testing.T, tree release.Pack, number int) existingCluster {
	t.Helper()
	t.Cleanup(func() {
		if err := testenv.Remove(cleanupContext(t), bareStack, fmt.Sprintf("bare-%d", number)); err != nil {
			t.Error(err)
		}
	})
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
		t.Fatal("nothing starts ZooKeeper")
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

// try has a person take the machine over, while a client writes and counts its records.
func (s adoptCase) run(t *testing.T, tree release.Pack, number int) {
	h := s.install(t, tree, number)
	stack := fmt.Sprintf("%s-%d", adoptStack, number)
	m := h.machines[0]
	h.seedTopic(t, "kept", 1000)
	finish := func(*testing.T) {}
	if len(s.refused) == 0 { // else it is over too soon to prove anything
		finish = startLoad(t, "meanwhile", h.brokers).finish
	}
	p := newTestProject(t)
	flags := h.flags(t)
	flags[1] = fmt.Sprintf("%s=root@%s", m.Name, m.Address)
	adopt := slices.Concat([]string{"adopt", stack, "--yes"}, flags)
	switch {
	case len(s.refused) > 0:
		before := on(t, m, "pgrep java")
		wantAll(t, p.mustOps(t, 1, adopt...).stderr, s.refused...)
		if after := on(t, m, "pgrep java"); after != before {
			t.Errorf("the server that was refused does not run on: it was process %s, now %s", before, after)
		}
	case s.fails:
		wantAll(t, p.mustOps(t, 1, adopt...).all(), "does not come back", "the server from before runs again")
	default:
		wantAll(t, p.mustOps(t, 0, adopt...).stdout, append(s.wantOutput, "is healthy")...)
		wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--no-verify").stdout, "nothing to change")
	}
	finish(t)
	h.wantMessages(t, "kept", 1000)
	if s.then != nil {
		s.then(t, p, stack, h)
	}
	if s.after != "" {
		if left := on(t, m, s.after); left != strings.ReplaceAll(s.wantAfter, "ADDRESS", m.Address) {
			t.Errorf("after the take-over got\n%swant\n%s", left, s.wantAfter)
		}
	}
}
