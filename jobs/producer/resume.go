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

	"weir/jobs/producer/internal/send"
)

// resumption holds the progress of a run, recovered from the topic itself. A message's number determines its
// partition, and each partition receives its messages in order, so the last message of a partition identifies
// all the messages in it. On resume, messages are regenerated from the beginning, and those that already exist
// are counted instead of sent.
type resumption struct {
	run      string
	last     []int64  // number of the last message in each partition, or -1
	values   [][]byte // value of the last message in each partition
	maxLast  int64    // maximum of last
	found    func(partition int, value []byte)
	mismatch error // set if the topic holds different messages
}

// A MismatchError is returned if the run in the topic was started with different settings.
type MismatchError struct {
	Run  string
	What string
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("cannot resume run %s: %s; use the run's original settings or a different --run-id", e.Run, e.What)
}

// takeOver fences earlier processes of the run and determines how far the run has progressed.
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
		log.Info("resuming run", "run", run, "after", r.maxLast)
	}
	return r, nil
}

// searchProgress returns a callback that periodically logs the progress of a long search.
func searchProgress(log *slog.Logger, partition int) func(int64) {
	const logInterval = 10 * time.Second
	next := time.Now().Add(logInterval)
	return func(offset int64) {
		if now := time.Now(); now.After(next) {
			next = now.Add(logInterval)
			log.Info("still searching for the run's last message", "partition", partition, "from-offset", offset)
		}
	}
}

// appendHeader appends the run header, RUN/PARTITIONS/NUMBER. It includes the partition count, because that
// determines where each message goes.
func (r *resumption) appendHeader(dst []byte, number int64) []byte {
	dst = append(append(dst, r.run...), '/')
	dst = append(strconv.AppendInt(dst, int64(len(r.last)), 10), '/')
	return strconv.AppendInt(dst, number, 10)
}

// matches reports whether a header belongs to this run.
func (r *resumption) matches(header []byte) bool {
	return len(header) > len(r.run) && string(header[:len(r.run)]) == r.run && header[len(r.run)] == '/'
}

// setLast validates and records the run's last record in the i-th partition. found is nil if the partition has
// no such record.
func (r *resumption) setLast(i int, found *send.Found) error {
	r.last[i] = -1
	if found == nil {
		return nil
	}
	partitions, number, _ := strings.Cut(string(found.Header[len(r.run)+1:]), "/")
	n, err := strconv.ParseInt(number, 10, 64)
	switch {
	case err != nil || n < 0:
		return &MismatchError{r.run, fmt.Sprintf("the record at offset %d has an invalid run header %q", found.Offset, found.Header)}
	case partitions != strconv.Itoa(len(r.last)):
		return &MismatchError{r.run, fmt.Sprintf("the topic had %s partitions when the run started, but now has %d", partitions, len(r.last))}
	case n%int64(len(r.last)) != int64(i):
		return &MismatchError{r.run, fmt.Sprintf("message %d is in the wrong partition (%d of %d)", n, i, len(r.last))}
	}
	r.last[i], r.values[i] = n, found.Value
	return nil
}

// has reports whether a message is already in the topic. It returns false for a nil resumption.
func (r *resumption) has(number int64) bool {
	return r != nil && number <= r.maxLast && number <= r.last[number%int64(len(r.last))]
}

// count counts a message that is already in the topic. If it is the last one in its partition, count verifies
// that the regenerated value matches.
func (r *resumption) count(number int64, value []byte) error {
	i := int(number % int64(len(r.last)))
	if number == r.last[i] && !bytes.Equal(value, r.values[i]) {
		r.mismatch = &MismatchError{r.run, fmt.Sprintf("message %d in the topic is %q, but the current settings generate %q", number, r.values[i], value)}
		return r.mismatch
	}
	r.found(i, value)
	return nil
}
