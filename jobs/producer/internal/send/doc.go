// Package send writes to partitions with raw Produce requests. Unlike sarama's producer, it needs no channel
// send per record: the caller encodes records directly into a wire-format batch and submits the whole batch.
//
// With acks=all, the writer is idempotent. Every submitted record is then written exactly once and in order,
// despite broker failures, leader changes and broken connections. Otherwise Run returns an error that
// identifies the records whose outcome is unknown. This works as follows:
//
//   - Each partition has its own producer ID, connection and in-flight window (5 batches, the number that a
//     broker caches; KAFKA-5494), so partitions need no coordination.
//   - A batch that gets no response or a retriable error is resent with the same sequence number, so that the
//     broker can detect a duplicate. Until the first acknowledgement for a producer ID, only one batch is in
//     flight. A broker accepts any sequence number from an unknown producer (KIP-360), so two in-flight batches
//     could be reordered.
//   - If a broker rejects a sequence number although all earlier batches were acknowledged, acknowledged
//     records have been lost, and Run fails. Bumping the epoch and continuing, as other producers do, would
//     hide the loss.
//
// Without idempotence, records are not lost as long as acknowledgements are requested, but a failure can
// duplicate or reorder them.
//
// A run can be resumed after its process was killed. TakeOver fences any messages from that process that are
// still in flight, and Last finds the last one that was written.
//
// A run's producer identity is renewed every hour, because the cluster expires idle transactional IDs.
//
// The package uses v2 record batches, which require Kafka 0.11 or later. Brokers expire a producer ID after a
// day without records (producer.id.expiration.ms), so a batch is never resent after half of that time.
package send
