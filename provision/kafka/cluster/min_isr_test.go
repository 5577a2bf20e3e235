package cluster

import (
	"maps"
	"testing"

	"weir/provision/kafka"
)

// A broker rereads its file on restart. A lower value must apply before the rolling restart, and a higher one
// only after it.
func TestMinISRToHold(t *testing.T) {
	for _, c := range []struct {
		name  string
		is    effectiveSetting
		want  int
		value int
		lower bool
	}{
		{"lower", effectiveSetting{value: "2"}, 1, 1, true},
		{"lower than the dynamic value", effectiveSetting{value: "3", persistent: true}, 2, 2, true},
		{"higher: the current value is held during the restart", effectiveSetting{value: "1"}, 2, 1, false},
		{"higher than the dynamic value, which persists", effectiveSetting{value: "1", persistent: true}, 2, 0, false},
		{"the same", effectiveSetting{value: "2"}, 2, 0, false},
	} {
		if value, lower := minISRToHold(c.is, c.want); value != c.value || lower != c.lower {
			t.Errorf("%s: told %d, lower %t; want %d, %t", c.name, value, lower, c.value, c.lower)
		}
	}
	want, is := map[string]string{kafka.MinISRKey: "2"}, map[string]effectiveSetting{kafka.MinISRKey: {value: "1"}}
	if got := outdated(want, is, true); !maps.Equal(got, want) {
		t.Errorf("the plan of a restart has %v, want the setting that the running broker takes", got)
	}
}
