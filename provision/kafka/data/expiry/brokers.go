package expiry

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/configdef"
)

// BrokerChange changes the settings of brokers, which topics inherit unless they override them.
type BrokerChange struct {
	// Brokers lists the IDs of the brokers that change.
	Brokers []int32
	// Edit turns a copy of a broker's current settings into those after the change.
	Edit func(id int32, s *cluster.SettingSources)
	// Applied holds each broker's server.properties as the user last declared it. A setting counts as written if the file's
	// value changes. Applied is nil for a command, whose changes are all written.
	Applied map[int32]map[string]string
	// Strict requires consent for written changes too.
	Strict bool
	// Planned, if not nil, receives the new defaults.
	Planned *Planned
}

// Predict returns an expiry for each topic that has records that the change makes deletable. A broker that does not respond
// is assumed to have its applied settings, so that a stopped cluster can be started; see [BrokerChange.PredictOn].
func (c BrokerChange) Predict(ctx context.Context, admin *cluster.Admin) []Expiry {
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v, err := admin.View(limited)
	running, changes := admin.AllSettingSources(limited, v, BrokerSettings()), map[int32]transition{}
	for _, id := range c.Brokers {
		if _, responded := running[id]; responded || c.Applied == nil {
			changes[id] = c.transition(id, sourcesOrPeer(running, id))
		} else if file, existed := c.Applied[id]; existed {
			changes[id] = c.transition(id, cluster.SettingSources{File: file})
		}
	}
	c.Planned.store(v, changes)
	maps.DeleteFunc(changes, func(_ int32, t transition) bool { return !t.mayCut() })
	if len(changes) == 0 {
		return nil
	}
	var all []Expiry
	if err == nil {
		all, err = c.measure(ctx, admin, v, changes)
	}
	if err != nil {
		return c.unknown(changes)
	}
	return all
}

// PredictOn is like Predict for one broker, which must respond. Call it just before the broker is reconfigured. It includes the
// other brokers if that also changes a cluster-wide setting.
func (c BrokerChange) PredictOn(ctx context.Context, admin *cluster.Admin, id int32) ([]Expiry, error) {
	now, err := admin.SettingSources(ctx, id, BrokerSettings())
	changes, affectsAll := map[int32]transition{id: c.transition(id, now)}, !maps.Equal(now.ClusterWide, c.after(id, now).ClusterWide)
	if err != nil || !affectsAll && !changes[id].mayCut() {
		return nil, err
	}
	v, err := admin.View(ctx)
	if err != nil {
		return nil, err
	}
	if affectsAll {
		running := admin.AllSettingSources(ctx, v, BrokerSettings())
		running[id] = now
		for _, other := range c.Brokers {
			changes[other] = c.transition(other, sourcesOrPeer(running, other))
		}
	}
	return c.measure(ctx, admin, v, changes)
}

func (c BrokerChange) after(id int32, now cluster.SettingSources) cluster.SettingSources {
	next := cluster.SettingSources{PerBroker: map[string]string{}, ClusterWide: map[string]string{}, File: maps.Clone(now.File)}
	maps.Copy(next.PerBroker, now.PerBroker)
	maps.Copy(next.ClusterWide, now.ClusterWide)
	c.Edit(id, &next)
	return next
}

func (c BrokerChange) transition(id int32, now cluster.SettingSources) transition {
	next := c.after(id, now)
	t := transition{from: defaultsOf(now), to: defaultsOf(next)}
	if file, existed := c.Applied[id]; existed {
		t.written = edited(defaultsOf(cluster.SettingSources{File: file}), defaultsOf(cluster.SettingSources{File: next.File}))
	} else if c.Applied == nil {
		t.written = edited(t.from, t.to)
	}
	return t
}

func (c BrokerChange) measure(ctx context.Context, admin *cluster.Admin, v cluster.View, changes map[int32]transition) ([]Expiry, error) {
	partitions := map[string][]cluster.Partition{}
	for _, p := range v.Partitions {
		partitions[p.Topic] = append(partitions[p.Topic], p)
	}
	topics, err := admin.Topics(ctx, slices.Sorted(maps.Keys(partitions))...)
	if err != nil && (!errors.Is(err, kafka.ErrNoTopic) || len(topics) == 0) { // a topic may have been deleted since the view
		return nil, err
	}
	var all []affected
	for _, t := range topics {
		if t.Partitions > 0 {
			all = append(all, affectedBy(t, partitions[t.Name], func(id int32) transition {
				return transition{changes[id].from.with(t.Config), changes[id].to.with(t.Config), changes[id].written}
			}))
		}
	}
	return inherited(measure(ctx, admin, v, c.Strict, all...)...), nil
}

// unknown returns the expiry of a cluster whose topics cannot be listed.
func (c BrokerChange) unknown(changes map[int32]transition) []Expiry {
	a, unwritten := affected{name: AllTopics, changes: map[string]Setting{}}, false
	for _, id := range slices.Sorted(maps.Keys(changes)) {
		t := changes[id]
		a.record(t)
		unwritten = unwritten || t.unwritten().mayCut()
	}
	return inherited(Expiry{Topic: AllTopics, Unknown: "the cluster did not list its topics", Settings: a.settings(), Unwritten: unwritten, NeedsConsent: unwritten || c.Strict})
}

// inherited gives the settings the names that they have on a broker.
func inherited(all ...Expiry) []Expiry {
	for i, e := range all {
		all[i].Inherited = true
		for j, s := range e.Settings {
			d, _ := configdef.DeletionOf(s.Name)
			e.Settings[j].Name = d.OnBroker[0] // only such a setting can change on a broker
		}
	}
	return all
}

// Planned holds the brokers' new defaults during a preview, in which the cluster still reports the old ones. It is safe for
// concurrent use.
type Planned struct{ byBroker sync.Map }

type plannedBroker struct {
	clusterID string
	id        int32
}

func (p *Planned) store(v cluster.View, changes map[int32]transition) {
	if p == nil {
		return
	}
	for id, t := range changes {
		p.byBroker.Store(plannedBroker{v.ClusterID, id}, t.to)
	}
}

func (p *Planned) defaults(v cluster.View, id int32, current limits) limits {
	if p != nil {
		if planned, ok := p.byBroker.Load(plannedBroker{v.ClusterID, id}); ok {
			return planned.(limits)
		}
	}
	return current
}
