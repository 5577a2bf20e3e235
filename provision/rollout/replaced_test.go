package rollout

import (
	"strings"
	"testing"
)

func TestOneByOne(t *testing.T) {
	runs := func(machine string, id int) Replaced {
		return Replaced{Machine: machine, ID: id, Runs: true, Back: true}
	}
	for _, c := range []struct {
		name     string
		replaced []Replaced
		wantErr  string // substring of the expected error; empty if the change is allowed
	}{
		{"one runs", []Replaced{runs("m1", 1)}, ""},
		{"two run", []Replaced{runs("m1", 1), runs("m2", 2)}, "list m2 again"},
		{"three run", []Replaced{runs("m1", 1), runs("m2", 2), runs("m3", 3)}, "list m2, m3 again"},
		{"one is lost, and one runs", []Replaced{{Machine: "m1", ID: 1}, runs("m2", 2)}, "list m2 again"},
		{"two are lost", []Replaced{{Machine: "m1", ID: 1}, {Machine: "m2", ID: 2}}, ""},
		{"one has been replaced, and one runs", []Replaced{{Machine: "m1", ID: 1, Back: true}, runs("m2", 2)}, ""},
		{"one that took the place of another is replaced itself", []Replaced{{Machine: "m1", ID: 1}, runs("m2", 1)}, ""},
	} {
		err := OneByOne(c.replaced)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
