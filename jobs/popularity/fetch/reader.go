package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/cluster"
)

const (
	// maxWait limits how long a broker holds a fetch that has nothing to return,
	// and so how long a reader takes to stop.
	maxWait = 250 * time.Millisecond
	// maxBytes limits the size of a fetch, unless a single batch is larger.
	maxBytes = 4 << 20
	// endGrace limits how long a reader waits for an offset beyond the log's end. A new leader
	// learns the high watermark after its election, within a fetch of its followers
	// (replica.fetch.wait.max.ms, 500 ms). The limit is many times that.
	endGrace = 30 * time.Second
	// longestPause bounds how long one answer may make us wait: it is a broker's
	// quota window, and more than that is asked for again.
	maxThrottle = time.Second
)

// OffsetError says that a partition's log does not hold the offset to read next,
// or not the record before it: records were lost to retention, or the log was cut
// or replaced.
type OffsetError struct {
	Topic            string
	Partition        int32
	Offset           int64
	LogStart, LogEnd int64
	// Diverged says that the log was cut at LogEnd or before, and may have been
	// written anew from there.
	Diverged bool
}

func (e *OffsetError) Error() string {
	what := fmt.Sprintf("is above the end of its log, %d: the log was cut or the topic replaced", e.LogEnd)
	switch {
	case e.Diverged:
		what = fmt.Sprintf("is behind records that its log does not hold any more: it was cut at %d or before (an unclean election) and other records may stand there now", e.LogEnd)
	case e.Offset < e.LogStart:
		what = fmt.Sprintf("is below the start of its log, %d: %d records were deleted before they were counted",
			e.LogStart, e.LogStart-e.Offset)
	}
	return fmt.Sprintf("topic %s partition %d: next offset %d %s", e.Topic, e.Partition, e.Offset, what)
}

// Place is the position in a partition at which to read.
type Position struct {
	Topic     string
	Partition int32
	// Next is the offset of the next record, LeaderEpoch the epoch under which the
	// one before was written; negative where it is not known.
	Next        int64
	LeaderEpoch int32
}

// Reader reads one partition. It has a connection of its own to the partition's
// leader, because a broker answers one request at a time on a connection.
type Reader struct {
	client sarama.Client
	pos    Position
	log    *slog.Logger

	unpacker        decompressor
	free            chan *buffer
	highWater       atomic.Int64
	lastResponse    atomic.Int64 // UnixNano
	stable          int64        // the last stable offset, as the leader last said
	conn            *conn        // nil while not connected
	epoch           int32        // the leader's, as known when connected
	failures        int          // in a row
	lastLogged      string       // the last problem that was logged
	outOfRangeSince time.Time    // since when the log does not seem to hold our place
}

// buffers is the number of chunks that may be in use without new memory: one is
// counted, one waits, one is read.
const poolSize = 3

// NewReader returns a reader that begins at a place.
func NewReader(client sarama.Client, pos Position, log *slog.Logger) *Reader {
	return &Reader{
		client: client, pos: pos, free: make(chan *buffer, poolSize),
		log: log.With("topic", pos.Topic, "partition", pos.Partition),
	}
}

// HighWater returns the offset after the last record that all in-sync replicas
// have, as the leader last reported it; 0 before that.
func (r *Reader) HighWater() int64 { return r.highWater.Load() }

// Heard returns the time at which the leader last reported the state of the partition;
// the zero time before that.
func (r *Reader) LastResponse() time.Time {
	if at := r.lastResponse.Load(); at != 0 {
		return time.Unix(0, at)
	}
	return time.Time{}
}

// Run sends chunks to out until ctx is cancelled, which is its error then, or until
// the partition cannot be read further without missing something. Errors that may
// be temporary (no leader, no connection) are logged, and Run tries again for ever.
func (r *Reader) Run(ctx context.Context, out chan<- Chunk) error {
	defer r.disconnect()
	for {
		chunk, err := r.fetch(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			if err = r.recover(ctx, err); err != nil {
				return err
			}
			continue
		}
		r.recovered()
		if chunk.Next == chunk.From {
			chunk.Release()
			continue
		}
		select {
		case out <- chunk:
			r.pos.Next, r.pos.LeaderEpoch = chunk.Next, chunk.LeaderEpoch
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// fetch asks the leader once.
func (r *Reader) fetch(ctx context.Context) (Chunk, error) {
	if err := r.connect(ctx); err != nil {
		return Chunk{}, err
	}
	memory := r.buffer()
	resp, err := r.conn.fetch(request{
		topic: r.pos.Topic, partition: r.pos.Partition, offset: r.pos.Next,
		leaderEpoch: r.epoch, lastEpoch: r.pos.LeaderEpoch, maxBytes: maxBytes,
	}, memory)
	if err != nil {
		return Chunk{}, fmt.Errorf("fetch from %s: %w", r.conn.Broker.Addr(), err)
	}
	if err := pause(ctx, resp.throttle); err != nil {
		return Chunk{}, err
	}
	return r.read(resp, memory)
}

func (r *Reader) buffer() *buffer {
	select {
	case b := <-r.free:
		return b
	default:
		return new(buffer)
	}
}

// pause waits where the broker asks for it (KIP-219); it may have sent nothing.
func pause(ctx context.Context, milliseconds int32) error {
	if milliseconds <= 0 {
		return nil
	}
	select {
	case <-time.After(min(time.Duration(milliseconds)*time.Millisecond, maxThrottle)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Reader) read(resp response, memory *buffer) (Chunk, error) {
	empty := Chunk{From: r.pos.Next, Next: r.pos.Next, memory: memory, free: r.free}
	switch {
	case !resp.present && resp.throttle > 0:
		return empty, nil
	case !resp.present && resp.err == sarama.ErrNoError:
		return Chunk{}, sarama.ErrIncompleteResponse
	case resp.err != sarama.ErrNoError:
		return Chunk{}, resp.err
	case resp.diverges:
		return Chunk{}, r.offsetError(resp.logStart, resp.divergedAt, true)
	}
	r.highWater.Store(resp.highWater)
	r.lastResponse.Store(time.Now().UnixNano())
	r.stable = resp.lastStable
	if resp.old != nil {
		chunk := newOldChunk(resp.old, r.pos.Next, memory)
		chunk.free = r.free
		return chunk, nil
	}
	chunk, err := newChunk(resp, r.pos.Next, memory, &r.unpacker)
	chunk.free = r.free
	return chunk, err
}

func (r *Reader) offsetError(start, end int64, diverged bool) *OffsetError {
	return &OffsetError{
		Topic: r.pos.Topic, Partition: r.pos.Partition, Offset: r.pos.Next,
		LogStart: start, LogEnd: end, Diverged: diverged,
	}
}

// connect opens a connection to the partition's leader if there is none.
func (r *Reader) connect(ctx context.Context) error {
	if r.conn != nil {
		return nil
	}
	leader, epoch, err := r.client.LeaderAndEpoch(r.pos.Topic, r.pos.Partition)
	if err != nil {
		return fmt.Errorf("find the leader: %w", err)
	}
	conn, err := dial(ctx, leader.Addr(), r.client.Config())
	if err != nil {
		return err
	}
	r.conn, r.epoch = conn, epoch
	return nil
}

func (r *Reader) disconnect() {
	if r.conn != nil {
		r.conn.close()
		r.conn = nil
	}
}

// recover decides what an error means: one that ends reading is returned, any
// other is logged, and after a pause the leader is looked up again.
func (r *Reader) recover(ctx context.Context, err error) error {
	if errors.Is(err, ErrOldFormat) {
		return fmt.Errorf("topic %s partition %d: %w", r.pos.Topic, r.pos.Partition, err)
	}
	var gone *OffsetError
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		gone = r.outOfRange()
	}
	if gone != nil || errors.As(err, &gone) {
		if fatal := r.fatalOffsetError(gone); fatal != nil {
			return fatal
		}
	}
	r.disconnect()
	r.failures++
	if err.Error() != r.lastLogged {
		r.lastLogged = err.Error()
		r.log.Warn("cannot read, retrying", "offset", r.pos.Next, "error", err)
	}
	if cluster.Pause(ctx, r.failures) != nil {
		return ctx.Err()
	}
	if err := r.client.RefreshMetadata(r.pos.Topic); err != nil {
		r.log.Debug("no metadata", "error", err)
	}
	return nil
}

func (r *Reader) recovered() {
	if r.lastLogged != "" {
		r.log.Info("reading again", "offset", r.pos.Next)
	}
	r.failures, r.lastLogged, r.outOfRangeSince = 0, "", time.Time{}
}

// outOfRange asks for the log's range and returns the error in our place; nil if
// that cannot be determined, and the next attempt asks again.
func (r *Reader) outOfRange() *OffsetError {
	start, err := r.client.GetOffset(r.pos.Topic, r.pos.Partition, sarama.OffsetOldest)
	if err != nil {
		return nil
	}
	end, err := r.client.GetOffset(r.pos.Topic, r.pos.Partition, sarama.OffsetNewest)
	if err != nil {
		return nil
	}
	// Where the range holds our offset, the leader does not know the epoch of the
	// record before it.
	return r.offsetError(start, end, start <= r.pos.Next && r.pos.Next <= end)
}

// doubt returns the error in our place: at once if records were deleted, and
// otherwise if the error persists for a while.
func (r *Reader) fatalOffsetError(offsetErr *OffsetError) error {
	if !offsetErr.Diverged && offsetErr.Offset < offsetErr.LogStart {
		return offsetErr
	}
	if r.outOfRangeSince.IsZero() {
		r.outOfRangeSince = time.Now()
	}
	if time.Since(r.outOfRangeSince) > endGrace {
		return offsetErr
	}
	return nil
}
