package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/security/users"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// userReadOperations lists the operations on the cluster that describe passwords and ACLs, and quotas.
var userReadOperations = []string{access.Describe, "DescribeConfigs"}

// changeOperations returns the operations on the cluster that change or remove a user. applied can be nil.
func changeOperations(a UserArgs, applied *UserGrant) []string {
	all := []string{"Alter", "DescribeConfigs"}
	if !maps.Equal(a.Quotas, applied.user().Quotas) {
		all = append(all, "AlterConfigs")
	}
	return all
}

// usesClient reports whether the provider's credentials manage the user.
func (u UserArgs) usesClient(ctx context.Context) bool {
	return len(u.Brokers) == 0 && !slices.Contains(adapter.UnknownInputs(ctx), "brokers")
}

// sameAs reports whether two versions of the inputs declare the same user.
func (u UserArgs) sameAs(other UserArgs) bool {
	essential := func(a UserArgs) []any {
		return []any{a.Name, a.Rights, a.Quotas, a.Password, a.Passwordless, a.RevokeOldPassword, a.Refused}
	}
	return reflect.DeepEqual(essential(u), essential(other))
}

// checkClient returns the cluster id to record, or nil for a user that lists its brokers. It fails unless the provider
// connects to the recorded cluster, and may perform the operations on it.
func (u User) checkClient(ctx context.Context, a UserArgs, recorded *string, operations ...string) (*string, error) {
	if !a.usesClient(ctx) {
		return nil, nil
	}
	client, err := u.env.clientIn(ctx, value(recorded))
	if err != nil {
		return nil, err
	}
	return &client.ClusterID, client.RequireOnCluster(ctx, operations...)
}

func (u User) diff(ctx context.Context, req p.DiffRequest, compare update.Diff) (p.DiffResponse, error) {
	return u.env.diffInCluster(ctx, req, compare, func(client *appclient.Client) error {
		return client.RequireOnCluster(ctx, userReadOperations...)
	})
}

// connectClient gives a restricted user the provider's connection.
func (u User) connectClient(ctx context.Context, user *users.User) error {
	client, err := u.env.client.get(ctx)
	if err != nil {
		return err
	}
	allowed, err := client.UserAccess(ctx)
	user.Admin = client.Admin
	user.Client = client.Access()
	user.Client.Dialer = u.env.clients().Direct
	user.Restricted.LogIn = client.LogIn
	user.Restricted.ReadsCertificates = allowed.ReadsCertificates
	if user.PasswordPort == nil {
		user.Restricted.Mechanisms = allowed.Mechanisms
	}
	return err
}

// connectedForRemoval is like [User.connected], and first checks that the whole removal can succeed.
func (u User) connectedForRemoval(ctx context.Context, s UserState) (users.User, error) {
	if s.usesClient(ctx) && value(s.ClusterID) == "" {
		return users.User{}, errors.New("the user was not removed, because its state records no cluster id")
	}
	if _, err := u.checkClient(ctx, s.UserArgs, s.ClusterID, changeOperations(UserArgs{}, s.Applied)...); err != nil {
		return users.User{}, hint.Wrap(err, destroyHint)
	}
	return u.connected(ctx, s.UserArgs)
}

func userExists(current access.User) bool {
	return len(current.ACLs)+len(current.Quotas)+len(current.Passwords) > 0
}

// adoptUser returns [UserState.Adopted] for a new resource, and warns if the user exists.
func adoptUser(ctx context.Context, name string, current access.User) *bool {
	if !userExists(current) {
		return nil
	}
	recorder.Warn(ctx, fmt.Sprintf("user %s already exists, and this stack manages only what it adds\n%s",
		name, hint.Line("to own the user, import it ("+users.ImportManual+")")))
	return new(true)
}

// warnOfOtherACLs names the ACLs that others have added to a user that the stack owns. They are not drift, because
// another team may grant them.
func warnOfOtherACLs(ctx context.Context, name string, stored users.Stored, current access.User) {
	var others []string
	for _, a := range current.ACLs {
		if !slices.Contains(stored.Grant.ACLs, a) {
			others = append(others, remote.Plain(a.String()))
		}
	}
	if len(others) > 0 && !stored.Adopted {
		recorder.Warn(ctx, fmt.Sprintf("user %s also has ACLs that this resource neither grants nor revokes: %s",
			name, phrase.JoinTruncated(others, 10)))
	}
}

// importUser returns the inputs for reading a user by its name.
func importUser(name string) (property.Map, error) {
	inputs := property.NewMap(map[string]property.Value{"name": property.New(name)})
	return inputs, access.ValidatePrincipal(name, false)
}

// imported returns a state that owns everything that a user has, or the zero value if the user does not exist.
func imported(name string, clusterID *string, current access.User) infer.ReadResponse[UserArgs, UserState] {
	if !userExists(current) {
		return infer.ReadResponse[UserArgs, UserState]{}
	}
	a := UserArgs{Name: name, Rights: sortedRights(current.ACLs), Quotas: current.Quotas}
	if len(current.Passwords) == 0 {
		a.Passwordless = new(true)
	}
	state := UserState{UserArgs: a, Applied: a.grant(), ClusterID: clusterID, OwnedMechanisms: current.Passwords}
	return infer.ReadResponse[UserArgs, UserState]{ID: name, Inputs: a, State: state}
}

// previewWithClient refuses what the update would refuse, and lists what it grants and revokes.
func (u User) previewWithClient(ctx context.Context, a UserArgs, previous UserState, isNew bool) error {
	if len(adapter.UnknownInputs(ctx)) > 0 {
		planCluster(ctx, runlog.Plan{Unknown: lifecycle.UnknownPlan}, nil, nil)
		return nil
	}
	user, current, err := u.describe(ctx, a)
	if errors.Is(err, cluster.ErrNoAuthorizer) {
		return errors.New("cannot manage user " + a.Name + ", because the cluster has no authorizer")
	}
	if err != nil {
		return err
	}
	if isNew {
		if err := previewName(ctx, user, current); err != nil {
			return err
		}
		previous.Adopted = adoptUser(ctx, a.Name, current)
	}
	if err := user.CheckSubnets(ctx, current); err != nil {
		return err
	}
	plan, err := user.Plan(ctx, previous.stored(), current)
	if err != nil {
		return err
	}
	planCluster(ctx, runlog.Plan{}, nil, plan.Steps())
	if recorder.UnderCLI(ctx) {
		showUserSteps(ctx, plan.Steps())
	}
	return nil
}

// showUserSteps prints a plan, because the Pulumi CLI shows only the positions in rights that differ.
func showUserSteps(ctx context.Context, steps []machine.Step) {
	var granted, revoked []string
	for _, s := range steps {
		text := s.Kind + " " + remote.Plain(s.Detail)
		if s.Kind == "right" {
			text = remote.Plain(s.Detail)
		}
		if s.Action == machine.Remove {
			revoked = append(revoked, text)
		} else {
			granted = append(granted, text)
		}
	}
	if len(granted) > 0 {
		p.GetLogger(ctx).Info("the update sets: " + strings.Join(granted, "; "))
	}
	if len(revoked) > 0 {
		recorder.Warn(ctx, "the update revokes: "+strings.Join(revoked, "; "))
	}
}
