// Package rawrequest holds the Kafka requests that both the jobs and the deployment code send on a dedicated connection:
// requests for records and offsets, and any that sarama does not support, encoded by kmsg. The caller opens the
// connection, authenticates, chooses the request version and sets the deadlines. It also reads a broker's TLS certificate.
//
// It is the only provision package that jobs may import, so it must not import any other weir package.
//
// This package is not part of weir's public API.
package rawrequest

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client sends requests on one connection, which must have no other request in flight. It is not safe for
// concurrent use. After an error, close the connection, because part of a response may still be unread.
type Client struct {
	conn             io.ReadWriter
	formatter        *kmsg.RequestFormatter
	maxResponseBytes int
	correlationID    int32  // of the latest request; the first one is 1
	encoded          []byte // reusable request buffer
}

// NewClient returns a client that identifies itself as clientID and rejects responses larger than
// maxResponseBytes.
func NewClient(conn io.ReadWriter, clientID string, maxResponseBytes int) *Client {
	return &Client{conn: conn, formatter: kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)), maxResponseBytes: maxResponseBytes}
}

// Exchange sends a request and returns the response. A response that is only partially decoded is returned
// together with an error. I/O errors are returned unwrapped.
func (c *Client) Exchange(request kmsg.Request) (kmsg.Response, error) {
	return c.ExchangeInto(request, new([]byte))
}

// ExchangeInto is like Exchange, but reads the response into *buf, which it replaces if it is too small. The
// response's byte slices alias *buf.
func (c *Client) ExchangeInto(request kmsg.Request, buf *[]byte) (kmsg.Response, error) {
	c.correlationID++
	c.encoded = c.formatter.AppendRequest(c.encoded[:0], request, c.correlationID)
	if _, err := c.conn.Write(c.encoded); err != nil {
		return nil, err
	}
	frame, err := ReadFrame(c.conn, *buf, c.maxResponseBytes)
	if err != nil {
		return nil, err
	}
	*buf = frame
	return decode(frame, request, c.correlationID)
}

// ReadFrame reads a size-prefixed response of at most maxBytes and returns it without the prefix. It reuses buf
// if its capacity is sufficient.
func ReadFrame(r io.Reader, buf []byte, maxBytes int) ([]byte, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if int64(size) > int64(maxBytes) {
		return nil, fmt.Errorf("invalid response size %d: expected at most %d bytes", size, maxBytes)
	}
	if cap(buf) < int(size) {
		buf = make([]byte, size)
	}
	if _, err := io.ReadFull(r, buf[:size]); err != nil {
		return nil, err
	}
	return buf[:size], nil
}

// decode checks the header of the response to request, and decodes its body.
func decode(frame []byte, request kmsg.Request, correlationID int32) (kmsg.Response, error) {
	header := responseHeaderSize(request)
	if len(frame) < header {
		return nil, fmt.Errorf("invalid response size %d: expected at least %d bytes", len(frame), header)
	}
	if got := int32(binary.BigEndian.Uint32(frame)); got != correlationID {
		return nil, fmt.Errorf("correlation id mismatch: got %d, expected %d", got, correlationID)
	}
	response := request.ResponseKind()
	if err := response.ReadFrom(frame[header:]); err != nil {
		return response, fmt.Errorf("decode response: %w", err)
	}
	return response, nil
}

// responseHeaderSize returns the size of the response header: a correlation ID and, for flexible versions
// (KIP-482), a tagged field count that is assumed to be zero. ApiVersions responses always omit the count,
// because the client may not support tagged fields (KIP-511).
func responseHeaderSize(request kmsg.Request) int {
	const correlationID = 4
	if _, isAPIVersions := request.(*kmsg.ApiVersionsRequest); isAPIVersions || !request.IsFlexible() {
		return correlationID
	}
	return correlationID + 1
}
