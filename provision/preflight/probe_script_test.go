package preflight

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestProbeScript_FindsJavaWithoutCompiler(t *testing.T) {
	const version = `JAVA_VERSION="17.0.13"` + "\n"
	for name, c := range map[string]struct {
		release, listed string
		want            bool
	}{
		"in the release file":     {version + `MODULES="java.base jdk.compiler"`, "", false},
		"not in the release file": {version + `MODULES="java.base java.compiler"`, "", true},
		"listed":                  {version, "java.base@17 jdk.compiler@17", false},
		"not listed":              {version, "java.base@17 java.compiler@17", true},
		"unknown":                 {version, "", false},
	} {
		home := t.TempDir()
		if err := os.WriteFile(home+"/release", []byte(c.release), 0o644); err != nil {
			t.Fatal(err)
		}
		fakes := fmt.Sprintf("times=1\ncommand() { echo %s/bin/java; }\ntimeout() { echo %s; }\n", home, c.listed)
		out, err := exec.Command("sh", "-c", "mkdir "+home+"/bin\n"+fakes+probePrelude+"echo end").Output()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := parseLines(string(out)); got.noCompiler != c.want || err != nil {
			t.Errorf("%s: got %t, %v; want %t", name, got.noCompiler, err, c.want)
		}
	}
}

func TestProbeScript_ConcurrentLinesDoNotInterleave(t *testing.T) {
	const writers = `
many() { for n in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do row name "$1" 10.0.0.1 10.0.0.2 fe80::1; done; }
for w in a b c d e f g h; do
  { many "$w"; many "$w"; many "$w"; many "$w"; many "$w"; } &
done
wait
row name alone
`
	for _, shell := range []string{"sh", "bash"} {
		out, err := exec.Command(shell, "-c", probePrelude+writers).Output()
		if err != nil {
			t.Fatal(err)
		}
		whole := 0
		for line := range strings.Lines(string(out)) {
			if rest, is := strings.CutPrefix(line, "name\t"); is && strings.HasSuffix(rest, "\t10.0.0.1\t10.0.0.2\tfe80::1\n") && len(rest) == len("a\t10.0.0.1\t10.0.0.2\tfe80::1\n") {
				whole++
			}
		}
		if whole != 800 || !strings.HasSuffix(string(out), "name\talone\n") {
			t.Errorf("%s: %d of 800 lines arrived whole; the last is %q", shell, whole, out[max(0, len(out)-20):])
		}
	}
}
