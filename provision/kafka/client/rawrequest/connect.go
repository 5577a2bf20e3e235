package rawrequest

import (
	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// Connect opens a connection to the broker at address (host:port) and waits until it is established.
func Connect(c *sarama.Config, address string) (*sarama.Broker, error) {
	b := sarama.NewBroker(address)
	if err := b.Open(c); err != nil {
		return nil, err
	}
	if _, err := b.Connected(); err != nil {
		_ = b.Close() // best effort; the connection never opened
		return nil, err
	}
	return b, nil
}

// UseSASL configures a sarama client for SASL/PLAIN or SASL/SCRAM.
func UseSASL(c *sarama.Config, mechanism, user, password string) {
	s := &c.Net.SASL
	s.Enable, s.Handshake, s.Version = true, true, sarama.SASLHandshakeV1
	s.User, s.Password, s.Mechanism = user, password, sarama.SASLMechanism(mechanism)
	s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return NewSCRAM(mechanism) }
}

// IsSCRAM reports whether [NewSCRAM] supports a SASL mechanism.
func IsSCRAM(mechanism string) bool {
	return mechanism == sarama.SASLTypeSCRAMSHA256 || mechanism == sarama.SASLTypeSCRAMSHA512
}

// NewSCRAM returns a client for one authentication with SCRAM-SHA-256, or otherwise with SCRAM-SHA-512.
func NewSCRAM(mechanism string) sarama.SCRAMClient {
	if mechanism == sarama.SASLTypeSCRAMSHA256 {
		return &conversation{hash: scram.SHA256}
	}
	return &conversation{hash: scram.SHA512}
}

// conversation adapts a SCRAM client to sarama.SCRAMClient.
type conversation struct {
	hash scram.HashGeneratorFcn
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient. It skips SASLprep, as Kafka does (ScramFormatter.normalize).
func (c *conversation) Begin(user, password, authorization string) error {
	client, err := c.hash.NewClientUnprepped(user, password, authorization)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}
