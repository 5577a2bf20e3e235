package cluster

import (
	"maps"
	"testing"
)

func TestOutdated_ReturnsOnlyChangedSettings(t *testing.T) {
	want := map[string]string{"a": "2", "b": "2", "c": "2", "d": "2", "e": "2", "log.preallocate": "FALSE"}
	is := map[string]effectiveSetting{ // the broker does not report d
		"a": {"2", true, true, false, ""}, "b": {"1", false, false, false, ""}, "c": {"1", true, true, false, ""}, "log.preallocate": {"false", true, true, false, ""},
		"e": {"1", false, true, false, ""}, // set cluster-wide
	}
	for restarts, settings := range map[bool]map[string]string{
		false: {"b": "2", "c": "2", "e": "2"},
		true:  {"c": "2", "e": "2"}, // the restart reloads b from the file
	} {
		if got := outdated(want, is, restarts); !maps.Equal(got, settings) {
			t.Errorf("restarts %v: got %v, want %v", restarts, got, settings)
		}
	}
}
