package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	e2eDir     = "../../../testenv/e2e"
	suitesFile = e2eDir + "/suites_test.go"
	soakTag    = "//go:build soak"
)

var (
	testFunction     = regexp.MustCompile(`(?m)^func Test(\w+)\(\w+ \*testing\.T\)`)
	scenarioFunction = regexp.MustCompile(`(?m)^func test([A-Z]\w*)\(\w+ \*testing\.T\)`)
	// suiteList matches the list in suites.mk, and packageSuites the rule for those outside testenv/e2e.
	suiteList     = regexp.MustCompile(`(?m)^SUITES := (.*)$`)
	packageSuites = regexp.MustCompile(`(?m)^(suite-[a-z]+(?: suite-[a-z]+)*):$`)
)

// The Makefile runs only the suites, so a scenario outside them would never run.
func TestScenarios_BelongToOneSuite(t *testing.T) {
	suites, scenarios := read(t, suitesFile), 0
	for _, path := range sourceFiles(t) {
		text := read(t, path)
		if filepath.Dir(path) != e2eDir || path == suitesFile || strings.HasPrefix(text, soakTag) {
			continue
		}
		for _, name := range captures(testFunction, text) {
			t.Errorf("%s: Test%s belongs to no suite; rename it to test%[2]s and list it in %s", path, name, suitesFile)
		}
		for _, name := range captures(scenarioFunction, text) {
			scenarios++
			if n := strings.Count(suites, "\tt.Run(\""+name+"\", test"+name+")"); n != 1 {
				t.Errorf("%s: test%s is listed %d times in %s, want once", path, name, n, suitesFile)
			}
		}
	}
	if listed := strings.Count(suites, "\tt.Run(\""); scenarios != listed {
		t.Errorf("found %d scenarios, but %s lists %d", scenarios, suitesFile, listed)
	}
}

func TestSuites_MatchMakefile(t *testing.T) {
	makefile := read(t, "../../suites.mk")
	listed := strings.Fields("article " + strings.Join(captures(suiteList, makefile), " ")) // `make test` runs the article suite
	defined := slices.Concat(captures(testFunction, read(t, suitesFile)), captures(packageSuites, makefile))
	defined = strings.Fields(strings.ToLower(strings.ReplaceAll(strings.Join(defined, " "), "suite-", "")))
	slices.Sort(listed)
	slices.Sort(defined)
	if !slices.Equal(listed, defined) {
		t.Errorf("got the suites %v in suites.mk, want %v", listed, defined)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// captures returns the first group of every match of pattern in text.
func captures(pattern *regexp.Regexp, text string) (all []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}
