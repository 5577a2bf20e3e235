package recount

import (
	"cmp"
	"maps"
	"strings"
	"testing"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
)

func TestAudit_ClaimsOnlyProvedTotals(t *testing.T) {
	input := []string{"old|1|0|1", "a|1|0|0\n", "old|1|0|1", "a|1|0|0\n", "a|1|0|0", "new|1|0|0"}
	type pages = map[string]snapshot.Page
	page := func(next, n, clicks, like int64) snapshot.Page {
		return snapshot.Page{Next: next, Sums: sums(n, clicks, 0, like)}
	}
	const exact = "3 visits recounted, totals match for 2 pages, 1 record rejected, latest visit 3s ago"
	for _, c := range []struct {
		name    string
		start   int64
		changed pages
		total   behavior.Sums
		want    string
	}{
		{name: "exact across the change of grammar", want: exact},
		{name: "unfinished publication", changed: pages{"a": page(6, 2, 2, 0), "new": page(6, 1, 1, 0)}, want: exact},
		{name: "wrong old page", changed: pages{"old": page(3, 2, 9000002, 2)}, total: sums(3, 9000003, 0, 2), want: `page "old": published n=2 clicks=9000002`},
		{name: "wrong marker", total: sums(3, 4, 0, 2), want: "grand total"},
		{name: "expired", start: 1, want: "2 of 3 visits recounted, 1 expired and cannot be proved, totals proved for 1 of 2 pages"},
		{name: "expired, and a wrong retained page", start: 1, changed: pages{"a": page(4, 1, 9, 0)}, total: sums(3, 11, 0, 2), want: `page "a"`},
		{name: "more visits than have expired", start: 1, changed: pages{"old": page(3, 4, 4, 4)}, total: sums(5, 5, 0, 4), want: "at most 1 have expired"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := snapshot.Marker{Position: snapshot.Position{NextOffset: 4}, Pages: 2, Total: cmp.Or(c.total, sums(3, 3, 0, 2)), Grammar: behavior.Grammar, GrammarFrom: 2}
			published := pages{"old": page(3, 2, 2, 2), "a": page(4, 1, 1, 0)}
			maps.Copy(published, c.changed)
			a := newAudit(m, published, c.start)
			for i, value := range input[c.start:] {
				a.add(&fetch.Record{Offset: c.start + int64(i), Time: 1000, Value: []byte(value)})
			}
			r := a.result(evidenceOf(m, a.counted, a.newest), false)
			if got := cmp.Or(r.Difference, r.Evidence.Summary(time.Unix(4, 0))); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestEvidence_Summary(t *testing.T) {
	for want, e := range map[string]Evidence{
		"nothing to recount":                     {},
		"nothing to recount, 9 records rejected": {rejected: 9},
		"12 of 20000000 visits recounted, only increments compared (see --recount-all), 4 records not counted yet": {
			counted: 20_000_000, visits: 12, lag: Lag{Uncounted: 4},
		},
	} {
		if got := e.Summary(time.Now()); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The calculator counted a, lost and lost. The log then lost all but a, and got "skipped" and "new".
func TestAudit_AfterBreak(t *testing.T) {
	type visits map[string]int64
	for want, counted := range map[string]visits{
		"2 of 4 visits recounted, 2 expired or were affected by a break": {"a": 1, "lost": 2, "new": 1},
		"at most 2 have expired":    {"a": 1, "lost": 2, "new": 2},
		`page "new": published n=0`: {"a": 1, "lost": 2},
	} {
		m := snapshot.Marker{Position: snapshot.Position{NextOffset: 3}, Pages: len(counted), Grammar: behavior.Grammar}
		m.Breaks = m.Breaks.With(snapshot.Break{Kind: snapshot.Truncated, From: 1, Until: 2, Unprovable: 2})
		published := map[string]snapshot.Page{}
		for page, n := range counted {
			published[page] = snapshot.Page{Next: 3, Sums: behavior.Sums{N: n}}
			m.Total.N += n
		}
		a := newAudit(m, published, 0)
		for offset, page := range []string{"a", "skipped", "new"} {
			a.add(&fetch.Record{Offset: int64(offset), Value: []byte(page + "|0|0|0")})
		}
		r := a.result(evidenceOf(m, a.counted, a.newest), false)
		if got := cmp.Or(r.Difference, r.Evidence.Summary(time.Now())); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", counted, got, want)
		}
	}
}
