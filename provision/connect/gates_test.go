package connect

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/connect/rest/resttest"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// twoWorkers returns a guard, and two workers that share their connectors.
func twoWorkers(t *testing.T) (g *Workers, a, b *resttest.Worker) {
	a, b = resttest.NewWorker(t), resttest.NewWorker(t)
	b.Connectors = a.Connectors
	a.Connectors["orders"] = resttest.Connector{State: rest.Running}
	return &Workers{Client: rest.NewClient([]rest.Worker{a.On("a"), b.On("b")})}, a, b
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestWorkers_UnhealthyWorkerGoesFirst(t *testing.T) {
	g, _, b := twoWorkers(t)
	b.Unhealthy = true
	wantError(t, g.CanStop(t.Context(), "a"), "worker on b")
	wantError(t, g.CanStop(t.Context(), "b"), "")
	wantError(t, g.Healthy(t.Context()), "worker on b")
	if turns, _ := g.Order(t.Context(), []string{"a", "b"}); turns[0].Machine != "b" {
		t.Errorf("got the order %v", turns)
	}
}

func TestWorkers_CheckRejoined(t *testing.T) {
	const noClass = "ConnectException: Failed to find any class that implements Connector"
	for _, c := range []struct {
		name           string
		before, after  resttest.Connector
		removesPlugins bool
		want           string
	}{
		{name: "running", before: resttest.Connector{State: rest.Running}, after: resttest.Connector{State: rest.Running}},
		{name: "paused", before: resttest.Connector{State: rest.Paused}, after: resttest.Connector{State: rest.Paused}},
		{name: "unassigned", before: resttest.Connector{State: rest.Running}, after: resttest.Connector{State: rest.Unassigned}, want: "task 0 of connector orders: UNASSIGNED"},
		{name: "failed before", before: resttest.Connector{State: rest.Failed}, after: resttest.Connector{State: rest.Failed}},
		{name: "newly failed", before: resttest.Connector{State: rest.Running}, after: resttest.Connector{State: rest.Failed, Trace: noClass}, want: "failed during the restart"},
		{name: "plugin removed", before: resttest.Connector{State: rest.Running}, after: resttest.Connector{State: rest.Failed, Trace: noClass}, removesPlugins: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, a, _ := twoWorkers(t)
			g.RemovesPlugins, a.Connectors["orders"] = c.removesPlugins, c.before
			wantError(t, g.CanStop(t.Context(), "a"), "")
			a.Connectors["orders"] = c.after
			wantError(t, g.CheckRejoined(t.Context(), "a"), c.want)
		})
	}
}

func TestWorkers_LastingFailureEndsRestart(t *testing.T) {
	g, a, _ := twoWorkers(t)
	wantError(t, g.CanStop(t.Context(), "a"), "")
	a.Connectors["orders"], g.failingSince = resttest.Connector{State: rest.Failed}, time.Now().Add(-failureGrace)
	if _, permanent := errors.AsType[*backoff.PermanentError](g.CheckRejoined(t.Context(), "a")); !permanent {
		t.Error("the gate would keep waiting")
	}
}

func TestWorkers_ToleratesExpectedFailures(t *testing.T) {
	const failed = "failed during the restart"
	for _, c := range []struct {
		name, connector string
		change          Change
		want            string
	}{
		{"mirror", "mirror.old.topics", Change{}, failed},
		{"mirror with a new login", "mirror.old.topics", Change{ChangesLoginKeys: true}, ""},
		{"connector with a new login", "orders", Change{ChangesLoginKeys: true}, failed},
		{"new CA", "orders", Change{CA: "another CA"}, ""},
		{"same CA", "orders", Change{CA: "-----BEGIN CERTIFICATE-----"}, failed},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, a, _ := twoWorkers(t)
			g.Change, a.Connectors[c.connector] = c.change, resttest.Connector{State: rest.Running}
			wantError(t, g.CanStop(t.Context(), "a"), "")
			a.Connectors[c.connector] = resttest.Connector{State: rest.Failed}
			wantError(t, g.CheckRejoined(t.Context(), "a"), c.want)
		})
	}
}

func TestWorkers_WithoutUnreachableWorker(t *testing.T) {
	g, a, b := twoWorkers(t)
	b.Stop()
	partial, deferred := g.Without(t.Context(), []string{"b"}, map[string]machine.Plan{"a": {}})
	if len(deferred) > 0 {
		t.Fatalf("deferred %v", deferred)
	}
	wantError(t, partial.CanStop(t.Context(), "a"), "")
	wantError(t, partial.Healthy(t.Context()), "")
	a.Connectors["orders"] = resttest.Connector{State: rest.Failed}
	wantError(t, partial.CheckRejoined(t.Context(), "a"), "failed during the restart")
	if empty, _ := g.Without(t.Context(), []string{"a", "b"}, nil); empty != nil {
		t.Error("got a guard without workers")
	}
}

func TestWorkers_ReachesFormerPort(t *testing.T) {
	_, a, closed := twoWorkers(t)
	moved := a.On("a")
	moved.Address, moved.FormerAddresses = closed.On("a").Address, []string{moved.Address}
	closed.Stop()
	v := rest.NewClient([]rest.Worker{moved}).View(t.Context())
	if v.Err != nil || len(v.Unhealthy) > 0 || v.Connectors[0].Machine != "a" {
		t.Errorf("got %+v", v)
	}
}

func TestChangeTo_ComparesOnlyLoginKeys(t *testing.T) {
	for login, want := range map[string]bool{"a=2\n": false, "a=1\nb=1\n": true, "": true} {
		if c, err := ChangeTo(Spec{Login: login}, []Spec{{Login: "a=1\n"}}); err != nil || c.ChangesLoginKeys != want {
			t.Errorf("login %q: got %+v, %v", login, c, err)
		}
	}
}

func TestWorkers_PrepareTakesSecretsFromRunningWorker(t *testing.T) {
	holding := func(name, file string) *remotetest.Runner {
		return remotetest.New(name).On(remotetest.Any(), remotetest.Stdout(connector.Dir+"/stack.json e30=\n"+connector.Dir+"/"+file+" eA==\n"))
	}
	returned, running := holding("a", "old.properties"), holding("b", "new.properties")
	if err := workersOn(Change{}, returned, running).Prepare(t.Context(), []string{"a"}); err != nil {
		t.Fatal(err)
	}
	scripts := returned.Scripts()
	if len(scripts) != 2 || !strings.Contains(string(scripts[0].Stdin), "new.properties") || !strings.Contains(scripts[1].Text, admittedFile) {
		t.Errorf("the returning worker got %+v, want the new secrets and then its admission", scripts)
	}
}

// workersOn returns a guard for workers whose machines only run scripts.
func workersOn(change Change, machines ...*remotetest.Runner) *Workers {
	var all []rest.Worker
	for _, m := range machines {
		all = append(all, rest.Worker{Machine: m.Machine(), On: struct {
			remote.Runner
			remote.Dialer
		}{Runner: m}})
	}
	return &Workers{Client: rest.NewClient(all), Change: change}
}
