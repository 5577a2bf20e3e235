package rollout

import (
	"strings"
	"testing"
)

func TestOneByOne(t *testing.T) {
	runs := func(machine string, id int) Replaced {
		return Replaced{Machine: machine, ID: id, OldRunning: true, NewRunning: true}
	}
	for _, c := range []struct {
		name     string
		replaced []Replaced
		wantErr  string // substring of the expected error; empty if the change is allowed
	}{
		{"one runs", []Replaced{runs("m1", 1)}, ""},
		{"two run", []Replaced{runs("m1", 1), runs("m2", 2)}, "add m2 back to the stack file"},
		{"three run", []Replaced{runs("m1", 1), runs("m2", 2), runs("m3", 3)}, "add m2, m3 back to the stack file"},
		{"one is lost, and one runs", []Replaced{{Machine: "m1", ID: 1}, runs("m2", 2)}, "add m2 back to the stack file"},
		{"two are lost", []Replaced{{Machine: "m1", ID: 1}, {Machine: "m2", ID: 2}}, ""},
		{"one has been replaced, and one runs", []Replaced{{Machine: "m1", ID: 1, NewRunning: true}, runs("m2", 2)}, ""},
		{"a replacement is replaced again", []Replaced{{Machine: "m1", ID: 1}, runs("m2", 1)}, ""},
	} {
		err := OneByOne(c.replaced)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
