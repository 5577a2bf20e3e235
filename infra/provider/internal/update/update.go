// Package update holds the state of one run of the engine: the resources that the provider has seen, the objects that they claim,
// and the work that they share. It knows no resource type; each type describes itself with [Rules].
package update

import (
	"context"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/siblings"
	"weir/provision/kafka/data/expiry"
)

// Kind is the last part of a resource type's token.
type Kind string

// KindOf returns a resource's kind.
func KindOf(urn resource.URN) Kind { return Kind(urn.Type().Name()) }

// Rules states which object a resource manages, and how the rest of an update affects it.
type Rules struct {
	// Identity lists the inputs that name the object, regardless of the resource's URN.
	Identity []string
	// Locations returns the places of the object. Resources with one identity and a common location manage the same object.
	// It is nil for a phase of the update, which has no object to remove or hand over.
	Locations func(property.Map) []string
	// ClusterID is set for an object in Kafka's metadata, to which different locations can lead. A deletion only calls it if
	// ComparesClusters is true for the deleted resource.
	ClusterID        func(context.Context, property.Map) (string, error)
	ComparesClusters func(state property.Map) bool
	// Recreated is true if deleteBeforeReplace really removes the object. Otherwise the replacement adopts it, to avoid an outage
	// or a loss of data.
	Recreated bool
	// Detail, if set, returns the value of [Claim.Detail].
	Detail func(property.Map) any
	// HandOver, if set, runs instead of a deletion while the program still declares the object. It describes the remaining object, or returns "".
	HandOver func(context.Context, Handover) (kept string, err error)
	// Checked, if set, runs after a successful check, with the checked inputs.
	Checked func(context.Context, p.CheckRequest)
	// Diff, if set, decides whether a declared resource changes. compare diffs its inputs.
	Diff func(ctx context.Context, req p.DiffRequest, compare Diff) (p.DiffResponse, error)
}

// Diff is a provider's handler for diffs.
type Diff = func(context.Context, p.DiffRequest) (p.DiffResponse, error)

// State is the state of an update in one provider process. It is safe for concurrent use.
type State struct {
	// Declared holds the inputs that the engine has checked, Stored the states that it has refreshed or handed over, and Latest the
	// outputs of the declared resources.
	Declared, Stored, Latest Resources
	// Constructed holds the identities of the Cluster resources' children. The engine checks only those within --target.
	Constructed Resources
	// Clusters maps the names of the clusters to the names of their Cluster resources.
	Clusters sync.Map

	Moves         MoveQueue
	NewPartitions PartitionLimit
	// Retention holds the brokers' defaults after a previewed change.
	Retention expiry.Planned
	// ConnectorLocks has a mutex for the connectors of each cluster.
	ConnectorLocks Map[string, *sync.Mutex]
	// WorkerLogins has the settings of the Connect workers' login for each cluster in which this update changes their names.
	WorkerLogins Map[string, string]
	// Counting is held while a topic's records are counted, because each count opens connections to the leaders.
	Counting sync.Mutex
	// BrokersExplained limits the explanation of a diff in the brokers' addresses to one message.
	BrokersExplained sync.Once

	rules rulesByKind
	// awaitsCreation has an entry for each checked resource.
	awaitsCreation Map[resource.URN, bool]
	// changed has the scopes with a created or updated resource, and postponed the work that follows a scope's deletions.
	changed   Map[string, bool]
	postponed Map[string, *Postponed]
	// inherited is written only by Join.
	inherited map[Identity][]Claim
	// siblings is nil if this process serves all of the engine's providers.
	siblings *siblings.Member[query, []Claim]
}

// New returns the state of an update that has not started.
func New(rules map[Kind]Rules) *State {
	s := &State{rules: rules}
	for _, r := range []*Resources{&s.Declared, &s.Stored, &s.Latest, &s.Constructed} {
		r.rules = rules
	}
	return s
}

// Map is a typed [sync.Map].
type Map[K comparable, V any] struct{ entries sync.Map }

// Store sets the value of a key.
func (m *Map[K, V]) Store(key K, value V) { m.entries.Store(key, value) }

// Load returns the value of a key, or the zero value.
func (m *Map[K, V]) Load(key K) (value V, found bool) {
	stored, _ := m.entries.Load(key)
	value, found = stored.(V)
	return value, found
}

// LoadOrStore returns the value of a key, which it first sets if it is missing.
func (m *Map[K, V]) LoadOrStore(key K, value V) V {
	stored, _ := m.entries.LoadOrStore(key, value)
	return stored.(V)
}

// Values iterates over the values in no particular order.
func (m *Map[K, V]) Values(yield func(V) bool) {
	m.entries.Range(func(_, value any) bool { return yield(value.(V)) })
}
