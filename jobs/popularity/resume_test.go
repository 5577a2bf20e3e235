package popularity

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

// compacted is a snapshot topic that keeps only the last record of each key.
type compacted struct{ snapshotlog.Contents }

func newCompacted() compacted {
	return compacted{snapshotlog.Contents{Markers: snapshotlog.Markers{}, Pages: map[int32]map[string]snapshot.Page{0: {}}}}
}

// publish writes up to atMost messages of the ledger's next publication.
func (c compacted) publish(t *testing.T, l *Ledger, atMost int) {
	t.Helper()
	commit(t, l)
	err := l.publish(0).messages(func(key string, value []byte) error {
		m, err := snapshot.Decode([]byte(key), value)
		switch atMost--; {
		case err != nil || atMost < 0:
		case m.Page != nil:
			c.Pages[0][m.PageID] = *m.Page
		default:
			c.Markers[0] = *m.Marker
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// retained returns a log of values that begins at start. Each offset is a minute later than the previous one.
func retained(start int64, values ...string) inputLog {
	in := inputLog{start: start, end: int64(len(values))}
	in.check = func(p store.Position) (fetch.Chunk, error) {
		if p.Next < start {
			return fetch.Chunk{From: p.Next, Next: start, Break: &fetch.Break{Intact: p.Next}}, nil
		}
		return fetch.Chunk{}, nil
	}
	in.read = func(from, until int64, visit func(*fetch.Record)) error {
		for offset := max(from, start); offset < until; offset++ {
			visit(&fetch.Record{Offset: offset, Time: (offset + 1) * 60_000, Value: []byte(values[offset])})
		}
		return nil
	}
	return in
}

func (c compacted) resume(t *testing.T, in inputLog) *Ledger {
	t.Helper()
	one, err := resumePartition(c.Contents, c.State(), 0, in)
	if err != nil {
		t.Fatal(err)
	}
	s, err := disk.Open(t.TempDir(), false, discardLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	state := resumedState{shared, map[int32]*resumedPartition{0: one}}
	if err := errors.Join(one.rebuildBuckets(in, testKeep, testNow()), state.create(t.Context(), s)); err != nil {
		t.Fatal(err)
	}
	l, err := take(t.Context(), s, shared, testKeep, testNow)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestResume_ExactAfterRepeatedInterruptions(t *testing.T) {
	random, topic, l := rand.New(rand.NewPCG(1, 2)), newCompacted(), newLedger(t, t.TempDir(), 0)
	var input []string
	for offset := range int64(3000) {
		input = append(input, text(0, offset))
	}
	countAndPublish := func(atMost int) {
		from := l.Position(0).Next
		apply(t, l, 0, records(t, 0, from, from+1+random.Int64N(50)))
		topic.publish(t, l, atMost)
	}
	for round := range 20 {
		if round%3 == 0 {
			countAndPublish(noLimit)
		}
		countAndPublish(random.IntN(10))
		next := topic.Markers[0].NextOffset
		l = topic.resume(t, retained(next, input...))
		if want, bad := recount(t, 0, 0, next); !maps.Equal(pagesOf(l, 0), want) || l.Position(0).Rejected != int64(bad) {
			t.Fatalf("round %d: got %v at %+v, want %v and %d rejected", round, pagesOf(l, 0), l.Position(0), want, bad)
		}
	}
}

// releasedTopic returns the totals of "a|1|0|0" twice, in the format of the versions with the strict grammar.
func releasedTopic() compacted {
	c, sums := newCompacted(), behavior.Sums{N: 2, Clicks: 2}
	c.Markers[0] = snapshot.Marker{Position: snapshot.Position{State: "s", NextOffset: 2}, Pages: 1, Total: sums}
	c.Pages[0]["a"] = snapshot.Page{State: "s", Next: 2, Sums: sums}
	return c
}

func TestResume_KeepsGrammarOfUnfinishedPublication(t *testing.T) {
	input := []string{"a|1|0|0", "a|1|0|0", "a|1|0|0\n", "a|1|0|0", "a|1|0|0\n"}
	for name, published := range map[string]int64{"before an upgrade": 3, "after an upgrade": 4} {
		topic := releasedTopic()
		topic.Pages[0]["a"] = snapshot.Page{State: "s", Next: 4, Sums: behavior.Sums{N: published, Clicks: published}}
		l := topic.resume(t, retained(2, input...))
		apply(t, l, 0, chunkOf(t, 2, input[2:]...))
		commit(t, l)
		if got := pagesOf(l, 0)["a"].N; got != published+1 {
			t.Errorf("%s: got %d visits, want %d", name, got, published+1)
		}
	}
}

func TestResume_CompletesInterruptedRepublication(t *testing.T) {
	topic, one := releasedTopic(), behavior.Sums{N: 1, Clicks: 1}
	topic.Markers[0] = snapshot.Marker{Position: snapshot.Position{State: "s", NextOffset: 2}, Pages: 2, Total: behavior.Sums{N: 2, Clicks: 2}}
	topic.Pages[0]["a"] = snapshot.Page{State: "t", Next: 3, Sums: behavior.Sums{N: 2, Clicks: 2}}
	topic.Pages[0]["b"] = snapshot.Page{State: "s", Next: 2, Sums: one}
	l := topic.resume(t, retained(2, "a|1|0|0", "b|1|0|0", "a|1|0|0"))
	if got, want := pagesOf(l, 0), (map[string]behavior.Sums{"a": one, "b": one}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if p := l.publish(0); len(p.pages) != 2 {
		t.Errorf("got a publication of %d pages, want both", len(p.pages))
	}
}

func TestResume_KeepsUnfinishedPublicationWhoseRecordsAreGone(t *testing.T) {
	const a = "a|1|0|0"
	for _, c := range []struct {
		name string
		in   inputLog
		want string
	}{
		{"expired", retained(3, a, a, a, a, a), "offsets 2 to 3 of partition 0 expired uncounted"},
		{"truncated", retained(0, a, a, a), "continued at offset 4; offsets 2 to 3 may be uncounted"},
		{"rewritten", retained(0, a, a, "b|1|0|0", a, a), "continued at offset 4; offsets 2 to 3 may be uncounted"},
	} {
		topic := releasedTopic()
		topic.Pages[0]["a"] = snapshot.Page{State: "s", Next: 4, Sums: behavior.Sums{N: 4, Clicks: 4}}
		l := topic.resume(t, c.in)
		p := l.Position(0)
		if got := pagesOf(l, 0)["a"].N; got != 4 || p.Next != 4 || !strings.Contains(p.Breaks.Last().String(), c.want) {
			t.Errorf("%s: got %d visits at %d after %v, want 4 at 4 after %q", c.name, got, p.Next, p.Breaks, c.want)
		}
	}
}

func TestResume_RebuildsTimeViews(t *testing.T) {
	for start := range int64(2) {
		l := releasedTopic().resume(t, retained(start, "a|1|0|0", "a|1|0|0"))
		if got := top(t, l, 1, testKeep.Minutes); len(got) != 1 || got[0].Sums.N != 2-start || (l.kept().IncompleteUntil > 0) != (start > 0) {
			t.Errorf("from offset %d: got %v and %+v, want %d visits, and a notice if one has expired", start, got, l.kept(), 2-start)
		}
	}
}

func TestResume_RefusesUnprovenTotals(t *testing.T) {
	for want, damage := range map[string]func(compacted, *inputLog){
		"0 pages add up": func(c compacted, _ *inputLog) { clear(c.Pages[0]) },
		"1 pages add up": func(c compacted, _ *inputLog) {
			c.Pages[0]["a"] = snapshot.Page{Next: 1, Sums: behavior.Sums{N: 1, Clicks: 1}}
		},
		"no marker": func(c compacted, _ *inputLog) { clear(c.Markers) },
	} {
		topic, in := releasedTopic(), retained(1, "a|1|0|0", "a|1|0|0")
		damage(topic, &in)
		if _, err := resumePartition(topic.Contents, "s", 0, in); !errors.As(err, new(unprovenError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
}

func TestWriterWatch_DetectsOtherWriters(t *testing.T) {
	for markers, want := range map[string]bool{"s/ s/1 r/9 s/2 s/2": false, "s/2 s/": true, "s/3": true, "t/": true} {
		w := (&startup{identity: store.Identity{State: "s", Writer: "2"}}).newWriterWatch()
		for id := range strings.FieldsSeq(markers) {
			state, writer, _ := strings.Cut(id, "/")
			w.observe(&snapshot.Marker{Position: snapshot.Position{State: state}, Writer: writer})
		}
		if got := w.lost() != nil; got != want {
			t.Errorf("markers %s: got detected %t, want %t", markers, got, want)
		}
	}
}

func TestWriterWatch_DetectsStalePagesWithoutMarker(t *testing.T) {
	for page, want := range map[string]bool{`"s","epoch":2`: false, `"s","epoch":3`: false, `"s","epoch":1`: true, `"r","epoch":9`: true} {
		w := (&startup{identity: store.Identity{State: "s"}}).newWriterWatch()
		record := &fetch.Record{Key: []byte("0/a"), Value: []byte(`{"state":` + page + `,"from":0,"next":1,"sums":{},"added":{}}`)}
		if w.add(record); w.lost() != nil {
			t.Errorf("%s: got %v before the first marker, want no detection", page, w.lost())
		}
		w.observe(&snapshot.Marker{Position: snapshot.Position{State: "s", Epoch: 2}})
		if w.add(record); (w.lost() != nil) != want {
			t.Errorf("%s: got %v, want detected: %t", page, w.lost(), want)
		}
	}
}

func TestStateAfter_IgnoresSlowClock(t *testing.T) {
	previous := store.NewState(testNow())
	if got := store.StateAfter(previous, time.Unix(0, 0)); got <= previous {
		t.Errorf("got %s, want an id after %s", got, previous)
	}
}
