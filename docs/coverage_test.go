package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// submatches returns the words of the first group in every match of pattern.
func submatches(pattern, text string) (words []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		words = append(words, strings.Fields(strings.Trim(match[1], "'"))...)
	}
	return words
}

// suites returns the suites of `make e2e`, and the test functions of suites_test.go, which include the suite of `make test`.
func suites(t *testing.T) []string {
	t.Helper()
	return append(submatches(`(?m)^SUITES +:= (.*)$`, read(t, "../.ci/suites.mk")),
		submatches(`(?m)^func test(\w+)\(t \*testing\.t\)`, strings.ToLower(read(t, "../testenv/e2e/suites_test.go")))...)
}

func TestDocs_SuitesAndShardsExist(t *testing.T) {
	shards := submatches(`(?m)^([a-z0-9-]+):`, read(t, "../.ci/shards"))
	for kind, existing := range map[string][]string{"suite": suites(t), "shard": shards} {
		found := 0
		for page, text := range pages(t) {
			arguments := submatches(`\b`+strings.ToUpper(kind)+`=('[^']+'|[a-z0-9-]+)`, text)
			for _, name := range append(arguments, submatches(`\b`+kind+"\\s`([a-z0-9-]+)`", text)...) {
				if found++; !slices.Contains(existing, name) {
					t.Errorf("%s mentions the %s %s, which does not exist", page, kind, name)
				}
			}
		}
		if found == 0 {
			t.Errorf("no page mentions a %s; the patterns may be out of date", kind)
		}
	}
}
