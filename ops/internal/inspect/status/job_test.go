package status

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestCollectJob_ProbesWebPage(t *testing.T) {
	healthy := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			w.WriteHeader(healthy)
		}
	}))
	defer server.Close()
	c, address := article(), server.Listener.Addr().String()
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return struct {
				*remotetest.Runner
				remote.Dialer
			}{remotetest.New(h.Name), &net.Dialer{}}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	declared := inventory.Job{Name: "popularity", Machine: "node2", MetricsAddress: address, Page: &inventory.Page{Address: address}}
	if j := collectJob(t.Context(), s, declared); j.Page != "http://"+address+"/" || j.Error != "" {
		t.Errorf("got %+v", j)
	}
	healthy = http.StatusBadGateway
	if j := collectJob(t.Context(), s, declared); !strings.Contains(j.Error, "web UI is not responding at http://"+address) {
		t.Errorf("got %+v, want that the page does not answer", j)
	}
}
