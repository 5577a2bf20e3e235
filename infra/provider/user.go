package provider

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/security/users"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/workstation/consent"
	"weir/provision/workstation/runlog"
)

// User is a user of a secured cluster, with its password, ACLs and quotas. Without brokers, it uses the provider's
// credentials, and changes only what it has created or imported. With brokers, manually added ACLs are kept until the
// user is removed.
type User struct{ env *Env }

const userKind update.Kind = "User"

func (u User) descriptor() descriptor {
	traits := adapter.Traits{BatchedReads: true, Import: importUser, Passive: shortForms}
	return descriptor{resource: infer.Resource(&u), traits: traits, removalWarnings: warnOfNewName, rules: update.Rules{
		Identity: []string{"name"}, Locations: update.ByBroker,
		ClusterID: u.env.clusterID, ComparesClusters: func(property.Map) bool { return true },
		Detail:   func(inputs property.Map) any { return adapter.Decode[UserArgs](inputs).grant() },
		HandOver: u.handOver, Checked: u.env.warnOfDuplicate, Diff: u.diff,
	}}
}

// UserArgs holds the inputs of the User resource.
type UserArgs struct {
	// All of the cluster's brokers, with root access to their machines. If omitted, the provider's client credentials
	// are used.
	Brokers []BrokerRef `pulumi:"brokers,optional"`
	// The Kafka version of the listed brokers. Defaults to 3.9.2.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The username, which also appears in the certificate subject CN=NAME,OU=users. For an OAuth user, it is
	// oauth:SUBJECT. Changing it creates a new user and removes all ACLs and passwords of the old one.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// The topics that the user may produce to. In this and the other lists, a trailing * matches by prefix.
	Write []string `pulumi:"write,optional"`
	// The topics that the user may consume from.
	Read []string `pulumi:"read,optional"`
	// The consumer groups that the user may join.
	Groups []string `pulumi:"groups,optional"`
	// The application.id of each Kafka Streams application that the user runs.
	Streams []string `pulumi:"streams,optional"`
	// Additional rules for permissions that the other lists do not cover.
	ACLs []UserRule `pulumi:"acls,optional"`
	// Single ACLs of the user. weir adds those of the other lists, and deny ACLs for its own topics, groups and
	// transactional IDs if a wildcard or prefix covers them.
	Rights []Right `pulumi:"rights,optional"`
	// The user's quotas, keyed by their Kafka names, such as producer_byte_rate.
	Quotas map[string]float64 `pulumi:"quotas,optional"`
	// The brokers' port for password authentication. If brokers are listed and it is unset, the user has no password.
	// Without brokers, it is needed only to test passwords that the provider's listener does not accept.
	PasswordPort *int `pulumi:"passwordPort,optional"`
	// Whether the user authenticates in another way, such as with a certificate. If brokers are listed, this also
	// revokes the passwords that weir did not create. It excludes password and passwordPort.
	Passwordless *bool `pulumi:"passwordless,optional"`
	// The PEM-encoded CA certificate that clients use to verify the brokers.
	Authority *string `pulumi:"authority,optional"`
	// The password. If unset, one is generated. After a change, the old password stays valid until it is
	// revoked with revokeOldPassword or, if brokers are listed, with ops user password --revoke-old.
	Password *string `pulumi:"password,optional" provider:"secret"`
	// Whether to revoke the previous password. While it is set, a new password replaces the current one immediately,
	// and keeps its mechanism. It excludes brokers.
	RevokeOldPassword *bool `pulumi:"revokeOldPassword,optional"`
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
	// The user's current password. It is absent for a passwordless user, and for an imported one until its password
	// is declared.
	Login *UserLogin `pulumi:"login,optional"`
	// The ACLs and quotas that were last applied. They are stored separately because a refresh removes from the
	// inputs any that are missing in the cluster.
	Applied *UserGrant `pulumi:"applied,optional"`
	// The ID of the user's cluster, if the provider's credentials manage it. The user is never changed or deleted in
	// another cluster.
	ClusterID *string `pulumi:"clusterId,optional"`
	// The SASL mechanisms whose passwords the provider's credentials have set or imported.
	OwnedMechanisms []string `pulumi:"ownedMechanisms,optional"`
	// Whether the provider's credentials found the user instead of creating or importing it. If so, they add no deny
	// ACLs or quotas.
	Adopted *bool `pulumi:"adopted,optional"`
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

// rightsOf converts ACLs, and omits their defaults.
func rightsOf(acls []access.ACL) (all []Right) {
	for _, a := range acls {
		r := Right{Resource: a.Resource, Name: a.Name, Operation: a.Operation}
		if a.Prefix {
			r.Prefix = &a.Prefix
		}
		if a.Deny {
			r.Deny = &a.Deny
		}
		if a.Host != access.Anywhere {
			r.Host = &a.Host
		}
		all = append(all, r)
	}
	return all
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

// within returns the grant's ACLs that are also in owned, with the quotas of owned.
func (g UserGrant) within(owned access.User) *UserGrant {
	return &UserGrant{slices.DeleteFunc(slices.Clone(g.Rights), func(r Right) bool { return !slices.Contains(owned.ACLs, r.acl()) }), owned.Quotas}
}

func (s UserState) stored() users.Stored {
	stored := users.Stored{
		Grant: s.Applied.user(), Login: (*users.Login)(s.Login), Refused: s.Refused != nil, Adopted: value(s.Adopted),
	}
	stored.Grant.Passwords = s.OwnedMechanisms
	if len(s.Brokers) > 0 && s.Login != nil { // for an update that stops listing the brokers
		stored.Grant.Passwords = []string{s.Login.Mechanism}
	}
	return stored
}

// declared converts the inputs. A cluster is shared if it uses custom listeners.
func (u User) declared(ctx context.Context, a UserArgs) users.User {
	user := users.User{
		Name: a.Name, Grant: a.grant().user(), CACertificate: value(a.Authority),
		Shared:       slices.ContainsFunc(a.Brokers, func(b BrokerRef) bool { return path.Base(value(b.Properties)) == kafka.LoginFile }),
		PasswordPort: a.PasswordPort, Passwordless: value(a.Passwordless), Password: a.Password, Rotated: value(a.Rotated), Rotates: u.env.Rotate[a.Name] != "",
		Report: recorder.StepReporter(ctx), Warn: func(text string) { recorder.Warn(ctx, text) },
		ReinstatesCertificates: consent.Covers(u.env.ReinstateCertificates, a.Name),
	}
	if a.usesClient(ctx) {
		user.Shared = true
		user.Restricted = &users.Restricted{RevokesOld: value(a.RevokeOldPassword)}
	}
	return user
}

// connected is like declared, and adds the clients for an existing cluster.
func (u User) connected(ctx context.Context, a UserArgs) (user users.User, err error) {
	user = u.declared(ctx, a)
	if user.Restricted != nil {
		return user, u.connectClient(ctx, &user)
	}
	version, brokers := kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion)), brokersAt(a.Brokers...)
	user.Client = adminapi.Access{Client: "weir", Version: version.Protocol, Negotiates: version.Negotiates, Dialer: u.env.clients().Dialer(brokers), Answer: adminpool.DescribeTimeout}
	user.Brokers = u.env.clients().CredentialSources(brokers)
	user.Admin, err = u.env.clients().Admin(version.In(kafka.KRaft), brokers, nil, "")
	return user, err
}

// Read describes the user. If no broker is reachable, it keeps the last known state.
func (u User) Read(ctx context.Context, req infer.ReadRequest[UserArgs, UserState]) (infer.ReadResponse[UserArgs, UserState], error) {
	a := req.Inputs
	state := UserState{
		Login: req.State.Login, Applied: req.State.Applied,
		OwnedMechanisms: req.State.OwnedMechanisms, Adopted: req.State.Adopted,
	}
	var err error
	state.ClusterID, err = u.checkClient(ctx, a, req.State.ClusterID, userReadOperations...)
	if refresh := req.State.Applied != nil; err != nil && refresh {
		req.Inputs.Unreachable = skipRefresh(ctx, err)
		req.State.Unreachable = req.Inputs.Unreachable
		return infer.ReadResponse[UserArgs, UserState](req), nil
	} else if err != nil {
		return infer.ReadResponse[UserArgs, UserState]{}, err
	}
	if state.Applied == nil {
		state.Applied = a.grant()
	}
	u.redact(ctx, a, state.Login)
	user, err := u.connected(ctx, a)
	if err != nil {
		return infer.ReadResponse[UserArgs, UserState]{}, err
	}
	describeCtx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	current, err := user.Admin.User(describeCtx, a.Name)
	switch {
	case ctx.Err() != nil:
		return infer.ReadResponse[UserArgs, UserState]{}, ctx.Err()
	case err != nil:
		reason := err.Error()
		recorder.Warn(ctx, reason)
		a.Unreachable = &reason
	case adapter.ReadsByID(ctx):
		return imported(req.ID, state.ClusterID, current), nil
	default:
		drift, refused := u.drift(ctx, user, state.stored(), current)
		a.Unreachable, a.Refused = nil, refused
		state.AddDrift(a.Name, drift)
		if a.usesClient(ctx) {
			warnOfOtherACLs(ctx, a.Name, state.stored(), current)
		}
		a.retainObserved(current)
	}
	planCluster(ctx, runlog.Plan{Removal: true}, a.Unreachable, user.PlanRemoval(state.stored(), current).Steps())
	state.UserArgs = a
	return infer.ReadResponse[UserArgs, UserState]{ID: req.ID, Inputs: a, State: state}, nil
}

// maxPasswordChecks limits the users whose passwords are tested at the same time. Each test opens a TLS connection to
// every broker, and hashes the password thousands of times.
const maxPasswordChecks = 16

// passwordChecks is a semaphore with maxPasswordChecks slots. The zero value is ready to use.
type passwordChecks struct {
	once  sync.Once
	slots chan struct{}
}

// acquire needs no context, because every holder has a timeout.
func (c *passwordChecks) acquire() (release func()) {
	c.once.Do(func() { c.slots = make(chan struct{}, maxPasswordChecks) })
	c.slots <- struct{}{}
	return func() { <-c.slots }
}

// drift compares a user with its state. The timeout starts with the test of the password, so that the wait for other
// users cannot make it pass.
func (u User) drift(
	ctx context.Context, user users.User, stored users.Stored, current access.User,
) ([]machine.Difference, *string) {
	defer u.env.passwordChecks.acquire()()
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	return user.Drift(ctx, stored, current)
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

// preview records the plan for apply. If the cluster cannot be queried, the plan for an existing user is
// unknown. Before the first ops up, the user is assumed to be new.
func (u User) preview(ctx context.Context, a UserArgs, previous UserState, isNew bool) error {
	u.redact(ctx, a, previous.Login)
	if slices.Contains(adapter.UnknownInputs(ctx), "brokers") {
		planCluster(ctx, runlog.Plan{Unknown: lifecycle.UnknownPlan}, nil, nil)
		return nil
	}
	if a.usesClient(ctx) {
		return u.previewWithClient(ctx, a, previous, isNew)
	}
	current, remark, unless := access.User{}, "if the user already exists, its passwords and manually added ACLs are kept", ""
	user, newCluster := u.declared(ctx, a), false
	if a.Brokers, newCluster = u.env.existingBrokers(a.Brokers); !newCluster {
		connected, found, err := u.describe(ctx, a)
		if err != nil && previous.Applied != nil {
			reason := err.Error()
			planCluster(ctx, runlog.Plan{}, &reason, nil)
			return ctx.Err()
		}
		if isNew && (err == nil || errors.Is(err, cluster.ErrNoAuthorizer)) {
			if err := previewName(ctx, connected, found); err != nil {
				return err
			}
		}
		if err == nil {
			user, current, remark = connected, found, ""
			if err := user.CheckSubnets(ctx, current); err != nil && !u.env.Finalizes() { // Finish raises the feature levels first
				return err
			}
		} else if previous.Login != nil || a.Password != nil { // the data kept by ops down still contains the passwords
			unless = "unless it is already set"
		} else {
			unless = "unless the user already has two passwords"
		}
	}
	plan, err := user.Plan(ctx, previous.stored(), current)
	if err != nil {
		return err
	}
	steps := plan.Steps()
	if unless != "" && plan.Login != nil { // the first step sets the password
		steps[0].Detail = unless
	}
	var note string
	if value(previous.Passwordless) && a.PasswordPort != nil {
		remark, note = "", "its client certificates stay valid until they expire (docs/users.md#revoke-a-client-certificate)"
	}
	planCluster(ctx, runlog.Plan{Note: note}, previous.Unreachable, steps, remark)
	return ctx.Err()
}

// previewName only warns if the issued certificates are unknown, because the update may start the broker that has
// their list. It checks the name again before it creates the user.
func previewName(ctx context.Context, user users.User, current access.User) error {
	err := user.CheckName(ctx, current)
	if errors.Is(err, users.ErrCertificatesUnknown) {
		recorder.Warn(ctx, err.Error()+"; the update creates the user only if that check passes")
		return nil
	}
	return err
}

// describe also fetches the user's ACLs, quotas and password mechanisms from the cluster.
func (u User) describe(ctx context.Context, a UserArgs) (user users.User, current access.User, err error) {
	if user, err = u.connected(ctx, a); err != nil {
		return user, current, err
	}
	describeCtx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	current, err = user.Admin.User(describeCtx, a.Name)
	return user, current, err
}

// Create creates the user, or adopts an existing user with the same name.
func (u User) Create(ctx context.Context, req infer.CreateRequest[UserArgs]) (infer.CreateResponse[UserState], error) {
	res := infer.CreateResponse[UserState]{ID: req.Inputs.Name, Output: UserState{UserArgs: req.Inputs}}
	clusterID, err := u.checkClient(ctx, req.Inputs, nil, changeOperations(req.Inputs, nil)...)
	if err != nil {
		return res, err
	}
	predecessor := update.Predecessor[UserState](ctx, u.env.update)
	if clusterID != nil {
		predecessor = update.PredecessorIn[UserState](ctx, u.env.update, *clusterID)
	}
	inherited := predecessor.inheritedBy(req.Inputs)
	isNew := inherited.Applied == nil
	if req.DryRun {
		return res, u.preview(ctx, req.Inputs, inherited, isNew)
	}
	res.Output, err = u.apply(ctx, req.Inputs, inherited, isNew)
	res.Output.ClusterID = clusterID
	return res, err
}

// inheritedBy returns the part of the state that a new resource for the same user takes over. A new password would use up the
// second SCRAM mechanism. The other ACLs remain with the old resource, which may still be declared.
func (s UserState) inheritedBy(a UserArgs) UserState {
	inherited := UserState{UserArgs: UserArgs{Refused: s.Refused}, Login: s.Login, Adopted: s.Adopted}
	if !value(a.Passwordless) {
		inherited.OwnedMechanisms = s.OwnedMechanisms
	}
	if s.Applied != nil {
		both := access.User{ACLs: a.grant().user().ACLs, Quotas: maps.Clone(s.Applied.Quotas)}
		maps.DeleteFunc(both.Quotas, func(name string, _ float64) bool { _, declared := a.Quotas[name]; return !declared })
		inherited.Applied = s.Applied.within(both)
	}
	return inherited
}

func (u User) handOver(ctx context.Context, h update.Handover) (string, error) {
	var declared *UserGrant
	for _, c := range h.Successors {
		grant, err := update.DetailOf[UserGrant](c)
		if err != nil {
			return "", err
		}
		declared = declared.union(&grant)
	}
	old := adapter.Decode[UserState](h.Properties)
	return "user " + old.Name + " keeps its passwords and its declared ACLs", u.revokeUndeclared(ctx, old, declared)
}

// revokeUndeclared removes the ACLs and quotas of a deleted resource that its successors do not declare.
func (u User) revokeUndeclared(ctx context.Context, old UserState, declared *UserGrant) error {
	if old.Applied == nil {
		return nil
	}
	u.redact(ctx, old.UserArgs, old.Login)
	user, err := u.connectedForRemoval(ctx, old)
	if err == nil {
		err = user.HandOver(ctx, old.stored(), declared.user())
	}
	recorder.From(ctx).Failed(err)
	return err
}

// WireDependencies keeps the password known in a preview that changes only ACLs or quotas.
func (User) WireDependencies(f infer.FieldSelector, _ *UserArgs, state *UserState) {
	f.OutputField(&state.Login).AlwaysKnown()
	f.OutputField(&state.ClusterID).AlwaysKnown()
}

// Update applies the declared ACLs, quotas and password.
func (u User) Update(ctx context.Context, req infer.UpdateRequest[UserArgs, UserState]) (infer.UpdateResponse[UserState], error) {
	clusterID, err := u.checkClient(ctx, req.Inputs, req.State.ClusterID,
		changeOperations(req.Inputs, req.State.Applied)...)
	if err != nil && skipsUpdate(err, req.DryRun, req.Inputs.sameAs(req.State.UserArgs)) {
		return infer.UpdateResponse[UserState]{Output: req.State}, nil
	} else if err != nil {
		return infer.UpdateResponse[UserState]{}, err
	}
	if req.DryRun {
		u.env.explainNewBrokers(ctx, req.State.Brokers, req.Inputs.Brokers)
		state := UserState{UserArgs: req.Inputs, ClusterID: clusterID} // a missing output is unknown in a preview
		if u.declared(ctx, req.Inputs).KeepsLogin(req.State.stored()) && !slices.Contains(adapter.UnknownInputs(ctx), "password") {
			state.Login = req.State.Login
		}
		return infer.UpdateResponse[UserState]{Output: state}, u.preview(ctx, req.Inputs, req.State, false)
	}
	state, err := u.apply(ctx, req.Inputs, req.State, false)
	state.ClusterID = clusterID
	return infer.UpdateResponse[UserState]{Output: state}, err
}

// apply brings the user to the declared state and waits for the change to reach every broker. If it fails after
// modifying the cluster, the state keeps both the declared grant and the entries that were due to be removed.
func (u User) apply(ctx context.Context, a UserArgs, previous UserState, isNew bool) (state UserState, err error) {
	state = UserState{UserArgs: a, Login: previous.Login, Applied: a.grant()}
	u.redact(ctx, a, previous.Login)
	begun := false
	defer func() {
		recorder.From(ctx).Failed(err)
		if err != nil && begun {
			state.Applied = previous.Applied.union(state.Applied)
			owned := slices.Concat(previous.OwnedMechanisms, state.OwnedMechanisms)
			state.OwnedMechanisms = slices.Compact(slices.Sorted(slices.Values(owned)))
			err = lifecycle.UnfinishedError(hint.Message(err))
		}
	}()
	user, err := u.connected(ctx, a)
	if err != nil {
		return state, err
	}
	current, err := user.Await(ctx)
	if err != nil {
		return state, err
	}
	if isNew {
		if err := user.AwaitName(ctx, current); err != nil {
			return state, err
		}
	}
	if isNew && user.Restricted != nil {
		previous.Adopted = adoptUser(ctx, a.Name, current)
	}
	state.Adopted = previous.Adopted
	state.Applied = a.grant().within(user.Owned(previous.Applied.user(), current))
	if err := user.CheckSubnets(ctx, current); err != nil {
		return state, err
	}
	plan, err := user.Plan(ctx, previous.stored(), current)
	if err != nil {
		return state, err
	}
	begun, state.Login = true, (*UserLogin)(plan.Login)
	state.OwnedMechanisms = plan.Passwords
	u.redact(ctx, a, state.Login)
	return state, user.Apply(ctx, plan)
}

// Delete removes the user's ACLs, passwords and quotas.
func (u User) Delete(ctx context.Context, req infer.DeleteRequest[UserState]) (infer.DeleteResponse, error) {
	u.redact(ctx, req.State.UserArgs, req.State.Login)
	user, err := u.connectedForRemoval(ctx, req.State)
	if err == nil {
		err = user.Remove(ctx, req.State.stored())
	}
	recorder.From(ctx).Failed(err)
	return infer.DeleteResponse{}, err
}
