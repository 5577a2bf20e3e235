package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
)

const itemType = "weir:index:Item"

// The state is built by engine.JournalEntries, which Pulumi maintains for its own tests.
// This test runs the real engine, and checks the state file during and after each kind of step. If it fails
// after an upgrade of Pulumi, compare JournalEntries.Snap with backend.SnapshotManager.
func TestRun_SavesStateAroundEveryStep(t *testing.T) {
	s := emptyStack(t)
	fake := serveItems(t, s)
	for _, c := range []struct {
		name     string
		kind     apitype.UpdateKind
		declared map[string]string
		// during is the state file at the time of the provider's call, and after is the final one.
		during, after string
		fails         bool
	}{
		{"create", apitype.UpdateUpdate, map[string]string{"a": "1"}, "creating a", "a=1", false},
		{"no change", apitype.UpdateUpdate, map[string]string{"a": "1"}, "", "a=1", false},
		{"failed create", apitype.UpdateUpdate, map[string]string{"a": "1", "b": "fail"}, "a=1, creating b", "a=1", true},
		{"partial create", apitype.UpdateUpdate, map[string]string{"a": "1", "b": "partial"}, "a=1, creating b", "a=1, b=partial (unfinished)", true},
		{"resumed create", apitype.UpdateUpdate, map[string]string{"a": "1", "b": "2"}, "a=1, b=partial (unfinished), updating b", "a=1, b=2", false},
		{"failed update", apitype.UpdateUpdate, map[string]string{"a": "fail", "b": "2"}, "a=1, b=2, updating a", "a=1, b=2", true},
		{"partial update", apitype.UpdateUpdate, map[string]string{"a": "partial", "b": "2"}, "a=1, b=2, updating a", "a=partial (unfinished), b=2", true},
		{"update", apitype.UpdateUpdate, map[string]string{"a": "vanishes", "b": "2"}, "a=partial (unfinished), b=2, updating a", "a=vanishes, b=2", false},
		{"refresh", apitype.RefreshUpdate, nil, "", "b=2", false},
		{"destroy", apitype.DestroyUpdate, nil, "b=2, deleting b", "", false},
	} {
		s.Program = declareItems(c.declared)
		err := s.Run(t.Context(), c.kind, false, func(e events.EngineEvent) {
			if d := e.DiagnosticEvent; d != nil && d.Severity == "error" {
				t.Logf("%s: %s", c.name, d.Message)
			}
		})
		if during, after := fake.takeObserved(), describeState(s); (err != nil) != c.fails || during != c.during || after != c.after {
			t.Fatalf("%s: got %q during the step, %q afterward and error %v; want %q, %q and failure: %t", c.name, during, after, err, c.during, c.after, c.fails)
		}
		if _, err := s.target(t.Context()); err != nil { // verifies the state's integrity
			t.Fatalf("%s: %v", c.name, err)
		}
	}
}

func TestRun_RejectsStateMigration(t *testing.T) {
	s := emptyStack(t)
	serveItems(t, s)
	s.Program = declareItems(map[string]string{"a": "1"})
	if err := s.Run(t.Context(), apitype.UpdateUpdate, false, func(events.EngineEvent) {}); err != nil {
		t.Fatal(err)
	}

	migrate := func(_ context.Context, args *pulumi.StateMigrationArgs) (*pulumi.StateMigrationResult, error) {
		args.OldState[0]["outputs"] = map[string]any{"value": "migrated"}
		return &pulumi.StateMigrationResult{NewState: args.OldState}, nil
	}
	s.Program = func(ctx *pulumi.Context) error {
		inputs := pulumi.Map{"value": pulumi.String("1")}
		migrations := pulumi.StateMigrations([]pulumi.StateMigration{migrate})
		return ctx.RegisterResource(itemType, "a", inputs, &pulumi.CustomResourceState{}, migrations)
	}
	var messages strings.Builder
	err := s.Run(t.Context(), apitype.UpdateUpdate, false, func(e events.EngineEvent) {
		if e.DiagnosticEvent != nil {
			messages.WriteString(e.DiagnosticEvent.Message)
		}
	})
	if err == nil || !strings.Contains(messages.String(), "does not support state migrations") {
		t.Errorf("got error %v and messages %q, want the migration to be rejected", err, messages.String())
	}
	state := describeState(s)
	if state != "a=1" {
		t.Errorf("got state %q, want a=1", state)
	}
}

// emptyStack returns a stack on which no operation has run.
func emptyStack(t *testing.T) Stack {
	t.Helper()
	t.Setenv("PULUMI_HOME", t.TempDir())
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	s := Stack{
		Name: "demo", Project: file("Pulumi.yaml", "name: weir\nruntime: go\n"), File: file("Pulumi.demo.yaml", "config: {}\n"),
		State:   file("demo.json", `{"version": 3, "checkpoint": {"stack": "organization/weir/demo"}}`),
		History: filepath.Join(dir, "history"), Backups: filepath.Join(dir, "backups"), Keys: Keys{File: file("passphrase", "test")},
	}
	var err error
	if s.Salt, err = s.Keys.New(); err != nil {
		t.Fatal(err)
	}
	return s
}

// declareItems returns a program that declares one item per value. Each item depends on the previous one, so that
// the order of the steps is fixed.
func declareItems(values map[string]string) pulumi.RunFunc {
	return func(ctx *pulumi.Context) error {
		var previous []pulumi.Resource
		for _, name := range slices.Sorted(maps.Keys(values)) {
			item := &pulumi.CustomResourceState{}
			if err := ctx.RegisterResource(itemType, name, pulumi.Map{"value": pulumi.String(values[name])}, item, pulumi.DependsOn(previous)); err != nil {
				return err
			}
			previous = []pulumi.Resource{item}
		}
		return nil
	}
}

// describeState lists the items and the pending operations in the state file.
func describeState(s Stack) string {
	saved, err := s.checkpoint()
	if err != nil || saved.Latest == nil {
		return fmt.Sprintf("no state (%v)", err)
	}
	var all []string
	for _, r := range saved.Latest.Resources {
		if r.Type != itemType {
			continue
		}
		item := fmt.Sprintf("%s=%v", r.URN.Name(), r.Outputs["value"])
		if len(r.InitErrors) > 0 {
			item += " (unfinished)"
		}
		all = append(all, item)
	}
	for _, op := range saved.Latest.PendingOperations {
		all = append(all, fmt.Sprintf("%s %s", op.Type, op.Resource.URN.Name()))
	}
	return strings.Join(all, ", ")
}

// items is a provider whose behavior depends on an item's value: "fail" fails without effect, "partial" fails
// halfway, and "vanishes" is not found by the next refresh.
type items struct {
	stack    Stack
	mu       sync.Mutex
	observed []string // the state file during each mutating call
	values   []string // the value in each of those calls
}

// serveItems serves the provider on a loopback port, and makes the engine attach to it.
func serveItems(t *testing.T, s Stack) *items {
	t.Helper()
	fake := &items{stack: s}
	provider, err := p.RawServer("weir", "1.0.0", fake.provider())(nil)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pulumirpc.RegisterResourceProviderServer(server, provider)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	t.Setenv("PULUMI_DEBUG_PROVIDERS", fmt.Sprintf("weir:%d", listener.Addr().(*net.TCPAddr).Port))
	t.Setenv("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "true")
	return fake
}

func (f *items) provider() p.Provider {
	return p.Provider{
		Check: func(_ context.Context, req p.CheckRequest) (p.CheckResponse, error) {
			return p.CheckResponse{Inputs: req.Inputs}, nil
		},
		Diff: func(_ context.Context, req p.DiffRequest) (p.DiffResponse, error) {
			return p.DiffResponse{HasChanges: !req.State.Get("value").Equals(req.Inputs.Get("value"))}, nil
		},
		Read: func(_ context.Context, req p.ReadRequest) (p.ReadResponse, error) {
			read := p.ReadResponse{ID: req.ID, Inputs: req.Inputs, Properties: req.Properties}
			switch req.Properties.Get("value").AsString() {
			case "vanishes":
				return p.ReadResponse{}, nil
			case "partial":
				read.PartialState = &p.InitializationFailed{Reasons: []string{"still unfinished"}}
				return read, errors.New("still unfinished")
			}
			return read, nil
		},
		Create: func(_ context.Context, req p.CreateRequest) (p.CreateResponse, error) {
			partial, err := f.mutate(req.Properties.Get("value").AsString())
			return p.CreateResponse{ID: req.Urn.Name(), Properties: req.Properties, PartialState: partial}, err
		},
		Update: func(_ context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
			partial, err := f.mutate(req.Inputs.Get("value").AsString())
			return p.UpdateResponse{Properties: req.Inputs, PartialState: partial}, err
		},
		Delete: func(context.Context, p.DeleteRequest) error {
			_, err := f.mutate("")
			return err
		},
	}
}

// mutate records the state that would remain if the process were killed now, and returns the outcome for value.
func (f *items) mutate(value string) (*p.InitializationFailed, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.observed, f.values = append(f.observed, describeState(f.stack)), append(f.values, value)
	switch value {
	case "fail":
		return nil, errors.New("failed")
	case "partial":
		return &p.InitializationFailed{Reasons: []string{"failed halfway"}}, errors.New("failed halfway")
	}
	return nil, nil
}

func (f *items) takeObserved() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := strings.Join(f.observed, "; ")
	f.observed, f.values = nil, nil
	return all
}
