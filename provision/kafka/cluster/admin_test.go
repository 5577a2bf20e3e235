package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/remote"
)

func TestIsConnectionError(t *testing.T) {
	for _, test := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{io.EOF, true},
		{fmt.Errorf("asking: %w", io.ErrUnexpectedEOF), true},
		{&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, true},
		{sarama.ErrNotConnected, true},
		{sarama.Wrap(sarama.ErrOutOfBrokers, errors.New("a"), errors.New("b")), true},
		{sarama.ErrTopicAlreadyExists, false},
		{&sarama.TopicError{Err: sarama.ErrInvalidReplicationFactor}, false},
		{kafka.ErrNoTopic, false},
	} {
		if got := isConnectionError(test.err); got != test.want {
			t.Errorf("broken(%v) = %v, want %v", test.err, got, test.want)
		}
	}
}

func TestView_FailsWhenCanceledOrUnreachable(t *testing.T) {
	hang := make(chan struct{})
	defer close(hang)
	admin := newAdmin(t, dialFunc(func(ctx context.Context) (net.Conn, error) { <-hang; return nil, io.EOF }))
	ctx, cancel := context.WithCancelCause(t.Context())
	stop := errors.New("the operator pressed ^C")
	cancel(stop)
	if _, err := admin.View(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want it cancelled", err)
	}

	admin = newAdmin(t, dialFunc(func(context.Context) (net.Conn, error) { return nil, syscall.ECONNREFUSED }))
	if _, err := admin.View(t.Context()); !errors.Is(err, syscall.ECONNREFUSED) || !strings.Contains(err.Error(), "fetching cluster metadata") {
		t.Errorf("got %v, want what was asked and the refusal", err)
	}
}

type dialFunc func(ctx context.Context) (net.Conn, error)

func (f dialFunc) DialContext(ctx context.Context, _, _ string) (net.Conn, error) { return f(ctx) }

func newAdmin(t *testing.T, d remote.Dialer) *Admin {
	t.Helper()
	v, _ := kafka.LookUp(kafka.DefaultVersion)
	a, err := NewAdmin([]string{"broker.invalid:9092"}, v, d, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

func TestNewAdmin_LegacyVersionRequiresRegistry(t *testing.T) {
	v, _ := kafka.LookUp("0.8.2.1")
	if _, err := NewAdmin(nil, v, nil, nil); err == nil || !strings.Contains(err.Error(), "0.8.2.1") {
		t.Errorf("got %v, want a refusal that names the version", err)
	}
}
