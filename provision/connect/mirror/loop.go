package mirror

import (
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// shownTopics limits the topics in a message.
const shownTopics = 5

// Change is a mirror that is about to be created or changed.
type Change struct {
	connector.Mirror
	// Previous is the last applied declaration, or nil for a new mirror.
	Previous *connector.Mirror
	// Copied lists the topics in which its connector has offsets, if that connector exists.
	Copied []string
}

// Checked is a change that passed [Change.Check].
type Checked struct {
	Marker
	Merge bool
	// Topics lists the topics that the mirror newly selects in its source.
	Topics []string
	// Warnings describes the settings that the copies of these topics will not get.
	Warnings []string
}

// CheckWriters returns an error if two of the mirrors would start to copy the same topic.
func CheckWriters(all []Checked) error {
	first := map[string]Checked{}
	for _, c := range all {
		for _, topic := range c.Topics {
			if other, taken := first[topic]; taken && !(c.Merge && other.Merge) {
				return hint.Wrap(fmt.Errorf("the mirrors %s and %s would both write to topic %s", other.Mirror, c.Mirror, topic),
					"select the topic in only one of them, or set merge: true in both (docs/mirrors.md#one-writer-per-topic)")
			}
			first[topic] = c
		}
	}
	return nil
}

// cluster holds the facts about one end of a mirror.
type cluster struct {
	id     string
	topics []string
	// written holds the selected topics that have ever had a record, and filled holds the ones that have one now.
	written, filled map[string]bool
}

// Check returns an error if the mirror could copy records back to the cluster that they came from, or could skip
// records because of old offsets.
func (c Change) Check(source, target sarama.Client) (Checked, error) {
	from, err := inspect(source, c.TopicFilter())
	if err != nil {
		return Checked{}, fmt.Errorf("inspect the source: %w", err)
	}
	to, err := inspect(target, c.TopicFilter())
	if err != nil {
		return Checked{}, err
	}
	checked := Checked{Marker: Marker{c.Name, from.id}, Merge: c.Merge, Topics: c.added(from.topics)}
	if err := c.checkReverse(from, to, func(m Marker) (History, error) { return m.Read(source) }); err != nil {
		return checked, err
	}
	history, err := checked.Read(target)
	if err != nil {
		return checked, err
	}
	c.Copied = append(history.Copied, c.Copied...)
	if err := c.checkOffsets(from, to); err != nil {
		return checked, err
	}
	absent := slices.DeleteFunc(slices.Clone(checked.Topics), func(topic string) bool { return slices.Contains(to.topics, topic) })
	checked.Warnings, err = rejectedSettings(c.Mirror, source, target, absent)
	return checked, err
}

// added returns the topics that the mirror selects, and did not select before.
func (c Change) added(topics []string) []string {
	selected, before := c.TopicFilter(), func(string) bool { return false }
	if c.Previous != nil {
		before = c.Previous.TopicFilter()
	}
	return slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !selected(topic) || before(topic) })
}

func inspect(client sarama.Client, selected func(string) bool) (c cluster, err error) {
	if c.id, err = clusterID(client); err != nil {
		return c, err
	}
	ranges, err := lag.Ranges(client, selected)
	if err != nil {
		return c, err
	}
	c.written, c.filled = map[string]bool{}, map[string]bool{}
	for p, r := range ranges {
		c.written[p.Topic], c.filled[p.Topic] = c.written[p.Topic] || r.End > 0, c.filled[p.Topic] || r.End > r.Start
	}
	c.topics, err = client.Topics()
	slices.Sort(c.topics)
	return c, err
}

// checkReverse compares patterns instead of topics, because a topic that is created later would loop as well.
func (c Change) checkReverse(from, to cluster, read func(Marker) (History, error)) error {
	if from.id == to.id {
		return hint.Wrap(errors.New("the source is this cluster, so the mirror would form a loop"), "set from.bootstrap to the brokers of another cluster")
	}
	for _, reverse := range Active(from.topics) {
		if reverse.Source != to.id {
			continue
		}
		h, err := read(reverse)
		if err != nil || len(h.Patterns) == 0 {
			return hint.Wrap(errors.Join(fmt.Errorf("the source has the mirror %s from this cluster, and its topics are unknown, so this mirror could form a loop", reverse.Mirror), err),
				"remove that mirror first, or let this mirror's user read %s in the source (docs/mirrors.md#loops)", reverse.HistoryTopic())
		}
		if connector.MayOverlap(c.Topics, h.Patterns) {
			return hint.Wrap(fmt.Errorf("the source has the mirror %s from this cluster for %s, so this mirror would form a loop", reverse.Mirror, phrase.JoinTruncated(h.Patterns, shownTopics)),
				"remove that mirror first, or give the patterns of the two directions different prefixes (docs/mirrors.md#loops)")
		}
	}
	return nil
}

func (c Change) checkOffsets(from, to cluster) error {
	const rename = "give the mirror a new name, so that it starts from the beginning"
	for _, old := range markers(historyPrefix, to.topics) {
		if old.Mirror == c.Name && old.Source != from.id {
			return hint.Wrap(fmt.Errorf("a mirror with this name has offsets in the cluster %s, so it would skip records of the cluster %s", old.Source, from.id), rename)
		}
	}
	var deleted, filled []string
	for _, topic := range c.added(from.topics) {
		switch copied := slices.Contains(c.Copied, topic); {
		case copied && !to.written[topic]:
			deleted = append(deleted, topic)
		case !copied && to.filled[topic] && !c.Merge: // reveals a loop through any number of clusters and tools
			filled = append(filled, topic)
		}
	}
	if len(deleted) > 0 {
		return hint.Wrap(fmt.Errorf("a mirror with this name has offsets in %s, but the copies were deleted, so it would skip records", phrase.JoinTruncated(deleted, shownTopics)), rename)
	}
	if len(filled) > 0 {
		return hint.Wrap(fmt.Errorf("this cluster already has records in %s, so the mirror could form a loop or duplicate them", phrase.JoinTruncated(filled, shownTopics)),
			"select other topics, or set merge: true if the source's records never came from this cluster (docs/mirrors.md#loops)")
	}
	return nil
}
