package popularity

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/internal/program"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/view"
)

func TestReadToken_CreatesPrivateFileOnce(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	none := func(string) string { return "" }
	first, err := readToken(file, none)
	if err != nil {
		t.Fatal(err)
	}
	again, err := readToken(file, none)
	if err != nil || again != first || len(first) < request.MinTokenLength {
		t.Errorf("got %q and then %q, %v", first, again, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v: its mode is %v, want that only we read it", err, info.Mode())
	}
	if token, err := readToken(file, func(string) string { return "that of the environment" }); err != nil || token != "that of the environment" {
		t.Errorf("got %q, %v", token, err)
	}
	if err := os.WriteFile(file, []byte("hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readToken(file, none); err == nil || !strings.Contains(err.Error(), "at least 20") || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want a refusal that does not say the token", err)
	}
}

func TestServeWeb_AppliesAccessModeOnHTTPAddress(t *testing.T) {
	for access, code := range map[string]int{"": 200, accessPublic: 200, accessToken: 401} {
		metrics, err := program.Serve("127.0.0.1:0", prometheus.NewRegistry(), func() error { return nil }, discardLogger())
		if err != nil {
			t.Fatal(err)
		}
		defer metrics.Close()
		var logs strings.Builder
		c := calculator{log: program.Logger(&logs), settings: Settings{
			Topic: "t", Weights: testWeights, Views: view.Settings{Zone: time.UTC, HalfLife: time.Hour},
			HTTPAddress: "127.0.0.1:0", HTTPAccess: access, HTTPTokenFile: filepath.Join(t.TempDir(), "token"),
		}}
		closePage, err := c.serveWeb(metrics)
		if err != nil {
			t.Fatal(err)
		}
		_, address, _ := strings.Cut(logs.String(), "address=")
		address, _, _ = strings.Cut(address, " ")
		r, err := http.Get("http://" + address + "/")
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close()
		if r.StatusCode != code {
			t.Errorf("access %q: got %d, want %d", access, r.StatusCode, code)
		}
		if token, err := os.ReadFile(c.settings.HTTPTokenFile); err == nil && strings.Contains(logs.String(), strings.TrimSpace(string(token))) {
			t.Errorf("the log says the token: %s", logs.String())
		}
		if err := closePage(); err != nil {
			t.Error(err)
		}
	}
}
