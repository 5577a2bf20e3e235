package webtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// axe is the path of axe-core, the accessibility checker.
const axe = ".ci/tools/axe/node_modules/axe-core/axe.min.js"

// findings is a script that returns axe-core's serious and critical violations, one rule and element per line.
const findings = `axe.run(document, {resultTypes: ['violations']}).then((r) => r.violations
	.filter((v) => ['serious', 'critical'].includes(v.impact))
	.flatMap((v) => v.nodes.map((n) => v.id + ': ' + v.help + ': ' + n.html + ' ' + n.failureSummary)).join('\n'))`

// CheckAccessibility fails the test if the page has accessibility violations.
func (b *Browser) CheckAccessibility() {
	b.t.Helper()
	if found := b.Violations(); found != "" {
		b.t.Errorf("the page has accessibility violations:\n%s", found)
	}
}

// Violations returns the page's serious and critical accessibility violations, one per line.
func (b *Browser) Violations() string {
	b.t.Helper()
	// Wait for the bar animations to finish, so that axe-core does not check a transient state.
	b.Value("Promise.all(document.getAnimations().map((a) => a.finished.catch(() => 0)))")
	_, err := chromedp.Run(b.ctx, chromedp.Evaluate[any](read(b.t, axe)+";0"))
	b.must("load axe-core", err)
	return b.Value("await " + findings)
}

// read returns the contents of a file relative to the module root.
func read(t testing.TB, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil || dir == filepath.Dir(dir) {
			break
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, name))
	if errors.Is(err, os.ErrNotExist) {
		t.Fatalf("%v; run `make setup SETUP=--browser`, or run npm ci in %s", err, strings.SplitN(name, "/node_modules", 2)[0])
	} else if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
