package fleet

import (
	"errors"
	"strings"
	"testing"

	"weir/provision/machine"
)

func TestCheckFixed_NeverRejectsSingleMachine(t *testing.T) {
	const file, unit = "/etc/weir/test.conf", "weir-test.service"
	want, is := serving()
	want.Files = []machine.File{{Path: file, Content: "port=2\n", Fixed: []machine.Fixed{
		{Key: "a.port", Setting: "port", Running: true, Next: "stop them"},
		{Key: "test.mode", Setting: "mode", Running: true, Stopped: true, Never: true, Next: "there is no way back"},
	}}}
	at := func(text string) Observation {
		o := is
		o.Files = map[string]machine.ObservedFile{file: {Known: true, Content: text}}
		o.Services = map[string]machine.ObservedService{unit: {Active: "active", Sub: "running"}}
		return Observation{Observed: o}
	}
	err := checkFixed(map[string]Target{"a": {State: want}, "b": {State: want}, "c": {State: want}},
		map[string]Observation{"a": at("port=2\n"), "b": at("port=1\nmode=new\n"), "c": at("port=2\n")})
	if err == nil || !strings.Contains(err.Error(), "there is no way back") || strings.Contains(err.Error(), "stop them") {
		t.Errorf("got %v, want only that there is no way back", err)
	}
}

func TestCheckFixed_AllowsOnlyRepairsWhileRunning(t *testing.T) {
	const file, unit = "/etc/weir/test.conf", "weir-test.service"
	want, is := serving()
	want.Files = []machine.File{{Path: file, Content: "port=2\n", Fixed: []machine.Fixed{{Key: "test.port", Setting: "port", Running: true, Next: "stop them"}}}}
	at := func(port, state string) Observation {
		o := is
		o.Files = map[string]machine.ObservedFile{file: {Known: true, Content: "port=" + port + "\n"}}
		o.Services = map[string]machine.ObservedService{unit: {Active: state, Sub: "running"}}
		return Observation{Observed: o}
	}
	other := want
	other.Files = nil
	for _, c := range []struct {
		name         string
		observations map[string]Observation
		refused      string
	}{
		{"other running machines lack the setting", map[string]Observation{"a": at("1", "active"), "else-1": at("1", "active"), "else-2": at("1", "active")}, "test.port is currently 1 on a (expected 2)"},
		{"all run with the old value", map[string]Observation{"a": at("1", "active"), "b": at("1", "active"), "c": at("1", "active")}, "test.port is currently 1 on a, b, c (expected 2); stop them"},
		{"most run with the old value", map[string]Observation{"a": at("2", "active"), "b": at("1", "active"), "c": at("1", "active")}, "test.port is currently 1 on b, c"},
		{"one is repaired to match the others", map[string]Observation{"a": at("1", "active"), "b": at("2", "active"), "c": at("2", "active")}, ""},
		{"all are stopped", map[string]Observation{"a": at("1", "inactive"), "b": at("1", "inactive"), "c": at("1", "failed")}, ""},
		{"one runs with the old value and the others are stopped", map[string]Observation{"a": at("1", "active"), "b": at("1", "inactive"), "c": at("2", "inactive")}, "test.port is currently 1 on a (expected 2)"},
	} {
		targets := map[string]Target{}
		for name := range c.observations {
			targets[name] = Target{State: want}
			if strings.HasPrefix(name, "else") {
				targets[name] = Target{State: other}
			}
		}
		err := checkFixed(targets, c.observations)
		if c.refused == "" {
			if err != nil {
				t.Errorf("%s: got %v, want it allowed", c.name, err)
			}
			continue
		}
		if _, ok := errors.AsType[*machine.Refusal](err); !ok || !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.refused)
		}
	}
}
