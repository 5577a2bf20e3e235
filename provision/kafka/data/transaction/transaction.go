// Package transaction finds open transactions, determines which of them are hanging, and aborts them (KIP-664). It sends only
// Kafka requests, and reports as unknown what the client may not read.
//
// This package is not part of weir's public API.
package transaction

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// The states of a transaction that is open in a partition, but that no coordinator has reported.
const (
	// Hanging means that no coordinator tracks the transaction, so it never times out.
	Hanging = "Hanging"
	// Unknown means that it may be tracked or hanging.
	Unknown = "Unknown"
)

// Transaction is a producer's current or latest transaction. Its JSON form is stable: fields are only ever added.
type Transaction struct {
	// ID is the transactional id. It is empty if no coordinator has reported one.
	ID string `json:"transactionalId,omitempty"`
	// State is the coordinator's state, such as Ongoing, or Hanging or Unknown.
	State string `json:"state"`
	// Reason explains the state Unknown.
	Reason string `json:"reason,omitempty"`
	// ProducerID, ProducerEpoch and Coordinator are -1 if they are unknown.
	ProducerID    int64 `json:"producerId"`
	ProducerEpoch int16 `json:"producerEpoch"`
	Coordinator   int32 `json:"coordinator"`
	// Start is when the transaction began. In the states Hanging and Unknown, it is the timestamp of the producer's last
	// record, which the producer chooses. It is omitted if it is unknown.
	Start time.Time `json:"start,omitzero"`
	// TimeoutMs is the producer's transaction.timeout.ms, or 0 in the states Hanging and Unknown.
	TimeoutMs int64 `json:"timeoutMs"`
	// Partitions lists the partitions that have no marker yet. There is exactly one in the states Hanging and Unknown.
	Partitions []Partition `json:"partitions"`

	coordinatorEpoch int32
	// owner is set for a hanging transaction whose producer can still write with the same epoch.
	owner *Transaction
}

// Partition is a partition that a transaction includes.
type Partition struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// FirstOffset is the offset of the transaction's first record, or -1 if it has none or is unknown.
	FirstOffset int64 `json:"firstOffset"`
}

// Key identifies the partition.
func (p Partition) Key() rawrequest.Partition { return rawrequest.Partition{Topic: p.Topic, ID: p.ID} }

func (t Transaction) index(at rawrequest.Partition) int {
	return slices.IndexFunc(t.Partitions, func(p Partition) bool { return p.Key() == at })
}

// FirstOffset returns the offset of the transaction's first record in a partition, or -1.
func (t Transaction) FirstOffset(at rawrequest.Partition) int64 {
	if i := t.index(at); i >= 0 {
		return t.Partitions[i].FirstOffset
	}
	return -1
}

// Tracked reports whether a coordinator has reported the transaction.
func (t Transaction) Tracked() bool { return t.State != Hanging && t.State != Unknown }

// Open reports whether the transaction has started and is not complete.
func (t Transaction) Open() bool {
	return !t.Tracked() || slices.Contains(rawrequest.OpenTransactions().StateFilters, t.State)
}

// Age returns the time since Start in whole seconds, or 0 if it is unknown.
func (t Transaction) Age(now time.Time) time.Duration {
	if t.Start.IsZero() {
		return 0
	}
	return max(0, now.Sub(t.Start)).Truncate(time.Second)
}

// Timeout returns TimeoutMs as a duration.
func (t Transaction) Timeout() time.Duration { return time.Duration(t.TimeoutMs) * time.Millisecond }

// String names the transaction in a message.
func (t Transaction) String() string {
	switch {
	case t.ID != "":
		return "transaction " + remote.QuoteText(t.ID)
	case t.ProducerID >= 0:
		return fmt.Sprintf("the transaction of producer %d", t.ProducerID)
	}
	return "the transaction of an unknown producer"
}

// Blocked lists the partitions in which the transaction has records, with their first offsets, for a message.
func (t Transaction) Blocked() string {
	var all []string
	for _, p := range t.Partitions {
		if p.FirstOffset >= 0 {
			all = append(all, fmt.Sprintf("%s at offset %d", p.Key(), p.FirstOffset))
		}
	}
	return phrase.List(all)
}

// Selector returns the arguments that select the transaction in ops transaction describe and abort.
func (t Transaction) Selector() string {
	if t.Tracked() {
		return remote.Argument(t.ID, "TRANSACTIONAL_ID")
	}
	p := t.Partitions[0]
	return fmt.Sprintf("--topic %s --partition %d --start-offset %d", remote.Quote(remote.Plain(p.Topic)), p.ID, p.FirstOffset)
}

// Cluster is the cluster that the requests go to. View needs only the brokers and the partitions' leaders.
type Cluster struct {
	Access adminapi.Access
	View   cluster.View
}

// config raises the protocol version if it is only a default, because sarama would refuse the requests of Kafka 3.0.
func (c Cluster) config(ctx context.Context) *sarama.Config {
	config := c.Access.Config(ctx)
	if c.Access.Negotiates && !config.Version.IsAtLeast(sarama.V3_0_0_0) {
		config.Version = sarama.V3_0_0_0
	}
	return config
}
