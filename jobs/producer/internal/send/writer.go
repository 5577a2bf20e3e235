package send

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

// Options configures a Writer.
type Options struct {
	Topic string
	// Acks is the required acknowledgement level. Idempotent requires WaitForAll.
	Acks       sarama.RequiredAcks
	Idempotent bool
	// Ordered allows only one batch in flight, which preserves ordering when idempotence is unavailable.
	Ordered bool
	Codec   sarama.CompressionCodec
	// BatchSize is the maximum uncompressed size of a batch's records in bytes, and Batches is the number of
	// batches per writer, including those in flight. With records as short as the article's, a writer uses
	// about twice their product in memory.
	BatchSize, Batches int
	// Run is the optional run ID that the records carry in their header.
	Run string
	// DeliveryTimeout is the delivery timeout: how long a record may remain unacknowledged.
	DeliveryTimeout time.Duration
	// Acknowledged is called for each acknowledged batch, in send order, on the goroutine that calls Run. It
	// must not block.
	Acknowledged func(b *Batch, now time.Time)
	Log          *slog.Logger
}

// Writer writes to one partition. Free, Send and Close must be called from one goroutine, and Run from another.
// The remaining methods are safe for concurrent use.
type Writer struct {
	options   Options
	partition int32
	leader    leader
	renew     func(c connection, was Identity) (Identity, error)
	log       *slog.Logger

	free, in chan *Batch
	results  chan produceResult

	submitted, acked, resent atomic.Int64
	oldest                   atomic.Int64 // creation time of the oldest open batch in Unix nanoseconds, or 0

	// The following fields are only accessed by Run.
	open         []*Batch // in send order; acknowledged batches stay until all earlier ones are acknowledged
	numInFlight  int
	closed       bool
	conn         connection
	id           Identity
	needsRenewal bool // whether id must be renewed before the next send
	autoRenew    bool // whether id is renewed periodically
	renewed      time.Time
	generation   int   // incremented for each new id; 0 before the first
	sequence     int32 // next sequence number
	known        bool  // whether any batch has been acknowledged under id
	sendErr      error // the error that suspended sending, if any
	pause        <-chan time.Time
	failures     int // number of consecutive failures
	gaps         int // consecutive out-of-order sequence errors for the oldest batch
	lastLogged   string
	lastOffset   int64
}

// NewWriter returns a writer for partition id. The client must have been created with Config.
func NewWriter(client sarama.Client, id int32, o Options) *Writer {
	return newWriter(partition{client, o.Topic, id, o.Acks, kafkaclient.IsLegacy(client.Config())}, id, o)
}

func newWriter(l leader, id int32, o Options) *Writer {
	w := &Writer{
		options: o, partition: id, leader: l, renew: bumpEpoch,
		log:          o.Log.With("topic", o.Topic, "partition", id),
		free:         make(chan *Batch, o.Batches),
		in:           make(chan *Batch, o.Batches),
		results:      make(chan produceResult, maxInFlight),
		id:           noIdentity,
		needsRenewal: o.Idempotent,
		lastOffset:   -1,
	}
	for range o.Batches {
		w.free <- NewBatch(o.BatchSize)
	}
	return w
}

// Free returns the channel of empty batches. Receiving blocks while all batches are being filled or in flight.
func (w *Writer) Free() <-chan *Batch { return w.free }

// busyBatches is the number of batches that keeps a broker busy: it processes one request per connection at a
// time, with the next one already queued.
const busyBatches = 2

// Busy reports whether enough batches are in flight that another would only queue. The caller should then keep
// filling it, because fewer and larger batches are cheaper for the broker.
func (w *Writer) Busy() bool { return cap(w.free)-len(w.free)-1 >= busyBatches }

// Send submits a non-empty batch obtained from Free. It does not block. The caller must not use the batch
// afterward.
func (w *Writer) Send(b *Batch) {
	w.submitted.Add(int64(b.Len()))
	w.in <- b
}

// Close signals that no more batches will be submitted.
func (w *Writer) Close() { close(w.in) }

// Submitted returns the number of records submitted. Acknowledged returns how many of them were acknowledged,
// and Resent the number of batch retries.
func (w *Writer) Submitted() int64    { return w.submitted.Load() }
func (w *Writer) Acknowledged() int64 { return w.acked.Load() }
func (w *Writer) Resent() int64       { return w.resent.Load() }

// Waiting returns the time since which the oldest unacknowledged record has been waiting. ok is false if no
// record is waiting.
func (w *Writer) Waiting() (since time.Time, ok bool) {
	nano := w.oldest.Load()
	return time.Unix(0, nano), nano != 0
}

// watchInterval is how often the oldest batch is checked for a timeout. The delivery timeout may be exceeded by
// this much.
const watchInterval = 500 * time.Millisecond

// Run sends the submitted batches until Close has been called and everything is acknowledged. It returns early
// if ctx is done, or with an *UndeliveredError, *LostError, *FencedError or *ExpiredError.
func (w *Writer) Run(ctx context.Context) error {
	defer w.disconnect()
	watch := time.NewTicker(watchInterval)
	defer watch.Stop()
	for !w.closed || len(w.open) > 0 {
		if err := w.step(ctx, watch.C); err != nil {
			w.release(true)
			return err
		}
	}
	return nil
}

func (w *Writer) step(ctx context.Context, watch <-chan time.Time) error {
	if err := w.sendPending(); err != nil {
		return err
	}
	select {
	case b, more := <-w.intake():
		return w.take(b, more)
	case a := <-w.results:
		return w.handleResult(a)
	case <-w.pause:
		w.pause, w.sendErr = nil, nil
	case now := <-watch:
		return w.checkTimeout(now)
	case <-ctx.Done():
		return w.undelivered(context.Cause(ctx))
	}
	return nil
}

// intake returns the channel of submitted batches, or nil if the input is closed or the window is full.
func (w *Writer) intake() <-chan *Batch {
	if w.closed || len(w.open) >= maxInFlight {
		return nil
	}
	return w.in
}

func (w *Writer) take(b *Batch, more bool) error {
	if !more {
		w.closed = true
		return nil
	}
	w.open = append(w.open, b)
	w.updateOldest()
	if err := b.seal(w.options.Codec); err != nil {
		return w.undelivered(err)
	}
	return nil
}

// updateOldest publishes the creation time of the oldest open batch for Waiting.
func (w *Writer) updateOldest() {
	if len(w.open) == 0 {
		w.oldest.Store(0)
		return
	}
	w.oldest.Store(w.open[0].begun.UnixNano())
}

// checkTimeout returns a fatal error if the oldest batch has been waiting for too long.
func (w *Writer) checkTimeout(now time.Time) error {
	if len(w.open) == 0 {
		return nil
	}
	limit, oldest := w.options.DeliveryTimeout, w.open[0]
	if w.options.Idempotent && oldest.attempted && age(now, oldest.begun) > maxResendAge {
		limit = min(limit, maxResendAge)
	} else if now.Sub(oldest.begun) <= limit {
		return nil
	}
	err := fmt.Errorf("delivery timed out after %s", limit)
	if w.lastLogged != "" {
		err = fmt.Errorf("%w (last error: %s)", err, w.lastLogged)
	}
	return w.undelivered(err)
}

func (w *Writer) undelivered(err error) error {
	if len(w.open) == 0 {
		return err
	}
	e := &UndeliveredError{Topic: w.options.Topic, Partition: w.partition, Open: int(w.submitted.Load() - w.acked.Load()), Err: err}
	for _, b := range w.open {
		if b.state != acknowledged {
			e.Value = string(b.Value(0))
			break
		}
	}
	return e
}

func (w *Writer) disconnect() {
	if w.conn != nil {
		w.conn.close()
		w.conn = nil
	}
}
