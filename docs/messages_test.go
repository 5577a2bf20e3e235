package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// message matches the first cell of a row in the table of messages.
	message = regexp.MustCompile("(?m)^\\| (`[^|]*`)[^|]*\\|")
	// variable matches the placeholders and other variable parts of a message.
	variable = regexp.MustCompile("\\.\\.\\.|\\w+\\.[A-Za-z]\\w+|`(, `)?|\"[A-Z]\"|\\b[A-Z]\\b|[0-9][0-9ms.]*")
	// joined matches the concatenation between two halves of a Go string literal that is split across lines.
	joined = regexp.MustCompile(`" \+\s*"`)
	// manualReference matches a reference to a page of the manual, with an optional anchor.
	manualReference = regexp.MustCompile(`\bdocs/([\w/-]+\.md)(?:#([\w-]+))?`)
	// pageConstant matches the declaration of a constant that holds the path of a page.
	pageConstant = regexp.MustCompile(`(\w+) += "(docs/[\w/-]+\.md)"`)
)

// TestDocs_QuotedMessagesExistInSource checks that the fixed parts of the messages in the manual's tables appear in
// the source.
func TestDocs_QuotedMessagesExistInSource(t *testing.T) {
	code := source(t)
	for page, title := range map[string]string{"troubleshooting.md": "## Messages", "disaster-recovery.md": "# Disaster recovery"} {
		_, table, _ := strings.Cut(read(t, page), title+"\n")
		table, _, _ = strings.Cut(table, "\n## ")
		rows := message.FindAllStringSubmatch(table, -1)
		if len(rows) == 0 {
			t.Errorf("%s has no table of messages under %q", page, title)
		}
		for _, row := range rows {
			for _, part := range variable.Split(row[1], -1) {
				if part = strings.Trim(part, " :;,"); len(part) > 5 && !strings.Contains(code, part) {
					t.Errorf("%s quotes %s, but the source does not contain %q", page, row[1], part)
				}
			}
		}
	}
}

// TestSource_ManualReferencesResolve checks that the pages and sections that the source refers to exist.
func TestSource_ManualReferencesResolve(t *testing.T) {
	code := source(t)
	for _, c := range pageConstant.FindAllStringSubmatch(code, -1) {
		code = strings.ReplaceAll(code, c[1]+` + "#`, ` "`+c[2]+"#") // inline the constant before an anchor
	}
	references := manualReference.FindAllStringSubmatch(code, -1)
	if len(references) == 0 {
		t.Fatal("the source does not refer to the manual; the pattern may be out of date")
	}
	targets := anchorCache{}
	for _, r := range references {
		page, anchor := r[1], r[2]
		if _, err := os.Stat(page); err != nil {
			t.Errorf("the source refers to %s: %v", r[0], err)
		} else if anchor != "" && !targets.has(t, page, anchor) {
			t.Errorf("the source refers to %s, but the page has no such heading", r[0])
		}
	}
}

// source returns all non-test Go source, concatenated.
func source(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	for _, part := range []string{"infra", "provision", "jobs", "ops", "testenv"} {
		err := filepath.WalkDir("../"+part, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			all.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return joined.ReplaceAllString(all.String(), "")
}
