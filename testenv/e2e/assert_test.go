package e2e

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"weir/ops/opstest"
)

// wantAll checks that text contains all the given substrings.
func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("got this text, want it to contain %q:\n%s", part, text)
		}
	}
}

// wantNone checks that text contains none of the given substrings.
func wantNone(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("got this text, want it without %q:\n%s", part, text)
		}
	}
}

// wantCleanOutput checks that the output contains no stack traces, formatting errors or secrets.
func wantCleanOutput(t *testing.T, r result, secrets map[string]string) {
	t.Helper()
	bad := []string{"goroutine ", "panic:", "runtime error", ".go:", "%!", "<nil>", "PRIVATE KEY", usersPassword}
	for _, value := range secrets {
		bad = append(bad, value)
	}
	wantNone(t, r.all(), bad...)
}

// eventually polls until holds returns true, and fails the test after settleTimeout.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	eventuallyWithin(t, settleTimeout, what, holds)
}

func eventuallyWithin(t *testing.T, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %s; want: %s", timeout, what)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// settleTimeout bounds the wait for something that a healthy machine does on its own, even on a very busy host.
const settleTimeout = 2 * time.Minute

// wantReceipt checks that the last run has a receipt, and that no canary record was lost or reordered while the
// brokers restarted.
func (p project) wantReceipt(t *testing.T) {
	t.Helper()
	r := p.mustOps(t, 0, "runs", "show", "last", "-o", "json")
	var run opstest.Run
	if err := json.Unmarshal([]byte(r.stdout), &run); err != nil {
		t.Fatal(err)
	}
	if len(run.Receipts) == 0 {
		t.Errorf("run %s: got no receipt, want one:\n%s", run.Command, r.stdout)
	}
	for _, got := range run.Receipts {
		t.Logf("%s took %.1f s: %s", run.Command, run.Seconds, got)
		if got.Sent == 0 || got.There != got.Sent || !got.Ordered || got.Unread != "" {
			t.Errorf("run %s: got the receipt %+v, want all records read back in order", run.Command, got)
		}
	}
}
