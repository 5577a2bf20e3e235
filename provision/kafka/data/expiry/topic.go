package expiry

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/configdef"
)

// TopicChange replaces the overrides of an existing topic.
type TopicChange struct {
	// Current is the topic in the cluster, and Config holds all its overrides after the change.
	Current kafka.Topic
	Config  map[string]string
	// Applied is the topic as the user last declared it, or nil for its first declaration. A setting counts as written if it
	// differs between Applied and Config.
	Applied *kafka.Topic
	// Strict requires consent for written changes too.
	Strict bool
	// Adopted requires consent even if no record is due yet, because the records may belong to another stack.
	Adopted bool
	// Planned, if not nil, holds the changes of the brokers that precede this one in a preview.
	Planned *Planned
}

// OfTopic predicts the effect of a command that gives a topic exactly these overrides.
func OfTopic(ctx context.Context, admin *cluster.Admin, current kafka.Topic, config map[string]string, strict bool) ([]Expiry, error) {
	return TopicChange{Current: current, Config: config, Applied: &current, Strict: strict}.Predict(ctx, admin)
}

// Predict returns one expiry if the change lowers a limit of a topic with records, or makes records deletable in another way.
// It sends no request unless one of [configdef.Deletions] changes.
func (c TopicChange) Predict(ctx context.Context, admin *cluster.Admin) ([]Expiry, error) {
	if len(edited(c.Current.Config, c.Config)) == 0 {
		return nil, nil
	}
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v, err := admin.TopicView(limited, c.Current.Name)
	if err != nil {
		return nil, fmt.Errorf("cannot check whether records of topic %s would expire: %w", c.Current.Name, err)
	}
	brokers := admin.AllSettingSources(limited, v, BrokerSettings())
	if len(brokers) == 0 && admin.Version().Features.Has(kafka.AdminProtocol) {
		return nil, fmt.Errorf("cannot check whether records of topic %s would expire: no broker reported its settings", c.Current.Name)
	}
	written := c.written()
	a := affectedBy(c.Current, v.Partitions, func(id int32) transition {
		defaults := defaultsOf(sourcesOrPeer(brokers, id))
		return transition{defaults.with(c.Current.Config), c.Planned.defaults(v, id, defaults).with(c.Config), written}
	})
	a.lasting = a.lasting || c.Applied == nil && c.omits(a.changes)
	a.adopted = c.Adopted
	return measure(ctx, admin, v, c.Strict, a), ctx.Err()
}

// sourcesOrPeer assumes that a broker which did not respond has the settings of one that did.
func sourcesOrPeer(brokers map[int32]cluster.SettingSources, id int32) cluster.SettingSources {
	if _, responded := brokers[id]; !responded && len(brokers) > 0 {
		id = slices.Min(slices.Collect(maps.Keys(brokers)))
	}
	return brokers[id]
}

// written returns the settings that the user has changed, and those whose overrides stay as they are.
func (c TopicChange) written() map[string]bool {
	var written map[string]bool
	if c.Applied != nil {
		written = edited(c.Applied.Config, c.Config)
	} else {
		// A restore protects old records with -1, and the declaration may be older than the restore: a refresh forgets a deleted topic.
		written = edited(nil, c.Config)
		maps.DeleteFunc(written, func(key string, _ bool) bool { return c.Current.Config[key] == "-1" })
	}
	changed := edited(c.Current.Config, c.Config)
	for _, s := range settings {
		written[s.Name] = written[s.Name] || !changed[s.Name]
	}
	return written
}

// omits reports whether one of the changes removes the override of a limit.
func (c TopicChange) omits(changes map[string]Setting) bool {
	for key := range changes {
		s, _ := configdef.DeletionOf(key)
		if _, declared := c.Config[key]; !declared && c.Current.Config[key] != "" && s.Effect == configdef.Bounds {
			return true
		}
	}
	return false
}

// edited returns the covered settings that were added, changed or removed.
func edited(before, after map[string]string) map[string]bool {
	before, keys := kafka.AsWritten(after, before), map[string]bool{}
	for _, s := range settings {
		was, had := before[s.Name]
		if now, has := after[s.Name]; was != now || had != has {
			keys[s.Name] = true
		}
	}
	return keys
}
