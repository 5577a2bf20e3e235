package fetch

import "testing"

func TestPeek_InterpretsEmptyResponse(t *testing.T) {
	for _, c := range []struct {
		name         string
		high, stable int64
		found        Ahead
		known, fails bool
	}{
		{"all behind was deleted", 20, 20, Ahead{Next: 20}, true, false},
		{"a transaction is open", 20, 10, Ahead{Next: 10, Open: true}, true, false},
		{"a transaction is open behind what was deleted", 20, 15, Ahead{Next: 15, Open: true}, true, false},
		{"a new leader does not know yet what all replicas have", 12, 12, Ahead{}, false, true},
		{"a quota was exceeded, and nothing read", 20, unknownStable, Ahead{}, false, false},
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
