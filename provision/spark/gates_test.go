package spark

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine/jvm"
)

// console is a dialer that connects to a local fake master, regardless of the address.
type console struct{ address string }

func (c console) DialContext(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, c.address)
}

// fakeMaster starts a master that always returns the given body, or fails with 503 if it is empty.
func fakeMaster(t *testing.T, body string) console {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body == "" || r.URL.Path != "/json/" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(server.Close)
	return console{server.Listener.Addr().String()}
}

func TestGates(t *testing.T) {
	const both = `{"status": "ALIVE", "workers": [{"host": "10.0.0.1", "state": "ALIVE"}, {"host": "10.0.0.2", "state": "DEAD"}, {"host": "10.0.0.2", "state": "ALIVE"}]}`
	const first = `{"status": "ALIVE", "workers": [{"host": "10.0.0.1", "state": "ALIVE"}, {"host": "10.0.0.2", "state": "DEAD"}]}`
	recovering := strings.Replace(both, "ALIVE", "RECOVERING", 1)
	for _, test := range []struct {
		name, body                                string
		before1, before2, after1, after2, healthy bool
	}{
		{"all workers registered", both, true, true, true, true, true},
		{"the second was lost", first, true, true, true, false, false},
		{"a master that still recovers", recovering, true, false, false, false, false},
		{"no response", "", true, false, false, false, false},
	} {
		w := Workers{Spec: three(), Dialer: fakeMaster(t, test.body)}
		for what, is := range map[string]struct {
			err  error
			want bool
		}{
			"before m1": {w.CanStop(t.Context(), "m1"), test.before1}, "before m2": {w.CanStop(t.Context(), "m2"), test.before2},
			"after m1": {w.CheckRejoined(t.Context(), "m1"), test.after1}, "after m2": {w.CheckRejoined(t.Context(), "m2"), test.after2},
			"healthy": {w.Healthy(t.Context()), test.healthy},
		} {
			if (is.err == nil) != is.want {
				t.Errorf("%s: %s: got %v, want open %v", test.name, what, is.err, is.want)
			}
		}
	}
}

// The input order is m2, m4, m1, and m1 runs the master.
func TestOrder(t *testing.T) {
	const lost = `{"status": "ALIVE", "workers": [{"host": "10.0.0.1", "state": "ALIVE"}, {"host": "10.0.0.2", "state": "ALIVE"}]}`
	four := three()
	four.Nodes, four.Workers = append(four.Nodes, jvm.Node{Machine: "m4", Address: "10.0.0.4"}), append(four.Workers, "m4")
	for _, test := range []struct{ name, body, change, restart string }{
		{"the fourth was lost", lost, "m1 m4 m2", "m4 m2 m1"},
		{"no response", "", "m1 m2 m4", ""},
	} {
		w := Workers{Spec: four, Dialer: fakeMaster(t, test.body)}
		for _, is := range []struct {
			guard interface {
				Order(ctx context.Context, pending []string) ([]rollout.Turn, error)
			}
			want string
		}{{w, test.change}, {Restarts{Workers: w}, test.restart}} {
			turns, err := is.guard.Order(t.Context(), []string{"m2", "m4", "m1"})
			var got []string
			for _, turn := range turns {
				got = append(got, turn.Machine)
			}
			if strings.Join(got, " ") != is.want || (err == nil) != (is.want != "") {
				t.Errorf("%s: %T: got %v, %v; want %s", test.name, is.guard, got, err, is.want)
			}
		}
	}
}

func TestRestarts_WaitForExecutors(t *testing.T) {
	const workers = `{"status": "ALIVE", "workers": [{"host": "10.0.0.1", "state": "ALIVE"}, {"host": "10.0.0.2", "state": "ALIVE"}], "activeapps": `
	for _, test := range []struct {
		name, body                             string
		worker, master, workerBack, masterBack bool
	}{
		{"a job with executors", workers + `[{"id": "app-1", "name": "popular", "cores": 2}]}`, true, true, true, true},
		{"a job without any", workers + `[{"id": "app-1", "name": "popular", "cores": 0}]}`, false, false, true, false},
		{"no response", "", false, true, false, false},
	} {
		w := Workers{Spec: three(), Dialer: fakeMaster(t, test.body)}
		for what, is := range map[string]struct {
			err  error
			want bool
		}{
			"before a worker":   {Restarts{Workers: w}.CanStop(t.Context(), "m1"), test.worker},
			"before the master": {Restarts{Workers: w, OfMaster: true}.CanStop(t.Context(), "m1"), test.master},
			"after a worker":    {Restarts{Workers: w}.CheckRejoined(t.Context(), "m1"), test.workerBack},
			"after the master":  {Restarts{Workers: w, OfMaster: true}.CheckRejoined(t.Context(), "m1"), test.masterBack},
		} {
			if (is.err == nil) != is.want {
				t.Errorf("%s: %s: got %v, want open %v", test.name, what, is.err, is.want)
			}
		}
	}
}

// A driver reports each running job's submission time in GMT.
func TestRunning_ReturnsOldestSubmissionTime(t *testing.T) {
	for body, want := range map[string]string{
		`[]`: "0001-01-01T00:00:00Z",
		`[{"jobId": 8, "submissionTime": "2026-12-23T18:02:03.004GMT"}, {"jobId": 7, "submissionTime": "2026-12-23T18:01:02.003GMT"}, {"jobId": 9}]`: "2026-12-23T18:01:02Z",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.String() != "/api/v1/applications/app-1/jobs?status=running" {
				w.WriteHeader(http.StatusNotFound)
			}
			_, _ = w.Write([]byte(body))
		}))
		since, err := Running(t.Context(), console{server.Listener.Addr().String()}, "127.0.0.1:4040", "app-1")
		if got := since.Format(time.RFC3339); err != nil || got != want {
			t.Errorf("%s: got %s and %v, want %s", body, got, err, want)
		}
		server.Close()
	}
}
