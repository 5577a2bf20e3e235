package monitoring

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// fixedDialer connects to one address, whichever is requested.
type fixedDialer string

func (d fixedDialer) DialContext(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, string(d))
}

func TestUncleanablePartitions(t *testing.T) {
	for name, c := range map[string]struct {
		body  string
		count int
		known bool
	}{
		"two directories": {"# TYPE " + uncleanableMetric + " gauge\n" + uncleanableMetric + `{directory="/a b"} 10.0` + "\n" + uncleanableMetric + `{directory="/c"} 1.0` + "\n", 11, true},
		"older rules":     {"jvm_threads_current 80.0\n", 0, false},
		"invalid value":   {uncleanableMetric + `{directory="/a"} NaN` + "\n", 0, false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, c.body) }))
		if count, known := UncleanablePartitions(t.Context(), fixedDialer(server.Listener.Addr().String()), "broker"); count != c.count || known != c.known {
			t.Errorf("%s: got %d, %v; want %d, %v", name, count, known, c.count, c.known)
		}
		server.Close()
	}
}
