package console

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestStart_Offset(t *testing.T) {
	n := func(n int64) *int64 { return &n }
	day := time.UnixMilli(0)
	for _, c := range []struct {
		name  string
		start Start
		at    int64
		want  int64
		err   string
	}{
		{"the end by default", Start{}, -1, 90, ""},
		{"the beginning", Start{Beginning: true}, -1, 10, ""},
		{"an offset", Start{Offset: n(40)}, -1, 40, ""},
		{"relative to the end", Start{Offset: n(-5)}, -1, 85, ""},
		{"relative offset before the beginning", Start{Offset: n(-500)}, -1, 10, ""},
		{"a deleted offset", Start{Offset: n(3)}, -1, 0, "offset 3 is out of range (earliest 10, latest 90)"},
		{"a time", Start{Time: &day}, 33, 33, ""},
		{"a future time", Start{Time: &day}, -1, 90, ""},
	} {
		got, err := c.start.offset(10, 90, c.at)
		if got != c.want || (err == nil) != (c.err == "") || err != nil && err.Error() != c.err {
			t.Errorf("%s: got %d, %v; want %d, %q", c.name, got, err, c.want, c.err)
		}
	}
}

func TestReader_Done(t *testing.T) {
	now := time.Unix(1000, 0)
	fresh, old := now.Add(-time.Second), now.Add(-3*time.Second)
	for _, c := range []struct {
		name    string
		reading ConsumeOptions
		of      partitionState
		read    int
		done    bool
		err     string
	}{
		{"count reached", ConsumeOptions{Count: 3}, partitionState{last: fresh}, 3, true, ""},
		{"count not reached", ConsumeOptions{Count: 3}, partitionState{last: fresh}, 2, false, ""},
		{"the end", ConsumeOptions{ToEnd: true}, partitionState{next: 5, end: 5, last: fresh}, 5, true, ""},
		{"a gap before the end, once the leader sends no more", ConsumeOptions{ToEnd: true}, partitionState{next: 4, end: 5, last: old, complete: true}, 4, true, ""},
		{"a gap that may still be filled", ConsumeOptions{ToEnd: true}, partitionState{next: 4, end: 5, last: fresh}, 4, false, ""},
		{"an unresponsive leader does not imply the end", ConsumeOptions{ToEnd: true}, partitionState{next: 4, end: 5, last: old}, 4, false, ""},
		{"a stalled partition", ConsumeOptions{ToEnd: true}, partitionState{next: 4, end: 5, last: now.Add(-time.Hour), failing: errors.New("no leader")}, 4, true, "no leader"},
		{"a partition consumer that failed to start", ConsumeOptions{ToEnd: true}, partitionState{end: 1, last: fresh, stopped: true, failing: errors.New("no leader")}, 4, true, "no leader"},
		{"fewer records than requested", ConsumeOptions{ToEnd: true, Count: 9}, partitionState{next: 5, end: 5, last: fresh}, 5, true, "5 of 9 records read"},
		{"idle timeout", ConsumeOptions{Timeout: time.Second}, partitionState{last: old}, 0, true, "no records received for 1s"},
	} {
		r := &reader{ConsumeOptions: c.reading, partitions: map[int32]*partitionState{0: &c.of}, read: c.read, lastAny: old}
		done, err := r.done(now)
		if done != c.done || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %t, %v; want %t, %q", c.name, done, err, c.done, c.err)
		}
	}
}

func TestPartitioner_MatchesJavaClient(t *testing.T) {
	p := ProduceOptions{}.partitioner("t")
	for name, c := range map[string]struct {
		message sarama.ProducerMessage
		want    int32
	}{
		"by key":             {sarama.ProducerMessage{Partition: anyPartition, Key: sarama.StringEncoder("21")}, int32((-973932308 & 0x7fffffff) % 3)},
		"explicit partition": {sarama.ProducerMessage{Partition: 2, Key: sarama.StringEncoder("21")}, 2},
	} {
		got, err := p.Partition(&c.message, 3)
		if got != c.want || err != nil {
			t.Errorf("%s: got %d, %v; want %d", name, got, err, c.want)
		}
	}
	if _, err := p.Partition(&sarama.ProducerMessage{Partition: 3}, 3); err == nil {
		t.Error("a partition that is not there was taken")
	}
}
