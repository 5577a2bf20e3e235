package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// The recent records are the last recentRecords that are at most recentWindow older than the newest one.
	recentRecords = 1000
	recentWindow  = time.Hour
	// recentLimit keeps an unavailable partition, which another check reports, from delaying ops status.
	recentLimit = 4 * time.Second
	// maxExampleBytes keeps an example on one line.
	maxExampleBytes = 80
)

// recentRecord is a record of a calculator's input. problem is nil if it is a visit.
type recentRecord struct {
	time    int64
	problem error
	example string
}

func classify(r *fetch.Record) recentRecord {
	_, err := behavior.Parse(r.Value)
	return recentRecord{r.Time, err, string(r.Value[:min(len(r.Value), maxExampleBytes)])}
}

// startRecent starts to read the recent records of a topic.
func (c *checker) startRecent(ctx context.Context, topic string) pending[[]recentRecord] {
	return inBackground(func() ([]recentRecord, error) {
		ctx, cancel := context.WithTimeout(ctx, c.scaled(recentLimit))
		defer cancel()
		return timeout.Bounded(ctx, func() ([]recentRecord, error) { return c.readRecent(ctx, topic) })
	})
}

// checkRejected warns if most recent records of a calculator's input are not visits.
func checkRejected(job inventory.Job, read pending[[]recentRecord], r *recorder) {
	recent, err := read()
	if err != nil {
		r.note("job %s: the format of the recent records was not checked: %v", job.Name, err)
	} else if text := describeRejected(recent); text != "" {
		r.warn("job " + job.Name + " rejects " + text)
	}
}

func (c *checker) readRecent(ctx context.Context, topic string) (all []recentRecord, err error) {
	client, err := c.Client(ctx)
	if err != nil {
		return nil, err
	}
	input, err := records.ReadBounds(ctx, client, topic)
	if err != nil {
		return nil, err
	}
	type tail struct {
		records []recentRecord
		err     error
	}
	tails := readEach(slices.Sorted(maps.Keys(input.End)), func(p int32) (t tail) {
		from := max(input.Start[p], input.End[p]-recentRecords)
		t.err = fetch.Range(ctx, client, topic, p, from, input.End[p], func(r *fetch.Record) {
			if r.Value != nil {
				t.records = append(t.records, classify(r))
			}
		})
		return t
	})
	for _, t := range tails {
		if t.err != nil {
			return nil, t.err
		}
		all = append(all, t.records...)
	}
	return all, nil
}

// describeRejected gives the most frequent reason with an example. It returns "" unless most recent records are rejected.
func describeRejected(all []recentRecord) string {
	slices.SortStableFunc(all, func(a, b recentRecord) int { return cmp.Compare(b.time, a.time) })
	recent, rejected, highest, reasons := 0, 0, 0, map[string]int{}
	var typical recentRecord
	for _, r := range all[:min(len(all), recentRecords)] {
		if r.time < min(all[0].time, time.Now().UnixMilli())-recentWindow.Milliseconds() {
			break
		}
		if recent++; r.problem == nil {
			continue
		}
		rejected++
		if reasons[r.problem.Error()]++; reasons[r.problem.Error()] > highest {
			typical, highest = r, highest+1
		}
	}
	if 2*rejected <= recent {
		return ""
	}
	example := strings.ReplaceAll(strconv.Quote(typical.example), "`", `\x60`) // backticks mark commands
	return fmt.Sprintf("%d of the last %s, such as %s: %v; send visits such as /about|1|0.5|0 (docs/your-site.md#the-format)",
		rejected, phrase.Count(recent, "record"), example, typical.problem)
}
