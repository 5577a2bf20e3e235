package main

import (
	"testing"
	"time"
)

func TestSlowByPhase_AttributesStallsToTheirCause(t *testing.T) {
	events := timeline([]event{
		{time.UnixMilli(5000), leadershipReturn, "a"},
		{time.UnixMilli(8100), leadershipReturn, "a"}, // caused by b's shutdown
		{time.UnixMilli(1000), shutdown, "a"},
		{time.UnixMilli(2000), startup, "a"},
		{time.UnixMilli(8000), controllerChange, "b"},
	})
	record := func(partition int, due, acked int64) delivery {
		return delivery{Partition: partition, Due: time.UnixMilli(due), Acked: time.Duration(acked) * time.Millisecond}
	}
	for _, c := range []struct {
		name    string
		records []delivery
		want    string
	}{
		{"no slow record", []delivery{record(0, 1500, 250)}, "none"},
		{"before the first shutdown", []delivery{record(0, 0, 300)}, "preparation 1 (up to 0.30 s)"},
		{"a stall outlasts its phase", []delivery{record(0, 1500, 1000), record(0, 2100, 400)}, "shutdown 2 (up to 1.0 s)"},
		{"another partition stalls", []delivery{record(0, 1500, 1000), record(1, 2100, 400)}, "shutdown 1 (up to 1.0 s), startup 1 (up to 0.40 s)"},
		{"a fast record ends a stall", []delivery{record(0, 1500, 300), record(0, 1900, 5), record(0, 2100, 400)}, "shutdown 1 (up to 0.30 s), startup 1 (up to 0.40 s)"},
		{"the election is observed late", []delivery{record(0, 4900, 500)}, "return of leadership 1 (up to 0.50 s)"},
		{"the next shutdown moves leadership", []delivery{record(0, 8100, 500)}, "controller change 1 (up to 0.50 s)"},
	} {
		got := slowByPhase{}
		if got.add(trace{Events: events, Records: c.records}); got.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
