//go:build soak

package e2e

import (
	"testing"
	"time"

	"weir/provision/kafka"
)

// tutorialUnit defines a shell function that writes a systemd unit in the style of typical tutorials.
const tutorialUnit = `unit() { # NAME FILE REQUIRES
  cat >/etc/systemd/system/$1.service <<END
[Unit]
Requires=$3
After=$3
[Service]
Type=simple
User=kafka
Environment="KAFKA_HEAP_OPTS=$KAFKA_HEAP_OPTS" "KAFKA_JVM_PERFORMANCE_OPTS=$KAFKA_JVM_PERFORMANCE_OPTS"
ExecStart=/bin/sh -c '/opt/kafka/bin/$1-server-start.sh /opt/kafka/config/$2.properties >/opt/kafka/$1.log 2>&1'
ExecStop=/bin/sh -c 'pkill -f "java.*/opt/kafka"'
Restart=on-abnormal
[Install]
WantedBy=multi-user.target
END
}
`

func TestAdopt_OtherManualInstallations_Soak(t *testing.T) { runAdoptCases(t, otherAdoptCases) }

// otherAdoptCases lists the installations that the adopt suite has no time for.
var otherAdoptCases = []adoptCase{
	{
		name:     "supervisord with another program",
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
		wantOutput: []string{"prevent supervisord from restarting it"},
		after:      "supervisorctl status | awk '{ print $1, $2 }'; systemctl restart supervisor; timeout 60 sh -c 'until supervisorctl status shop | grep -q RUNNING; do sleep 1; done'; supervisorctl status | awk '{ print $1, $2 }'",
		wantAfter:  "kafka STOPPED\nshop RUNNING\nkafka STOPPED\nshop RUNNING\n",
	},
	{
		name:     "tutorial units and a generated broker ID",
		settings: "log.dirs=/srv/kafka/logs\n",
		script: tutorialUnit + `unit zookeeper zookeeper network.target
unit kafka server zookeeper.service
systemctl daemon-reload
systemctl enable --quiet --now zookeeper kafka
`,
		wantOutput: []string{"stop and disable kafka.service"},
		after:      "grep -E '^broker.id' /etc/weir/kafka/server.properties; systemctl is-enabled kafka zookeeper || true",
		wantAfter:  "broker.id=1001\nbroker.id.generation.enable=false\ndisabled\ndisabled\n",
	},
	{
		name:     "runit",
		settings: "broker.id=3\nlog.dirs=/srv/kafka/logs,\n",
		script: `apt-get install -qq -y runit runit-systemd >/dev/null 2>&1 || { apt-get update -qq && apt-get install -qq -y runit runit-systemd >/dev/null; }
mkdir -p /etc/sv/kafka /etc/sv/shop
cat >/etc/sv/kafka/run <<END
#!/bin/sh
export KAFKA_HEAP_OPTS='$KAFKA_HEAP_OPTS' KAFKA_JVM_PERFORMANCE_OPTS='$KAFKA_JVM_PERFORMANCE_OPTS'
exec chpst -u kafka /opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties >/opt/kafka/kafka.log 2>&1
END
printf '#!/bin/sh\nexec sleep infinity\n' >/etc/sv/shop/run
chmod +x /etc/sv/*/run
by_hand zookeeper zookeeper
ln -s /etc/sv/kafka /etc/sv/shop /etc/service/
systemctl restart runit
`,
		wantOutput: []string{"prevent runit from restarting it"},
		after:      "sv status /etc/sv/kafka /etc/sv/shop | cut -d: -f1; ls /etc/sv/kafka/down",
		wantAfter:  "down\nrun\n/etc/sv/kafka/down\n",
	},
	{
		name: "ineffective settings, a chroot after each host, and Debian hostnames", hosts: "kafka1",
		settings: `broker.id=1
log.dirs=/kafka-logs
listeners=PLAINTEXT://0.0.0.0:9092
advertised.listeners=PLAINTEXT://ADDRESS:9092
zookeeper.connect=kafka1:2181/kafka,ADDRESS:2181/kafka
security.inter.broker.protocol=PLAINTEXT
ssl.endpoint.identification.algorithm=
ssl.client.auth=none
sasl.enabled.mechanisms=GSSAPI
kafka.metrics.reporters=
super.users=
auto.create.topics.enable=True
log.cleanup.policy=delete, delete
`,
		script: `install -d -o kafka /kafka-logs
export KAFKA_OPTS='-Djava.net.preferIPv4Stack=true -Duser.timezone=Europe/Berlin'
by_hand zookeeper zookeeper
by_hand kafka server
`,
		wantOutput: []string{"settings that have no effect are omitted (sasl.enabled.mechanisms, ssl.client.auth, ssl.endpoint.identification.algorithm, super.users)"},
		after:      "ps -C java -o args= | grep -c -- -Duser.timezone=Europe/Berlin; grep zookeeper.connect= /etc/weir/kafka/server.properties",
		wantAfter:  "2\nzookeeper.connect=ADDRESS:2181/kafka,ADDRESS:2181/kafka\n",
	},
	{
		name:     "Confluent's package",
		settings: "broker.id=1\nlog.dirs=/srv/kafka/logs\nconfluent.support.metrics.enable=true\n",
		script: `mv /opt/kafka/libs/kafka_2.13-` + kafka.DefaultVersion + `.jar /opt/kafka/libs/kafka_2.13-7.9.2-ccs.jar
by_hand zookeeper zookeeper
by_hand kafka server
`,
		wantOutput: []string{"Confluent Platform 7.9.2 (Kafka 3.9)"},
		then:       repairsCrashLoopingBroker,
	},
	{
		name: "unit that also runs another process", kraft: true,
		settings: "log.dirs=/srv/kafka/logs\n",
		script: format + `cat >/opt/start-all.sh <<'END'
setpriv --reuid=kafka --regid=kafka --clear-groups /opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties >/opt/kafka/kafka.log 2>&1 &
sleep infinity
END
cat >/etc/systemd/system/all.service <<END
[Service]
Environment="KAFKA_HEAP_OPTS=$KAFKA_HEAP_OPTS" "KAFKA_JVM_PERFORMANCE_OPTS=$KAFKA_JVM_PERFORMANCE_OPTS"
ExecStart=/bin/sh /opt/start-all.sh
END
systemctl daemon-reload
systemctl start all
`,
		refused: []string{"stopping all.service would also stop sleep (", "run the server in a dedicated systemd unit"},
	},
}

// repairsCrashLoopingBroker gives the only broker a setting that crashes it a few seconds after each start,
// then reverts the setting while the broker is running. The fix must go through even though no broker can
// respond to the safety check.
func repairsCrashLoopingBroker(t *testing.T, p project, h existingCluster) {
	const key = "authorizer.class.name"
	p.editCluster(t, func(_, k map[string]any) { k["config"].(map[string]any)[key] = "java.lang.Object" })
	wantAll(t, p.mustOps(t, 1, "up", "--yes", "--no-verify").all(), "weir-kafka.service failed to start")
	p.editCluster(t, func(_, k map[string]any) { delete(k["config"].(map[string]any), key) })
	eventually(t, "the broker runs, until it falls again", func() bool {
		return on(t, h.machines[0], "systemctl is-active weir-kafka || true") == "active\n"
	})
	began := time.Now()
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	if took := time.Since(began); took > 4*time.Minute {
		t.Errorf("got a repair after %s, want one within 4 minutes", took)
	}
}
