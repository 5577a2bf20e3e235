package recount

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
)

// ranking returns the record of a ranking that includes partition 0 up to next.
func ranking(t *testing.T, next int64) []*sarama.ConsumerMessage {
	t.Helper()
	value, err := snapshot.Top{Topic: "user-behavior-topic", State: "s1", Offsets: map[int32]int64{0: next}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return []*sarama.ConsumerMessage{{Key: []byte(snapshot.TopKey), Value: value}}
}

func TestWatch_TellsBehindFromStuck(t *testing.T) {
	type records = []*sarama.ConsumerMessage
	published := slices.Concat(messages(t, 0, at("s1", 100, 120)), ranking(t, 120))
	next := messages(t, 10, at("s1", 120, 150))
	unfinished := next[:len(next)-1]
	interval := Delays{NextPublication: 4 * time.Minute}
	const stuck = "stuck at offset 120 of 150"
	for _, c := range []struct {
		name      string
		old, live records
		delays    Delays
		want      string // substring of the reason; empty if none is expected
	}{
		{name: "slow commit", old: published, delays: Delays{Commit: 57 * time.Second}},
		{name: "slow first commit", delays: Delays{Commit: 19 * time.Second}},
		{name: "fast commit", old: published, delays: Delays{Commit: 5 * time.Millisecond}, want: stuck},
		{name: "hung commit", old: published, delays: Delays{Commit: time.Hour}, want: stuck},
		{name: "interval before the first snapshot", live: ranking(t, 150), delays: interval},
		{name: "interval while catching up", old: published, live: ranking(t, 130), delays: interval},
		{name: "interval without counting", old: published, live: ranking(t, 120), delays: interval, want: stuck},
		{name: "counting without publishing", old: published, live: ranking(t, 150), want: stuck},
		{name: "long publication", old: published, live: slices.Concat(ranking(t, 150), unfinished)},
		{name: "abandoned publication", old: slices.Concat(published, ranking(t, 150), unfinished), want: stuck},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchOf(true, 150)
				if err := foldAll(t, w, len(c.old), slices.Concat(c.old, c.live)...); err != nil {
					t.Fatal(err)
				}
				w.Delays = c.delays
				got := strings.Join(w.Unproven(time.Second), "; ")
				if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestWatch_SummaryStatesLag(t *testing.T) {
	const visits = 1_308_620
	const match = "1308620 visits recounted, totals match for 1 page"
	recounted := []Result{{
		Marker:   snapshot.Marker{Position: snapshot.Position{NextOffset: visits}},
		Evidence: Evidence{counted: visits, visits: visits, pages: map[string]bool{"a": true}, newest: 1000},
	}}
	for _, c := range []struct {
		name         string
		end, counted int64
		results      []Result
		want         string
	}{
		{"caught up", visits, visits, recounted, match + ", latest visit 3s ago"},
		{"behind", 2_000_001, visits, recounted, match + ", 691381 records not counted yet, latest visit 3s ago"},
		{"no totals yet", 5, 0, nil, "nothing to recount, 5 records not counted yet"},
		{"snapshot interval", 5, 9, nil, "nothing to recount, 5 records counted but not published yet"},
	} {
		w := watchOf(false, c.end)
		w.activity.counted = map[int32]int64{0: c.counted}
		w.RecordRetained(c.results)
		var all Evidence
		all.Add(w.Evidence())
		if got := all.Summary(time.Unix(4, 0)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
