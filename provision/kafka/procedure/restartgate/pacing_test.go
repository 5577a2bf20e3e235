package restartgate

import (
	"strings"
	"testing"
)

func TestInHook(t *testing.T) {
	paced := Pacing{BeforeRestart: "true"}.For(map[string]PacedBroker{"m1": {ID: 0}})
	env := map[string]string{}
	getenv := func(name string) string { return env[name] }
	if InHook(getenv, map[string]int32{"m1": 0}) {
		t.Error("got true for an empty environment, want false")
	}
	for _, variable := range paced.Servers["m1"].Env {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	if !InHook(getenv, map[string]int32{"m1": 0}) {
		t.Errorf("got false for %v, want true", env)
	}
	if InHook(getenv, map[string]int32{"other": 0}) {
		t.Error("got true for the hook of another cluster, want false")
	}
}
