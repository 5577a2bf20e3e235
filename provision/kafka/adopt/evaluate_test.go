package adopt

import (
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine/process"
	"weir/provision/zookeeper"
)

// article returns the article's three-machine cluster, running a current Kafka version.
func article() []Machine {
	var machines []Machine
	for i := range 3 {
		address := fmt.Sprintf("192.168.1.%d", i+1)
		machines = append(machines, Machine{
			Name: fmt.Sprintf("db-%d", i+1), Address: address, Hostname: fmt.Sprintf("db-%d.example", i+1), Java: "/usr/lib/jvm/java-17/bin/java",
			Servers: []process.Java{
				server(300+i, zookeeper.Main, "config/zookeeper.properties", []int{2181, 3888}, zookeeperFile),
				server(400+i, kafka.Main, "config/server.properties", []int{9092}, fmt.Sprintf(serverFile, i, address)),
			},
			Data: map[string]Data{
				"/home/fams/zk_data":    {Kind: "directory", MyID: fmt.Sprint(i + 1)},
				"/home/fams/kafka-logs": {Kind: "directory", Meta: fmt.Sprintf("#Mon\nversion=0\ncluster.id=iInmDtGlRV287r7LFor6mg\nbroker.id=%d\n", i)},
			},
			Names: map[string]string{},
		})
	}
	return machines
}

const zookeeperFile = `tickTime=2000
dataDir=/home/fams/zk_data/
clientPort=2181
initLimit=5
syncLimit=2
server.1=192.168.1.1:2888:3888
server.2=192.168.1.2:2888:3888
server.3=192.168.1.3:2888:3888
`

const serverFile = `broker.id=%d
port=9092
listeners=PLAINTEXT://%s:9092
zookeeper.connect=192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181
log.dirs=/home/fams/kafka-logs
`

func server(pid int, main, file string, ports []int, config string) process.Java {
	return process.Java{
		PID: pid, Started: 4711, User: "fams", Program: "/usr/lib/jvm/java-17/bin/java", Dir: "/home/fams/kafka",
		Options: []string{"-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
			"-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15", "-Djava.awt.headless=true", "-Xlog:gc*:file=/home/fams/kafka/bin/../logs/gc.log",
			"-Dcom.sun.management.jmxremote", "-Dkafka.logs.dir=/home/fams/kafka/bin/../logs", "-Dlog4j.configuration=file:bin/../config/log4j.properties"},
		Main: main, Args: []string{file}, Ports: ports, Config: config,
		Jars: []string{"/home/fams/kafka/libs/kafka_2.13-3.9.2.jar", "/home/fams/kafka/libs/zookeeper-3.8.4.jar"},
	}
}

func TestEvaluate_KeepsHigherOpenFileLimit(t *testing.T) {
	for limits, want := range map[[3]int]int{{0, 4096, 100_000}: 0, {200_000, 524_288, 4096}: 524_288} {
		machines := article()
		for i, m := range machines {
			m.Servers[0].OpenFiles, m.Servers[1].OpenFiles = 1<<20, limits[i] // ZooKeeper's limit is irrelevant
		}
		if f, problems := Evaluate(machines); len(problems) > 0 || f.Kafka.OpenFiles != want {
			t.Errorf("limits %v: got %d, %v; want %d", limits, f.Kafka.OpenFiles, problems, want)
		}
	}
}

func TestEvaluate_ArticleCluster(t *testing.T) {
	f, problems := Evaluate(article())
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	if want := (map[string]string{"db-1": "192.168.1.1", "db-2": "192.168.1.2", "db-3": "192.168.1.3"}); !maps.Equal(f.Addresses, want) {
		t.Errorf("addresses: got %v, want %v", f.Addresses, want)
	}
	z, k := f.ZooKeeper, f.Kafka
	wantMembers := []zookeeper.Member{{Machine: "db-1", ID: 1, Address: "192.168.1.1"}, {Machine: "db-2", ID: 2, Address: "192.168.1.2"}, {Machine: "db-3", ID: 3, Address: "192.168.1.3"}}
	if !slices.Equal(z.Members, wantMembers) || z.ClientPort != 2181 || z.PeerPort != 2888 || z.ElectionPort != 3888 || z.TickTime != 2000 || z.Layout.DataDir != "/home/fams/zk_data" || z.Heap != "1g" || !z.Adopt {
		t.Errorf("the ensemble is %+v", z)
	}
	ids := []int32{}
	for _, b := range k.Brokers {
		ids = append(ids, b.ID)
		if b.Bind != "" {
			t.Errorf("%s binds to %q, want its own address", b.Machine, b.Bind)
		}
	}
	if !slices.Equal(ids, []int32{0, 1, 2}) || k.Version != "3.9.2" || k.BaseListener().Port != 9092 || k.Layout.DataDir != "/home/fams/kafka-logs" || k.Chroot != "" || k.JVMOptions != "" || !k.Adopt {
		t.Errorf("the brokers are %+v", k)
	}
	if f.ClusterID != "iInmDtGlRV287r7LFor6mg" {
		t.Errorf("the cluster is %q", f.ClusterID)
	}
	// These are left at Kafka's defaults in the files, and weir's defaults differ.
	wantKafka := map[string]string{
		"num.partitions": "1", "default.replication.factor": "1", "min.insync.replicas": "1", "auto.create.topics.enable": "true", "num.recovery.threads.per.data.dir": "1",
	}
	if !maps.Equal(k.Config, wantKafka) {
		t.Errorf("Kafka's settings: got %v, want %v", k.Config, wantKafka)
	}
	if want := (map[string]string{"autopurge.purgeInterval": "0", "admin.enableServer": "true"}); !maps.Equal(z.Config, want) {
		t.Errorf("ZooKeeper's settings: got %v, want %v", z.Config, want)
	}
	if want := []string{"server.properties: port is omitted, because this Kafka version ignores it"}; !slices.Equal(f.BehaviorChanges, want) {
		t.Errorf("different: got %q, want %q", f.BehaviorChanges, want)
	}
}

func TestEvaluate_PreservesJBOD(t *testing.T) {
	machines := article()
	replaceInConfig(machines, 0, kafka.Main, "log.dirs="+logs, "log.dirs="+logs+", /disk2/kafka")
	for i := range machines {
		machines[i].Data["/disk2/kafka"] = machines[i].Data[logs]
	}
	f, problems := Evaluate(machines)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	if got, want := f.Kafka.Layout.DataDirs(), []string{logs, "/disk2/kafka"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEvaluate_PreservesRacks(t *testing.T) {
	machines := article()
	for i, rack := range []string{"north", "south", "south"} {
		replaceInConfig(machines, i+1, kafka.Main, "log.dirs="+logs, "log.dirs="+logs+"\nbroker.rack="+rack)
	}
	f, problems := Evaluate(machines)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, b := range f.Kafka.Brokers {
		got = append(got, b.Rack)
	}
	if want := []string{"north", "south", "south"}; !slices.Equal(got, want) || f.Kafka.Config["broker.rack"] != "" {
		t.Errorf("got racks %q and settings %v, want %q and none", got, f.Kafka.Config, want)
	}
}

// replaceInConfig edits the configuration of a server on machine m (1-based), or on all machines if m is 0.
func replaceInConfig(machines []Machine, m int, main, old, new string) {
	found := false
	for i := range machines {
		for s := range machines[i].Servers {
			if j := &machines[i].Servers[s]; j.Main == main && (m == 0 || m == i+1) {
				found = found || strings.Contains(j.Config, old)
				j.Config = strings.Replace(j.Config, old, new, 1)
			}
		}
	}
	if !found {
		panic("no file holds " + old)
	}
}

func editData(machines []Machine, m int, dir string, change func(*Data)) {
	d := machines[m-1].Data[dir]
	change(&d)
	machines[m-1].Data[dir] = d
}

// each applies change to every server with the given main class.
func each(machines []Machine, main string, change func(*process.Java)) {
	for i := range machines {
		for s := range machines[i].Servers {
			if machines[i].Servers[s].Main == main {
				change(&machines[i].Servers[s])
			}
		}
	}
}

func TestEvaluate_PreservesConfigurationVariants(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(m []Machine)
		wrong  func(f Found) any
	}{
		{"custom ports and timeouts", func(m []Machine) {
			replaceInConfig(m, 0, zookeeper.Main, "clientPort=2181", "clientPort=2182")
			replaceInConfig(m, 0, zookeeper.Main, "tickTime=2000\n", "")
			replaceInConfig(m, 0, zookeeper.Main, "initLimit=5", "initLimit=10")
			for n := range 3 {
				replaceInConfig(m, 0, zookeeper.Main, fmt.Sprintf("192.168.1.%d:2888:3888", n+1), fmt.Sprintf("192.168.1.%d:2890:3890:participant", n+1))
				replaceInConfig(m, 0, kafka.Main, fmt.Sprintf("192.168.1.%d:2181", n+1), fmt.Sprintf("192.168.1.%d:2182", n+1))
			}
		}, func(f Found) any {
			z := f.ZooKeeper
			return []any{z.ClientPort != 2182, z.TickTime != 3000, z.InitLimit != 10, z.PeerPort != 2890, z.ElectionPort != 3890}
		}},
		{"chroot with a single member listed", func(m []Machine) {
			replaceInConfig(m, 0, kafka.Main, "192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181", "192.168.1.2:2181/kafka/")
		}, func(f Found) any { return []any{f.Kafka.Chroot != "/kafka"} }},
		{"each broker connects to its local member", func(m []Machine) {
			replaceInConfig(m, 0, kafka.Main, "192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181", "localhost")
		}, func(f Found) any { return []any{len(f.Kafka.ZooKeeper) != 3} }},
		{"brokers bind to all interfaces and advertise the hostname", func(m []Machine) {
			for i := range m {
				replaceInConfig(m, i+1, kafka.Main, fmt.Sprintf("PLAINTEXT://192.168.1.%d", i+1), "PLAINTEXT://")
			}
			for i := range m {
				for n := range 3 {
					m[i].Names[fmt.Sprintf("db-%d.example", n+1)] = fmt.Sprintf("192.168.1.%d", n+1)
				}
			}
		}, func(f Found) any {
			return []any{f.Kafka.Brokers[0].Bind != "0.0.0.0", f.Addresses["db-2"] != "db-2.example", f.ZooKeeper.Members[2].Address != "db-3.example"}
		}},
		{"members bind to all interfaces", func(m []Machine) {
			for n := range 3 {
				replaceInConfig(m, n+1, zookeeper.Main, fmt.Sprintf("192.168.1.%d:2888", n+1), "0.0.0.0:2888")
			}
		}, func(f Found) any { return []any{f.ZooKeeper.Members[1].Address != "192.168.1.2"} }},
		{"custom settings", func(m []Machine) {
			replaceInConfig(m, 0, kafka.Main, "broker.id", "log.retention.hours=48\nmin.insync.replicas=2\nsocket.send.buffer.bytes=102400\nbroker.id")
		}, func(f Found) any {
			_, standard := f.Kafka.Config["min.insync.replicas"]
			return []any{f.Kafka.Config["log.retention.hours"] != "48", f.Kafka.Config["socket.send.buffer.bytes"] != "102400", standard}
		}},
		{"generated broker id", func(m []Machine) {
			replaceInConfig(m, 2, kafka.Main, "broker.id=1\n", "")
			editData(m, 2, logs, func(d *Data) { d.Meta = strings.Replace(d.Meta, "broker.id=1", "broker.id=1001", 1) })
		}, func(f Found) any { return []any{f.Kafka.Brokers[1].ID != 1001} }},
		{"a single member without an id", func(m []Machine) {
			m[1].Servers, m[2].Servers = m[1].Servers[1:], m[2].Servers[1:]
			for n := range 3 {
				replaceInConfig(m, 0, zookeeper.Main, fmt.Sprintf("server.%d=192.168.1.%d:2888:3888\n", n+1, n+1), "")
			}
			replaceInConfig(m, 0, kafka.Main, "192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181", "192.168.1.1:2181")
			editData(m, 1, zk, func(d *Data) { d.MyID = "" })
		}, func(f Found) any {
			z := f.ZooKeeper.Members
			return []any{len(z) != 1 || z[0] != zookeeper.Member{Machine: "db-1", ID: 1, Address: "192.168.1.1"}}
		}},
		{"equivalent values and ineffective settings", func(m []Machine) {
			replaceInConfig(m, 1, kafka.Main, "broker.id", "num.io.threads=8\nauto.create.topics.enable=True\nlog.cleanup.policy=delete, compact\nbroker.id")
			for n := 2; n <= 3; n++ {
				replaceInConfig(m, n, kafka.Main, "broker.id", "auto.create.topics.enable=true\nlog.cleanup.policy=delete,compact\nbroker.id")
			}
			replaceInConfig(m, 0, kafka.Main, "log.dirs="+logs, "log.dirs="+logs+",\nssl.client.auth=none\nsasl.enabled.mechanisms=GSSAPI\nsuper.users=\nkafka.metrics.reporters=\nssl.endpoint.identification.algorithm=")
		}, func(f Found) any {
			return []any{
				f.Kafka.Config["log.cleanup.policy"] != "delete, compact", len(f.Kafka.Layout.MoreDataDirs) != 0, f.Kafka.Config["ssl.client.auth"] != "",
				!slices.Contains(f.BehaviorChanges, "kafka: settings that have no effect are omitted (sasl.enabled.mechanisms, ssl.client.auth, ssl.endpoint.identification.algorithm, super.users)"),
			}
		}},
		{"chroot repeated after each host is a single path", func(m []Machine) {
			replaceInConfig(m, 0, kafka.Main, "192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181", "192.168.1.1:2181/kafka,192.168.1.2:2181/kafka,192.168.1.3:2181/kafka")
		}, func(f Found) any {
			return []any{f.Kafka.Chroot != "/kafka,192.168.1.2:2181/kafka,192.168.1.3:2181/kafka", len(f.Kafka.ZooKeeper) != 3}
		}},
		{"hostnames resolve to loopback locally, as on Debian", func(m []Machine) {
			for i := range m {
				replaceInConfig(m, i+1, kafka.Main, fmt.Sprintf("PLAINTEXT://192.168.1.%d:9092", i+1), fmt.Sprintf("PLAINTEXT://0.0.0.0:9092\nadvertised.listeners=PLAINTEXT://db-%d:9092", i+1))
				replaceInConfig(m, i+1, kafka.Main, "192.168.1.1:2181,192.168.1.2:2181,192.168.1.3:2181", "db-1:2181,db-2:2181,db-3:2181")
				m[i].LocalAddresses = []string{fmt.Sprintf("192.168.1.%d", i+1), "fd00::1"}
				for n := range 3 {
					m[i].Names[fmt.Sprintf("db-%d", n+1)] = fmt.Sprintf("192.168.1.%d", n+1)
				}
				m[i].Names[fmt.Sprintf("db-%d", i+1)] = "127.0.1.1"
			}
		}, func(f Found) any {
			return []any{f.Addresses["db-1"] != "db-1", f.ZooKeeper.Config["quorumListenOnAllIPs"] != "true", f.ZooKeeper.Members[0].Address != "db-1"}
		}},
		{"Confluent packages", func(m []Machine) {
			each(m, kafka.Main, func(j *process.Java) { j.Jars = []string{"/usr/share/java/kafka/kafka_2.13-7.6.0-ccs.jar"} })
			replaceInConfig(m, 0, kafka.Main, "broker.id", "confluent.support.metrics.enable=true\nmetric.reporters=io.confluent.metrics.reporter.ConfluentMetricsReporter\nbroker.id")
		}, func(f Found) any {
			return []any{
				f.RunningVersion != "3.6", f.Kafka.Version != kafka.DefaultVersion, f.Kafka.Config["metric.reporters"] != "", f.Kafka.Config["confluent.support.metrics.enable"] != "",
				!slices.Contains(f.BehaviorChanges, "Confluent Platform 7.6.0 (Kafka 3.6) is replaced by Apache Kafka; all confluent.* settings are omitted"),
			}
		}},
		{"server run by a systemd unit", func(m []Machine) {
			m[0].Servers[1].Unit = "kafka.service"
			m[0].Starters = []Starter{{"/etc/systemd/system/kafka.service", "ExecStart=/k/bin/kafka-server-start.sh"}}
		}, func(f Found) any {
			return []any{!slices.Contains(f.Steps("db-1"), "stop and disable kafka.service, which also stops process 400 (kafka.Kafka /home/fams/kafka/config/server.properties); change the owner of /home/fams/kafka-logs from fams to weir-kafka; start weir-kafka.service")}
		}},
		{"dependent units", func(m []Machine) {
			m[0].Servers[0].Unit, m[0].Servers[0].Dependents = "zookeeper.service", []string{"kafka.service"}
			m[0].Servers[1].Unit, m[0].Servers[1].Dependents = "kafka.service", []string{"registry.service"}
		}, func(f Found) any {
			steps := f.Steps("db-1")
			return []any{
				!strings.Contains(steps[0], "stop and disable zookeeper.service, which also stops process") || !strings.Contains(steps[0], ", leaving dependent units running (kafka.service); change the owner of "),
				!slices.Contains(f.BehaviorChanges, "db-1: registry.service depends on kafka.service and may start it at the next boot; change the dependency to weir-kafka.service"),
				strings.Contains(strings.Join(f.BehaviorChanges, "\n"), "kafka.service depends on zookeeper.service"),
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := article()
			c.change(machines)
			f, problems := Evaluate(machines)
			if len(problems) > 0 {
				t.Fatal(problems.Err())
			}
			if wrong := c.wrong(f); strings.Contains(fmt.Sprint(wrong), "true") {
				t.Errorf("wrong: %v of\n%+v\n%+v\n%v\n%q", wrong, f.ZooKeeper, f.Kafka, f.Addresses, f.Steps("db-1"))
			}
		})
	}
}

func TestEvaluate_PreservesSupportedJVMOptions(t *testing.T) {
	for _, c := range []struct {
		name           string
		options        []string
		java           string
		heap, jvm      string
		wantDifference string
	}{
		{"Kafka's defaults", nil, "", "1g", "", ""},
		{"custom garbage collector", []string{"-XX:+UseZGC", "-XX:+AlwaysPreTouch"}, "", "1g", "-XX:+UseZGC -XX:+AlwaysPreTouch", ""},
		{"last heap option wins", []string{"-Xmx1536m"}, "", "1536m", "", ""},
		{"a heap in bytes", []string{"-Xmx2147483648"}, "", "2048m", "", ""},
		{"a heap in kilobytes", []string{"-Xmx524288k"}, "", "512m", "", ""},
		{"custom system properties", []string{"-Duser.timezone=Europe/Berlin", "-XX:+UseZGC", "-Djute.maxbuffer=8000000"}, "", "1g", "-XX:+UseZGC -Duser.timezone=Europe/Berlin -Djute.maxbuffer=8000000", ""},
		{"Java agent", []string{"-javaagent:/opt/jmx.jar=7071"}, "", "1g", "", "kafka: the option -javaagent:/opt/jmx.jar=7071 is omitted"},
		{"option that is invalid in a unit file", []string{`-XX:OnOutOfMemoryError=kill -9 %p`}, "", "1g", "", "kafka: the option -XX:OnOutOfMemoryError=kill -9 %p is omitted"},
		{"JMX", []string{"-Dcom.sun.management.jmxremote.port=9999"}, "", "1g", "", "kafka: remote JMX on port 9999 will no longer be available"},
		{"different Java installation", []string{"-XX:+UseZGC"}, "/opt/jdk8/bin/java", "1g", "", "kafka on db-1 runs with /usr/lib/jvm/java-17/bin/java, but the new service will use /opt/jdk8/bin/java; JVM options are omitted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := article()
			for i := range machines {
				if c.java != "" {
					machines[i].Java = c.java
				}
				machines[i].Servers[1].Options = append(machines[i].Servers[1].Options, c.options...)
			}
			f, problems := Evaluate(machines)
			if len(problems) > 0 {
				t.Fatal(problems.Err())
			}
			if f.Kafka.Heap != c.heap || f.Kafka.JVMOptions != c.jvm {
				t.Errorf("got heap %q and options %q, want %q and %q", f.Kafka.Heap, f.Kafka.JVMOptions, c.heap, c.jvm)
			}
			if c.wantDifference != "" && !slices.Contains(f.BehaviorChanges, c.wantDifference) {
				t.Errorf("different: got %q, want %q among them", f.BehaviorChanges, c.wantDifference)
			}
		})
	}
	machines := article()
	machines[1].Servers[0].Options = []string{"-Xmx512m"}
	if f, problems := Evaluate(machines); len(problems) > 0 || f.ZooKeeper.Heap != "512m" || !slices.Contains(f.BehaviorChanges, "zookeeper: the heap size will be 512m on every machine (currently up to 1g)") {
		t.Errorf("heaps that differ: got %q, %v, %q", f.ZooKeeper.Heap, problems, f.BehaviorChanges)
	}
}

func TestEvaluate_SettingsRoundTrip(t *testing.T) {
	f, _ := Evaluate(article())
	states, err := kafka.States(f.Kafka)
	if err != nil {
		t.Fatal(err)
	}
	own := contents(states, path.Base(f.Kafka.ConfigFile()))
	for key, value := range f.Kafka.Config {
		if own[key] != value {
			t.Errorf("%s=%s is written as %q", key, value, own[key])
		}
	}
	again, _ := Evaluate(article())
	if !reflect.DeepEqual(f, again) {
		t.Error("the same machines gave two clusters")
	}
}
