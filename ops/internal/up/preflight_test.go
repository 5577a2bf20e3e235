package up

import (
	"strings"
	"testing"

	"weir/ops/internal/app/apptest"
)

func TestAdvise_TruncatesLongList(t *testing.T) {
	for n, want := range []int{0, 1, 2, 3, 4, 4} {
		a, stderr := apptest.WithInput(t, "")
		commands{a}.advise("demo", strings.Fields("a: b: c: d: e:")[:n])
		if got := strings.Count(stderr.String(), "\n"); got != want || strings.Contains(stderr.String(), "`ops preflight --stack demo`") != (n > maxAdvice) {
			t.Errorf("%d pieces: %d lines, want %d:\n%s", n, got, want, stderr)
		}
	}
}
