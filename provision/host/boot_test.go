package host

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/remote/timeout"
	"weir/testenv/child"
)

func newBoot(t *testing.T) Boot {
	pool := remote.NewPool(remote.WithDialer(remotetest.LoopbackDialer{}))
	t.Cleanup(func() { _ = pool.Close() })
	return Boot{Pool: pool, cloudInitDir: filepath.Join(t.TempDir(), "disabled")}
}

func TestBoot_WaitsForCloudInit(t *testing.T) {
	for _, c := range []struct {
		name, command string
		disabled      bool
		want          string
	}{
		{name: "success", command: "exit 0"},
		{name: "warnings", command: "exit 2"},
		{name: "failure", command: "exit 1", want: "cloud-init failed on machine new"},
		{name: "interrupted by a reboot", command: `[ -e "$0.again" ] || { touch "$0.again"; kill $$; }`},
		{name: "installed but disabled", command: "exit 1", disabled: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, b := t.TempDir(), newBoot(t)
			if err := os.WriteFile(filepath.Join(dir, "cloud-init"), []byte("#!/bin/sh\necho \"$*\" >\"$0.args\"\n"+c.command+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
			wantArgs := ""
			if !c.disabled {
				b.cloudInitDir, wantArgs = dir, "status --wait\n"
			}
			s := remotetest.Start(t, remotetest.Config{Name: "new", Env: []string{"PATH=" + dir + ":" + os.Getenv("PATH")}})
			_, err := b.Wait(t.Context(), s.Host())
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got the error %v, want %q", err, c.want)
			}
			if args, _ := os.ReadFile(filepath.Join(dir, "cloud-init.args")); string(args) != wantArgs {
				t.Errorf("cloud-init got the arguments %q, want %q", args, wantArgs)
			}
		})
	}
}

func TestBoot_VerifiesHostKeyUnlessTrusted(t *testing.T) {
	s, other := remotetest.Start(t, remotetest.Config{}), remotetest.Start(t, remotetest.Config{})
	b, h := newBoot(t), s.Host()
	h.HostKey = ""
	if _, err := b.Wait(t.Context(), h); !errors.Is(err, remote.ErrNoHostKey) {
		t.Errorf("without a host key: got %v, want %v", err, remote.ErrNoHostKey)
	}
	h.HostKey = other.Host().HostKey
	retries := 0
	b.Waiting = func(error) { retries++ }
	if _, err := b.Wait(timeout.With(t.Context(), 0.02), h); !errors.As(err, new(*remote.HostKeyError)) || retries == 0 {
		t.Errorf("with the wrong host key: got %v after %d retries, want a mismatch after some", err, retries)
	}
	if commands := s.Commands(); len(commands) > 0 {
		t.Errorf("an unverified machine ran %q", commands)
	}
	h.HostKey, b.TrustOnFirstUse = "", true
	jump := other.Host()
	h.Jump = &jump
	if key, err := b.Wait(t.Context(), h); err != nil || key != strings.TrimSpace(s.Host().HostKey) {
		t.Errorf("on first use: got %q, %v; want %q", key, err, s.Host().HostKey)
	}
}

func TestBoot_RetriesUntilMachineIsReady(t *testing.T) {
	s, b := remotetest.Start(t, remotetest.Config{}), newBoot(t)
	s.InjectFault(remotetest.ExitStatus(254)) // pam_nologin
	retries := 0
	b.Waiting = func(error) {
		if retries++; retries == 2 {
			s.InjectFault(nil)
		}
	}
	if _, err := b.Wait(t.Context(), s.Host()); err != nil || retries != 2 {
		t.Errorf("got %v after %d retries, want success after 2", err, retries)
	}
	gone := s.Host()
	gone.Port = child.Port(t)
	if _, err := newBoot(t).Wait(timeout.With(t.Context(), 0.002), gone); err == nil || !strings.Contains(err.Error(), "is not ready after 1.8s") || !strings.Contains(err.Error(), "unreachable") {
		t.Errorf("got %v, want a timeout with its reason", err)
	}
}
