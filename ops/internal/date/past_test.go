package date

import (
	"testing"
	"time"
)

func TestParsePast(t *testing.T) {
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{
		"0s":                   now,
		"90m":                  now.Add(-90 * time.Minute),
		"7d":                   time.Date(2026, 11, 13, 12, 0, 0, 0, time.UTC),
		"2026-11-20T08:00:00Z": time.Date(2026, 11, 20, 8, 0, 0, 0, time.UTC),
	} {
		if got, err := ParsePast(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "soon", "-5m", "d", "30", "0", "+0", "-0", "00"} {
		if got, err := ParsePast(text, now); err == nil {
			t.Errorf("%q: got %s, want a refusal", text, got)
		}
	}
}

func TestIsRelative(t *testing.T) {
	for text, want := range map[string]bool{
		"90m": true, "7d": true, "15:04": true, "2026-01-02": false, "2026-01-02T15:04:05Z": false,
	} {
		if got := IsRelative(text); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}
