package main

import (
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote/remotetest"
)

// The machine under test is this host, reached through a real SSH server and shell.
func TestRunCheck_ReportsCostWithoutDrift(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{Name: "here"}).Host()
	g, err := runCheck(t.Context(), checkRequest{Components: []component{{"here": fleet.Target{
		Host: h, State: machine.State{Cluster: "bench", Component: "nothing"},
	}}}})
	if err != nil {
		t.Fatal(err)
	}
	if g.took <= 0 || g.cpu <= 0 || g.memory < 1<<20 {
		t.Errorf("got %+v, want time, processors' time and memory", g)
	}
}

func TestRunCheck_FailsOnDrift(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{Name: "here"}).Host()
	missing := machine.File{Path: t.TempDir() + "/missing", Owner: "root", Group: "root", Mode: 0o644, Content: "x"}
	_, err := runCheck(t.Context(), checkRequest{Components: []component{{"here": fleet.Target{
		Host: h, State: machine.State{Cluster: "bench", Component: "something", Files: []machine.File{missing}},
	}}}})
	if err == nil || !strings.Contains(err.Error(), missing.Path) || !strings.Contains(err.Error(), "here") {
		t.Errorf("got error %v, want one that names the machine and %s", err, missing.Path)
	}
}
