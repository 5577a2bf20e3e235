package adminapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

// maxResponseBytes limits the size of a response. A partition being reassigned takes about 50 bytes, and there
// may be 100,000 of them.
const maxResponseBytes = 16 << 20

// Exchange sends one request to the broker at address (host:port) and returns the response.
// It is for requests that sarama does not support. A response that is only partially decoded is returned
// together with an error.
func (a Access) Exchange(ctx context.Context, address string, request kmsg.Request) (kmsg.Response, error) {
	return timeout.Bounded(ctx, func() (kmsg.Response, error) {
		d := dialer{ctx, a}
		conn, err := d.dial(address, false)
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		if err := conn.SetDeadline(time.Now().Add(d.responseTimeout())); err != nil {
			return nil, err
		}
		response, err := rawrequest.NewClient(conn, a.Client, maxResponseBytes).Exchange(request)
		if err != nil {
			err = fmt.Errorf("broker at %s: %w", address, err)
		}
		return response, err
	})
}

// Call is like [Access.Exchange], and also converts the response's top-level error code, if it has one, to an error. In that case
// it returns both. It retries with each of the older request versions while the broker closes the connection or returns
// UNSUPPORTED_VERSION.
func Call[R kmsg.Response](ctx context.Context, a Access, address string, request kmsg.Request, older ...int16) (response R, _ error) {
	raw, err := a.Exchange(ctx, address, request)
	var code error
	if raw != nil { // an UNSUPPORTED_VERSION response may be in an older format, and only partially decoded
		code = topLevelError(raw)
	}
	if len(older) > 0 && (errors.Is(code, sarama.ErrUnsupportedVersion) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)) {
		request.SetVersion(older[0])
		return Call[R](ctx, a, address, request, older[1:]...)
	}
	if err != nil && errors.Is(code, sarama.ErrUnsupportedVersion) {
		return response, code
	} else if err != nil {
		return response, err
	}
	return raw.(R), code
}

// topLevelError uses reflection, because kmsg's responses have these fields but no method for them.
func topLevelError(response kmsg.Response) error {
	var code int16
	var message *string
	fields := reflect.ValueOf(response).Elem()
	if f := fields.FieldByName("ErrorCode"); f.IsValid() {
		code = int16(f.Int())
	}
	if f := fields.FieldByName("ErrorMessage"); f.IsValid() {
		message = f.Interface().(*string)
	}
	return ResponseError(code, message)
}

// ResponseError converts a response's error code to an error. It appends the broker's message, because sarama
// has no name for some codes.
func ResponseError[C ~int16](code C, message *string) error {
	err := sarama.KError(code)
	switch {
	case err == sarama.ErrNoError:
		return nil
	case message == nil || *message == "":
		return err
	}
	return fmt.Errorf("%w: %s", err, *message)
}
