package cluster

import (
	"context"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/internal/leftover"
)

// SettingSources holds a broker's settings by their source, in order of precedence. It omits Kafka's defaults, and the
// values of [leftover.Hold], whose end is not a change of retention.
type SettingSources struct {
	// PerBroker and ClusterWide hold the dynamic settings, and File holds the settings that the broker read at startup.
	PerBroker, ClusterWide, File map[string]string
}

func settingSources(b *sarama.Broker, of adminapi.Subject, names []string) (SettingSources, error) {
	s := SettingSources{map[string]string{}, map[string]string{}, map[string]string{}}
	bySource := map[sarama.ConfigSource]map[string]string{
		sarama.SourceDynamicBroker: s.PerBroker, sarama.SourceDynamicDefaultBroker: s.ClusterWide, sarama.SourceStaticBroker: s.File,
	}
	entries, err := adminapi.SettingsOf(b, of, names...)
	for _, e := range entries {
		for _, synonym := range e.Synonyms {
			if settings, ok := bySource[synonym.Source]; ok && !leftover.IsHold(synonym.ConfigName, synonym.ConfigValue) {
				settings[synonym.ConfigName] = synonym.ConfigValue
			}
		}
	}
	return s, err
}

// SettingSources returns the sources of the named settings on a running broker.
func (a *Admin) SettingSources(ctx context.Context, id int32, names []string) (SettingSources, error) {
	return query(ctx, a, "describing the configuration of "+adminapi.OneBroker(id).String(), func(client sarama.Client, _ sarama.ClusterAdmin) (SettingSources, error) {
		b, err := find(client, id)
		if err != nil {
			return SettingSources{}, err
		}
		return settingSources(b, adminapi.OneBroker(id), names)
	})
}

// AllSettingSources is like [Admin.SettingSources] for the registered brokers. It omits a broker that does not respond.
func (a *Admin) AllSettingSources(ctx context.Context, v View, names []string) map[int32]SettingSources {
	if a.registry != nil {
		return map[int32]SettingSources{}
	}
	all, _ := adminapi.QueryAll(ctx, a.access.Config(ctx), v.Brokers, func(id int32, b *sarama.Broker) (SettingSources, error) {
		sources, err := settingSources(b, adminapi.OneBroker(id), names)
		if a.tolerates(err) && len(v.Partitions) > 0 { // the synonyms of a topic's settings include the broker settings that it inherits
			return settingSources(b, adminapi.Topic(v.Partitions[0].Topic), nil)
		}
		return sources, err
	})
	return all
}

// LeaderOffsets returns the first offset of each partition whose timestamp is at least when, or -1 if all records are older.
// when is in Unix milliseconds, or is sarama.OffsetOldest or OffsetNewest. It omits a partition whose leader does not report one.
func (a *Admin) LeaderOffsets(ctx context.Context, v View, partitions []Partition, when int64) map[string]int64 {
	return fromLeaders(v, partitions, func(address string, led []Partition) map[string]int64 {
		found, _ := adminapi.WithConn(ctx, a.access.Config(ctx), address, func(b *sarama.Broker) (map[string]int64, error) { return a.offsets(b, led, when) })
		return found
	})
}
