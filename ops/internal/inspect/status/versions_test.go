package status

import (
	"slices"
	"strings"
	"testing"
)

func TestVersions_FlagsWhatReallyRuns(t *testing.T) {
	for runs, want := range map[string][]string{
		"4.4.0": nil, "": nil, "\x1b[2J": nil,
		"4.1.2": {"weir-kafka.service on a runs Kafka 4.1.2"},
	} {
		m := Machine{Name: "a"}
		if err := testProbe.parse(recorded(strings.NewReplacer("MainPID=0", "MainPID=102", "installed", "process\t102\tS\t0\t1\t1\t1\t"+runs+"\nprocess\t9\tS\t0\t1\t1\t1\t1.0\ninstalled").Replace(healthyOutput)), &m); err != nil {
			t.Fatal(err)
		}
		s := Status{Kafka: &Kafka{Version: "4.4.0"}, Machines: []Machine{m}}
		if got := s.wrongVersions(); !slices.Equal(got, want) || (m.KafkaVersion == "4.1.2") != (want != nil) {
			t.Errorf("running %q: got %q on a machine with Kafka %s, want %q", runs, got, m.KafkaVersion, want)
		}
	}
}

func TestVersions_ShowsBothDuringUpgrade(t *testing.T) {
	on := func(versions ...string) Status {
		s := Status{Kafka: &Kafka{Version: "3.9.2"}}
		for i, v := range versions {
			s.Machines = append(s.Machines, Machine{Name: string(rune('a' + i)), KafkaVersion: v})
		}
		return s
	}
	for _, c := range []struct {
		name string
		s    Status
		want string
	}{
		{"all run the applied version", on("3.9.2", "3.9.2"), "3.9.2"},
		{"no version reported", on("", ""), "3.9.2"},
		{"partially upgraded", on("4.4.0", "3.9.2", "4.4.0"), "4.4.0 on a, c; 3.9.2 on b"},
		{"interrupted after all were upgraded", on("4.4.0", "4.4.0"), "4.4.0 on a, b"},
	} {
		if got := c.s.versions(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
