package machine

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/provision/remote"
)

const (
	// lockBeat is the interval between heartbeats from the lock holder.
	lockBeat = 5 * time.Second
	// lockTimeout is how long the machine waits for a heartbeat before it releases the lock. The keepalive in
	// package remote closes a connection after 35 s of silence, so the holder knows by then that it has lost
	// the lock. A heartbeat queued behind 2 MB, the most that an SSH stream can have in flight, still arrives
	// in time at 50 kB/s.
	lockTimeout = 45 * time.Second
	// releaseTimeout limits the wait for a machine to confirm a release, which takes one round trip.
	releaseTimeout = 5 * time.Second
)

// ErrAlias means that a run has declared one host as two machines.
var ErrAlias = errors.New("this run has already locked the same host under another name")

// errSilent means that the machine may have released a lock whose session still appears to be open.
var errSilent = errors.New("this host has sent no heartbeat in time, as after a sleep")

// LockedError means that another run is changing the machine.
type LockedError struct {
	Machine string
	// Holder identifies the other run by user, host and PID.
	Holder string
	// HeldFor is the time since the other run acquired the lock, and Silent is the time since its last heartbeat.
	// Both are measured by the machine's clock.
	HeldFor, SinceHeartbeat time.Duration
}

// Error describes the holder and explains when the lock expires if the holder has died.
func (e *LockedError) Error() string {
	return fmt.Sprintf("machine %s is locked by %s (held for %v, last heartbeat %v ago); wait for that run to finish "+
		"or stop it with Ctrl-C; if it has died, the lock expires %v after the last heartbeat",
		e.Machine, e.Holder, e.HeldFor, e.SinceHeartbeat, lockTimeout)
}

// LockLostError means that a run has lost a machine's lock and must not change anything without it, because another
// run may have acquired it.
type LockLostError struct {
	Machine string
	Err     error
}

func (e *LockLostError) Error() string {
	return fmt.Sprintf("machine %s: lost the lock: %v; rerun the command", e.Machine, e.Err)
}

func (e *LockLostError) Unwrap() error { return e.Err }

// Claim identifies the owner of a lock.
type Claim struct {
	// Holder describes the run to others, such as "anna on desk (process 4711)".
	Holder string
	// Run is a random string, because two containers can have the same user, host name and PID. Name is the machine's
	// name in that run. A claim takes over the lock of an equal one, so the caller must not have two at a time.
	Run, Name string
}

// Lock is an acquired machine lock.
type Lock struct {
	on    remote.Runner
	claim Claim
	beats *io.PipeWriter
	stop  func()
	ended chan struct{} // closed when the session has ended, after err is set
	err   error
	once  sync.Once
	// lastBeat is in Unix nanoseconds, because the monotonic clock stops while this host sleeps.
	lastBeat atomic.Int64
}

// Acquire locks the machine against other runs. The lock is held until Release is called or the connection
// closes, even if ctx is done, and expires 45 s after the last heartbeat. Acquire returns a *LockedError if another
// run holds the lock, and [ErrAlias] if the same run holds it under another name.
func Acquire(ctx context.Context, r remote.Runner, c Claim) (*Lock, error) {
	return acquire(ctx, r, c, false)
}

// Renew returns a lock that replaces a lost one. It returns a *LockLostError if another run has had the lock in the
// meantime. After any other error, it can be called again.
func (l *Lock) Renew(ctx context.Context) (*Lock, error) {
	l.Release()
	renewed, err := acquire(ctx, l.on, l.claim, true)
	if other, ok := errors.AsType[*LockedError](err); ok && other.Holder != l.claim.Holder {
		taken := fmt.Errorf("%s took it while this run was disconnected or asleep", other.Holder)
		return nil, &LockLostError{Machine: l.on.Machine(), Err: taken}
	}
	return renewed, err
}

func acquire(ctx context.Context, r remote.Runner, c Claim, renew bool) (*Lock, error) {
	session, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stdin, beats := io.Pipe()
	l := &Lock{on: r, claim: c, beats: beats, stop: func() { cancel(nil) }, ended: make(chan struct{})}
	firstLine := make(chan string, 1)
	go func() {
		defer close(l.ended)
		_, l.err = r.Run(session, remote.Script{
			Step: "lock", Root: true, Stdin: stdin, Text: lockScript(c, renew),
			// The machine has released the lock by then, so Lost must not wait for the next heartbeat.
			OnExit: func() { _ = beats.Close() },
			Line: func(line string) {
				select {
				case firstLine <- line:
				default:
				}
			},
		})
		_ = stdin.Close()
	}()
	var line string
	select {
	case line = <-firstLine:
	case <-l.ended:
	case <-ctx.Done():
		cancel(context.Cause(ctx))
	}
	if line == "locked" {
		l.lastBeat.Store(time.Now().UnixNano())
		go l.beat()
		return l, nil
	}
	l.Release()
	if line == "" && len(firstLine) > 0 { // a refusal ends the session, so select may have chosen that
		line = <-firstLine
	}
	switch line {
	case "alias":
		return nil, ErrAlias
	case "", "locked":
		err := cmp.Or(l.err, errors.New("SSH session closed unexpectedly"))
		return nil, fmt.Errorf("machine %s: acquire lock: %w", r.Machine(), err)
	}
	return nil, parseLocked(r.Machine(), line)
}

// beat sends heartbeats to the machine. On a stalled connection the write blocks, so the machine sees the
// heartbeats stop.
func (l *Lock) beat() {
	tick := time.NewTicker(lockBeat)
	defer tick.Stop()
	for {
		select {
		case <-l.ended:
			return
		case <-tick.C:
		}
		if l.silent() {
			return
		}
		l.lastBeat.Store(time.Now().UnixNano())
		if _, err := io.WriteString(l.beats, "."); err != nil {
			return
		}
	}
}

// silent reports whether the machine has stopped waiting for a heartbeat, or is about to.
func (l *Lock) silent() bool {
	return time.Since(time.Unix(0, l.lastBeat.Load())) > lockTimeout-lockBeat
}

// Lost returns nil while the lock is held, and a *LockLostError otherwise. It sends no request.
func (l *Lock) Lost() error {
	select {
	case <-l.ended:
		return &LockLostError{Machine: l.on.Machine(), Err: cmp.Or(l.err, errors.New("SSH session closed"))}
	default:
	}
	if l.silent() {
		return &LockLostError{Machine: l.on.Machine(), Err: errSilent}
	}
	return nil
}

// Release releases the lock. It is idempotent.
func (l *Lock) Release() {
	l.once.Do(func() {
		_ = l.beats.Close()
		late := time.AfterFunc(releaseTimeout, l.stop)
		defer late.Stop()
		<-l.ended
		l.stop()
	})
}

// lockText holds a flock for as long as heartbeats arrive. The kernel releases the lock when the session ends
// for any reason. A holder that disappears silently, for example by losing its network, is detected by the
// missing heartbeats, whereas sshd would take hours to notice. The script then kills the whole SSH connection,
// because its other scripts belong to the same dead run. They exit on their next read or write. A run that
// reconnects earlier does the same to its previous connection.
//
// The claim stays on the machine until the next one or a reboot, so that a renewal can tell whether another run came
// in between.
//
// The heartbeats are read by a child that has closed the lock's file descriptor. `timeout` leaves the process
// group, so a lock that it inherited would outlive a killed shell.
//
//go:embed lock.sh
var lockText string

func lockScript(c Claim, renew bool) string {
	holder := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, c.Holder)
	return fmt.Sprintf("holder=%s\nrun=%s\nmachine=%s\nrenew=%t\npatience=%.0f\n%s",
		remote.Quote(holder), remote.Quote(c.Run), remote.Quote(c.Name), renew, lockTimeout.Seconds(), lockText)
}

// parseLocked parses "held SECONDS SECONDS HOLDER".
func parseLocked(machine, line string) *LockedError {
	e := &LockedError{Machine: machine, Holder: "another run"}
	var held, silent int64
	if n, _ := fmt.Sscanf(line, "held %d %d", &held, &silent); n == 2 {
		e.HeldFor, e.SinceHeartbeat = seconds(held), seconds(silent)
		if words := strings.SplitN(line, " ", 4); len(words) == 4 && words[3] != "" {
			e.Holder = remote.Plain(words[3])
		}
	}
	return e
}

// seconds converts an untrusted number of seconds to a Duration, clamping it to avoid overflow.
func seconds(n int64) time.Duration { return time.Duration(min(max(n, 0), 1<<31)) * time.Second }
