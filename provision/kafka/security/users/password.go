package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// Login is a password, its SASL mechanism, and the time at which it was created.
type Login struct{ Mechanism, Password, Since string }

// errTwoPasswords wraps access.ErrTwoPasswords with a suggested fix. known is true if one of the two passwords
// is in the state.
func errTwoPasswords(name string, known bool) error {
	if !known {
		return fmt.Errorf("the state has no password for user %s and a new one cannot be added: %w; both remain valid; to get a new password, %s", name, access.ErrTwoPasswords, access.RevokeUnusedHint(name))
	}
	return fmt.Errorf("cannot set a new password for user %s: %w; once no client uses the old password, revoke it with `ops user password %[1]s --revoke-old`", name, access.ErrTwoPasswords)
}

// KeepsLogin reports whether the stored password is still the user's password after an update.
func (u User) KeepsLogin(previous Stored) bool {
	l := previous.Login
	if l == nil || !u.hasPassword() {
		return false
	}
	if u.Password != nil {
		return *u.Password == l.Password
	}
	return u.Rotated <= l.Since
}

func (u User) hasPassword() bool {
	if u.Restricted != nil {
		return !u.Passwordless
	}
	return u.PasswordPort != nil
}

// newLogin returns the declared or a generated password, without a mechanism.
func (u User) newLogin() *Login {
	return &Login{
		Password: *cmp.Or(u.Password, new(access.NewPassword())),
		Since:    cmp.Or(u.Rotated, time.Now().UTC().Format(time.RFC3339)),
	}
}

// isSet reports whether the cluster already accepts the declared password, and if so, sets the mechanism of l.
func (u User) isSet(ctx context.Context, l *Login, current access.User) bool {
	for _, mechanism := range current.Passwords {
		l.Mechanism = mechanism
		if u.Password != nil && u.canTest(mechanism) && u.authenticate(ctx, *l) == nil {
			return true
		}
	}
	return false
}

// password returns the user's next credentials, and whether they must be written to the cluster. A new password
// does not revoke the old one.
func (u User) password(ctx context.Context, previous Stored, current access.User) (next *Login, mustSet bool, err error) {
	if u.PasswordPort == nil {
		return nil, false, nil
	}
	if l := previous.Login; u.KeepsLogin(previous) {
		return l, previous.Refused || !slices.Contains(current.Passwords, l.Mechanism), nil
	}
	next = u.newLogin()
	if u.isSet(ctx, next, current) { // by a run whose result was not saved
		return next, false, nil
	}
	taken := current.Passwords
	if previous.Login != nil { // even if the queried broker no longer lists it
		taken = append(slices.Clone(taken), previous.Login.Mechanism)
	}
	if next.Mechanism, err = access.FreeMechanism(taken); err != nil {
		err = errTwoPasswords(u.Name, previous.Login != nil)
		if previous.Login == nil && !u.Rotates { // clients keep using their existing passwords
			u.Warn(err.Error())
			return nil, false, nil
		}
		return nil, false, err
	}
	return next, true, nil
}

// authenticate logs in as the user on every live broker. A broker that is down catches up on the password
// before it serves clients again. It returns nil if the password cannot be tested.
func (u User) authenticate(ctx context.Context, l Login) error {
	if !u.canTest(l.Mechanism) {
		return nil
	}
	return cmp.Or(u.logIn(ctx, l)...)
}

// logIn returns the result for each live broker, or the error that prevented listing them.
func (u User) logIn(ctx context.Context, l Login) []error {
	view, err := u.Admin.View(ctx)
	if err != nil {
		return []error{err}
	}
	credentials := adminapi.Login{
		User: u.Name, Password: l.Password, Mechanism: l.Mechanism, Authority: u.CACertificate,
	}
	return parallel.Map(slices.Sorted(maps.Keys(view.Brokers)), func(id int32) error {
		if u.PasswordPort == nil {
			return u.Restricted.LogIn(ctx, view.Brokers[id], credentials)
		}
		host, _, err := net.SplitHostPort(view.Brokers[id])
		if err != nil {
			return err
		}
		return u.Client.LogIn(ctx, net.JoinHostPort(host, strconv.Itoa(*u.PasswordPort)), credentials)
	})
}

// passwordProblem returns the reason that the user needs a new password: either the cluster rejects the stored
// one, or none is stored and the user has no credential for one of the two SCRAM mechanisms.
// For a passwordless user, any password is a problem. It returns nil if the cluster cannot be queried.
func (u User) passwordProblem(ctx context.Context, l *Login, current access.User) *string {
	reason := "rejected by the cluster"
	switch {
	case u.Restricted != nil:
		if reason = u.ownPasswordProblem(ctx, l, current); reason == "" {
			return nil
		}
	case len(u.unwantedPasswords(current)) > 0:
		reason = "set for " + strings.Join(current.Passwords, " and ")
	case u.PasswordPort == nil:
		return nil
	case l == nil:
		if _, err := access.FreeMechanism(current.Passwords); err != nil {
			return nil
		}
		reason = "missing from the state"
	case !errors.Is(u.authenticate(ctx, *l), adminapi.ErrWrongPassword):
		return nil
	}
	return &reason
}

// unwantedPasswords returns the mechanisms of the passwords that must be revoked.
func (u User) unwantedPasswords(current access.User) []string {
	if u.Passwordless {
		return current.Passwords
	}
	return nil
}
