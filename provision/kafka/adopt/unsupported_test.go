package adopt

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine/process"
	"weir/provision/zookeeper"
)

const zk, logs = "/home/fams/zk_data", "/home/fams/kafka-logs"

func TestEvaluate_UnsupportedClustersAreNotTakenOver(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(m []Machine) []Machine
		wantErr string
	}{
		{"no ZooKeeper", func(m []Machine) []Machine {
			for i := range m {
				m[i].Servers = m[i].Servers[1:]
			}
			return m
		}, "zookeeper: not running on any of db-1, db-2, db-3"},
		{"no broker", func(m []Machine) []Machine {
			for i := range m {
				m[i].Servers = m[i].Servers[:1]
			}
			return m
		}, "kafka: no broker is running on any of db-1, db-2, db-3"},
		{"broker unit bound to the ZooKeeper unit", func(m []Machine) []Machine {
			m[1].Servers[0].Unit, m[1].Servers[0].Bound = "zookeeper.service", []string{"kafka.service"}
			return m
		}, "db-2: kafka.service would be stopped along with zookeeper.service because of BindsTo=; replace BindsTo=zookeeper.service with Requires=zookeeper.service in kafka.service and run systemctl daemon-reload, then retry"},
		{"mixed versions", func(m []Machine) []Machine {
			m[1].Servers[1].Jars = []string{"/k/libs/kafka_2.13-3.6.1.jar"}
			return m
		}, `kafka version: differs between machines ("3.9.2" on db-1, "3.6.1" on db-2, "3.9.2" on db-3)`},
		{"unsupported version", func(m []Machine) []Machine {
			each(m, kafka.Main, func(j *process.Java) { j.Jars = []string{"/k/libs/kafka_2.13-2.0.0.jar"} })
			return m
		}, "kafka version: 2.0.0 cannot be adopted; supported versions in ZooKeeper mode are 2.8 to 3.9.x"},
		{"version without health checks", func(m []Machine) []Machine {
			each(m, kafka.Main, func(j *process.Java) { j.Jars = []string{"/k/libs/kafka_2.10-0.8.2.1.jar"} })
			return m
		}, "kafka version: 0.8.2.1 cannot report whether a broker is safe to stop"},
		{"no versioned jar", func(m []Machine) []Machine {
			each(m, kafka.Main, func(j *process.Java) { j.Jars = nil })
			return m
		}, "has no versioned Kafka jar open"},
		{"ZooKeeper differs from the bundled version", func(m []Machine) []Machine {
			m[2].Servers[0].Jars = []string{"/zk/lib/zookeeper-3.5.9.jar"}
			return m
		}, "db-3: ZooKeeper is version 3.5.9, but Kafka 3.9.2 bundles 3.8.4"},
		{"migration to KRaft in progress", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "broker.id", "process.roles=broker\nzookeeper.metadata.migration.enable=true\nbroker.id")
			return m
		}, "db-1: /home/fams/kafka/config/server.properties sets zookeeper.metadata.migration.enable, so a migration from ZooKeeper to KRaft is in progress"},
		{"TLS", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "listeners=PLAINTEXT:", "ssl.keystore.location=/x\nlisteners=SSL:")
			return m
		}, "listener SSL (protocol "},
		{"an authorizer", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "broker.id", "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:admin\nbroker.id")
			return m
		}, "kafka super.users: this setting ("},
		{"Confluent Server", func(m []Machine) []Machine {
			m[0].Servers[1].Jars = []string{"/usr/share/java/kafka/kafka_2.13-7.6.0-ce.jar"}
			return m
		}, "Confluent Server 7.6.0 uses records and settings that Apache Kafka does not support"},
		{"unit also runs another program", func(m []Machine) []Machine {
			m[0].Servers[1].Unit, m[0].Servers[1].OtherProcesses = "all.service", []string{"shop (12)"}
			return m
		}, "db-1: stopping all.service would also stop shop (12), running in the same unit; run the server in a dedicated systemd unit, then retry"},
		{"data in /tmp", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "log.dirs="+logs, "log.dirs=/tmp/kafka-logs")
			for i := range m {
				m[i].Data["/tmp/kafka-logs"] = m[i].Data[logs]
			}
			return m
		}, "log.dirs refers to /tmp/kafka-logs, but /tmp and /var/tmp are hidden from services"},
		{"broker id does not match the data", func(m []Machine) []Machine {
			replaceInConfig(m, 2, kafka.Main, "broker.id=1", "broker.id=7")
			return m
		}, "db-2: broker.id is 7 in /home/fams/kafka/config/server.properties but 1 in /home/fams/kafka-logs/meta.properties"},
		{"data without an id", func(m []Machine) []Machine {
			editData(m, 2, logs, func(d *Data) { d.Meta = "version=0\n" })
			return m
		}, "db-2: cannot identify the broker that owns the data: /home/fams/kafka-logs/meta.properties has no valid broker.id"},
		{"duplicate broker id", func(m []Machine) []Machine {
			editData(m, 2, logs, func(d *Data) { d.Meta = strings.Replace(d.Meta, "broker.id=1", "broker.id=0", 1) })
			replaceInConfig(m, 2, kafka.Main, "broker.id=1", "broker.id=0")
			return m
		}, "db-2: broker.id 0 is also used on db-1"},
		{"brokers of two clusters", func(m []Machine) []Machine {
			editData(m, 3, logs, func(d *Data) { d.Meta = strings.Replace(d.Meta, "iInm", "other", 1) })
			return m
		}, "kafka cluster.id: differs between machines ("},
		{"myid not in the server list", func(m []Machine) []Machine {
			editData(m, 1, zk, func(d *Data) { d.MyID = "9" })
			return m
		}, "db-1: /home/fams/zk_data/myid is 9, but /home/fams/kafka/config/zookeeper.properties has no server.9"},
		{"no myid", func(m []Machine) []Machine {
			editData(m, 1, zk, func(d *Data) { d.MyID = "" })
			return m
		}, "db-1: /home/fams/zk_data/myid does not exist"},
		{"duplicate myid", func(m []Machine) []Machine {
			editData(m, 2, zk, func(d *Data) { d.MyID = "1" })
			return m
		}, "db-2: myid 1 is also used on db-1"},
		{"member machine not specified", func(m []Machine) []Machine { return m[:2] },
			"db-1: server.3 is 192.168.1.3, but none of the specified machines has that myid"},
		{"typo from the article: member 2 has the address of member 3", func(m []Machine) []Machine {
			replaceInConfig(m, 1, zookeeper.Main, "server.2=192.168.1.2", "server.2=192.168.1.3")
			return m
		}, "db-1: server.2 is 192.168.1.3 on this machine but a different host on db-2"},
		{"incomplete server list", func(m []Machine) []Machine {
			replaceInConfig(m, 1, zookeeper.Main, "server.3=192.168.1.3:2888:3888\n", "")
			return m
		}, "db-1: the server list in /home/fams/kafka/config/zookeeper.properties has size 2, but 3 members are running"},
		{"three standalone servers", func(m []Machine) []Machine {
			for n := range 3 {
				replaceInConfig(m, 0, zookeeper.Main, fmt.Sprintf("server.%d=192.168.1.%d:2888:3888\n", n+1, n+1), "")
			}
			return m
		}, "has no server.1"},
		{"an observer", func(m []Machine) []Machine {
			replaceInConfig(m, 0, zookeeper.Main, "192.168.1.3:2888:3888", "192.168.1.3:2888:3888:observer")
			return m
		}, "server.3 is an observer"},
		{"malformed server entry", func(m []Machine) []Machine {
			replaceInConfig(m, 1, zookeeper.Main, "server.3=192.168.1.3:2888:3888", "server.3=192.168.1.3")
			return m
		}, "db-1: invalid setting server.3=192.168.1.3: expected HOST:PORT:PORT"},
		{"separate transaction log directory", func(m []Machine) []Machine {
			replaceInConfig(m, 0, zookeeper.Main, "clientPort", "dataLogDir=/fast\nclientPort")
			return m
		}, "zookeeper dataLogDir: this setting ("},
		{"a setting that must not differ between machines", func(m []Machine) []Machine {
			replaceInConfig(m, 2, kafka.Main, "broker.id", "min.insync.replicas=2\nbroker.id")
			return m
		}, `kafka min.insync.replicas: differs between machines ("1" on db-1, "2" on db-2, "1" on db-3)`},
		{"one of several data directories is missing", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "log.dirs=/home/fams/kafka-logs", "log.dirs=/a,/b")
			return m
		}, "db-1: log.dirs refers to /b, which does not exist"},
		{"log.dirs unset, which defaults to /tmp", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "log.dirs=/home/fams/kafka-logs\n", "")
			return m
		}, "db-1: /home/fams/kafka/config/server.properties does not set log.dirs"},
		{"data directory is a symlink", func(m []Machine) []Machine {
			editData(m, 1, zk, func(d *Data) { d.Kind = "symbolic link" })
			return m
		}, "db-1: dataDir refers to /home/fams/zk_data, which is a symbolic link"},
		{"data directory is a home directory", func(m []Machine) []Machine {
			editData(m, 1, zk, func(d *Data) { d.Home = true })
			return m
		}, "refers to the home directory /home/fams/zk_data"},
		{"inaccessible parent directory", func(m []Machine) []Machine {
			editData(m, 1, zk, func(d *Data) { d.InaccessibleAncestor = "/srv/fams" })
			return m
		}, "db-1: dataDir refers to /home/fams/zk_data, but the service user would be unable to access /srv/fams; run chmod o+x /srv/fams"},
		{"several listeners", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "192.168.1.1:9092\n", "192.168.1.1:9092,OUT://:9093\n")
			return m
		}, "db-1: multiple listeners (PLAINTEXT://192.168.1.1:9092,OUT://:9093) are not supported"},
		{"unsupported listener protocol", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "PLAINTEXT://", "SSL://")
			return m
		}, "db-1: listener SSL (protocol SSL:SSL) is not supported"},
		{"unsupported listener name", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "PLAINTEXT://", "listener.security.protocol.map=INSIDE:PLAINTEXT\nlisteners=INSIDE://")
			replaceInConfig(m, 1, kafka.Main, "listeners=listener", "listener")
			return m
		}, "db-1: listener INSIDE (protocol INSIDE:PLAINTEXT) is not supported"},
		{"different advertised port", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "broker.id", "advertised.listeners=PLAINTEXT://192.168.1.1:19092\nbroker.id")
			return m
		}, "db-1: the broker listens on port 9092 but advertises port 19092"},
		{"different advertised address", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "broker.id", "advertised.listeners=PLAINTEXT://db-1.example:9092\nbroker.id")
			return m
		}, "db-1: the broker listens on 192.168.1.1 but advertises a different address, db-1.example"},
		{"file modified after startup", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "192.168.1.1:9092\n", "192.168.1.1:9192\n")
			return m
		}, "db-1: /home/fams/kafka/config/server.properties specifies port 9192, but process 400"},
		{"typo from the article: unknown ZooKeeper address", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "192.168.1.3:2181", "192.168.0.12:2181")
			return m
		}, "db-1: zookeeper.connect lists 192.168.0.12:2181"},
		{"zookeeper.connect unset", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "zookeeper.connect", "zookeeper.contact")
			return m
		}, "db-1: /home/fams/kafka/config/server.properties does not set zookeeper.connect"},
		{"different chroots", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "192.168.1.3:2181", "192.168.1.3:2181/kafka")
			return m
		}, "kafka ZooKeeper chroot: differs between machines (\"/kafka\" on db-1"},
		{"ZooKeeper and the broker use different addresses", func(m []Machine) []Machine {
			for i := range m {
				replaceInConfig(m, i+1, kafka.Main, fmt.Sprintf("PLAINTEXT://192.168.1.%d", i+1), fmt.Sprintf("PLAINTEXT://10.0.0.%d", i+1))
			}
			return m
		}, "db-1: ZooKeeper uses the address 192.168.1.1 but the broker advertises 10.0.0.1"},
		{"two brokers on a machine", func(m []Machine) []Machine {
			m[0].Servers = append(m[0].Servers, server(500, kafka.Main, "config/server-1.properties", []int{9093}, fmt.Sprintf(serverFile, 3, "192.168.1.1")))
			return m
		}, "db-1: process 500 (kafka.Kafka /home/fams/kafka/config/server-1.properties) runs alongside process 400"},
		{"unreadable file", func(m []Machine) []Machine {
			m[0].Servers[0].Config = ""
			return m
		}, `cannot read the configuration file "/home/fams/kafka/config/zookeeper.properties"`},
		{"invalid properties file", func(m []Machine) []Machine {
			m[0].Servers[0].Config = `a=\uzzzz`
			return m
		}, "line 1"},
		{"a server in a container", func(m []Machine) []Machine {
			m[0].Servers[0].InContainer = true
			return m
		}, "runs in a container with a separate file system"},
		{"systemd user unit", func(m []Machine) []Machine {
			m[0].Servers[0].Unit, m[0].Servers[0].UsersUnit = "zk.service", true
			return m
		}, "is managed by the systemd user instance of fams"},
		{"one unit for both servers", func(m []Machine) []Machine {
			m[0].Servers[0].Unit, m[0].Servers[1].Unit = "all.service", "all.service"
			return m
		}, "db-1: all.service runs two servers"},
		{"boot script restarts the server", func(m []Machine) []Machine {
			m[0].Starters = []Starter{{"/etc/rc.local", "su fams -c kafka-server-start.sh"}}
			return m
		}, "db-1: /etc/rc.local would restart the old server"},
		{"enabled unit that is not running the server", func(m []Machine) []Machine {
			m[0].Starters = []Starter{{"/etc/systemd/system/kafka.service", "ExecStart=/k/bin/kafka-server-start.sh"}}
			return m
		}, "db-1: /etc/systemd/system/kafka.service would restart the old server"},
		{"machine already managed by weir", func(m []Machine) []Machine {
			m[0].Owner = "prod"
			return m
		}, `db-1: already belongs to cluster "prod"`},
		{"system property that cannot be preserved", func(m []Machine) []Machine {
			m[0].Servers[0].Options = append(m[0].Servers[0].Options, "-Djava.security.auth.login.config=/etc/jaas.conf")
			return m
		}, "db-1: process 300"},
		{"different JVM options", func(m []Machine) []Machine {
			m[0].Servers[0].Options = append(m[0].Servers[0].Options, "-XX:+AlwaysPreTouch")
			return m
		}, "zookeeper JVM options: differs between machines ("},
		{"non-numeric limit", func(m []Machine) []Machine {
			replaceInConfig(m, 0, zookeeper.Main, "syncLimit=2", "syncLimit=two")
			return m
		}, `zookeeper syncLimit: must be a positive integer, got "two"`},
		{"invalid data directory path", func(m []Machine) []Machine {
			replaceInConfig(m, 0, kafka.Main, "log.dirs=/home/fams/kafka-logs", "log.dirs=/home/fams/kafka logs")
			for i := range m {
				m[i].Data["/home/fams/kafka logs"] = m[i].Data[logs]
			}
			return m
		}, "invalid path \"/home/fams/kafka logs\""},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, problems := Evaluate(c.change(article()))
			if err := problems.Err(); err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("got %v, want a problem that says\n%s", err, c.wantErr)
			}
		})
	}
}

func TestEvaluate_ReportsAllProblems(t *testing.T) {
	m := article()
	m[0].Starters = []Starter{{"/etc/rc.local", "su fams -c kafka-server-start.sh"}, {"/etc/rc.local", "su fams -c zookeeper-server-start.sh"}}
	replaceInConfig(m, 1, kafka.Main, "broker.id", "num.partitions=16\nbroker.id")
	replaceInConfig(m, 2, zookeeper.Main, "syncLimit=2", "syncLimit=two")
	_, problems := Evaluate(m)
	for _, want := range []string{"c kafka-server-start.sh", "c zookeeper-server-start.sh", "kafka num.partitions: differs between machines (", "zookeeper syncLimit: differs between machines ("} {
		if !strings.Contains(problems.Err().Error(), want) {
			t.Errorf("got %v, want one that says %q too", problems.Err(), want)
		}
	}
}

func TestEvaluate_ReportsMismatchedListeners(t *testing.T) {
	m := article()
	replaceInConfig(m, 0, kafka.Main, "listeners=PLAINTEXT://192.168.1.1:9092", "listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://192.168.1.1:9092")
	_, problems := Evaluate(m)
	want := `kafka listeners: some brokers bind to all interfaces and others to a single address ("PLAINTEXT://:9092" on db-1, "PLAINTEXT://192.168.1.2:9092" on db-2, "PLAINTEXT://192.168.1.3:9092" on db-3)`
	if err := problems.Err(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want\n%s", err, want)
	}
}
