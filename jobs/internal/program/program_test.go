package program

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestRead_ExitCodes(t *testing.T) {
	for _, c := range []struct {
		name, args     string
		check          error
		code           int
		done           bool
		stdout, stderr string
	}{
		{"valid flags", "--n 1", nil, ExitOK, false, "", ""},
		{"help is not an error", "--help", nil, ExitOK, true, "", "-n"},
		{"a version is printed", "--version", nil, ExitOK, true, "prog ", ""},
		{"an unknown flag", "--m", nil, ExitUsage, true, "", "-m"},
		{"an argument", "x", nil, ExitUsage, true, "", `"x"`},
		{"check flag with valid flags", "--check --n 1", nil, ExitOK, true, "", ""},
		{"check flag with invalid flags", "--check", errors.New("n is odd"), ExitUsage, true, "", "prog: n is odd; see prog --help"},
		{"a failed check", "", errors.New("n is odd"), ExitUsage, true, "", "prog: n is odd; see prog --help"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var stdout, stderr bytes.Buffer
			f := NewFlags("prog", &stderr)
			f.Int("n", 0, "a number")
			code, done := f.Read(strings.Fields(c.args), &stdout, func() error { return c.check })
			if code != c.code || done != c.done {
				t.Errorf("exit code %d, done %v; want %d, %v", code, done, c.code, c.done)
			}
			if !strings.HasPrefix(stdout.String(), c.stdout) || !strings.Contains(stderr.String(), c.stderr) {
				t.Errorf("stdout %q, stderr %q", &stdout, &stderr)
			}
		})
	}
}

func TestRead_PrintsErrorAfterUsage(t *testing.T) {
	for _, args := range []string{"--m", "--n x"} {
		var stderr bytes.Buffer
		f := NewFlags("prog", &stderr)
		f.Int("n", 0, "a number")
		f.Read(strings.Fields(args), io.Discard, func() error { return nil })
		lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
		last := lines[len(lines)-1]
		if lines[0] != "Usage of prog:" || !strings.HasPrefix(last, "prog: ") || !strings.Contains(last, strings.Fields(args)[0][1:]) || strings.Count(stderr.String(), last) != 1 {
			t.Errorf("%s: got\n%s\nwant the usage, then what is wrong", args, &stderr)
		}
	}
}

func TestServe_MetricsAndHealth(t *testing.T) {
	registry := prometheus.NewRegistry()
	counter := prometheus.NewCounter(prometheus.CounterOpts{Name: "weir_test_total"})
	registry.MustRegister(counter)
	counter.Inc()
	var healthErr error
	page, err := Serve("127.0.0.1:0", registry, func() error { return healthErr }, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer page.Close()
	get := func(path string) (int, string) {
		t.Helper()
		response, err := http.Get("http://" + page.Address() + path)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, string(body)
	}
	if code, body := get("/metrics"); code != 200 || !strings.Contains(body, "weir_test_total 1") {
		t.Errorf("metrics: %d %s", code, body)
	}
	if code, body := get("/healthy"); code != 200 || body != "ok\n" {
		t.Errorf("healthy: %d %s", code, body)
	}
	healthErr = errors.New("no commit yet")
	if code, body := get("/healthy"); code != 503 || !strings.Contains(body, "no commit yet") {
		t.Errorf("unhealthy: %d %s", code, body)
	}
	if _, err := Serve(page.Address(), registry, nil, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("served twice on one address")
	}
}

func TestRead_LeadingZerosAreNotOctal(t *testing.T) {
	f := NewFlags("prog", io.Discard)
	n := f.Int64("n", 0, "a number")
	for text, want := range map[string]int64{"010": 10, "08": 8, "0": 0, "-07": -7, "0x10": 16} {
		if _, done := f.Read([]string{"--n", text}, io.Discard, func() error { return nil }); done || *n != want {
			t.Errorf("%s: got %d, done %t; want %d", text, *n, done, want)
		}
	}
}
