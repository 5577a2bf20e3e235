package producer

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/producer/send"
)

// resumption describes the progress of a run, as found in the partitions
// themselves. The number of a message determines its partition, and each partition
// receives its messages in order: its last message tells which ones it has. The
// messages are drawn again from the beginning, and those that exist are counted.
type resumption struct {
	run      string
	last     []int64  // the last message in each partition; -1 for none
	values   [][]byte // what it says
	maxLast  int64    // the largest of last
	found    func(partition int, value []byte)
	mismatch error // that the topic holds other messages
}

// A MismatchError says that a topic holds a run that began with other settings.
type MismatchError struct {
	Run  string
	What string
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("run %s cannot be resumed: %s; give it the settings it began with, or take another --run-id", e.Run, e.What)
}

// takeOver makes this process the run's only one and finds how far it has come.
func takeOver(ctx context.Context, client sarama.Client, run string, writers []*send.Writer, log *slog.Logger) (*resumption, error) {
	r := &resumption{run: run, last: make([]int64, len(writers)), values: make([][]byte, len(writers)), maxLast: -1}
	group, ctx := errgroup.WithContext(ctx)
	for i, w := range writers {
		group.Go(func() error {
			if err := w.TakeOver(ctx, client); err != nil {
				return err
			}
			found, err := w.Last(ctx, client, r.matches, searchProgress(log, i))
			if err != nil {
				return err
			}
			return r.setLast(i, found)
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, last := range r.last {
		r.maxLast = max(r.maxLast, last)
	}
	if r.maxLast >= 0 {
		log.Info("going on with a run", "run", run, "after", r.maxLast)
	}
	return r, nil
}

// patient returns a function that reports the progress of a long search.
func searchProgress(log *slog.Logger, partition int) func(int64) {
	const logInterval = 10 * time.Second
	next := time.Now().Add(logInterval)
	return func(offset int64) {
		if now := time.Now(); now.After(next) {
			next = now.Add(logInterval)
			log.Info("still looking for the run's messages", "partition", partition, "from-offset", offset)
		}
	}
}

// The header is RUN/PARTITIONS/NUMBER. The number of partitions is in it as it
// decides where a message goes.
func (r *resumption) appendHeader(dst []byte, number int64) []byte {
	dst = append(append(dst, r.run...), '/')
	dst = append(strconv.AppendInt(dst, int64(len(r.last)), 10), '/')
	return strconv.AppendInt(dst, number, 10)
}

// mine reports whether a header belongs to this run.
func (r *resumption) matches(header []byte) bool {
	return len(header) > len(r.run) && string(header[:len(r.run)]) == r.run && header[len(r.run)] == '/'
}

// note records the last record found in the i-th partition; nil is none.
func (r *resumption) setLast(i int, found *send.Found) error {
	r.last[i] = -1
	if found == nil {
		return nil
	}
	partitions, number, _ := strings.Cut(string(found.Header[len(r.run)+1:]), "/")
	n, err := strconv.ParseInt(number, 10, 64)
	switch {
	case err != nil || n < 0:
		return &MismatchError{r.run, fmt.Sprintf("the header at offset %d is %q", found.Offset, found.Header)}
	case partitions != strconv.Itoa(len(r.last)):
		return &MismatchError{r.run, fmt.Sprintf("the topic had %s partitions when it began, and has %d now", partitions, len(r.last))}
	case n%int64(len(r.last)) != int64(i):
		return &MismatchError{r.run, fmt.Sprintf("message %d is in partition number %d of %d", n, i, len(r.last))}
	}
	r.last[i], r.values[i] = n, found.Value
	return nil
}

// has reports whether a message is in the topic. A nil resumption has no messages.
func (r *resumption) has(number int64) bool {
	return r != nil && number <= r.maxLast && number <= r.last[number%int64(len(r.last))]
}

// count counts a message that is in the topic, and compares the last one of each
// partition with the one that is drawn now.
func (r *resumption) count(number int64, value []byte) error {
	i := int(number % int64(len(r.last)))
	if number == r.last[i] && !bytes.Equal(value, r.values[i]) {
		r.mismatch = &MismatchError{r.run, fmt.Sprintf("message %d is %q, and is %q by these settings", number, r.values[i], value)}
		return r.mismatch
	}
	r.found(i, value)
	return nil
}
