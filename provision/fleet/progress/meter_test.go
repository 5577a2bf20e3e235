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

func TestMeter_InflowIgnoresRetention(t *testing.T) {
	start := time.Unix(0, 0)
	m := NewMeter(start, StallTimeout)
	for i, total := range []int64{1000, 1150, 50, 200} { // retention deletes a segment before the third
		m.Record(start.Add(time.Duration(i)*10*time.Second), []Work{{Name: "w", Items: map[string]Item{"p": {Total: total}}}})
		if rate, known := m.Inflow("w"); known != (i == 3) || known && rate != 10 {
			t.Errorf("measurement %d: got %v, %t; want 10/s once the window is complete", i, rate, known)
		}
	}
}
