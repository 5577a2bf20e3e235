package samples

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sample is a code block that follows the comment <!-- sample: NAME --> on a page.
type sample struct{ page, name string }

var (
	stackFile = sample{"../../README.md", "stack-file"}
	plan      = sample{"../../README.md", "plan"}
	receipt   = sample{"../../README.md", "receipt"}
	status    = sample{"../../docs/troubleshooting.md", "status"}
	verify    = sample{"../../docs/monitoring.md", "verify"}
	doctor    = sample{"../../docs/troubleshooting.md", "doctor"}
)

// split returns the page's text before, inside and after the sample's code block.
func (s sample) split(t *testing.T) (before, text, after string) {
	t.Helper()
	page, err := os.ReadFile(s.page)
	if err != nil {
		t.Fatal(err)
	}
	parts := regexp.MustCompile("(?s)^(.*<!-- sample: " + s.name + " -->\n```\\w*\n)(.*?)(```\n.*)$").FindStringSubmatch(string(page))
	if parts == nil {
		t.Fatalf("%s has no sample %q", s.page, s.name)
	}
	return parts[1], parts[2], parts[3]
}

func (s sample) read(t *testing.T) string {
	t.Helper()
	_, text, _ := s.split(t)
	return text
}

// varying matches the parts that differ between runs: a cluster id, and any word with a digit, with its unit.
var varying = regexp.MustCompile(`cluster id \S+|\S*\d\S*( (ms|s|min|[kKMG]?i?B)\b)?`)

// shape returns a line without its alignment and its varying parts.
func shape(line string) string {
	return strings.Join(strings.Fields(varying.ReplaceAllString(line, "")), " ")
}

// unmatched returns the lines of a that have the shape of no line in b.
func unmatched(a, b string) []string {
	var shapes []string
	for _, line := range strings.Split(b, "\n") {
		shapes = append(shapes, shape(line))
	}
	return slices.DeleteFunc(strings.Split(a, "\n"), func(line string) bool { return slices.Contains(shapes, shape(line)) })
}

func TestUnmatched(t *testing.T) {
	const shown = "db-1  up   1.5 GiB free\nreceipt: 412 sent, longest pause 0.35 s"
	for _, c := range []struct {
		name, output string
		want         int
	}{
		{"other figures", "receipt: 97 sent, longest pause 1.20 s\ndb-3 up 900 MiB free", 0},
		{"a reworded line", "db-1  running   1.5 GiB free\nreceipt: 412 sent, longest pause 0.35 s", 1},
		{"no output", "", 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := unmatched(shown, c.output); len(got) != c.want {
				t.Errorf("got %q, want %d lines", got, c.want)
			}
		})
	}
}

// The samples are written together, so a manual edit of one makes them disagree.
func TestSamples_ComeFromOneRun(t *testing.T) {
	recording, err := os.ReadFile(recordingFile)
	if err != nil {
		t.Fatal(err)
	}
	shown := regexp.MustCompile(`</text>\n<text[^>]*>`).ReplaceAllString(string(recording), "") // long lines are wrapped
	summary := regexp.MustCompile(`(?m)^stack .*`).FindString(plan.read(t))
	for _, text := range []string{summary, strings.TrimSpace(receipt.read(t))} {
		if !strings.Contains(shown, text) {
			t.Errorf("%s does not show %q; run `make samples`", recordingFile, text)
		}
	}
	for _, machine := range regexp.MustCompile(`name: (\S+), address: ([\d.]+)`).FindAllStringSubmatch(stackFile.read(t), -1) {
		for _, s := range []sample{plan, status} {
			if !strings.Contains(s.read(t), machine[1]) {
				t.Errorf("the sample %q lacks machine %s of the stack file; run `make samples`", s.name, machine[1])
			}
		}
	}
	for _, s := range []sample{status, verify, doctor} {
		if !strings.HasPrefix(s.read(t), "$ ops "+s.name+"\n") {
			t.Errorf("the sample %q does not begin with its command", s.name)
		}
	}
}

const recordingFile = "../../docs/images/up.svg"
