package send

import (
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

// maxSequenceErrors is the number of out-of-order sequence errors after which acknowledged records are
// considered lost. The leader is looked up again after each one.
const maxSequenceErrors = 3

// handleError handles a failed batch. It returns a fatal error, or nil if the batch will be retried.
func (w *Writer) handleError(b *Batch, err error) error {
	first := b == w.open[0] // if so, all earlier batches are acknowledged
	if err := w.fatalError(err); err != nil {
		return err
	}
	switch {
	case errors.Is(err, sarama.ErrOutOfOrderSequenceNumber) && first:
		if w.gaps++; w.gaps >= maxSequenceErrors {
			return &LostError{Topic: w.options.Topic, Partition: w.partition, LastOffset: w.lastOffset, Err: err}
		}
	case errors.Is(err, sarama.ErrUnknownProducerID) && first:
		// Brokers older than Kafka 2.4 forget a producer when retention deletes its last record. Nothing is
		// lost, but the sequence must restart under a new epoch.
		w.needsRenewal = true
	}
	w.fail(err)
	return nil
}

// fatalError returns the error that stops the writer if err is not retriable, and nil otherwise.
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

// fail suspends sending. Only the first error is kept, because later ones are its consequences.
func (w *Writer) fail(err error) {
	if w.sendErr == nil {
		w.sendErr = err
	}
	w.backOff()
}

// backOff closes a failed connection once every in-flight request has completed, and schedules sending to
// resume after a delay.
func (w *Writer) backOff() {
	if w.sendErr == nil || w.numInFlight > 0 || w.pause != nil {
		return
	}
	w.disconnect()
	w.failures++
	if text := w.sendErr.Error(); text != w.lastLogged {
		w.lastLogged = text
		w.log.Warn("send failed, retrying", "after-offset", w.lastOffset, "error", text)
	}
	w.pause = time.After(kafkaclient.Backoff(w.failures, 0))
}

// release recycles acknowledged batches in order. If final is true, it also releases those that follow an
// unacknowledged batch.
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
		b.Reset()
		w.free <- b
		w.recovered()
	}
	w.updateOldest()
}

func (w *Writer) recovered() {
	if w.lastLogged != "" {
		w.log.Info("sending resumed", "offset", w.lastOffset)
	}
	w.failures, w.lastLogged = 0, ""
}
