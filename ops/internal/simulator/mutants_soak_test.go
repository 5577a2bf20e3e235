//go:build soak

package simulator

import (
	"bufio"
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	mutantSeed   = flag.Uint64("mutant-seed", 1, "the seed of the sample of TestMutants_Soak")
	mutantCount  = flag.Int("mutants", 40, "the size of that sample")
	mutantSearch = flag.String("mutant-search", "-sample=100 -seeds=300", "the flags of its searches; the default is that of make simulate")
	maxScenarios = flag.Int("mutant-scenarios", 100, "the number of scenarios after which a mutant has survived the searches")
)

// guarantees lists the conditions behind the README's first guarantee, which are part of every sample.
var guarantees = []string{"provision/kafka/rolling evaluateStop: !r.AllowUnderReplicated", "provision/kafka/cluster CanStopController: others < majority"}

// The results for a mutant.
const (
	bySearches  = "found by the searches"
	byUnitTests = "found only by its package's unit tests"
	survived    = "survived"
)

// minFoundPercent is the share of the sample that the searches and the unit tests must find together.
const minFoundPercent = 50

// TestMutants_Soak disables a seeded sample of the conditions that refuse or wait, one at a time, and reports which tests
// notice. All mutants share one build. One run of the searches records the scenarios in which each condition is true,
// because disabling it cannot affect the others. Each mutant then replays those, until the first violation.
func TestMutants_Soak(t *testing.T) {
	if os.Getenv(mutantVariable) != "" {
		replayUntilViolation(t, os.Stdin)
		return
	}
	all := conditions(t)
	chosen := slices.DeleteFunc(slices.Clone(all), func(c condition) bool { return !slices.Contains(guarantees, c.name) })
	if len(chosen) != len(guarantees) {
		t.Fatalf("found only %v of the conditions %q", chosen, guarantees)
	}
	all = slices.DeleteFunc(all, func(c condition) bool { return slices.Contains(guarantees, c.name) })
	slices.SortFunc(all, func(a, b condition) int { return cmp.Compare(a.rank(*mutantSeed), b.rank(*mutantSeed)) })
	chosen = append(chosen, all[:*mutantCount]...)
	b := &mutantBuilds{overlay: overlay(t, chosen), dir: t.TempDir(), binaries: map[string]string{}}
	reached, counts := b.record(t), map[string]int{}
	for i, c := range chosen {
		result, detail := b.evaluate(t, c, reached[c.id()])
		if t.Logf("%s (%s): %s; %s", c.id(), c.name, result, detail); i >= len(guarantees) {
			counts[result]++
		} else if result != bySearches {
			t.Errorf("the searches do not notice the absence of %s", c.name)
		}
	}
	t.Logf("%d of %d conditions: %v", *mutantCount, len(all), counts)
	if found := counts[bySearches] + counts[byUnitTests]; 100*found < minFoundPercent**mutantCount {
		t.Errorf("the tests find %d of %d mutants, want at least %d%%", found, *mutantCount, minFoundPercent)
	}
}

const (
	simulatorDir = "ops/internal/simulator"
	// replaying precedes each scenario in the output of replayUntilViolation, which a panic may end.
	replaying = "replaying: "
)

func replayUntilViolation(t *testing.T, scenarios io.Reader) {
	for lines := bufio.NewScanner(scenarios); lines.Scan(); {
		fmt.Println(replaying + lines.Text())
		if _, err := play(t, strings.Fields(lines.Text())); err != nil {
			t.Fatal(err)
		}
	}
}

// mutantBuilds holds the test binaries that contain the mutants, by the directory of their package.
type mutantBuilds struct {
	overlay, dir string
	binaries     map[string]string
}

// command returns the tests of a package with one mutant, or with none if id is empty.
func (b *mutantBuilds) command(t *testing.T, pkg, id string, args ...string) *exec.Cmd {
	if b.binaries[pkg] == "" {
		b.binaries[pkg] = filepath.Join(b.dir, path.Base(pkg)+".test")
		build := []string{"test", "-c", "-overlay", b.overlay, "-vet=off", "-ldflags=-s -w", "-o", b.binaries[pkg]}
		if pkg == simulatorDir {
			build = append(build, "-tags=soak")
		}
		if out, err := exec.CommandContext(t.Context(), "go", append(build, "weir/"+pkg)...).CombinedOutput(); err != nil {
			t.Fatalf("building the mutants: %v\n%s", err, out)
		}
	}
	c := exec.CommandContext(t.Context(), b.binaries[pkg], args...)
	c.Dir, c.Env = filepath.Join(moduleRoot, pkg), append(os.Environ(), mutantVariable+"="+id)
	return c
}

// record runs the searches without a mutant, and returns the scenarios in which each condition is true.
func (b *mutantBuilds) record(t *testing.T) map[string][]string {
	args := append(strings.Fields(*mutantSearch), "-test.run=^Test(Faults|Interruptions|Outages|Random)$", "-test.parallel=1", "-list-scenarios")
	out, err := b.command(t, simulatorDir, "", args...).Output()
	reached, fired, report := map[string][]string{}, map[string]bool{}, ""
	for line := range strings.Lines(string(out)) {
		if id, ok := strings.CutPrefix(line, firedPrefix); ok {
			fired[strings.TrimSpace(id)] = true
		} else if actions, ok := strings.CutPrefix(line, listedScenario); ok {
			for id := range fired {
				reached[id] = append(reached[id], actions)
			}
			clear(fired)
		} else {
			report += line
		}
	}
	if err != nil {
		t.Fatalf("the searches fail without a mutant: %v\n%s", err, report)
	}
	return reached
}

func (b *mutantBuilds) evaluate(t *testing.T, c condition, scenarios []string) (result, detail string) {
	slices.Sort(scenarios)
	rand.New(rand.NewPCG(*mutantSeed, 0)).Shuffle(len(scenarios), func(i, j int) { scenarios[i], scenarios[j] = scenarios[j], scenarios[i] })
	slices.SortStableFunc(scenarios, func(a, b string) int { return strings.Count(b, " lag:") - strings.Count(a, " lag:") }) // see laggingScenarios
	tried := scenarios[:min(len(scenarios), *maxScenarios)]
	if len(tried) > 0 {
		search := b.command(t, simulatorDir, c.id(), "-test.run=^"+t.Name()+"$", "-test.timeout=20m")
		search.Stdin = strings.NewReader(strings.Join(tried, ""))
		if out, err := search.CombinedOutput(); err != nil {
			last := bytes.LastIndex(out, []byte(replaying))
			if last < 0 {
				t.Fatalf("the search failed without a scenario: %v\n%s", err, out)
			}
			return bySearches, fmt.Sprintf("%.400s", strings.Join(strings.Fields(string(out[last:])), " "))
		}
	}
	detail = fmt.Sprintf("true in %d scenarios, of which %d were replayed", len(scenarios), len(tried))
	unitTests := func(id string) ([]byte, error) {
		return b.command(t, path.Dir(c.file), id, "-test.failfast", "-test.timeout=5m", "-test.skip=_With(Pulumi|Chromium|JVM)$").CombinedOutput()
	}
	if b.binaries[path.Dir(c.file)] == "" {
		if out, err := unitTests("none"); err != nil {
			t.Fatalf("the unit tests fail without a mutant: %v\n%s", err, out)
		}
	}
	if _, err := unitTests(c.id()); err != nil {
		return byUnitTests, detail
	}
	return survived, detail
}
