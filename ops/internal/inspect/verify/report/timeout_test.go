package report

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
)

func TestIsTimeout(t *testing.T) {
	limited, cancel := timeout.LimitTo(t.Context(), 0, "no answer within")
	defer cancel()
	<-limited.Done()
	late := fmt.Errorf("ask: %w", context.Cause(limited))
	for _, c := range []struct {
		name string
		err  error
		want bool
	}{
		{"none", nil, false},
		{"an ops timeout", late, true},
		{"a read timeout", &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}, true},
		{"a dial timeout", &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}, false},
		{"a timeout with a broker error", errors.Join(sarama.ErrNotEnoughReplicas, late), false},
		{"a refused connection", errors.New("connection refused"), false},
	} {
		if got := IsTimeout(c.err); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}
