package mirror

import (
	"context"
	"encoding/base64"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/kafka/data/logcompare"
)

// side holds the selected topics in one of a mirror's clusters.
type side struct {
	client sarama.Client
	topics map[string]topic
	ranges map[lag.Partition]lag.Range
	// others lists the topics that are not selected.
	others []string
	// groups holds the committed offsets of the selected consumer groups. Only the status sets it.
	groups map[string]lag.Positions
	open   func(lag.Partition, maphash.Seed) partitionLog
}

// partitionLog is implemented by [lag.Log].
type partitionLog interface {
	logcompare.Log
	Size(context.Context) (int64, error)
}

// topic describes a topic in one cluster.
type topic struct {
	// id is empty before Kafka 2.8.
	id         string
	partitions int
	// settings is nil if the client may not describe them.
	settings settings
}

// observation is the state of both clusters at one time.
type observation struct {
	connector.Mirror
	source, target side
	registry
	// copied holds the mirror's committed offsets, which were read before everything else.
	copied lag.Positions
	// unread holds the groups that have not read all records, by their offsets. Only the status sets it.
	unread map[position][]string
	now    time.Time
}

// observe inspects the target first, so that the source has every record that the copies have.
func observe(m connector.Mirror, c Clusters) (o observation, err error) {
	o.Mirror, o.now = m, time.Now()
	if o.registry, err = readRegistry(c.Target, m.Name); err != nil {
		return o, err
	}
	if o.target, err = observeSide(c.Target, m.TopicFilter()); err != nil {
		return o, err
	}
	if o.source, err = observeSide(c.Source, m.TopicFilter()); err != nil {
		return o, fmt.Errorf("inspect the source: %w", err)
	}
	return o, nil
}

func observeWithOffsets(ctx context.Context, m connector.Mirror, c Clusters) (observation, error) {
	offsets, err := c.Workers.Offsets(ctx, m.TopicsConnector())
	if err != nil {
		return observation{}, err
	}
	o, err := observe(m, c)
	o.copied = lag.MirrorPositions(offsets)
	return o, err
}

func observeSide(client sarama.Client, selected func(string) bool) (s side, err error) {
	s.client, s.topics = client, map[string]topic{}
	s.open = func(p lag.Partition, seed maphash.Seed) partitionLog { return lag.NewLog(client, p, seed) }
	if s.ranges, err = lag.Ranges(client, selected); err != nil {
		return s, err
	}
	for p := range s.ranges {
		s.topics[p.Topic] = topic{partitions: s.topics[p.Topic].partitions + 1}
	}
	all, err := describeSettings(client, slices.Collect(maps.Keys(s.topics)))
	if err != nil {
		return s, err
	}
	response, err := metadata(client)
	if err != nil {
		return s, err
	}
	for _, found := range response.Topics {
		if t, exists := s.topics[found.Name]; exists {
			if t.settings = all[found.Name]; found.Uuid != (sarama.Uuid{}) {
				t.id = base64.RawURLEncoding.EncodeToString(found.Uuid[:])
			}
			s.topics[found.Name] = t
		} else {
			s.others = append(s.others, found.Name)
		}
	}
	return s, nil
}

// shared reports whether a copy may have records from elsewhere.
func (o observation) shared(name string) bool {
	return o.Merge || o.registry.shared[o.target.topics[name].id]
}
