package drive_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/ops/internal/drive"
)

// registered is a Pulumi mock that collects resources in the format of the state file.
type registered struct {
	mu  sync.Mutex
	all []map[string]any
}

func (r *registered) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	var trace []map[string]string
	for _, frame := range args.RegisterRPC.GetStackTrace().GetFrames() {
		at := frame.GetPc()
		trace = append(trace, map[string]string{"sourcePosition": strings.Replace(at.GetUri(), "file:///", "project:///../../", 1) + fmt.Sprintf("#%d", at.GetLine())})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, map[string]any{"type": args.TypeToken, "urn": "urn:pulumi:demo::weir::" + args.TypeToken + "::" + args.Name, "stackTrace": trace})
	return args.Name, args.Inputs, nil
}

func (*registered) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) { return nil, nil }

// declaredBy returns the state that running the program would produce.
func declaredBy(t *testing.T, program pulumi.RunFunc, outputs ...string) string {
	t.Helper()
	var r registered
	err := pulumi.RunErr(program, pulumi.WithMocks("weir", "demo", &r), func(info *pulumi.RunInfo) {
		info.Config = map[string]string{"weir:cluster": `{"name": "demo", "machines": [{"name": "a", "address": "10.0.0.1"}], "ssh": {"agent": true, "insecureIgnoreHostKey": true},
			"kafka": {"mode": "kraft", "tls": {}, "security": {}}, "topics": [{"name": "orders"}], "users": {"shop": {"write": ["orders"]}}}`}
	})
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]string{}
	for _, name := range outputs {
		name, value, _ := strings.Cut(name, "=")
		known[name] = value
	}
	r.all = append(r.all, map[string]any{"type": "pulumi:pulumi:Stack", "urn": "urn:pulumi:demo::weir::pulumi:pulumi:Stack::weir-demo", "outputs": known})
	text, err := json.Marshal(map[string]any{"version": 3, "checkpoint": map[string]any{"latest": map[string]any{"resources": r.all}}})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// projectWithoutEngine creates a project whose Pulumi CLI fails if it is started.
func projectWithoutEngine(t *testing.T, runtime string) drive.Project {
	t.Helper()
	p := drive.Project{Root: t.TempDir()}
	write(t, p.Root+"/Pulumi.yaml", "name: weir\nruntime: "+runtime+"\n")
	write(t, p.Root+"/bin/pulumi", "#!/bin/sh\nexit 1\n")
	if err := os.Chmod(p.Root+"/bin/pulumi", 0o755); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOthers_DetectsCustomProgramResources(t *testing.T) {
	p := projectWithoutEngine(t, "{name: go, options: {binary: ours}}")
	ours := stack.ProgramIn(p.Root)
	teams := func(ctx *pulumi.Context) error {
		if err := ours(ctx); err != nil {
			return err
		}
		var user pulumi.CustomResourceState // equivalent to weir.NewUser
		return ctx.RegisterResource("weir:index:User", "reports", pulumi.Map{"name": pulumi.String("reports")}, &user)
	}
	for _, c := range []struct {
		name, state string
		want        []string
	}{
		{"built-in program", declaredBy(t, ours, "cluster", "users"), nil},
		{"additional user", declaredBy(t, teams, "cluster", "users"), []string{"User reports"}},
		{"additional output", declaredBy(t, ours, "cluster", "team"), []string{"output team"}},
		{"listed outputs", declaredBy(t, ours, "bootstrapServers", "rankingUrl", "weir:outputs=bootstrapServers,rankingUrl"), nil},
		{"overridden output", declaredBy(t, ours, "bootstrapServers", "rankingUrl", "weir:outputs=rankingUrl"), []string{"output bootstrapServers"}},
		{"custom output in a state without the list", declaredBy(t, ours, "bootstrapServers"), []string{"output bootstrapServers"}},
		{"state without stack traces", `{"checkpoint": {"latest": {"resources": [{"type": "weir:index:Host", "urn": "urn:pulumi:demo::weir::weir:index:Host::a"}]}}}`, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, stateFile(p), c.state)
			s, _ := newStack(t, p, declare)
			err := s.CheckCustomProgram()
			others, refused := errors.AsType[*drive.CustomProgramError](err)
			if !refused {
				if err != nil || c.want != nil {
					t.Errorf("got %v, want %q", err, c.want)
				}
				return
			}
			if !slices.Equal(others.Declared, c.want) {
				t.Errorf("got %q, want %q", others.Declared, c.want)
			}
			_, up := s.Up(t.Context(), nil)
			_, preview := s.Plan(t.Context(), nil)
			_, down := s.Destroy(t.Context(), nil)
			for what, err := range map[string]error{"up": up, "preview": preview, "down": down} {
				if _, refused := errors.AsType[*drive.CustomProgramError](err); !refused {
					t.Errorf("%s: got %v", what, err)
				}
			}
		})
	}
}

func TestOthers_DetectsYAMLProgramResources(t *testing.T) {
	p := projectWithoutEngine(t, "yaml")
	write(t, stateFile(p), `{"checkpoint": {"latest": {"resources": [{"type": "weir:index:Topic", "urn": "urn:pulumi:demo::weir::weir:index:Topic::orders"}]}}}`)
	s, _ := newStack(t, p, declare)
	if err := s.CheckCustomProgram(); err == nil || !strings.Contains(err.Error(), "Topic orders") {
		t.Errorf("got %v, want that the topic is of another program", err)
	}
}
