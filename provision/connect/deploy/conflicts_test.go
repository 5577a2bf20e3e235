package deploy

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/connect/rest/resttest"
)

func source(name, prefix, slot string) connector.Connector {
	return connector.Connector{
		Name: name, Class: "PostgresConnector", Config: map[string]string{"topic.prefix": prefix, "slot.name": slot}, Secrets: map[string]string{"database.hostname": "host"},
	}
}

// withSets returns a fixture whose worker runs the connectors of the given sets. The server's name is a secret.
func withSets(t *testing.T, sets map[string][]connector.Connector) *fixture {
	f := &fixture{worker: resttest.NewWorker(t)}
	f.worker.Files[connector.ClientFile] = "bootstrap.servers=b:9092\n"
	f.d = Deployment{
		Secrets: map[string]string{"host": "hidden-host"}, Workers: rest.NewClient([]rest.Worker{f.worker.On("a")}),
		Warn: func(text string) { f.warnings = append(f.warnings, text) },
	}
	for name, connectors := range sets {
		p := f.plan(t, name, connectors...)
		for _, file := range f.d.States(p)["a"].Files {
			f.worker.Files[file.Path] = file.Content
		}
		for _, def := range p.definitions {
			f.worker.Connectors[def.Name] = resttest.Connector{Config: p.config(def), State: rest.Running}
		}
	}
	return f
}

func (f *fixture) plan(t *testing.T, set string, connectors ...connector.Connector) *Plan {
	t.Helper()
	f.d.Name, f.d.Set = set, connector.Set{Connectors: connectors}
	p, err := f.d.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestValidate_RefusesConflictsOutsideTheSet(t *testing.T) {
	f := withSets(t, map[string][]connector.Connector{"stack": {source("orders", "shop", "s"), source("deleted", "gone", "d")}})
	delete(f.worker.Connectors, "deleted")
	f.worker.Connectors["manual"] = resttest.Connector{Config: map[string]string{rest.ClassKey: "PostgresConnector", "database.hostname": "Hidden-Host"}}
	for want, added := range map[string]connector.Connector{
		"connectors orders and new use the same replication slot":  source("new", "pay", "s"),
		"connectors deleted and new use the same replication slot": source("new", "pay", "d"),
		"connectors manual and new use the same replication slot":  source("new", "pay", ""),
		"connectors orders and new use the same topic prefix":      source("new", "shop", "own"),
	} {
		if _, err := f.d.Validate(t.Context(), f.plan(t, "reports", added)); err == nil || strings.Count(err.Error(), want) != 1 || strings.Contains(err.Error(), "hidden") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := f.d.Validate(t.Context(), f.plan(t, "stack", source("renamed", "shop", "s"))); err != nil {
		t.Errorf("renaming a connector: %v", err)
	}
}

func TestValidate_WarnsOfExistingSharedPrefix(t *testing.T) {
	both := []connector.Connector{source("a", "shop", "a"), source("b", "shop", "b")}
	f := withSets(t, map[string][]connector.Connector{"stack": both})
	if _, err := f.d.Validate(t.Context(), f.plan(t, "stack", both...)); err != nil || len(f.warnings) != 1 || !strings.Contains(f.warnings[0], "same topic prefix") {
		t.Errorf("got %v and the warnings %q", err, f.warnings)
	}
}

func TestWarnings_NameOnlyUnusedSlots(t *testing.T) {
	a, b, c := source("a", "a", "shared"), source("b", "b", "shared"), source("c", "c", "across")
	f := withSets(t, map[string][]connector.Connector{"stack": {a, b, c}, "reports": {source("d", "d", "across")}})
	for name, step := range map[string]struct {
		plan *Plan
		want []string
	}{
		"used in the set":     {f.plan(t, "stack", a, c), nil},
		"used by another set": {f.plan(t, "stack", a, b), nil},
		"renamed connector":   {f.plan(t, "stack", source("e", "a", "shared"), c), nil},
		"one slot renamed":    {f.plan(t, "stack", a, source("b", "b", "own"), c), nil},
		"last slot renamed":   {f.plan(t, "stack", source("b", "b", "own"), c), []string{"shared", "shared"}},
		"whole set":           {f.plan(t, "stack", a, b, c).Removal(), []string{"shared", "shared"}},
	} {
		got := step.plan.Warnings()
		if !slices.EqualFunc(got, step.want, func(text, slot string) bool { return strings.Contains(text, "pg_drop_replication_slot('"+slot+"')") }) {
			t.Errorf("%s: got %q, want the slots %q", name, got, step.want)
		}
	}
}
