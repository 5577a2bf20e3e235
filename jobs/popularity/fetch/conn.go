package fetch

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/cluster"
)

// conn is a broker connection used only for Fetch requests. sarama's request types lack the fields needed to
// skip empty batches and to detect log truncation.
type conn struct {
	*cluster.Connection
	version     int16 // Fetch version, or 0 for brokers older than 0.10
	clientID    string
	timeout     time.Duration
	correlation int32
	request     []byte // reusable request buffer
	stop        func() bool
}

// dial connects to the broker at address. Canceling ctx makes I/O on the connection fail immediately.
func dial(ctx context.Context, address string, config *sarama.Config) (*conn, error) {
	connection, err := cluster.Dial(address, config)
	if err != nil {
		return nil, err
	}
	version := int16(0)
	if !cluster.Old(config) {
		if version, err = connection.Newest(fetchKey, oldestFetch, newestFetch); err != nil {
			_ = connection.Close() // nothing has been written that could be lost
			return nil, err
		}
	}
	c := &conn{Connection: connection, version: version, clientID: config.ClientID, timeout: config.Net.ReadTimeout}
	c.stop = context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	return c, nil
}

// close closes the connection. The error is ignored because the connection is only used for reading.
func (c *conn) close() {
	c.stop()
	_ = c.Close()
}

// maxResponse is the maximum response size. It is much larger than the requested size, because the broker
// always returns at least one whole batch.
const maxResponse = 100 << 20

// fetch sends a request and reads the response into a buffer.
func (c *conn) fetch(r request, into *buffer) (response, error) {
	if c.version == 0 {
		return c.fetchOld(r)
	}
	c.correlation++
	c.request = r.append(c.request[:0], c.version, c.correlation, c.clientID)
	if err := c.SetDeadline(time.Now().Add(c.timeout + maxWait)); err != nil {
		return response{}, err
	}
	if _, err := c.Write(c.request); err != nil {
		return response{}, err
	}
	frame, err := c.Frame(maxResponse, into.frame)
	if err != nil {
		return response{}, err
	}
	return parse(frame, c.version, c.correlation, r.partition)
}

// buffer holds the reusable memory for a response: the raw bytes, the parsed batches and the decompressed
// records.
type buffer struct {
	bytes   []byte
	batches []batch
	scratch []byte
}

func (b *buffer) frame(size int) []byte {
	if cap(b.bytes) < size {
		b.bytes = make([]byte, size)
	}
	b.bytes = b.bytes[:size]
	b.scratch = b.scratch[:0]
	return b.bytes
}
