package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
)

// withRemovalWarnings tells the user of the Pulumi CLI whether a removal deletes data. A preview never calls Delete, so the
// warnings come from the checks of the resources that remain.
func withRemovalWarnings(provider p.Provider, env *Env) p.Provider {
	check := provider.Check
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		if err == nil && len(res.Failures) == 0 {
			for _, text := range env.removalWarnings(req) {
				recorder.Warn(ctx, text)
			}
		}
		return res, err
	}
	return provider
}

func (e *Env) removalWarnings(req p.CheckRequest) (all []string) {
	kind, was, now := req.Urn.Type().Name(), textAt(req.State, "name"), req.Inputs.Get("name")
	switch {
	case kind == "Kafka":
		all = e.removedTopics(req)
	case kind == "Topic" && was != "" && now.IsComputed():
		all = []string{"if its name changes, " + e.describeRemoval(was, req.State)}
	case kind == "Topic" && was != "" && was != textAt(req.Inputs, "name"):
		all = []string{e.describeRemoval(was, req.State)}
	}
	if deletesData(req.Inputs) && !deletesData(req.State) && (kind != "Topic" || clusterResourceOf(req.Urn) == "") {
		all = append(all, "deleteData is set, so removing this resource later deletes its data, and that preview may show no warning (docs/pulumi.md#read-a-preview)")
	}
	return all
}

// removedTopics describes the topics that a cluster no longer declares. The brokers' inputs list the names. A refresh adds
// each topic's deleteData, and the removals that a failed update has left pending.
func (e *Env) removedTopics(brokers p.CheckRequest) (all []string) {
	if brokers.Inputs.Get(topicMinISRKey).IsComputed() {
		return nil
	}
	states := map[string]property.Map{}
	if listed := brokers.State.Get(topicMinISRKey); listed.IsMap() {
		for name := range listed.AsMap().All {
			states[name] = property.Map{}
		}
	}
	parents := map[string]bool{clusterResourceOf(brokers.Urn): true}
	for urn := range e.storedFor(brokers.Urn, brokers.Inputs) { // the Cluster resource may have been renamed
		parents[clusterResourceOf(urn)] = true
	}
	for urn, state := range e.stored.ofKind("Topic") {
		name, parent := textAt(state, "name"), clusterResourceOf(urn)
		if _, listed := states[name]; parents[parent] && (listed || parent != "") {
			states[name] = state
		}
	}
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if valueAt(brokers.Inputs, topicMinISRKey, name).IsNull() {
			all = append(all, e.describeRemoval(name, states[name]))
		}
	}
	return all
}

// describeRemoval describes the effect of deleting a topic's resource. state is empty if it is unknown.
func (e *Env) describeRemoval(name string, state property.Map) string {
	if state.Len() == 0 {
		return fmt.Sprintf("removing topic %s deletes all its records if deleteData was set; to check that, run `ops preview`", name)
	}
	if reason := (Topic{e}).retentionReason(decodeLeniently[TopicArgs](state)); reason != "" {
		return fmt.Sprintf("removing topic %s keeps it and its records in the cluster, because %s", name, reason)
	}
	return fmt.Sprintf("removing topic %s deletes it and all its records, unless another resource declares it", name)
}
