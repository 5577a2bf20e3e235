package status

import (
	"strings"
	"testing"
)

var testProbe = probe{
	services: []Service{{Component: "zookeeper", Unit: "weir-zookeeper.service"}, {Component: "kafka", Unit: "weir-kafka.service"}},
	disks:    []Disk{{Path: "/var/lib/weir/zookeeper"}, {Path: "/var/lib/weir/kafka"}},
	myid:     "/var/lib/weir/zookeeper/myid",
	home:     "/opt/weir/kafka/current",
}

const healthyOutput = `uptime 5000.25
load 0.42
booted 1000250000
disk 0 4096 1000000 250000
disk 1 4096 2000000 500000
myid 2
installed 4.4.0
Id=weir-zookeeper.service
LoadState=loaded
ActiveState=active
SubState=running
MainPID=101
NRestarts=0
ActiveEnterTimestampMonotonic=4000250000

Id=weir-kafka.service
LoadState=loaded
ActiveState=activating
SubState=auto-restart
MainPID=0
NRestarts=7
ActiveEnterTimestampMonotonic=0
end
`

func TestProbeParse_FillsMachine(t *testing.T) {
	var m Machine
	if err := testProbe.parse([]byte(healthyOutput), &m); err != nil {
		t.Fatal(err)
	}
	if m.UptimeSeconds != 4000 || m.Load != 0.42 || m.MyID != "2" || m.KafkaVersion != "4.4.0" {
		t.Errorf("got uptime %v, load %v, myid %q, Kafka %q", m.UptimeSeconds, m.Load, m.MyID, m.KafkaVersion)
	}
	zk, kafka := m.Services[0], m.Services[1]
	if !zk.Running() || zk.PID != 101 || zk.SinceSeconds != 1000 {
		t.Errorf("ZooKeeper: got %+v, want running as 101 for 1000 s", zk)
	}
	if kafka.Running() || kafka.State() != "activating (auto-restart)" || kafka.Restarts != 7 {
		t.Errorf("Kafka: got %+v (%s), want restarting for the 7th time", kafka, kafka.State())
	}
	want := Disk{Path: "/var/lib/weir/kafka", TotalBytes: 8192000000, FreeBytes: 2048000000}
	if len(m.Disks) != 2 || m.Disks[1] != want {
		t.Errorf("disks: got %+v, want the second to be %+v", m.Disks, want)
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
			func(s string) string { return strings.Replace(s, "load 0.42", "load NaN", 1) }, "",
			func(m Machine) bool { return m.Load == 0 }},
		{"negative uptime",
			func(s string) string { return strings.Replace(s, "uptime 5000.25", "uptime -1", 1) }, "",
			func(m Machine) bool { return m.UptimeSeconds == 0 && m.Services[0].SinceSeconds == 0 }},
		{"unrequested disk",
			func(s string) string { return strings.Replace(s, "disk 1", "disk 9", 1) }, "",
			func(m Machine) bool { return len(m.Disks) == 1 }},
		{"disk size overflows",
			func(s string) string {
				return strings.Replace(s, "disk 1 4096 2000000", "disk 1 4096 9223372036854775807", 1)
			}, "",
			func(m Machine) bool { return len(m.Disks) == 1 }},
		{"free space exceeds the disk size",
			func(s string) string { return strings.Replace(s, "2000000 500000", "2000000 2000001", 1) }, "",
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
			err := testProbe.parse([]byte(tt.change(healthyOutput)), &m)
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
	f.Add([]byte("disk 0 1 1 1\nId=\n\n\nend"))
	f.Fuzz(func(t *testing.T, output []byte) {
		var m Machine
		if testProbe.parse(output, &m) != nil {
			return
		}
		for _, s := range m.Services {
			if !s.Known || len(s.State()) > 3*plainLimit {
				t.Errorf("took a service in state %q", s.State())
			}
			for _, r := range s.State() {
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
