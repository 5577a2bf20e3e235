package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/connect/lag"
)

// Mirrored topics keep their names, so MirrorMaker cannot recognize a record that returns to its origin, or offsets
// that belong to another source. Each mirror therefore has two topics in its target, whose names end in
// NAME.SOURCE_CLUSTER_ID. The history topic is permanent, like the mirror's offsets, and its last record is a
// [History]. The empty flag topic exists only as long as the mirror.
const (
	historyPrefix = "__weir_mirror."
	flagPrefix    = "__weir_mirror_active."
)

// Marker identifies the two topics of a mirror.
type Marker struct{ Mirror, Source string }

// HistoryTopic returns the name of the permanent topic.
func (m Marker) HistoryTopic() string { return historyPrefix + m.Mirror + "." + m.Source }

// FlagTopic returns the name of the topic that is deleted with the mirror.
func (m Marker) FlagTopic() string { return flagPrefix + m.Mirror + "." + m.Source }

// Active returns the mirrors into the cluster that has the given topics.
func Active(topics []string) []Marker { return markers(flagPrefix, topics) }

func markers(prefix string, topics []string) (all []Marker) {
	for _, topic := range topics {
		if rest, ok := strings.CutPrefix(topic, prefix); ok {
			name, source, _ := strings.Cut(rest, ".")
			all = append(all, Marker{name, source})
		}
	}
	return all
}

// History describes the topics that a mirror copies or has copied.
type History struct {
	// Patterns holds the topic patterns of an active mirror.
	Patterns []string `json:"patterns,omitempty"`
	// Copied lists the topics in which a removed mirror has offsets.
	Copied []string `json:"copied,omitempty"`
}

// Write appends a record to the history topic. The client's producer must return successes.
func (m Marker) Write(client sarama.Client, h History) error {
	text, _ := json.Marshal(h) // lists of strings
	return produce(client, &sarama.ProducerMessage{Topic: m.HistoryTopic(), Key: sarama.StringEncoder(m.Mirror), Value: sarama.ByteEncoder(text)})
}

// produce writes records and waits for their acknowledgement. The client's producer must return successes.
func produce(client sarama.Client, records ...*sarama.ProducerMessage) error {
	if len(records) == 0 {
		return nil
	}
	if err := client.RefreshMetadata(); err != nil {
		return err
	}
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return err
	}
	return errors.Join(producer.SendMessages(records), producer.Close())
}

// readAll calls each for the committed records of a topic with one partition, if it exists.
func readAll(client sarama.Client, topic string, each func(*sarama.Record)) error {
	p := lag.Partition{Topic: topic}
	ranges, err := lag.Ranges(client, func(name string) bool { return name == topic })
	if err != nil {
		return err
	}
	return lag.Read(client, p, ranges[p].Start, ranges[p].End, each)
}

// Read returns the last record of the history topic, or the zero value if the topic is empty.
func (m Marker) Read(client sarama.Client) (h History, err error) {
	p := lag.Partition{Topic: m.HistoryTopic()}
	ranges, err := lag.Ranges(client, func(topic string) bool { return topic == p.Topic })
	if err != nil {
		return h, err
	}
	var last []byte
	if err = lag.Read(client, p, max(0, ranges[p].End-1), ranges[p].End, func(r *sarama.Record) { last = r.Value }); err == nil && last != nil {
		err = json.Unmarshal(last, &h)
	}
	if err != nil {
		return h, fmt.Errorf("read %s: %w", p.Topic, err)
	}
	return h, nil
}
