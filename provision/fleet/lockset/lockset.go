// Package lockset holds the machine locks of one operation, and takes them again after a reconnect.
//
// Like a deadline, the locks are carried in the context, so that they reach every gate and every action. In a context
// without locks, only [CheckMachine] fails.
//
// This package is not part of weir's public API.
package lockset

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

type set struct {
	// renewing serializes the renewals, which would otherwise take over each other's sessions.
	renewing sync.Mutex

	mu       sync.Mutex
	locks    map[string]*machine.Lock
	renewals int
	released bool
}

type contextKey struct{}

// With returns a context that carries the locks, by machine, and a function that releases them.
func With(ctx context.Context, locks map[string]*machine.Lock) (_ context.Context, release func()) {
	s := &set{locks: maps.Clone(locks)}
	return context.WithValue(ctx, contextKey{}, s), s.release
}

func from(ctx context.Context) *set {
	if s, ok := ctx.Value(contextKey{}).(*set); ok {
		return s
	}
	return &set{}
}

func (s *set) release() {
	s.renewing.Lock()
	defer s.renewing.Unlock()
	s.released = true
	_ = parallel.Each(s.names(), func(name string) error {
		s.lock(name).Release()
		return nil
	})
}

func (s *set) names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.locks))
}

func (s *set) lock(name string) *machine.Lock {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.locks[name]
}

// Has reports whether the operation has locked a machine, even if it has lost that lock since.
func Has(ctx context.Context, name string) bool { return from(ctx).lock(name) != nil }

// CheckMachine returns an error unless a machine's lock is held.
func CheckMachine(ctx context.Context, name string) error {
	l := from(ctx).lock(name)
	if l == nil {
		return fmt.Errorf("machine %s is not locked", name)
	}
	return l.Lost()
}

// Check returns a *machine.LockLostError unless all locks are held. It sends no request.
func Check(ctx context.Context) error {
	for _, name := range from(ctx).names() {
		if err := CheckMachine(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// Drop gives up a machine's lock until the next [Renew].
func Drop(ctx context.Context, name string) {
	if l := from(ctx).lock(name); l != nil {
		l.Release()
	}
}

// Renewals returns how often a lock has been taken again. An observation is outdated if this number has changed since.
func Renewals(ctx context.Context) int {
	s := from(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.renewals
}

// Renew takes the lost locks again, and sends no request if all are held. The error is permanent if another run has
// had one of them in the meantime, because the operation's plans may then be outdated.
func Renew(ctx context.Context) error {
	if Check(ctx) == nil {
		return nil
	}
	s := from(ctx)
	s.renewing.Lock()
	defer s.renewing.Unlock()
	if s.released {
		return backoff.Permanent(Check(ctx))
	}
	return parallel.Each(s.names(), func(name string) error { return s.renew(ctx, name) })
}

func (s *set) renew(ctx context.Context, name string) error {
	lost := s.lock(name)
	if lost.Lost() == nil {
		return nil
	}
	l, err := lost.Renew(ctx)
	if _, taken := errors.AsType[*machine.LockLostError](err); taken {
		return backoff.Permanent(err)
	}
	if err != nil {
		return fmt.Errorf("lost the lock, and cannot take it again yet: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.locks[name] = l
	s.renewals++
	return nil
}

// Require returns a condition for a wait that is only evaluated while all locks are held.
func Require(condition func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := Renew(ctx); err != nil {
			return err
		}
		return condition(ctx)
	}
}
