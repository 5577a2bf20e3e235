package drill

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/jobs/backup/archive"
	"weir/provision/message/hint"
)

// defaultTopics is the number of topics in a drill that names none.
const defaultTopics = 3

func active(head *archive.Checkpoint) []*archive.Topic {
	return slices.DeleteFunc(slices.Clone(head.Topics), func(t *archive.Topic) bool { return t.State != archive.Active || t.Name == archive.OffsetsTopic })
}

// choose returns the requested topics. By default, it returns the largest one, which determines the estimate, and random others.
func (r Request) choose() ([]*archive.Topic, error) {
	matches, err := archive.Matcher(r.Topics)
	if err != nil {
		return nil, err
	}
	topics := slices.DeleteFunc(active(r.Head), func(t *archive.Topic) bool {
		empty := t.Bytes == t.ExpiredBytes || archive.Progress{Next: t.Start}.Reached(t.Next)
		return empty || len(r.Topics) == 0 && t.CompleteAt.IsZero() || len(r.Topics) > 0 && !matches(t.Name)
	})
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	if unmatched := archive.Unmatched(r.Topics, names); len(topics) == 0 || len(unmatched) > 0 {
		return nil, hint.Wrap(fmt.Errorf("the backup has no topic with records to restore that matches %s", cmp.Or(strings.Join(unmatched, ", "), ".*")), "`ops backup list` shows the topics")
	} else if len(r.Topics) > 0 {
		return topics, nil
	}
	slices.SortStableFunc(topics, func(a, b *archive.Topic) int { return cmp.Compare(b.Bytes-b.ExpiredBytes, a.Bytes-a.ExpiredBytes) })
	r.Rand.Shuffle(len(topics)-1, func(i, j int) { topics[i+1], topics[j+1] = topics[j+1], topics[i+1] })
	return topics[:min(len(topics), defaultTopics)], nil
}

// tail returns a generation as if all but its newest segments had expired. The source still has those records.
func (r Request) tail(ctx context.Context, whole *archive.Topic) (*archive.Topic, error) {
	t := *whole
	last, first, err := r.Archive.SearchSegments(ctx, whole, func(s *archive.Segment) bool {
		return s.Number+1 < t.NextSegment && (t.Bytes-(s.Bytes-s.Size) > r.Bytes || archive.Progress{Next: t.Start}.Reached(s.Next))
	})
	switch {
	case last != nil:
		t.FirstSegment, t.ExpiredBytes, t.Start = last.Number+1, last.Bytes, atLeast(t.Start, last.Next)
	case err != nil && first != nil && (archive.Progress{Next: t.Start}).Reached(first.First()): // no restore needs the unreadable segments
		t.FirstSegment, t.ExpiredBytes, err = first.Number, first.Bytes-first.Size, nil
	}
	t.Gaps = slices.DeleteFunc(slices.Clone(t.Gaps), func(g archive.Gap) bool { return g.Until <= t.Start[g.Partition] })
	return &t, err
}

func atLeast(offsets, lowest []int64) (raised []int64) {
	for p, offset := range offsets {
		raised = append(raised, max(offset, archive.At(lowest, p)))
	}
	return raised
}
