package recount

import (
	"strings"
	"testing"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

func sums(n, clicks, stay, like int64) behavior.Sums {
	return behavior.Sums{N: n, Clicks: clicks, StayNano: behavior.Uint128{Lo: uint64(stay)}, Like: like}
}

// pageUpdate returns a page's entry in a publication.
func pageUpdate(all, added behavior.Sums) snapshot.Page {
	return snapshot.Page{Sums: all, Added: &added}
}

// at returns a publication for partition 0, counted from offset 100, with one message for page "a" at each
// offset.
func at(state string, from, next int64) snapshot.Publication {
	p := snapshot.Publication{
		Marker: snapshot.Marker{
			Position: snapshot.Position{Topic: "user-behavior-topic", State: state, Epoch: 1, FirstOffset: 100, NextOffset: next},
			From:     from, Changes: 1, Pages: 1,
		},
		News: map[string]snapshot.Page{"a": pageUpdate(sums(next-100, 0, 0, 0), sums(next-from, 0, 0, 0))},
	}
	if from < 0 {
		p.News["a"] = snapshot.Page{Sums: sums(next-100, 0, 0, 0)}
	}
	return p
}

func TestDisagreement_EqualTotals(t *testing.T) {
	s := NewSpans(map[int32]int64{0: 0}, 1000)
	first, second := at("s1", 100, 102), at("s1", 102, 103)
	first.News = map[string]snapshot.Page{"a": pageUpdate(sums(1, 2, 15, 0), sums(1, 2, 15, 0)), "b": pageUpdate(sums(1, 2, 3, -1), sums(1, 2, 3, -1))}
	second.News = map[string]snapshot.Page{"a": pageUpdate(sums(2, 5, 20, -1), sums(1, 3, 5, -1))}
	s.add(first)
	s.add(second)
	counted := newRecount(snapshot.Marker{})
	for _, record := range []string{"a|2|0.000000015|0", "a|3|0.000000005|-1", "b|2|0.000000003|-1"} {
		counted.Add(0, []byte(record))
	}
	if got := DescribeMismatch(s.ByPartition[0].Claimed, counted.Pages) + s.ByPartition[0].Jump; got != "" {
		t.Errorf("got %s, want no disagreement", got)
	}
}

func TestDisagreement_DetectsWrongTotals(t *testing.T) {
	counted := newRecount(snapshot.Marker{})
	counted.Add(0, []byte("a|2|0.000000015|1"))
	for _, tt := range []struct {
		name  string
		added map[string]behavior.Sums
		want  string
	}{
		{"a lost message", nil, `page "a": published n=0 clicks=0 stay=0e-9 like=0, recounted n=1 clicks=2 stay=15e-9 like=1`},
		{"a message counted twice", map[string]behavior.Sums{"a": sums(2, 4, 30, 2)}, "published n=2"},
		{"one billionth of a minute", map[string]behavior.Sums{"a": sums(1, 2, 16, 1)}, "stay=16e-9"},
		{"a page without visits", map[string]behavior.Sums{"a": sums(1, 2, 15, 1), "ghost": sums(1, 0, 0, 0)}, `"ghost"`},
		{"only the like differs", map[string]behavior.Sums{"a": sums(1, 2, 15, -1)}, "like=-1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			claimed := map[string]*totals{}
			for page, added := range tt.added {
				claimed[page] = TotalsOf(added)
			}
			if got := DescribeMismatch(claimed, counted.Pages); !strings.Contains(got, tt.want) {
				t.Errorf("got %q, want it to say %q", got, tt.want)
			}
		})
	}
}

func TestSpans_DetectsInconsistentIncrement(t *testing.T) {
	s := NewSpans(map[int32]int64{0: 0}, 1000)
	s.add(at("s1", 100, 120))
	second := at("s1", 120, 130)
	second.News["a"] = pageUpdate(sums(31, 0, 0, 0), sums(10, 0, 0, 0))
	s.add(second)
	if got := s.ByPartition[0].Jump; !strings.Contains(got, `page "a": published n=31`) || !strings.Contains(got, "n=30") {
		t.Errorf("got %q, want page a with 31 and 30 messages", got)
	}
}

func TestDisagreement_TruncatesLongList(t *testing.T) {
	claimed := map[string]*totals{}
	for _, page := range []string{"a", "b", "c", strings.Repeat("d", 1000)} {
		claimed[page] = newTotals()
		claimed[page].n = 1
	}
	got := DescribeMismatch(claimed, nil)
	if !strings.HasPrefix(got, "4 of 4 pages differ") || len(got) > 300 {
		t.Errorf("got %q, want a short text that counts 4 of 4", got)
	}
}

func TestSpans_KeepsLatestRecountableRange(t *testing.T) {
	tests := []struct {
		name         string
		start        int64 // log start offset
		publications []snapshot.Publication
		from, until  int64
	}{
		{"from the first counted offset", 0, []snapshot.Publication{at("s1", 100, 150), at("s1", 150, 180)}, 100, 180},
		{"watch started late", 0, []snapshot.Publication{at("s1", 5000, 5500)}, 5000, 5500},
		{"not longer than the limit", 0, []snapshot.Publication{at("s1", 100, 150), at("s1", 150, 1100), at("s1", 1100, 1200)}, 1100, 1200},
		{"skips a publication that is too long", 0, []snapshot.Publication{at("s1", 100, 5000)}, 5000, 5000},
		{"not before the log start offset", 150, []snapshot.Publication{at("s1", 100, 150), at("s1", 150, 180), at("s1", 180, 190)}, 150, 190},
		{"not across a new state", 0, []snapshot.Publication{at("s1", 100, 150), at("s2", 100, 120)}, 100, 120},
		{"not across a gap", 0, []snapshot.Publication{at("s1", 100, 150), at("s1", 160, 180)}, 160, 180},
		{"not across a restart with unknown increments", 0, []snapshot.Publication{at("s1", 100, 150), at("s1", -1, 160), at("s1", 160, 170)}, 160, 170},
		{"skips a publication below the log start offset", 400, []snapshot.Publication{at("s1", 100, 300)}, 300, 300},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := NewSpans(map[int32]int64{0: tt.start}, 1000)
			for _, one := range tt.publications {
				s.add(one)
			}
			got := s.ByPartition[0]
			if got.From != tt.from || got.Until != tt.until {
				t.Fatalf("got %d to %d, want %d to %d", got.From, got.Until, tt.from, tt.until)
			}
			if n := orZero(got.Claimed["a"]).n; n != got.Records() {
				t.Errorf("%d messages are claimed of %d", n, got.Records())
			}
			if got.Jump != "" {
				t.Error(got.Jump)
			}
		})
	}
}

// TestCompare_TwoCalculators compares a calculator that has counted 20 records of page "a" with one that has
// counted 10 more.
func TestCompare_TwoCalculators(t *testing.T) {
	counted := func(page behavior.Sums, next int64, pages int) *span {
		s := NewSpans(map[int32]int64{0: 0}, 1000)
		p := at("s1", 100, next)
		p.News["a"], p.Total, p.Pages = pageUpdate(page, page), page, pages
		s.add(p)
		return s.ByPartition[0]
	}
	between := newRecount(snapshot.Marker{})
	for range 10 {
		between.Add(0, []byte("a|1|0.5|1"))
	}
	first := counted(sums(20, 20, 0, 0), 120, 1)
	for _, tt := range []struct {
		name    string
		ahead   *span
		between *Recount
		want    string
	}{
		{"records added later", counted(sums(30, 30, 5_000_000_000, 10), 130, 1), between, ""},
		{"one billionth of a minute", counted(sums(30, 30, 5_000_000_001, 10), 130, 1), between, `page "a"`},
		{"the same offset", counted(sums(20, 20, 0, 0), 120, 1), newRecount(snapshot.Marker{}), ""},
		{"an extra page", counted(sums(20, 20, 0, 0), 120, 2), newRecount(snapshot.Marker{}), "page counts differ: 2 vs. 1"},
	} {
		if pages, got := first.Compare(tt.ahead, tt.between); pages != 1 || (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q of %d pages, want %q of 1", tt.name, got, pages, tt.want)
		}
	}
}
