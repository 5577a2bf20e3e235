package send

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// produceResult is the outcome of sending a batch.
type produceResult struct {
	batch  *Batch
	offset int64
	err    error
}

// sendPending sends as many batches as the in-flight window allows. Any error that it returns is fatal.
func (w *Writer) sendPending() error {
	if err := w.checkTimeout(time.Now()); err != nil { // the timeout ticker may not have fired yet after a suspend
		return err
	}
	for w.sendErr == nil && w.numInFlight < w.inFlightLimit() {
		more, err := w.sendNext()
		if err != nil {
			w.disconnect() // fails all in-flight requests
			if err := w.fatalError(err); err != nil {
				return err
			}
			w.fail(err)
		}
		if !more {
			return nil
		}
	}
	return nil
}

// sendNext sends the next waiting batch, and returns false if none can be sent now. An identity is only renewed
// when no batch is in flight or awaiting a retry.
func (w *Writer) sendNext() (more bool, err error) {
	i := slices.IndexFunc(w.open, func(b *Batch) bool { return b.state == waiting })
	isRetry := i >= 0 && w.open[i].attempted
	switch renew := !isRetry && w.stale(time.Now()); {
	case renew && w.numInFlight == 0:
		return true, w.identify()
	case renew || i < 0:
		return false, nil
	}
	return true, w.send(w.open[i])
}

// inFlightLimit returns the number of batches that may currently be in flight. A broker that does not check
// sequence numbers would accept later batches before the retry of a failed one.
func (w *Writer) inFlightLimit() int {
	switch {
	case w.options.Ordered || w.options.Idempotent && !w.known:
		return 1
	case w.options.Idempotent && w.conn != nil:
		return w.conn.remembers()
	}
	return maxInFlight
}

func (w *Writer) send(b *Batch) error {
	if err := w.prepare(b); err != nil {
		return err
	}
	if b.attempted {
		w.resent.Add(1)
	}
	b.state, b.attempted = inFlight, true
	w.numInFlight++
	// The channel is buffered for a full window, so the callback never blocks.
	err := w.conn.produce(b, func(offset int64, err error) { w.results <- produceResult{b, offset, err} })
	if err != nil {
		b.state = waiting
		w.numInFlight--
		return fmt.Errorf("send batch: %w", err)
	}
	return nil
}

// prepare connects if necessary and assigns the batch its sequence number.
func (w *Writer) prepare(b *Batch) (err error) {
	if w.conn == nil {
		if w.conn, err = w.leader.connect(w.failures); err != nil {
			return err
		}
	}
	if !w.options.Idempotent {
		b.stamp(noIdentity, -1)
		return nil
	}
	if w.needsRenewal {
		if err := w.identify(); err != nil {
			return err
		}
	}
	if b.generation != w.generation {
		b.generation = w.generation
		b.stamp(w.id, w.sequence)
		w.sequence = advance(w.sequence, b.Len())
	}
	return nil
}

// identify obtains a new producer ID or epoch. No batch may be in flight.
func (w *Writer) identify() error {
	id, err := w.renew(w.conn, w.id)
	if err == nil {
		w.adopt(id)
	}
	return err
}

// adopt switches to a new identity and resets the sequence number.
func (w *Writer) adopt(id Identity) {
	w.id, w.sequence, w.known, w.needsRenewal, w.renewed = id, 0, false, false, time.Now()
	w.generation++
}

// handleResult processes the outcome of a produce request.
func (w *Writer) handleResult(a produceResult) error {
	w.numInFlight--
	a.batch.state = waiting
	var err error
	switch {
	// A duplicate sequence error means that the batch was written, although the broker no longer has its
	// offset.
	case a.err == nil, errors.Is(a.err, sarama.ErrDuplicateSequenceNumber):
		a.batch.state, a.batch.offset = acknowledged, a.offset
		w.known, w.gaps = true, 0
		w.release(false)
	default:
		err = w.handleError(a.batch, a.err)
	}
	w.backOff()
	return err
}
