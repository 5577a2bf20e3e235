package exporter

import (
	"testing"
	"time"

	"weir/jobs/groups"
	"weir/provision/kafka/client/rawrequest"
)

func TestLags_AgeWithoutCommit(t *testing.T) {
	start, w := time.Now(), &watcher{ends: map[partition]*offsetHistory{}}
	poll := func(minute int, end int64) []Lag {
		p := groups.Partition{Partition: partition{Topic: "orders"}, Log: rawrequest.Log{Stable: end, Latest: end}, Committed: groups.Unknown, Lag: end}
		assigned := p
		assigned.Member = &groups.Member{}
		return w.lags(start.Add(time.Duration(minute)*time.Minute), []groups.Group{
			{Name: "running", Partitions: []groups.Partition{assigned}}, {Name: "stopped", Partitions: []groups.Partition{p}},
		})
	}
	poll(0, 1000)
	poll(1, 1000)
	for _, c := range []struct {
		name             string
		minute           int
		end              int64
		running, stopped time.Duration
	}{
		{"only records from before the assignment", 1, 1000, 0, time.Minute},
		{"records that arrived later", 3, 2000, 2 * time.Minute, 3 * time.Minute},
	} {
		got := poll(c.minute, c.end)
		if got[0].OldestAge != c.running || got[1].OldestAge != c.stopped || got[0].Records != c.end || got[1].Records != c.end {
			t.Errorf("%s: got %+v, want %d records, and the ages %s and %s", c.name, got, c.end, c.running, c.stopped)
		}
	}
}
