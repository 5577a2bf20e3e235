package provider

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/auto"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	stackprogram "weir/infra/stack/program"
	"weir/infra/weir"
	"weir/testenv/child"
)

// newStack returns a stack that runs the program on the real Pulumi engine. Like the project, it refreshes
// before every update.
func newStack(t *testing.T, declare pulumi.RunFunc) auto.Stack {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{"pulumi", "pulumi-resource-weir"} {
		child.Program(t, program)
	}
	cli, err := auto.NewPulumiCommand(&auto.PulumiCommandOptions{Root: root, SkipVersionCheck: true})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	project := fmt.Sprintf("name: weir\nruntime: go\noptions: {refresh: always}\nplugins: {providers: [{name: weir, path: %q}]}\n", filepath.Join(root, "bin"))
	if err := os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), []byte(project), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := auto.UpsertStackInlineSource(t.Context(), "test", "weir", declare, auto.WorkDir(dir), auto.Pulumi(cli), auto.EnvVars(map[string]string{
		"PULUMI_CONFIG_PASSPHRASE": "x", "PULUMI_BACKEND_URL": "file://" + dir, "PULUMI_HOME": filepath.Join(dir, "home"),
		"PULUMI_SKIP_UPDATE_CHECK": "true", "WEIR_CACHE": filepath.Join(dir, "cache"),
	}))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// stateOf returns the contents of the stack's state file.
func stateOf(t *testing.T, s auto.Stack) []byte {
	t.Helper()
	state, err := os.ReadFile(filepath.Join(s.Workspace().WorkDir(), ".pulumi/stacks/weir/test.json"))
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// outputOf returns the stack output that describes the cluster.
func outputOf(t *testing.T, s auto.Stack) string {
	t.Helper()
	var state struct {
		Checkpoint struct {
			Latest struct {
				Resources []struct{ Outputs map[string]any }
			}
		}
	}
	if err := json.Unmarshal(stateOf(t, s), &state); err != nil {
		t.Fatal(err)
	}
	described, _ := state.Checkpoint.Latest.Resources[0].Outputs[stackprogram.Output].(string)
	return described
}

func runUp(t *testing.T, s auto.Stack) (string, error) {
	t.Helper()
	res, err := s.Up(t.Context())
	return res.StdOut + res.StdErr, err
}

// fakeBinary writes a dummy job binary and returns its path.
func fakeBinary(t *testing.T) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "weir-producer")
	if err := os.WriteFile(binary, []byte("a program"), 0o755); err != nil {
		t.Fatal(err)
	}
	return binary
}

// jobOn returns the arguments of a job named producer that runs on m.
func jobOn(m *jobHost, binary string) *weir.JobArgs {
	h := m.Host()
	return &weir.JobArgs{
		Cluster: pulumi.String("test"), Name: pulumi.String("producer"), Machine: pulumi.String(h.Name), Binary: pulumi.String(binary),
		Connection: weir.ConnectionArgs{
			Address: pulumi.String(h.Address), Port: pulumi.Int(h.Port), PrivateKey: pulumi.ToSecret(pulumi.StringPtr(h.PrivateKey)).(pulumi.StringPtrOutput), HostKey: pulumi.String(h.HostKey),
		},
	}
}

func TestEngine_RecoversFromPartialFailure_WithPulumi(t *testing.T) {
	t.Parallel()
	first, second := startJobHost(t, "m1"), startJobHost(t, "m2")
	binary := fakeBinary(t)
	at := first
	s := newStack(t, func(ctx *pulumi.Context) error {
		_, err := weir.NewJob(ctx, "producer", jobOn(at, binary))
		return err
	})
	up := func() (string, error) { return runUp(t, s) }
	if output, err := up(); err != nil {
		t.Fatal(err, output)
	}
	at, second.broken = second, jobUnit
	if output, err := up(); err == nil || !second.runs {
		t.Fatalf("the job was to be started on m2 and fail: %v\n%s", err, output)
	}
	at, second.broken = first, ""
	output, err := up()
	if err != nil {
		t.Fatal(err, output)
	}
	if !second.stopped() || first.stopped() {
		t.Errorf("with the old declaration: m2 was told to stop the job %t, m1 %t; want m2 alone; it said:\n%s", second.stopped(), first.stopped(), output)
	}
	state := stateOf(t, s)
	for _, unwanted := range []string{"initErrors", "unfinished", "PRIVATE KEY"} {
		if strings.Contains(string(state), unwanted) {
			t.Errorf("the state has %q:\n%s", unwanted, state)
		}
	}
}

// Commands treat the stack output as a description of the actual cluster, so a failed update must not change
// it.
func TestEngine_FailedUpdateKeepsStackOutput_WithPulumi(t *testing.T) {
	t.Parallel()
	m := startJobHost(t, "m1")
	h := m.Host()
	keys := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(keys, []byte(h.PrivateKey), 0o600); err != nil {
		t.Fatal(err)
	}
	s := newStack(t, stack.ProgramIn(t.TempDir()))
	up := func(machine string) (string, error) {
		t.Helper()
		config := fmt.Sprintf(`{"name": "lab", "machines": [{"name": %q, "address": %q, "port": %d, "hostKey": %q}], "ssh": {"privateKeyFile": %q}}`,
			machine, h.Address, h.Port, strings.TrimSpace(h.HostKey), keys)
		file := filepath.Join(s.Workspace().WorkDir(), "Pulumi.test.yaml")
		text, _ := os.ReadFile(file) // preserve the encryption salt
		salt, _, _ := strings.Cut(string(text), "config:")
		if err := os.WriteFile(file, []byte(salt+"config:\n  weir:cluster: "+config+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		output, err := runUp(t, s)
		t.Log(output)
		return outputOf(t, s), err
	}
	was, err := up("first")
	if err != nil || !strings.Contains(was, `"name":"first"`) {
		t.Fatalf("got %q, %v; want the cluster described", was, err)
	}
	m.broken = "host.conf"
	if now, err := up("second"); err == nil || !strings.Contains(err.Error(), "apply failed") || now != was {
		t.Errorf("after an up that failed (%v): got %s\nwant %s", err, now, was)
	}
}
