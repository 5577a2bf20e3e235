package observe

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/inventory"
	"weir/provision/reply"
)

// localProbe returns a probe for temporary directories, so that it works on any host.
func localProbe(t *testing.T) Probe {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "a dir")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"myid": "2\n", "meta.properties": "#comment\ncluster.id=abc_-9\nbroker.id=1\nversion=0\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Probe{
		machine: "node1", Disks: []dataDir{{dir, -1}, {"/nowhere", -1}},
		myid: filepath.Join(dir, "myid"), meta: filepath.Join(dir, "meta.properties"),
	}
}

func TestScript_RunsOnLocalHost(t *testing.T) {
	q := localProbe(t)
	h := reply.Recorder{Sent: time.Now()}
	text, err := exec.Command("sh", "-c", q.Script()).Output()
	if err != nil {
		t.Fatal(err)
	}
	out := string(text)
	for line := range strings.Lines(out) {
		h.Line(strings.TrimSuffix(line, "\n"))
	}
	s, err := Parse(&h, q)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if s.MyID != "2" || s.ClusterID != "abc_-9" || s.BrokerID != "1" {
		t.Errorf("got myid %q, cluster %q, broker %q", s.MyID, s.ClusterID, s.BrokerID)
	}
	if len(s.Disks) != 1 || s.Disks[0].Total == 0 || !s.Disks[0].Writable || s.Disks[0].Mode != 0o755 {
		t.Errorf("got %+v, want the one directory that is there", s.Disks)
	}
	if !s.Clock.Known || s.Clock.Middle().Abs() > time.Minute || s.Files == 0 || s.Maps == 0 {
		t.Errorf("got clock %+v, files %d, maps %d", s.Clock, s.Files, s.Maps)
	}
}

const sampleOutput = `clock	1700000000.500000000
uptime	100.50
most	1048576	524288	65530
listens	2384
listens	zz
unit	Id=weir-zookeeper.service
unit	LoadState=loaded
unit	ActiveState=active
unit	SubState=running
unit	Result=success
unit	UnitFileState=enabled
unit	MainPID=101
unit	NRestarts=0
unit	
unit	Id=weir-kafka.service
unit	LoadState=loaded
unit	ActiveState=activating
unit	SubState=auto-restart
unit	Result=exit-code
unit	UnitFileState=enabled
unit	MainPID=0
unit	NRestarts=7
unit	ActiveEnterTimestampMonotonic=98500000
unit	
unit	Id=weir-producer.service
unit	LoadState=loaded
unit	ActiveState=active
unit	SubState=running
unit	UnitFileState=disabled
unit	MainPID=103
unit	NRestarts=0
unit	
process	101	S	996	16384	80	200	
process	103	T	0	unlimited	9	20	
disk	0	4096	1000	500	64	32	996	755	rw
disk	9	4096	1000	500	64	32	0	755	rw
disk	1	4096	1000	2000	64	32	0	755	rw
myid	1
meta	cluster.id	Abc
meta	broker.id	0
end
`

var cluster = inventory.Cluster{
	Machines:  []inventory.Machine{{Name: "node1"}},
	ZooKeeper: &inventory.ZooKeeper{Members: map[string]int{"node1": 1}, Unit: "weir-zookeeper.service", DataDir: "/home/fams/zk_data/"},
	Kafka:     &inventory.Kafka{Brokers: map[string]int32{"node1": 0}, Unit: "weir-kafka.service", DataDir: "/home/fams/kafka-logs"},
	Jobs:      []inventory.Job{{Name: "producer", Machine: "node1", Unit: "weir-producer.service"}},
}

func parseOutput(text string) (State, error) {
	h := reply.Recorder{Sent: time.Unix(1700000000, 0), Now: func() time.Time { return time.Unix(1700000001, 0) }}
	for line := range strings.Lines(text) {
		h.Line(strings.TrimSuffix(line, "\n"))
	}
	return Parse(&h, NewProbe(cluster, "node1"))
}

func TestParse_FillsState(t *testing.T) {
	s, err := parseOutput(sampleOutput)
	if err != nil {
		t.Fatal(err)
	}
	zk, _ := s.Unit(inventory.ZooKeeperService)
	kafka, _ := s.Unit(inventory.KafkaService)
	job, _ := s.Unit("producer")
	switch {
	case !zk.Running() || zk.Process.Limit != 16384 || zk.Process.User != 996:
		t.Errorf("ZooKeeper: got %+v", zk)
	case kafka.Running() || kafka.State() != "activating (auto-restart, exit-code)" || kafka.Restarts != 7 || kafka.Since != 2*time.Second:
		t.Errorf("Kafka: got %+v, %s", kafka, kafka.State())
	case job.Process.State != "T" || job.Enabled != "disabled":
		t.Errorf("job: got %+v", job)
	case len(s.Disks) != 1 || s.Disks[0].Free != 500*4096 || s.Disks[0].User != 996:
		t.Errorf("disks: got %+v, want only what was asked for and makes sense", s.Disks)
	case !s.Ports[9092] || len(s.Ports) != 1 || s.Files != 524288:
		t.Errorf("got ports %v, files %d", s.Ports, s.Files)
	case s.Clock.Middle() != 0 || s.Clock.Uncertainty() != 500*time.Millisecond:
		t.Errorf("clock: got %+v", s.Clock)
	}
}

func TestParse_HandlesMalformedOutput(t *testing.T) {
	for name, text := range map[string]string{
		"truncated":                 strings.TrimSuffix(sampleOutput, "end\n"),
		"empty":                     "",
		"requested unit is missing": strings.ReplaceAll(sampleOutput, "weir-kafka.service", "other.service"),
	} {
		if s, err := parseOutput(text); err == nil {
			t.Errorf("%s: got %+v, want an error", name, s)
		}
	}
	s, err := parseOutput(strings.Replace(sampleOutput, "SubState=auto-restart", "SubState=\x1b[2J", 1))
	if u, _ := s.Unit(inventory.KafkaService); err != nil || strings.Contains(u.State(), "\x1b") {
		t.Errorf("got %q, %v", u.State(), err)
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(sampleOutput)
	f.Add("clock\t9.9\nend\n")
	f.Add("disk\t0\t1\t1\t1\t0\t0\t0\t0\trw\nend\n")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := parseOutput(text)
		if err != nil {
			return
		}
		for _, d := range s.Disks {
			if d.Free < 0 || d.Free > d.Total {
				t.Errorf("took a disk with %d of %d bytes free", d.Free, d.Total)
			}
		}
		for _, u := range s.Units {
			for _, r := range u.State() + u.Enabled {
				if r < ' ' {
					t.Errorf("%q is not fit for a terminal", u.State())
				}
			}
		}
	})
}
