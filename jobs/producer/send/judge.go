package send

import (
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/cluster"
)

// gapEvidence is the number of times that a broker must refuse a sequence number
// before records count as lost: each time its leader is looked up anew.
const maxSequenceErrors = 3

// judge decides what the failure of a batch means: it returns the error that ends
// writing, or nil if the batch is sent again.
func (w *Writer) handleError(b *Batch, err error) error {
	first := b == w.open[0] // so that all before it is acknowledged
	if err := w.fatalError(err); err != nil {
		return err
	}
	switch {
	case errors.Is(err, sarama.ErrOutOfOrderSequenceNumber) && first:
		if w.gaps++; w.gaps >= maxSequenceErrors {
			return &LostError{Topic: w.options.Topic, Partition: w.partition, LastOffset: w.lastOffset, Err: err}
		}
	case errors.Is(err, sarama.ErrUnknownProducerID) && first:
		// The brokers before Kafka 2.4 forget a producer with its last record,
		// when retention takes that: nothing is lost, its numbers begin anew.
		w.needsRenewal = true
	}
	w.fail(err)
	return nil
}

// final returns the error that ends writing if a retry is of no use.
func (w *Writer) fatalError(err error) error {
	var expired *ExpiredError
	switch {
	case errors.As(err, &expired):
		return expired
	case fenced(err) && w.options.Run != "":
		return &FencedError{Run: w.options.Run, Err: err}
	case fenced(err), nonRetriable(err):
		return w.undelivered(err)
	}
	return nil
}

// fail stops sending; the first reason counts, others follow from it.
func (w *Writer) fail(err error) {
	if w.sendErr == nil {
		w.sendErr = err
	}
	w.backOff()
}

// settle ends a failure once there are answers for all that was in flight: the
// connection is given up, and after a pause sending begins anew.
func (w *Writer) backOff() {
	if w.sendErr == nil || w.numInFlight > 0 || w.pause != nil {
		return
	}
	w.disconnect()
	w.failures++
	if text := w.sendErr.Error(); text != w.lastLogged {
		w.lastLogged = text
		w.log.Warn("cannot send, retrying", "after-offset", w.lastOffset, "error", text)
	}
	w.pause = time.After(cluster.Backoff(w.failures, 0))
}

// release gives acknowledged batches back, in order; at the end also those that
// have one before them that is not acknowledged.
func (w *Writer) release(final bool) {
	now := time.Now()
	for i := 0; i < len(w.open); {
		b := w.open[i]
		if b.state != acknowledged {
			if !final {
				break
			}
			i++
			continue
		}
		w.open = slices.Delete(w.open, i, i+1)
		w.acked.Add(int64(b.Len()))
		if b.offset >= 0 {
			w.lastOffset = b.offset + int64(b.Len()) - 1
		}
		w.options.Acknowledged(b, now)
		b.reset()
		w.free <- b
		w.recovered()
	}
	w.updateOldest()
}

func (w *Writer) recovered() {
	if w.lastLogged != "" {
		w.log.Info("sending again", "offset", w.lastOffset)
	}
	w.failures, w.lastLogged = 0, ""
}
