package verify

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"weir/jobs/popularity/request"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestQueryState(t *testing.T) {
	job := inventory.Job{Name: "top", Machine: "node1", MetricsAddress: "127.0.0.1:9400"}
	for code, want := range map[int]string{
		http.StatusOK:                 `fix "", 0 warnings, error <nil>`,
		request.StatusDamaged:         "fix \"`ops job rebuild top --from-snapshots`",
		http.StatusNotFound:           `fix "", 1 warnings, error <nil>`,
		http.StatusServiceUnavailable: `fix "", 0 warnings, error reason`,
	} {
		synctest.Test(t, func(t *testing.T) {
			listener := remotetest.NewListener(job.MetricsAddress)
			server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "reason", code) })}
			go func() { _ = server.Serve(listener) }()
			defer server.Close()
			s, err := opsconn.Open(t.Context(), article(), opsconn.Options{
				Network: networktest.New(t),
				Direct:  remotetest.Network{},
				Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
					return scripted{respondWith(remotetest.Stdout("")), remotetest.Network{listener}}, nil
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			var r recorder
			state := func() (stateResponse, error) { return (&checker{Session: s}).queryState(t.Context(), job) }
			problem, err := evalState(job, state, &r)
			if got := fmt.Sprintf("fix %q, %d warnings, error %v", problem.Fix, len(r.warnings), err); !strings.HasPrefix(got, want) {
				t.Errorf("status %d: got %s, want %s", code, got, want)
			}
		})
	}
}
