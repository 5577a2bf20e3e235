// Package throttle sets and removes the temporary configs of reassignments and rebuilds: replication throttles (KIP-73)
// and cordons. It preserves the values that belong to someone else.
//
// This package is not part of weir's public API.
package throttle

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// Headroom is the ratio of a sufficient throttle to the traffic that new writes cause. The excess copies the backlog.
const Headroom = 1.5

// AllBrokers is the [Throttle.Broker] of a cluster-wide default.
const AllBrokers = -1

// Cluster is a connection to a running cluster.
type Cluster interface {
	Access() adminapi.Access
	View(context.Context) (cluster.View, error)
}

// Throttle is a config that a run has set to slow down replication or to cordon a broker. It is removed only if
// it still has the same value, so later changes by others are preserved.
type Throttle struct {
	// Topic is the topic that the config applies to. If it is empty, the config applies to Broker, which is -1 for the
	// cluster-wide default.
	Topic  string `json:"topic,omitempty"`
	Broker int32  `json:"broker"`
	Name   string `json:"name"`
	Value  string `json:"value"`
}

func (t Throttle) subject() adminapi.Subject {
	switch {
	case t.Topic != "":
		return adminapi.Topic(t.Topic)
	case t.Broker == AllBrokers:
		return adminapi.AllBrokers()
	}
	return adminapi.OneBroker(t.Broker)
}

func (t Throttle) String() string { return fmt.Sprintf("%s on %s", t.Name, t.subject()) }

// recipient returns the only broker that accepts the config, or AllBrokers.
func (t Throttle) recipient() int32 {
	if t.Topic != "" {
		return AllBrokers
	}
	return t.Broker
}

// Values holds the configs that are set directly on topics and brokers.
type Values map[adminapi.Subject]map[string]string

// Of returns the current value of a throttle. A topic's list of followers has two owners, a rebuild and everyone else,
// and the result is the part of the throttle's owner.
func (v Values) Of(t Throttle) string {
	rest, rebuild := adminapi.SplitReplicas(v[t.subject()][t.Name])
	if t.ofRebuild() {
		return rebuild
	}
	return rest
}

// with returns the whole config after the throttle's part is replaced by value.
func (v Values) with(t Throttle, value string) string {
	rest, rebuild := adminapi.SplitReplicas(v[t.subject()][t.Name])
	if t.ofRebuild() {
		return adminapi.JoinReplicas(rest, value)
	}
	return adminapi.JoinReplicas(value, rebuild)
}

// applied reports whether setting the throttle would change nothing.
func (v Values) applied(t Throttle) bool { return v.with(t, t.Value) == v[t.subject()][t.Name] }

func (t Throttle) ofRebuild() bool { return strings.HasPrefix(t.Value, adminapi.RebuildMarker) }

// maxGroup limits the configs in one request. A KRaft controller accepts 10,000 (QuorumController.MAX_RECORDS_PER_USER_OP).
const maxGroup = 1000

// Groups divides throttles into requests, preserving their order: one for each broker, and as few as possible for the topics
// and the cluster-wide defaults. The adjacent configs of a subject share a request, because Kafka does a read-modify-write
// of the whole config, so one of two concurrent requests would be lost.
func Groups(all []Throttle) (groups [][]Throttle) {
	for _, t := range all {
		i := slices.IndexFunc(groups, func(g []Throttle) bool {
			return g[0].recipient() == t.recipient() && (len(g) < maxGroup || g[len(g)-1].subject() == t.subject())
		})
		if i < 0 {
			groups = append(groups, []Throttle{t})
		} else {
			groups[i] = append(groups[i], t)
		}
	}
	return groups
}
