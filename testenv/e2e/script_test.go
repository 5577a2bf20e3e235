package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"weir/testenv"
)

var update = flag.Bool("update", false, "write what the scripts' commands showed, masked, into the scripts")

// Each script in testdata/script tests one behavior of ops against the shared cluster and must leave the
// cluster healthy. To run a single script, use `make e2e SUITE=cluster SCENARIO=Scripts/NAME`.
//
// In addition to the built-in testscript commands, scripts can use:
//
//	exits CODE PROGRAM [ARGS...]    run a program and check its exit code
//	within DURATION PROGRAM...      run a program with a time limit, ignoring its exit code
//	inside MACHINE COMMAND...       run a command on a machine, bypassing sshd
//	pause|unpause MACHINE           freeze a machine; undone when the script ends
//	cut|heal MACHINE [PEER...]      drop a machine's packets; undone when the script ends
//	mask [PATTERN=SHOWN...]         reprint the last stdout with variable parts masked; clears stderr
//	eventually PATTERN PROGRAM...   retry a program until it exits 0 and its output matches
//	healthy                         wait until every broker is in sync
//	join GROUP TOPIC, leave GROUP   start or stop a consumer that reads from the beginning and commits
//	finally PROGRAM [ARGS...]       run a program when the script ends, even if it fails
//
// The condition "room" is true if the host's disk, which all machines share, has enough free space for ops
// balance to move replicas. The condition "distant" is true if DELAY has put ops behind a firewall.
//
// The scripts in testdata/script/long run only in the soak tests.
func testScripts(t *testing.T) { scripts(t, "testdata/script") }

func scripts(t *testing.T, dir string) {
	p := cluster(t)
	programs := p.programPath(t)
	consumers := &members{of: map[string]*groupMember{}}
	testscript.RunT(sequentialT{t}, testscript.Params{
		Dir:                 dir,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		UpdateScripts:       *update,
		Setup: func(env *testscript.Env) error {
			env.Setenv("PATH", programs+string(os.PathListSeparator)+env.Getenv("PATH"))
			env.Setenv("HOME", os.Getenv("HOME"))
			env.Setenv("WEIR_ROOT", p.dir)
			env.Setenv("PULUMI_STACK", stackName)
			env.Setenv("NO_COLOR", "1")
			return waitInSync()
		},
		Condition: func(name string) (bool, error) {
			switch name {
			case "room":
				return hasRoom()
			case "distant":
				return p.link != nil, nil
			}
			return false, fmt.Errorf("there is no condition %s", name)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": exits, "within": within, "inside": insideMachine, "pause": pause, "unpause": unpause,
			"cut": cutOff, "heal": healCut, "mask": mask, "eventually": eventuallyShows, "healthy": healthy, "finally": finally,
			"join": consumers.join, "leave": consumers.leave,
		},
	})
}

func hasRoom() (bool, error) {
	var disk syscall.Statfs_t
	err := syscall.Statfs("/", &disk)
	return disk.Bavail > disk.Blocks/5, err // ops balance does not fill a disk beyond 85%
}

// sequentialT makes testscript run scripts one at a time, because they all modify the same cluster.
type sequentialT struct{ *testing.T }

func (t sequentialT) Parallel()     {}
func (t sequentialT) Verbose() bool { return testing.Verbose() }
func (t sequentialT) Run(name string, f func(testscript.T)) {
	t.T.Run(name, func(t *testing.T) { f(sequentialT{t}) })
}

func waitInSync() error {
	err := inSync(brokers)
	for end := time.Now().Add(settleTimeout); err != nil && time.Now().Before(end); err = inSync(brokers) {
		time.Sleep(100 * time.Millisecond)
	}
	if err != nil {
		return fmt.Errorf("waited %s until every broker is in sync: %w", settleTimeout, err)
	}
	return nil
}

// checkUsage fails the script if a command is negated or has too few arguments.
func checkUsage(ts *testscript.TestScript, neg bool, args []string, count int, usage string) {
	if neg || len(args) < count {
		ts.Fatalf("usage: %s", usage)
	}
}

func exits(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 2, "exits CODE PROGRAM [ARGS...]")
	code := 0
	var exit *exec.ExitError
	if err := ts.Exec(args[1], args[2:]...); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}

func within(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 2, "within DURATION PROGRAM [ARGS...]")
	limit, err := time.ParseDuration(args[0])
	ts.Check(err)
	started := time.Now()
	err = ts.Exec(args[1], args[2:]...)
	if took := time.Since(started); took > limit {
		ts.Fatalf("ended after %s, want at most %s", took, limit)
	}
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		ts.Check(err)
	}
}

func insideMachine(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 2, "inside MACHINE COMMAND [ARGS...]")
	out, err := machine(args[0]).Exec(context.Background(), args[1:]...)
	fmt.Fprint(ts.Stdout(), out)
	ts.Check(err)
}

// injectFault applies a fault to a machine and undoes it when the script ends.
func injectFault(ts *testscript.TestScript, do func(context.Context) error, undo func(context.Context) error) {
	ts.Check(do(context.Background()))
	ts.Defer(func() { _ = undo(context.Background()) }) // may fail if the script has already undone it
}

func pause(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 1, "pause MACHINE")
	injectFault(ts, machine(args[0]).Pause, machine(args[0]).Unpause)
}

func unpause(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 1, "unpause MACHINE")
	ts.Check(machine(args[0]).Unpause(context.Background()))
}

func cutOff(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 1, "cut MACHINE [PEER...]")
	m, err := testenv.Inspect(context.Background(), stackName, args[0])
	ts.Check(err)
	one := machine(args[0])
	one.Address = m.Address
	injectFault(ts, func(ctx context.Context) error { return one.Cut(ctx, args[1:]...) }, one.Heal)
}

func healCut(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 1, "heal MACHINE")
	ts.Check(machine(args[0]).Heal(context.Background()))
}

// maskRules lists patterns for output that varies between runs, with their replacements. Padding is collapsed
// too, because column widths depend on the contents.
var maskRules = []struct {
	pattern *regexp.Regexp
	shown   string
}{
	{regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?`), "TIME"},
	{regexp.MustCompile(`\b\d+(\.\d+)? ?(ms|s|min|h|d)\b`), "DURATION"},
	{regexp.MustCompile(`\b\d+(\.\d+)? (B|KiB|MiB|GiB|TiB)\b`), "SIZE"},
	{regexp.MustCompile(`\b(process|pid|PID) \d+`), "$1 PID"},
	{regexp.MustCompile(`\b(id) [A-Za-z0-9_-]{22}\b`), "$1 ID"}, // Kafka UUID
	{regexp.MustCompile(` {2,}`), "  "},
}

// mask reprints the last stdout with maskRules applied, after any "REGEXP=SHOWN" rules given as arguments.
func mask(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 0, "mask [PATTERN=SHOWN...]")
	text := ts.ReadFile("stdout")
	for _, arg := range args {
		i := strings.LastIndexByte(arg, '=')
		if i < 0 {
			ts.Fatalf("mask: %q is not PATTERN=SHOWN", arg)
		}
		pattern, err := regexp.Compile("(?m)" + arg[:i])
		ts.Check(err)
		text = pattern.ReplaceAllString(text, arg[i+1:])
	}
	for _, v := range maskRules {
		text = v.pattern.ReplaceAllString(text, v.shown)
	}
	fmt.Fprint(ts.Stdout(), text)
}

func eventuallyShows(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 2, "eventually PATTERN PROGRAM [ARGS...]")
	pattern, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	for end := time.Now().Add(settleTimeout); ; time.Sleep(100 * time.Millisecond) {
		err := ts.Exec(args[1], args[2:]...)
		if err == nil && pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
		if time.Now().After(end) {
			ts.Fatalf("waited %s for %q; the last run ended with %v", settleTimeout, args[0], err)
		}
	}
}

func healthy(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 0, "healthy")
	ts.Check(waitInSync())
}

func finally(ts *testscript.TestScript, neg bool, args []string) {
	checkUsage(ts, neg, args, 1, "finally PROGRAM [ARGS...]")
	ts.Defer(func() { _ = ts.Exec(args[0], args[1:]...) }) // may fail if the script has already cleaned up
}
