package kafkaclient

import (
	"fmt"

	"github.com/IBM/sarama"
)

// Version is the version of legacy brokers, which cannot report it themselves. The zero value represents
// brokers that support version negotiation (Kafka 0.10 and later, KIP-35).
type Version struct{ number sarama.KafkaVersion }

// newest is the latest protocol version that sarama fully supports. It is the starting point for version
// negotiation.
var newest = sarama.V2_8_0_0

// ParseVersion parses a Kafka version such as "0.8.2.1". It returns the zero Version for an empty string and
// for versions that support negotiation.
func ParseVersion(text string) (Version, error) {
	if text == "" {
		return Version{}, nil
	}
	number, err := sarama.ParseKafkaVersion(text)
	switch {
	case err != nil:
		return Version{}, fmt.Errorf("invalid Kafka version %q: expected a version such as 0.8.2.1", text)
	case number.IsAtLeast(sarama.V0_10_0_0):
		return Version{}, nil
	case !number.IsAtLeast(sarama.V0_8_2_0):
		return Version{}, fmt.Errorf("version %s is not supported: Kafka 0.8.2.0 or later is required to store consumer group offsets", text)
	}
	return Version{number}, nil
}

// IsLegacy reports whether the brokers are older than Kafka 0.10. Such brokers support neither timestamps (added in
// 0.10), headers (added in 0.11) nor idempotence, and need legacy request versions.
func (v Version) IsLegacy() bool { return v != Version{} }

// IsLegacy reports whether c is configured for brokers older than Kafka 0.10.
func IsLegacy(c *sarama.Config) bool { return !c.Version.IsAtLeast(sarama.V0_10_0_0) }

func (v Version) apply(c *sarama.Config) {
	c.Version = newest
	if v.IsLegacy() {
		c.Version, c.ApiVersionsRequest = v.number, false
		c.Consumer.IsolationLevel = sarama.ReadUncommitted // legacy brokers do not support transactions
	}
}
