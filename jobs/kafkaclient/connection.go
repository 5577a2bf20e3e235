package kafkaclient

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

// Connection is a raw connection to a broker. sarama sets it up, including TLS and authentication. Afterward it
// is used directly, because sarama allocates a struct per record, which costs more than everything else a job
// does with that record. Requests made through Broker must complete before the raw connection is used.
type Connection struct {
	net.Conn
	Broker *sarama.Broker
	// versions holds the API versions from the handshake. It is nil if there was none.
	versions []sarama.ApiVersionsResponseKey
}

// Dial opens a raw connection to the broker at address.
func Dial(address string, config *sarama.Config) (*Connection, error) {
	own := *config
	capture := &capturingDialer{config: config}
	own.Net.Proxy.Enable, own.Net.Proxy.Dialer, own.Net.TLS.Enable = true, capture, false
	broker, err := Connect(address, &own)
	if err != nil {
		return nil, err
	}
	c := &Connection{Conn: capture.conn.Conn, Broker: broker}
	if config.ApiVersionsRequest {
		c.versions = capture.conn.versions()
	}
	return c, nil
}

// Connect opens a sarama connection to the broker at address.
func Connect(address string, config *sarama.Config) (*sarama.Broker, error) {
	broker, err := rawrequest.Connect(config, address)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	return broker, nil
}

// Close closes the connection.
func (c *Connection) Close() error { return c.Broker.Close() }

// HighestVersion returns the highest version of an API between oldest and newest that the broker supports.
func (c *Connection) HighestVersion(key, oldest, newest int16) (int16, error) {
	if c.versions == nil {
		response, err := c.Broker.ApiVersions(&sarama.ApiVersionsRequest{})
		if err != nil {
			return 0, fmt.Errorf("get API versions from %s: %w", c.Broker.Addr(), err)
		}
		c.versions = response.ApiKeys
	}
	for _, k := range c.versions {
		if k.ApiKey == key && k.MinVersion <= newest && k.MaxVersion >= oldest {
			return min(k.MaxVersion, newest), nil
		}
	}
	return 0, fmt.Errorf("broker %s does not support versions %d to %d of API key %d; Kafka 0.11 to 4.x is required", c.Broker.Addr(), oldest, newest, key)
}

// capturingDialer dials the way sarama would, and keeps a reference to the connection.
type capturingDialer struct {
	config *sarama.Config
	conn   *handshakeRecorder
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
	if err != nil {
		return nil, err
	}
	d.conn = &handshakeRecorder{Conn: c}
	return d.conn, nil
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
