package remote_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// proxyFixture is a server that only a ProxyCommand can reach, because its HostName does not resolve.
type proxyFixture struct {
	server *remotetest.Server
	dir    string
	// relay is a command that connects to the server with ssh -W, and records its process ID in the file pid.
	relay string
}

func newProxyFixture(t *testing.T) proxyFixture {
	t.Helper()
	child.Program(t, "ssh")
	t.Setenv("SHELL", "/bin/sh")
	t.Setenv("SSH_AUTH_SOCK", "")
	t.Setenv(remote.SSHConfigVariable, "")
	f := proxyFixture{server: remotetest.Start(t, remotetest.Config{}), dir: t.TempDir()}
	bastion := remotetest.Start(t, remotetest.Config{}).Host()
	relay := remote.QuoteAll("ssh", "-F", "/dev/null", "-i", writeFile(t, bastion.PrivateKey),
		"-o", "UserKnownHostsFile="+knownHostsLine(t, bastion), "-p", strconv.Itoa(bastion.Port),
		"-W", fmt.Sprint("127.0.0.1:", f.server.Host().Port), "root@127.0.0.1")
	f.relay = f.script(t, "relay", "exec "+relay)
	return f
}

func knownHostsLine(t *testing.T, h remote.Host) string {
	return writeFile(t, fmt.Sprintf("[%s]:%d %s", h.Address, h.Port, h.HostKey))
}

// script returns a command that records its process ID and then runs text.
func (f proxyFixture) script(t *testing.T, name, text string) string {
	path := filepath.Join(f.dir, name)
	writeTo(t, path, "echo $$ >"+remote.Quote(filepath.Join(f.dir, "pid"))+"\n"+text+"\n")
	return "/bin/sh " + remote.Quote(path)
}

// host returns the server's credentials, completed with a configuration for the alias db.
func (f proxyFixture) host(t *testing.T, config string) remote.Host {
	t.Helper()
	c, err := remote.ReadSSHConfig(writeFile(t, config), f.dir)
	if err != nil {
		t.Fatal(err)
	}
	h := f.server.Host()
	h.Port = 0
	h.KnownHosts = writeFile(t, "") // for jump hosts
	return complete(t, c, h, "db")
}

func (f proxyFixture) hostWith(t *testing.T, command string) remote.Host {
	t.Helper()
	return f.host(t, "Host db\n HostName db.invalid\n ProxyCommand "+command+"\n")
}

func (f proxyFixture) ran() bool {
	_, err := os.Stat(filepath.Join(f.dir, "pid"))
	return err == nil
}

func (f proxyFixture) checkExited(t *testing.T) {
	t.Helper()
	text, _ := os.ReadFile(filepath.Join(f.dir, "pid"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatalf("the command has not run: %v", err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("process %d: got %v, want no such process", pid, err)
	}
}

func runThrough(t *testing.T, h remote.Host, opts ...remote.Option) {
	t.Helper()
	pool := remote.NewPool(opts...)
	defer pool.Close()
	result, err := pool.On(h).Run(t.Context(), remote.Script{Text: "echo reached"})
	if err != nil || string(result.Stdout) != "reached\n" {
		t.Fatalf("got %q, %v; want reached", result.Stdout, err)
	}
}

func TestProxyCommand_CarriesConnectionAndEndsWithIt(t *testing.T) {
	f := newProxyFixture(t)
	runThrough(t, f.hostWith(t, f.relay))
	f.checkExited(t)
}

func TestProxyCommand_ReachesJumpHost(t *testing.T) {
	f := newProxyFixture(t)
	inner := remotetest.Start(t, remotetest.Config{}).Host()
	jump := f.hostWith(t, f.relay)
	inner.Jump = &jump
	runThrough(t, inner)
	f.checkExited(t)

	h := f.host(t, "Host db\n ProxyJump one,two\nHost one two\n ProxyCommand false\n")
	if h.ProxyAlias != "" || h.Jump.ProxyAlias != "" || h.Jump.Jump.ProxyAlias != "one" {
		t.Errorf("got %+v through %+v, want a ProxyCommand only for the first jump host", h, h.Jump)
	}
}

func TestProxyCommand_SurvivesInterrupt(t *testing.T) {
	f := newProxyFixture(t)
	runThrough(t, f.hostWith(t, f.script(t, "interrupted", "kill -INT $$; exec "+f.relay)))
}

// TestProxyCommand_MatchesOpenSSH compares the command that weir runs with the one that ssh runs.
func TestProxyCommand_MatchesOpenSSH(t *testing.T) {
	const tokens = "ProxyCommand RECORD %h %p %r %n %k 100%% ~ $SHELL 'a  b'\n"
	for name, config := range map[string]string{
		"defaults":          tokens,
		"all tokens":        "HostName i-0abc.invalid\nPort 2200\nHostKeyAlias key\n" + tokens,
		"an IPv6 address":   "HostName fd00::12\n" + tokens,
		"the first command": "Host db\nProxyCommand RECORD 1\nHost *\nProxyCommand RECORD 2\n",
		"before ProxyJump":  "Host db\nProxyCommand RECORD %n\nProxyJump gate\nHost gate\nProxyCommand RECORD %n\n",
		"after ProxyJump":   "Host db\nProxyJump gate\nHost *\nProxyCommand RECORD %n\n",
		"none":              "Host db\nProxyCommand none\nProxyJump gate\nHost *\nProxyCommand RECORD %n\n",
	} {
		t.Run(name, func(t *testing.T) {
			f := newProxyFixture(t)
			log := filepath.Join(f.dir, "log")
			config := strings.ReplaceAll(config, "RECORD", f.script(t, "record", `printf '[%s]' "$@" >`+remote.Quote(log)))
			closed := "Host *\nHostName 127.0.0.1\nPort 1\n" // for the case without a command
			recorded := func() string {
				text, _ := os.ReadFile(log)
				_ = os.Remove(log)
				return string(text)
			}
			_ = exec.Command("ssh", "-F", writeFile(t, config+closed), "root@db").Run() // no command connects
			want := recorded()
			if (want == "") != (name == "none") {
				t.Fatalf("ssh ran the command with %q", want)
			}
			_, _ = remote.Dial(t.Context(), f.host(t, config+closed))
			if got := recorded(); got != want {
				t.Errorf("got the arguments %q, want %q", got, want)
			}
		})
	}
}

func TestProxyCommand_ErrorHasEndOfStderr(t *testing.T) {
	f := newProxyFixture(t)
	const script = `yes noise | head -c 1000000 >&2; printf '\n\033[31mTargetNotConnected\n' >&2; exit 254`
	_, err := remote.Dial(t.Context(), f.hostWith(t, f.script(t, "fail", script)+" token"))
	if !as[*remote.UnreachableError](err) {
		t.Fatalf("got %v, want an UnreachableError", err)
	}
	for _, want := range []string{"ProxyCommand ended with exit status 254", "?[31mTargetNotConnected", "root@db"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if strings.Contains(err.Error(), "token") || strings.Count(err.Error(), "noise") > 5 {
		t.Errorf("got %v, want neither the command nor all of its output", err)
	}
}

func TestProxyCommand_EndsIfUnresponsive(t *testing.T) {
	t.Run("at the deadline", func(t *testing.T) {
		f := newProxyFixture(t)
		_, err := remote.Dial(t.Context(), f.hostWith(t, "sleep 600"), remote.WithTimeouts(time.Minute, time.Millisecond))
		if !as[*remote.UnreachableError](err) {
			t.Errorf("got %v, want an UnreachableError", err)
		}
	})
	t.Run("on cancellation, although it ignores SIGHUP", func(t *testing.T) {
		f := newProxyFixture(t)
		started := filepath.Join(f.dir, "started")
		if err := syscall.Mkfifo(started, 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			_, _ = os.ReadFile(started)
			cancel()
		}()
		h := f.hostWith(t, f.script(t, "stuck", `trap "" HUP; : >`+remote.Quote(started)+"; exec sleep 600"))
		if _, err := remote.Dial(ctx, h); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want a cancellation", err)
		}
		f.checkExited(t)
	})
}

func TestProxyCommand_RejectsShellMetacharacters(t *testing.T) {
	f := newProxyFixture(t)
	valid := f.hostWith(t, f.relay+" %h %r %k")
	for _, value := range []string{"a;b", "$(b)", "`b`", "a b", "a\nb", "-b", "a*", "a|b", "a'b", `a"b`, `a\b`, "~b"} {
		hosts := []remote.Host{valid, valid, valid, valid}
		hosts[0].Address = value
		hosts[1].User = value
		hosts[2].ProxyAlias = value
		hosts[3].HostKeyAlias = value
		for i, h := range hosts {
			if _, err := remote.Dial(t.Context(), h); err == nil || !strings.Contains(err.Error(), "metacharacters") {
				t.Errorf("field %d is %q: got %v, want a refusal", i, value, err)
			}
		}
	}
	if f.ran() {
		t.Error("the command has run")
	}
}

func TestProxyCommand_StoredHostCannotChooseTheFile(t *testing.T) {
	f := newProxyFixture(t)
	declared := f.hostWith(t, f.relay)
	text, err := json.Marshal(declared)
	if err != nil || strings.Contains(string(text), "relay") || strings.Contains(string(text), declared.SSHConfigFile) {
		t.Fatalf("got %s, %v; want neither the command nor the file", text, err)
	}
	forged := fmt.Sprintf(`{"sshConfigFile":%q,"-":%[1]q,%s`, declared.SSHConfigFile, text[1:])
	var stored remote.Host
	if err := json.Unmarshal([]byte(forged), &stored); err != nil {
		t.Fatal(err)
	}
	if _, err := remote.Dial(t.Context(), stored); !errors.Is(err, remote.ErrNoSSHConfig) || f.ran() {
		t.Fatalf("got %v, want ErrNoSSHConfig and no command", err)
	}

	t.Run("the stack file supplies it", func(t *testing.T) {
		runThrough(t, stored, remote.WithPinned([]remote.Host{declared}))
	})
	t.Run("also for a removed machine", func(t *testing.T) {
		other := remote.Host{Address: "other.invalid", SSHConfigFile: declared.SSHConfigFile}
		runThrough(t, stored, remote.WithPinned([]remote.Host{other}))
	})
	t.Run("also if the last update had no ProxyCommand", func(t *testing.T) {
		earlier := stored
		earlier.ProxyAlias = ""
		runThrough(t, earlier, remote.WithPinned([]remote.Host{declared}))
	})
	t.Run("the environment supplies it", func(t *testing.T) {
		t.Setenv(remote.SSHConfigVariable, declared.SSHConfigFile)
		runThrough(t, stored)
	})
}

func TestProxyCommand_HintsWorkWithOpenSSH(t *testing.T) {
	f := newProxyFixture(t)
	h := f.hostWith(t, f.relay)
	h.PrivateKeyFile = writeFile(t, h.PrivateKey)
	h.PrivateKey = ""
	h.HostKey = ""
	_, err := remote.Dial(t.Context(), h)
	failed, ok := errors.AsType[*remote.ConnectError](err)
	if !ok {
		t.Fatalf("got %v, want a ConnectError", err)
	}
	_, addKey, _ := strings.Cut(failed.Hint, "then run: ")
	for _, command := range []string{addKey, h.SSHCommand("true")} {
		if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	runThrough(t, h)
}
