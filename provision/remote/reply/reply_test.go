package reply

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestLines_RequiresEndMarker(t *testing.T) {
	for _, c := range []struct {
		name, out string
		want      []string
		cut       bool
	}{
		{"whole", "a\tb\n\nc\nend\n", []string{"a\tb", "", "c"}, false},
		{"without a last newline", "a\nend", []string{"a"}, false},
		{"only the marker", "end\n", []string{}, false},
		{"invalid UTF-8", "a\xffb\nend\n", []string{"a?b"}, false},
		{"nothing", "", nil, true},
		{"truncated within a line", "a\nen", nil, true},
		{"the marker is not the last line", "end\na\n", nil, true},
		{"a line that only ends with the marker", "the end\n", nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			recorder := Recorder{}
			for line := range strings.Lines(c.out) {
				recorder.Line(strings.TrimSuffix(line, "\n"))
			}
			got, err := Lines([]byte(c.out), "end")
			again, recorderErr := recorder.Lines("end")
			if !slices.Equal(got, c.want) || !slices.Equal(again, c.want) || errors.Is(err, ErrCutOff) != c.cut || errors.Is(recorderErr, ErrCutOff) != c.cut {
				t.Errorf("got %q, %v, and as it arrives %q, %v; want %q", got, err, again, recorderErr, c.want)
			}
		})
	}
}

func TestClip_TruncatesAndSanitizes(t *testing.T) {
	for _, text := range []string{strings.Repeat("ä", 1000), "a\x1b[2J\nb", "\xff"} {
		if got := Clip(text); len(got) > TextLimit+len("...") || !utf8.ValidString(got) || strings.ContainsAny(got, "\x1b\n") {
			t.Errorf("%.20q: got %q", text, got)
		}
	}
}

func TestOffset_BoundedByRoundTrip(t *testing.T) {
	sent := time.Unix(1_700_000_000, 0)
	now := sent.Add(time.Second)
	h := Recorder{Sent: sent, Now: func() time.Time { return now }}
	h.Line("clock\t1700000000.5")
	now = now.Add(time.Hour)
	h.Line("clock\t1700000000.5")
	if lower, upper, err := h.Offset("1700000000.5"); err != nil || lower != -time.Second/2 || upper != time.Second/2 {
		t.Errorf("got %s to %s, %v; want half a second around", lower, upper, err)
	}
	for _, text := range []string{"", "noon", "1.-5", "1200000000000.0"} {
		if _, _, err := h.Offset(text); err == nil {
			t.Errorf("%q was taken for a time", text)
		}
	}
}
