//go:build soak

package e2e

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"weir/provision/remote/address"
	"weir/testenv"
)

// droppedTimeout is how long a connection attempt has no response before it counts as dropped. The kernel accepts a
// connection without waiting for the server, so a busy host does not delay it.
const droppedTimeout = 2 * time.Second

// wantAccepts checks whether each of the ports accepts a connection from this host.
func wantAccepts(t *testing.T, want bool, host string, ports ...int) {
	t.Helper()
	for _, port := range ports {
		dialer := net.Dialer{Timeout: droppedTimeout}
		conn, err := dialer.DialContext(t.Context(), "tcp", address.WithPort(host, port))
		if err == nil {
			conn.Close()
		}
		if (err == nil) != want {
			t.Errorf("%s: got the error %v, want a connection: %t", address.WithPort(host, port), err, want)
		}
	}
}

// recoverFile recovers the stack from the machines in another project, and returns the output and the stack file.
func recoverFile(t *testing.T, machines ...testenv.Machine) string {
	t.Helper()
	p := newProject(t, "anew")
	r := p.mustOps(t, 0, append([]string{"stack", "recover", "anew"}, authorizeNewKey(t, machines)...)...)
	return r.all() + p.file(t)
}

const ensembleAddressFile = `config:
  weir:cluster:
    machines:
      - {name: bound-1, address: 172.30.164.11, container: true}
      - {name: bound-2, address: 172.30.164.12, container: true}
      - {name: bound-3, address: 172.30.164.13, container: true}
    containers: {subnet: 172.30.164.0/24}
    zookeeper: {heap: 128m, config: {snapCount: 300}, jvmOptions: "` + quickJVM + `"}
    kafka:
      brokers: {bound-1: 0}
      heap: 320m
      jvmOptions: "` + quickJVM + `"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
    topics: [{name: orders}]
`

// The last release lets ZooKeeper listen on all interfaces. The next update limits it without a broker restart.
func TestEnsemble_ListensOnlyOnMachineAddress_Soak(t *testing.T) {
	const own, second, zooKeeper, kafka = "172.30.164.11", "172.30.164.21", "weir-zookeeper", "weir-kafka"
	p := newProject(t, "e2e-bound").withContainers(t, "bound-", 3)
	tool := func(name string) string {
		return "/opt/weir/kafka/current/bin/" + name + " --bootstrap-server " + own + ":9092 --topic orders"
	}

	step(t, "the last release listens on a second address", func(t *testing.T) {
		p.usePrograms(t, releasedPrograms(t))
		p.apply(t, 0, ensembleAddressFile)
		p.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
		on(t, p.machine(1), "ip address add "+second+"/24 dev eth0\nseq 1000 | "+tool("kafka-console-producer.sh"))
		wantAccepts(t, true, second, 2181)
		wantAccepts(t, false, second, 9092)
	})
	brokers, members := p.mainPIDs(t, kafka), p.mainPIDs(t, zooKeeper)

	step(t, "commands work before the update", func(t *testing.T) {
		p.mustOps(t, 0, "status")
		p.mustOps(t, 0, "verify", "--skip", "console")
		wantAll(t, recoverFile(t, p.machines...), "ZooKeeper listens on all interfaces")
	})

	step(t, "the update restarts only the members", func(t *testing.T) {
		p.mustOps(t, 0, "up", "--yes", "--no-verify")
		if got := p.mainPIDs(t, kafka); !slices.Equal(got, brokers) {
			t.Errorf("got the broker PIDs %v, want %v", got, brokers)
		}
		for i, pid := range p.mainPIDs(t, zooKeeper) {
			if pid == members[i] {
				t.Errorf("member %d: got the PID %s, want a new one", i+1, pid)
			}
		}
	})

	step(t, "every port is on the machine's address", func(t *testing.T) {
		wantAccepts(t, false, second, 2181, 2888, 3888)
		for i, m := range p.machines {
			sockets := on(t, m, `ss -Hltne | grep " uid:$(id -u weir-zookeeper) " | awk '{print $4}'`)
			wantAll(t, sockets, ":2181", ":3888")
			for socket := range strings.FieldsSeq(sockets) {
				if want := fmt.Sprintf("172.30.164.1%d", i+1); !strings.Contains(socket, want) {
					t.Errorf("%s: got the socket %s, want only %s", m.Name, socket, want)
				}
			}
		}
		records := on(t, p.machine(1), tool("kafka-console-consumer.sh")+" --from-beginning --max-messages 1000 2>&1")
		wantAll(t, records, "Processed a total of 1000 messages")
		p.mustOps(t, 0, "verify", "--skip", "console")
		wantNone(t, recoverFile(t, p.machines...), "clientPortAddress", "ZooKeeper listens on all interfaces")
	})

	step(t, "the manual's commands write a snapshot", func(t *testing.T) {
		const newest = "ls -t /var/lib/weir/zookeeper/version-2/snapshot.* | head -n 1"
		before := on(t, p.machine(1), newest)
		// The stack file has a low snapCount.
		commands := fromManual(t, "### Write a ZooKeeper snapshot")[0]
		on(t, p.machine(1), rewritten(t, commands, "head -n 51000", "head -n 100"))
		if got := on(t, p.machine(1), newest); got == before {
			t.Errorf("got the snapshot %s, want a newer one", got)
		}
	})
}

// serveName responds to every DNS query for an IPv4 address with the current value of ip, until the test ends. It
// returns its UDP port.
func serveName(t *testing.T, host string, ip *atomic.Pointer[netip.Addr]) int {
	t.Helper()
	conn, err := net.ListenPacket("udp", address.WithPort(host, 0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go func() {
		const header, typeA = 12, 1 // RFC 1035, section 4.1
		for {
			query := make([]byte, 512)
			_, client, err := conn.ReadFrom(query)
			if err != nil {
				return
			}
			typeAt := header + slices.Index(query[header:], 0) + 1
			response := slices.Concat(query[:2], []byte{0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[header:typeAt+4])
			if binary.BigEndian.Uint16(query[typeAt:]) == typeA {
				response[7] = 1 // one answer, for the name in the question, with a TTL of 0
				response = append(response, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4)
				response = append(response, ip.Load().AsSlice()...)
			}
			_, _ = conn.WriteTo(response, client) // the client retries
		}
	}()
	return conn.LocalAddr().(*net.UDPAddr).Port
}

// This host stands in for an outsider and for the workstation. The first machine has Prometheus, and the second the
// broker. The Alertmanager is on a machine outside the cluster.
func TestMonitoring_SecuredClusterAcceptsOnlyItsMachines_Soak(t *testing.T) {
	s := newSSHStack(t, "filtered", 1, 2)
	receiver := newAlertReceiver(t, tempMachine(t, 3))
	home, broker, thisHost := s.machines[0], s.machines[1], bareAddress(t, 1)
	sections := func(alertmanager, more string) string {
		return fmt.Sprintf(`kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, brokers: {%s: 0}, heap: 320m,
  jvmOptions: %q, config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}}
topics: [{name: payroll-acme}]
monitoring: {interval: 2s, watchdog: true, alertmanager: %q, %s}
`, broker.Name, quickJVM, alertmanager, more)
	}
	// A restart of Prometheus sends the watchdog immediately, and a restart of Alertmanager discards the earlier one.
	wantNotified := func(t *testing.T) {
		on(t, receiver.Machine, "systemctl restart alertmanager")
		receiver.forget()
		on(t, home, "systemctl restart weir-prometheus")
		receiver.await(t, "", "Watchdog")
	}

	// The exporter names a topic only while it is written to.
	awaitTopic := func(t *testing.T, metrics func() string) {
		eventually(t, "the topic in the metrics", func() bool {
			producer := s.command(t.Context(), "console", "producer", "payroll-acme")
			producer.Stdin = strings.NewReader(strings.Repeat("record\n", 100))
			if out, err := producer.CombinedOutput(); err != nil {
				t.Fatalf("produce: %v\n%s", err, out)
			}
			return strings.Contains(metrics(), "payroll-acme")
		})
	}

	step(t, "the last release names topics to anyone", func(t *testing.T) {
		s.usePrograms(t, releasedPrograms(t))
		s.up(t, 0, sections(receiver.address(), ""))
		s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
		awaitTopic(t, func() string { return fetchPage(t, "http://"+home.Address+":9393/metrics") })
		s.awaitOps(t, 0, "0 firing: http://", "status")
	})

	step(t, "the update closes the ports without a broker restart", func(t *testing.T) {
		before := s.mainPIDs(t, "weir-kafka")
		s.up(t, 0, sections(receiver.address(), ""))
		if got := s.mainPIDs(t, "weir-kafka"); !slices.Equal(got, before) {
			t.Errorf("got the broker PIDs %v, want %v", got, before)
		}
		awaitTopic(t, func() string { return on(t, broker, curl(home.Address+":9393")) })
		wantAccepts(t, false, home.Address, 9090, 9390, 9393)
		wantAccepts(t, false, broker.Address, 9390)
		wantAccepts(t, true, broker.Address, 9094, 9391)
		wantNotified(t)
	})

	step(t, "commands and the dashboard work from the workstation", func(t *testing.T) {
		s.awaitOps(t, 0, "0 firing: bin/ops open", "status")
		s.mustOps(t, 0, "verify", "--skip", "console")
		url := s.open(t, "monitoring")
		wantAll(t, fetchPage(t, url), "Kafka cluster "+s.stack)
		query := strings.Replace(url, "consoles/weir.html", "api/v1/query?query=sum(up)", 1)
		eventually(t, "scrapes of all four targets", func() bool { return strings.Contains(fetchPage(t, query), `,"4"]`) })
	})

	step(t, "allow admits this host", func(t *testing.T) {
		s.up(t, 0, sections(receiver.address(), "allow: ["+thisHost+"]"))
		s.awaitOps(t, 0, "0 firing: http://", "status")
		wantAccepts(t, true, home.Address, 9090, 9390, 9393)
		wantAll(t, recoverFile(t, s.machines...), "allow:", thisHost)
	})

	step(t, "alerts follow the Alertmanager's name in DNS", func(t *testing.T) {
		var ip atomic.Pointer[netip.Addr]
		ip.Store(new(netip.MustParseAddr(bareAddress(t, 99)))) // no machine has it
		port := serveName(t, thisHost, &ip)
		on(t, home, fmt.Sprintf("echo nameserver %[1]s >/etc/resolv.conf\n"+
			"iptables -w -t nat -A OUTPUT -p udp -d %[1]s --dport 53 -j DNAT --to %[1]s:%[2]d", thisHost, port))
		s.up(t, 0, sections("alerts.example.org:9193", ""))
		ip.Store(new(netip.MustParseAddr(receiver.Address)))
		wantNotified(t)
		s.mustOps(t, 0, "drift")
	})
}

// The machines have names in /etc/hosts, which this host cannot resolve.
func TestHDFS_FiltersMachinesWithNames_Soak(t *testing.T) {
	s := newSSHStack(t, "named", 1, 2)
	file := s.stackFile(t, "hdfs: {}\n")
	var hosts string
	for i, m := range s.machines {
		name := "hdfs-" + strconv.Itoa(i+1) + ".example.org"
		hosts += "echo " + m.Address + " " + name + " >>/etc/hosts\n"
		file = rewritten(t, file, "- address: "+m.Address, "- sshAddress: "+m.Address+"\n              address: "+name)
	}
	for _, m := range s.machines {
		on(t, m, hosts)
	}
	first := s.machines[0]
	const hdfs = "HADOOP_USER_NAME=weir-hdfs /opt/weir/hdfs/current/bin/hdfs dfs "
	wantFiltered := func(t *testing.T) {
		s.awaitOps(t, 0, "2 of 2 DataNodes live", "verify", "--only", "hdfs")
		wantAccepts(t, false, first.Address, 8020, 9870, 9866)
		wantAll(t, on(t, s.machines[1], hdfs+"-cat /kept"), "1000")
	}

	step(t, "the last release accepts any host", func(t *testing.T) {
		s.usePrograms(t, releasedPrograms(t))
		s.apply(t, 0, file)
		s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
		on(t, first, "seq 1000 | "+hdfs+"-put - /kept")
		wantAccepts(t, true, first.Address, 8020, 9870, 9866)
	})
	step(t, "the update adds the filter", func(t *testing.T) {
		s.mustOps(t, 0, "up", "--yes", "--no-verify")
		wantFiltered(t)
		s.mustOps(t, 0, "drift")
	})
	step(t, "a failed lookup keeps the addresses", func(t *testing.T) {
		script := "/etc/weir/resolve-hdfs/resolve.sh once system-weir_hdfs.slice hdfs-1.example.org hdfs-2.example.org"
		on(t, first, "cp /etc/hosts /root/hosts; grep -v hdfs-2 /root/hosts >/etc/hosts\n"+
			"nsenter --mount --target $(systemctl show -P MainPID weir-resolve-hdfs) sh "+script+"\n"+
			"cat /root/hosts >/etc/hosts")
		wantAll(t, on(t, first, "systemctl show -P IPAddressAllow system-weir_hdfs.slice"), s.machines[1].Address)
	})
	step(t, "the filter returns after the runtime state is lost", func(t *testing.T) {
		on(t, first, "systemctl stop 'weir-*' system-weir_hdfs.slice\nrm -r /run/systemd/system.control\n"+
			"systemctl daemon-reload\nsystemctl start weir-hdfs-namenode weir-hdfs-datanode")
		wantFiltered(t)
	})
}
