package cluster

import (
	"maps"
	"testing"
)

func TestOutdated_ReturnsOnlyChangedSettings(t *testing.T) {
	want := map[string]string{"a": "2", "b": "2", "c": "2", "d": "2", "e": "2", "log.preallocate": "FALSE"}
	is := map[string]effectiveSetting{ // d is not told
		"a": {"2", true, true, ""}, "b": {"1", false, false, ""}, "c": {"1", true, true, ""}, "log.preallocate": {"false", true, true, ""},
		"e": {"1", false, true, ""}, // all brokers were told at once
	}
	for restarts, settings := range map[bool]map[string]string{
		false: {"b": "2", "c": "2", "e": "2"},
		true:  {"c": "2", "e": "2"}, // b's value is read from the file
	} {
		if got := outdated(want, is, restarts); !maps.Equal(got, settings) {
			t.Errorf("restarts %v: got %v, want %v", restarts, got, settings)
		}
	}
}
