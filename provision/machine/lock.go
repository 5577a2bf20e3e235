package machine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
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
)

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

// LockLostError means that a run has lost a machine's lock and must stop changing the machine, because another
// run may have acquired it.
type LockLostError struct {
	Machine string
	Err     error
}

func (e *LockLostError) Error() string {
	return fmt.Sprintf("machine %s: lost the lock: %v; rerun the command", e.Machine, e.Err)
}

func (e *LockLostError) Unwrap() error { return e.Err }

// Lock is an acquired machine lock.
type Lock struct {
	machine string
	beats   *io.PipeWriter
	stop    context.CancelFunc
	ended   chan struct{} // closed when the session has ended, after err is set
	err     error
	once    sync.Once
}

// Acquire locks the machine against other runs. The lock is held until Release is called or the connection
// closes, and expires 45 s after the last heartbeat. holder describes the caller, such as "anna on desk,
// process 4711". Acquire returns a *LockedError if another run holds the lock.
func Acquire(ctx context.Context, r remote.Runner, holder string) (*Lock, error) {
	ctx, cancel := context.WithCancel(ctx)
	stdin, beats := io.Pipe()
	l := &Lock{machine: r.Machine(), beats: beats, stop: cancel, ended: make(chan struct{})}
	firstLine := make(chan string, 1)
	go func() {
		defer close(l.ended)
		_, l.err = r.Run(ctx, remote.Script{
			Step: "lock", Root: true, Stdin: stdin, Text: lockScript(holder),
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
	select {
	case line := <-firstLine:
		if line == "locked" {
			go l.beat()
			return l, nil
		}
		l.Release()
		return nil, parseLocked(r.Machine(), line)
	case <-l.ended:
		cancel()
		if l.err == nil {
			l.err = errors.New("SSH session closed unexpectedly")
		}
		return nil, fmt.Errorf("machine %s: acquire lock: %w", r.Machine(), l.err)
	}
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
			if _, err := io.WriteString(l.beats, "."); err != nil {
				return
			}
		}
	}
}

// Lost returns nil while the lock is held, and a *LockLostError if its session has ended without a call to
// Release.
func (l *Lock) Lost() error {
	select {
	case <-l.ended:
		return &LockLostError{Machine: l.machine, Err: cmp.Or(l.err, errors.New("SSH session closed"))}
	default:
		return nil
	}
}

// Release releases the lock. It is idempotent.
func (l *Lock) Release() {
	l.once.Do(func() {
		_ = l.beats.Close()
		<-l.ended
		l.stop()
	})
}

// lockText holds a flock for as long as heartbeats arrive. The kernel releases the lock when the session ends
// for any reason. A holder that disappears silently, for example by losing its network, is detected by the
// missing heartbeats, whereas sshd would take hours to notice. The script then kills the whole SSH connection,
// because its other scripts belong to the same dead run. They exit on their next read or write.
//
// The heartbeats are read by a child that has closed the lock's file descriptor. `timeout` leaves the process
// group, so a lock that it inherited would outlive a killed shell.
const lockText = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd /run
mkdir -p weir
exec 9>>weir/lock
age() { stat -c %Y "$1" 2>/dev/null || date +%s; }
if ! flock --nonblock 9; then
  now=$(date +%s)
  printf 'held %d %d %s\n' "$((now - $(age weir/holder)))" "$((now - $(age weir/beat)))" "$(head -c 1024 weir/holder 2>/dev/null | tr -d '\n')"
  exit 0
fi
printf '%s\n' HOLDER >weir/holder
: >weir/beat
echo locked
while beat=$(exec 9>&-; timeout PATIENCE dd bs=1 count=1 2>/dev/null); do
  [ "$beat" = . ] || exit 0 # given back
  : >weir/beat
done
p=$$
while [ "$p" -gt 1 ]; do
  read -r name <"/proc/$p/comm"
  case $name in sshd*|dropbear*) kill "$p"; break ;; esac
  read -r stat <"/proc/$p/stat"
  set -- ${stat##*) }
  p=$2
done
`

func lockScript(holder string) string {
	clean := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, holder)
	return strings.NewReplacer(
		"HOLDER", remote.Quote(clean), "PATIENCE", fmt.Sprint(int(lockTimeout.Seconds())),
	).Replace(lockText)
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
