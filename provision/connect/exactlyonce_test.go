package connect

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestSteps_PreparesExactlyOnce(t *testing.T) {
	running := func(mode string) remotetest.Responder {
		return remotetest.Stdout("loaded\n" + ExactlyOnceKey + "=" + mode + "\n")
	}
	lost := remotetest.Unreachable(errors.New("no route to host"))
	for _, c := range []struct {
		name, previous, declared string
		m2, leaving              remotetest.Responder
		steps                    int
	}{
		{"one worker has it disabled", "disabled", "", running("disabled"), lost, 2},
		{"upper case", "DISABLED", "Enabled", running("DISABLED"), lost, 2},
		{"all are prepared", "disabled", "", running("preparing"), lost, 1},
		{"second restart is interrupted", "disabled", "", running("enabled"), lost, 1},
		{"new worker", "disabled", "", remotetest.Stdout(""), lost, 1},
		{"killed before a restart", "disabled", "", remotetest.Stdout("pending\n" + ExactlyOnceKey + "=preparing\n"), lost, 2},
		{"a leaving worker has it disabled", "disabled", "", running("preparing"), running("disabled"), 2},
		{"declared as preparing", "disabled", "preparing", running("disabled"), lost, 0},
		{"was not disabled", "preparing", "", running("preparing"), lost, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := validSpec(t)
			s.Workers = append(s.Workers, jvm.Node{Machine: "m2", Address: "10.0.0.2"})
			if c.declared != "" {
				s.Config = map[string]string{ExactlyOnceKey: c.declared}
			}
			change, err := ChangeTo(s, []Spec{{Config: map[string]string{ExactlyOnceKey: c.previous}}})
			if err != nil {
				t.Fatal(err)
			}
			on := func(name string, r remotetest.Responder) *remotetest.Runner {
				return remotetest.New(name).On(remotetest.Any(), r)
			}
			change.Leaving = []remote.Runner{on("m3", c.leaving)}
			steps, err := workersOn(change, on("m1", running("preparing")), on("m2", c.m2)).Steps(t.Context())
			if err != nil || len(steps) != c.steps {
				t.Fatalf("got %d steps and %v, want %d", len(steps), err, c.steps)
			}
			prepares := func(f machine.File) bool { return strings.Contains(f.Content, ExactlyOnceKey+"=preparing\n") }
			if c.steps == 2 && (!slices.ContainsFunc(steps[0].States["m2"].Files, prepares) || !slices.Equal(steps[0].Leaving, []string{"m3"})) {
				t.Error("the first step does not prepare m2 and remove m3")
			}
			if s.Config[ExactlyOnceKey] != c.declared {
				t.Error("the declared settings were changed")
			}
		})
	}
}
