package encryption

import (
	"context"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/remote/timeout"
)

// Kafka keeps ACLs in the metadata log after the authorizer is removed, and enforces them again when it returns. In
// between, they can be neither listed nor deleted (SECURITY_DISABLED). They are therefore deleted in the stage
// [kafka.Opened], which has an authorizer while the cluster is still open to anonymous clients.
const (
	textDeleteACLs = "delete all ACLs, which would apply again if authentication were enabled later"
	// A cluster can have leftovers if an older weir disabled authentication, or if it had an authorizer in kafka.config.
	// In addition, any client of an unauthenticated cluster can set a password.
	textRevokeLeftovers = "delete any ACLs and SCRAM passwords that the unauthenticated cluster had stored"
)

// revocationTimeout limits the wait for a deletion to reach all brokers, which normally takes less than a second.
const revocationTimeout = time.Minute

// withRevocation inserts the deletion of ACLs before the rolling restart that leaves the stage [kafka.Opened], unless it
// is already done. Passwords work until authentication is disabled, and are revoked afterwards with their users.
func (e Encryption) withRevocation(ctx context.Context, steps []fleet.Step, now map[string]kafka.Login) ([]fleet.Step, error) {
	enabling := e.Spec.Security != nil
	text, before := textDeleteACLs, toUnsecured[0]
	if enabling {
		text, before = textRevokeLeftovers, toSecured[2]
	}
	at := slices.IndexFunc(steps, func(s fleet.Step) bool { return s.Text == before })
	if low, _ := e.levelRange(now); at < 0 || at == 0 && low == 0 || enabling && e.hadAuthorizer() {
		return steps, nil
	}
	if at == 0 {
		if remain, err := e.grantsRemain(ctx, enabling); err != nil || !remain {
			return steps, err
		}
	}
	return slices.Insert(steps, at, fleet.Step{Text: text, Do: func(ctx context.Context) error { return e.revokeAll(ctx, enabling) }}), nil
}

// hadAuthorizer reports whether the last finished change declared an authorizer, in which case the ACLs are in use.
// That is so when an interrupted change that disables authentication is reverted.
func (e Encryption) hadAuthorizer() bool {
	return len(e.Previous) > 0 && e.Previous[len(e.Previous)-1].HasAuthorizer()
}

// grantsRemain reports whether the cluster has ACLs or, if passwords is true, SCRAM passwords.
func (e Encryption) grantsRemain(ctx context.Context, passwords bool) (bool, error) {
	rules, err := e.Roll.Admin.Rules(ctx, "")
	if err != nil || len(rules) > 0 || !passwords {
		return len(rules) > 0, err
	}
	users, err := e.Roll.Admin.Passwords(ctx)
	return len(users) > 0, err
}

// revokeAll deletes all ACLs and, if passwords is true, revokes all SCRAM passwords.
func (e Encryption) revokeAll(ctx context.Context, passwords bool) error {
	if passwords {
		if err := e.revokePasswords(ctx); err != nil {
			return err
		}
	}
	rules, err := e.Roll.Admin.Rules(ctx, "")
	if err != nil {
		return err
	}
	if err := e.Roll.Admin.DeleteRules(ctx, rules); err != nil {
		return err
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, revocationTimeout), e.Roll.Admin.CheckNoACLs, nil)
}

func (e Encryption) revokePasswords(ctx context.Context) error {
	users, err := e.Roll.Admin.Passwords(ctx)
	if err != nil {
		return err
	}
	for _, user := range slices.Sorted(maps.Keys(users)) {
		for _, mechanism := range users[user] {
			if err := e.Roll.Admin.RevokePassword(ctx, user, mechanism); err != nil {
				return err
			}
		}
	}
	return nil
}
