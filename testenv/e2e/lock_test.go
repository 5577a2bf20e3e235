package e2e

import (
	"errors"
	"strings"
	"testing"
	"time"

	provision "weir/provision/machine"
	"weir/provision/remote"
)

const (
	// lockGone bounds how long a lock may outlive a closed connection, even on a busy host. sshd detects the
	// close immediately and terminates the connection's processes.
	lockGone = 20 * time.Second
	// lockStale bounds how long a lock may outlive a run that disappeared without closing its connection: the
	// timeout quoted to users, plus slack for a busy host.
	lockStale = 60 * time.Second
)

func claimOf(holder string) provision.Claim {
	return provision.Claim{Holder: holder, Run: "run", Name: "m"}
}

// acquireLock acquires the machine's lock, retrying for up to within.
func acquireLock(t *testing.T, r remote.Runner, holder string, within time.Duration) *provision.Lock {
	t.Helper()
	for deadline := time.Now().Add(within); ; {
		lock, err := provision.Acquire(t.Context(), r, claimOf(holder))
		var locked *provision.LockedError
		switch {
		case err == nil:
			t.Cleanup(lock.Release)
			return lock
		case !errors.As(err, &locked) || time.Now().After(deadline):
			t.Fatalf("the lock is not free after %v: %v", within, err)
		}
	}
}

func testLock_ReportsHolderAndIsReleasedOnDisconnect(t *testing.T) {
	p := connect(t)
	first, second := dial(t, p.at), dial(t, p.at)
	lock := acquireLock(t, first, "anna's run\non desk", 0)
	_, err := provision.Acquire(t.Context(), second, claimOf("bert's run"))
	var locked *provision.LockedError
	if !errors.As(err, &locked) || locked.Machine != p.at.Name || locked.Holder != "anna's run on desk" || locked.HeldFor > lockStale {
		t.Fatalf("got %v, want a LockedError that names anna's run", err)
	}
	if err := lock.Lost(); err != nil {
		t.Errorf("a lock that is held says that it is lost: %v", err)
	}
	_ = first.Close()
	again := acquireLock(t, second, "bert's run", lockGone)
	var lost *provision.LockLostError
	if err := lock.Lost(); !errors.As(err, &lost) || lost.Machine != p.at.Name {
		t.Errorf("got %v, want that the first lock is lost", err)
	}
	lock.Release() // a no-op that must not block
	again.Release()
	if _, err := lock.Renew(t.Context()); err == nil {
		t.Error("a lock was renewed over a closed connection")
	}
	checkLockRenewal(t, p, second)
}

// checkLockRenewal lets a run meet its own lock, and the traces of another run.
func checkLockRenewal(t *testing.T, p machineConn, r remote.Runner) {
	stale := acquireLock(t, dial(t, p.at), "anna", 0)
	alias := claimOf("anna")
	alias.Name = "other"
	if _, err := provision.Acquire(t.Context(), r, alias); !errors.Is(err, provision.ErrAlias) {
		t.Errorf("under another name: got %v, want %v", err, provision.ErrAlias)
	}
	namesake := claimOf("anna")
	namesake.Run = "other"
	if _, err := provision.Acquire(t.Context(), r, namesake); !errors.As(err, new(*provision.LockedError)) {
		t.Errorf("another run with the same description: got %v, want a LockedError", err)
	}
	own := acquireLock(t, r, "anna", 0) // takes over
	stale.Release()
	own, err := own.Renew(t.Context())
	if err != nil {
		t.Fatalf("a lock that nobody else has had: %v", err)
	}
	own.Release()
	acquireLock(t, r, "bert", 0).Release()
	if _, err := own.Renew(t.Context()); !errors.As(err, new(*provision.LockLostError)) {
		t.Errorf("a lock that another run has had: got %v, want a LockLostError", err)
	}
}

// testApply_WaitsForOrphanedStep checks that a change waits for a step left over from a lost connection. The
// machine terminates such a script only when the script next writes output.
func testApply_WaitsForOrphanedStep(t *testing.T) {
	p := connect(t)
	want := sleeper("patient")
	p.install(t, want)
	want.Files[1].Content = "2\n"
	plan := p.diff(t, want)
	on(t, p.at, "systemd-run --quiet --unit left-behind sh -c 'exec 8>>/run/weir/applying; flock 8; : >/run/weir/left-behind; sleep 3; rm /run/weir/left-behind'\n"+
		"for i in $(seq 100); do test -e /run/weir/left-behind && exit; sleep 0.05; done; exit 1")
	if err := p.apply(t.Context(), plan); err != nil {
		t.Fatal(err)
	}
	if left := on(t, p.at, "ls /run/weir"); strings.Contains(left, "left-behind") {
		t.Error("the change did not wait for the step that was still at work")
	}
}
