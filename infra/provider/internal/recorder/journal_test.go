package recorder

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestWork_JournalsOnlyStepsOutsideApply(t *testing.T) {
	bin := t.TempDir() // keeps the lines out of this host's journal
	journal := filepath.Join(bin, "journal")
	if err := os.WriteFile(filepath.Join(bin, "systemd-cat"), []byte("#!/bin/sh\ncat >>"+remote.Quote(journal)+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	server := remotetest.Start(t, remotetest.Config{Name: "m1", Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH")}})
	pool := remote.NewPool()
	defer pool.Close()
	runs := &Runs{Machines: pool, Commit: func() string { return "abc" }}
	work := func(events ...machine.Event) {
		runs.Work(t.Context(), "urn:pulumi:prod::weir::weir:index:Topic::orders", machine.Change, false, func(ctx context.Context) (*p.InitializationFailed, error) {
			a := From(ctx)
			a.OnHosts(server.Host())
			a.RedactStrings("hunter22")
			for _, ev := range events {
				a.Step(ev)
			}
			return nil, nil
		})
	}
	work()
	work(machine.Event{Machine: "m1", Step: machine.Step{Action: machine.Restart, Kind: "service", Target: "a"}, Journaled: true})
	if server.Dialled() > 0 {
		t.Error("a request with nothing to record opened a connection")
	}
	work(machine.Event{Step: machine.Step{Action: machine.Change, Kind: "topic", Target: "orders", Detail: "set a=hunter22"}})
	const want = ` commit=abc stack=prod run=none action="change topic orders (set a=[secret])"` + "\n"
	if got, err := os.ReadFile(journal); err != nil || !strings.HasSuffix(string(got), want) || strings.Count(string(got), "\n") != 1 {
		t.Errorf("got %q, %v; want one line that ends in %q", got, err, want)
	}
}
