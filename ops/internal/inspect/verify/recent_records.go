package verify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/ops/internal/inspect/verify/report"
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

// recentRecord is a record of a calculator's input.
type recentRecord struct {
	time int64
	// rejection is the reason why the record is not a visit, or "".
	rejection string
	// framing describes the text that a log shipper has put before the page ID, or is "".
	framing string
	example string
}

func classify(r *fetch.Record) recentRecord {
	record := recentRecord{time: r.Time, example: string(r.Value[:min(len(r.Value), maxExampleBytes)])}
	visit, err := behavior.Parse(r.Value)
	framing := behavior.FramingOf(string(visit.Page))
	switch {
	case err != nil && isJSON(r.Value):
		record.rejection = "the record is JSON, but page|clicks|minutes|like is expected as plain text"
	case err != nil:
		record.rejection = err.Error()
	case strings.TrimSpace(framing) != "":
		record.framing = "the page id begins with a syslog header"
	case framing != "":
		record.framing = "the page id begins with a space"
	}
	return record
}

// isJSON reports whether a value is a JSON object, array or string.
func isJSON(value []byte) bool { return json.Valid(value) && bytes.ContainsAny(value, `{["`) }

// startRecent starts to read the recent records of a topic.
func (c *checker) startRecent(ctx context.Context, topic string) pending[[]recentRecord] {
	return inBackground(func() ([]recentRecord, error) {
		ctx, cancel := context.WithTimeout(ctx, c.scaled(recentLimit))
		defer cancel()
		return timeout.Bounded(ctx, func() ([]recentRecord, error) { return c.readRecent(ctx, topic) })
	})
}

// checkFormat warns if most recent records of a calculator's input are not visits. It fails if most are counted under a
// wrong page ID, because the totals keep those.
func checkFormat(job inventory.Job, read pending[[]recentRecord], r *recorder) {
	all, err := read()
	if err != nil {
		r.note("job %s: the format of the recent records was not checked: %v", job.Name, err)
		return
	}
	recent := newest(all)
	if text := describeMajority(recent, func(r recentRecord) string { return r.rejection }); text != "" {
		r.warn("job " + job.Name + " rejects " + text +
			"; send visits such as /about|1|0.5|0 (docs/your-site.md#the-format)")
	}
	if text := describeMajority(recent, func(r recentRecord) string { return r.framing }); text != "" {
		r.fail(report.Finding{
			Machine:    job.Machine,
			Found:      "job " + job.Name + " counts a wrong page for " + text + ", which a shipper's template adds",
			Expected:   "records that begin with the page id",
			Next:       "correct the log shipper's template (docs/your-site.md#wrong-page-ids)",
			Persistent: true,
			Tolerated:  true,
		})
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

// newest returns the recent records among all, newest first.
func newest(all []recentRecord) []recentRecord {
	slices.SortStableFunc(all, func(a, b recentRecord) int { return cmp.Compare(b.time, a.time) })
	all = all[:min(len(all), recentRecords)]
	for i, r := range all {
		if r.time < min(all[0].time, time.Now().UnixMilli())-recentWindow.Milliseconds() {
			return all[:i]
		}
	}
	return all
}

// describeMajority gives the most frequent flaw with an example. It returns "" unless most records have a flaw.
func describeMajority(recent []recentRecord, flawOf func(recentRecord) string) string {
	flawed := 0
	counts := map[string]int{}
	var typical recentRecord
	for _, r := range recent {
		flaw := flawOf(r)
		if flaw == "" {
			continue
		}
		flawed++
		counts[flaw]++
		if counts[flaw] > counts[flawOf(typical)] {
			typical = r
		}
	}
	if 2*flawed <= len(recent) {
		return ""
	}
	example := strings.ReplaceAll(strconv.Quote(typical.example), "`", `\x60`) // backticks mark commands
	total := phrase.Count(len(recent), "record")
	return fmt.Sprintf("%d of the last %s, such as %s: %s", flawed, total, example, flawOf(typical))
}
