package date

import (
	"testing"
	"time"
)

func TestParse_UsesLocalTimeZone(t *testing.T) {
	zone := time.FixedZone("", 9*60*60)
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, zone)
	for text, want := range map[string]time.Time{
		"2026-11-20T08:00:00Z":      time.Date(2026, 11, 20, 8, 0, 0, 0, time.UTC),
		"2026-11-20T08:00:00+01:00": time.Date(2026, 11, 20, 7, 0, 0, 0, time.UTC),
		"2026-11-20T08:00:01.5":     time.Date(2026, 11, 20, 8, 0, 1, 5e8, zone),
		"2026-11-20 08:00:01":       time.Date(2026, 11, 20, 8, 0, 1, 0, zone),
		"2026-11-20 08:00":          time.Date(2026, 11, 20, 8, 0, 0, 0, zone),
		"2026-11-19":                time.Date(2026, 11, 19, 0, 0, 0, 0, zone),
		"08:00":                     time.Date(2026, 11, 20, 8, 0, 0, 0, zone),
	} {
		if got, ok := Parse(text, now); !ok || !got.Equal(want) {
			t.Errorf("%s: got %s, %t; want %s", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "yesterday", "30", "1 hour ago", "2026-11-31"} {
		if got, ok := Parse(text, now); ok {
			t.Errorf("%q: got %s, want none", text, got)
		}
	}
}

func TestParseWithOffset(t *testing.T) {
	want := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	for _, text := range []string{
		"2026-03-04 10:00:00Z", "2026-03-04T10:00:00+0000", "2026-03-04t10:00:00z", "2026-03-04 11:00:00.000+01",
		"2026-03-04 05:00:00 -0500", "2026-03-04 10:00:00 UTC", "2026-03-04T11:00+01:00[Europe/Paris]",
	} {
		if got, ok := ParseWithOffset(text); !ok || !got.Equal(want) {
			t.Errorf("ParseWithOffset(%q) = %s, %t; want %s", text, got, ok, want)
		}
		if got, ok := Parse(text, time.Unix(0, 0).In(time.FixedZone("", 9*60*60))); !ok || !got.Equal(want) {
			t.Errorf("Parse(%q) = %s, %t; want %s", text, got, ok, want)
		}
	}
	for _, ambiguous := range []string{"2026-03-04T10:00:00", "2026-03-04", "2026-03-04 10:00:00 CST"} {
		if got, ok := ParseWithOffset(ambiguous); ok {
			t.Errorf("ParseWithOffset(%q) = %s, want a failure", ambiguous, got)
		}
	}
}
