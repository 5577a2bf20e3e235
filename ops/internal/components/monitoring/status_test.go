package monitoring

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"weir/ops/internal/ui/table"
)

// prometheus starts a server on which the watchdog fires, and BrokerDown for the given machines. Each server
// has different summaries, like an alert that includes a value.
func prometheus(t *testing.T, machine string, down ...string) server {
	var alerts []string
	for _, name := range down {
		alerts = append(alerts, fmt.Sprintf(`{"state":"firing","labels":{"severity":"critical","instance":%q},"annotations":{"summary":"%[1]s from %s"}}`, name, machine))
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"data":{"groups":[{"rules":[{"name":"BrokerDown","alerts":[%s]},
			{"name":"Watchdog","alerts":[{"state":"firing","labels":{"severity":"none"}}]}]}]}}`, strings.Join(alerts, ","))
	}))
	t.Cleanup(s.Close)
	return server{machine, s.Listener.Addr().String()}
}

// broken starts a server that fails every request.
func broken(t *testing.T, machine string) server {
	s := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(s.Close)
	return server{machine, s.Listener.Addr().String()}
}

func TestQuery_Pair(t *testing.T) {
	for _, c := range []struct {
		name    string
		servers []server
		shown   int
		firing  []string
		summary string
	}{
		{"only the watchdog fires", []server{prometheus(t, "a"), prometheus(t, "b")}, 0, nil, "2 alerts, 0 firing: http"},
		{"each alert is listed once", []server{prometheus(t, "a", "x"), prometheus(t, "b", "x", "y")}, 0, []string{"x from a", "y from b"}, "2 alerts, 2 firing: http"},
		{"first server is down", []server{broken(t, "a"), prometheus(t, "b", "a")}, 1, []string{"a from b"}, "1 firing (Prometheus on a is unreachable): http"},
		{"second server is down", []server{prometheus(t, "a"), broken(t, "b")}, 0, nil, "0 firing (Prometheus on b is unreachable): http"},
		{"both are down", []server{broken(t, "a"), broken(t, "b")}, 0, nil, "cannot query alerts: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := query(t.Context(), &net.Dialer{}, c.servers)
			var firing []string
			for _, f := range got.Firing {
				firing = append(firing, f.Means)
			}
			if got.Prometheus != c.servers[c.shown].address || !slices.Equal(firing, c.firing) || !strings.Contains(got.String(), c.summary) {
				t.Errorf("got %q from %s with %q; want %q from %s with %q", got, got.Prometheus, firing, c.summary, c.servers[c.shown].address, c.firing)
			}
		})
	}
}

func TestStatus_ExplainsFiringAlerts(t *testing.T) {
	m := query(t.Context(), &net.Dialer{}, []server{prometheus(t, "a", "x")})
	if got := m.afterUpdate(); !strings.Contains(got, "1 firing") || !strings.Contains(got, "to resolve after a repair") {
		t.Errorf("got the summary %q, want the count and an explanation", got)
	}
	m.Firing[0].Next = "`ops status`"
	var out strings.Builder
	if _, err := m.Table(table.Style{}).WriteTo(&out); err != nil || !strings.HasSuffix(out.String(), "`ops doctor`\n") {
		t.Errorf("got %v and\n%swant ops doctor in the last column", err, &out)
	}
}
