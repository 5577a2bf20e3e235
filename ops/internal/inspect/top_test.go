package inspect_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
	"weir/ops/internal/exit"
	"weir/ops/internal/root"
	"weir/provision/inventory"
	"weir/provision/remote/remotetest"
)

// forum writes an inventory for a calculator that ranks a single page, and returns its path. It starts the
// machine's SSH server and the calculator's local and public HTTP servers in this process.
func forum(t *testing.T, access string) string {
	t.Helper()
	popularity := behavior.Article().Popularity(behavior.Sums{N: 1, Clicks: 5})
	pages := &web.Server{
		Topic: "clicks", Weights: behavior.Article(), Views: view.All(view.Settings{Zone: time.UTC, HalfLife: time.Hour}),
		Rank: func(context.Context, view.View) (web.Standing, error) {
			return web.Standing{Ranking: store.Ranking{Pages: []store.Scored{{Page: "derby", Popularity: popularity, Clicks: popularity}}}}, nil
		},
	}
	if access == "token" {
		pages.Login = web.NewLogin("a long and random token", time.Now)
	}
	local, open := httptest.NewServer(pages.Local()), httptest.NewServer(pages.Remote())
	t.Cleanup(local.Close)
	t.Cleanup(open.Close)
	job := inventory.Job{Name: "popular", Kind: "popularity", Machine: "db", MetricsAddress: local.Listener.Addr().String()}
	if access != "" {
		job.Page = &inventory.Page{Address: open.Listener.Addr().String(), Access: access}
	}
	text, err := json.Marshal(inventory.Cluster{
		Name: "forum", Jobs: []inventory.Job{job},
		Machines: []inventory.Machine{{Name: "db", Host: remotetest.Start(t, remotetest.Config{Name: "db"}).Host()}},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "forum.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTop_PrintsOnceWithoutTerminal(t *testing.T) {
	file := forum(t, "")
	for format, want := range map[string]string{
		"table": "1     derby  4.00", "csv": `1,"derby",4.0,4.0,0.0,0.0`, "json": `"page": "derby"`,
	} {
		var out, stderr bytes.Buffer
		if code := root.Execute(t.Context(), []string{"top", "--inventory", file, "--view", "today", "-o", format}, nil, nil, &out, &stderr); code != exit.OK || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d, %s\n%s\nwant %q", format, code, &stderr, &out, want)
		}
	}
}

func TestOpen_PrintsURL(t *testing.T) {
	for access, want := range map[string]string{"public": "/\n", "token": "/enter?code="} {
		var out, stderr bytes.Buffer
		if code := root.Execute(t.Context(), []string{"open", "--inventory", forum(t, access)}, nil, nil, &out, &stderr); code != exit.OK || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d, %s\n%s\nwant %q", access, code, &stderr, &out, want)
		}
	}
}

func TestOpen_TunnelsPrivatePageThroughSSH(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	read, out := io.Pipe()
	ended := make(chan exit.Code, 1)
	go func() {
		ended <- root.Execute(ctx, []string{"open", "--inventory", forum(t, "")}, nil, nil, out, io.Discard)
		_ = out.Close()
	}()
	address := make([]byte, 100)
	n, err := read.Read(address)
	if err != nil {
		t.Fatal(err)
	}
	r, err := http.Get(strings.TrimSpace(string(address[:n])) + "v1/top")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if text, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(text), "derby") {
		t.Errorf("got %v and %s", err, text)
	}
	interrupt()
	if code := <-ended; code != exit.OK {
		t.Errorf("exit code %d", code)
	}
}
