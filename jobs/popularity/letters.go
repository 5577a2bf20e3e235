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

	"weir/jobs/popularity/fetch"
	"weir/jobs/popularity/store"
)

const (
	// maxSend limits the dead letters that are sent at a time, and maxSendBytes their
	// values, which are in memory then.
	maxSend      = 500
	maxSendBytes = 32 << 20
	// clockSlack limits how far two clocks may differ: that of a machine on which
	// an earlier run stored a letter may have been ahead of the one that stamped
	// the letter in its topic.
	maxClockSkew = 10 * time.Minute
	// searchLimit bounds the search for letters that arrived already, among all that
	// came since the oldest that waits.
	searchTimeout = 10 * time.Minute
)

// sendLimit returns how many letters to send at a time: if all that wait are too large together, as
// many as have room whatever their sizes.
func sendLimit(waitingBytes int64) int {
	if waitingBytes > maxSendBytes {
		return maxSendBytes / store.MaxLetterBytes
	}
	return maxSend
}

// empty sends all dead letters of the outbox and removes those that are acknowledged.
//
// After an error, and in partitions that this process has just taken, some letters
// may have arrived without an acknowledgement. Those are looked for in the
// dead-letter topic first, so that each letter arrives once. There is one
// exception: a request of a killed run may still be on its way while the next run
// looks. The duplicate then has the same key.
func (o *publisher) drainOutbox(ctx context.Context, l *Ledger) error {
	for {
		limit := sendLimit(l.waitingBytes.Load())
		letters, err := l.store.Outbox(ctx, limit)
		if err != nil || len(letters) == 0 {
			return err
		}
		missing, err := o.missing(ctx, letters)
		if err != nil {
			return fmt.Errorf("look for dead letters that arrived on %s: %w", o.deadLetterTopic, err)
		}
		messages := make([]*sarama.ProducerMessage, 0, len(missing))
		for _, letter := range missing {
			messages = append(messages, o.deadLetterMessage(letter))
		}
		if err := firstError(o.producer.SendMessages(messages)); err != nil {
			o.resetVerified()
			return fmt.Errorf("send to %s: %w", o.deadLetterTopic, err)
		}
		if err := l.Delivered(ctx, letters); err != nil {
			o.resetVerified()
			return err
		}
		if len(letters) < limit { // all that an earlier owner may have sent was among them
			o.markVerified(letters)
		}
	}
}

// doubt records that letters of any partition may have arrived.
func (o *publisher) resetVerified() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.verified)
}

// forget records the same for a partition whose letters another owner may send.
func (o *publisher) forget(partition int32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.verified, partition)
}

// trust records that the letters which will be in the outbox for these letters'
// partitions were never sent.
func (o *publisher) markVerified(letters []store.DeadLetter) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, d := range letters {
		o.verified[d.Partition] = true
	}
}

// doubtful returns the letters that may have arrived already.
func (o *publisher) unverified(letters []store.DeadLetter) []store.DeadLetter {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(letters), func(d store.DeadLetter) bool { return o.verified[d.Partition] })
}

// place returns a bad record's place in the input topic, which is its letter's key.
func deadLetterKey(partition int32, offset int64) string {
	return fmt.Sprintf("%d/%d", partition, offset)
}

const topicHeader = "weir-topic"

// letter returns a dead letter as a message.
func (o *publisher) deadLetterMessage(d store.DeadLetter) *sarama.ProducerMessage {
	header := func(key, value string) sarama.RecordHeader {
		return sarama.RecordHeader{Key: []byte(key), Value: []byte(value)}
	}
	m := &sarama.ProducerMessage{
		Topic: o.deadLetterTopic,
		Key:   sarama.StringEncoder(deadLetterKey(d.Partition, d.Offset)),
		// Never nil: in a compacted topic that would delete the letter.
		Value: sarama.ByteEncoder(append([]byte{}, d.Value...)),
		Headers: []sarama.RecordHeader{
			header("weir-reason", string(d.Reason)),
			header(topicHeader, o.inputTopic),
			header("weir-partition", strconv.Itoa(int(d.Partition))),
			header("weir-offset", strconv.FormatInt(d.Offset, 10)),
			header("weir-timestamp", strconv.FormatInt(d.Time, 10)),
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

// enclosed returns a letter for a topic whose messages have no headers: an object
// with the contents of the headers, and the value in base64, as it may not be text.
func envelope(headers []sarama.RecordHeader, value []byte) []byte {
	all := map[string]string{valueField: base64.StdEncoding.EncodeToString(value)}
	for _, h := range headers {
		all[string(h.Key)] = string(h.Value)
	}
	text, _ := json.Marshal(all) // strings cannot fail
	return text
}

const valueField = "value"

// topicOf returns the input topic of a letter; empty if the record is none of our letters.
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

// missing returns the letters that the dead-letter topic does not hold.
func (o *publisher) missing(ctx context.Context, letters []store.DeadLetter) ([]store.DeadLetter, error) {
	doubtful := o.unverified(letters)
	if len(doubtful) == 0 {
		return letters, nil
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	since := doubtful[0].Kept
	arrived := map[string]bool{} // by the keys of those that are looked for
	for _, d := range doubtful {
		since = min(since, d.Kept)
		arrived[deadLetterKey(d.Partition, d.Offset)] = false
	}
	since -= maxClockSkew.Milliseconds()
	partitions, err := o.client.Partitions(o.deadLetterTopic)
	for _, partition := range partitions {
		err = errors.Join(err, o.search(ctx, partition, since, arrived))
	}
	return slices.DeleteFunc(slices.Clone(letters), func(d store.DeadLetter) bool {
		return arrived[deadLetterKey(d.Partition, d.Offset)]
	}), err
}

// search notes which letters a partition holds, from a time on.
func (o *publisher) search(ctx context.Context, partition int32, since int64, arrived map[string]bool) error {
	if o.legacy {
		since = sarama.OffsetOldest // there are no times to look for
	}
	return o.read(ctx, o.deadLetterTopic, partition, since, func(r *fetch.Record) {
		if _, ours := arrived[string(r.Key)]; ours && topicOf(r) == o.inputTopic {
			arrived[string(r.Key)] = true
		}
	})
}

// read calls visit with the records of a partition, from a time on.
func (o *publisher) read(ctx context.Context, topic string, partition int32, since int64, visit func(*fetch.Record)) error {
	from, err := o.client.GetOffset(topic, partition, since)
	if err != nil || from < 0 { // nothing is as young
		return err
	}
	end, err := o.client.GetOffset(topic, partition, sarama.OffsetNewest)
	if err != nil {
		return err
	}
	return fetch.Range(ctx, o.client, topic, partition, from, end, visit)
}
