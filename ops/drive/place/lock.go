package place

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"weir/ops/drive/cli"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

const (
	// lockWait limits the wait for another run to end, such as one whose engine was told to
	// stop a moment ago and is saving its state.
	lockWait = 30 * time.Second
	// lockPoll is short beside a person's patience and long beside a look.
	lockPoll = 250 * time.Millisecond
)

// lock is the lock of a run, with what this computer knows of that.
type lock struct {
	cli.Lock
	// here says that the run is, or was, one of this computer, and alive that it still runs. sure says that no other
	// computer of the same name can be meant.
	here, alive, sure bool
}

func newLock(l cli.Lock) *lock {
	name, err := os.Hostname()
	here, own := err == nil && name == l.On, pidSpace()
	if boot, _, ok := strings.Cut(l.Space, " "); ok && l.Space != own && strings.HasPrefix(own, boot+" ") {
		here = false // a container's, whose processes have other numbers here
	}
	return &lock{l, here, here && alive(l.PID), l.Space != "" && l.Space == own}
}

// space names the processes that this one sees: those of a computer since it started, or those of a container there. It
// is empty without /proc.
func pidSpace() string {
	boot, err1 := os.ReadFile("/proc/sys/kernel/random/boot_id")
	processes, err2 := os.Readlink("/proc/self/ns/pid")
	if errors.Join(err1, err2) != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + processes
}

// LockedError says that another run works on the stack.
type LockedError struct {
	Stack string
	// Holder names the other run.
	Holder string
	// Next says what to do.
	Next string
	// Lives says that the other run is a process of this computer.
	Lives bool
}

func (e *LockedError) Error() string {
	return fmt.Sprintf("stack %s is being changed by %s; %s", e.Stack, e.Holder, e.Next)
}

// alive says whether the process that took a lock still runs. Another program may have got its
// number since: where /proc tells names, only a pulumi counts.
func alive(pid int) bool {
	if pid <= 0 || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // PID (NAME) STATE ...
	if err != nil {
		return true
	}
	_, rest, _ := strings.Cut(string(stat), "(")
	end := strings.LastIndex(rest, ") ")
	// In a container without an init, nobody takes notice of the end of a process that was killed.
	ended := end >= 0 && strings.HasPrefix(rest[end+2:], "Z")
	return end >= 0 && strings.Contains(rest[:end], "pulumi") && !ended
}

// driver returns the process to stop so that the holder of a lock ends, and its command. That
// is ops, if ops drives the engine: it would report an engine that was stopped alone as failed.
func (s Stack) driver(l *lock) (pid int, command string) {
	all, _ := s.Runs.Runs() // where they cannot be read, the engine is all that is known
	for _, r := range all {
		runs := r.Outcome == runlog.Running && r.Command != runlog.PulumiCommand && r.On == l.On
		if runs && r.PID != os.Getpid() && r.Started.Before(l.Since) { // others wait, as this one does
			return r.PID, " (ops " + r.Command + ")"
		}
	}
	return l.PID, ""
}

// asError names the process to stop.
func (l *lock) asError(stack string, pid int, command string) *LockedError {
	e := &LockedError{Stack: stack, Holder: fmt.Sprintf("process %d%s of %s on %s", pid, command, l.Who, l.On)}
	if !l.Since.IsZero() {
		e.Holder += ", since " + l.Since.Local().Format("Jan 2 15:04:05")
	}
	switch e.Lives = l.alive; {
	case !e.Lives:
		e.Next = unlockHint + stack
	case errors.Is(syscall.Kill(pid, 0), syscall.EPERM):
		e.Next = fmt.Sprintf("wait for it to end, or ask %s to stop it", l.Who)
	default:
		e.Next = fmt.Sprintf("wait for it to end, or stop it: kill -INT %d", pid)
	}
	return e
}

// unlockIt says what to do about a run of which this computer does not know whether it lives.
const unlockHint = "wait for it to end; if it is dead: bin/ops state unlock --stack "

// InterruptedError says that a run was stopped on request while it waited for another one.
type InterruptedError struct {
	Stack string
	Err   error
}

func (e *InterruptedError) Error() string {
	return fmt.Sprintf("stack %s: interrupted before anything was changed", e.Stack)
}

func (e *InterruptedError) Unwrap() error { return e.Err }

// wait asks for the run that has the stack until there is none, up to lockWait. It gives up at once where it is not known
// whether that run lives.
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
			s.Say(fmt.Sprintf("waiting up to %v for %s", lockWait, locked.Holder))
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
			if len(locks) == 0 { // Pulumi Cloud does not say whose it is
				return nil, &LockedError{Stack: s.Name, Holder: "another run", Next: unlockHint + s.Name}
			}
			if err := s.runCLI(ctx, "cancel", "--yes"); err != nil {
				return nil, err
			}
			s.Say("cleared the lock of a run that was killed")
		}
	})
}

// living returns the first lock whose holder lives, or may live.
func (s Stack) firstLive(locks []cli.Lock) *lock {
	for _, l := range locks {
		if held := newLock(l); !held.here || held.alive || !s.diedHere(l) {
			return held
		}
	}
	return nil
}

// diedHere says that the holder of a lock was a run of this computer, by its log, and was killed. Two computers that share
// a bucket may have one name, as containers of pipelines do.
func (s Stack) diedHere(l cli.Lock) bool {
	all, _ := s.Runs.Runs() // without logs, nothing is known
	return slices.ContainsFunc(all, func(r runlog.Run) bool {
		ended := r.Started.Add(time.Duration(r.Seconds)*time.Second + time.Minute)
		return r.Outcome == runlog.CutOff && r.On == l.On && !r.Started.After(l.Since.Add(time.Second)) && l.Since.Before(ended)
	})
}
