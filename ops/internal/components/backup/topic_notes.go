package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/backup/restore"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// topicNotes states how recent each backup of the removed topics is, and which created topics have earlier records in a backup.
func topicNotes(ctx context.Context, s *opsconn.Session, removed, created []string) (notes []string) {
	ctx, cancel := timeout.Limit(ctx, 2*queryTimeout)
	defer cancel()
	for _, topic := range removed {
		notes = append(notes, "no backup covers topic "+topic)
	}
	covered := map[int]bool{}
	for _, b := range s.Cluster.Backups {
		matches, err := archive.Matcher(b.Topics, b.Exclude...)
		open := sync.OnceValues(func() (Opened, error) { return OpenDeclared(ctx, s, b) })
		for i, topic := range removed {
			if err != nil || !matches(topic) {
				continue
			}
			if note := "backup " + b.Name + " " + recencyOf(ctx, s, open, topic); covered[i] {
				notes = append(notes, note)
			} else {
				notes[i], covered[i] = note, true
			}
		}
		for _, topic := range created {
			if err == nil && matches(topic) && hasLostRecords(ctx, s, open, topic) {
				notes = append(notes, fmt.Sprintf("topic %s will be created empty, but backup %s has its earlier records; to keep them, restore it before clients write to it "+
					"(docs/disaster-recovery.md#a-topic-was-deleted)", topic, b.Name))
			}
		}
	}
	return notes
}

// hasLostRecords reports whether the backup has records of a topic that the cluster does not have.
func hasLostRecords(ctx context.Context, s *opsconn.Session, open func() (Opened, error), topic string) bool {
	o, err := open()
	if err != nil || !slices.ContainsFunc(o.Newest.Topics, func(t *archive.Topic) bool { return t.Name == topic && t.Bytes > 0 }) {
		return false
	}
	_, err = topicID(ctx, s, topic)
	return errors.Is(err, sarama.ErrUnknownTopicOrPartition)
}

// recencyOf compares the topic's id, because the backup may have an earlier topic with that name, or belong to another cluster.
func recencyOf(ctx context.Context, s *opsconn.Session, open func() (Opened, error), topic string) string {
	o, err := open()
	id := ""
	if err == nil {
		id, err = topicID(ctx, s, topic)
	}
	t := o.Newest.In(archive.Active, topic)
	switch {
	case err != nil:
		return fmt.Sprintf("covers topic %s, but cannot be checked: %s", topic, table.Clean(hint.Message(err)))
	case t == nil || t.ID != id || t.CompleteAt.IsZero():
		return fmt.Sprintf("does not have a complete copy of topic %s yet", topic)
	}
	text := fmt.Sprintf("has topic %s up to %s (%s)", topic, restore.FormatTime(t.CompleteAt), ago(t.CompleteAt, time.Now()))
	if t.Damaged || len(t.Gaps) > 0 {
		text += ", but with gaps or damage"
	}
	if n, err := newerOffsets(ctx, s, t); err != nil {
		text += "; cannot count the newer records: " + table.Clean(hint.Message(err))
	} else if n > 0 {
		text += fmt.Sprintf("; it does NOT have up to %s", phrase.Count(n, "newer record"))
	}
	if o.Stopped(ctx) {
		text += "; its service is not responding"
	}
	return text
}

// newerOffsets returns the number of offsets in the cluster that follow the stored ones.
func newerOffsets(ctx context.Context, s *opsconn.Session, t *archive.Topic) (n int64, _ error) {
	c, closePool, err := KafkaClient(ctx, s)
	if err != nil {
		return 0, err
	}
	defer closePool()
	ends, err := c.TopicOffsets(ctx, client.HighWatermark, t.Name)
	for p, end := range ends {
		n += max(0, end-max(0, archive.At(t.Next, p)))
	}
	return n, err
}

func topicID(ctx context.Context, s *opsconn.Session, name string) (string, error) {
	c, closePool, err := KafkaClient(ctx, s)
	if err != nil {
		return "", err
	}
	defer closePool()
	t, err := c.Topic(ctx, name)
	if err != nil {
		return "", err
	}
	return t.ID(), nil
}
