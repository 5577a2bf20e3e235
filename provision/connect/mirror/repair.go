package mirror

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/rest"
	"weir/provision/kafka/data/logcompare"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Repair holds the state of one mirrored topic before it is copied again, or before its gaps are accepted.
type Repair struct {
	o     observation
	topic string
}

// NewRepair inspects a topic in both clusters. It returns an error if the mirror does not select it in the source.
func NewRepair(ctx context.Context, m connector.Mirror, c Clusters, topic string) (Repair, error) {
	o, err := observeWithOffsets(ctx, m, c)
	if _, exists := o.source.topics[topic]; err == nil && !exists {
		err = hint.Wrap(fmt.Errorf("mirror %s selects no topic %q in its source", m.Name, topic), "list its topics with `ops mirror status %s`", m.Name)
	}
	return Repair{o, topic}, err
}

// Gaps describes the topic's recorded gaps.
func (r Repair) Gaps() (all []string) {
	for _, p := range slices.SortedFunc(maps.Keys(r.o.gaps), lag.Partition.Compare) {
		if g := r.o.gaps[p]; p.Topic == r.topic {
			all = append(all, fmt.Sprintf("the offsets %d to %d of %s", g.From, g.To-1, p))
		}
	}
	return all
}

// AcceptGaps deletes the record of the topic's gaps.
func (r Repair) AcceptGaps() error {
	return produce(r.o.target.client, r.o.gapTombstones(r.o.Name, r.topic)...)
}

// Offsets returns the number of offsets that the topic has in the source and in this cluster.
func (r Repair) Offsets() (source, target int64) {
	count := func(s side) (n int64) {
		for p, logged := range s.ranges {
			if p.Topic == r.topic {
				n += logged.High - logged.Start
			}
		}
		return n
	}
	return count(r.o.source), count(r.o.target)
}

// CheckRecopy returns an error if the topic in this cluster may have records that the mirror did not write, or has
// consumers.
func (r Repair) CheckRecopy(ctx context.Context) error {
	o := r.o
	if foreign, err := r.hasForeignRecords(ctx); err != nil {
		return err
	} else if foreign {
		return hint.Wrap(fmt.Errorf("topic %s in this cluster may have records that mirror %s did not write, or duplicates", r.topic, o.Name),
			"save what you need, delete the topic with `ops topic delete %s`, and run this command again", r.topic)
	}
	active, _, err := listGroups(o.target.client, func(string) bool { return true })
	var readers []string
	for _, group := range slices.Sorted(maps.Keys(active)) {
		var at lag.Positions
		if active[group] && err == nil {
			at, err = committed(o.target.client, group, o.target.ranges)
		}
		if slices.Contains(at.Topics(), r.topic) {
			readers = append(readers, group)
		}
	}
	if err == nil && len(readers) > 0 {
		return hint.Wrap(fmt.Errorf("topic %s is read in this cluster by %s", r.topic, phrase.JoinTruncated(readers, shownTopics)), "stop these consumers first")
	}
	return err
}

func (r Repair) hasForeignRecords(ctx context.Context) (bool, error) {
	o, entry := r.o, r.o.copies[r.topic]
	if _, records := r.Offsets(); records == 0 {
		return false, nil
	} else if o.shared(r.topic) || entry.TargetID != o.target.topics[r.topic].id {
		return true, nil
	}
	for p := range o.target.ranges {
		if p.Topic == r.topic && entry.SourceID == o.source.topics[r.topic].id {
			if found, err := o.hasOwnRecords(ctx, p); found || err != nil {
				return found, err
			}
		}
	}
	return false, nil
}

// hasOwnRecords reads a whole partition, and reports whether the copy has a record that the source does not have,
// other than ones that are older than the source's log, and keys that the mirror copied before they were deleted.
func (o observation) hasOwnRecords(ctx context.Context, p lag.Partition) (bool, error) {
	c := o.pair(p)
	own, err := o.firstOwnRecord(ctx, p, c)
	if err == nil && own != nil && own.AppendTime { // it may be a copy whose timestamp was overwritten
		c.IgnoreTime = true
		own, err = o.firstOwnRecord(ctx, p, c)
	}
	return own != nil, err
}

func (o observation) firstOwnRecord(ctx context.Context, p lag.Partition, c pair) (*logcompare.Record, error) {
	oldest, err := c.source.First(ctx)
	if err != nil {
		return nil, err
	}
	if truncated := o.copied[p] > o.source.ranges[p].High; c.Compacted && !truncated {
		forward, err := c.compare(ctx)
		if err != nil {
			return nil, err
		}
		c.copied.Log = withoutProducers{c.copied.Log, forward.Copiers}
	}
	reverse := logcompare.Options{Compacted: c.Compacted, IgnoreTime: c.IgnoreTime, Shared: true, Required: c.copied.End}
	if oldest != nil && c.source.Start > 0 {
		reverse.Since = oldest.Time + 1
	}
	result, err := logcompare.Compare(ctx, c.copied, c.source, reverse)
	return result.Missing, err
}

// withoutProducers is a log that omits the records of some producers.
type withoutProducers struct {
	logcompare.Log
	omitted map[int64]bool
}

func (l withoutProducers) Read(ctx context.Context, from, until int64) ([]logcompare.Record, int64, error) {
	records, next, err := l.Log.Read(ctx, from, until)
	return slices.DeleteFunc(records, func(r logcompare.Record) bool { return l.omitted[r.Producer] }), next, err
}

// Forget makes the mirror treat the topic as a new one. Its connectors must be stopped, and the copy must have been
// deleted. The claim is deleted last, so the topic stays blocked if this is interrupted.
func (r Repair) Forget(ctx context.Context, workers *rest.Client) error {
	o := r.o
	translations, err := r.rewindTranslations()
	if err == nil {
		err = produce(o.target.client, translations...)
	}
	if err != nil {
		return err
	}
	offsets, err := workers.Offsets(ctx, o.TopicsConnector())
	if offsets = slices.DeleteFunc(offsets, func(one rest.Offset) bool { return one.Partition["topic"] != r.topic }); err == nil && len(offsets) > 0 {
		err = workers.DeleteOffsets(ctx, o.TopicsConnector(), offsets)
	}
	if err != nil {
		return err
	}
	latest, err := readRegistry(o.target.client, o.Name)
	if err != nil {
		return err
	}
	return produce(o.target.client, append(latest.gapTombstones(o.Name, r.topic), tombstone(copyKind, r.topic, o.Name))...)
}

// rewindTranslations returns records that replace the topic's offset syncs and checkpoints with ones that translate
// every offset to 0. MirrorMaker cannot read tombstones in these topics, but it drops a partition's older offset syncs
// when the source offset decreases.
func (r Repair) rewindTranslations() (all []*sarama.ProducerMessage, _ error) {
	syncs, err := r.keys(r.o.SyncsTopic(), 0)
	if err != nil {
		return nil, err
	}
	for _, key := range syncs { // an OffsetSync has two offsets, and translates later offsets to the second plus 1
		all = append(all, &sarama.ProducerMessage{Topic: r.o.SyncsTopic(), Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(slices.Repeat([]byte{0xff}, 16))})
	}
	checkpoints, err := r.keys(r.o.CheckpointsTopic(), 1)
	for _, key := range checkpoints { // a Checkpoint has a version, two offsets and a string
		all = append(all, &sarama.ProducerMessage{Topic: r.o.CheckpointsTopic(), Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(make([]byte, 2+8+8+2))})
	}
	return all, err
}

// keys returns the distinct keys in one of MirrorMaker's topics that have the topic's name after skip other strings.
func (r Repair) keys(internal string, skip int) ([]string, error) {
	found := map[string]bool{}
	err := readAll(r.o.target.client, internal, func(record *sarama.Record) {
		if stringAt(record.Key, skip) == r.topic {
			found[string(record.Key)] = true
		}
	})
	return slices.Sorted(maps.Keys(found)), err
}

// stringAt returns one of the length-prefixed strings at the start of data, or "" if data is too short.
func stringAt(data []byte, index int) string {
	for len(data) >= 2 {
		end := 2 + int(binary.BigEndian.Uint16(data))
		if end > len(data) {
			break
		} else if index == 0 {
			return string(data[2:end])
		}
		data, index = data[end:], index-1
	}
	return ""
}
