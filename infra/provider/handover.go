package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/message/hint"
)

// withHandover skips the deletion of a resource if the program still declares its object. That happens when a resource is
// renamed without an alias or replaced, or a cluster moves between the stack file and a Cluster resource: the new resource
// adopts the object, and deleting the old one would then remove it.
//
// A refusal would come too late, because the engine does not tell a provider about deletions before it has applied
// everything else. By then it has checked every declared resource, including unchanged ones. That also holds for a
// deletion that a killed run has left pending, and for deleteBeforeReplace, which checks the replacement first. It does not
// hold with --target or --exclude, so a deletion is refused if a Cluster resource has an unchecked child for the object.
func withHandover(provider p.Provider, env *Env) p.Provider {
	read, check, diff, create, remove := provider.Read, provider.Check, provider.Diff, provider.Create, provider.Delete
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		if res.ID != "" {
			env.stored.add(req.Urn, res.Properties)
		}
		return res, err
	}
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		env.declared.add(req.Urn, req.Inputs) // --continue-on-error may still delete after a failed check
		env.awaitsCreation.Store(req.Urn, req.State.Len() == 0)
		res, err := check(ctx, req)
		if err == nil && len(res.Failures) == 0 {
			env.declared.add(req.Urn, res.Inputs)
			if other := env.duplicateOf(req.Urn, res.Inputs); other != "" {
				recorder.Warn(ctx, fmt.Sprintf("resource %s also declares %s, so each update can revert the other's changes\n%s",
					other.Name(), textAt(res.Inputs, "name"), hint.Line("remove one of the two resources from the program")))
			}
		}
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		// Before deleteBeforeReplace, the engine diffs the dependents with unknown inputs, and deletes each one that might be
		// replaced without checking it. It diffs them again once the inputs are known.
		if _, checked := env.awaitsCreation.Load(req.Urn); !checked && !isRecreated(req.Urn.Type().Name().String()) && property.New(req.Inputs).HasComputed() {
			return p.DiffResponse{}, nil
		}
		return diff(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		env.awaitsCreation.Store(req.Urn, false)
		return create(withPredecessor(ctx, env, req), req)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		successors, unchecked, err := env.successors(ctx, req)
		switch first, _ := env.awaitsCreation.Load(req.Urn); {
		case err != nil:
			return err
		case len(successors) == 0 && len(unchecked) > 0 && !slices.Contains(unchecked, req.Urn.Name()): // destroy --run-program checks nothing
			return hint.Wrap(fmt.Errorf("%s was not removed, because resource %s declares the same name, and this run skips it", req.Urn.Name(), unchecked[0]),
				"repeat the command without --target, --exclude and --run-program")
		case len(successors) == 0:
			return remove(ctx, req)
		case first == true && isRecreated(req.Urn.Type().Name().String()):
			req.Properties = req.Properties.Delete(deleteDataKey)
			return remove(ctx, req)
		case req.Urn.Type().Name() == "Kafka" && !slices.ContainsFunc(successors, func(c claim) bool { return c.AwaitsCreation }):
			if err := env.removeSkipped(ctx, req, remove); err != nil {
				return err
			}
		}
		return env.handOver(ctx, req, successors)
	}
	return provider
}

// duplicateOf returns another checked resource that declares the same topic or user, if there is one. Unknown inputs could
// belong to another cluster.
func (e *Env) duplicateOf(urn resource.URN, inputs property.Map) resource.URN {
	i := identityOf(urn, inputs)
	if !i.inKafka() || property.New(inputs).HasComputed() {
		return ""
	}
	for other, its := range e.declared.with(i) {
		if other != urn && (usesClient(urn, inputs) && usesClient(other, its) || overlap(locations(i, inputs), locations(i, its))) {
			return other
		}
	}
	return ""
}

const deleteDataKey = "deleteData"

func deletesData(properties property.Map) bool {
	v := properties.Get(deleteDataKey)
	return v.IsBool() && v.AsBool()
}

// successors returns the declared resources that manage the object of a deleted one, in all of the engine's providers.
// unchecked names the resources outside the update that may manage it.
func (e *Env) successors(ctx context.Context, req p.DeleteRequest) (found []claim, unchecked []string, err error) {
	i := identityOf(req.Urn, req.Properties)
	q := claimQuery{i, locations(i, req.Properties), clusterResourceOf(req.Urn), i.Kind == "User" || i.Kind == "Topic" && deletesData(req.Properties) || textAt(req.Properties, clusterIDKey) != ""}
	others, err := e.siblings.Query(ctx, q)
	all := slices.Concat(append(others, e.claims(ctx, q))...)
	checked := slices.DeleteFunc(slices.Clone(all), func(c claim) bool { return c.Constructed })
	for _, c := range all {
		if !slices.ContainsFunc(checked, func(other claim) bool { return other.URN.Name() == c.URN.Name() }) {
			unchecked = append(unchecked, c.URN.Name())
		}
	}
	found = slices.DeleteFunc(slices.Clone(checked), func(c claim) bool { return c.Elsewhere })
	if err == nil && len(found) == 0 && len(checked) > 0 && q.ByClusterID {
		found, err = e.inSameCluster(ctx, req, checked)
	}
	return found, unchecked, err
}

// inSameCluster returns the claims whose brokers have the cluster id of a deleted topic or user.
func (e *Env) inSameCluster(ctx context.Context, req p.DeleteRequest, all []claim) ([]claim, error) {
	id, err := e.clusterID(ctx, req.Properties)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if c.Unknown != "" {
			return nil, hint.Wrap(fmt.Errorf("%s was not removed, because resource %s declares that name and may be in the same cluster: %s", textAt(req.Properties, "name"), c.URN.Name(), c.Unknown),
				"once the brokers of that resource are reachable, run `ops up` again")
		}
	}
	return slices.DeleteFunc(all, func(c claim) bool { return c.ClusterID != id }), nil
}

// handOver replaces the deletion of a resource that has successors.
func (e *Env) handOver(ctx context.Context, req p.DeleteRequest, successors []claim) error {
	e.stored.add(req.Urn, req.Properties) // for a creation that follows
	i, kept := identityOf(req.Urn, req.Properties), "nothing is removed from the machines"
	switch i.Kind {
	case "Topic":
		kept = "topic " + i.Name + " keeps its records"
	case "User":
		kept = "user " + i.Name + " keeps its passwords and its declared ACLs"
		if err := e.revokeUnclaimed(ctx, req.Properties, successors); err != nil {
			return err
		}
	}
	recorder.Warn(ctx, fmt.Sprintf("%s, because resource %s now manages it", kept, successors[0].URN.Name()))
	return nil
}

func (e *Env) revokeUnclaimed(ctx context.Context, user property.Map, successors []claim) error {
	var declared *UserGrant
	for _, c := range successors {
		declared = declared.union(c.Grant)
	}
	return User{e}.revokeUndeclared(ctx, decodeLeniently[UserState](user), declared)
}

// removeSkipped removes the undeclared topics, users and ACLs of brokers that are handed over. Their resources have the option
// deletedWith, so the engine has dropped them without calling Delete. Only a refresh reveals them to the provider, and only
// the URN of a Cluster resource's child shows that it has that option.
func (e *Env) removeSkipped(ctx context.Context, brokers p.DeleteRequest, remove func(context.Context, p.DeleteRequest) error) error {
	const manually = "find them with `ops topic list`, `ops user list` and `ops acl list`"
	parent := clusterResourceOf(brokers.Urn)
	if _, refreshed := e.stored.ofKind("Kafka")[brokers.Urn]; parent == "" || !refreshed {
		recorder.Warn(ctx, "if this update also removes topics, users or ACLs, they stay in Kafka\n"+hint.Line(manually))
		return nil
	}
	var errs []error
	for _, kind := range []string{"User", "Topic"} {
		for urn, state := range e.stored.ofKind(kind) {
			if clusterResourceOf(urn) != parent {
				continue
			}
			req := p.DeleteRequest{ID: textAt(state, "name"), Urn: urn, Properties: state}
			successors, unchecked, err := e.successors(ctx, req)
			switch {
			case err != nil, len(unchecked) > 0:
			case len(successors) == 0:
				err = remove(ctx, req)
			case kind == "User":
				err = e.revokeUnclaimed(ctx, state, successors)
			}
			errs = append(errs, err)
		}
	}
	return hint.Wrap(errors.Join(errs...), "the next update does not repeat these removals; "+manually)
}

type predecessorKey struct{}

// withPredecessor adds the stored state of a resource that manages the same object as a new one, if a refresh has read one.
func withPredecessor(ctx context.Context, env *Env, req p.CreateRequest) context.Context {
	for _, state := range env.storedFor(req.Urn, req.Properties) {
		return context.WithValue(ctx, predecessorKey{}, state)
	}
	return ctx
}

// storedFor returns the stored states of the resources that manage the same object as a declared one.
func (e *Env) storedFor(urn resource.URN, inputs property.Map) map[resource.URN]property.Map {
	i := identityOf(urn, inputs)
	all := e.stored.with(i)
	maps.DeleteFunc(all, func(_ resource.URN, state property.Map) bool {
		return !overlap(locations(i, state), locations(i, inputs))
	})
	return all
}

// predecessor returns the state from withPredecessor, or the zero value.
func predecessor[S any](ctx context.Context) S {
	state, _ := ctx.Value(predecessorKey{}).(property.Map)
	return decodeLeniently[S](state)
}
