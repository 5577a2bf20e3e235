package machine

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote/remotetest"
	"weir/testenv/golden"
)

func TestLockScript(t *testing.T) {
	claim := Claim{Holder: "anna's run\non desk $(reboot) \x1b[31m", Run: "RUN", Name: "weir-1"}
	golden.Compare(t, "lock.sh", lockScript(claim, true))
}

func TestLock_IsLostAsSoonAsItsScriptExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{Listener: remotetest.NewListener("a.invalid:22")})
		exit := make(chan struct{})
		server.InjectFault(func(channel ssh.Channel, _ <-chan struct{}) {
			_, _ = channel.Write([]byte("locked\n"))
			<-exit
			_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{137}))
		})
		lock, err := Acquire(t.Context(), remotetest.Dial(t, server), Claim{Holder: "a test"})
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Release()
		synctest.Wait() // until the session waits for a heartbeat
		close(exit)
		synctest.Wait() // the clock does not advance
		if _, lost := errors.AsType[*LockLostError](lock.Lost()); !lost {
			t.Errorf("got %v, want a lost lock", lock.Lost())
		}
	})
}

// After a sleep, the session appears to be open until the next packet.
func TestLock_IsLostAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{Listener: remotetest.NewListener("a.invalid:22")})
		server.InjectFault(func(channel ssh.Channel, _ <-chan struct{}) {
			_, _ = channel.Write([]byte("locked\n"))
			_, _ = io.Copy(io.Discard, channel)
		})
		lock, err := Acquire(t.Context(), remotetest.Dial(t, server), Claim{Holder: "a test"})
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Release()
		time.Sleep(3*lockTimeout + time.Second)
		if err := lock.Lost(); err != nil {
			t.Fatalf("with heartbeats: got %v, want a held lock", err)
		}
		lock.lastBeat.Add(-int64(lockTimeout))
		for range 2 { // a later heartbeat does not revive it
			if err := lock.Lost(); !errors.Is(err, errSilent) {
				t.Errorf("got %v, want %v", err, errSilent)
			}
			time.Sleep(2 * lockBeat)
		}
	})
}

func TestParseLocked(t *testing.T) {
	for name, test := range map[string]struct {
		line string
		want LockedError
	}{
		"well-formed": {
			"held 130 3 anna on desk (process 4711)",
			LockedError{Holder: "anna on desk (process 4711)", HeldFor: 130 * time.Second, SinceHeartbeat: 3 * time.Second},
		},
		"without a holder":      {"held 1 0 ", LockedError{Holder: "another run", HeldFor: time.Second}},
		"clock moved backwards": {"held -5 -5 anna", LockedError{Holder: "anna"}},
		"garbage":               {"\x00\xff %s held", LockedError{Holder: "another run"}},
		"invalid numbers":       {"held 99999999999999999999 x anna", LockedError{Holder: "another run"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := parseLocked("weir-1", test.line)
			test.want.Machine = "weir-1"
			if *got != test.want {
				t.Errorf("%q: got %+v, want %+v", test.line, *got, test.want)
			}
		})
	}
}

func TestLockedError_ExplainsExpiry(t *testing.T) {
	got := parseLocked("weir-1", "held 130 20 anna on desk (process 4711)").Error()
	for _, part := range []string{"machine weir-1", "anna on desk (process 4711)", "held for 2m10s", "last heartbeat 20s ago", "expires 45s after"} {
		if !strings.Contains(got, part) {
			t.Errorf("the message lacks %q: %s", part, got)
		}
	}
}

func FuzzParseLocked(f *testing.F) {
	f.Add("held 1 2 anna")
	f.Add("held 9223372036854775807 -1 ")
	f.Fuzz(func(t *testing.T, line string) {
		e := parseLocked("weir-1", line)
		if e.HeldFor < 0 || e.SinceHeartbeat < 0 || e.Holder == "" {
			t.Errorf("%q: got %+v", line, *e)
		}
	})
}
