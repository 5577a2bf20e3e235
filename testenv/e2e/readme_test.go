package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

const (
	readmeStack   = "e2e-readme"
	readmeNetwork = "172.30.122."

	maxFirstUpLines     = 200
	maxDiagnosticsLines = 35
)

// uncountedLines matches the output cluster, and the lines whose number depends on the speed of the host.
var uncountedLines = regexp.MustCompile(`(?m)^(@ .*|.* elapsed\).*|[ +]+cluster *: .*(\n {8}.*)*)\n`)

// readme follows the README's pulumi up, with the default stack file under other names and addresses.
type readme struct{ shell }

func testReadme_PulumiUp(t *testing.T) {
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), readmeStack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	t.Setenv("WEIR_SLOW", busyHost)
	r := readme{newShell(t, newTestProject(t), readmeStack)}
	r.rewrite(t, "../../docs/examples/Pulumi.local.yaml", "172.30.77.", readmeNetwork, "weir-", "readme-",
		"    verify:", "    containers: {subnet: "+readmeNetwork+"0/24}\n    verify:")
	step(t, "install", r.install)
	step(t, "ops verify", r.verify)
	step(t, "no changes", r.updateWithoutChanges)
	step(t, "rolling restart", r.restart)
	step(t, "destroy", r.destroy)
}

// rewrite writes the stack file from a file and pairs of replacements.
func (r readme) rewrite(t *testing.T, from string, pairs ...string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err == nil {
		err = r.p.write(readmeStack, strings.NewReplacer(pairs...).Replace(string(text)))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (r readme) install(t *testing.T) {
	out := r.must(t, 0, "pulumi stack select --create "+readmeStack+" && pulumi up --yes").stdout
	t.Log(out)
	_, update, _ := strings.Cut(out, "\nUpdating (")
	_, diagnostics, _ := strings.Cut(update, "\nDiagnostics:")
	diagnostics, _, _ = strings.Cut(diagnostics, "\nOutputs:")
	wantAll(t, diagnostics, "the checks passed", "2 jobs running")
	if got := strings.Count(diagnostics, "\n"); got > maxDiagnosticsLines {
		t.Errorf("got %d lines of diagnostics, want at most %d", got, maxDiagnosticsLines)
	}
	if got := strings.Count(uncountedLines.ReplaceAllString(out, ""), "\n"); got > maxFirstUpLines {
		t.Errorf("got %d lines, want at most %d", got, maxFirstUpLines)
	}
	wantAll(t, r.must(t, 0, "ops runs show last").stdout, "/myid")
	wantAll(t, strings.ReplaceAll(r.must(t, 0, "pulumi stack output --json").stdout, readmeNetwork, "NET."),
		`"bootstrapServers": "NET.11:9092,NET.12:9092,NET.13:9092"`, `"rankingUrl": "http://NET.12:9480/"`, `"dashboardUrl": "http://NET.11:9090/consoles/weir.html"`)
}

func (r readme) verify(t *testing.T) {
	wantAll(t, r.must(t, 0, "ops verify --exit-when-healthy").stdout, "2 of 2 followers", "2 jobs running", "is healthy")
}

func (r readme) updateWithoutChanges(t *testing.T) {
	r.must(t, 0, "pulumi up --yes --skip-preview --expect-no-changes")
	wantAll(t, r.must(t, 0, "ops repair --dry-run").stdout, "no changes")
	wantAll(t, r.must(t, 0, "ops up --yes --no-verify").stdout, "no changes")
}

func (r readme) restart(t *testing.T) {
	invocation := func(name string) string {
		return on(t, testenv.Machine{Stack: readmeStack, Name: name}, "systemctl show -p InvocationID weir-kafka.service")
	}
	before := map[string]string{}
	for _, name := range []string{"readme-1", "readme-2", "readme-3"} {
		before[name] = invocation(name)
	}
	r.rewrite(t, filepath.Join(r.p.dir, "Pulumi."+readmeStack+".yaml"), "config: {", "config: {queued.max.requests: 1000, ")
	out := r.must(t, 0, "pulumi up --yes").stdout
	t.Log(out)
	wantAll(t, out, "rolling restart order", "receipt: ", "the checks passed")
	r.p.wantReceipt(t, readmeStack)
	for name, was := range before {
		if invocation(name) == was {
			t.Errorf("%s: got the same broker process, want a restart", name)
		}
	}
}

func (r readme) destroy(t *testing.T) {
	r.must(t, 0, "pulumi destroy --yes --skip-preview")
	if left, err := testenv.Sweep(t.Context(), readmeStack); err != nil || len(left) > 0 {
		t.Errorf("got the leftovers %v and the error %v, want none", left, err)
	}
}
