package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/testenv/child"
)

func TestPost_SendsJSON(t *testing.T) {
	var got struct {
		Cluster string
		Healthy bool
	}
	status := http.StatusAccepted
	server := child.HTTPServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %v: %v", r.Method, r.Header, err)
		}
		w.WriteHeader(status)
	}))
	server.Start()
	defer server.Close()
	to := server.URL + "/token-of-somebody"
	if err := post(t.Context(), to, []byte(`{"cluster": "prod", "healthy": false}`)); err != nil || got.Cluster != "prod" || got.Healthy {
		t.Errorf("got %+v, %v", got, err)
	}
	status = http.StatusForbidden
	if err := post(t.Context(), to, []byte("{}")); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a refusal is %v", err)
	}
	server.Close()
	if err := post(t.Context(), to, []byte("{}")); err == nil || strings.Contains(err.Error(), "token") {
		t.Errorf("no answer is %v; want an error without the URL", err)
	}
}

func TestVerifyUntil_PostsOnceWhenItGivesUp(t *testing.T) {
	for _, c := range []struct {
		name        string
		interrupted bool
		posts       int32
		code        exit.Code
	}{{"timeout", false, 1, exit.Unhealthy}, {"interrupt", true, 0, exit.Failed}} {
		t.Run(c.name, func(t *testing.T) {
			var posts atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Connection", "close") // an idle connection would outlive the bubble
				posts.Add(1)
				var got map[string]any
				if err := json.NewDecoder(r.Body).Decode(&got); err != nil || got["cluster"] != "prod" || got["healthy"] != false {
					t.Errorf("got %v, %v; want a report that prod is unhealthy", got, err)
				}
			}))
			defer server.Close()
			synctest.Test(t, func(t *testing.T) {
				ctx, interrupt := context.WithCancel(t.Context())
				defer interrupt()
				cluster := inventory.Cluster{Name: "prod", Machines: []inventory.Machine{{Name: "a", Address: "127.0.0.1"}}}
				session, err := opsconn.Open(ctx, cluster, opsconn.Options{
					Network: networktest.New(t),
					Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
						return nil, errors.New("the machine is down")
					},
				})
				if err != nil {
					t.Fatal(err)
				}
				defer session.Close()
				if c.interrupted {
					interrupt()
				}
				a, stderr := apptest.WithInput(t, "")
				code, err := commands{a}.verifyUntil(ctx, session, verifyFlags{
					options: verify.Options{Only: []string{"machines"}, Timeout: 200 * time.Millisecond},
					format:  "table", interval: 20 * time.Millisecond, webhook: webhook(server.URL),
				})
				if err != nil || code != c.code || posts.Load() != c.posts || strings.Contains(stderr.String(), "webhook") {
					t.Errorf("got exit code %d, %d posts and %v; want %d and %d posts\n%s", code, posts.Load(), err, c.code, c.posts, stderr)
				}
			})
		})
	}
}

func TestWebhook_RequiresHTTPURL(t *testing.T) {
	for text, valid := range map[string]bool{"": true, "https://example.org/a?b=c": true, "http://10.0.0.1:8080": true, "example.org": false, "file:///etc/passwd": false, "https://": false} {
		if err := webhook(text).validate(); (err == nil) != valid {
			t.Errorf("%q: %v", text, err)
		}
	}
}
