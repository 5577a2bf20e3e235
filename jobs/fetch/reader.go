package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

const (
	// maxWait is how long a broker may hold a fetch when there is no data. It also bounds the time that a
	// reader takes to stop.
	maxWait = 250 * time.Millisecond
	// maxBytes is the maximum fetch size. A single larger batch is still returned whole.
	maxBytes = 4 << 20
	// endGrace is how long a reader tolerates its offset being beyond the log end. A newly elected leader
	// learns the high watermark within one follower fetch (replica.fetch.wait.max.ms, 500 ms by default), and the grace
	// period is many times longer.
	endGrace = 30 * time.Second
	// maxThrottle caps the pause after a throttled response. It equals the broker's quota window; if a longer
	// pause is needed, the broker throttles again.
	maxThrottle = time.Second
)

// ErrEpochLowered means that only a new client can find the partition's leader. A job exits, and systemd restarts it.
var ErrEpochLowered = errors.New("the leader epoch has decreased, as after a quorum recovery, so the client must restart")

// OffsetError reports that a partition's log does not contain the next offset to read, or the record before it.
// Either retention deleted the records, or the log was truncated or replaced.
type OffsetError struct {
	Topic            string
	Partition        int32
	Offset           int64
	LogStart, LogEnd int64
	// Diverged is true if the log was truncated at or before LogEnd and may have been rewritten from there.
	Diverged bool
	// epochEnded is true if the leader has reported that no record from LogEnd on has the epoch that was last read, or
	// an older one. olderEpoch is true if it has no record of that epoch at all.
	epochEnded, olderEpoch bool
}

func (e *OffsetError) Error() string {
	what := fmt.Sprintf("is beyond the log end offset %d: the log was truncated or the topic was recreated", e.LogEnd)
	switch {
	case e.Diverged:
		what = fmt.Sprintf("is no longer valid: the log was truncated at or before offset %d (unclean leader election) and may have been rewritten", e.LogEnd)
	case e.Offset < e.LogStart:
		what = fmt.Sprintf("is below the log start offset %d: %d records were deleted before they were counted",
			e.LogStart, e.LogStart-e.Offset)
	}
	return fmt.Sprintf("topic %s partition %d: next offset %d %s", e.Topic, e.Partition, e.Offset, what)
}

// Position is a read position in a partition.
type Position struct {
	Topic     string
	Partition int32
	// Next is the offset of the next record. LeaderEpoch is the leader epoch of the preceding record, or
	// negative if unknown.
	Next        int64
	LeaderEpoch int32
	// TopicID and Trail identify the log that was read. Either may be empty.
	TopicID string
	Trail   Trail
}

// Reader consumes one partition. It uses a dedicated connection to the leader, because a broker processes only
// one request at a time per connection.
type Reader struct {
	client sarama.Client
	pos    Position
	log    *slog.Logger
	// crosses is true if the reader continues after a break. checked is true once it has compared the current
	// connection's log with its trail.
	crosses, checked bool

	unpacker        decompressor
	free            chan *buffer
	highWater       atomic.Int64
	lastResponse    atomic.Int64 // time of the last successful fetch, in Unix nanoseconds
	resumed         atomic.Int64 // when the consumer last accepted a chunk, or math.MaxInt64 while it has not
	stable          int64        // last stable offset from the most recent response
	conn            *conn        // nil while disconnected
	epoch           int32        // current leader epoch at the time of connecting
	failures        int          // number of consecutive failures
	lastLogged      string       // last error logged, to suppress repeats
	outOfRangeSince time.Time    // when our offset first appeared to be out of range
}

// poolSize is the number of chunks that can be in use without allocating: one being counted, one queued and one
// being fetched.
const poolSize = 3

// NewReader returns a reader that starts at pos.
func NewReader(client sarama.Client, pos Position, log *slog.Logger) *Reader {
	return &Reader{
		client: client, pos: pos, free: make(chan *buffer, poolSize),
		log: log.With("topic", pos.Topic, "partition", pos.Partition),
	}
}

// HighWater returns the high watermark that the leader last reported, or 0 before the first response.
func (r *Reader) HighWater() int64 { return r.highWater.Load() }

// LastResponse returns the time at which the leader last reported the partition's state, or the zero time
// before the first response.
func (r *Reader) LastResponse() time.Time {
	if at := r.lastResponse.Load(); at != 0 {
		return time.Unix(0, at)
	}
	return time.Time{}
}

// Unresponsive returns how long the reader has been waiting for the leader. A reader that waits for its consumer sends
// no requests, so that time does not count.
func (r *Reader) Unresponsive(now time.Time) time.Duration {
	since := max(r.lastResponse.Load(), r.resumed.Load())
	return time.Duration(max(0, now.UnixNano()-since))
}

// Run sends chunks to out until ctx is canceled, in which case it returns ctx.Err(), or until it cannot
// continue, as after [ErrReplaced] or [ErrEpochLowered].
// Transient errors, such as a missing leader or a failed connection, are logged and retried indefinitely.
func (r *Reader) Run(ctx context.Context, out chan<- Chunk) error {
	r.crosses = true
	return r.runUntil(ctx, out, math.MaxInt64)
}

// runUntil is like Run, but returns nil after the chunk that reaches an offset. No request is then in flight, so the
// connection can be used again.
func (r *Reader) runUntil(ctx context.Context, out chan<- Chunk, until int64) error {
	defer r.disconnect()
	for r.pos.Next < until {
		chunk, err := r.next(ctx)
		if err != nil {
			return err
		}
		if chunk.Next == chunk.From && chunk.Break == nil {
			chunk.Release()
			continue
		}
		if r.crosses && chunk.Break == nil {
			chunk.Trail = r.pos.Trail.after(&chunk)
		}
		if err := r.deliver(ctx, out, chunk); err != nil {
			return err
		}
	}
	return nil
}

// deliver waits until the consumer accepts a chunk, and advances the position.
func (r *Reader) deliver(ctx context.Context, out chan<- Chunk, chunk Chunk) error {
	r.resumed.Store(math.MaxInt64)
	select {
	case out <- chunk:
		r.pos.Next, r.pos.LeaderEpoch = chunk.Next, chunk.LeaderEpoch
		r.pos.Trail = chunk.Trail
		r.resumed.Store(time.Now().UnixNano())
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// next returns the next chunk, which may be empty. It retries transient errors.
func (r *Reader) next(ctx context.Context) (Chunk, error) {
	for {
		chunk, err := r.fetch(ctx)
		gone := r.lastingOffsetError(err)
		switch {
		case r.crosses && (err == nil || gone != nil):
			chunk, err = r.checkLog(ctx, chunk, gone)
		case gone != nil:
			return Chunk{}, gone
		}
		if ctx.Err() != nil {
			return Chunk{}, ctx.Err()
		}
		if err == nil {
			r.recovered()
			return chunk, nil
		}
		if err := r.recover(ctx, err); err != nil {
			return Chunk{}, err
		}
	}
}

// fetch sends one Fetch request to the leader.
func (r *Reader) fetch(ctx context.Context) (Chunk, error) {
	r.stable = unknownStable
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

// pause waits for the throttle time that the broker requested (KIP-219). A throttled response may be empty.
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
		gone := r.offsetError(resp.logStart, resp.divergedAt, true)
		gone.epochEnded = true
		gone.olderEpoch = resp.divergedEpoch < r.pos.LeaderEpoch
		return Chunk{}, gone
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
		return fmt.Errorf("find partition leader: %w", err)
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
		r.checked = false
	}
}

// recover returns err if it is fatal. Otherwise it logs the error, backs off and refreshes the leader metadata.
func (r *Reader) recover(ctx context.Context, err error) error {
	if errors.Is(err, ErrOldFormat) || errors.Is(err, ErrReplaced) {
		return fmt.Errorf("topic %s partition %d: %w", r.pos.Topic, r.pos.Partition, err)
	}
	r.disconnect()
	r.failures++
	if r.failures >= kafkaclient.SuspectAfter {
		if _, hidden := kafkaclient.HiddenLeader(r.client, r.pos.Topic, r.pos.Partition); hidden {
			return fmt.Errorf("topic %s partition %d: %w", r.pos.Topic, r.pos.Partition, ErrEpochLowered)
		}
	}
	if err.Error() != r.lastLogged {
		r.lastLogged = err.Error()
		r.log.Warn("fetch failed, retrying", "offset", r.pos.Next, "error", err)
	}
	if kafkaclient.Pause(ctx, r.failures) != nil {
		return ctx.Err()
	}
	if err := r.client.RefreshMetadata(r.pos.Topic); err != nil {
		r.log.Debug("metadata refresh failed", "error", err)
	}
	return nil
}

func (r *Reader) recovered() {
	if r.lastLogged != "" {
		r.log.Info("fetching resumed", "offset", r.pos.Next)
	}
	r.failures, r.lastLogged, r.outOfRangeSince = 0, "", time.Time{}
}

// outOfRange fetches the log's start and end offsets and returns an OffsetError for the current position. It
// returns nil if the offsets are unavailable; the next attempt requests them again.
func (r *Reader) outOfRange() *OffsetError {
	start, err := r.client.GetOffset(r.pos.Topic, r.pos.Partition, sarama.OffsetOldest)
	if err != nil {
		return nil
	}
	end, err := r.client.GetOffset(r.pos.Topic, r.pos.Partition, sarama.OffsetNewest)
	if err != nil {
		return nil
	}
	// If our offset is within the log, the leader must have rejected the epoch of the preceding record.
	return r.offsetError(start, end, start <= r.pos.Next && r.pos.Next <= end)
}

// lastingOffsetError returns an OffsetError if the error of a fetch shows that the position is invalid: immediately if
// records were deleted or the leader reports where the epoch ends, and otherwise once it has persisted for endGrace.
func (r *Reader) lastingOffsetError(err error) *OffsetError {
	if err == nil {
		return nil
	}
	gone, _ := errors.AsType[*OffsetError](err)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		gone = r.outOfRange()
	}
	if gone == nil || gone.epochEnded || gone.Offset < gone.LogStart {
		return gone
	}
	if r.outOfRangeSince.IsZero() {
		r.outOfRangeSince = time.Now()
	}
	if time.Since(r.outOfRangeSince) > endGrace {
		return gone
	}
	return nil
}
