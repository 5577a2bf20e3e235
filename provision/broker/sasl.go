package broker

import (
	"errors"
	"fmt"
	"io"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"

	"weir/provision/wire"
)

// Authenticate performs SASL authentication on a new connection, so that the client that uses it afterward
// needs no SASL configuration. The mechanism must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Invalid credentials
// result in [ErrWrongPassword].
func Authenticate(conn io.ReadWriter, client string, l Login) error {
	transport := wire.NewClient(conn, client, maxResponseBytes)
	handshake := kmsg.NewPtrSASLHandshakeRequest()
	handshake.SetVersion(1) // version 1 wraps SASL tokens in Kafka requests (KIP-152)
	handshake.Mechanism = l.Mechanism
	raw, err := transport.Exchange(handshake)
	if err != nil {
		return err
	}
	if offered := raw.(*kmsg.SASLHandshakeResponse); offered.ErrorCode != 0 {
		return fmt.Errorf("the broker does not support SASL mechanism %s; enabled mechanisms: %v", l.Mechanism, offered.SupportedMechanisms)
	}
	step := func(string) (string, error) { return "\x00" + l.User + "\x00" + l.Password, nil }
	steps := 1
	if l.Mechanism != sarama.SASLTypePlaintext {
		hash, known := hashes[l.Mechanism]
		if !known {
			return fmt.Errorf("SASL mechanism %s is not supported by weir", l.Mechanism)
		}
		c, err := hash.NewClientUnprepped(l.User, l.Password, "") // Kafka does not normalize passwords (ScramFormatter.normalize)
		if err != nil {
			return err
		}
		conv := c.NewConversation()
		step, steps = conv.Step, 2
	}
	challenge := ""
	for range steps {
		token, err := step(challenge)
		if err != nil {
			return err
		}
		request := kmsg.NewPtrSASLAuthenticateRequest()
		request.SASLAuthBytes = []byte(token)
		raw, err := transport.Exchange(request)
		if errors.Is(err, io.EOF) { // brokers before 1.0 close the connection on failure
			return ErrWrongPassword
		}
		if err != nil {
			return err
		}
		response := raw.(*kmsg.SASLAuthenticateResponse)
		if response.ErrorCode != 0 {
			return ErrWrongPassword
		}
		challenge = string(response.SASLAuthBytes)
	}
	if steps > 1 { // verify the broker's proof that it knows the password
		_, err = step(challenge)
	}
	return err
}

// hashes maps each SCRAM mechanism to its hash function.
var hashes = map[string]scram.HashGeneratorFcn{sarama.SASLTypeSCRAMSHA256: scram.SHA256, sarama.SASLTypeSCRAMSHA512: scram.SHA512}
