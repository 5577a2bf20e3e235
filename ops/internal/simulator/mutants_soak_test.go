//go:build soak

package simulator

import (
	"bufio"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/provision/remote/parallel"
)

var (
	mutantSeed   = flag.Uint64("mutant-seed", 7, "the seed of the sample of TestMutants_Soak")
	mutantCount  = flag.Int("mutants", 20, "the size of that sample")
	mutantSearch = flag.String("mutant-search", "-sample=400 -seeds=60", "the flags of its sampled searches; the default is about a quarter of make simulate")
	maxScenarios = flag.Int("mutant-scenarios", 25, "the number of scenarios after which a mutant has survived the searches")
)

// guarantees lists the conditions behind the README's first guarantee, which are part of every sample.
var guarantees = []string{"provision/kafka/procedure/restartgate evaluateStop: !r.AllowUnderReplicated", "provision/kafka/procedure/quorum Stop: all >= minRedundant && others <= all/2"}

// The results for a mutant.
const (
	bySearches = "found by the searches"
	// byWording means that weir has behaved correctly, but its output no longer names the cause.
	byWording   = "found by the searches only in the output"
	byUnitTests = "found only by its package's unit tests"
	survived    = "survived"
)

// The shares of the sample that the searches must find, and that they and the unit tests must find together.
// Each is one mutant below the measurement in the package comment.
const minSearchPercent, minFoundPercent = 75, 95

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
	b := &mutantBuilds{overlay: overlay(t, all), dir: t.TempDir()}
	reached := b.record(t)
	for _, c := range all {
		if len(reached[c.id()]) == 0 {
			t.Logf("true in no scenario: %s (%s)", c.id(), c.name)
		}
	}
	all = slices.DeleteFunc(all, func(c condition) bool { return slices.Contains(guarantees, c.name) })
	slices.SortFunc(all, func(a, b condition) int { return cmp.Compare(a.rank(*mutantSeed), b.rank(*mutantSeed)) })
	chosen = append(chosen, all[:*mutantCount]...)
	results, counts := make([]string, len(chosen)), map[string]int{}
	t.Run("mutants", func(t *testing.T) {
		for i, c := range chosen {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				t.Parallel()
				result, detail := b.evaluate(t, c, reached[c.id()])
				t.Logf("%s (%s): %s; %s", c.id(), c.name, result, detail)
				if results[i] = result; i < len(guarantees) && result != bySearches {
					t.Errorf("the searches do not notice the absence of %s", c.name)
				}
			})
		}
	})
	for _, result := range results[len(guarantees):] {
		counts[result]++
	}
	t.Logf("%d of %d conditions: %v", *mutantCount, len(all), counts)
	found := counts[bySearches] + counts[byWording]
	if 100*found < minSearchPercent**mutantCount {
		t.Errorf("the searches find %d of %d mutants, want at least %d%%", found, *mutantCount, minSearchPercent)
	}
	if found += counts[byUnitTests]; 100*found < minFoundPercent**mutantCount {
		t.Errorf("the tests find %d of %d mutants, want at least %d%%", found, *mutantCount, minFoundPercent)
	}
}

// TestMutants_Planner_Soak disables every refusal and wait of the quorum's planner in turn. Its own tests must notice each.
func TestMutants_Planner_Soak(t *testing.T) {
	planner := slices.DeleteFunc(conditions(t), func(c condition) bool { return path.Dir(c.file) != plannerDir })
	if len(planner) == 0 {
		t.Fatalf("%s has no conditions", plannerDir)
	}
	b := &mutantBuilds{overlay: overlay(t, planner), dir: t.TempDir()}
	tests := func(id string) ([]byte, error) {
		return b.command(t, plannerDir, id, "-test.failfast", "-events=1").CombinedOutput()
	}
	if out, err := tests("none"); err != nil {
		t.Fatalf("the tests fail without a mutant: %v\n%s", err, out)
	}
	for _, c := range planner {
		if _, err := tests(c.id()); err == nil {
			t.Errorf("%s (%s): %s", c.id(), c.name, survived)
		} else {
			t.Logf("%s (%s): found", c.id(), c.name)
		}
	}
}

const (
	plannerDir   = "provision/kafka/procedure/quorum"
	simulatorDir = "ops/internal/simulator"
	// replaying precedes each scenario in the output of replayUntilViolation, which a panic may end.
	replaying = "replaying: "
	// unexplained precedes a scenario that violates only the invariant explained.
	unexplained = "unexplained: "
)

func replayUntilViolation(t *testing.T, scenarios io.Reader) {
	for lines := bufio.NewScanner(scenarios); lines.Scan(); {
		fmt.Println(replaying + lines.Text())
		if _, err := play(t, strings.Fields(lines.Text())); violates(err, explained) {
			fmt.Println(unexplained + lines.Text())
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// mutantBuilds holds the test binaries that contain the mutants.
type mutantBuilds struct {
	overlay, dir string
	// binaries maps the directory of a package to the function that builds its tests once.
	binaries sync.Map
}

// command returns the tests of a package with one mutant, or with none if id is empty.
func (b *mutantBuilds) command(t *testing.T, pkg, id string, args ...string) *exec.Cmd {
	binary := filepath.Join(b.dir, path.Base(pkg)+".test")
	build, _ := b.binaries.LoadOrStore(pkg, sync.OnceValues(func() ([]byte, error) {
		build := []string{"test", "-c", "-overlay", b.overlay, "-vet=off", "-ldflags=-s -w", "-o", binary}
		if pkg == simulatorDir {
			build = append(build, "-tags=soak")
		}
		return exec.CommandContext(t.Context(), "go", append(build, "weir/"+pkg)...).CombinedOutput()
	}))
	if out, err := build.(func() ([]byte, error))(); err != nil {
		t.Fatalf("building the mutants: %v\n%s", err, out)
	}
	c := exec.CommandContext(t.Context(), binary, args...)
	c.Dir, c.Env = filepath.Join(moduleRoot, pkg), append(os.Environ(), mutantVariable+"="+id)
	return c
}

// record runs the searches without a mutant, and returns the scenarios in which each condition is true.
func (b *mutantBuilds) record(t *testing.T) map[string][]string {
	var searches []*exec.Cmd // separate processes, because the output of concurrent scenarios would mix
	for _, tests := range []string{"Faults|Hazards|Outages|Random", "Interruptions", "Regressions"} {
		searches = append(searches, b.command(t, simulatorDir, "", append(strings.Fields(*mutantSearch), "-test.run=^Test("+tests+")$", "-test.parallel=1", "-list-scenarios")...))
	}
	outputs, errs := parallel.Try(searches, (*exec.Cmd).Output)
	out, err := slices.Concat(outputs...), errors.Join(errs...)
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

// aimed matches the words of the scenarios that are replayed first, because they aim at a single check.
var aimed = regexp.MustCompile(` (lag:|refused=|fails=|succeeds)`)

func (b *mutantBuilds) evaluate(t *testing.T, c condition, scenarios []string) (result, detail string) {
	slices.Sort(scenarios)
	rand.New(rand.NewPCG(*mutantSeed, 0)).Shuffle(len(scenarios), func(i, j int) { scenarios[i], scenarios[j] = scenarios[j], scenarios[i] })
	slices.SortStableFunc(scenarios, func(a, b string) int { return len(aimed.FindAllString(b, -1)) - len(aimed.FindAllString(a, -1)) })
	tried := scenarios[:min(len(scenarios), *maxScenarios)]
	replay := func(id string, scenarios ...string) (string, error) {
		search := b.command(t, simulatorDir, id, "-test.run=^TestMutants_Soak$", "-test.timeout=20m")
		search.Stdin = strings.NewReader(strings.Join(scenarios, ""))
		out, err := search.CombinedOutput()
		return string(out), err
	}
	out, err := replay(c.id(), tried...)
	if err != nil {
		last := strings.LastIndex(out, replaying)
		if last < 0 {
			t.Fatalf("the search failed without a scenario: %v\n%s", err, out)
		}
		scenario, _, _ := strings.Cut(out[last+len(replaying):], "\n")
		if out, err := replay("none", scenario); err != nil {
			t.Fatalf("the scenario also fails without a mutant: %v\n%s", err, out)
		}
		return bySearches, fmt.Sprintf("%.400s", strings.Join(strings.Fields(out[last:]), " "))
	}
	if _, rest, found := strings.Cut(out, unexplained); found {
		scenario, _, _ := strings.Cut(rest, "\n")
		return byWording, scenario
	}
	detail = fmt.Sprintf("true in %d scenarios, of which %d were replayed", len(scenarios), len(tried))
	unitTests := func(id string) ([]byte, error) {
		return b.command(t, path.Dir(c.file), id, "-test.failfast", "-test.timeout=5m", "-test.skip=_With(Pulumi|Chromium|JVM)$").CombinedOutput()
	}
	if _, err := unitTests(c.id()); err == nil {
		return survived, detail
	}
	if out, err := unitTests("none"); err != nil {
		t.Fatalf("the unit tests fail without a mutant: %v\n%s", err, out)
	}
	return byUnitTests, detail
}
