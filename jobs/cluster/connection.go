package cluster

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// Connection is a connection to a broker. The client library dials, encrypts and authenticates
// it; after that it is used without the library, which makes a structure for each record: that
// costs more than everything else that a job does with a record. All requests of the library's
// Broker must have been answered before.
type Connection struct {
	net.Conn
	Broker *sarama.Broker
}

// Dial connects to the broker at an address.
func Dial(address string, config *sarama.Config) (*Connection, error) {
	own := *config
	capture := &capturingDialer{config: config}
	own.Net.Proxy.Enable, own.Net.Proxy.Dialer, own.Net.TLS.Enable = true, capture, false
	broker, err := Connect(address, &own)
	if err != nil {
		return nil, err
	}
	return &Connection{capture.conn, broker}, nil
}

// Connect connects to the broker at an address, for requests of the client library.
func Connect(address string, config *sarama.Config) (*sarama.Broker, error) {
	broker := sarama.NewBroker(address)
	err := broker.Open(config)
	if err == nil {
		_, err = broker.Connected() // which waits
	}
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	return broker, nil
}

// Frame reads an answer of at most so many bytes into memory that room returns.
func (c *Connection) Frame(maxBytes int, alloc func(size int) []byte) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if int64(n) > int64(maxBytes) {
		return nil, fmt.Errorf("an answer of %d bytes, want at most %d", n, maxBytes)
	}
	frame := alloc(int(n))
	_, err := io.ReadFull(c, frame)
	return frame, err
}

// Close closes the connection.
func (c *Connection) Close() error { return c.Broker.Close() }

// Newest returns the newest version of a request that both sides support.
func (c *Connection) Newest(key, oldest, newest int16) (int16, error) {
	response, err := c.Broker.ApiVersions(&sarama.ApiVersionsRequest{})
	if err != nil {
		return 0, fmt.Errorf("ask %s for its API versions: %w", c.Broker.Addr(), err)
	}
	for _, k := range response.ApiKeys {
		if k.ApiKey == key && k.MinVersion <= newest && k.MaxVersion >= oldest {
			return min(k.MaxVersion, newest), nil
		}
	}
	return 0, fmt.Errorf("%s supports none of the versions %d to %d of request %d, which Kafka 0.11 to 4 support", c.Broker.Addr(), oldest, newest, key)
}

// capturing dials as the library would and keeps the connection.
type capturingDialer struct {
	config *sarama.Config
	conn   net.Conn
}

// Dial implements proxy.Dialer.
func (d *capturingDialer) Dial(network, address string) (c net.Conn, err error) {
	n := d.config.Net
	if n.Proxy.Enable {
		c, err = n.Proxy.Dialer.Dial(network, address)
	} else {
		c, err = (&net.Dialer{Timeout: n.DialTimeout, KeepAlive: n.KeepAlive, LocalAddr: n.LocalAddr}).Dial(network, address)
	}
	if err == nil && n.TLS.Enable {
		c, err = handshakeTLS(c, address, n.TLS.Config, n.ReadTimeout)
	}
	d.conn = c
	return c, err
}

func handshakeTLS(c net.Conn, address string, config *tls.Config, timeout time.Duration) (net.Conn, error) {
	if config == nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	if config.ServerName == "" {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address)
	}
	encrypted := tls.Client(c, config)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := encrypted.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return encrypted, nil
}
