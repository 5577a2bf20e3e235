package stacks

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/process"
	"weir/provision/zookeeper"
	"weir/testenv/golden"
)

// existingCluster returns a discovered cluster that uses every setting that a stack file can express.
func existingCluster() adopt.Found {
	f := adopt.Found{
		Addresses: map[string]string{"db-1": "192.168.1.1", "db-2": "192.168.1.2"},
		ZooKeeper: zookeeper.Spec{
			Members:    []zookeeper.Member{{Machine: "db-1", ID: 4, Address: "192.168.1.1"}, {Machine: "db-2", ID: 7, Address: "192.168.1.2"}},
			ClientPort: 2182, PeerPort: 2890, ElectionPort: 3888, TickTime: 3000, InitLimit: 10, SyncLimit: 2,
			Service: jvm.Service{
				Heap: "512m", Layout: layout.Layout{DataDir: "/home/fams/zk_data"},
				Config: map[string]string{"autopurge.purgeInterval": "0", "admin.enableServer": "true"},
			},
		},
		Kafka: kafka.Spec{
			Version: "3.9.2", Brokers: []kafka.Broker{{Machine: "db-1", ID: 1001, Bind: "0.0.0.0"}, {Machine: "db-2", ID: 0, Bind: "0.0.0.0"}},
			Listeners: []kafka.Listener{{Name: "PLAINTEXT", Protocol: "PLAINTEXT", Port: 9192}}, Chroot: "/kafka",
			Service: jvm.Service{
				Heap: "1g", JVMOptions: "-XX:+UseZGC", Layout: layout.Layout{DataDir: "/home/fams/kafka-logs"},
				Config: map[string]string{"log.retention.hours": "48", "zookeeper.set.acl": "it's: {odd}"},
			},
		},
		ClusterID: "iInmDtGlRV287r7LFor6mg", BehaviorChanges: []string{"kafka: JMX on port 9999 is not served"},
	}
	for i, m := range []string{"db-1", "db-2"} {
		for _, main := range []string{zookeeper.Main, kafka.Main} {
			s := adopt.Server{Machine: m, Data: "/home/fams/zk_data", Java: process.Java{
				PID: 300 + i, User: "fams", Main: main, Dir: "/home/fams/kafka", Args: []string{"config/some.properties"}, Jars: []string{"/home/fams/kafka/libs/kafka_2.13-3.9.2.jar"},
			}}
			if main == kafka.Main {
				s.PID, s.Data, s.User = 400+i, "/home/fams/kafka-logs", "\x1b[2Jroot"
			}
			if i == 1 && main == kafka.Main {
				s.Unit = "kafka.service"
			}
			f.Servers = append(f.Servers, s)
		}
	}
	return f
}

func TestAdopt_WritesNonDefaultSettings(t *testing.T) {
	d := draft.Draft{
		Machines: []config.Machine{
			{Name: "db-1", Address: "192.168.1.1", User: "fams"},
			{Name: "db-2", Address: "192.168.1.2", SSHAddress: "10.8.0.2", User: "fams"},
		},
		SSH:     config.SSH{User: "root", PrivateKeyFile: "keys/id", KnownHosts: "keys/known_hosts"},
		Adopted: &draft.Adopted{Found: existingCluster(), Archive: "https://example.org/kafka, 3.tgz", SHA256: strings.Repeat("ab", 32)},
	}
	text, err := d.YAML("prod")
	if err != nil {
		t.Fatal(err)
	}
	golden.File(t, "testdata/adopted.yaml.golden", string(text))
	d.Adopted.Kafka.Config = map[string]string{"log.retention.hours": "48"}
	if text, err = d.YAML("prod"); err != nil {
		t.Fatal(err)
	}
	c, err := app.ParseConfig(drive.Project{Root: t.TempDir()}, "prod", text)
	if err == nil {
		t.Fatal("the key is not there, and was not missed")
	}
	if only := "ssh.privateKeyFile"; !strings.Contains(err.Error(), only) || strings.Count(err.Error(), "\n") > 2 {
		t.Errorf("got %v, want no more than that the files of the test are missing", err)
	}
	if c.Kafka.Brokers["db-1"] != 1001 || c.ZooKeeper.Members["db-2"] != 7 || c.ZooKeeper.TickTime != 3000 || c.Kafka.Bind != "0.0.0.0" || !c.Kafka.Adopt {
		t.Errorf("it is read as %+v and %+v", c.ZooKeeper, c.Kafka)
	}
	connYAML, err := d.ReachYAML()
	if err != nil || strings.Contains(string(connYAML), "kafka:") || !strings.Contains(string(connYAML), "sshAddress: 10.8.0.2") {
		t.Errorf("the way to the machines is\n%s%v", connYAML, err)
	}
}

func TestShowFound_Golden(t *testing.T) {
	var out bytes.Buffer
	a := commands{&app.App{Console: app.NewConsole(strings.NewReader(""), &out, &out)}}
	a.showFound(existingCluster())
	golden.File(t, "testdata/found.txt.golden", out.String())
}

// Users must be warned so that they do not delete the cluster's data along with the old installation.
func TestDataWithin_FindsDataInOldInstallation(t *testing.T) {
	got := dataWithin(existingCluster(), []string{"/home/fams/", "/home/other"})
	if want := []string{"/home/fams/kafka-logs", "/home/fams/zk_data"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := dataWithin(existingCluster(), []string{"/home/fams/kafka"}); len(got) > 0 {
		t.Errorf("got %v, which is beside it", got)
	}
}
