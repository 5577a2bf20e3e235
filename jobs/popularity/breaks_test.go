package popularity

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// counting returns a site whose calculator has counted a, b and c at the offsets 0 to 2, and its state directory.
func counting(t *testing.T) (s *site, r *running, dir string) {
	t.Parallel()
	s, dir = newSite(t, 1), t.TempDir()
	r = s.start("--state-dir", dir)
	for i, page := range []string{"a", "b", "c"} {
		s.visit(0, page)
		s.await("a b c"[:2*i+1])
	}
	return s, r, dir
}

func wantBreak(t *testing.T, found totals, want string) {
	t.Helper()
	if got := found.markers[0].Breaks.Last().String(); got != want {
		t.Errorf("got the break %q, want %q", got, want)
	}
}

func TestRun_PowerFailureKeepsTotals(t *testing.T) {
	for _, lostState := range []bool{false, true} {
		t.Run(fmt.Sprint("lost state: ", lostState), func(t *testing.T) {
			s, r, dir := counting(t)
			end := s.snapshotsEnd()
			s.visit(0, "d")
			s.await("a b c d")
			r.stop()
			s.Restart(func() {
				s.Log("t.popularity", 0).Truncate(end)
				s.Log("t", 0).Truncate(1)
				s.Log("t", 0).Elect(1)
			})
			want := "a b c d"
			if lostState {
				dir, want = t.TempDir(), "a b c"
			}
			s.start("--state-dir", dir)
			s.await(want)
			s.visit(0, "a")
			wantBreak(t, s.await(want+" a"), "partition 0 was truncated, and counting continued at offset 1")
		})
	}
}

func TestRun_ExpiredVisitIsReported(t *testing.T) {
	for _, flag := range []string{"--take-over=false", "--from-snapshots"} {
		t.Run(flag, func(t *testing.T) {
			s, r, dir := counting(t)
			r.stop()
			before := s.await("a b c")
			s.visit(0, "gap")
			s.Do(func() { s.Log("t", 0).Start = 4 })
			s.start("--state-dir", dir, flag)
			s.visit(0, "d")
			found := s.await("a b c d")
			wantBreak(t, found, "offset 3 of partition 0 expired uncounted")
			if got, want := found.markers.State(), before.markers.State(); got != want {
				t.Errorf("got state %s, want %s", got, want)
			}
			s.until(func() (err error) {
				s.Do(func() {
					if got := s.Metadata("t", 0); !strings.HasPrefix(got, request.BreakPrefix) {
						err = fmt.Errorf("got the commit metadata %q, want the time of the break", got)
					}
				})
				return err
			})
		})
	}
}

func TestRun_CountsReusedOffsetsInSameEpoch(t *testing.T) {
	s, _, _ := counting(t)
	s.Restart(func() {
		s.Log("t", 0).Truncate(2)
		s.append(0, "x")
		s.append(0, "y")
	})
	wantBreak(t, s.await("a b c x y"), "partition 0 was truncated, and counting continued at offset 2")
}

func TestRun_RepublishesLostPublications(t *testing.T) {
	s, _, _ := counting(t)
	end := s.snapshotsEnd()
	s.visit(0, "rare")
	s.await("a b c rare")
	s.Restart(func() {
		snapshots := s.Log("t.popularity", 0)
		was := snapshots.End()
		snapshots.Truncate(end)
		for snapshots.End() <= was { // only the records show the loss
			ranking := fetchtest.Values(0, 0, "{}")
			ranking.Records[0].Key = []byte(snapshot.TopKey)
			snapshots.AppendBatch(ranking)
		}
		s.append(0, "a")
	})
	if found := s.await("a b c rare a"); found.markers[0].Breaks != nil {
		t.Errorf("got %v, want no break in the input", found.markers[0].Breaks)
	}
}

func TestRun_RecreatedTopicNeedsChoice(t *testing.T) {
	const start, betweenCAndD = "earliest", "time"
	for _, c := range []struct {
		name, flag, from, want string
		moved                  bool
	}{
		{"keep from the end", "--keep-totals", "latest", "a b c other", false},
		{"keep from a time", "--keep-totals", betweenCAndD, "a b c other d", false},
		{"keep from the start", "--keep-totals", start, "a b c other c d", false},
		{"keep after a move", "--keep-totals", betweenCAndD, "a b c other d", true},
		{"recount", "--rebuild", start, "c d", true},
		{"start from zero", "--rebuild", "latest", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, dir := newSite(t, 2), t.TempDir()
			r := s.start("--state-dir", dir)
			s.visit(0, "a", "b", "c")
			s.visit(1, "other")
			s.await("a b c other")
			s.Restart(func() { // a restore into fewer partitions
				s.Create("t", 1)
				s.Log("t", 0).Append(s.clock, "c|1|0|0")
				s.append(0, "d")
			})
			r.wantRefusal("--keep-totals --from")
			if c.moved {
				dir = t.TempDir()
			}
			end := s.snapshotsEnd()
			s.start("--state-dir", dir).wantRefusal("a deleted topic named t", request.ChoiceAdvice)
			if got := s.snapshotsEnd(); got != end {
				t.Fatalf("got %d new records in the snapshot topic, want none", got-end)
			}
			from := strings.Replace(c.from, betweenCAndD, time.UnixMilli(s.clock).Format(time.RFC3339Nano), 1)
			r = s.start("--state-dir", dir, c.flag, "--from", from)
			s.await(c.want)
			s.visit(0, "e")
			s.await(c.want + " e")
			r.stop()
			s.start("--state-dir", t.TempDir())
			s.visit(0, "f")
			s.await(c.want + " e f")
		})
	}
}

func TestRun_KeepTotalsRefusesToCountTwice(t *testing.T) {
	s, r, dir := counting(t)
	r.stop()
	s.start("--state-dir", dir, "--keep-totals", "--from", "earliest").wantRefusal("offsets 0 to 2", "count twice")
	s.start("--state-dir", dir, "--keep-totals")
	s.visit(0, "d")
	s.await("a b c d")
}

func TestRun_FencedCalculatorStaysFenced(t *testing.T) {
	s, old, dir := counting(t)
	end := s.snapshotsEnd()
	delete(s.running, old)
	successor := s.start("--state-dir", t.TempDir())
	old.wantRefusal("is fenced")
	s.visit(0, "d")
	s.await("a b c d")
	successor.stop()
	s.Restart(func() { s.Log("t.popularity", 0).Truncate(end) }) // the successor's markers are lost
	end = s.snapshotsEnd()
	s.start("--state-dir", dir).wantRefusal("is fenced", request.FencedAdvice)
	if got := s.snapshotsEnd(); got != end {
		t.Errorf("got %d records from the fenced calculator, want none", got-end)
	}
	s.start("--state-dir", dir, "--take-over")
	s.await("a b c d")
}

func TestRank_IncludesLatestBreak(t *testing.T) {
	l := newLedger(t, t.TempDir(), 0, 1)
	chunk := chunkOf(t, 0, "a|1|0|0")
	chunk.Next = 5
	chunk.Break = &fetch.Break{Intact: 1}
	apply(t, l, 1, chunk)
	commit(t, l)
	ranking, err := l.Rank(1, testWeights, func(store.Kept) ([]store.Span, error) { return nil, nil })
	const want = "offsets 1 to 4 of partition 1 expired uncounted"
	if got := ranking.Kept.Break.String(); err != nil || got != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestWriteBreaks_EndsAfterWarningPeriod(t *testing.T) {
	var e engine
	e.breaks.Store(&[]snapshot.Break{{Kind: snapshot.Expired, From: 1, Until: 3}})
	const warning = "offsets 1 to 2 of partition 0 expired uncounted (noticed at 1970-01-01 00:00 UTC)\n"
	for age, want := range map[time.Duration]string{23 * time.Hour: warning, 24 * time.Hour: ""} {
		var got strings.Builder
		e.writeBreaks(&got, time.Unix(0, 0).Add(age))
		if got.String() != want {
			t.Errorf("after %s: got %q, want %q", age, &got, want)
		}
	}
}

// The successor's visit has expired, so only its published totals have it.
func TestRun_KeepTotalsEndsFenceWithNewerTotals(t *testing.T) {
	s, old, dir := counting(t)
	old.stop()
	successor := s.start("--state-dir", t.TempDir())
	s.visit(0, "d")
	s.await("a b c d")
	successor.stop()
	s.Do(func() { s.Log("t", 0).Start = 4 })
	s.start("--state-dir", dir).wantRefusal("is fenced")
	s.start("--state-dir", dir, "--keep-totals")
	s.visit(0, "e")
	s.await("a b c d e")
}
