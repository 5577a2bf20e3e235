// Package kafkaclient provides the Kafka client configuration that the jobs share, and helpers to wait for topics
// that are created elsewhere.
//
// This package is not part of weir's public API.
package kafkaclient

import (
	"context"
	"net"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

// Network timeouts and retry backoff. The timeouts determine how quickly a client detects a broker whose host
// died without closing its connections.
const (
	dialTimeout = 5 * time.Second
	// requestTimeout is about a third of the brokers' own 30 s produce timeout. An out-of-sync follower has
	// been dropped from the ISR by then.
	requestTimeout = 10 * time.Second
	// maxBackoff ensures that a new leader is used within a second of its election, which can take as long as
	// the 18 s session timeout.
	maxBackoff   = time.Second
	firstBackoff = 100 * time.Millisecond
)

// Config returns the base configuration for all of the jobs' clients.
func Config(clientID string, v Version) *sarama.Config {
	c := sarama.NewConfig()
	c.ClientID = clientID
	c.Net.DialTimeout = dialTimeout
	c.Net.ReadTimeout = requestTimeout
	c.Net.WriteTimeout = requestTimeout
	// Topics must be declared with their partition count and replication factor, never auto-created by a
	// metadata request.
	c.Metadata.AllowAutoTopicCreation = false
	c.Metadata.Full = false
	c.Consumer.IsolationLevel = sarama.ReadCommitted
	c.Consumer.Offsets.AutoCommit.Enable = false
	v.apply(c)
	return c
}

// ProducerConfig returns the configuration for a producer that does not lose, duplicate or reorder messages
// during broker restarts and leader changes. It is idempotent, uses acks=all, and retries for at least the
// given timeout.
//
// Metadata retries matter as much as produce retries: if a partition is leaderless for longer than they last,
// sarama fails messages that it never sent.
//
// Legacy brokers do not support idempotence, so retries may create duplicates on them.
func ProducerConfig(clientID string, v Version, timeout time.Duration) *sarama.Config {
	c := Config(clientID, v)
	retries := int(timeout/maxBackoff) + 10 // the first retries back off for less than maxBackoff
	c.Metadata.Retry.Max = retries
	c.Metadata.Retry.BackoffFunc = Backoff
	c.Metadata.Timeout = timeout
	c.Producer.Idempotent = !v.IsLegacy()
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Net.MaxOpenRequests = 1 // required for idempotence; preserves ordering
	c.Producer.Retry.Max = retries
	c.Producer.Retry.BackoffFunc = Backoff
	c.Producer.Return.Successes = true
	c.Producer.Return.Errors = true
	return c
}

// Backoff returns the delay before the given retry. It starts at 100 ms and doubles up to 1 s.
func Backoff(retries, _ int) time.Duration {
	pause := firstBackoff
	for ; retries > 1 && pause < maxBackoff; retries-- {
		pause *= 2
	}
	return min(pause, maxBackoff)
}

// Pause sleeps for the Backoff of the given retry. If ctx is done first, it returns the cancellation cause.
func Pause(ctx context.Context, retries int) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(Backoff(retries, 0)):
		return nil
	}
}

// Brokers splits a bootstrap list of the form "host:port,host:port". It returns false if the list is empty or
// an entry is malformed.
func Brokers(bootstrap string) ([]string, bool) {
	var brokers []string
	for entry := range strings.SplitSeq(bootstrap, ",") {
		entry = strings.TrimSpace(entry)
		if host, port, err := net.SplitHostPort(entry); err != nil || host == "" || port == "" {
			return nil, false
		}
		brokers = append(brokers, entry)
	}
	return brokers, true
}
