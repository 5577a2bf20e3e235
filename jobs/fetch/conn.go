package fetch

import (
	"context"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// conn is a broker connection used only for Fetch requests. sarama's request types lack the fields needed to
// skip empty batches and to detect log truncation.
type conn struct {
	*kafkaclient.Connection
	client  *rawrequest.Client
	version int16 // Fetch version, or 0 for brokers older than 0.10
	timeout time.Duration
	stop    func() bool
}

// dial connects to the broker at address. Canceling ctx makes I/O on the connection fail immediately.
func dial(ctx context.Context, address string, config *sarama.Config) (*conn, error) {
	connection, err := kafkaclient.Dial(address, config)
	if err != nil {
		return nil, err
	}
	version := int16(0)
	if !kafkaclient.IsLegacy(config) {
		if version, err = connection.HighestVersion(fetchKey, oldestFetch, newestFetch); err != nil {
			_ = connection.Close() // nothing has been written that could be lost
			return nil, err
		}
	}
	c := &conn{Connection: connection, client: rawrequest.NewClient(connection, config.ClientID, maxResponse), version: version, timeout: config.Net.ReadTimeout}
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

// fetch sends a request and reads the response into a buffer. The returned records alias the buffer.
func (c *conn) fetch(r request, into *buffer) (response, error) {
	if c.version == 0 {
		return c.fetchOld(r)
	}
	if err := c.SetDeadline(time.Now().Add(c.timeout + maxWait)); err != nil {
		return response{}, err
	}
	into.scratch = into.scratch[:0]
	all, err := c.client.ExchangeInto(r.message(c.version), &into.bytes)
	if err != nil {
		return response{}, err
	}
	return partitionResponse(all.(*kmsg.FetchResponse), r.partition), nil
}

// buffer holds the reusable memory for a response: the raw bytes, the parsed batches and the decompressed
// records.
type buffer struct {
	bytes   []byte
	batches []batch
	scratch []byte
}
