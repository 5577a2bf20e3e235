package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/message/hint"
	"weir/provision/network"
)

// Verifier runs the checks of ops verify until they pass or the cluster has had time to settle. It returns their report for display.
// removedJobs lists the units of the jobs that the engine deletes afterwards.
type Verifier func(
	ctx context.Context, n *network.Network, c inventory.Cluster, logins map[string]adminapi.Login,
	removedJobs []string, status func(string),
) (report string, healthy bool, err error)

// Verification is the phase that ends an update with the checks of ops verify, if the update has changed the cluster or the last
// checks failed.
type Verification struct{ env *Env }

func (v Verification) descriptor() descriptor {
	return descriptor{resource: infer.Resource(&v), rules: update.Rules{Diff: v.diff}}
}

// VerificationArgs describes the cluster to check.
type VerificationArgs struct {
	// The cluster's inventory, as JSON.
	Inventory string `pulumi:"inventory" provider:"secret"`
	// A digest of the cluster's configuration, so that the checks also follow a change whose update was killed.
	Revision string `pulumi:"revision"`
}

// VerificationState holds the result of the last checks.
type VerificationState struct {
	VerificationArgs
	// The time at which the checks failed, if they did.
	FailedAt *string `pulumi:"failedAt,optional"`
}

var _ infer.CustomUpdate[VerificationArgs, VerificationState] = Verification{}

// Create runs the checks.
func (v Verification) Create(ctx context.Context, req infer.CreateRequest[VerificationArgs]) (infer.CreateResponse[VerificationState], error) {
	state, err := v.run(ctx, req.Inputs, VerificationState{}, req.DryRun)
	return infer.CreateResponse[VerificationState]{ID: req.Name, Output: state}, err
}

// Update runs the checks.
func (v Verification) Update(ctx context.Context, req infer.UpdateRequest[VerificationArgs, VerificationState]) (infer.UpdateResponse[VerificationState], error) {
	state, err := v.run(ctx, req.Inputs, req.State, req.DryRun)
	return infer.UpdateResponse[VerificationState]{Output: state}, err
}

func (v Verification) diff(ctx context.Context, req p.DiffRequest, _ update.Diff) (p.DiffResponse, error) {
	due := v.env.Driver == PulumiCLI && (v.env.update.Changed(ctx) || adapter.TextAt(req.State, "failedAt") != "")
	return p.DiffResponse{HasChanges: due || adapter.TextAt(req.State, "revision") != adapter.TextAt(req.Inputs, "revision")}, nil
}

// run postpones a failure while topics or users have yet to be removed, because the engine would skip those removals.
func (v Verification) run(ctx context.Context, a VerificationArgs, last VerificationState, preview bool) (VerificationState, error) {
	state := VerificationState{VerificationArgs: a}
	if preview && v.env.Driver == PulumiCLI {
		v.review(ctx, last.Inventory, a.Inventory)
	}
	if preview || v.env.Driver == Ops {
		state.FailedAt = last.FailedAt // ops may skip its checks
		return state, nil
	}
	var c inventory.Cluster
	if err := json.Unmarshal([]byte(a.Inventory), &c); err != nil {
		return state, fmt.Errorf("inventory: %w", err)
	}
	recorder.From(ctx).RedactStrings(c.Secrets()...)
	removedJobs := v.removedJobs(ctx, c, last)
	err := v.check(ctx, c, removedJobs)
	if err == nil {
		return state, nil
	}
	state.FailedAt = new(time.Now().UTC().Format(time.RFC3339))
	if removed := v.removals(ctx, c.Name, last); len(removed) > 0 && ctx.Err() == nil {
		v.postpone(ctx, c, removed, removedJobs)
		recorder.Warn(ctx, "the cluster is not verified; the checks run again after the removal of topics and users")
		return state, nil
	}
	return state, lifecycle.UnfinishedError(hint.Message(err))
}

// review prints the warnings that need both inventories, which no other resource has. The declared one can be unknown.
func (v Verification) review(ctx context.Context, applied, declared string) {
	var was, now inventory.Cluster
	if json.Unmarshal([]byte(applied), &was) == nil && json.Unmarshal([]byte(declared), &now) == nil && len(was.Backups) > 0 {
		recorder.WarnUnderCLI(ctx, v.env.CLI.Review(ctx, v.env.Network, was, now)...)
	}
}

func (v Verification) check(ctx context.Context, c inventory.Cluster, removedJobs []string) error {
	if deferred := v.deferred(ctx); len(deferred) > 0 {
		return hint.Wrap(fmt.Errorf("the cluster is not as declared:\n  %s", strings.Join(deferred, "\n  ")), "check it with `ops doctor`, then run `ops up` again")
	}
	logins := map[string]adminapi.Login{}
	for _, outputs := range v.env.update.Latest.InScope(ctx, userKind) {
		name, password := adapter.TextAt(outputs, "name"), adapter.TextAt(outputs, "login", "password")
		if password != "" && slices.ContainsFunc(c.Users, func(u inventory.User) bool { return u.Name == name }) {
			logins[name] = adminapi.Login{User: name, Password: password, Mechanism: adapter.TextAt(outputs, "login", "mechanism")}
		}
	}
	recorder.Status(ctx, "running the checks")
	note := func(text string) { recorder.Status(ctx, text) }
	report, healthy, err := v.env.CLI.Verify(ctx, v.env.Network, c, logins, removedJobs, note)
	if err == nil && !healthy {
		err = errors.New("the changes were applied, but the cluster failed its checks:\n" + report)
	}
	if k := c.Kafka; err != nil && k != nil && k.TLS != nil && k.TLS.Open {
		// A failed child withholds the outputs of a Cluster resource, but its clients need them to authenticate.
		return hint.Wrap(err, "once all clients authenticate, run `ops up`; until then, add --continue-on-error to "+
			"update the outputs and the resources that use them (docs/clients.md#secure-a-running-cluster)")
	}
	if err != nil {
		return hint.Wrap(err, "to repeat the checks, run `ops up`")
	}
	p.GetLogger(ctx).Info("the checks passed:\n" + recorder.Render(ctx, report))
	return nil
}

// deferred describes the changes that the update has not completed.
func (v Verification) deferred(ctx context.Context) (all []string) {
	for kind := range v.env.kinds {
		for urn, outputs := range v.env.update.Latest.InScope(ctx, kind) {
			if machines := slices.Sorted(maps.Keys(update.DeferredMachines(outputs))); len(machines) > 0 {
				all = append(all, fmt.Sprintf("the change of %s %s is deferred on %s", kind, urn.Name(), strings.Join(machines, ", ")))
			}
			if kind == rebalanceKind && adapter.TextAt(outputs, "failure") != "" {
				all = append(all, "the rebalance did not complete")
			}
		}
	}
	return slices.Sorted(slices.Values(all))
}

// removedJobs returns the units of the jobs that the engine has yet to delete. Without a refresh, the last inventory
// lists the candidates.
func (v Verification) removedJobs(ctx context.Context, c inventory.Cluster, last VerificationState) []string {
	units := map[string]bool{}
	for _, kind := range []update.Kind{jobKind, sparkJobKind} {
		for _, outputs := range v.env.update.Stored.InScope(ctx, kind) {
			units[adapter.TextAt(outputs, "unit")] = true
		}
	}
	var was inventory.Cluster
	if json.Unmarshal([]byte(last.Inventory), &was) == nil {
		for _, j := range was.Jobs {
			units[j.Unit] = true
		}
	}
	for _, j := range c.Jobs {
		delete(units, j.Unit)
	}
	return slices.Sorted(maps.Keys(units))
}

// removals returns the topics and users that the engine has yet to delete. Without a refresh, the last inventory lists the candidates.
// The first verification has no such inventory, and queries the brokers.
func (v Verification) removals(ctx context.Context, name string, last VerificationState) (all []update.Identity) {
	for _, kind := range []update.Kind{topicKind, userKind} {
		for _, outputs := range v.env.update.Stored.InScope(ctx, kind) {
			all = append(all, update.Identity{Kind: kind, Name: adapter.TextAt(outputs, "name")})
		}
	}
	var was inventory.Cluster
	if len(v.env.update.Stored.InScope(ctx, kafkaKind)) == 0 {
		if json.Unmarshal([]byte(last.Inventory), &was) != nil {
			all = append(all, v.usersInKafka(ctx, name)...)
		}
		for _, t := range was.Topics {
			all = append(all, update.Identity{Kind: topicKind, Name: t.Name})
		}
		for _, u := range was.Users {
			all = append(all, update.Identity{Kind: userKind, Name: u.Name})
		}
	}
	return slices.DeleteFunc(all, func(i update.Identity) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(v.env.update.Declared.With(i))), func(urn resource.URN) bool { return update.ScopeOf(urn) == update.Scope(ctx) })
	})
}

// usersInKafka returns the users that have a password or an ACL. If the brokers do not respond, no user can be removed either.
func (v Verification) usersInKafka(ctx context.Context, name string) (all []update.Identity) {
	change, err := v.env.brokers.From(v.env.update, kafkaIdentity(name))
	if err != nil {
		return nil
	}
	admin, err := change.declared.admin(v.env)
	if err != nil {
		return nil
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	passwords, _ := admin.Passwords(ctx)
	for user := range passwords {
		all = append(all, update.Identity{Kind: userKind, Name: user})
	}
	rules, _ := admin.Rules(ctx, "")
	for _, rule := range rules {
		if user, ok := access.ParsePrincipal(rule.Principal); ok {
			all = append(all, update.Identity{Kind: userKind, Name: user})
		}
	}
	return all
}

// postpone repeats the checks after the last removal. Deleting that resource again after a failure is harmless.
func (v Verification) postpone(
	ctx context.Context, c inventory.Cluster, removed []update.Identity, removedJobs []string,
) {
	v.env.update.Postpone(ctx, &update.Postponed{Awaited: removed, DeletedWith: kafkaKind, Run: func(ctx context.Context) error {
		if err := v.check(ctx, c, removedJobs); err != nil {
			return fmt.Errorf("the removals are complete; %w", err)
		}
		return nil
	}})
}
