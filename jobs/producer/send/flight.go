package send

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// answer holds the result of a batch that was sent.
type produceResult struct {
	batch  *Batch
	offset int64
	err    error
}

// launch sends as many batches as the window allows. An error ends writing.
func (w *Writer) sendPending() error {
	if err := w.checkTimeout(time.Now()); err != nil { // after a sleep, nothing else has looked yet
		return err
	}
	for w.sendErr == nil && w.numInFlight < w.inFlightLimit() {
		more, err := w.sendNext()
		if err != nil {
			w.disconnect() // those in flight are answered with an error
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

// forward sends the next batch that waits; false if none can be sent now. While an
// identity is renewed, no batch may be without an answer.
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

// width returns how many batches may be in flight now. Brokers that do not know sequence
// numbers would accept the batches after a failed one, and then the failed one.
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
	// The channel has room for the answers to all batches in flight.
	err := w.conn.produce(b, func(offset int64, err error) { w.results <- produceResult{b, offset, err} })
	if err != nil {
		b.state = waiting
		w.numInFlight--
		return fmt.Errorf("send: %w", err)
	}
	return nil
}

// prepare connects, and gives the batch its number.
func (w *Writer) prepare(b *Batch) (err error) {
	if w.conn == nil {
		if w.conn, err = w.leader.connect(w.failures > 0); err != nil {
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

// identify takes a new producer id or epoch; nothing is in flight then.
func (w *Writer) identify() error {
	id, err := w.renew(w.conn, w.id)
	if err == nil {
		w.adopt(id)
	}
	return err
}

// adopt begins to send under an identity.
func (w *Writer) adopt(id Identity) {
	w.id, w.sequence, w.known, w.needsRenewal, w.renewed = id, 0, false, false, time.Now()
	w.generation++
}

// land takes an answer.
func (w *Writer) handleResult(a produceResult) error {
	w.numInFlight--
	a.batch.state = waiting
	var err error
	switch {
	// A duplicate so old that the broker has forgotten its offset is there.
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
