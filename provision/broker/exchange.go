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

// mostAnswer bounds an answer: a partition that is moved takes some 50 bytes, and 100,000 may be at once.
const maxResponseBytes = 16 << 20

// Exchange sends the broker at an address, host:port, one request on a connection of its
// own, and returns the answer. It is for requests that sarama cannot make, in versions
// with tagged fields (KIP-482). An answer that cannot be read whole comes with an error.
func (a Access) Exchange(ctx context.Context, address string, request kmsg.Request) (kmsg.Response, error) {
	return timeout.Bounded(ctx, func() (kmsg.Response, error) {
		d := dialer{ctx, a}
		conn, err := d.Dial("tcp", address)
		if err != nil {
			return nil, err
		}
		defer conn.Close() //nolint:errcheck // it was only asked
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

// exchange sends a request on a connection on which no other is under way, and returns the answer.
func exchange(conn io.ReadWriter, client string, request kmsg.Request) (kmsg.Response, error) {
	const correlationID = 1 // the answer to another is not waited for
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(client)).AppendRequest(nil, request, correlationID)); err != nil {
		return nil, err
	}
	body, err := readResponse(conn, responseHeaderSize(request))
	if err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	if err := response.ReadFrom(body); err != nil {
		return response, fmt.Errorf("its answer cannot be read: %w", err)
	}
	return response, nil
}

// exchangeEither is Exchange, and again in an older version where the broker does not know the
// request's: it hangs up then, or says so.
func (a Access) exchangeWithFallback(ctx context.Context, address string, request kmsg.Request, older int16, code func(kmsg.Response) int16) (kmsg.Response, error) {
	resp, err := a.Exchange(ctx, address, request)
	unsupported := resp != nil && sarama.KError(code(resp)) == sarama.ErrUnsupportedVersion
	if !unsupported && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		return resp, err
	}
	request.SetVersion(older)
	return a.Exchange(ctx, address, request)
}

// headerOf is the size of the answer's header: a correlation id, and the number of tagged
// fields, which are none. Who asks for versions may know no such fields, and is spared it
// (KIP-511).
func responseHeaderSize(request kmsg.Request) uint32 {
	const correlation = 4
	if _, isAPIVersions := request.(*kmsg.ApiVersionsRequest); isAPIVersions || !request.IsFlexible() {
		return correlation
	}
	return correlation + 1
}

// readAnswer returns an answer without its header.
func readResponse(r io.Reader, header uint32) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size < header || size > maxResponseBytes {
		return nil, fmt.Errorf("its answer has %d bytes, want %d to %d", size, header, maxResponseBytes)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	return body[header:], nil
}
