//go:build soak

package simulator

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// mutant undoes a safety fix, by replacing text in a file below provision/kafka. In new, OLD represents the old text, and
// MUTATED for a condition that is true while the mutant is selected, so that all mutants share one build.
type mutant struct{ name, file, old, new string }

var mutants = []mutant{
	{"a machine that is added in CA step 1 gets a certificate of the new CA", "pki/issuer.go",
		"cert, unavailable := i.signedByOldCA(s, names)", "if MUTATED { return i.signedBy(*i.Now.CA, s, names) }; OLD"},
	{"an empty broker starts although it may have had the last copy", "internal/loss/check.go",
		"f, err := c.assess(ctx, starts)", "if MUTATED { return nil, nil }; OLD"},
	{"the old voters leave before the brokers know the new ones", "roles/plan.go",
		"registered && c.isStale(n, known, p)", "OLD && !MUTATED"},
	{"a former voter keeps its vote for itself", "storage/vote.go",
		"v.Quorum == nil || v.Votes(id)", "OLD || MUTATED"},
	{"ACLs survive while authentication is disabled", "encryption/revocation.go",
		"at < 0 || at == 0", "MUTATED || OLD"},
	{"the inter-broker listener changes in one rolling restart", "encryption/encryption.go",
		"used == nil && !opens", "OLD || MUTATED"},
	{"a broker stops although another one is out of sync", "rolling/guard.go",
		"warn, block := v.CanStop(id)", "if MUTATED { return nil, nil }; OLD"},
	{"a replaced disk keeps its old voter", "rolling/quorum.go",
		"voter.Directory.String() != n.Directory", "OLD && !MUTATED"},
	{"a controller stops although the others are no majority", "cluster/quorum.go",
		"others < majority", "OLD && !MUTATED"},
	{"a removed controller blocks the feature levels", "rolling/registrations.go",
		"c.Listener = listener", "if MUTATED { continue }; OLD"},
}

// replayLine matches the part of a failure that names its scenario.
var replayLine = regexp.MustCompile(`SCENARIO='([^']*)'`)

// TestMutants_Soak requires the searches, which know nothing about the mutants, to find all but one of them. They run
// only the sample of CI, which can miss a fault that few scenarios show.
func TestMutants_Soak(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "simulator.test")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", overlay(t), "-vet=off", "-ldflags=-s -w", "-o", binary).CombinedOutput(); err != nil {
		t.Fatalf("building the mutants: %v\n%s", err, out)
	}
	var missed []string
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			search := exec.CommandContext(t.Context(), binary, "-test.run", "^(TestInterruptions|TestRandom)$", "-test.failfast", "-sample=100", "-seeds=300")
			search.Env = append(os.Environ(), "WEIR_MUTANT="+m.name)
			out, err := search.CombinedOutput()
			if err == nil {
				missed = append(missed, m.name)
				t.Log("not found")
				return
			}
			if !replayLine.Match(out) {
				t.Fatalf("the search failed without a scenario: %v\n%s", err, out)
			}
			scenario := string(replayLine.FindSubmatch(out)[1])
			if _, err := play(t, strings.Fields(scenario)); err != nil {
				t.Fatalf("%q also fails without the mutant: %v", scenario, err)
			}
			t.Logf("found by %q", scenario)
		})
	}
	if len(missed) > 1 {
		t.Errorf("the simulator did not find %q", missed)
	}
}

// overlay returns the path of a file for the go command's flag -overlay, which adds the mutants to the source.
func overlay(t *testing.T) string {
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for i, m := range mutants {
		original, _ := filepath.Abs(filepath.Join("../../../provision/kafka", m.file))
		text, err := os.ReadFile(original)
		if n := strings.Count(string(text), m.old); n != 1 || replace[original] != "" {
			t.Fatalf("%s must have the text %q once, and no other mutant, but has it %d times: %v", m.file, m.old, n, err)
		}
		changed := strings.NewReplacer("OLD", m.old, "MUTATED", fmt.Sprintf("(mutant == %q)", m.name)).Replace(m.new)
		replace[original] = write(fmt.Sprint(i, ".go"), strings.Replace(string(text), m.old, changed, 1))
		pkg := filepath.Dir(original)
		replace[filepath.Join(pkg, "mutant.go")] = write(fmt.Sprint(i, "_mutant.go"),
			fmt.Sprintf("package %s\nimport \"os\"\nvar mutant = os.Getenv(\"WEIR_MUTANT\")\n", filepath.Base(pkg)))
	}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	return write("overlay.json", string(text))
}
