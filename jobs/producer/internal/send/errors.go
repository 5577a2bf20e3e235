package send

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// UndeliveredError means that a record was not acknowledged within the delivery timeout, or was rejected with a
// non-retriable error. The record may still have been written, because only the response may have been lost.
type UndeliveredError struct {
	Topic     string
	Partition int32
	// Value is the value of the first unacknowledged record.
	Value string
	// Open is the number of submitted but unacknowledged records in the partition, including this one.
	Open int
	Err  error
}

func (e *UndeliveredError) Error() string {
	if errors.Is(e.Err, sarama.ErrTopicAuthorizationFailed) {
		return fmt.Sprintf("not authorized to write to topic %s: message %q was rejected", e.Topic, e.Value)
	}
	return fmt.Sprintf("message %q was not acknowledged (%d unacknowledged in topic %s partition %d): %v; check that the partition has a leader and enough in-sync replicas",
		e.Value, e.Open, e.Topic, e.Partition, e.Err)
}

func (e *UndeliveredError) Unwrap() error { return e.Err }

// LostError means that the cluster has lost records that it acknowledged.
type LostError struct {
	Topic     string
	Partition int32
	// LastOffset is the offset of the last acknowledged record.
	LastOffset int64
	Err        error
}

func (e *LostError) Error() string {
	return fmt.Sprintf("topic %s partition %d lost acknowledged records (last acknowledged offset %d): %v; an unclean leader election may "+
		"have occurred, so check unclean.leader.election.enable and min.insync.replicas with kafka-configs.sh --describe",
		e.Topic, e.Partition, e.LastOffset, e.Err)
}

func (e *LostError) Unwrap() error { return e.Err }

// FencedError means that another process has taken over the run.
type FencedError struct {
	Run string
	Err error
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("another producer has taken over run %q (%v); stop one of the producers or give it a different --run-id", e.Run, e.Err)
}

func (e *FencedError) Unwrap() error { return e.Err }

// ExpiredError means that the run's transactional ID has expired, so it is impossible to tell whether another
// process took over the run in the meantime.
type ExpiredError struct{ Run string }

func (e *ExpiredError) Error() string {
	return fmt.Sprintf("the transactional id of run %q expired because the producer was disconnected for longer than transactional.id.expiration.ms; "+
		"restart the producer to resume after the last message in the topic", e.Run)
}

// nonRetriableErrors lists the error codes that a retry cannot fix. All other codes, including unknown ones,
// are retried until the delivery timeout.
var nonRetriableErrors = []sarama.KError{
	sarama.ErrMessageSizeTooLarge, sarama.ErrMessageSetSizeTooLarge, sarama.ErrInvalidTopic,
	sarama.ErrInvalidRequiredAcks, sarama.ErrTopicAuthorizationFailed, sarama.ErrClusterAuthorizationFailed,
	sarama.ErrTransactionalIDAuthorizationFailed, sarama.ErrInvalidTimestamp, sarama.ErrUnsupportedVersion,
	sarama.ErrUnsupportedForMessageFormat, sarama.ErrPolicyViolation, sarama.ErrUnsupportedCompressionType,
	sarama.ErrInvalidRecord, sarama.ErrInvalidRequest,
}

// nonRetriable reports whether err is in nonRetriableErrors or is an encoding error, in which case nothing was
// sent.
func nonRetriable(err error) bool {
	var kafka sarama.KError
	if errors.As(err, &kafka) {
		for _, r := range nonRetriableErrors {
			if kafka == r {
				return true
			}
		}
	}
	var encoding sarama.PacketEncodingError
	return errors.As(err, &encoding) || errors.Is(err, sarama.ErrUnsupportedVersion)
}

// fenced reports whether err means that another process now owns the producer ID.
func fenced(err error) bool {
	return errors.Is(err, sarama.ErrInvalidProducerEpoch) || errors.Is(err, sarama.ErrProducerFenced)
}
