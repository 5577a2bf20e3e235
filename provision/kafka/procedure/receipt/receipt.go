// Package receipt reports how a change affected a cluster's clients: whether every record acknowledged during
// the change is still present and in order, and how long writes stalled. It only does the bookkeeping; package
// probe produces and consumes the records.
//
// A receipt measures the clients' experience, whereas gates rely on the cluster's own reports. Each canary partition has one
// record in flight, so sequence numbers and offsets reveal loss, reordering and duplicates. An idempotent producer would hide
// the duplicates.
//
// This package is not part of weir's public API.
package receipt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Receipt is the canary report of a change. Its JSON form is stable: fields are only ever added.
type Receipt struct {
	// Sent is the number of records that all in-sync replicas acknowledged. There is the number of those that
	// were read back at the end.
	Sent  int `json:"sent"`
	There int `json:"there"`
	// Ordered is true if the records were read back in the order in which they were sent.
	Ordered bool `json:"ordered"`
	// Doubled is the number of duplicate records, which are caused by retrying a send that timed out.
	Doubled int `json:"doubled"`
	// Partitions is the number of partitions that were written to. Each was initially led by a different
	// broker.
	Partitions int `json:"partitions"`
	// Pause is the longest time that one record took to be acknowledged.
	Pause Pause `json:"pause"`
	// Latency is the 99th percentile of the time that a record took to be acknowledged. It is omitted in receipts of earlier versions.
	Latency Latency `json:"p99Latency,omitzero"`
	// DisconnectedSeconds is how long the workstation was asleep, or reached no machine. Pause and Latency exclude that
	// time, so they can miss a pause of the cluster during it.
	DisconnectedSeconds float64 `json:"disconnectedSeconds,omitempty"`
	// Unread explains why some records could not be read at the end. It is empty if the read completed.
	Unread string `json:"unread,omitempty"`
}

// Latency compares the 99th percentile of the time from a record's first send until its acknowledgement.
type Latency struct {
	// BeforeSeconds is measured just before the first restart. It is omitted if no record was acknowledged then.
	BeforeSeconds float64 `json:"beforeSeconds,omitempty"`
	// DuringSeconds covers all later records.
	DuringSeconds float64 `json:"duringSeconds,omitempty"`
}

// P99 returns the nearest-rank 99th percentile in seconds, rounded up to a microsecond, or 0 without samples. It sorts them.
func P99(samples []time.Duration) float64 {
	if len(samples) == 0 {
		return 0
	}
	slices.Sort(samples)
	return float64((samples[(len(samples)*99+99)/100-1] + time.Microsecond - 1).Microseconds()) / 1e6
}

func (l Latency) String() string {
	var parts []string
	add := func(seconds float64, when string) {
		if ms := seconds * 1000; ms >= 10 {
			parts = append(parts, fmt.Sprintf("%.0f ms %s", ms, when))
		} else if ms > 0 {
			parts = append(parts, fmt.Sprintf("%.1f ms %s", ms, when))
		}
	}
	add(l.BeforeSeconds, "before")
	add(l.DuringSeconds, "during")
	return "p99 latency " + strings.Join(parts, " and ")
}

// Pause is a period in which a partition accepted no record.
type Pause struct {
	// Seconds is the time from a record's first send until its acknowledgement.
	Seconds float64 `json:"seconds"`
	// Machine and Step identify the operation that was running when the pause began. Machine is empty for a
	// cluster-wide step.
	Machine string `json:"machine,omitempty"`
	Step    string `json:"step,omitempty"`
	// Batch lists the machines that were restarted together with Machine, including it. Any of them may be the cause.
	Batch []string `json:"batch,omitempty"`
}

// Add adds one partition's tally to the receipt.
func (r *Receipt) Add(t Tally) {
	r.Ordered = t.Ordered && (r.Ordered || r.Partitions == 0)
	r.Sent, r.There, r.Doubled, r.Partitions = r.Sent+t.Sent, r.There+t.Present, r.Doubled+t.Duplicates, r.Partitions+1
}

// String formats the receipt on one line, such as "310 sent, 310 read back, in order, longest pause 1.8 s at
// weir-2: restart".
func (r Receipt) String() string {
	parts := []string{fmt.Sprintf("%d sent", r.Sent)}
	switch {
	case r.Unread != "":
		parts = append(parts, fmt.Sprintf("%d read back (%s)", r.There, r.Unread))
	case r.Ordered:
		parts = append(parts, fmt.Sprintf("%d read back", r.There), "in order")
	default:
		parts = append(parts, fmt.Sprintf("%d read back", r.There), "out of order")
	}
	if r.Doubled > 0 {
		parts = append(parts, fmt.Sprintf("%d duplicated by retries", r.Doubled))
	}
	parts = append(parts, r.Pause.String())
	if r.Latency != (Latency{}) {
		parts = append(parts, r.Latency.String())
	}
	if r.DisconnectedSeconds > 0 {
		length := Pause{Seconds: r.DisconnectedSeconds}.length()
		parts = append(parts, "not measured while the workstation was disconnected for "+length)
	}
	return strings.Join(parts, ", ")
}

func (p Pause) String() string {
	text := "longest pause " + p.length()
	if p.Step == "" {
		return text
	}
	if len(p.Batch) > 0 {
		return text + " (" + strings.Join(p.Batch, ", ") + ": " + p.Step + ")"
	}
	if p.Machine != "" {
		return text + " (" + p.Machine + ": " + p.Step + ")"
	}
	return text + " (" + p.Step + ")"
}

// length formats the pause in tenths of a second, or in hundredths if it is under a second.
func (p Pause) length() string {
	if p.Seconds < 1 {
		return fmt.Sprintf("%.2f s", p.Seconds)
	}
	if d := time.Duration(p.Seconds * float64(time.Second)); d >= time.Minute {
		return d.Round(time.Second).String()
	}
	return fmt.Sprintf("%.1f s", p.Seconds)
}

// Ledger tracks the records sent to one partition, which are numbered from 1. Each record is sent after the
// previous one is acknowledged. A record is present if the log has its number at the acknowledged offset; any
// other occurrence is a duplicate from a retry. The zero Ledger is ready to use. It is not safe for concurrent
// use.
type Ledger struct {
	// offsets and present are indexed by record number minus one.
	offsets []int64
	present []bool
	// duplicates holds the offsets of record copies that were never acknowledged.
	duplicates map[int64]bool
	// start is the log start offset, next is the first unread offset, and end is the offset after the last
	// acknowledged record.
	start, next, end int64
	// failed is true if a send failed, so that the next record may go to a different leader.
	failed bool
	// rewinds counts the calls of Rewind.
	rewinds int
}

// Next returns the number of the next record to send.
func (l *Ledger) Next() int64 { return int64(len(l.offsets)) + 1 }

// Failed records that a send was not acknowledged and will be retried. The leader may have changed and
// truncated the log, so the whole log is reread once the record is acknowledged.
func (l *Ledger) Failed() { l.failed = true }

// Acknowledged records the offset of the most recently sent record.
func (l *Ledger) Acknowledged(offset int64) {
	l.start = min(l.start, offset)
	if l.failed || offset < l.next { // a reused offset means that the log was truncated
		l.failed, l.end = false, 0
		l.Rewind()
	}
	l.end = max(l.end, offset+1)
	l.offsets, l.present = append(l.offsets, offset), append(l.present, false)
}

// Checkpoint identifies the records that had been acknowledged at one time.
type Checkpoint struct {
	sent, rewinds int
	end           int64
}

// Checkpoint returns the records that have been acknowledged so far.
func (l *Ledger) Checkpoint() Checkpoint {
	return Checkpoint{sent: len(l.offsets), rewinds: l.rewinds, end: l.end}
}

// Rewound reports whether the ledger has been rewound since a checkpoint. The log may then have been truncated, so the
// checkpoint is invalid, as are any records that were fetched for it.
func (l *Ledger) Rewound(c Checkpoint) bool { return l.rewinds != c.rewinds }

// Unread returns the range of offsets [first, end) that remains to be read for the records of a checkpoint.
func (l *Ledger) Unread(c Checkpoint) (first, end int64) { return l.next, max(l.next, c.end) }

// Read registers a record found in the log. Records must be read in offset order, within the range returned by
// Unread.
func (l *Ledger) Read(offset, number int64) {
	l.next = offset + 1
	switch {
	case number < 1 || number >= l.Next(): // written by another producer
	case l.offsets[number-1] == offset:
		l.present[number-1] = true
	default:
		if l.duplicates == nil {
			l.duplicates = map[int64]bool{}
		}
		l.duplicates[offset] = true
	}
}

// Starts records the current log start offset.
func (l *Ledger) Starts(offset int64) {
	if offset <= l.start {
		return
	}
	l.start, l.next = offset, max(l.next, offset)
	for i, at := range l.offsets {
		l.present[i] = l.present[i] && at >= offset
	}
	maps.DeleteFunc(l.duplicates, func(at int64, _ bool) bool { return at < offset })
}

// Rewind resets the ledger so that the whole log is read again.
func (l *Ledger) Rewind() {
	l.next, l.duplicates = l.start, nil
	clear(l.present)
	l.rewinds++
}

// Tally counts the records of a checkpoint. Unread records count as lost, so the caller must first read the whole
// range returned by Unread.
func (l *Ledger) Tally(c Checkpoint) Tally {
	t := Tally{Sent: c.sent, Duplicates: len(l.duplicates), Ordered: true}
	last := int64(-1)
	for i, at := range l.offsets[:c.sent] {
		if !l.present[i] {
			t.miss(int64(i+1), at)
			continue
		}
		t.Present++
		t.Ordered = t.Ordered && at > last
		last = at
	}
	return t
}

// Tally counts the records of one partition by outcome.
type Tally struct {
	// Sent is the number of acknowledged records, There is how many of them are in the log, and Doubled is the
	// number of duplicates.
	Sent, Present, Duplicates int
	// Ordered is true if the records in the log are in the order in which they were sent.
	Ordered bool
	// Lost lists the missing records, by record number.
	Lost []Loss
}

// Loss is a run of consecutive acknowledged records that are missing.
type Loss struct {
	Number, Records int64
	// First and Last are the lowest and highest offsets at which the records were acknowledged.
	First, Last int64
}

func (t *Tally) miss(number, offset int64) {
	if n := len(t.Lost); n > 0 && t.Lost[n-1].Number+t.Lost[n-1].Records == number {
		l := &t.Lost[n-1]
		l.Records++
		l.First, l.Last = min(l.First, offset), max(l.Last, offset)
		return
	}
	t.Lost = append(slices.Clip(t.Lost), Loss{Number: number, Records: 1, First: offset, Last: offset})
}
