package e2e

import (
	"strings"
	"testing"
)

// errata uses the article's software versions to demonstrate which of its instructions do not work as printed.
// docs/reference/article.md lists them. TestArticle_SlowOperations_Soak covers the one that takes several elections.
func (f articleCluster) errata(t *testing.T) {
	m := f.machines[0]
	bin := tools
	java := "export KAFKA_HEAP_OPTS=-Xmx128m KAFKA_JVM_PERFORMANCE_OPTS='" + quickJVM + "'\n"

	t.Run("zookeeper.contact without zookeeper.connect: the broker exits", func(t *testing.T) {
		printed := strings.ReplaceAll(on(t, m, "cat "+articleConfig+"/server.properties"), "zookeeper.connect", "zookeeper.contact")
		out := on(t, m, java+"cat >/tmp/printed.properties <<'END'\n"+printed+"END\n"+
			"timeout 60 "+bin+"kafka-server-start.sh /tmp/printed.properties 2>&1 || true; rm -f /tmp/printed.properties")
		wantAll(t, out, "Missing required property 'zookeeper.connect'")
		wantNone(t, out, "started (kafka.server.KafkaServer)")
	})

	t.Run("zookeeper.contact in the shipped file: the broker warns and uses only the local ZooKeeper", func(t *testing.T) {
		// Kafka's sample file connects to localhost. Use a different port, ID and log directory to avoid
		// clashing with the running broker.
		out := on(t, m, java+`cat >/tmp/shipped.properties <<'END'
broker.id=77
port=9977
host.name=`+m.Address+`
zookeeper.connect=localhost:2181
zookeeper.contact=`+f.addresses("192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181")+`
log.dirs=/tmp/shipped-logs
END
timeout 60 `+bin+`kafka-server-start.sh /tmp/shipped.properties >/tmp/shipped.log 2>&1 &
for i in $(seq 600); do grep -q 'started (kafka.server.KafkaServer)' /tmp/shipped.log && break; sleep 0.1; done
pid=$(pgrep -f 'kafka[.]Kafka /tmp/shipped.properties')
ss -Hntp state established '( dport = :2181 )' | grep "pid=$pid," | awk '{print $4}' | sort -u
grep -h 'zookeeper.contact' /tmp/shipped.log
kill "$pid"; wait; rm -rf /tmp/shipped*`)
		wantAll(t, out, "zookeeper.contact is not valid")
		for _, other := range f.machines[1:] {
			wantNone(t, out, other.Address+":2181\n")
		}
		if !strings.Contains(out, "127.0.0.1]:2181") && !strings.Contains(out, "127.0.0.1:2181") && !strings.Contains(out, "[::1]:2181") {
			t.Errorf("the broker is not connected to its own machine's ZooKeeper:\n%s", out)
		}
	})

	t.Run("--partition is accepted by 0.8.2.1", func(t *testing.T) {
		out := on(t, m, java+bin+"kafka-topics.sh --create --zookeeper "+m.Address+":2181 --replication-factor 3 --partition 3 --topic abbreviated 2>&1")
		wantAll(t, out, `Created topic "abbreviated"`)
	})

	t.Run("commands as printed fail", func(t *testing.T) {
		for _, printed := range []struct{ command, want string }{
			{"tar –xvf kafka_2.10-0.8.2.1", "invalid option"}, {"tar -xvf kafka_2.10-0.8.2.1", "No such file"},
			{"ps –ef", "error"}, {"cat 1 > /tmp/printed-myid", "No such file"},
			{"sh -c 'set -- --jars one.jar, two.jar; test $# = 2'", ""},
		} {
			out := on(t, m, "{ "+printed.command+"; } 2>&1 && echo it worked || true; rm -f /tmp/printed-myid")
			wantAll(t, out, printed.want)
			wantNone(t, out, "it worked")
		}
	})

	t.Run("myid outside dataDir: the member exits", func(t *testing.T) {
		out := on(t, m, java+"mkdir -p /tmp/beside/zk_data; echo 1 >/tmp/beside/myid\ncat >/tmp/beside.properties <<'END'\n"+
			f.addresses("dataDir=/tmp/beside/zk_data\nclientPort=2193\ninitLimit=5\nsyncLimit=2\nserver.1=192.168.1.1:2899:3899\nserver.2=192.168.1.2:2899:3899\n")+
			"END\ntimeout 30 "+bin+"zookeeper-server-start.sh /tmp/beside.properties 2>&1 && exit 1 || true; rm -rf /tmp/beside*")
		wantAll(t, out, "myid file is missing")
	})
}
