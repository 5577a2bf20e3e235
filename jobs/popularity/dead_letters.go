package popularity

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/popularity/store"
)

const (
	// maxSend is the maximum number of dead letters per send, and maxSendBytes the maximum total size of their
	// values, which are held in memory.
	maxSend      = 500
	maxSendBytes = 32 << 20
	// maxClockSkew is the tolerated clock difference between hosts. The host on which an earlier run stored a
	// dead letter may have been ahead of the host that timestamped it in the topic.
	maxClockSkew = 10 * time.Minute
	// searchTimeout limits the scan for dead letters that were already delivered. The scan covers every record
	// written since the oldest pending dead letter.
	searchTimeout = 10 * time.Minute
)

// sendLimit returns the number of dead letters for the next send. If the outbox exceeds maxSendBytes, the limit
// assumes that every dead letter has the maximum size.
func sendLimit(waitingBytes int64) int {
	if waitingBytes > maxSendBytes {
		return maxSendBytes / store.MaxLetterBytes
	}
	return maxSend
}

// drainOutbox sends all dead letters in the outbox and removes the acknowledged ones.
//
// After an error, or in a newly acquired partition, some dead letters may have been written without being
// acknowledged. The dead-letter topic is searched for them first, so that each is delivered exactly once. The
// one exception is a request from a killed process that is still in flight during the search; the duplicate
// then has the same key.
func (o *publisher) drainOutbox(ctx context.Context, l *Ledger) error {
	for {
		limit := sendLimit(l.waitingBytes.Load())
		letters, err := l.store.Outbox(ctx, limit)
		if err != nil || len(letters) == 0 {
			return err
		}
		missing, err := o.missing(ctx, letters)
		if err != nil {
			return fmt.Errorf("scan %s for dead letters that were already delivered: %w", o.deadLetterTopic, err)
		}
		messages := make([]*sarama.ProducerMessage, 0, len(missing))
		for _, letter := range missing {
			messages = append(messages, o.deadLetterMessage(letter))
		}
		if err := firstError(o.producer.SendMessages(messages)); err != nil {
			o.resetVerified()
			return fmt.Errorf("produce to %s: %w", o.deadLetterTopic, err)
		}
		if err := l.Delivered(ctx, letters); err != nil {
			o.resetVerified()
			return err
		}
		if len(letters) < limit { // the last batch, so anything a previous owner may have sent has been checked
			o.markVerified(letters)
		}
	}
}

// resetVerified records that pending dead letters of any partition may already have been delivered.
func (o *publisher) resetVerified() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.verified)
}

// forget is like resetVerified for one partition, whose dead letters another owner may send.
func (o *publisher) forget(partition int32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.verified, partition)
}

// markVerified records that future outbox entries for the partitions of these dead letters have never been
// sent, so they need no duplicate check.
func (o *publisher) markVerified(letters []store.DeadLetter) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, d := range letters {
		o.verified[d.Partition] = true
	}
}

// unverified returns the dead letters that may already have been delivered.
func (o *publisher) unverified(letters []store.DeadLetter) []store.DeadLetter {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(letters), func(d store.DeadLetter) bool { return o.verified[d.Partition] })
}

// deadLetterKey returns the key of a dead letter: the partition and offset of the original record.
func deadLetterKey(partition int32, offset int64) string {
	return fmt.Sprintf("%d/%d", partition, offset)
}

const (
	topicHeader     = "weir-topic"
	timestampHeader = "weir-timestamp"
)

// letterID identifies a dead letter. The key is not enough, because a truncated log reuses offsets.
type letterID struct{ key, timestamp string }

func (o *publisher) idOf(d store.DeadLetter) letterID {
	id := letterID{key: deadLetterKey(d.Partition, d.Offset)}
	if !o.legacy {
		id.timestamp = strconv.FormatInt(d.Time, 10)
	}
	return id
}

// deadLetterMessage converts a dead letter to a producer message.
func (o *publisher) deadLetterMessage(d store.DeadLetter) *sarama.ProducerMessage {
	header := func(key, value string) sarama.RecordHeader {
		return sarama.RecordHeader{Key: []byte(key), Value: []byte(value)}
	}
	m := &sarama.ProducerMessage{
		Topic: o.deadLetterTopic,
		Key:   sarama.StringEncoder(deadLetterKey(d.Partition, d.Offset)),
		// The value must not be nil, which would be a tombstone in a compacted topic.
		Value: sarama.ByteEncoder(append([]byte{}, d.Value...)),
		Headers: []sarama.RecordHeader{
			header("weir-reason", string(d.Reason)),
			header(topicHeader, o.inputTopic),
			header("weir-partition", strconv.Itoa(int(d.Partition))),
			header("weir-offset", strconv.FormatInt(d.Offset, 10)),
			header(timestampHeader, strconv.FormatInt(d.Time, 10)),
		},
	}
	if d.Size > len(d.Value) {
		m.Headers = append(m.Headers, header("weir-cut-from-bytes", strconv.Itoa(d.Size)))
	}
	if o.legacy {
		m.Value, m.Headers = sarama.ByteEncoder(envelope(m.Headers, d.Value)), nil
	}
	return m
}

// envelope encodes a dead letter for brokers that do not support record headers. The result is a JSON object
// containing the headers and the value, which is base64-encoded because it may be binary.
func envelope(headers []sarama.RecordHeader, value []byte) []byte {
	all := map[string]string{valueField: base64.StdEncoding.EncodeToString(value)}
	for _, h := range headers {
		all[string(h.Key)] = string(h.Value)
	}
	text, _ := json.Marshal(all) // a map of strings always marshals
	return text
}

const valueField = "value"

// topicOf returns the input topic that a dead letter came from, or "" if the record is not one of our dead
// letters.
func topicOf(r *fetch.Record) string {
	if topic := r.Header(topicHeader); topic != nil {
		return string(topic)
	}
	var envelope map[string]string
	if json.Unmarshal(r.Value, &envelope) != nil {
		return ""
	}
	return envelope[topicHeader]
}

// missing returns the dead letters that are not yet in the dead-letter topic.
func (o *publisher) missing(ctx context.Context, letters []store.DeadLetter) ([]store.DeadLetter, error) {
	doubtful := o.unverified(letters)
	if len(doubtful) == 0 {
		return letters, nil
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	since := doubtful[0].Kept
	arrived := map[letterID]bool{} // whether each searched dead letter was found
	for _, d := range doubtful {
		since = min(since, d.Kept)
		arrived[o.idOf(d)] = false
	}
	since -= maxClockSkew.Milliseconds()
	partitions, err := o.client.Partitions(o.deadLetterTopic)
	for _, partition := range partitions {
		err = errors.Join(err, o.search(ctx, partition, since, arrived))
	}
	return slices.DeleteFunc(slices.Clone(letters), func(d store.DeadLetter) bool {
		return arrived[o.idOf(d)]
	}), err
}

// search scans a partition from the timestamp since and marks the keys that it finds in arrived.
func (o *publisher) search(ctx context.Context, partition int32, since int64, arrived map[letterID]bool) error {
	if o.legacy {
		since = sarama.OffsetOldest // legacy brokers cannot look up offsets by timestamp
	}
	return o.read(ctx, o.deadLetterTopic, partition, since, func(r *fetch.Record) {
		id := letterID{string(r.Key), string(r.Header(timestampHeader))}
		if _, ours := arrived[id]; ours && topicOf(r) == o.inputTopic {
			arrived[id] = true
		}
	})
}

// read calls visit for each record in a partition, starting at the timestamp since.
func (o *publisher) read(ctx context.Context, topic string, partition int32, since int64, visit func(*fetch.Record)) error {
	from, err := o.client.GetOffset(topic, partition, since)
	if err != nil || from < 0 { // a negative offset means that no record is that recent
		return err
	}
	end, err := o.client.GetOffset(topic, partition, sarama.OffsetNewest)
	if err != nil {
		return err
	}
	return fetch.Range(ctx, o.client, topic, partition, from, end, visit)
}
