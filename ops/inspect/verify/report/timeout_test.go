package report

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/timeout"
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
		{"a limit of ours", late, true},
		{"a request that was not answered", &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}, true},
		{"a connection that was never made", &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}, false},
		{"a broker that says why it does not serve", errors.Join(sarama.ErrNotEnoughReplicas, late), false},
		{"a refusal", errors.New("connection refused"), false},
	} {
		if got := IsTimeout(c.err); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}
