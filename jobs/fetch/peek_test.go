package fetch

import "testing"

func TestPeek_InterpretsEmptyResponse(t *testing.T) {
	for _, c := range []struct {
		name         string
		high, stable int64
		found        Backlog
		known, fails bool
	}{
		{"all remaining records were deleted", 20, 20, Backlog{Next: 20}, true, false},
		{"a transaction is open", 20, 10, Backlog{Next: 10, Open: true}, true, false},
		{"a transaction is open after deleted records", 20, 15, Backlog{Next: 15, Open: true}, true, false},
		{"a new leader's high watermark is lagging", 12, 12, Backlog{}, false, true},
		{"a throttled, empty response", 20, unknownStable, Backlog{}, false, false},
	} {
		r := newTestReader(10)
		r.highWater.Store(c.high)
		r.stable = c.stable
		found, known, err := r.interpretEmpty(20)
		if found != c.found || known != c.known || (err != nil) != c.fails {
			t.Errorf("%s: got %+v, %t, %v; want %+v, %t", c.name, found, known, err, c.found, c.known)
		}
	}
}
