package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
)

// Verifier runs the checks of ops verify until they pass or the cluster has had time to settle. It returns their report for display.
type Verifier func(ctx context.Context, c inventory.Cluster, logins map[string]adminapi.Login, status func(string)) (report string, healthy bool, err error)

// Verification is the phase that ends an update with the checks of ops verify, if the update has changed the cluster or the last
// checks failed.
type Verification struct{ env *Env }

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

func (v Verification) isDue(ctx context.Context, req p.DiffRequest) bool {
	_, changed := v.env.update.changed.Load(scopeOf(ctx))
	return textAt(req.State, "revision") != textAt(req.Inputs, "revision") || v.env.Verify != nil && (changed || textAt(req.State, "failedAt") != "")
}

// run postpones a failure while topics or users have yet to be removed, because the engine would skip those removals.
func (v Verification) run(ctx context.Context, a VerificationArgs, last VerificationState, preview bool) (VerificationState, error) {
	state := VerificationState{VerificationArgs: a}
	if preview || v.env.Verify == nil {
		state.FailedAt = last.FailedAt // ops may skip its checks
		return state, nil
	}
	var c inventory.Cluster
	if err := json.Unmarshal([]byte(a.Inventory), &c); err != nil {
		return state, fmt.Errorf("inventory: %w", err)
	}
	recorder.From(ctx).RedactStrings(c.Secrets()...)
	err := v.check(ctx, c)
	if err == nil {
		return state, nil
	}
	state.FailedAt = new(time.Now().UTC().Format(time.RFC3339))
	if removed := v.removals(ctx, last); len(removed) > 0 && ctx.Err() == nil {
		v.env.update.postponed.Store(scopeOf(ctx), &postponedChecks{cluster: c, awaited: removed})
		recorder.Warn(ctx, "the cluster is not verified; the checks run again after the removal of topics and users")
		return state, nil
	}
	return state, lifecycle.UnfinishedError(hint.Message(err))
}

func (v Verification) check(ctx context.Context, c inventory.Cluster) error {
	if deferred := v.deferred(ctx); len(deferred) > 0 {
		return hint.Wrap(fmt.Errorf("the cluster is not as declared:\n  %s", strings.Join(deferred, "\n  ")), "check it with `ops doctor`, then run `ops up` again")
	}
	logins := map[string]adminapi.Login{}
	for _, outputs := range inScope(ctx, &v.env.update.latest, "User") {
		name, password := textAt(outputs, "name"), textAt(outputs, "login", "password")
		if password != "" && slices.ContainsFunc(c.Users, func(u inventory.User) bool { return u.Name == name }) {
			logins[name] = adminapi.Login{User: name, Password: password, Mechanism: textAt(outputs, "login", "mechanism")}
		}
	}
	recorder.Status(ctx, "running the checks")
	report, healthy, err := v.env.Verify(ctx, c, logins, func(text string) { recorder.Status(ctx, text) })
	if err == nil && !healthy {
		err = errors.New("the changes were applied, but the cluster failed its checks:\n" + report)
	}
	if err != nil {
		return hint.Wrap(err, "to repeat the checks, run `ops up`")
	}
	p.GetLogger(ctx).Info("the checks passed:\n" + recorder.Render(ctx, report))
	return nil
}

// deferred describes the changes that the update has not completed.
func (v Verification) deferred(ctx context.Context) (all []string) {
	for _, r := range catalog.Resources() {
		for urn, outputs := range inScope(ctx, &v.env.update.latest, r.Kind) {
			if machines := slices.Sorted(maps.Keys(deferredMachines(outputs))); len(machines) > 0 {
				all = append(all, fmt.Sprintf("the change of %s %s is deferred on %s", r.Kind, urn.Name(), strings.Join(machines, ", ")))
			}
			if r.Kind == "Rebalance" && textAt(outputs, "failure") != "" {
				all = append(all, "the rebalance did not complete")
			}
		}
	}
	return slices.Sorted(slices.Values(all))
}

// removals returns the topics and users that the engine has yet to delete. Without a refresh, the last inventory lists the candidates.
func (v Verification) removals(ctx context.Context, last VerificationState) (all []identity) {
	for _, kind := range []string{"Topic", "User"} {
		for urn, outputs := range inScope(ctx, &v.env.stored, kind) {
			all = append(all, identityOf(urn, outputs))
		}
	}
	var was inventory.Cluster
	if len(inScope(ctx, &v.env.stored, "Kafka")) == 0 && json.Unmarshal([]byte(last.Inventory), &was) == nil {
		for _, t := range was.Topics {
			all = append(all, identity{Kind: "Topic", Name: t.Name})
		}
		for _, u := range was.Users {
			all = append(all, identity{Kind: "User", Name: u.Name})
		}
	}
	return slices.DeleteFunc(all, func(i identity) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(v.env.declared.with(i))), func(urn resource.URN) bool { return clusterResourceOf(urn) == scopeOf(ctx) })
	})
}

// postponedChecks are failed checks that the last of some removals repeats.
type postponedChecks struct {
	cluster inventory.Cluster
	mu      sync.Mutex
	awaited []identity
}

// isLast records a removal, and reports whether it was the last awaited one. If the brokers' resource is replaced, the engine
// deletes only that one (see removeSkipped).
func (c *postponedChecks) isLast(removed identity) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := len(c.awaited)
	c.awaited = slices.DeleteFunc(c.awaited, func(i identity) bool { return i == removed || removed.Kind == "Kafka" })
	return before > 0 && len(c.awaited) == 0
}

// afterRemoval runs the postponed checks once they are due. Their failure keeps the resource in the state, and deleting it again is harmless.
func (v Verification) afterRemoval(ctx context.Context, removed identity) error {
	stored, _ := v.env.update.postponed.Load(scopeOf(ctx))
	if c, found := stored.(*postponedChecks); found && c.isLast(removed) {
		if err := v.check(ctx, c.cluster); err != nil {
			return formatted(fmt.Errorf("the removals are complete; %w", err))
		}
	}
	return nil
}
