package status

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
)

func TestLowSpace_ReportedButNotAsOutage(t *testing.T) {
	s := Status{Machines: []Machine{
		{Name: "a", Reachable: true, Disks: []Disk{{Path: "/k", TotalBytes: 200 << 20, FreeBytes: 8 << 20, Component: "kafka"}}},
		{Name: "b", Reachable: true, Disks: []Disk{
			{Path: "/k", TotalBytes: 100 << 30, FreeBytes: 9 << 30, Component: "kafka"},
			{Path: "/zk", TotalBytes: 2 << 30, FreeBytes: 700 << 20, Component: "zookeeper"},
			{Path: "/more", TotalBytes: 10 << 40, FreeBytes: 60 << 30, Component: "kafka"},
		}},
	}}
	s.Away, s.LittleSpace = s.unavailable(), s.lowSpace()
	var out strings.Builder
	if err := WriteTable(&out, s, table.Style{}); err != nil {
		t.Fatal(err)
	}
	if want := "\n\nlow disk space: /k on a has 8 MiB free of 200 MiB\nlow disk space: /k on b has 9.0 GiB free of 100.0 GiB\n" +
		"hint: enlarge the disk, or run `ops disk free`, which lists the largest topics; see docs/data.md#all-disks-are-full\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%s\nwant at its end\n%s", out.String(), want)
	}
	if len(s.Away) > 0 { // Away determines the exit code
		t.Errorf("got %q as what does not run", s.Away)
	}
	if full := s.Full(); len(full["a"]) != 1 || len(full["b"]) != 0 {
		t.Errorf("full: %v", full)
	}
}

func TestCanShrinkTopics(t *testing.T) {
	serving := []Broker{{Machine: "a", Answers: true, Registered: true}, {Machine: "b"}, {Machine: "c", Answers: true, Registered: true}}
	for name, c := range map[string]struct {
		full  string
		kafka *Kafka
		want  bool
	}{
		"one disk is full":       {"b", &Kafka{Brokers: serving}, true},
		"all disks are full":     {"abc", &Kafka{Brokers: serving}, false},
		"no controller":          {"ab", &Kafka{Brokers: serving, Controller: -1}, false},
		"not queried, one full":  {"b", nil, true},
		"not queried, most full": {"ab", nil, false},
	} {
		s := Status{Kafka: c.kafka}
		for _, b := range serving {
			d := Disk{TotalBytes: 1 << 40, FreeBytes: 1 << 39, Component: "kafka"}
			if strings.Contains(c.full, b.Machine) {
				d.FreeBytes = 0
			}
			s.Machines = append(s.Machines, Machine{Name: b.Machine, Disks: []Disk{d}})
		}
		if got := s.CanShrinkTopics(); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
		if next := s.FullDiskHint("b", s.Machines[1].Disks[0]); strings.Contains(next, "`ops disk free b`") != c.want || strings.Contains(next, "`ops disk free`") == c.want {
			t.Errorf("%s: got the hint %q", name, next)
		}
		s.Topics = []Topic{{Name: "single", Leaderless: 1}}
		if next := s.FullDiskHint("b", s.Machines[1].Disks[0]); strings.Contains(next, "`ops disk free b`") != c.want || !strings.Contains(next, "`ops disk free`") {
			t.Errorf("%s, with an offline topic: got %q, want the command for all disks, and for one machine: %t", name, next, c.want)
		}
	}
}
