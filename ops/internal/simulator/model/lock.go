package model

import (
	"context"
	"errors"
	"io"
	"time"

	"weir/provision/remote"
)

// Locked is violated by a change to a machine whose lock has been lost, and by the stop of any broker some time later.
const Locked Invariant = "weir changes no machine after it has lost the lock"

// lockState is the state of a machine's lock. Other runs only take locks, because one command runs at a time.
type lockState struct {
	// dropLock ends the last session that has locked the machine. lockLost is when it did, until the next session.
	dropLock func(error)
	lockLost time.Time
	// otherHolds is true while another run has the lock, and otherCameLast if one has had it since the last session.
	otherHolds, otherCameLast bool
}

// lock holds a machine's lock until weir releases it, or it is dropped.
func (c connection) lock(s remote.Script) error {
	session, end := context.WithCancelCause(context.Background())
	defer end(nil)
	refused := false
	err := c.with(s.Step, func(m *machine) error {
		renews := script{text: s.Text}.argsAfter("\nrenew=")[0] == "true"
		refused = m.otherHolds || (renews && m.otherCameLast)
		if !refused {
			m.lockState = lockState{dropLock: end}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if refused {
		s.Line("held 60 2 anna on desk (process 4711)")
		return nil
	}
	s.Line("locked")
	released := make(chan error, 1)
	go func() {
		_, err := io.Copy(io.Discard, s.Stdin)
		released <- err
	}()
	select {
	case err := <-released:
		return err
	case <-session.Done():
		return context.Cause(session)
	}
}

// DropLock ends the SSH session that holds a machine's lock.
func (w *World) DropLock(name string) {
	w.alter(name, "has dropped the lock", func(m *machine) {
		if m.dropLock != nil {
			m.dropLock(errors.New("connection reset by peer"))
			m.lockLost = w.now
		}
	})
}

// StealLock drops a machine's lock, and lets another run take and release it.
func (w *World) StealLock(name string) {
	w.DropLock(name)
	w.alter(name, "was locked by another run", func(m *machine) { m.otherCameLast = true })
}

// ToggleLock lets another run take a machine's lock, or release it again.
func (w *World) ToggleLock(name string) {
	w.alter(name, "is locked or unlocked by another run", func(m *machine) { m.otherHolds = !m.otherHolds })
}

// ForgetLostLocks is called when a command has exited.
func (w *World) ForgetLostLocks() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.machines {
		m.lockLost = time.Time{}
	}
}

// checkLocks allows a script that has begun to stop its broker after the loss of another machine's lock.
func (s *state) checkLocks(change Mutation) {
	for _, m := range s.machines {
		noticed := change.Interrupts && s.now.Sub(m.lockLost) > detectionDelay
		if !m.lockLost.IsZero() && (m.name == change.Machine || noticed) {
			s.violate(Locked, "%s without the lock of %s", describe(change), m.name)
		}
	}
}
