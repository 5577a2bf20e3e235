package provider

import (
	"context"
	"fmt"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/unknown"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/problem"
)

// shortForms lists the inputs that Check expands into rights. Only rights is compared, so that any spelling of the same
// ACLs matches an imported user.
var shortForms = []string{"write", "read", "groups", "streams", "acls"}

// UserRule allows or denies operations on a set of resources.
type UserRule struct {
	// The Kafka operations to allow, such as Read, Write, Create or Describe.
	Allow []string `pulumi:"allow,optional"`
	// The operations to deny. They override any rule that allows them.
	Deny []string `pulumi:"deny,optional"`
	// The topics that the rule applies to.
	Topics []string `pulumi:"topics,optional"`
	// The consumer groups that the rule applies to.
	Groups []string `pulumi:"groups,optional"`
	// The transactional IDs that the rule applies to.
	TransactionalIDs []string `pulumi:"transactionalIds,optional"`
	// Whether the rule applies to the cluster resource.
	Cluster *bool `pulumi:"cluster,optional"`
	// The client IP addresses that the rule applies to. Kafka 4.4 and later also accept subnets. Defaults to all hosts.
	Hosts []string `pulumi:"hosts,optional"`
}

func (u UserArgs) permissions() access.Permissions {
	all := access.Permissions{Write: u.Write, Read: u.Read, Groups: u.Groups, Streams: u.Streams}
	for _, r := range u.ACLs {
		all.Rules = append(all.Rules, access.Rules{
			Allow: r.Allow, Deny: r.Deny, Topics: r.Topics, Groups: r.Groups, TransactionalIDs: r.TransactionalIDs,
			Cluster: value(r.Cluster), Hosts: r.Hosts,
		})
	}
	return all
}

// Check validates the user, expands the short forms, protects weir's own resources from its wildcards, and records any
// request to rotate the password.
func (u User) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[UserArgs], error) {
	a, failures, err := infer.DefaultCheck[UserArgs](ctx, req.NewInputs)
	a.Unreachable = nil
	a.Refused = nil
	a.Rotated = nil
	if previous, known := req.OldInputs.GetOk("rotated"); known && previous.IsString() {
		a.Rotated = new(previous.AsString())
	}
	if at := u.env.Rotate[a.Name]; at != "" && !listsNoBrokers(req.NewInputs) {
		a.Rotated = &at
	}
	problems := slices.Concat(a.expandRights(req.NewInputs), a.validateLogin(req.NewInputs))
	failures = slices.Concat(failures, lifecycle.CheckFailures(problems))
	return infer.CheckResponse[UserArgs]{Inputs: a, Failures: failures}, err
}

// expandRights completes u.Rights, and returns the problems with the permissions and quotas.
func (u *UserArgs) expandRights(given property.Map) (problems problem.List) {
	withClient := listsNoBrokers(given)
	version := kafka.VersionOrDefault(valueOr(u.KafkaVersion, kafka.DefaultVersion))
	networks := withClient || version.Features.Has(kafka.HostNetworks) // the preview checks a client's cluster
	if !given.Get("rights").HasComputed() {
		problems = u.normalizeRights(networks)
	}
	if withClient && !given.Get("quotas").HasComputed() {
		problems = append(problems, access.ValidateQuotas("quotas", u.Quotas)...)
	}
	if slices.ContainsFunc(shortForms, func(key string) bool { return given.Get(key).HasComputed() }) {
		pending := unknown.Placeholder(0)
		u.Rights = append(u.Rights, Right{Resource: pending, Name: pending, Operation: pending})
		return problems
	}
	problems = append(problems, access.Validate(u.permissions(), nil, networks)...)
	u.Rights = append(u.Rights, rightsOf(u.permissions().ACLs())...)
	u.Rights = append(u.Rights, rightsOf(access.Denials(u.Name, u.grant().user().ACLs))...)
	if withClient && !given.Get("rights").HasComputed() {
		u.Rights = sortedRights(u.grant().user().ACLs)
	}
	return problems
}

func sortedRights(acls []access.ACL) []Right {
	return rightsOf(slices.Compact(slices.SortedFunc(slices.Values(acls), access.Compare)))
}

// normalizeRights writes the hosts as the brokers compare them.
func (u *UserArgs) normalizeRights(networks bool) (problems problem.List) {
	for i, r := range u.Rights {
		path := fmt.Sprintf("rights[%d].", i)
		if access.ResourceCode(r.Resource) == 0 {
			problems.Add(path+"resource", "must be topic, group, transactionalId or cluster, got %q", r.Resource)
		}
		if access.OperationCode(r.Operation) == 0 {
			problems.Add(path+"operation", "must be a Kafka operation such as Read or Write, got %q", r.Operation)
		}
		if host := valueOr(r.Host, access.Anywhere); host != access.Anywhere {
			if err := access.ValidateHost(host, networks); err != nil {
				problems.Add(path+"host", "%v", err)
			}
			u.Rights[i].Host = new(access.Host(host))
		}
	}
	return problems
}

// validateLogin returns the problems with the name and the inputs for the password.
func (u UserArgs) validateLogin(given property.Map) (problems problem.List) {
	isSet := func(key string) bool { return !given.Get(key).IsNull() }
	withClient := listsNoBrokers(given)
	if withClient && !given.Get("name").HasComputed() && !given.Get("passwordless").HasComputed() {
		if err := access.ValidatePrincipal(u.Name, !value(u.Passwordless)); err != nil {
			problems.Add("name", "%v", err)
		}
	}
	if !withClient && isSet("password") && !isSet("passwordPort") {
		problems.Add("passwordPort",
			"is required when password is set; use the brokers' SASL/SCRAM port (9096 by default)")
	}
	if !withClient && value(u.RevokeOldPassword) {
		problems.Add("revokeOldPassword", "cannot be combined with brokers; run `ops user password --revoke-old`")
	}
	if u.PasswordPort != nil && !isSet("authority") {
		problems.Add("authority",
			"is required for password authentication; use the cluster's CA certificate (the trust output of weir.Kafka)")
	}
	if value(u.Passwordless) && (isSet("passwordPort") || isSet("password")) {
		problems.Add("passwordless", "cannot be combined with password or passwordPort")
	}
	if u.Password != nil && !given.Get("password").HasComputed() {
		if err := access.ValidatePassword(*u.Password); err != nil {
			problems.Add("password", "%v", err)
		}
	}
	return problems
}

// warnOfNewName describes the replacement of a user that the provider's credentials manage.
func warnOfNewName(_ context.Context, req p.CheckRequest) []string {
	was := adapter.TextAt(req.State, "name")
	now := adapter.TextAt(req.Inputs, "name")
	if was == "" || now == "" || was == now || !listsNoBrokers(req.State) {
		return nil
	}
	return []string{"the update revokes the passwords, ACLs and quotas that this stack gave to user " + was}
}
