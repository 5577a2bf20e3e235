package send

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// UndeliveredError means that a record was not acknowledged within the bound, or
// was refused for good. It may be in the topic nevertheless: a missing answer does
// not mean a missing record.
type UndeliveredError struct {
	Topic     string
	Partition int32
	// Value is the first record that is not acknowledged.
	Value string
	// Open counts the records of the partition that were handed over and not
	// acknowledged, this one included.
	Open int
	Err  error
}

func (e *UndeliveredError) Error() string {
	if errors.Is(e.Err, sarama.ErrTopicAuthorizationFailed) {
		return fmt.Sprintf("not allowed to write to topic %s: message %q was refused", e.Topic, e.Value)
	}
	return fmt.Sprintf("message %q was not acknowledged, with %d in all of topic %s partition %d: %v; "+
		"check that the partition has a leader and enough in-sync replicas",
		e.Value, e.Open, e.Topic, e.Partition, e.Err)
}

func (e *UndeliveredError) Unwrap() error { return e.Err }

// LostError means that the cluster no longer has records that it acknowledged.
type LostError struct {
	Topic     string
	Partition int32
	// LastOffset is the offset of the last record that it acknowledged.
	LastOffset int64
	Err        error
}

func (e *LostError) Error() string {
	return fmt.Sprintf("topic %s partition %d lost records that it had acknowledged, the last at offset %d (%v); "+
		"look for an unclean election: kafka-configs.sh --describe shows unclean.leader.election.enable and min.insync.replicas",
		e.Topic, e.Partition, e.LastOffset, e.Err)
}

func (e *LostError) Unwrap() error { return e.Err }

// FencedError means that another process continues the same run.
type FencedError struct {
	Run string
	Err error
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("another producer has taken over the run %q (%v); only one may have it: stop one of them, or give it another run", e.Run, e.Err)
}

func (e *FencedError) Unwrap() error { return e.Err }

// ForgottenError means that the cluster can no longer tell whether another process
// had the run meanwhile.
type ExpiredError struct{ Run string }

func (e *ExpiredError) Error() string {
	return fmt.Sprintf("the cluster has forgotten who had the run %q: this producer had not reached it for longer than transactional.id.expiration.ms; "+
		"start it again: it continues after what the topic holds", e.Run)
}

// refusals lists the answers that a retry does not change. All others may be
// temporary, also those that are unknown here: the bound limits the retries.
var nonRetriableErrors = []sarama.KError{
	sarama.ErrMessageSizeTooLarge, sarama.ErrMessageSetSizeTooLarge, sarama.ErrInvalidTopic,
	sarama.ErrInvalidRequiredAcks, sarama.ErrTopicAuthorizationFailed, sarama.ErrClusterAuthorizationFailed,
	sarama.ErrTransactionalIDAuthorizationFailed, sarama.ErrInvalidTimestamp, sarama.ErrUnsupportedVersion,
	sarama.ErrUnsupportedForMessageFormat, sarama.ErrPolicyViolation, sarama.ErrUnsupportedCompressionType,
	sarama.ErrInvalidRecord, sarama.ErrInvalidRequest,
}

// refused reports whether an error is one of the refusals, or an error of encoding,
// after which nothing was sent.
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

// fenced reports whether an answer means that the producer id belongs to another process.
func fenced(err error) bool {
	return errors.Is(err, sarama.ErrInvalidProducerEpoch) || errors.Is(err, sarama.ErrProducerFenced)
}
