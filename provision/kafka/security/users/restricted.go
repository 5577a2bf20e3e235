package users

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
)

// Restricted describes a user that is managed with a client's credentials. Other teams share its cluster, so it changes
// only the passwords, ACLs and quotas in [Stored.Grant].
type Restricted struct {
	// RevokesOld leaves the user with only its current password.
	RevokesOld bool
	// Mechanisms lists the SCRAM mechanisms of the client's listener, and LogIn authenticates on that listener.
	// Without a mechanism, passwords can be tested only on [User.PasswordPort].
	Mechanisms []string
	LogIn      func(ctx context.Context, address string, l adminapi.Login) error
	// ReadsCertificates is true if the client may read the list of issued certificates.
	ReadsCertificates bool
}

// ImportManual is the section that explains which stack owns a user.
const ImportManual = "docs/application-stacks.md#existing-users"

// errForeign refuses a change to something that the stack does not own.
func (u User) errForeign(format string, args ...any) error {
	return hint.Wrap(fmt.Errorf("user %s was not changed: %s", u.Name, fmt.Sprintf(format, args...)),
		"if the user is yours, import it; otherwise, choose another name, or declare only permissions and "+
			"passwordless (%s)", ImportManual)
}

// checkOwnership refuses to replace another owner's quota, and to restrict a user that the stack has adopted.
func (u User) checkOwnership(stored Stored, current, declared access.User) error {
	for _, name := range slices.Sorted(maps.Keys(declared.Quotas)) {
		limit, set := current.Quotas[name]
		_, ours := stored.Grant.Quotas[name]
		switch {
		case ours || limit == declared.Quotas[name]:
		case set:
			return u.errForeign("this stack did not set its quota %s", access.QuotaText(name, limit))
		case stored.Adopted:
			return u.errForeign("this stack did not create it, and the quota %s would limit its clients", name)
		}
	}
	for _, a := range declared.ACLs {
		if stored.Adopted && a.Deny && !slices.Contains(current.ACLs, a) {
			return u.errForeign("this stack did not create it, and %q could lock out its clients", a)
		}
	}
	return nil
}

// canTest reports whether a password with a mechanism can be tested.
func (u User) canTest(mechanism string) bool {
	return u.PasswordPort != nil || (u.Restricted != nil && slices.Contains(u.Restricted.Mechanisms, mechanism))
}

// ownPasswords describes the passwords of a restricted user.
type ownPasswords struct {
	// mechanisms lists the passwords that the stack has set or imported, except any that was replaced since.
	mechanisms []string
	// replaced is true if every broker rejects the stored password, although the user has one with its mechanism.
	replaced bool
	// damaged is true if only some brokers reject it, because they have lost it.
	damaged bool
}

// ownPasswords tests the stored password, because Kafka does not reveal who has set one.
func (u User) ownPasswords(ctx context.Context, stored Stored, current access.User) (ownPasswords, error) {
	var own ownPasswords
	for _, mechanism := range current.Passwords {
		if slices.Contains(stored.Grant.Passwords, mechanism) {
			own.mechanisms = append(own.mechanisms, mechanism)
		}
	}
	l := stored.Login
	if l == nil || !slices.Contains(current.Passwords, l.Mechanism) || !u.canTest(l.Mechanism) {
		return own, nil
	}
	results := u.logIn(ctx, *l)
	rejected := slices.ContainsFunc(results, func(err error) bool { return errors.Is(err, adminapi.ErrWrongPassword) })
	switch {
	case slices.Contains(results, nil):
		own.damaged = rejected
	case rejected:
		own.replaced = true
		own.mechanisms = without(own.mechanisms, l.Mechanism)
	default:
		return own, fmt.Errorf("cannot test the password of user %s: %w", u.Name, errors.Join(results...))
	}
	return own, nil
}

func without(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(other string) bool { return other == one })
}

// planOwnPasswords returns the requests that change the passwords of a restricted user.
func (u User) planOwnPasswords(ctx context.Context, stored Stored, current access.User) (Plan, error) {
	own, err := u.ownPasswords(ctx, stored, current)
	if err != nil {
		return Plan{}, err
	}
	if u.Passwordless {
		return Plan{requests: u.revocations(own.mechanisms)}, nil
	}
	next, mustSet, err := u.nextOwnPassword(ctx, stored, current, own)
	if err != nil || next == nil {
		return Plan{Passwords: own.mechanisms}, err
	}
	p := Plan{Login: next}
	if mustSet {
		p.requests = []request{u.passwordChange(*next)}
	}
	if mustSet || slices.Contains(stored.Grant.Passwords, next.Mechanism) {
		p.Passwords = []string{next.Mechanism}
	}
	old := without(own.mechanisms, next.Mechanism)
	if u.Restricted.RevokesOld {
		p.requests = append(p.requests, u.revocations(old)...)
		return p, nil
	}
	if mustSet && len(old) > 0 {
		u.Warn(fmt.Sprintf("the new password of user %s uses %s, and the old one stays valid\n%s",
			u.Name, next.Mechanism, hint.Line("once all clients have switched, set revokeOldPassword")))
	}
	p.Passwords = append(p.Passwords, old...)
	return p, nil
}

// nextOwnPassword is like [User.password]. It returns nil for an imported user whose password is unknown.
func (u User) nextOwnPassword(
	ctx context.Context, stored Stored, current access.User, own ownPasswords,
) (next *Login, mustSet bool, err error) {
	if u.KeepsLogin(stored) {
		l := stored.Login
		missing := own.damaged || !slices.Contains(current.Passwords, l.Mechanism)
		ours := slices.Contains(stored.Grant.Passwords, l.Mechanism)
		if own.replaced || (missing && !ours) {
			return nil, false, hint.Wrap(
				fmt.Errorf("the %s password of user %s was changed outside this stack", l.Mechanism, u.Name),
				"declare the new password; to overwrite it, remove the resource from the state and import it (%s)",
				ImportManual)
		}
		return l, missing, nil
	}
	if u.Password == nil && len(own.mechanisms) > 0 {
		return nil, false, nil
	}
	next = u.newLogin()
	if u.isSet(ctx, next, current) {
		return next, false, nil
	}
	if len(own.mechanisms) == 0 && len(current.Passwords) > 0 {
		return nil, false, u.errForeign("it has a password that this stack did not set")
	}
	next.Mechanism, err = u.nextOwnMechanism(stored, current, own)
	return next, err == nil, err
}

// nextOwnMechanism chooses the mechanism of a new password.
func (u User) nextOwnMechanism(stored Stored, current access.User, own ownPasswords) (string, error) {
	if u.Restricted.RevokesOld && len(own.mechanisms) > 0 {
		if stored.Login != nil && slices.Contains(own.mechanisms, stored.Login.Mechanism) {
			return stored.Login.Mechanism, nil
		}
		return own.mechanisms[len(own.mechanisms)-1], nil // SCRAM-SHA-512 if there are two
	}
	enabled := u.Restricted.Mechanisms
	if len(enabled) == 0 {
		enabled = access.Mechanisms()
	}
	for _, mechanism := range access.Mechanisms() {
		if slices.Contains(enabled, mechanism) && !slices.Contains(current.Passwords, mechanism) {
			return mechanism, nil
		}
	}
	return "", hint.Wrap(
		fmt.Errorf("cannot add a password to user %s, because it has one for %s", u.Name,
			strings.Join(enabled, " and ")),
		"to replace the current password, set revokeOldPassword; clients that use it can then no longer connect")
}

// ownPasswordProblem is like [User.passwordProblem]. It returns "" for a valid password.
func (u User) ownPasswordProblem(ctx context.Context, l *Login, current access.User) string {
	switch {
	case u.Passwordless:
		return ""
	case len(current.Passwords) == 0, l != nil && !slices.Contains(current.Passwords, l.Mechanism):
		return "missing from the cluster"
	case l != nil && errors.Is(u.authenticate(ctx, *l), adminapi.ErrWrongPassword):
		return "rejected by the cluster"
	}
	return ""
}
