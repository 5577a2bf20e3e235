package progress

import (
	"testing"
	"time"
)

func TestFigures_KeepLastKnownAmounts(t *testing.T) {
	now := time.Now()
	m := NewMeter(now, StallTimeout)
	for i, step := range []struct {
		item Item
		want string
	}{
		{Item{Unknown: true}, ""},
		{Item{Done: 3, Total: 10}, "7 records left"},
		{Item{Unknown: true}, "7 records left"},
	} {
		w := Work{Name: "catch-up", Unit: "record", Items: map[string]Item{"orders-0": step.item}}
		m.Record(now.Add(time.Duration(i)*sampleInterval), []Work{w})
		if got := m.Figures(w); got != step.want {
			t.Errorf("measurement %d: got %q, want %q", i, got, step.want)
		}
	}
}
