package provider

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/weir"
)

// The job's arguments contain a password, which also ends up in its systemd unit. Neither the state nor the
// logs may contain it in plaintext, whether a change succeeds or fails.
func TestSecrets_NeverStoredInPlaintext_WithPulumi(t *testing.T) {
	t.Parallel()
	m, binary := startJobHost(t, "m1"), fakeBinary(t)
	args := []string{"--store=postgres://u%40x:hunter1@db/x"}
	s := newStack(t, func(ctx *pulumi.Context) error {
		job := jobOn(m, binary)
		job.Args = pulumi.ToSecret(pulumi.ToStringArray(args)).(pulumi.StringArrayOutput)
		_, err := weir.NewJob(ctx, "producer", job)
		return err
	})
	dir := s.Workspace().WorkDir()
	if err := os.Mkdir(filepath.Join(dir, ".weir"), 0o700); err != nil { // enables run logs
		t.Fatal(err)
	}
	up := func() {
		t.Helper()
		if output, err := runUp(t, s); (err != nil) != (m.broken != "") {
			t.Fatal(err, output)
		}
	}
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"create", up},
		{"partially failed update", func() {
			args, m.broken = append([]string{"--topic=clicks"}, strings.Replace(args[0], "hunter1", "hunter2", 1)), jobUnit
			up()
		}},
		{"refresh", func() {
			if _, err := s.Refresh(t.Context()); err != nil {
				t.Fatal(err)
			}
		}},
		{"completed update", func() { m.broken = ""; up() }},
	} {
		step.do()
		files := 0
		for _, pattern := range []string{".pulumi/stacks/weir/test.json", ".weir/test/runs/*"} {
			paths, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				t.Fatal(err)
			}
			for _, path := range paths {
				text, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				if files++; strings.Contains(string(text), "hunter") {
					t.Errorf("%s: %s has the text:\n%s", step.name, path, text)
				}
			}
		}
		if files < 2 {
			t.Errorf("%s: found %d files, want the state and a log", step.name, files)
		}
	}
}

// ops reads machines from the state, so only the strings that contain the secret may be encrypted, not the
// objects around them.
func TestSecrets_MachinesStayReadable(t *testing.T) {
	declaration := validInputs(t, "Job")
	declaration["args"] = list(text("--password=hunter2").WithSecret(true))
	machine := mustCheck(t, "Job", declaration, property.Map{}).Get(lifecycle.MachinesKey).AsMap().Get("m1")
	if unit := at(machine, "files", "/etc/systemd/system/"+jobUnit, "content"); !unit.Secret() || !strings.Contains(unit.AsString(), "hunter2") {
		t.Errorf("the unit is %v, want it secret", unit)
	}
	if users := machine.AsMap().Get("users"); machine.Secret() || users.HasSecrets() || !users.IsArray() {
		t.Errorf("the users are %v, want them readable", users)
	}
}

// Earlier versions stored inputs without the program's secret markers.
func TestDiff_IgnoresSecretMarkers(t *testing.T) {
	declaration := validInputs(t, "Job")
	declaration["args"] = list(text("--password=hunter2"))
	was := mustCheck(t, "Job", declaration, property.Map{})
	declaration["args"] = declaration["args"].WithSecret(true)
	now := mustCheck(t, "Job", declaration, was)
	if !now.Get("args").HasSecrets() {
		t.Fatalf("the arguments are %v, want them secret", now.Get("args"))
	}
	res, err := serve(t).Diff(p.DiffRequest{ID: "it", Urn: urn("Job"), State: stored("Job", was), OldInputs: was, Inputs: now})
	if err != nil || res.HasChanges {
		t.Errorf("got %+v, %v; want no change", res, err)
	}
}

// infer marks the entire member list as secret if one member has a password.
func TestSecrets_PasswordDoesNotHideMachineNames(t *testing.T) {
	way := unreachable(t).AsMap().Set("password", text("hunter2"))
	member := property.New(object{"machine": text("db-1"), "id": property.New(1.0), "address": text("127.0.0.1"), "connection": property.New(way)})
	inputs := mustCheck(t, "ZooKeeper", object{"cluster": text("test"), "members": list(member)}, property.Map{})
	state := stored("ZooKeeper", inputs).Set("members", inputs.Get("members").WithSecret(true))
	plans := filepath.Join(t.TempDir(), "plans")
	res, err := serveTo(t, &Runs{Plans: plans}).Read(p.ReadRequest{ID: "it", Urn: urn("ZooKeeper"), Inputs: inputs, Properties: state})
	if err != nil {
		t.Fatal(err)
	}
	if members := res.Inputs.Get("members"); members.Secret() || !strings.Contains(members.GoString(), "db-1") {
		t.Errorf("the members are %v, want them readable", members)
	}
	planned, err := os.ReadFile(plans)
	if err != nil || !strings.Contains(string(planned), "db-1") || strings.Contains(string(planned), "hunter2") {
		t.Errorf("the plans are %s, %v; want the machine's name in them, and no password", planned, err)
	}
}

// A teammate may use different key files or an SSH agent, which must not cause a diff.
func TestDiff_IgnoresSSHCredentials(t *testing.T) {
	server := func(address, key string) property.Map {
		way := property.New(property.NewMap(object{"address": text(address), "privateKeyFile": text(key), "user": text("root")}))
		return property.NewMap(object{"brokers": list(property.New(property.NewMap(object{"connection": way})))})
	}
	compares := adapter.WithDiff(p.Provider{Diff: func(_ context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		return p.DiffResponse{HasChanges: !property.New(req.OldInputs).Equals(property.New(req.Inputs))}, nil
	}}, func(resource.URN) adapter.Traits { return adapter.Traits{} }, true)
	for _, c := range []struct {
		now     property.Map
		changes bool
	}{{server("10.0.0.1", "/home/ben/.ssh/id"), false}, {server("10.0.0.2", "/home/anna/.ssh/id"), true}} {
		got, err := compares.Diff(t.Context(), p.DiffRequest{OldInputs: server("10.0.0.1", "/home/anna/.ssh/id"), Inputs: c.now})
		if err != nil || got.HasChanges != c.changes {
			t.Errorf("%v: got changes %t, %v", c.now, got.HasChanges, err)
		}
	}
}
