package console

import (
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
)

// recordFormatVersion is the record format used to compute sizes. Version 2, used since Kafka 0.11, has
// slightly more overhead than its predecessor.
const recordFormatVersion = 2

// declares reports whether the stack declares the topic.
func declares(s *opsconn.Session, topic string) bool {
	return slices.ContainsFunc(s.Cluster.Topics, func(t inventory.Topic) bool { return t.Name == topic })
}

// refused returns the error for a record that was not written, including its line number.
func (w *writer) refused(failed *sarama.ProducerError) error {
	line := failed.Msg.Metadata.(*delivery).line
	if errors.Is(failed.Err, sarama.ErrMessageSizeTooLarge) {
		return w.tooLarge(line, failed.Msg.ByteSize(recordFormatVersion))
	}
	return fmt.Errorf("line %d: %w", line, failed.Err)
}

// tooLarge returns the error for an oversized record, with a hint on raising the topic's limit.
func (w *writer) tooLarge(line, size int) error {
	if w.limitDenied && size <= w.limit { // only the broker can have rejected it
		return hint.Wrap(fmt.Errorf("line %d: the record is %d bytes, which is more than topic %s accepts", line, size, w.Topic),
			"send smaller records, or ask the cluster's operator to raise the topic's max.message.bytes")
	}
	if w.limitDenied {
		return fmt.Errorf("line %d: the record is %d bytes, and the topic's limit is unknown: %w", line, size, adminapi.MissingPermission("topic "+w.Topic, "DescribeConfigs"))
	}
	const step = 1 << 20
	need := (size/step + 1) * step
	help := fmt.Sprintf("run `ops topic alter %s --config max.message.bytes=%d`", w.Topic, need)
	if w.declared {
		help = fmt.Sprintf("set max.message.bytes to %d in the topic's config in the stack file, then run `ops up`", need)
	}
	return hint.Wrap(fmt.Errorf("line %d: the record is %d bytes, but topic %s accepts at most %d bytes", line, size, w.Topic, w.limit),
		"to raise the limit, %s", help)
}
