package broker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/timeout"
	"weir/provision/wire"
)

// maxResponseBytes limits the size of a response. A partition being reassigned takes about 50 bytes, and there
// may be 100,000 of them.
const maxResponseBytes = 16 << 20

// Exchange sends one request to the broker at address (host:port) on a new connection and returns the response.
// It is for requests that sarama does not support. A response that is only partially decoded is returned
// together with an error.
func (a Access) Exchange(ctx context.Context, address string, request kmsg.Request) (kmsg.Response, error) {
	return timeout.Bounded(ctx, func() (kmsg.Response, error) {
		d := dialer{ctx, a}
		conn, err := d.Dial("tcp", address)
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		if err := conn.SetDeadline(time.Now().Add(d.responseTimeout())); err != nil {
			return nil, err
		}
		response, err := wire.NewClient(conn, a.Client, maxResponseBytes).Exchange(request)
		if err != nil {
			err = fmt.Errorf("broker at %s: %w", address, err)
		}
		return response, err
	})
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
