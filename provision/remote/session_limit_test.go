package remote_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// holdSession runs a script that occupies a session until release is called, like the machine lock does.
func holdSession(t *testing.T, r remote.Runner) (release func()) {
	t.Helper()
	stdin, end := io.Pipe()
	locked, ended := make(chan string, 1), make(chan error, 1)
	go func() {
		_, err := r.Run(t.Context(), remote.Script{Step: "lock", Text: "echo locked; cat", Stdin: stdin, Line: func(s string) { locked <- s }})
		ended <- err
	}()
	select {
	case <-locked:
	case err := <-ended:
		t.Fatalf("lock: %v", err)
	}
	return func() {
		_ = end.Close()
		if err := <-ended; err != nil {
			t.Errorf("lock: %v", err)
		}
	}
}

// TestRun_WorksWithTwoSessions simulates a run on a hardened machine with a low MaxSessions. One session holds the
// run's lock, and all other work takes turns using the remaining session.
func TestRun_WorksWithTwoSessions(t *testing.T) {
	for _, allowed := range []int{2, 4} {
		server := remotetest.Start(t, remotetest.Config{MaxSessions: allowed})
		client := remotetest.Dial(t, server)
		release := holdSession(t, client)
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				if _, err := client.Run(t.Context(), remote.Script{Text: "sleep 0.01"}); err != nil {
					t.Errorf("of %d sessions: %v", allowed, err)
				}
			})
		}
		all.Go(func() {
			if code, err := client.Shell(t.Context(), "exit 3", remote.Terminal{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard}); code != 3 {
				t.Errorf("a shell, of %d sessions: got %d, %v, want 3", allowed, code, err)
			}
		})
		all.Wait()
		release()
	}
}

func TestRun_CancelsScriptAtSessionLimit(t *testing.T) {
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{MaxSessions: 2}))
	defer holdSession(t, client)()
	ctx, cancel := context.WithCancel(t.Context())
	_, err := client.Run(ctx, remote.Script{Text: "echo begun; sleep 600 >/dev/null 2>&1", Line: func(string) { cancel() }})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want it cancelled", err)
	}
	mustEnd(t, func() { mustRun(t, client) }) // a session becomes free only once the sleep has been killed
}

func TestRun_ReportsSessionLimitOfOne(t *testing.T) {
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{MaxSessions: 1}))
	mustRun(t, client)
	defer holdSession(t, client)()
	_, err := client.Run(t.Context(), remote.Script{Text: "true"})
	limitErr, ok := errors.AsType[*remote.SessionLimitError](err)
	if !ok || limitErr.Allowed != 1 || !strings.Contains(err.Error(), "set MaxSessions to at least 2 in /etc/ssh/sshd_config") {
		t.Errorf("got %v, want a SessionLimitError that says what to set", err)
	}
}
