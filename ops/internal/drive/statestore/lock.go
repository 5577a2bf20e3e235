package statestore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"weir/ops/internal/drive/cli"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

const (
	// lockWait limits the wait for another run to finish, such as one that was just interrupted and is saving
	// its state.
	lockWait = 30 * time.Second
	// lockPoll is the polling interval. It is short enough to feel responsive, and long compared with the cost
	// of a check.
	lockPoll = 250 * time.Millisecond
)

// lock is a stack lock, together with what this host knows about its holder.
type lock struct {
	cli.Lock
	// here is true if the holder ran on this host, and alive if it is still running. sure is true if it cannot
	// have been another host with the same hostname.
	here, alive, sure bool
}

func newLock(l cli.Lock) *lock {
	name, err := os.Hostname()
	here, own := err == nil && name == l.On, pidSpace()
	if boot, _, ok := strings.Cut(l.Space, " "); ok && l.Space != own && strings.HasPrefix(own, boot+" ") {
		here = false // the holder is in another PID namespace, such as a container
	}
	return &lock{l, here, here && alive(l.PID), l.Space != "" && l.Space == own}
}

// pidSpace identifies the current boot and PID namespace, within which PIDs are meaningful. It returns "" if
// /proc is unavailable.
func pidSpace() string {
	boot, err1 := os.ReadFile("/proc/sys/kernel/random/boot_id")
	processes, err2 := os.Readlink("/proc/self/ns/pid")
	if errors.Join(err1, err2) != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + processes
}

// LockedError indicates that another run holds the stack's lock.
type LockedError struct {
	Stack string
	// Holder describes the other run.
	Holder string
	// Next is the suggested next step.
	Next string
	// HolderAlive is true if the other run is a live process on this host.
	HolderAlive bool
}

func (e *LockedError) Error() string {
	return fmt.Sprintf("stack %s is locked by %s; %s", e.Stack, e.Holder, e.Next)
}

// alive reports whether the process that took a lock is still running. The PID may have been reused, so if
// /proc is available, the process name must contain "pulumi".
func alive(pid int) bool {
	if pid <= 0 || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // the format is: PID (NAME) STATE ...
	if err != nil {
		return true
	}
	_, rest, _ := strings.Cut(string(stat), "(")
	end := strings.LastIndex(rest, ") ")
	// In a container without an init process, a killed process remains a zombie.
	ended := end >= 0 && strings.HasPrefix(rest[end+2:], "Z")
	return end >= 0 && strings.Contains(rest[:end], "pulumi") && !ended
}

// driver returns the PID and command of the process to stop in order to release a lock. If ops is driving the
// engine, that is ops, because it would report a failure if only the engine were stopped.
func (s Stack) driver(l *lock) (pid int, command string) {
	all, _ := s.Runs.Runs() // if the logs are unreadable, fall back to the engine's PID
	for _, r := range all {
		runs := r.Outcome == runlog.Running && r.Command != runlog.PulumiCommand && r.On == l.On
		if runs && r.PID != os.Getpid() && r.Started.Before(l.Since) { // runs that started later are waiting, like this one
			return r.PID, " (`ops " + r.Command + "`)"
		}
	}
	return l.PID, ""
}

// asError returns a LockedError that names the process to stop.
func (l *lock) asError(stack string, pid int, command string) *LockedError {
	e := &LockedError{Stack: stack, Holder: fmt.Sprintf("process %d%s of user %s on %s", pid, command, l.Who, l.On)}
	if !l.Since.IsZero() {
		e.Holder += ", running since " + l.Since.Local().Format("Jan 2 15:04:05")
	}
	switch e.HolderAlive = l.alive; {
	case !e.HolderAlive:
		e.Next = unlockHint + stack + "`"
	case errors.Is(syscall.Kill(pid, 0), syscall.EPERM):
		e.Next = fmt.Sprintf("wait for it to finish, or ask %s to stop it", l.Who)
	default:
		e.Next = fmt.Sprintf("wait for it to finish, or stop it with kill -INT %d", pid)
	}
	return e
}

// unlockHint is the advice for a lock whose holder may or may not be alive.
const unlockHint = "wait for it to finish; if it is no longer running, release the lock with `ops stack state unlock --stack "

// InterruptedError indicates that a run was interrupted while waiting for a lock.
type InterruptedError struct {
	Stack string
	Err   error
}

func (e *InterruptedError) Error() string {
	return fmt.Sprintf("stack %s: interrupted before any changes were made", e.Stack)
}

func (e *InterruptedError) Unwrap() error { return e.Err }

// wait polls holder until the stack is unlocked, for up to lockWait. It fails immediately if it cannot confirm
// that the holder is alive.
func (s Stack) wait(ctx context.Context, holder func() (*lock, error)) error {
	deadline := time.Now().Add(lockWait)
	for waiting := false; ; waiting = true {
		held, err := holder()
		if held == nil || err != nil {
			return err
		}
		over := !held.alive || time.Now().After(deadline)
		if over || !waiting {
			pid, command := s.driver(held)
			locked := held.asError(s.Name, pid, command)
			if over {
				return locked
			}
			s.Notify(fmt.Sprintf("waiting up to %v for the stack lock held by %s", lockWait, locked.Holder))
		}
		if timeout.Pause(ctx, lockPoll) != nil {
			return &InterruptedError{s.Name, ctx.Err()}
		}
	}
}

func (s Stack) WhenFree(ctx context.Context, do func() error) error {
	return s.wait(ctx, func() (*lock, error) {
		for {
			err := do()
			locks, refused := cli.Locks(err)
			if !refused {
				return nil, err
			}
			if held := s.firstLive(locks); held != nil {
				return held, nil
			}
			if len(locks) == 0 { // Pulumi Cloud does not identify the holder
				return nil, &LockedError{Stack: s.Name, Holder: "another run", Next: unlockHint + s.Name + "`"}
			}
			if err := s.runCLI(ctx, "cancel", "--yes"); err != nil {
				return nil, err
			}
			s.Notify("removed a stale lock left by a killed run")
		}
	})
}

// firstLive returns the first lock whose holder is, or may be, alive.
func (s Stack) firstLive(locks []cli.Lock) *lock {
	for _, l := range locks {
		if held := newLock(l); !held.here || held.alive || !s.diedHere(l) {
			return held
		}
	}
	return nil
}

// diedHere reports whether the local run logs show that the lock's holder ran on this host and was killed. The
// hostname is not enough, because hosts that share a bucket, such as CI containers, may have the same name.
func (s Stack) diedHere(l cli.Lock) bool {
	all, _ := s.Runs.Runs() // unreadable logs prove nothing
	return slices.ContainsFunc(all, func(r runlog.Run) bool {
		ended := r.Started.Add(time.Duration(r.Seconds)*time.Second + time.Minute)
		return r.Outcome == runlog.CutOff && r.On == l.On && !r.Started.After(l.Since.Add(time.Second)) && l.Since.Before(ended)
	})
}
