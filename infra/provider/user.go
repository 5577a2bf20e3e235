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
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/provision/broker"
	"weir/provision/hint"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/admins"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/rollout"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

// User is a user of a secured cluster, with its password and ACLs. Manually added ACLs are kept until the user
// is removed.
type User struct{ env *Env }

// UserArgs holds the inputs of the User resource.
type UserArgs struct {
	// All of the cluster's brokers.
	Brokers []BrokerRef `pulumi:"brokers"`
	// The Kafka version. Defaults to 3.9.2.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The username, which also appears in the certificate subject CN=NAME,OU=users. For an OAuth user, it is
	// oauth:SUBJECT. Changing it creates a new user and removes all ACLs and passwords of the old one.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// The ACLs that allow or deny operations to the user. weir adds deny ACLs for its own topics, groups and
	// transactional IDs if a wildcard or prefix covers them.
	Rights []Right `pulumi:"rights,optional"`
	// The user's quotas, keyed by their Kafka names, such as producer_byte_rate.
	Quotas map[string]float64 `pulumi:"quotas,optional"`
	// The brokers' port for password authentication. If unset, the user has no password and authenticates with
	// a certificate.
	PasswordPort *int `pulumi:"passwordPort,optional"`
	// Whether to revoke all passwords of the user, including those that weir did not create. It excludes passwordPort.
	Passwordless *bool `pulumi:"passwordless,optional"`
	// The PEM-encoded CA certificate that clients use to verify the brokers.
	Authority *string `pulumi:"authority,optional"`
	// The password. If unset, one is generated. After a change, the old password stays valid until it is
	// revoked with ops user password --revoke-old.
	Password *string `pulumi:"password,optional" provider:"secret"`
	// Computed: the time at which a password rotation was last requested through ops.
	Rotated *string `pulumi:"rotated,optional"`
	// Computed: normally empty. If a refresh finds that the cluster rejects the password, or that a passwordless
	// user has one, it stores the reason here.
	Refused *string `pulumi:"refused,optional"`
	// Computed: normally empty. If a refresh cannot reach any broker, it stores the reason here.
	Unreachable *string `pulumi:"unreachable,optional"`
}

// Right is a Kafka ACL.
type Right struct {
	// The resource type: topic, group, transactionalId or cluster.
	Resource string `pulumi:"resource"`
	// The resource name. Use * for all resources of the type, and kafka-cluster for the cluster.
	Name string `pulumi:"name"`
	// Whether the ACL applies to all resources whose names start with the given name.
	Prefix *bool `pulumi:"prefix,optional"`
	// The Kafka operation, such as Read or Write.
	Operation string `pulumi:"operation"`
	// Whether the ACL denies the operation. A deny ACL overrides any allow ACL.
	Deny *bool `pulumi:"deny,optional"`
	// The client IP address that the ACL applies to. Kafka 4.4 and later also accept a subnet. Defaults to all
	// hosts.
	Host *string `pulumi:"host,optional"`
}

// UserState holds the stored state of a user.
type UserState struct {
	UserArgs
	lifecycle.Seen
	// The user's current password. It is absent for users that authenticate with a certificate.
	Login *UserLogin `pulumi:"login,optional"`
	// The ACLs and quotas that were last applied. They are stored separately because a refresh removes from the
	// inputs any that are missing in the cluster.
	Applied *UserGrant `pulumi:"applied,optional"`
}

// UserGrant holds a user's ACLs and quotas, which can be changed outside of weir.
type UserGrant struct {
	// The ACLs that allow or deny operations to the user.
	Rights []Right `pulumi:"rights,optional"`
	// The user's quotas, keyed by their Kafka names.
	Quotas map[string]float64 `pulumi:"quotas,optional"`
}

// UserLogin is a user's current password.
type UserLogin struct {
	// The SASL mechanism that the password is stored for.
	Mechanism string `pulumi:"mechanism"`
	// The password.
	Password string `pulumi:"password" provider:"secret"`
	// The time at which the password was created.
	Since string `pulumi:"since"`
}

var (
	_ infer.CustomCheck[UserArgs]             = User{}
	_ infer.CustomRead[UserArgs, UserState]   = User{}
	_ infer.CustomUpdate[UserArgs, UserState] = User{}
	_ infer.CustomDelete[UserState]           = User{}
)

// Annotate sets the type's token in the provider's schema.
func (g *UserGrant) Annotate(a infer.Annotator) { a.SetToken("index", "UserGrant") }

func (r Right) acl() access.ACL {
	return access.ACL{Resource: r.Resource, Name: r.Name, Prefix: value(r.Prefix), Operation: r.Operation, Deny: value(r.Deny), Host: valueOr(r.Host, access.Anywhere)}
}

// denial converts one of [access.Denials], which apply to all hosts.
func denial(a access.ACL) Right {
	r := Right{Resource: a.Resource, Name: a.Name, Operation: a.Operation, Deny: &a.Deny}
	if a.Prefix {
		r.Prefix = &a.Prefix
	}
	return r
}

func (u UserArgs) grant() *UserGrant { return &UserGrant{u.Rights, u.Quotas} }

// user converts the grant to an [access.User]. A nil grant yields the zero value.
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

// union merges two grants. If both set a quota, the value from other wins.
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

// shared reports whether the cluster uses custom listeners, in which case ACLs and passwords may also be
// managed outside of weir.
func (u UserArgs) shared() bool {
	return slices.ContainsFunc(u.Brokers, func(b BrokerRef) bool { return path.Base(value(b.Properties)) == kafka.LoginFile })
}

// ownedGrant returns the ACLs and quotas that weir owns after a change. In a shared cluster, this excludes any
// that already existed and were not created by weir.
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

// revocable returns the ACLs, quotas and passwords to remove when the user is no longer declared. In a shared
// cluster, these are only the ACLs and quotas that weir created.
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
	version, _ := kafka.LookUp(valueOr(u.KafkaVersion, kafka.DefaultVersion)) // Check has already rejected unknown versions
	return e.clients().Admin(version.In(kafka.KRaft), brokersAt(u.Brokers...), nil, "")
}

// Check validates the user, protects weir's own resources from its wildcards, and records any request to rotate the password.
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
			if err := access.ValidateHost(host, kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion)).Features.Has(kafka.HostNetworks)); err != nil {
				failures = append(failures, p.CheckFailure{Property: fmt.Sprintf("rights[%d].host", i), Reason: err.Error()})
			}
			host = access.Host(host)
			a.Rights[i].Host = &host
		}
	}
	for _, acl := range access.Denials(a.Name, a.grant().user().ACLs) {
		a.Rights = append(a.Rights, denial(acl))
	}
	if given, _ := req.NewInputs.GetOk("password"); !given.IsNull() && a.PasswordPort == nil && !req.NewInputs.Get("passwordPort").HasComputed() {
		failures = append(failures, p.CheckFailure{Property: "passwordPort", Reason: "is required when password is set; use the brokers' SASL/SCRAM port (9096 by default)"})
	}
	if given, _ := req.NewInputs.GetOk("authority"); a.PasswordPort != nil && given.IsNull() {
		failures = append(failures, p.CheckFailure{Property: "authority", Reason: "is required for password authentication; use the cluster's CA certificate (the trust output of weir.Kafka)"})
	}
	if value(a.Passwordless) && !req.NewInputs.Get("passwordPort").IsNull() {
		failures = append(failures, p.CheckFailure{Property: "passwordless", Reason: "cannot be combined with passwordPort"})
	}
	if a.Password != nil && !req.NewInputs.Get("password").HasComputed() {
		if err := access.ValidatePassword(*a.Password); err != nil {
			failures = append(failures, p.CheckFailure{Property: "password", Reason: err.Error()})
		}
	}
	return infer.CheckResponse[UserArgs]{Inputs: a, Failures: failures}, err
}

// Read describes the user. If no broker is reachable, it keeps the last known state.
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
	describeCtx, cancel := admins.LimitDescribe(ctx)
	defer cancel()
	current, err := admin.User(describeCtx, a.Name)
	switch {
	case ctx.Err() != nil:
		return infer.ReadResponse[UserArgs, UserState]{}, ctx.Err()
	case err != nil:
		reason := err.Error()
		recorder.Warn(ctx, reason)
		a.Unreachable = &reason
	default:
		a.Unreachable, a.Refused = nil, u.passwordProblem(describeCtx, a, state.Login, current)
		state.AddDrift(a.Name, a.drift(state.Applied, current))
		a.retainObserved(current)
	}
	planCluster(ctx, runlog.Plan{Removal: true}, a.Unreachable, userRemoval(a.Name, a.revocable(state, current))...)
	state.UserArgs = a
	return infer.ReadResponse[UserArgs, UserState]{ID: req.ID, Inputs: a, State: state}, nil
}

// drift returns the differences from the last applied grant, including a rejected password.
func (u UserArgs) drift(applied *UserGrant, current access.User) []machine.Difference {
	all := access.Missing(u.Name, applied.user(), current)
	if u.Refused != nil {
		expected := "a valid password"
		if value(u.Passwordless) {
			expected = "no password"
		}
		all = append(all, machine.Difference{Kind: "password", Target: u.Name, Found: *u.Refused, Expected: expected})
	}
	return all
}

// retainObserved drops the declared ACLs and quotas that are missing from the cluster and takes on the observed
// quota values, so that the next ops up restores them.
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
	redactBrokers(recorder.From(ctx), a.Brokers)
	recorder.From(ctx).RedactStrings(value(a.Password))
	if l != nil {
		recorder.From(ctx).RedactStrings(l.Password)
	}
}

// userStep returns a cluster-level step for a user.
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

func revocationSteps(name string, mechanisms ...string) (steps []machine.Step) {
	for _, mechanism := range mechanisms {
		steps = append(steps, userStep(machine.Remove, "password", name, mechanism))
	}
	return steps
}

// unwantedPasswords returns the mechanisms of the passwords that must be revoked.
func (u UserArgs) unwantedPasswords(current access.User) []string {
	if value(u.Passwordless) {
		return current.Passwords
	}
	return nil
}

// userRemoval returns the steps that remove a user, starting with the ACLs.
func userRemoval(name string, current access.User) (steps []machine.Step) {
	for _, b := range access.Removal(current.ACLs) {
		steps = append(steps, aclSteps(name, b)...)
	}
	steps = append(steps, revocationSteps(name, current.Passwords...)...)
	return append(steps, quotaSteps(name, access.PlanQuotas(current.Quotas, current.Quotas, nil))...)
}

// preview records the plan for apply. If the cluster cannot be queried, the plan for an existing user is
// unknown. Before the first ops up, the user is assumed to be new.
func (u User) preview(ctx context.Context, a UserArgs, previous UserState) error {
	u.redact(ctx, a, previous.Login)
	if slices.Contains(lifecycle.UnknownInputs(ctx), "brokers") {
		planCluster(ctx, runlog.Plan{Unknown: lifecycle.UnknownPlan}, nil)
		return nil
	}
	current, note, unless := access.User{}, "if the user already exists, its passwords and manually added ACLs are kept", ""
	var newCluster bool
	if a.Brokers, newCluster = u.env.existingBrokers(a.Brokers); !newCluster {
		found, err := u.describe(ctx, a)
		if err != nil && previous.Applied != nil {
			reason := err.Error()
			planCluster(ctx, runlog.Plan{}, &reason)
			return ctx.Err()
		}
		if err == nil {
			current, note = found, ""
			if err := u.checkSubnetACLs(ctx, a, current); err != nil && !u.env.ConfirmIrreversible { // Finish raises the feature levels first
				return err
			}
		} else if previous.Login != nil || a.Password != nil { // the data kept by ops down still contains the passwords
			unless = "unless it is already set"
		} else {
			unless = "unless the user already has two passwords"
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
	steps = append(steps, revocationSteps(a.Name, a.unwantedPasswords(current)...)...)
	if value(previous.Passwordless) && a.PasswordPort != nil {
		note = "its client certificates stay valid until they expire (docs/users.md#revoke-a-client-certificate)"
	}
	before, want := previous.Applied.user(), a.grant().user()
	steps = append(steps, quotaSteps(a.Name, access.PlanQuotas(current.Quotas, before.Quotas, want.Quotas))...)
	for _, b := range access.Plan(current.ACLs, before.ACLs, want.ACLs) {
		steps = append(steps, aclSteps(a.Name, b)...)
	}
	planCluster(ctx, runlog.Plan{Note: note}, previous.Unreachable, steps...)
	return ctx.Err()
}

// checkSubnetACLs returns an error if a new ACL uses a subnet as its host and the cluster's feature level does
// not support that yet.
func (u User) checkSubnetACLs(ctx context.Context, a UserArgs, current access.User) error {
	fresh := slices.DeleteFunc(a.grant().user().ACLs, func(acl access.ACL) bool { return !acl.IsNetwork() || slices.Contains(current.ACLs, acl) })
	if len(fresh) == 0 {
		return nil
	}
	admin, err := a.admin(u.env)
	if err != nil {
		return err
	}
	levels, err := admin.FinalizedLevels(ctx)
	if current := levels["metadata.version"]; err == nil && current < kafka.HostNetworksLevel {
		err = hint.Wrap(fmt.Errorf("user %s: ACLs with a subnet as the host, such as %s, require metadata.version %d (Kafka 4.4), but the cluster is at %d", a.Name, fresh[0].Host, kafka.HostNetworksLevel, current),
			"list individual addresses under hosts until you have finalized the upgrade with `ops up --yes-finalize`")
	}
	return err
}

// describe fetches the user's ACLs, quotas and password mechanisms from the cluster.
func (u User) describe(ctx context.Context, a UserArgs) (access.User, error) {
	admin, err := a.admin(u.env)
	if err != nil {
		return access.User{}, err
	}
	describeCtx, cancel := admins.LimitDescribe(ctx)
	defer cancel()
	return admin.User(describeCtx, a.Name)
}

// Create creates the user, or adopts an existing user with the same name.
func (u User) Create(ctx context.Context, req infer.CreateRequest[UserArgs]) (infer.CreateResponse[UserState], error) {
	res := infer.CreateResponse[UserState]{ID: req.Inputs.Name, Output: UserState{UserArgs: req.Inputs}}
	if req.DryRun {
		return res, u.preview(ctx, req.Inputs, UserState{})
	}
	var err error
	res.Output, err = u.apply(ctx, req.Inputs, UserState{})
	return res, err
}

// Update applies the declared ACLs, quotas and password.
func (u User) Update(ctx context.Context, req infer.UpdateRequest[UserArgs, UserState]) (infer.UpdateResponse[UserState], error) {
	if req.DryRun {
		return infer.UpdateResponse[UserState]{Output: UserState{UserArgs: req.Inputs, Login: req.State.Login}}, u.preview(ctx, req.Inputs, req.State)
	}
	state, err := u.apply(ctx, req.Inputs, req.State)
	return infer.UpdateResponse[UserState]{Output: state}, err
}

// userTimeout limits the wait for a change to propagate to all brokers, which normally takes less than a
// second.
const userTimeout = time.Minute

// errTwoPasswords wraps access.ErrTwoPasswords with a suggested fix. known is true if one of the two passwords
// is in the state.
func errTwoPasswords(name string, known bool) error {
	if !known {
		return fmt.Errorf("the state has no password for user %s and a new one cannot be added: %w; both remain valid; to get a new password, %s", name, access.ErrTwoPasswords, access.RevokeUnusedHint(name))
	}
	return fmt.Errorf("cannot set a new password for user %s: %w; once no client uses the old password, revoke it with `ops user password %[1]s --revoke-old`", name, access.ErrTwoPasswords)
}

// password returns the user's next credentials, and whether they must be written to the cluster. A new password
// does not revoke the old one.
func (u User) password(ctx context.Context, a UserArgs, previous UserState, current access.User) (next *UserLogin, mustSet bool, err error) {
	if a.PasswordPort == nil {
		return nil, false, nil
	}
	if l := previous.Login; l != nil && (a.Password == nil || *a.Password == l.Password) && (a.Password != nil || value(a.Rotated) <= l.Since) {
		return l, previous.Refused != nil || !slices.Contains(current.Passwords, l.Mechanism), nil
	}
	next = &UserLogin{Password: valueOr(a.Password, access.NewPassword()), Since: valueOr(a.Rotated, time.Now().UTC().Format(time.RFC3339))}
	for _, next.Mechanism = range current.Passwords { // may have been set by a run whose result was not saved
		if a.Password != nil && u.authenticate(ctx, a, *next) == nil {
			return next, false, nil
		}
	}
	taken := current.Passwords
	if previous.Login != nil { // even if the queried broker no longer lists it
		taken = append(slices.Clone(taken), previous.Login.Mechanism)
	}
	if next.Mechanism, err = access.FreeMechanism(taken); err != nil {
		err = errTwoPasswords(a.Name, previous.Login != nil)
		if previous.Login == nil && u.env.Rotate[a.Name] == "" { // clients keep using their existing passwords
			recorder.Warn(ctx, err.Error())
			return nil, false, nil
		}
		return nil, false, err
	}
	return next, true, nil
}

// authenticate logs in as the user on every live broker. A broker that is down catches up on the password
// before it serves clients again.
func (u User) authenticate(ctx context.Context, a UserArgs, l UserLogin) error {
	admin, err := a.admin(u.env)
	if err != nil {
		return err
	}
	view, err := admin.View(ctx)
	if err != nil {
		return err
	}
	version := kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion))
	client := broker.Access{Client: "weir", Version: version.Protocol, Negotiates: version.Negotiates, Dialer: u.env.clients().Dialer(brokersAt(a.Brokers...)), Answer: admins.DescribeTimeout}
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

// passwordProblem returns the reason that the user needs a new password: either the cluster rejects the stored
// one, or none is stored and the user has no credential for one of the two SCRAM mechanisms.
// For a passwordless user, any password is a problem. It returns nil if the cluster cannot be queried.
func (u User) passwordProblem(ctx context.Context, a UserArgs, l *UserLogin, current access.User) *string {
	reason := "rejected by the cluster"
	switch {
	case len(a.unwantedPasswords(current)) > 0:
		reason = "set for " + strings.Join(current.Passwords, " and ")
	case a.PasswordPort == nil:
		return nil
	case l == nil:
		if _, err := access.FreeMechanism(current.Passwords); err != nil {
			return nil
		}
		reason = "missing from the state"
	case !errors.Is(u.authenticate(ctx, a, *l), broker.ErrWrongPassword):
		return nil
	}
	return &reason
}

// apply brings the user to the declared state and waits for the change to reach every broker. If it fails after
// modifying the cluster, the state keeps both the declared grant and the entries that were due to be removed.
func (u User) apply(ctx context.Context, a UserArgs, previous UserState) (state UserState, err error) {
	state = UserState{UserArgs: a, Login: previous.Login, Applied: a.grant()}
	u.redact(ctx, a, previous.Login)
	begun := false
	defer func() {
		recorder.From(ctx).Failed(err)
		if err != nil && begun {
			state.Applied = previous.Applied.union(state.Applied)
			err = lifecycle.UnfinishedError(hint.Message(err))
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
	if err := revokePasswords(ctx, admin, a.Name, a.unwantedPasswords(current)); err != nil {
		return state, err
	}
	before, want := previous.Applied.user(), a.grant().user()
	if err := changeQuotas(ctx, admin, a.Name, access.PlanQuotas(current.Quotas, before.Quotas, want.Quotas)); err != nil {
		return state, err
	}
	if err := changeACLs(ctx, admin, a.Name, access.Plan(current.ACLs, before.ACLs, want.ACLs)); err != nil {
		return state, err
	}
	return state, rollout.Wait(ctx, timeout.Scaled(ctx, userTimeout), func(ctx context.Context) error {
		if err := admin.CheckACLsPropagated(ctx, a.principal(), want.ACLs); err != nil || next == nil {
			return err
		}
		return u.authenticate(ctx, a, *next)
	}, nil)
}

// awaitUser describes the user, retrying while the brokers are starting.
func (u User) awaitUser(ctx context.Context, a UserArgs) (admin *cluster.Admin, current access.User, err error) {
	if admin, err = a.admin(u.env); err != nil {
		return nil, current, err
	}
	err = rollout.Wait(ctx, timeout.Scaled(ctx, userTimeout), func(ctx context.Context) (err error) {
		if current, err = admin.User(ctx, a.Name); err != nil && !brokersStarting(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	return admin, current, err
}

func revokePasswords(ctx context.Context, admin *cluster.Admin, name string, mechanisms []string) error {
	for _, mechanism := range mechanisms {
		start := time.Now()
		if err := admin.RevokePassword(ctx, name, mechanism); err != nil {
			return err
		}
		reportSteps(ctx, start, revocationSteps(name, mechanism)...)
	}
	return nil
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

// Delete removes the ACLs first, so that existing connections lose access, and then the passwords.
func (u User) Delete(ctx context.Context, req infer.DeleteRequest[UserState]) (_ infer.DeleteResponse, err error) {
	a := req.State.UserArgs
	u.redact(ctx, a, req.State.Login)
	defer func() { recorder.From(ctx).Failed(err) }()
	admin, current, err := u.awaitUser(ctx, a)
	if err != nil && !errors.Is(err, cluster.ErrNoAuthorizer) { // disabling authentication has already deleted the ACLs
		return infer.DeleteResponse{}, err
	}
	if err != nil && a.shared() && len(req.State.Applied.user().ACLs) > 0 {
		recorder.Warn(ctx, fmt.Sprintf("the ACLs of user %[1]s cannot be deleted without an authorizer, and apply again if authorizer.class.name is set; "+
			"in that case, run `ops acl delete %[1]s`", a.Name))
	}
	current = a.revocable(req.State, current)
	if err := changeACLs(ctx, admin, a.Name, access.Removal(current.ACLs)); err != nil {
		return infer.DeleteResponse{}, err
	}
	if err := revokePasswords(ctx, admin, a.Name, current.Passwords); err != nil {
		return infer.DeleteResponse{}, err
	}
	return infer.DeleteResponse{}, changeQuotas(ctx, admin, a.Name, access.PlanQuotas(current.Quotas, current.Quotas, nil))
}
