package status

import "testing"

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
