package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// killWhen starts ops, and kills it and its child processes as soon as when returns true. It fails the test if ops exits first.
func (p project) killWhen(t *testing.T, when func(context.Context) bool, args ...string) {
	t.Helper()
	if err := killOpsWhen(t, p, when, args...); err != nil {
		t.Fatal(err)
	}
}

// killOpsWhen is like [project.killWhen], but returns the error.
func killOpsWhen(t *testing.T, p project, when func(context.Context) bool, args ...string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), opsTimeout)
	defer cancel()
	cmd := p.command(ctx, args...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			return fmt.Errorf("ops %s ended before it could be killed: %v\n%s", args[0], err, output.String())
		case <-time.After(200 * time.Millisecond):
		}
		if when(ctx) {
			err := p.killAll()
			<-ended
			t.Logf("killed ops %s:\n%s", strings.Join(args, " "), output.String())
			return err
		}
	}
}

// killAll sends SIGKILL to every process started for this project.
func (p project) killAll() error {
	pids, err := p.localPIDs()
	if err != nil {
		return err
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
	return nil
}

// localPIDs returns the PIDs of the processes started for this project: ops, the Pulumi CLI and the provider
// plugin. They are found by environment because each has its own process group.
func (p project) localPIDs() ([]int, error) {
	files, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		return nil, err
	}
	mark := []byte("WEIR_ROOT=" + p.dir + "\x00")
	var pids []int
	for _, file := range files {
		environ, err := os.ReadFile(file)
		if err != nil || !bytes.Contains(environ, mark) {
			continue // already exited, or not one of ours
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err != nil {
			return nil, err
		}
		pids = append(pids, pid)
	}
	return pids, nil
}
