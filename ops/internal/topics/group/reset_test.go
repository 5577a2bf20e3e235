package group

import (
	"math"
	"testing"
	"time"
)

func at[T any](v T) *T { return &v }

func TestTarget_To(t *testing.T) {
	b := bounds{earliest: 10, latest: 100, at: 40}
	for _, c := range []struct {
		name   string
		target Target
		old    int64
		bounds bounds
		want   int64
		note   string
	}{
		{"earliest", Target{Earliest: true}, 50, b, 10, ""},
		{"latest", Target{Latest: true}, 50, b, 100, ""},
		{"an offset", Target{Offset: at(int64(60))}, -1, b, 60, ""},
		{"a deleted offset", Target{Offset: at(int64(3))}, 50, b, 10, "offset 3 is out of range (earliest 10, latest 100)"},
		{"shift backward", Target{Shift: at(int64(-20))}, 50, b, 30, ""},
		{"shift past the end", Target{Shift: at(int64(70))}, 50, b, 100, "offset 120 is out of range (earliest 10, latest 100)"},
		{"the largest shift", Target{Shift: at(int64(math.MaxInt64))}, 50, b, 100, "offset 9223372036854775807 is out of range (earliest 10, latest 100)"},
		{"a time", Target{Time: at(time.UnixMilli(1))}, 50, b, 40, ""},
		{"a time after the last record", Target{Time: at(time.UnixMilli(1))}, 50, bounds{10, 100, -1}, 100, "no records at or after that time; using the latest offset"},
	} {
		got, note, err := c.target.to(c.old, c.bounds)
		if got != c.want || note != c.note || err != nil {
			t.Errorf("%s: %+v from %d in %+v: got %d, %q, %v; want %d, %q", c.name, c.target, c.old, c.bounds, got, note, err, c.want, c.note)
		}
	}
	if _, _, err := (Target{Shift: at(int64(1))}).to(-1, b); err == nil {
		t.Error("what was never committed was shifted")
	}
}

func TestTarget_Validate(t *testing.T) {
	for name, c := range map[string]struct {
		target Target
		valid  bool
	}{
		"none":            {Target{}, false},
		"one":             {Target{Latest: true}, true},
		"two":             {Target{Latest: true, Earliest: true}, false},
		"offset 0":        {Target{Offset: at(int64(0))}, true},
		"negative offset": {Target{Offset: at(int64(-1))}, false},
	} {
		if err := c.target.Validate(); (err == nil) != c.valid {
			t.Errorf("%s: %+v: got %v, want valid %t", name, c.target, err, c.valid)
		}
	}
}

func TestDescription_Live(t *testing.T) {
	for _, c := range []struct {
		d    Description
		live bool
	}{
		{Description{State: "Empty"}, false},
		{Description{State: "Dead"}, false},
		{Description{State: "Stable", Members: []Member{{}}}, true},
		{Description{State: "PreparingRebalance"}, true},
		{Description{State: ""}, true},
	} {
		if c.d.Live() != c.live {
			t.Errorf("%+v: live %t, want %t", c.d, c.d.Live(), c.live)
		}
	}
}
