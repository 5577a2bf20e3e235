package remote_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// timeout is far longer than any of these runs should take, so reaching it means that the test hangs.
const timeout = 20 * time.Second

func TestRunScripts(t *testing.T) {
	t.Parallel()
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{}))
	for name, test := range map[string]struct {
		text, stdin string
		want        string
	}{
		"one command":                        {"echo hello", "", "hello\n"},
		"many lines":                         {"set -eu\nx=1\nif true; then\n  echo $x\nfi\n", "", "1\n"},
		"one that ends in a comment":         {"echo a # b", "", "a\n"},
		"one that ends in empty lines":       {"echo a\n\n\n", "", "a\n"},
		"a here document":                    {"cat <<'EOF'\n$(id) 'x'\nEOF", "", "$(id) 'x'\n"},
		"one with quotes and non-ASCII text": {`printf '%s\n' "it's" '"用"'`, "", "it's\n\"用\"\n"},
		"one of 300 kB":                      {strings.Repeat("# some comment or other\n", 12500) + "echo end", "", "end\n"},
		"nothing":                            {"", "", ""},
		"one that reads its input":           {"read a; echo \"<$a>\"; cat", "one\ntwo\n", "<one>\ntwo\n"},
		"one that has no input":              {"cat; echo end", "", "end\n"},
		"in the C locale":                    {"echo $LC_ALL", "", "C\n"},
		"with sbin on the PATH":              {`case :$PATH: in *:/usr/sbin:*) echo yes;; esac`, "", "yes\n"},
		"one that has no arguments":          {"echo $#", "", "0\n"},
		"one without a final newline":        {"printf end", "", "end"},
	} {
		t.Run(name, func(t *testing.T) {
			s := remote.Script{Step: "test", Text: test.text}
			if test.stdin != "" {
				s.Stdin = strings.NewReader(test.stdin)
			}
			result, err := client.Run(t.Context(), s)
			if err != nil || string(result.Stdout) != test.want || len(result.Stderr) > 0 {
				t.Errorf("got %q, %q, %v; want %q", result.Stdout, result.Stderr, err, test.want)
			}
		})
	}
}

func TestRunFails(t *testing.T) {
	t.Parallel()
	server := remotetest.Start(t, remotetest.Config{Name: "kafka-1"})
	client := remotetest.Dial(t, server)
	for name, test := range map[string]struct {
		text    string
		trick   remotetest.Fault
		exit    int
		wantErr string
	}{
		"with an exit code":                  {text: "echo cause >&2; exit 7", exit: 7, wantErr: "machine kafka-1: test failed: exit code 7: cause"},
		"with a missing command":             {text: "nonexistent-command", exit: 127, wantErr: "not found"},
		"with a syntax error":                {text: "if true; then", exit: 2, wantErr: "yntax error"},
		"by a signal":                        {text: "kill -KILL $$", exit: -1, wantErr: "killed by signal KILL"},
		"with a NUL byte":                    {text: "echo \x00", exit: -1, wantErr: "NUL byte"},
		"without an exit status":             {trick: remotetest.NoStatus, exit: -1, wantErr: "exit status"},
		"with an invalid exit status":        {trick: remotetest.GarbageStatus, exit: -1, wantErr: "exit"},
		"with an exit status beyond 255":     {trick: remotetest.ExitStatus(1 << 20), exit: 1 << 20, wantErr: "exit code"},
		"with more standard error than kept": {trick: remotetest.HugeStderr(10 << 20), exit: 1, wantErr: "the end"},
		"with endless output":                {trick: remotetest.EndlessStdout, exit: -1, wantErr: "exceeds 16777216 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			server.InjectFault(test.trick)
			defer server.InjectFault(nil)
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			result, err := client.Run(ctx, remote.Script{Step: "test", Text: test.text})
			failed, ok := errors.AsType[*remote.CommandError](err)
			if !ok {
				t.Fatalf("got %q, %v; want a CommandError", result.Stdout, err)
			}
			if failed.ExitCode != test.exit || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("got exit code %d, %.300q; want %d, %q", failed.ExitCode, err, test.exit, test.wantErr)
			}
			if len(failed.Stderr) > 64<<10 {
				t.Errorf("%d bytes of standard error were kept", len(failed.Stderr))
			}
		})
	}
	t.Run("the connection remains usable", func(t *testing.T) { mustRun(t, client) })
}

func TestRunStreamsLines(t *testing.T) {
	t.Parallel()
	server := remotetest.Start(t, remotetest.Config{})
	client := remotetest.Dial(t, server)
	t.Run("each as it arrives, the last without newline", func(t *testing.T) {
		var got []string
		result, err := client.Run(t.Context(), remote.Script{
			Text: `printf 'one\n\nthr'; printf 'ee\nend'`,
			Line: func(line string) { got = append(got, line) },
		})
		if fmt.Sprintf("%q", got) != `["one" "" "three" "end"]` || err != nil || result.Stdout != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
	t.Run("before the script ends", func(t *testing.T) {
		fifo := filepath.Join(t.TempDir(), "answer")
		_, err := client.Run(t.Context(), remote.Script{
			Text: "mkfifo " + remote.Quote(fifo) + "; echo ask; cat " + remote.Quote(fifo),
			Line: func(line string) {
				if line == "ask" {
					go os.WriteFile(fifo, []byte("answer\n"), 0o600) // a failed write shows up as a hanging script
				}
			},
		})
		if err != nil {
			t.Error(err)
		}
	})
	t.Run("of a bounded length", func(t *testing.T) {
		server.InjectFault(remotetest.EndlessLine)
		defer server.InjectFault(nil)
		_, err := client.Run(t.Context(), remote.Script{Line: func(string) { t.Error("a line without end was handed over") }, Limit: 1 << 40})
		limit, ok := errors.AsType[*remote.LimitError](err)
		if !ok || limit.Limit != 1<<20 {
			t.Errorf("got %v, want the limit of a line", err)
		}
	})
}

// Input that follows the script must arrive intact and must not be buffered in memory.
func TestRunStreamsInput(t *testing.T) {
	const size = 64 << 20
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{}))
	digest := sha256.New()
	stream := io.TeeReader(io.LimitReader(rand.NewChaCha8([32]byte{1}), size), digest)
	peak := watchHeap(t)
	result, err := client.Run(t.Context(), remote.Script{
		Text:  "# " + strings.Repeat("x", 5000) + "\nsha256sum",
		Stdin: stream,
	})
	if want := fmt.Sprintf("%x  -\n", digest.Sum(nil)); err != nil || string(result.Stdout) != want {
		t.Fatalf("got %q, %v; want %q", result.Stdout, err, want)
	}
	if got := peak(); got > 24<<20 {
		t.Errorf("%d MB of heap for a stream of %d MB", got>>20, size>>20)
	}
}

// watchHeap tracks the peak heap usage until peak is called.
func watchHeap(t *testing.T) (peak func() uint64) {
	t.Helper()
	var maxHeap atomic.Uint64
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		var m runtime.MemStats
		for {
			select {
			case <-tick.C:
				runtime.GC() // exclude garbage from the measurement
				runtime.ReadMemStats(&m)
				maxHeap.Store(max(maxHeap.Load(), m.HeapAlloc))
			case <-done:
				return
			}
		}
	}()
	return func() uint64 {
		close(done)
		<-ended
		return maxHeap.Load()
	}
}

func TestRun_StdinEdgeCases(t *testing.T) {
	t.Parallel()
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{}))
	broken := errors.New("the disk is broken")
	t.Run("fails with the script's stderr when the reader fails", func(t *testing.T) {
		input := io.MultiReader(strings.NewReader("part"), iotestErr{broken})
		_, err := client.Run(t.Context(), remote.Script{Text: "wc -c >&2; exit 3", Stdin: input})
		failed, ok := errors.AsType[*remote.CommandError](err)
		if !ok || !errors.Is(err, broken) || failed.ExitCode != 3 || strings.TrimSpace(failed.Stderr) != "4" {
			t.Errorf("got %v", err)
		}
	})
	t.Run("fails when its reader fails though the script succeeds", func(t *testing.T) {
		_, err := client.Run(t.Context(), remote.Script{Text: "cat >/dev/null", Stdin: iotestErr{broken}})
		if !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
	})
	t.Run("succeeds when the script stops reading", func(t *testing.T) {
		result, err := client.Run(t.Context(), remote.Script{Text: "head -c 3", Stdin: endless{}})
		if err != nil || string(result.Stdout) != "yyy" {
			t.Errorf("got %q, %v", result.Stdout, err)
		}
	})
	t.Run("does not wait for a blocked reader", func(t *testing.T) {
		reader, _ := io.Pipe()
		defer reader.Close()
		mustEnd(t, func() {
			if _, err := client.Run(t.Context(), remote.Script{Text: "true", Stdin: reader}); err != nil {
				t.Error(err)
			}
		})
	})
}

func TestRun_Cancellation(t *testing.T) {
	t.Parallel()
	server := remotetest.Start(t, remotetest.Config{})
	client := remotetest.Dial(t, server)
	t.Run("terminates a running script", func(t *testing.T) {
		left := filepath.Join(t.TempDir(), "left")
		ctx, cancel := context.WithCancel(t.Context())
		_, err := client.Run(ctx, remote.Script{
			Text: "trap 'echo ended > " + left + ".part; mv " + left + ".part " + left + "; exit' TERM\necho started\nsleep 60 & wait",
			Line: func(string) { cancel() },
		})
		if !errors.Is(err, context.Canceled) || !as[*remote.CommandError](err) {
			t.Errorf("got %v", err)
		}
		eventually(t, "the script is told to end", func() bool { _, err := os.Stat(left); return err == nil })
	})
	t.Run("though the script ignores SIGTERM", func(t *testing.T) {
		pid := make(chan string, 1)
		ctx, cancel := context.WithCancel(t.Context())
		_, err := client.Run(ctx, remote.Script{
			Text: "trap '' TERM\necho $$\nwhile :; do sleep 60; done",
			Line: func(line string) { pid <- line; cancel() },
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		process := "/proc/" + <-pid
		eventually(t, "the script is killed", func() bool { _, err := os.Stat(process); return err != nil })
	})
	t.Run("while the machine hangs", func(t *testing.T) {
		resume := server.Pause()
		defer resume()
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		mustEnd(t, func() {
			_, err := client.Run(ctx, remote.Script{Text: "true"})
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v", err)
			}
		})
	})
	t.Run("while a stream to a machine hangs", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var resume func()
		mustEnd(t, func() {
			_, err := client.Run(ctx, remote.Script{
				Text: "echo started; cat > /dev/null", Stdin: endless{},
				Line: func(string) { resume = server.Pause(); cancel() },
			})
			if !errors.Is(err, context.Canceled) {
				t.Errorf("got %v", err)
			}
		})
		resume()
	})
	t.Run("the connection remains usable", func(t *testing.T) { mustRun(t, client) })
	t.Run("before it starts", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := client.Run(ctx, remote.Script{Text: "true"}); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}

// cuttingConn is a connection that, once armed, closes itself after the next write.
type cuttingConn struct {
	net.Conn
	armed atomic.Bool
}

func (c *cuttingConn) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	var err error
	c.Conn, err = new(net.Dialer).DialContext(ctx, network, address)
	return c, err
}

func (c *cuttingConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if c.armed.Load() {
		_ = c.Close()
	}
	return n, err
}

func TestRun_DetectsLostConnection(t *testing.T) {
	t.Parallel()
	t.Run("connection reset", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		client := remotetest.Dial(t, server)
		_, err := client.Run(t.Context(), remote.Script{Text: "echo started; sleep 60", Line: func(string) { server.DropConnections() }})
		if !as[*remote.LostError](err) || !as[*remote.CommandError](err) {
			t.Errorf("got %v", err)
		}
		<-client.Done()
		if _, err = client.Run(t.Context(), remote.Script{Text: "true"}); !as[*remote.ConnectError](err) {
			t.Errorf("the next script: got %v, want a ConnectError", err)
		}
	})
	t.Run("connection reset while opening a session", func(t *testing.T) {
		cut := &cuttingConn{}
		client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{}), remote.WithDialer(cut))
		cut.armed.Store(true)
		_, err := client.Run(t.Context(), remote.Script{Text: "true"})
		if !as[*remote.LostError](err) || !as[*remote.ConnectError](err) || strings.Contains(err.Error(), "<nil>") {
			t.Errorf("got %v, want that the connection was lost", err)
		}
	})
	const interval, lost = time.Second, 10 * time.Second
	t.Run("unresponsive machine", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			server, _ := startInMemory(t, remotetest.Config{})
			client := remotetest.Dial(t, server, remote.WithKeepalive(interval, lost))
			began := time.Now()
			_, err := client.Run(t.Context(), remote.Script{Line: func(string) { server.Pause() }})
			if took := time.Since(began); !as[*remote.LostError](err) || took < lost || took > lost+2*interval {
				t.Errorf("got %v after %s, want a LostError after about %s", err, took, lost)
			}
		})
	})
	t.Run("a long-running script is not a lost connection", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			server, _ := startInMemory(t, remotetest.Config{})
			server.InjectFault(func(channel ssh.Channel, gone <-chan struct{}) {
				time.Sleep(5 * lost)
				remotetest.ExitStatus(0)(channel, gone)
			})
			client := remotetest.Dial(t, server, remote.WithKeepalive(interval, lost))
			if _, err := client.Run(t.Context(), remote.Script{}); err != nil {
				t.Error(err)
			}
		})
	})
}

func TestRun_StaysWithinMaxSessions(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{MaxSessions: 8})
	client := remotetest.Dial(t, server)
	var all sync.WaitGroup
	for range 40 {
		all.Go(func() {
			if _, err := client.Run(t.Context(), remote.Script{Text: "sleep 0.02"}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := server.Dialled(); got != 1 {
		t.Errorf("got %d connections, want 1", got)
	}
}

func mustEnd(t *testing.T, run func()) {
	t.Helper()
	done := make(chan struct{})
	go func() { defer close(done); run() }()
	select {
	case <-done:
	case <-time.After(timeout):
		t.Fatal("hangs")
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v", what, timeout)
		}
	}
}

type iotestErr struct{ err error }

func (r iotestErr) Read([]byte) (int, error) { return 0, r.err }

type endless struct{}

func (endless) Read(p []byte) (int, error) { return copy(p, bytes.Repeat([]byte("y"), len(p))), nil }

func TestRun_PrefersGNUSync(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "gnusync"), []byte("#!/bin/sh\necho \"gnu $1\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	server := remotetest.Start(t, remotetest.Config{Env: []string{"PATH=" + dir + ":" + os.Getenv("PATH")}})
	script := remote.Script{Text: `PATH=/usr/bin:/bin; sync a; echo b | xargs "${weir_sync:-sync}"`}
	result, err := newPool(t).On(server.Host()).Run(t.Context(), script)
	if got, want := string(result.Stdout), "gnu a\ngnu b\n"; err != nil || got != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}
