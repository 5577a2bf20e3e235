package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/cenkalti/backoff/v5"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/rollout"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

// User is a user of a closed cluster: a password and rights as one. Rights that were given by hand stay until the user
// is removed.
type User struct{ env *Env }

// UserArgs holds what is declared of a user.
type UserArgs struct {
	// The cluster's brokers, all of them.
	Brokers []BrokerRef `pulumi:"brokers"`
	// Kafka's version; 3.9.2 where not set.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The user's name. It is also that of the certificate CN=NAME,OU=users. Another name is another user; the old one
	// loses all rights and passwords.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// What the user may do, and may not do.
	Rights []Right `pulumi:"rights,optional"`
	// Limits, by Kafka's names, such as producer_byte_rate.
	Quotas map[string]float64 `pulumi:"quotas,optional"`
	// The brokers' port for clients with a password; where it is not set, the user has none, and logs in by certificate.
	PasswordPort *int `pulumi:"passwordPort,optional"`
	// The certificate by which clients know the brokers, in PEM.
	Authority *string `pulumi:"authority,optional"`
	// The password; one is made where it is not set. After a change, the old one works until it is ended: ops user
	// password --end-old.
	Password *string `pulumi:"password,optional" provider:"secret"`
	// Computed: when ops was last asked for a new password.
	Rotated *string `pulumi:"rotated,optional"`
	// Computed: empty. A refresh puts here that the cluster refuses the password.
	Refused *string `pulumi:"refused,optional"`
	// Computed: empty. A refresh puts here why no broker answered.
	Unreachable *string `pulumi:"unreachable,optional"`
}

// Right is one rule of Kafka's authorizer.
type Right struct {
	// What it is about: topic, group, transactionalId or cluster.
	Resource string `pulumi:"resource"`
	// The name of that, * for all, or kafka-cluster.
	Name string `pulumi:"name"`
	// It counts for all names that begin with this one.
	Prefix *bool `pulumi:"prefix,optional"`
	// Kafka's name of the operation, such as Read or Write.
	Operation string `pulumi:"operation"`
	// The operation is denied, whatever else allows it.
	Deny *bool `pulumi:"deny,optional"`
	// The IP address from which it counts, or a network from Kafka 4.4 on; all where not set.
	Host *string `pulumi:"host,optional"`
}

// UserState holds the stored state of a user.
type UserState struct {
	UserArgs
	Seen
	// Login is nil for users who log in by certificate.
	Login *UserLogin `pulumi:"login,optional"`
	// Applied holds the rights and quotas that were last applied. The arguments do not keep them: a refresh
	// reduces them to what it found.
	Applied *UserGrant `pulumi:"applied,optional"`
}

// UserGrant holds the rights and quotas of a user, which people can change by hand.
type UserGrant struct {
	// What the user may do, and may not do.
	Rights []Right `pulumi:"rights,optional"`
	// Limits, by Kafka's names.
	Quotas map[string]float64 `pulumi:"quotas,optional"`
}

// UserLogin is the password that a user has now.
type UserLogin struct {
	// The mechanism that the password is for.
	Mechanism string `pulumi:"mechanism"`
	// The password.
	Password string `pulumi:"password" provider:"secret"`
	// When it was made.
	Since string `pulumi:"since"`
}

var (
	_ infer.CustomCheck[UserArgs]             = User{}
	_ infer.CustomRead[UserArgs, UserState]   = User{}
	_ infer.CustomUpdate[UserArgs, UserState] = User{}
	_ infer.CustomDelete[UserState]           = User{}
)

// Annotate documents the fields in the provider's schema.
func (g *UserGrant) Annotate(a infer.Annotator) { a.SetToken("index", "UserGrant") }

func (r Right) acl() access.ACL {
	return access.ACL{Resource: r.Resource, Name: r.Name, Prefix: value(r.Prefix), Operation: r.Operation, Deny: value(r.Deny), Host: valueOr(r.Host, access.Anywhere)}
}

func (u UserArgs) grant() *UserGrant { return &UserGrant{u.Rights, u.Quotas} }

// user returns what the cluster should have of a user; nothing for nil.
func (g *UserGrant) user() (u access.User) {
	if g == nil {
		return u
	}
	for _, r := range g.Rights {
		u.ACLs = append(u.ACLs, r.acl())
	}
	u.Quotas = g.Quotas
	return u
}

// and returns what one of the two has.
func (g *UserGrant) union(other *UserGrant) *UserGrant {
	if g == nil {
		return other
	}
	both := UserGrant{Rights: slices.Concat(g.Rights, other.Rights), Quotas: maps.Clone(other.Quotas)}
	for name, limit := range g.Quotas {
		if _, set := both.Quotas[name]; !set {
			if both.Quotas == nil {
				both.Quotas = map[string]float64{}
			}
			both.Quotas[name] = limit
		}
	}
	return &both
}

// shared reports whether others give users rights and passwords too: the listeners are theirs.
func (u UserArgs) shared() bool {
	return slices.ContainsFunc(u.Brokers, func(b BrokerRef) bool { return path.Base(value(b.Properties)) == kafka.LoginFile })
}

// given returns what a change gives a user: where others do too, what was there before is theirs.
func (u UserArgs) ownedGrant(previous *UserGrant, current access.User) *UserGrant {
	all, before := u.grant(), previous.user()
	if !u.shared() {
		return all
	}
	all.Rights = slices.DeleteFunc(slices.Clone(all.Rights), func(r Right) bool {
		return slices.Contains(current.ACLs, r.acl()) && !slices.Contains(before.ACLs, r.acl())
	})
	all.Quotas = maps.Clone(all.Quotas)
	maps.DeleteFunc(all.Quotas, func(name string, limit float64) bool {
		_, ours := before.Quotas[name]
		return current.Quotas[name] == limit && !ours
	})
	return all
}

// going returns what a user loses who is no longer declared: everything, or what was given here where others give, too.
func (u UserArgs) revocable(s UserState, current access.User) access.User {
	if !u.shared() {
		return current
	}
	given := s.Applied.user()
	current.ACLs = slices.DeleteFunc(slices.Clone(current.ACLs), func(a access.ACL) bool { return !slices.Contains(given.ACLs, a) })
	current.Quotas, current.Passwords = maps.Clone(current.Quotas), nil
	maps.DeleteFunc(current.Quotas, func(name string, _ float64) bool { _, ours := given.Quotas[name]; return !ours })
	return current
}

func (u UserArgs) principal() string { return access.Principal(u.Name) }

func (u UserArgs) admin(e *Env) (*cluster.Admin, error) {
	version, _ := kafka.LookUp(valueOr(u.KafkaVersion, kafka.DefaultVersion)) // Check has refused what is not in the table
	return e.admin(version.In(kafka.KRaft), u.Brokers, nil, "")
}

// Check validates the user, and notes whether a new password was asked for.
func (u User) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[UserArgs], error) {
	a, failures, err := infer.DefaultCheck[UserArgs](ctx, req.NewInputs)
	a.Unreachable, a.Refused, a.Rotated = nil, nil, nil
	if previous, known := req.OldInputs.GetOk("rotated"); known && previous.IsString() {
		text := previous.AsString()
		a.Rotated = &text
	}
	if at := u.env.Rotate[a.Name]; at != "" {
		a.Rotated = &at
	}
	for i, r := range a.Rights {
		if host := valueOr(r.Host, access.Anywhere); host != access.Anywhere {
			if err := access.ValidateHost(host, kafka.Assume(valueOr(a.KafkaVersion, kafka.DefaultVersion)).Features.Has(kafka.HostNetworks)); err != nil {
				failures = append(failures, p.CheckFailure{Property: fmt.Sprintf("rights[%d].host", i), Reason: err.Error()})
			}
			host = access.Host(host)
			a.Rights[i].Host = &host
		}
	}
	if given, _ := req.NewInputs.GetOk("password"); !given.IsNull() && a.PasswordPort == nil && !req.NewInputs.Get("passwordPort").HasComputed() {
		failures = append(failures, p.CheckFailure{Property: "passwordPort", Reason: "is needed for a password: write the brokers' port for clients that have one, 9096 by default"})
	}
	if given, _ := req.NewInputs.GetOk("authority"); a.PasswordPort != nil && given.IsNull() {
		failures = append(failures, p.CheckFailure{Property: "authority", Reason: "is needed for a password: write the certificate of the cluster's authority, the output trust of weir.Kafka"})
	}
	if a.Password != nil && !req.NewInputs.Get("password").HasComputed() {
		if err := access.ValidatePassword(*a.Password); err != nil {
			failures = append(failures, p.CheckFailure{Property: "password", Reason: err.Error()})
		}
	}
	return infer.CheckResponse[UserArgs]{Inputs: a, Failures: failures}, err
}

// Read asks the cluster. Where no broker answers, what was known last is kept.
func (u User) Read(ctx context.Context, req infer.ReadRequest[UserArgs, UserState]) (infer.ReadResponse[UserArgs, UserState], error) {
	a, state := req.Inputs, UserState{Login: req.State.Login, Applied: req.State.Applied}
	if state.Applied == nil {
		state.Applied = a.grant()
	}
	u.redact(ctx, a, state.Login)
	admin, err := a.admin(u.env)
	if err != nil {
		return infer.ReadResponse[UserArgs, UserState]{}, err
	}
	describeCtx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	current, err := admin.User(describeCtx, a.Name)
	switch {
	case ctx.Err() != nil:
		return infer.ReadResponse[UserArgs, UserState]{}, ctx.Err()
	case err != nil:
		reason := err.Error()
		warn(ctx, reason)
		a.Unreachable = &reason
	default:
		a.Unreachable, a.Refused = nil, u.passwordProblem(describeCtx, a, state.Login, current)
		state.addDrift(a.Name, a.drift(state.Applied, current))
		a.retainObserved(current)
	}
	planCluster(ctx, runlog.Plan{Removal: true}, a.Unreachable, userRemoval(a.Name, a.revocable(state, current))...)
	state.UserArgs = a
	return infer.ReadResponse[UserArgs, UserState]{ID: req.ID, Inputs: a, State: state}, nil
}

// drift lists what is not as it was applied.
func (u UserArgs) drift(applied *UserGrant, current access.User) []machine.Difference {
	all := access.Missing(u.Name, applied.user(), current)
	if u.Refused != nil {
		all = append(all, machine.Difference{Kind: "password", Target: u.Name, Found: *u.Refused, Expected: "that it is accepted"})
	}
	return all
}

// keep leaves of the declared rights and quotas what the cluster has: the next up restores the rest.
func (u *UserArgs) retainObserved(current access.User) {
	u.Rights = slices.DeleteFunc(slices.Clone(u.Rights), func(r Right) bool { return !slices.Contains(current.ACLs, r.acl()) })
	quotas := maps.Clone(u.Quotas)
	for name := range quotas {
		if limit, set := current.Quotas[name]; set {
			quotas[name] = limit
		} else {
			delete(quotas, name)
		}
	}
	u.Quotas = quotas
}

func (u User) redact(ctx context.Context, a UserArgs, l *UserLogin) {
	recorderFrom(ctx).redactBrokers(a.Brokers)
	recorderFrom(ctx).redactStrings(value(a.Password))
	if l != nil {
		recorderFrom(ctx).redactStrings(l.Password)
	}
}

// userStep returns a step that the cluster carries out on a user.
func userStep(a machine.Action, kind, name, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: kind, Target: name, Detail: detail}
}

func aclSteps(name string, b access.Batch) []machine.Step {
	action, steps := machine.Create, []machine.Step(nil)
	if b.Delete {
		action = machine.Remove
	}
	for _, a := range b.ACLs {
		steps = append(steps, userStep(action, "right", name, a.String()))
	}
	return steps
}

func quotaSteps(name string, c access.QuotaChange) (steps []machine.Step) {
	for _, quota := range slices.Sorted(maps.Keys(c.Set)) {
		steps = append(steps, userStep(machine.Change, "quota", name, access.QuotaText(quota, c.Set[quota])))
	}
	for _, quota := range c.Remove {
		steps = append(steps, userStep(machine.Remove, "quota", name, quota))
	}
	return steps
}

// userRemoval returns the steps that remove a user, rights first.
func userRemoval(name string, current access.User) (steps []machine.Step) {
	for _, b := range access.Removal(current.ACLs) {
		steps = append(steps, aclSteps(name, b)...)
	}
	for _, mechanism := range current.Passwords {
		steps = append(steps, userStep(machine.Remove, "password", name, mechanism))
	}
	return append(steps, quotaSteps(name, access.PlanQuotas(current.Quotas, current.Quotas, nil))...)
}

// preview shows what apply would do. If the cluster does not tell, that is not known of a user who was made. Before the
// first up, the user is assumed to be new.
func (u User) preview(ctx context.Context, a UserArgs, previous UserState) error {
	u.redact(ctx, a, previous.Login)
	current, note, unless := access.User{}, "an existing user of that name keeps passwords and rights that were given by hand", ""
	if !u.env.pendingCreation(a.Brokers) {
		found, err := u.describe(ctx, a)
		if err != nil && previous.Applied != nil {
			reason := err.Error()
			planCluster(ctx, runlog.Plan{}, &reason)
			return ctx.Err()
		}
		if err == nil {
			current, note = found, ""
			if err := u.checkSubnetACLs(ctx, a, current); err != nil && !u.env.Finish { // which raises the levels first
				return err
			}
		} else if previous.Login != nil || a.Password != nil { // the data that a down leaves has the users' passwords
			unless = "unless it works already"
		} else {
			unless = "unless two work already"
		}
	}
	var steps []machine.Step
	next, mustSet, err := u.password(ctx, a, previous, current)
	if err != nil {
		return err
	}
	if mustSet {
		steps = append(steps, userStep(machine.Create, "password", a.Name, cmp.Or(unless, next.Mechanism)))
	}
	before, want := previous.Applied.user(), a.grant().user()
	steps = append(steps, quotaSteps(a.Name, access.PlanQuotas(current.Quotas, before.Quotas, want.Quotas))...)
	for _, b := range access.Plan(current.ACLs, before.ACLs, want.ACLs) {
		steps = append(steps, aclSteps(a.Name, b)...)
	}
	planCluster(ctx, runlog.Plan{Note: note}, previous.Unreachable, steps...)
	return ctx.Err()
}

// takesNetworks fails where rights are new, and for networks that the cluster does not compare yet.
func (u User) checkSubnetACLs(ctx context.Context, a UserArgs, current access.User) error {
	fresh := slices.DeleteFunc(a.grant().user().ACLs, func(acl access.ACL) bool { return !acl.IsNetwork() || slices.Contains(current.ACLs, acl) })
	if len(fresh) == 0 {
		return nil
	}
	admin, err := a.admin(u.env)
	if err != nil {
		return err
	}
	levels, err := admin.Finalised(ctx)
	if current := levels["metadata.version"]; err == nil && current < kafka.HostNetworksLevel {
		err = fmt.Errorf("user %s: rights from networks, such as %s, need the feature levels of Kafka 4.4 (metadata.version %d, and it is %d): "+
			"write single addresses under hosts until the upgrade is finished by ops up --yes-finish", a.Name, fresh[0].Host, kafka.HostNetworksLevel, current)
	}
	return err
}

// look returns what the cluster has of a user now.
func (u User) describe(ctx context.Context, a UserArgs) (access.User, error) {
	admin, err := a.admin(u.env)
	if err != nil {
		return access.User{}, err
	}
	describeCtx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	return admin.User(describeCtx, a.Name)
}

// Create makes the user, or adopts one of that name.
func (u User) Create(ctx context.Context, req infer.CreateRequest[UserArgs]) (infer.CreateResponse[UserState], error) {
	res := infer.CreateResponse[UserState]{ID: req.Inputs.Name, Output: UserState{UserArgs: req.Inputs}}
	if req.DryRun {
		return res, u.preview(ctx, req.Inputs, UserState{})
	}
	var err error
	res.Output, err = u.apply(ctx, req.Inputs, UserState{})
	return res, err
}

// Update gives the user the rights, quotas and password that are declared now.
func (u User) Update(ctx context.Context, req infer.UpdateRequest[UserArgs, UserState]) (infer.UpdateResponse[UserState], error) {
	if req.DryRun {
		return infer.UpdateResponse[UserState]{Output: UserState{UserArgs: req.Inputs, Login: req.State.Login}}, u.preview(ctx, req.Inputs, req.State)
	}
	state, err := u.apply(ctx, req.Inputs, req.State)
	return infer.UpdateResponse[UserState]{Output: state}, err
}

// userTimeout bounds the wait until each broker knows a change: they learn of it within a second.
const userTimeout = time.Minute

// errTwoPasswords is access.ErrTwoPasswords with what to do. known says that one of them is in the state.
func errTwoPasswords(name string, known bool) error {
	if !known {
		return fmt.Errorf("no password of user %s is known here, and %w: both stay; to get a new one, %s", name, access.ErrTwoPasswords, access.RevokeUnusedHint(name))
	}
	return fmt.Errorf("user %s needs a new password, and %w: end the old one, once no client uses it: ops user password %[1]s --end-old", name, access.ErrTwoPasswords)
}

// password returns the login that a user has from now on, and whether the cluster must be told of it. A new
// password leaves the old one alone.
func (u User) password(ctx context.Context, a UserArgs, previous UserState, current access.User) (next *UserLogin, mustSet bool, err error) {
	if a.PasswordPort == nil {
		return nil, false, nil
	}
	if l := previous.Login; l != nil && (a.Password == nil || *a.Password == l.Password) && (a.Password != nil || value(a.Rotated) <= l.Since) {
		return l, previous.Refused != nil || !slices.Contains(current.Passwords, l.Mechanism), nil
	}
	next = &UserLogin{Password: valueOr(a.Password, access.NewPassword()), Since: valueOr(a.Rotated, time.Now().UTC().Format(time.RFC3339))}
	for _, next.Mechanism = range current.Passwords { // as of an up whose end the state does not know
		if a.Password != nil && u.authenticate(ctx, a, *next) == nil {
			return next, false, nil
		}
	}
	taken := current.Passwords
	if previous.Login != nil { // also where the broker that was asked has lost it
		taken = append(slices.Clone(taken), previous.Login.Mechanism)
	}
	if next.Mechanism, err = access.FreeMechanism(taken); err != nil {
		err = errTwoPasswords(a.Name, previous.Login != nil)
		if previous.Login == nil && u.env.Rotate[a.Name] == "" { // clients go on with the passwords that they have
			warn(ctx, err.Error())
			return nil, false, nil
		}
		return nil, false, err
	}
	return next, true, nil
}

// enters logs in as the user to each broker that serves. One that is off knows the password before it serves again.
func (u User) authenticate(ctx context.Context, a UserArgs, l UserLogin) error {
	admin, err := a.admin(u.env)
	if err != nil {
		return err
	}
	view, err := admin.View(ctx)
	if err != nil {
		return err
	}
	version := kafka.Assume(valueOr(a.KafkaVersion, kafka.DefaultVersion))
	client := broker.Access{Client: "weir", Version: version.Protocol, Negotiates: version.Negotiates, Dialer: u.env.brokerDialer(a.Brokers), Answer: describeTimeout}
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		host, _, err := net.SplitHostPort(view.Brokers[id])
		if err != nil {
			return err
		}
		address := net.JoinHostPort(host, strconv.Itoa(value(a.PasswordPort)))
		if err := client.LogIn(ctx, address, broker.Login{User: a.Name, Password: l.Password, Mechanism: l.Mechanism, Authority: value(a.Authority)}); err != nil {
			return err
		}
	}
	return nil
}

// refusal returns why a user needs a password: the cluster refuses the one that is known, or there is none, and place
// for one. It is nil where the cluster cannot be asked.
func (u User) passwordProblem(ctx context.Context, a UserArgs, l *UserLogin, current access.User) *string {
	reason := "the cluster refuses it"
	switch {
	case a.PasswordPort == nil:
		return nil
	case l == nil:
		if _, err := access.FreeMechanism(current.Passwords); err != nil {
			return nil
		}
		reason = "none is known here"
	case !errors.Is(u.authenticate(ctx, a, *l), broker.ErrWrongPassword):
		return nil
	}
	return &reason
}

// apply makes the user what is declared, and waits until each broker knows it. Once the cluster was told
// something, a failure keeps what is declared, and what was to go.
func (u User) apply(ctx context.Context, a UserArgs, previous UserState) (state UserState, err error) {
	state = UserState{UserArgs: a, Login: previous.Login, Applied: a.grant()}
	u.redact(ctx, a, previous.Login)
	begun := false
	defer func() {
		recorderFrom(ctx).failed(err)
		if err != nil && begun {
			state.Applied = previous.Applied.union(state.Applied)
			err = unfinishedError(err.Error())
		}
	}()
	admin, current, err := u.awaitUser(ctx, a)
	if err != nil {
		return state, err
	}
	state.Applied = a.ownedGrant(previous.Applied, current)
	if err := u.checkSubnetACLs(ctx, a, current); err != nil {
		return state, err
	}
	next, mustSet, err := u.password(ctx, a, previous, current)
	if err != nil {
		return state, err
	}
	u.redact(ctx, a, next)
	begun, state.Login = true, next
	if mustSet {
		start := time.Now()
		if err := admin.SetPassword(ctx, a.Name, access.Password{Mechanism: next.Mechanism, Text: next.Password}); err != nil {
			return state, err
		}
		reportSteps(ctx, start, userStep(machine.Create, "password", a.Name, next.Mechanism))
	}
	before, want := previous.Applied.user(), a.grant().user()
	if err := changeQuotas(ctx, admin, a.Name, access.PlanQuotas(current.Quotas, before.Quotas, want.Quotas)); err != nil {
		return state, err
	}
	if err := changeACLs(ctx, admin, a.Name, access.Plan(current.ACLs, before.ACLs, want.ACLs)); err != nil {
		return state, err
	}
	return state, rollout.Wait(ctx, timeout.Of(ctx, userTimeout), func(ctx context.Context) error {
		if err := admin.CheckACLsPropagated(ctx, a.principal(), want.ACLs); err != nil || next == nil {
			return err
		}
		return u.authenticate(ctx, a, *next)
	}, nil)
}

// begin returns what the cluster has of the user, once its brokers have started.
func (u User) awaitUser(ctx context.Context, a UserArgs) (admin *cluster.Admin, current access.User, err error) {
	if admin, err = a.admin(u.env); err != nil {
		return nil, current, err
	}
	err = rollout.Wait(ctx, timeout.Of(ctx, userTimeout), func(ctx context.Context) (err error) {
		if current, err = admin.User(ctx, a.Name); err != nil && !brokersStarting(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	return admin, current, err
}

func changeQuotas(ctx context.Context, admin *cluster.Admin, name string, c access.QuotaChange) error {
	if c.Empty() {
		return nil
	}
	start := time.Now()
	if err := admin.ChangeQuotas(ctx, name, c); err != nil {
		return err
	}
	reportSteps(ctx, start, quotaSteps(name, c)...)
	return nil
}

func changeACLs(ctx context.Context, admin *cluster.Admin, name string, plan []access.Batch) error {
	for _, b := range plan {
		start := time.Now()
		if err := admin.ChangeRules(ctx, access.Principal(name), b); err != nil {
			return err
		}
		reportSteps(ctx, start, aclSteps(name, b)...)
	}
	return nil
}

// Delete removes the rights first, so that open connections can do nothing, and then the password.
func (u User) Delete(ctx context.Context, req infer.DeleteRequest[UserState]) (_ infer.DeleteResponse, err error) {
	a := req.State.UserArgs
	u.redact(ctx, a, req.State.Login)
	defer func() { recorderFrom(ctx).failed(err) }()
	admin, current, err := u.awaitUser(ctx, a)
	if err != nil && !errors.Is(err, cluster.ErrOpenCluster) { // it was opened just before
		return infer.DeleteResponse{}, err
	}
	current = a.revocable(req.State, current)
	if err := changeACLs(ctx, admin, a.Name, access.Removal(current.ACLs)); err != nil {
		return infer.DeleteResponse{}, err
	}
	for _, mechanism := range current.Passwords {
		start := time.Now()
		if err := admin.RevokePassword(ctx, a.Name, mechanism); err != nil {
			return infer.DeleteResponse{}, err
		}
		reportSteps(ctx, start, userStep(machine.Remove, "password", a.Name, mechanism))
	}
	return infer.DeleteResponse{}, changeQuotas(ctx, admin, a.Name, access.PlanQuotas(current.Quotas, current.Quotas, nil))
}
