package remote_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	limits "weir/provision/remote/timeout"
)

// fromAfar returns a context in which a server counts as distant.
func fromAfar(t *testing.T, server *remotetest.Server) context.Context {
	ctx := limits.WithDistance(t.Context(), new(limits.Distance))
	limits.Observe(ctx, server.Host().Address, 100*time.Millisecond)
	return ctx
}

// withSpares returns a client that has run one script from afar, once its spares have started.
func withSpares(t *testing.T, config remotetest.Config, first remote.Script) (context.Context, *remote.Client) {
	t.Helper()
	server := remotetest.Start(t, config)
	ctx, client := fromAfar(t, server), remotetest.Dial(t, server)
	if _, err := client.Run(ctx, first); err != nil {
		t.Fatal(err)
	}
	eventually(t, "three spares", func() bool { return len(server.Commands()) == 4 })
	return ctx, client
}

func TestSpares_RunScriptInEarlierShell(t *testing.T) {
	started := filepath.Join(t.TempDir(), "started")
	config := remotetest.Config{Startup: "echo welcome; echo $$ >>" + remote.Quote(started)}
	ctx, client := withSpares(t, config, remote.Script{Text: "true"})
	var shells []string
	eventually(t, "four shells", func() bool {
		text, _ := os.ReadFile(started)
		shells = strings.SplitAfter(string(text), "\n")
		return len(shells) == 5
	})
	got, err := client.Run(ctx, remote.Script{Text: "cat; echo $$", Stdin: strings.NewReader("in ")})
	pid, hasInput := strings.CutPrefix(string(got.Stdout), "in ")
	if err != nil || !hasInput || !strings.Contains(strings.Join(shells, ""), pid) || got.Greeting != "welcome\n" {
		t.Errorf("got %+v and %v, want the input and one of the shells %q", got, err, shells)
	}
}

func TestSpares_NoneNearby(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	client := remotetest.Dial(t, server)
	mustRun(t, client)
	mustRun(t, client)
	if got := len(server.Commands()); got != 2 {
		t.Errorf("got %d sessions for two scripts", got)
	}
}

func TestSpares_KeepUsersApart(t *testing.T) {
	config := remotetest.Config{User: "fams", Env: []string{sudoPath(t)}}
	ctx, client := withSpares(t, config, remote.Script{Text: "true", Root: true})
	for _, root := range []bool{false, true, true, false} {
		got, err := client.Run(ctx, remote.Script{Text: `printf %s "$FAKE_ROOT"`, Root: root})
		if err != nil || (string(got.Stdout) == "yes") != root {
			t.Errorf("root %t: got %q and %v", root, got.Stdout, err)
		}
	}
}

func TestSpares_CancellationStopsScript(t *testing.T) {
	ctx, client := withSpares(t, remotetest.Config{}, remote.Script{Text: "true"})
	ctx, cancel := context.WithCancel(ctx)
	stopped := filepath.Join(t.TempDir(), "stopped")
	text := "trap 'touch " + stopped + "; exit' TERM; exec 2>/dev/null; echo ready; while :; do sleep 0.1; done"
	_, err := client.Run(limits.With(ctx, 10), remote.Script{Text: text, Line: func(string) { cancel() }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the cancellation", err)
	}
	eventually(t, "the script's signal", func() bool {
		_, err := os.Stat(stopped)
		return err == nil
	})
}

func TestSpares_YieldToSessionLimit(t *testing.T) {
	for _, allowed := range []int{2, 4, 10} {
		server := remotetest.Start(t, remotetest.Config{MaxSessions: allowed})
		ctx, client := fromAfar(t, server), remotetest.Dial(t, server)
		release := holdSession(t, client)
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				if got, err := client.Run(ctx, remote.Script{Text: "echo ran"}); string(got.Stdout) != "ran\n" {
					t.Errorf("of %d sessions: got %q and %v", allowed, got.Stdout, err)
				}
			})
		}
		all.Wait()
		release()
	}
}
