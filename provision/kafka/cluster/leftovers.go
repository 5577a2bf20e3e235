package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// inspectTimeout keeps an unresponsive broker from delaying the responses of the others.
	inspectTimeout = 5 * time.Second
	// completeTimeout limits the retries of a request that completes or undoes an earlier one. It allows for a controller failover.
	completeTimeout = 30 * time.Second
)

// Machines holds the machines of a cluster's nodes, on which package leftover reads the metadata.
type Machines struct {
	All []remote.Runner

	mu sync.Mutex
	// held has the machines whose brokers have started with [leftover.Hold], by name.
	held map[string]remote.Runner

	once sync.Once
	// beforeCreation has the leftovers from before the client's first topic creation. Reading them for each of a stack's topics
	// would take too long, and the client leaves none that can expire records when it deletes a topic.
	beforeCreation []leftover.Setting
	// hasLog is true if a machine had a metadata log at that time.
	hasLog bool

	listOnce sync.Once
	// onDisk holds the sorted topics that had directories before the client's first topic creation.
	onDisk []string
}

// HadDirectories reports whether a topic is in the result of list, which is called only once for all of a stack's topics.
func (m *Machines) HadDirectories(topic string, list func() []string) bool {
	m.listOnce.Do(func() { m.onDisk = slices.Sorted(slices.Values(list())) })
	_, found := slices.BinarySearch(m.onDisk, topic)
	return found
}

// readOnce returns the machines with beforeCreation and hasLog set.
func (a *Admin) readOnce(ctx context.Context) *Machines {
	m := &a.machines
	m.once.Do(func() {
		found, end, _ := a.FindLeftovers(ctx, m.Sources()) // fails only if ctx is done
		m.beforeCreation, m.hasLog = found, end > 0
	})
	return m
}

// Machines returns the client's machines. Its creator must set All before the first request.
func (a *Admin) Machines() *Machines { return &a.machines }

// Held returns the machines whose brokers wait for leftovers to be cleared.
func (m *Machines) Held() []remote.Runner {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.held))
}

// SetHeld adds a machine to the result of [Machines.Held], or removes it.
func (m *Machines) SetHeld(on remote.Runner, held bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.held == nil {
		m.held = map[string]remote.Runner{}
	}
	if m.held[on.Machine()] = on; !held {
		delete(m.held, on.Machine())
	}
}

// Sources returns all machines, none of which is required.
func (m *Machines) Sources() (all []leftover.Machine) {
	for _, on := range m.All {
		all = append(all, leftover.Machine{On: on})
	}
	return all
}

// FindLeftovers is [leftover.Find] for the settings that this Kafka version knows. It finds none in ZooKeeper mode.
func (a *Admin) FindLeftovers(ctx context.Context, machines []leftover.Machine) (found []leftover.Setting, end int64, err error) {
	if !a.version.Runs(kafka.KRaft) { // a topic resource's client does not know the mode
		return nil, 0, nil
	}
	found, end, err = leftover.Find(ctx, machines)
	known := configdef.Of(a.version.Name)
	return slices.DeleteFunc(found, func(s leftover.Setting) bool { return !known.Defines(configdef.Topic, s.Key) }), end, err
}

// Leftover is a leftover setting of an existing topic, as the running brokers report it.
type Leftover struct {
	leftover.Setting
	// Brokers lists the brokers that apply it, and Without the other brokers that have responded.
	Brokers, Without []int32
	// Overrides holds all the topic's settings on a broker that applies it, or would after a restart.
	Overrides map[string]string
	// Inherited is the topic's intended value, which comes from the brokers' settings.
	Inherited string

	// replaced is true if a broker has another value for the key.
	replaced bool
}

// ErrIncomplete accompanies a result from which the responses of some brokers are missing.
var ErrIncomplete = errors.New("not all brokers have described the topics")

// InspectLeftovers queries the brokers at the given addresses. It omits the settings of deleted topics, and any setting that
// belongs to the current topic. It fails if no broker describes one of the topics, and returns [ErrIncomplete] if only some do.
func (a *Admin) InspectLeftovers(ctx context.Context, brokers map[int32]string, found []leftover.Setting) ([]Leftover, error) {
	all, err := a.inspectLeftovers(ctx, brokers, slices.DeleteFunc(slices.Clone(found), func(s leftover.Setting) bool { return s.Deleted }))
	return slices.DeleteFunc(all, func(l Leftover) bool { return l.replaced || !l.Proven && len(l.Without) == 0 }), err
}

func (a *Admin) inspectLeftovers(ctx context.Context, brokers map[int32]string, found []leftover.Setting) (all []Leftover, _ error) {
	var topics []string
	for _, s := range found {
		topics = append(topics, s.Topic)
	}
	described, err := a.describeOnAll(ctx, brokers, slices.Compact(topics))
	for _, s := range found {
		if len(described[s.Topic]) == 0 {
			return nil, fmt.Errorf("no broker has described topic %s: %w", s.Topic, cmp.Or[error](err, sarama.ErrUnknownTopicOrPartition))
		}
		l := Leftover{Setting: s, Inherited: a.builtInDefault(s)}
		for i, id := range slices.Sorted(maps.Keys(described[s.Topic])) {
			result := described[s.Topic][id]
			if value, has := result.Overrides()[s.Key]; has {
				l.Brokers, l.Overrides, l.replaced = append(l.Brokers, id), result.Overrides(), l.replaced || value != s.Value
			} else if l.Without = append(l.Without, id); l.Overrides == nil {
				l.Overrides = result.Overrides()
				l.Overrides[s.Key] = s.Value
			}
			if value := cmp.Or(inherited(result, s.Key), a.builtInDefault(s)); i == 0 || retainsMore(value, l.Inherited) {
				l.Inherited = value
			}
		}
		all = append(all, l)
	}
	if err != nil {
		return all, fmt.Errorf("%w: %w", ErrIncomplete, err)
	}
	return all, nil
}

// describeOnAll returns the settings of each topic on each broker that has it. The error is for the brokers that did not respond.
func (a *Admin) describeOnAll(ctx context.Context, brokers map[int32]string, topics []string) (map[string]map[int32]adminapi.ConfigResult, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	responses, failed := adminapi.QueryAll(ctx, a.access.Config(ctx), brokers, func(_ int32, b *sarama.Broker) ([]adminapi.ConfigResult, error) {
		return adminapi.TopicSettings(b, topics)
	})
	described, errs := map[string]map[int32]adminapi.ConfigResult{}, slices.Collect(maps.Values(failed))
	for _, topic := range topics {
		described[topic] = map[int32]adminapi.ConfigResult{}
	}
	for id, results := range responses {
		for _, r := range results {
			if r.Err == nil {
				described[r.Subject.Name][id] = r
			} else if !errors.Is(r.Err, sarama.ErrUnknownTopicOrPartition) {
				errs = append(errs, r.Err)
			}
		}
	}
	return described, errors.Join(errs...)
}

// builtInDefault returns Kafka's default for the setting, or the leftover value if there is none.
func (a *Admin) builtInDefault(s leftover.Setting) string {
	if slices.Contains(adminapi.TopicThrottles, s.Key) {
		return ""
	}
	return cmp.Or(configdef.Of(a.version.Name).Defaults(configdef.Topic)[s.Key], s.Value)
}

// inherited returns the value that a broker uses for a topic without the key, or "" if the broker does not report one.
func inherited(r adminapi.ConfigResult, key string) string {
	for _, e := range r.Settings {
		if e.Name != key {
			continue
		} else if e.Source != sarama.SourceTopic {
			return e.Value
		}
		for _, s := range e.Synonyms { // in order of precedence
			if s.Source != sarama.SourceTopic {
				return inTopicUnit(s.ConfigName, s.ConfigValue)
			}
		}
	}
	return ""
}

// inTopicUnit converts the value of a broker setting such as log.retention.hours to milliseconds.
func inTopicUnit(name, value string) string {
	unit := map[string]time.Duration{"hours": time.Hour, "minutes": time.Minute}[name[strings.LastIndexByte(name, '.')+1:]]
	n, err := strconv.ParseInt(value, 10, 32)
	if unit == 0 || err != nil {
		return value
	}
	return strconv.FormatInt(max(n*unit.Milliseconds(), -1), 10)
}

// retainsMore chooses between brokers with different defaults. A negative limit is unlimited.
func retainsMore(value, other string) bool {
	a, err := strconv.ParseInt(value, 10, 64)
	b, otherErr := strconv.ParseInt(other, 10, 64)
	return err == nil && otherErr == nil && uint64(a) > uint64(b)
}

// ClearLeftovers removes leftovers of one topic from all nodes, even if they are down. The controller writes no record
// for a key that it considers unset, so each is first set to the value that the topic inherits anyway.
func (a *Admin) ClearLeftovers(ctx context.Context, topic string, all []Leftover) error {
	values := map[string]string{}
	for _, l := range all {
		values[l.Key] = l.Inherited
	}
	return a.alterTwice(ctx, topic, adminapi.Change{Set: values}, adminapi.Change{Unset: slices.Sorted(maps.Keys(values))})
}

// KeepLeftover makes a leftover the topic's own setting on all nodes. A controller that has the leftover writes no record for the
// same string, so the value is first set with a trailing space, which Kafka ignores.
func (a *Admin) KeepLeftover(ctx context.Context, l Leftover) error {
	return a.alterTwice(ctx, l.Topic, adminapi.Change{Set: map[string]string{l.Key: l.Value + " "}}, adminapi.Change{Set: map[string]string{l.Key: l.Value}})
}

// alterTwice applies two changes. Unless Kafka refuses the first, it applies the second even if the caller is interrupted.
func (a *Admin) alterTwice(ctx context.Context, topic string, first, second adminapi.Change) error {
	if len(first.Set)+len(first.Unset) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	ctx = context.WithoutCancel(ctx)
	err := a.alterTopic(ctx, topic, first)
	if refused, ok := errors.AsType[*adminapi.RefusedError](err); ok && refused.Permanent() {
		return err
	}
	return errors.Join(err, a.completeChange(ctx, topic, second))
}

// completeChange retries a change until it succeeds or the topic is gone, even if the caller is interrupted.
func (a *Admin) completeChange(ctx context.Context, topic string, c adminapi.Change) error {
	return complete(ctx, func(ctx context.Context) error {
		if err := a.alterTopic(ctx, topic, c); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			return err
		}
		return nil
	})
}

func complete(ctx context.Context, request func(context.Context) error) error {
	return rollout.Wait(context.WithoutCancel(ctx), timeout.Scaled(ctx, completeTimeout), request, nil)
}

func (a *Admin) alterTopic(ctx context.Context, topic string, c adminapi.Change) error {
	return a.change(ctx, "updating the configuration of topic "+topic, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return adminapi.AlterViaAnyBroker(client, adminapi.Topic(topic), c)
	})
}
