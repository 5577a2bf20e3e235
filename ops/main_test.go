package main

import (
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"weir/ops/internal/root"
	"weir/ops/internal/subnet"
	"weir/provision/workstation/programs"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"ops": func() { os.Exit(root.Main(testRoutes)) }, programs.Provider: main})
}

// testRoutes returns an empty routing table, plus the route in $TEST_ROUTE if a script sets one.
func testRoutes() (subnet.Routing, error) {
	route, ok := os.LookupEnv("TEST_ROUTE")
	if !ok {
		return subnet.Routing{}, nil
	}
	to, err := netip.ParsePrefix(route)
	return subnet.Routing{Routes: []netip.Prefix{to}}, err
}

// Each script tests one behavior of the CLI in a fresh project. Tests that need the Pulumi engine are in
// package drive, and tests that need machines are in testenv's end-to-end suite.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"exits": exits},
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", filepath.Join(env.WorkDir, "home"))
			env.Setenv("PULUMI_STACK", "")
			bin := filepath.Join(env.WorkDir, "bin")
			if err := os.MkdirAll(bin, 0o755); err != nil {
				return err
			}
			// Make the project look like a checkout in which weir has been built.
			if err := os.WriteFile(filepath.Join(bin, programs.Provider), nil, 0o755); err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(env.WorkDir, "Pulumi.yaml"), []byte("name: weir\nruntime: go\n"), 0o644)
		},
	})
}

// exits is a script command that runs a program and checks its exit code, as in "exits 2 ops nonsense".
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits code program [args...]")
	}
	code := 0
	var exit *exec.ExitError
	if err := ts.Exec(args[1], args[2:]...); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else if err != nil {
		ts.Fatalf("%v", err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}
