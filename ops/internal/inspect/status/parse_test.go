package status

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/remote/reply"
)

var testProbe = probe{
	services: []Service{{Component: "zookeeper", Unit: "weir-zookeeper.service"}, {Component: "kafka", Unit: "weir-kafka.service"}},
	disks:    []dataDir{{"/var/lib/weir/zookeeper", "zookeeper", 0}, {"/var/lib/weir/kafka", "kafka", 1}},
	myid:     "/var/lib/weir/zookeeper/myid",
	home:     "/opt/weir/kafka/current",
}

// recorded returns the output as if its clock had been read within the second after 1700000000.
func recorded(text string) *reply.Recorder {
	h := &reply.Recorder{Sent: time.Unix(1700000000, 0), Now: func() time.Time { return time.Unix(1700000001, 0) }}
	for line := range strings.Lines(text) {
		h.Line(strings.TrimSuffix(line, "\n"))
	}
	return h
}

const healthyOutput = `clock	1700000000.500000000
uptime	5000.25
load	0.42
booted	1000250000
most	1048576	524288	65530
listens	2384
listens	zz
unit	Id=weir-zookeeper.service
unit	LoadState=loaded
unit	ActiveState=active
unit	SubState=running
unit	Result=success
unit	UnitFileState=disabled
unit	MainPID=101
unit	NRestarts=0
unit	ActiveEnterTimestampMonotonic=4000250000
unit	
unit	Id=weir-kafka.service
unit	LoadState=loaded
unit	ActiveState=activating
unit	SubState=auto-restart
unit	Result=exit-code
unit	MainPID=0
unit	NRestarts=7
unit	ActiveEnterTimestampMonotonic=4998250000
unit	
process	101	T	996	unlimited	80	200	3.9.2
disk	0	4096	1000000	250000	64	32	996	755	rw
disk	1	4096	2000000	500000	64	32	0	700	ro
installed	4.4.0
myid	2
meta	cluster.id	Ab_c
meta	broker.id	0
end
`

func TestProbeParse_FillsMachine(t *testing.T) {
	var m Machine
	if err := testProbe.parse(recorded(healthyOutput), &m); err != nil {
		t.Fatal(err)
	}
	if m.UptimeSeconds != 4000 || m.Load != 0.42 || m.MyID != "2" || m.KafkaVersion != "4.4.0" {
		t.Errorf("got uptime %v, load %v, myid %q, Kafka %q", m.UptimeSeconds, m.Load, m.MyID, m.KafkaVersion)
	}
	zk, kafka := m.Services[0], m.Services[1]
	if !zk.Running() || zk.PID != 101 || zk.SinceSeconds != 1000 {
		t.Errorf("ZooKeeper: got %+v, want running as 101 for 1000 s", zk)
	}
	if kafka.Running() || kafka.State() != "activating (auto-restart, exit-code)" || kafka.Restarts != 7 || kafka.Age != 2*time.Second || kafka.SinceSeconds != 0 {
		t.Errorf("Kafka: got %+v (%s), want restarting for the 7th time", kafka, kafka.State())
	}
	want := Disk{Path: "/var/lib/weir/kafka", TotalBytes: 8192000000, FreeBytes: 2048000000, Component: "kafka", User: -1, Inodes: 64, FreeInodes: 32, Mode: 0o700}
	if len(m.Disks) != 2 || m.Disks[1] != want {
		t.Errorf("disks: got %+v, want the second to be %+v", m.Disks, want)
	}
	switch {
	case *zk.Process != Process{State: "T", User: 996, Limit: 1 << 53, Files: 80, Maps: 200} || !zk.Frozen() || zk.Enabled != "disabled" || zk.KafkaVersion != "":
		t.Errorf("ZooKeeper: got %+v with the process %+v", zk, zk.Process)
	case m.Disks[0].User != 996 || !m.Disks[0].Writable:
		t.Errorf("got the disk %+v, want a writable one of user 996", m.Disks[0])
	case !m.Ports[9092] || len(m.Ports) != 1 || m.Files != 524288 || m.ClusterID != "Ab_c" || m.BrokerID != "0":
		t.Errorf("got ports %v, files %d, cluster %q, broker %q", m.Ports, m.Files, m.ClusterID, m.BrokerID)
	case m.Clock.Middle() != 0 || m.Clock.Uncertainty() != 500*time.Millisecond:
		t.Errorf("clock: got %+v", m.Clock)
	}
}

func TestProbeParse_HandlesMalformedOutput(t *testing.T) {
	tests := []struct {
		name   string
		change func(string) string
		want   string // substring of the error; empty if parsing should succeed
		check  func(m Machine) bool
	}{
		{"truncated", func(s string) string { return strings.TrimSuffix(s, "end\n") }, "truncated output", nil},
		{"empty", func(string) string { return "" }, "truncated output", nil},
		{"requested unit is missing",
			func(s string) string { return strings.Replace(s, "Id=weir-kafka", "Id=other", 1) }, "weir-kafka.service", nil},
		{"non-numeric load",
			func(s string) string { return strings.Replace(s, "load\t0.42", "load\tNaN", 1) }, "",
			func(m Machine) bool { return m.Load == 0 }},
		{"negative uptime",
			func(s string) string { return strings.Replace(s, "uptime\t5000.25", "uptime\t-1", 1) }, "",
			func(m Machine) bool { return m.UptimeSeconds == 0 && m.Services[0].SinceSeconds == 0 }},
		{"unrequested disk",
			func(s string) string { return strings.Replace(s, "disk\t1", "disk\t9", 1) }, "",
			func(m Machine) bool { return len(m.Disks) == 1 }},
		{"disk size overflows",
			func(s string) string {
				return strings.Replace(s, "disk\t1\t4096\t2000000", "disk\t1\t4096\t9223372036854775807", 1)
			}, "",
			func(m Machine) bool { return len(m.Disks) == 1 }},
		{"free space exceeds the disk size",
			func(s string) string { return strings.Replace(s, "2000000\t500000", "2000000\t2000001", 1) }, "",
			func(m Machine) bool { return len(m.Disks) == 1 }},
		{"escape sequence in the state",
			func(s string) string { return strings.Replace(s, "SubState=running", "SubState=\x1b[2Jrunning", 1) }, "",
			func(m Machine) bool { return m.Services[0].Sub == "2Jrunning" }},
		{"non-numeric pid",
			func(s string) string { return strings.Replace(s, "MainPID=101", "MainPID=$(reboot)", 1) }, "",
			func(m Machine) bool { return m.Services[0].PID == 0 && !m.Services[0].Running() }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var m Machine
			err := testProbe.parse(recorded(tt.change(healthyOutput)), &m)
			switch {
			case tt.want == "" && err != nil:
				t.Errorf("got error %v, want the answer taken", err)
			case tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)):
				t.Errorf("got error %v, want one with %q", err, tt.want)
			case tt.check != nil && !tt.check(m):
				t.Errorf("got %+v", m)
			}
		})
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add([]byte(healthyOutput))
	f.Add([]byte("=\nend"))
	f.Add([]byte("clock\t9.9\ndisk\t0\t1\t1\t1\t0\t0\t0\t0\trw\nunit\tId=\nunit\t\nend"))
	f.Fuzz(func(t *testing.T, output []byte) {
		var m Machine
		if testProbe.parse(recorded(string(output)), &m) != nil {
			return
		}
		for _, s := range m.Services {
			if !s.Known || len(s.State()) > 4*plainLimit {
				t.Errorf("took a service in state %q", s.State())
			}
			for _, r := range s.State() + s.Enabled {
				if r < ' ' || r > '~' {
					t.Errorf("state %q is not fit for a terminal", s.State())
				}
			}
		}
		for _, d := range m.Disks {
			if d.FreeBytes < 0 || d.FreeBytes > d.TotalBytes {
				t.Errorf("took a disk with %d of %d bytes free", d.FreeBytes, d.TotalBytes)
			}
		}
	})
}

// localProbe returns a probe for temporary directories, so that it works on any host.
func localProbe(t *testing.T) probe {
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
	return probe{
		disks: []dataDir{{dir, "kafka", -1}, {"/nowhere", "kafka", -1}}, home: dir,
		myid: filepath.Join(dir, "myid"), meta: filepath.Join(dir, "meta.properties"),
	}
}

func TestScript_RunsOnLocalHost(t *testing.T) {
	q := localProbe(t)
	h := reply.Recorder{Sent: time.Now()}
	text, err := exec.Command("sh", "-c", q.script()).Output()
	if err != nil {
		t.Fatal(err)
	}
	out := string(text)
	for line := range strings.Lines(out) {
		h.Line(strings.TrimSuffix(line, "\n"))
	}
	var s Machine
	if err := q.parse(&h, &s); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if s.MyID != "2" || s.ClusterID != "abc_-9" || s.BrokerID != "1" {
		t.Errorf("got myid %q, cluster %q, broker %q", s.MyID, s.ClusterID, s.BrokerID)
	}
	if len(s.Disks) != 1 || s.Disks[0].TotalBytes == 0 || !s.Disks[0].Writable || s.Disks[0].Mode != 0o755 {
		t.Errorf("got %+v, want the one directory that is there", s.Disks)
	}
	if !s.Clock.Known || s.Clock.Middle().Abs() > time.Minute || s.Files == 0 || s.Maps == 0 || s.UptimeSeconds == 0 || len(s.Mounts) < 2 {
		t.Errorf("got clock %+v, files %d, maps %d, uptime %v, mounts %v", s.Clock, s.Files, s.Maps, s.UptimeSeconds, s.Mounts)
	}
}

// Status and verify once had a probe each, and only verify's recognized the states between a crash and the next start.
func TestService_CrashLoopInEveryState(t *testing.T) {
	for name, c := range map[string]struct {
		Service
		restarting, looping bool
	}{
		"first crash, waiting":      {Service{Active: "activating", Sub: "auto-restart"}, true, true},
		"starting after a crash":    {Service{Active: "activating", Sub: "start", Restarts: 1}, true, true},
		"exiting with an error":     {Service{Active: "deactivating", Result: "exit-code"}, true, true},
		"running between crashes":   {Service{Active: "active", Sub: "running", PID: 1, Restarts: 2, Age: time.Second}, true, true},
		"systemd has given up":      {Service{Active: "failed", Result: "exit-code", Restarts: 5}, false, true},
		"first start":               {Service{Active: "activating", Sub: "start"}, false, false},
		"stopping":                  {Service{Active: "deactivating", Result: "success", Restarts: 1}, false, false},
		"stable after an old crash": {Service{Active: "active", Sub: "running", PID: 1, Restarts: 2, Age: time.Hour}, false, false},
	} {
		if c.Restarting() != c.restarting || c.CrashLooping() != c.looping {
			t.Errorf("%s: got restarting %t and crash-looping %t, want %t and %t", name, c.Restarting(), c.CrashLooping(), c.restarting, c.looping)
		}
	}
}
