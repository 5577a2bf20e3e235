package docs

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAccessLogExample_Variants(t *testing.T) {
	const log = `a - - [01/Dec/2026:10:00:00 +0800] "GET /a|b?id=1 HTTP/1.1" 200 5 "-" "browser"
a - - [01/Dec/2026:10:00:01 +0800] "GET /site.CSS?v=2 HTTP/1.1" 200 5
a - - [01/Dec/2026:10:00:02 +0800] "GET /gone HTTP/1.1" 404 5
a - - [01/Dec/2026:10:00:03 +0800] "-" 400 0
`
	const want = `{"value": "/a%7Cb?id=1|1|0|0", "time": "2026-12-01T10:00:00+08:00"}` + "\n"
	for name, text := range map[string]string{
		"clean": log, "byte order mark": "\ufeff" + log, "no last line end": strings.TrimSpace(log),
		"CRLF": strings.ReplaceAll(log, "\n", "\r\n"), "CR": strings.ReplaceAll(log, "\n", "\r"), "blank lines": strings.ReplaceAll(log, "\n", "\n \n"),
	} {
		var summary strings.Builder
		script := exec.CommandContext(t.Context(), "python3", "examples/access_log.py")
		script.Stdin, script.Stderr = strings.NewReader(text), &summary
		if got, err := script.Output(); err != nil || string(got) != want || !strings.Contains(summary.String(), "1 visits, 2 skipped, 1 unreadable") {
			t.Errorf("%s: got %q, %q and %v, want %q and a summary", name, got, &summary, err, want)
		}
	}
}
