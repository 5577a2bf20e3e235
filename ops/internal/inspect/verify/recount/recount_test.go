package recount

import (
	"strings"
	"testing"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

func TestParseReference(t *testing.T) {
	long := strings.Repeat("9", 1000)
	tests := []struct {
		name   string
		record string
		ok     bool
		stay   string
	}{
		{"the article's message", "page37|5|1.5119122|-1", true, "1511912200"},
		{"no stay at all", "p|0|0|0", true, "0"},
		{"an exponent, as Java prints small numbers", "p|1|4.5E-4|1", true, "450000"},
		{"half a unit rounds down to even", "p|1|0.0000000005|1", true, "0"},
		{"half a unit rounds up to even", "p|1|0.0000000015|1", true, "2"},
		{"more than half a unit rounds up", "p|1|0.00000000050000000000001|1", true, "1"},
		{"the longest stay", "p|1|1000000|1", true, "1000000000000000"},
		{"rounded onto the longest stay", "p|1|1000000.0000000004|1", true, "1000000000000000"},
		{"longer than the longest stay", "p|1|1000000.000000001|1", false, ""},
		{"a stay below zero", "p|1|-0.1|1", false, ""},
		{"a negative zero", "p|1|-0.0|1", true, "0"},
		{"a huge positive exponent", "p|1|1e" + long + "|1", false, ""},
		{"a huge negative exponent", "p|1|1e-" + long + "|1", true, "0"},
		{"zero with a huge exponent", "p|1|0e" + long + "|1", true, "0"},
		{"a point without digits", "p|1|.|1", false, ""},
		{"not a number", "p|1|NaN|1", false, ""},
		{"hexadecimal", "p|1|0x1p4|1", false, ""},
		{"a billion clicks", "p|1000000000|1|1", true, "1000000000"},
		{"one click too many", "p|1000000001|1|1", false, ""},
		{"clicks with a plus", "p|+1|1|1", false, ""},
		{"a like with a plus", "p|1|1|+1", false, ""},
		{"three fields", "p|1|1", false, ""},
		{"five fields", "p|1|1|1|1", false, ""},
		{"no page", "|1|1|1", false, ""},
		{"a page with a tab", "a\tb|1|1|1", false, ""},
		{"a page that is not UTF-8", "\xff|1|1|1", false, ""},
		{"a page of 1025 bytes", strings.Repeat("a", 1025) + "|1|1|1", false, ""},
		{"a newline at the end", "p|1|1|1\n", false, ""},
		{"empty", "", false, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, visit, ok := parseReference(tt.record, true)
			if ok != tt.ok {
				t.Fatalf("parseReference(%.60q): ok is %v, want %v", tt.record, ok, tt.ok)
			}
			if ok && visit.stayNano.String() != tt.stay {
				t.Errorf("parseReference(%.60q): stay is %s, want %s", tt.record, visit.stayNano, tt.stay)
			}
		})
	}
}

// FuzzReference checks that the two independent parsers of the format agree.
func FuzzReference(f *testing.F) {
	for _, record := range []string{
		"page37|5|1.5119122|-1", "p|0|.5e-9|0", "p|-0|+1.e3|1", "p|1|1000000.00000000049|1", "ü|07|0e99999999999|0", "p|1|15e-10|1", "a|b|c|d",
		"p|1|0.5|1\r\n", "\ufeffp|1|1.|0", "p| 1.0 |\t1 | +1", "p|10e-1|1|-.1e1", "p|1.00000000001|1|1", "p|1e9|1|0e99999999999", "p|1e10|1|1",
	} {
		f.Add(record)
	}
	f.Fuzz(func(t *testing.T, record string) {
		for offset, parse := range []func([]byte) (behavior.Message, error){behavior.ParseStrict, behavior.Parse} {
			want, got := map[string]*totals{}, newRecount(snapshot.Marker{Grammar: behavior.Grammar, GrammarFrom: 1})
			if m, err := parse([]byte(record)); err == nil {
				want[string(m.Page)] = TotalsOf(behavior.SumsOf(m))
			}
			got.Add(int64(offset), []byte(record))
			if diff := DescribeMismatch(want, got.Pages); diff != "" {
				t.Errorf("%q in grammar %d: got %s, want no difference", record, offset+1, diff)
			}
		}
	})
}

func TestRecount_SumsByPage(t *testing.T) {
	r := newRecount(snapshot.Marker{})
	for _, record := range []string{"a|1|0.5|1", "b|2|1|0", "a|4|0.25|-1", "broken"} {
		r.Add(0, []byte(record))
	}
	if r.Good != 3 || r.Bad != 1 || len(r.Pages) != 2 {
		t.Fatalf("got %d good, %d bad, %d pages, want 3, 1, 2", r.Good, r.Bad, len(r.Pages))
	}
	if got, want := r.Pages["a"].String(), "n=2 clicks=5 stay=750000000e-9 like=0"; got != want {
		t.Errorf("page a: got %s, want %s", got, want)
	}
}
