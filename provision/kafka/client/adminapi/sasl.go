package adminapi

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

func saslHandshake(mechanism string) *kmsg.SASLHandshakeRequest {
	handshake := kmsg.NewPtrSASLHandshakeRequest()
	handshake.SetVersion(1) // version 1 wraps SASL tokens in Kafka requests (KIP-152)
	handshake.Mechanism = mechanism
	return handshake
}

// Mechanisms returns the SASL mechanisms of a listener. The dialer must not authenticate. enabled is one of them,
// because the broker would log any other as a failed authentication.
func (a Access) Mechanisms(ctx context.Context, address, enabled string) ([]string, error) {
	ctx, cancel := timeout.Limit(ctx, a.Answer)
	defer cancel()
	conn, err := a.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return timeout.Bounded(ctx, func() ([]string, error) {
		raw, err := rawrequest.NewClient(conn, a.Client, maxResponseBytes).Exchange(saslHandshake(enabled))
		if err != nil {
			return nil, err
		}
		return raw.(*kmsg.SASLHandshakeResponse).SupportedMechanisms, nil
	})
}

// Authenticate performs SASL authentication on a new connection, so that the client that uses it afterward
// needs no SASL configuration. The mechanism must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Invalid credentials
// result in [ErrWrongPassword].
func Authenticate(conn io.ReadWriter, client string, l Login) error {
	transport := rawrequest.NewClient(conn, client, maxResponseBytes)
	raw, err := transport.Exchange(saslHandshake(l.Mechanism))
	if err != nil {
		return err
	}
	if offered := raw.(*kmsg.SASLHandshakeResponse); offered.ErrorCode != 0 {
		return fmt.Errorf("the broker does not support SASL mechanism %s; enabled mechanisms: %v", l.Mechanism, offered.SupportedMechanisms)
	}
	step := func(string) (string, error) { return "\x00" + l.User + "\x00" + l.Password, nil }
	steps := 1
	if l.Mechanism != sarama.SASLTypePlaintext {
		if !rawrequest.IsSCRAM(l.Mechanism) {
			return fmt.Errorf("SASL mechanism %s is not supported by weir", l.Mechanism)
		}
		scram := rawrequest.NewSCRAM(l.Mechanism)
		if err := scram.Begin(l.User, l.Password, ""); err != nil {
			return err
		}
		step, steps = scram.Step, 2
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
