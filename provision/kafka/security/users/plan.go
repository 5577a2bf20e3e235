package users

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/remote/timeout"
)

// propagationTimeout limits the wait for a change to reach all brokers, which normally takes less than a second.
const propagationTimeout = time.Minute

// Plan holds the requests that change a user, in order.
type Plan struct {
	// Login is the user's password after the change, or nil.
	Login *Login
	// Passwords lists the mechanisms whose passwords a restricted user owns after the change.
	Passwords []string
	requests  []request
}

type request struct {
	steps []machine.Step
	send  func(context.Context) error
}

// Steps describes the requests.
func (p Plan) Steps() (all []machine.Step) {
	for _, r := range p.requests {
		all = append(all, r.steps...)
	}
	return all
}

// Plan returns the changes from the current to the declared state.
func (u User) Plan(ctx context.Context, stored Stored, current access.User) (Plan, error) {
	p, err := u.planPasswords(ctx, stored, current)
	if err == nil && u.Restricted != nil {
		err = u.checkOwnership(stored, current, u.Grant)
	}
	p.requests = append(p.requests, u.grantChanges(current, stored.Grant, u.Grant)...)
	return p, err
}

func (u User) planPasswords(ctx context.Context, stored Stored, current access.User) (Plan, error) {
	if u.Restricted != nil {
		return u.planOwnPasswords(ctx, stored, current)
	}
	next, mustSet, err := u.password(ctx, stored, current)
	p := Plan{Login: next}
	if mustSet {
		p.requests = []request{u.passwordChange(*next)}
	}
	p.requests = append(p.requests, u.revocations(u.unwantedPasswords(current))...)
	return p, err
}

func (u User) passwordChange(l Login) request {
	return request{[]machine.Step{u.step(machine.Create, "password", l.Mechanism)}, func(ctx context.Context) error {
		return u.Admin.SetPassword(ctx, u.Name, access.Password{Mechanism: l.Mechanism, Text: l.Password})
	}}
}

// PlanRemoval removes the ACLs first, so that existing connections lose access.
func (u User) PlanRemoval(stored Stored, current access.User) Plan {
	r := u.revocable(stored.Grant, current)
	return Plan{requests: slices.Concat(u.aclChanges(access.Removal(r.ACLs)), u.revocations(r.Passwords), u.quotaChanges(access.PlanQuotas(r.Quotas, r.Quotas, nil)))}
}

func (u User) step(a machine.Action, kind, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: kind, Target: u.Name, Detail: detail}
}

func (u User) revocations(mechanisms []string) (all []request) {
	for _, mechanism := range mechanisms {
		all = append(all, request{[]machine.Step{u.step(machine.Remove, "password", mechanism)}, func(ctx context.Context) error {
			return u.Admin.RevokePassword(ctx, u.Name, mechanism)
		}})
	}
	return all
}

func (u User) quotaChanges(c access.QuotaChange) []request {
	if c.Empty() {
		return nil
	}
	r := request{send: func(ctx context.Context) error { return u.Admin.ChangeQuotas(ctx, u.Name, c) }}
	for _, quota := range slices.Sorted(maps.Keys(c.Set)) {
		r.steps = append(r.steps, u.step(machine.Change, "quota", access.QuotaText(quota, c.Set[quota])))
	}
	for _, quota := range c.Remove {
		r.steps = append(r.steps, u.step(machine.Remove, "quota", quota))
	}
	return []request{r}
}

func (u User) aclChanges(batches []access.Batch) (all []request) {
	for _, b := range batches {
		action := machine.Create
		if b.Delete {
			action = machine.Remove
		}
		r := request{send: func(ctx context.Context) error { return u.Admin.ChangeRules(ctx, access.Principal(u.Name), b) }}
		for _, a := range b.ACLs {
			r.steps = append(r.steps, u.step(action, "right", a.String()))
		}
		all = append(all, r)
	}
	return all
}

// Await describes the user, retrying while the brokers are starting.
func (u User) Await(ctx context.Context) (current access.User, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, propagationTimeout), func(ctx context.Context) (err error) {
		if current, err = u.Admin.User(ctx, u.Name); err != nil && !cluster.Starting(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	return current, err
}

// Apply carries out the result of [User.Plan], and waits for the change to reach every broker.
func (u User) Apply(ctx context.Context, p Plan) error {
	if err := u.send(ctx, p); err != nil {
		return err
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, propagationTimeout), func(ctx context.Context) error {
		if err := u.Admin.CheckACLsPropagated(ctx, access.Principal(u.Name), u.Grant.ACLs); err != nil || p.Login == nil {
			return err
		}
		return u.authenticate(ctx, *p.Login)
	}, nil)
}

// Remove carries out [User.PlanRemoval].
func (u User) Remove(ctx context.Context, stored Stored) error {
	current, err := u.Await(ctx)
	if err != nil && !errors.Is(err, cluster.ErrNoAuthorizer) { // disabling authentication has already deleted the ACLs
		return err
	}
	if err != nil && u.Shared && len(stored.Grant.ACLs) > 0 {
		u.Warn(fmt.Sprintf("the ACLs of user %[1]s cannot be deleted without an authorizer, and apply again if authorizer.class.name is set; "+
			"in that case, run `ops acl delete %[1]s`", u.Name))
	}
	if u.Restricted != nil {
		own, err := u.ownPasswords(ctx, stored, current)
		if err != nil {
			return err
		}
		stored.Grant.Passwords = own.mechanisms
	}
	return u.send(ctx, u.PlanRemoval(stored, current))
}

// HandOver replaces [User.Remove] if the user has another declaration. It revokes the stored ACLs and quotas that are not in
// declared. It first adds the declared ones, so that a client never loses a permission that both declarations allow.
func (u User) HandOver(ctx context.Context, stored Stored, declared access.User) error {
	current, err := u.Await(ctx)
	if err == nil && u.Restricted != nil {
		err = u.checkOwnership(stored, current, declared)
	}
	if err != nil {
		return err
	}
	return u.send(ctx, Plan{requests: u.grantChanges(current, stored.Grant, declared)})
}

func (u User) grantChanges(current, stored, declared access.User) []request {
	return append(u.quotaChanges(access.PlanQuotas(current.Quotas, stored.Quotas, declared.Quotas)), u.aclChanges(access.Plan(current.ACLs, stored.ACLs, declared.ACLs))...)
}

func (u User) send(ctx context.Context, p Plan) error {
	for _, r := range p.requests {
		start := time.Now()
		if err := r.send(ctx); err != nil {
			return err
		}
		for _, s := range r.steps {
			u.Report(machine.Event{Step: s, Took: time.Since(start)})
		}
	}
	return nil
}
