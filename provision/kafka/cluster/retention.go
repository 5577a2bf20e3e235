package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/parallel"
)

// SettingSources holds a broker's settings by their source, in order of precedence. It omits Kafka's defaults.
type SettingSources struct {
	// PerBroker and ClusterWide hold the dynamic settings, and File holds the settings that the broker read at startup.
	PerBroker, ClusterWide, File map[string]string
}

func settingSources(b *sarama.Broker, id int32, names []string) (SettingSources, error) {
	s := SettingSources{map[string]string{}, map[string]string{}, map[string]string{}}
	bySource := map[sarama.ConfigSource]map[string]string{
		sarama.SourceDynamicBroker: s.PerBroker, sarama.SourceDynamicDefaultBroker: s.ClusterWide, sarama.SourceStaticBroker: s.File,
	}
	entries, err := broker.SettingsOf(b, broker.OneBroker(id), names...)
	for _, e := range entries {
		for _, synonym := range e.Synonyms {
			if settings, ok := bySource[synonym.Source]; ok {
				settings[synonym.ConfigName] = synonym.ConfigValue
			}
		}
	}
	return s, err
}

// SettingSources returns the sources of the named settings on a running broker.
func (a *Admin) SettingSources(ctx context.Context, id int32, names []string) (SettingSources, error) {
	var found SettingSources
	err := a.do(ctx, "describing the configuration of "+broker.OneBroker(id).String(), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		b, err := find(client, id)
		if err == nil {
			found, err = settingSources(b, id, names)
		}
		return err
	})
	if err != nil { // do not return found, which a late response may still write to
		return SettingSources{}, err
	}
	return found, nil
}

// AllSettingSources is like [Admin.SettingSources] for the registered brokers. It omits a broker that does not respond.
func (a *Admin) AllSettingSources(ctx context.Context, v View, names []string) map[int32]SettingSources {
	all := map[int32]SettingSources{}
	if a.registry != nil {
		return all
	}
	for _, found := range parallel.Map(slices.Collect(maps.Keys(v.Brokers)), func(id int32) map[int32]SettingSources {
		s, err := broker.WithConn(ctx, a.access.Config(ctx), v.Brokers[id], func(b *sarama.Broker) (SettingSources, error) { return settingSources(b, id, names) })
		if err != nil {
			return nil
		}
		return map[int32]SettingSources{id: s}
	}) {
		maps.Copy(all, found)
	}
	return all
}

// LeaderOffsets returns the first offset of each partition whose timestamp is at least when, or -1 if all records are older.
// when is in Unix milliseconds, or is sarama.OffsetOldest or OffsetNewest. It omits a partition whose leader does not report one.
func (a *Admin) LeaderOffsets(ctx context.Context, v View, partitions []Partition, when int64) map[string]int64 {
	return fromLeaders(v, partitions, func(address string, led []Partition) map[string]int64 {
		found, _ := broker.WithConn(ctx, a.access.Config(ctx), address, func(b *sarama.Broker) (map[string]int64, error) { return a.offsets(b, led, when) })
		return found
	})
}
