package adminapi

import (
	"reflect"
	"testing"
)

func TestParseCordon(t *testing.T) {
	for value, want := range map[string]Cordon{
		"":       {},
		"*":      {Dirs: []string{"/a", "/b"}, All: true},
		"/b/":    {Dirs: []string{"/b"}},
		"/b, /a": {Dirs: []string{"/b", "/a"}, All: true},
	} {
		if got := parseCordon(value, "/a,/b"); !reflect.DeepEqual(got, want) {
			t.Errorf("%s=%q: got %+v, want %+v", Cordoned, value, got, want)
		}
	}
}
