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
)

// TestTroubleshooting_MessagesExistInSource looks for the messages of the troubleshooting page in the code.
func TestTroubleshooting_MessagesExistInSource(t *testing.T) {
	_, table, found := strings.Cut(read(t, "troubleshooting.md"), "\n## Messages\n")
	table, _, _ = strings.Cut(table, "\n## ")
	rows := message.FindAllStringSubmatch(table, -1)
	if !found || len(rows) == 0 {
		t.Fatal("the troubleshooting page has no table of messages")
	}
	code := source(t)
	for _, row := range rows {
		for _, part := range variable.Split(row[1], -1) {
			if part = strings.Trim(part, " :;,"); len(part) > 5 && !strings.Contains(code, part) {
				t.Errorf("no message has %q, of %s", part, row[1])
			}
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
