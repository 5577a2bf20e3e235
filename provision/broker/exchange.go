package broker

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/timeout"
)

// maxResponseBytes limits the size of a response. A partition being reassigned takes about 50 bytes, and there
// may be 100,000 of them.
const maxResponseBytes = 16 << 20

// Exchange sends one request to the broker at address (host:port) on a new connection and returns the response.
// It is for requests that sarama does not support, in versions with tagged fields (KIP-482). A response that is
// only partially decoded is returned together with an error.
func (a Access) Exchange(ctx context.Context, address string, request kmsg.Request) (kmsg.Response, error) {
	return timeout.Bounded(ctx, func() (kmsg.Response, error) {
		d := dialer{ctx, a}
		conn, err := d.Dial("tcp", address)
		if err != nil {
			return nil, err
		}
		defer conn.Close() //nolint:errcheck // a close error does not affect the result
		if err := conn.SetDeadline(time.Now().Add(d.responseTimeout())); err != nil {
			return nil, err
		}
		response, err := exchange(conn, a.Client, request)
		if err != nil {
			err = fmt.Errorf("broker at %s: %w", address, err)
		}
		return response, err
	})
}

// exchange sends a request on a connection with no other request in flight, and returns the response.
func exchange(conn io.ReadWriter, client string, request kmsg.Request) (kmsg.Response, error) {
	const correlationID = 1 // a fixed correlation ID is enough with one request in flight
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(client)).AppendRequest(nil, request, correlationID)); err != nil {
		return nil, err
	}
	body, err := readResponse(conn, responseHeaderSize(request))
	if err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	if err := response.ReadFrom(body); err != nil {
		return response, fmt.Errorf("decode response: %w", err)
	}
	return response, nil
}

// exchangeWithFallback is like Exchange, but retries with an older request version if the broker closes the
// connection or returns UNSUPPORTED_VERSION.
func (a Access) exchangeWithFallback(ctx context.Context, address string, request kmsg.Request, older int16, code func(kmsg.Response) int16) (kmsg.Response, error) {
	resp, err := a.Exchange(ctx, address, request)
	unsupported := resp != nil && sarama.KError(code(resp)) == sarama.ErrUnsupportedVersion
	if !unsupported && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		return resp, err
	}
	request.SetVersion(older)
	return a.Exchange(ctx, address, request)
}

// responseHeaderSize returns the size of the response header: a correlation ID and, for flexible versions, an
// empty tagged field count. ApiVersions responses always omit the count, because the client may not support
// tagged fields (KIP-511).
func responseHeaderSize(request kmsg.Request) uint32 {
	const correlation = 4
	if _, isAPIVersions := request.(*kmsg.ApiVersionsRequest); isAPIVersions || !request.IsFlexible() {
		return correlation
	}
	return correlation + 1
}

// readResponse reads a response and returns its body without the header.
func readResponse(r io.Reader, header uint32) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size < header || size > maxResponseBytes {
		return nil, fmt.Errorf("invalid response size %d: expected %d to %d bytes", size, header, maxResponseBytes)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	return body[header:], nil
}
