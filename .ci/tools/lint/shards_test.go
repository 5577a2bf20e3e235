package lint

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// maxShardMinutes keeps a shard short enough to repeat after a fix.
const maxShardMinutes = 30

var (
	fuzzFunction = regexp.MustCompile(`(?m)^func (Fuzz\w*)\(\w+ \*testing\.F\)`)
	shardHeader  = regexp.MustCompile(`^([a-z][a-z0-9-]*):( .*)?$`)
	shardEntry   = regexp.MustCompile(`^ +~?(\d+) +(\S+) +((?:Test|Fuzz)\w*)$`)
)

// `make soak` runs only the shards, so a soak test or fuzz target outside them would never run.
func TestShards_ListEverySoakTestAndFuzzTargetOnce(t *testing.T) {
	var defined []string
	for _, path := range sourceFiles(t) {
		if !strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, dir := read(t, path), strings.TrimPrefix(filepath.Dir(path), "../../../")
		for _, name := range captures(fuzzFunction, text) {
			defined = append(defined, dir+" "+name)
		}
		if strings.HasPrefix(text, soakTag) {
			for _, name := range captures(testFunction, text) {
				defined = append(defined, dir+" Test"+name)
			}
		}
	}
	for _, problem := range shardProblems(read(t, "../../shards"), defined) {
		t.Errorf(".ci/shards: %s", problem)
	}
}

func TestShards_ProblemsAreReported(t *testing.T) {
	const valid = "# comment\na: make fixtures\n  ~29  p  TestOne\n  1  p  FuzzTwo\n\nb: make simulate\n"
	for _, c := range []struct{ name, list, want string }{
		{"valid", valid, ""},
		{"unlisted test", "a:\n  1  p  FuzzTwo\n", "p TestOne belongs to no shard"},
		{"unlisted fuzz target", "a:\n  1  p  TestOne\n", "p FuzzTwo belongs to no shard"},
		{"two shards", valid + "  1  p  TestOne\n", "p TestOne is listed 2 times, in [a b]"},
		{"wrong package", valid + "  1  q  TestOne\n", "q TestOne is not a soak test or a fuzz target"},
		{"too long", strings.Replace(valid, "29", "30", 1), "shard a takes 31 minutes, want at most 30"},
		{"duplicate name", valid + "a:\n", "shard a is defined twice"},
		{"no duration", valid + "  p  TestOne\n", `invalid line "  p  TestOne"`},
		{"entry before the first shard", "  1  p  TestOne\n" + valid, `invalid line "  1  p  TestOne"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := strings.Join(shardProblems(c.list, []string{"p TestOne", "p FuzzTwo"}), "\n"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestSoak_ResumeSkipsOnlyPassedShards(t *testing.T) {
	dir, script := soakCheckout(t, map[string]string{".ci/shards": "a: test ! -e interrupt || kill -KILL 0\nb: test -e fixed\n"})
	for _, run := range []struct {
		before, resume, started string
		passes                  bool
	}{
		{"true", "1", "a b", false},
		{"touch fixed", "1", "b", true},
		{"true", "1", "", true},
		{"touch interrupt", "", "a", false},
		{"rm interrupt", "1", "a", true},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", run.before+` && bash "$0" a b`, script)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "WEIR_SOAK_RESULTS=", "RESUME="+run.resume)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the shard kills its process group
		out, err := cmd.CombinedOutput()
		started := strings.Join(captures(regexp.MustCompile(`starting shard (\w+)`), string(out)), " ")
		if started != run.started || (err == nil) != run.passes {
			t.Fatalf("got the shards %q and the error %v, want %+v:\n%s", started, err, run, out)
		}
	}
}

func TestSoak_ResumeSkipsPassedTests(t *testing.T) {
	dir, script := soakCheckout(t, map[string]string{
		".ci/shards": "a:\n  1  p  TestOne\n  1  p  TestOneMore\n",
		"go.mod":     "module m\n",
		"p/p_test.go": `package p; import "testing"
			func TestOne(*testing.T) {}
			func TestOneMore(t *testing.T) { t.Run("step", func(*testing.T) {}); t.Fail() }`,
	})
	for _, run := range []struct{ resume, want string }{{"1", "TestOne TestOneMore"}, {"1", "TestOneMore"}, {"", "TestOne TestOneMore"}} {
		cmd := exec.CommandContext(t.Context(), "bash", script, "a")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "WEIR_SOAK_RESULTS=", "RESUME="+run.resume)
		out, err := cmd.CombinedOutput()
		if got := strings.Join(captures(regexp.MustCompile(`RUN +(\w+)\n`), string(out)), " "); got != run.want || err == nil {
			t.Fatalf("RESUME=%s: got the tests %q and the error %v, want %q and a failure:\n%s", run.resume, got, err, run.want, out)
		}
	}
}

// soakCheckout creates a directory with soak.sh and the files.
func soakCheckout(t *testing.T, files map[string]string) (dir, script string) {
	t.Helper()
	dir = t.TempDir()
	files[".ci/tools/soak.sh"] = read(t, "../soak.sh")
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir, filepath.Join(dir, ".ci/tools/soak.sh")
}

// shardProblems compares a list of shards with the defined tests, which have the form "PACKAGE NAME".
func shardProblems(list string, defined []string) (problems []string) {
	report := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	shard, minutes, shardsOf := "", map[string]int{}, map[string][]string{}
	for line := range strings.SplitSeq(list, "\n") {
		switch header, entry := shardHeader.FindStringSubmatch(line), shardEntry.FindStringSubmatch(line); {
		case header != nil:
			shard = header[1]
			if _, exists := minutes[shard]; exists {
				report("shard %s is defined twice", shard)
			}
			minutes[shard] = 0
		case entry != nil && shard != "":
			duration, _ := strconv.Atoi(entry[1]) // the pattern allows only digits
			test := entry[2] + " " + entry[3]
			minutes[shard] += duration
			shardsOf[test] = append(shardsOf[test], shard)
			if !slices.Contains(defined, test) {
				report("%s is not a soak test or a fuzz target", test)
			}
		case line != "" && !strings.HasPrefix(line, "#"):
			report("invalid line %q", line)
		}
	}
	for _, test := range defined {
		if shards := shardsOf[test]; len(shards) == 0 {
			report("%s belongs to no shard", test)
		} else if len(shards) > 1 {
			report("%s is listed %d times, in %v", test, len(shards), shards)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(minutes)) {
		if minutes[name] > maxShardMinutes {
			report("shard %s takes %d minutes, want at most %d", name, minutes[name], maxShardMinutes)
		}
	}
	return problems
}
