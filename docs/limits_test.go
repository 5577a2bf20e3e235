package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each section of the limits has many rows, so a link to its heading leaves the reader searching. Only the README,
// which gives an overview, may link to a heading.
func TestLimits_LinksNameARow(t *testing.T) {
	_, limits, found := strings.Cut(read(t, "platforms.md"), "\n## Limits\n")
	if !found {
		t.Fatal("platforms.md has no section Limits")
	}
	headings := append(anchors(rowAnchor.ReplaceAllString(limits, "")), "limits")
	reference := regexp.MustCompile(`platforms\.md#([\w-]+)`)
	texts := pages(t)
	delete(texts, "../README.md")
	texts["the Go source"] = source(t)
	for name, text := range texts {
		for _, r := range reference.FindAllStringSubmatch(text, -1) {
			if slices.Contains(headings, r[1]) {
				t.Errorf(`%s links to %s; link to a row, whose first cell starts with <a id="NAME"></a>`, name, r[0])
			}
		}
	}
}

// A link to an anchor that occurs twice leads to the first one.
func TestDocs_RowAnchorsAreUnique(t *testing.T) {
	for page, text := range pages(t) {
		all := anchors(text)
		for _, row := range rowAnchor.FindAllStringSubmatch(text, -1) {
			if slices.Contains(all[slices.Index(all, row[1])+1:], row[1]) {
				t.Errorf("%s has the anchor %s more than once", page, row[1])
			}
		}
	}
}
