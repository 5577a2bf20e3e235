package mirror

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
)

// The registry is the compacted topic [connector.RegistryTopic], which the package workerplugin writes. The key
// "copy TOPIC MIRROR" has a [copyEntry], and the key "gap TOPIC MIRROR PARTITION" has a [gap], both as JSON.
const (
	copyKind = "copy"
	gapKind  = "gap"
)

// copyEntry pairs a topic in the source with its copy.
type copyEntry struct {
	// TargetID is empty until the mirror has claimed the topic. SourceID is empty before Kafka 2.8.
	SourceID string `json:"sourceId"`
	TargetID string `json:"targetId"`
	// Problem is the reason why the mirror does not copy the topic.
	Problem string `json:"problem"`
	// Managed is true if the mirror maintains the settings and the partition count of the copy.
	Managed bool `json:"managed"`
	// Passed holds, by partition, an offset in the source below which nothing remains to be copied.
	Passed map[int32]int64 `json:"passed"`
}

// gap is a range of offsets that the source deleted before they were copied. The copy ended at CopyEnd at that time.
type gap struct {
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	CopyEnd int64 `json:"copyEnd"`
}

// registry holds one mirror's entries.
type registry struct {
	copies map[string]copyEntry
	gaps   map[lag.Partition]gap
	// shared holds the ids of the topics that other mirrors have claimed.
	shared map[string]bool
}

func readRegistry(target sarama.Client, mirror string) (registry, error) {
	latest := map[string]string{}
	err := readAll(target, connector.RegistryTopic, func(r *sarama.Record) {
		if latest[string(r.Key)] = string(r.Value); r.Value == nil {
			delete(latest, string(r.Key))
		}
	})
	if err != nil {
		return registry{}, err
	}
	return parseRegistry(latest, mirror)
}

func parseRegistry(latest map[string]string, mirror string) (registry, error) {
	r := registry{map[string]copyEntry{}, map[lag.Partition]gap{}, map[string]bool{}}
	for key, value := range latest {
		var err error
		switch parts := strings.Split(key, " "); {
		case len(parts) == 3 && parts[0] == copyKind:
			var c copyEntry
			if err = json.Unmarshal([]byte(value), &c); parts[2] == mirror {
				r.copies[parts[1]] = c
			} else if c.TargetID != "" {
				r.shared[c.TargetID] = true
			}
		case len(parts) == 4 && parts[0] == gapKind && parts[2] == mirror:
			var g gap
			var id int64
			if id, err = strconv.ParseInt(parts[3], 10, 32); err == nil {
				err = json.Unmarshal([]byte(value), &g)
			}
			r.gaps[lag.Partition{Topic: parts[1], ID: int32(id)}] = g
		}
		if err != nil {
			return r, fmt.Errorf("%s has an invalid record with the key %.300q: %w", connector.RegistryTopic, key, err)
		}
	}
	return r, nil
}

// tombstone returns the record that deletes an entry.
func tombstone(parts ...string) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: connector.RegistryTopic, Key: sarama.StringEncoder(strings.Join(parts, " "))}
}

// gapTombstones returns the records that delete a topic's gaps.
func (r registry) gapTombstones(mirror, topic string) (all []*sarama.ProducerMessage) {
	for p := range r.gaps {
		if p.Topic == topic {
			all = append(all, tombstone(gapKind, topic, mirror, strconv.Itoa(int(p.ID))))
		}
	}
	return all
}

// Release deletes a removed mirror's claims on the topics in which it has no offsets, so that another mirror can
// claim them.
func Release(target sarama.Client, mirror string, copied []string) error {
	r, err := readRegistry(target, mirror)
	if err != nil {
		return err
	}
	var all []*sarama.ProducerMessage
	for topic := range maps.Keys(r.copies) {
		if !slices.Contains(copied, topic) {
			all = append(all, tombstone(copyKind, topic, mirror))
		}
	}
	return produce(target, all...)
}
