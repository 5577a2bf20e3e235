package docs

import (
	"fmt"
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

func TestAccessLogExample_PageIDs(t *testing.T) {
	var log, want strings.Builder
	for _, c := range []struct{ target, page string }{
		{"/viral?fbclid=1", "/viral"},
		{"/viral?UTM_source=a&gclid=2", "/viral"},
		{"/read?utm_medium=mail&id=7&q=a%20b&_ga=1", "/read?id=7&q=a%20b"},
		{"/search?q=fbclid&not_utm_x=1", "/search?q=fbclid&not_utm_x=1"},
		{"/view?file=a.png", "/view?file=a.png"},
		{"/wiki/Node.js", "/wiki/Node.js"},
		{"/static/app.js", ""},
		{"/a.json", ""},
		{"/a.mp4?t=3", ""},
		{"/a.wasm", ""},
		{"/a.webmanifest", ""},
	} {
		fmt.Fprintf(&log, `a - - [04/Jan/2027:10:00:00 +0000] "GET %s HTTP/1.1" 200 5`+"\n", c.target)
		if c.page != "" {
			fmt.Fprintf(&want, `{"value": "%s|1|0|0", "time": "2027-01-04T10:00:00+00:00"}`+"\n", c.page)
		}
	}
	script := exec.CommandContext(t.Context(), "python3", "examples/access_log.py")
	script.Stdin = strings.NewReader(log.String())
	got, err := script.Output()
	if err != nil || string(got) != want.String() {
		t.Errorf("got %v and\n%s\nwant\n%s", err, got, &want)
	}
}
