package statestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/drive/cli"
	"weir/provision/workstation/runlog"
)

// A lock contains the engine's PID, but the process to stop is ops. Stopping only the engine would make the run
// fail.
func TestDriver_ReturnsProcessToStop(t *testing.T) {
	const engine = 4710
	for _, c := range []struct {
		name string
		run  runlog.Begin
		late bool
		want int
	}{
		{"ops drives the engine", runlog.Begin{Command: "up", On: "here", PID: 4711}, false, 4711},
		{"pulumi was run directly", runlog.Begin{Command: runlog.PulumiCommand, On: "here", PID: 4711}, false, engine},
		{"ops runs on another host", runlog.Begin{Command: "up", On: "there", PID: 4711}, false, engine},
		{"ops is waiting for the lock", runlog.Begin{Command: "up", On: "here", PID: 4711}, true, engine},
		{"this process is waiting for the lock", runlog.Begin{Command: "up", On: "here", PID: os.Getpid()}, false, engine},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, began := Stack{Runs: runlog.In(t.TempDir(), "prod")}, time.Now()
			held := &lock{Lock: cli.Lock{PID: engine, On: "here", Since: began.Add(time.Second)}}
			if c.late {
				held.Since = began.Add(-time.Second)
			}
			log, err := s.Runs.Begin(c.run, func() time.Time { return began })
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			typed := ""
			if c.want != engine {
				typed = " (`ops up`)"
			}
			if got, command := s.driver(held); got != c.want || command != typed {
				t.Errorf("got process %d%s, want %d%s", got, command, c.want, typed)
			}
		})
	}
}

func TestWait_CancellationReportsNoChanges(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	s := Stack{Name: "prod", Project: "weir", Dir: t.TempDir(), Notify: func(string) { stop() }}
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	other := startPulumi(t)
	file := filepath.Join(s.lockDir(), "it.json")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, fmt.Appendf(nil, `{"pid":%d,"hostname":%q}`, other, host), 0o600); err != nil {
		t.Fatal(err)
	}
	err = At(s).Wait(ctx)
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "interrupted before any changes were made") {
		t.Errorf("got %v", err)
	}
}

// startPulumi starts a process named pulumi that runs until the test ends.
func startPulumi(t *testing.T) int {
	t.Helper()
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "pulumi")
	if err := os.Symlink(sleep, program); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return cmd.Process.Pid
}

// Hosts that share a directory may have the same hostname, as may a container and its host. A PID from one
// means nothing on the other.
func TestLock_ClearedOnlyIfHolderIsCertainlyDead(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	boot, _, _ := strings.Cut(pidSpace(), " ")
	if boot == "" {
		t.Skip("identifying a process's host requires /proc")
	}
	for name, c := range map[string]struct {
		space  string
		shared bool
		clears bool
	}{
		"this host":                           {pidSpace(), true, true},
		"Pulumi CLI":                          {"", false, true},
		"Pulumi CLI in a shared directory":    {"", true, false},
		"same hostname in a shared directory": {"another pid:[1]", true, false},
		"before the last reboot":              {"another pid:[1]", false, true},
		"container on this host":              {boot + " pid:[1]", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := Stack{Name: "prod", Project: "weir", Dir: t.TempDir(), Shared: c.shared, Runs: runlog.In(t.TempDir(), "prod"), Notify: func(string) {}}
			text, err := json.Marshal(cli.Lock{PID: 1 << 30, On: host, Space: c.space}) // no process has this PID
			if err == nil {
				err = errors.Join(os.MkdirAll(s.lockDir(), 0o700), os.WriteFile(filepath.Join(s.lockDir(), "it.json"), text, 0o600))
			}
			if err != nil {
				t.Fatal(err)
			}
			if cleared := !At(s).Busy(); cleared != c.clears {
				t.Errorf("cleared: %t, want %t", cleared, c.clears)
			}
		})
	}
}

// Once the marker file of the new layout exists, Pulumi no longer finds stacks in the old layout.
func TestBegin_RejectsLegacyLayout(t *testing.T) {
	s := Stack{Name: "prod", Project: "weir", Dir: t.TempDir(), Notify: func(string) {}}
	older := filepath.Join(s.Dir, ".pulumi", "stacks", "theirs.json")
	if err := errors.Join(os.MkdirAll(filepath.Dir(older), 0o700), os.WriteFile(older, []byte("{}"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := At(s).Begin(t.Context()); err == nil || !strings.Contains(err.Error(), "pulumi state upgrade") {
		t.Errorf("got %v, want that the directory is to be upgraded first", err)
	}
	if err := os.Remove(older); err != nil {
		t.Fatal(err)
	}
	if err := At(s).Begin(t.Context()); err != nil {
		t.Error(err)
	}
}
