package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/message/hint"
)

func (k *Kafka) handOver(ctx context.Context, h update.Handover) (string, error) {
	if slices.ContainsFunc(h.Successors, func(c update.Claim) bool { return c.AwaitsCreation }) {
		return "", nil
	}
	return "", k.env.removeSkipped(ctx, h)
}

// removeSkipped removes the undeclared topics, users and ACLs of brokers that are handed over. Their resources have the option
// deletedWith, so the engine has dropped them without calling Delete. Only a refresh reveals them to the provider, and only
// the URN of a Cluster resource's child shows that it has that option.
func (e *Env) removeSkipped(ctx context.Context, brokers update.Handover) error {
	const manually = "find them with `ops topic list`, `ops user list` and `ops acl list`"
	parent := update.ScopeOf(brokers.Urn)
	if _, refreshed := e.update.Stored.OfKind(kafkaKind)[brokers.Urn]; parent == "" || !refreshed {
		recorder.Warn(ctx, "if this update also removes topics, users or ACLs, they stay in Kafka\n"+hint.Line(manually))
		return nil
	}
	var errs []error
	for _, kind := range []update.Kind{userKind, topicKind} {
		for urn, state := range e.update.Stored.OfKind(kind) {
			if update.ScopeOf(urn) != parent {
				continue
			}
			req := p.DeleteRequest{ID: adapter.TextAt(state, "name"), Urn: urn, Properties: state}
			successors, unchecked, err := e.update.Successors(ctx, req)
			switch {
			case err != nil, len(unchecked) > 0:
			case len(successors) == 0:
				err = brokers.Delete(ctx, req)
			default:
				_, err = e.kinds[kind].rules.HandOver(ctx, update.Handover{DeleteRequest: req, Successors: successors})
			}
			errs = append(errs, err)
		}
	}
	return hint.Wrap(errors.Join(errs...), "the next update does not repeat these removals; "+manually)
}

func (k *Kafka) removalWarnings(ctx context.Context, req p.CheckRequest) []string {
	return append(k.env.removedTopics(ctx, req), deleteDataWarning(ctx, req)...)
}

// removedTopics describes the topics that a cluster no longer declares. The brokers' inputs list the names. A refresh adds
// each topic's deleteData, and the removals that a failed update has left pending.
func (e *Env) removedTopics(ctx context.Context, brokers p.CheckRequest) (all []string) {
	if brokers.Inputs.Get(topicMinISRKey).IsComputed() {
		return nil
	}
	states := map[string]property.Map{}
	if listed := brokers.State.Get(topicMinISRKey); listed.IsMap() {
		for name := range listed.AsMap().All {
			states[name] = property.Map{}
		}
	}
	parents := map[string]bool{update.ScopeOf(brokers.Urn): true}
	for urn := range e.update.Stored.Like(brokers.Urn, brokers.Inputs) { // the Cluster resource may have been renamed
		parents[update.ScopeOf(urn)] = true
	}
	for urn, state := range e.update.Stored.OfKind(topicKind) {
		name, parent := adapter.TextAt(state, "name"), update.ScopeOf(urn)
		if _, listed := states[name]; parents[parent] && (listed || parent != "") {
			states[name] = state
		}
	}
	for _, name := range slices.Sorted(maps.Keys(states)) {
		switch {
		case !adapter.ValueAt(brokers.Inputs, topicMinISRKey, name).IsNull():
		case states[name].Len() > 0:
			all = append(all, Topic{e}.describeRemoval(ctx, states[name]))
		default:
			all = append(all, e.describeUnreadTopic(ctx, brokers, name))
		}
	}
	return all
}

// describeUnreadTopic describes the removal of a topic that this process has not refreshed.
func (e *Env) describeUnreadTopic(ctx context.Context, brokers p.CheckRequest, name string) string {
	records := func() string { return e.records(ctx, name, new(adapter.Decode[KafkaArgs](brokers.State)).admin) }
	stored := e.update.Inherited(update.Identity{Kind: topicKind, Name: name})
	stored = slices.DeleteFunc(stored, func(c update.Claim) bool { return update.ScopeOf(c.URN) != update.ScopeOf(brokers.Urn) })
	if len(stored) == 1 {
		if o, err := update.DetailOf[ownership](stored[0]); err == nil {
			return Topic{e}.removalText(TopicState{TopicArgs: TopicArgs{Name: name, DeleteData: &o.DeleteData}, Adopted: &o.Adopted}, records)
		}
	}
	return fmt.Sprintf("removing topic %s deletes all its records if deleteData was set; it has %s, so check that with `ops preview`\n%s", name, records(), hint.Line(safeMove))
}
