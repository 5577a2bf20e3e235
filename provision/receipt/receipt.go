// Package receipt says what the clients of a cluster saw of a change: whether each record
// that was acknowledged meanwhile is there, in order, and how long writes stood still. It is
// arithmetic alone: package probe writes and reads.
package receipt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Receipt sums a change up. Its JSON form is stable: fields are only ever added.
type Receipt struct {
	// Sent records were acknowledged by all replicas in sync, and There are those of them
	// that were read back at the end.
	Sent  int `json:"sent"`
	There int `json:"there"`
	// Ordered says that they have the order in which they were sent.
	Ordered bool `json:"ordered"`
	// Doubled are further copies: a send without an answer in time is repeated.
	Doubled int `json:"doubled"`
	// Partitions is the number of partitions that were written to, each led by another
	// broker at first.
	Partitions int `json:"partitions"`
	// Pause is the longest time that one record took.
	Pause Pause `json:"pause"`
	// Unread says why not all could be read at the end; empty where all were.
	Unread string `json:"unread,omitempty"`
}

// Pause is a time in which a partition took no record.
type Pause struct {
	// Seconds are from the first send of a record until it was acknowledged.
	Seconds float64 `json:"seconds"`
	// Machine and Step are what went on when it began; Machine is empty where that was the
	// whole cluster's.
	Machine string `json:"machine,omitempty"`
	Step    string `json:"step,omitempty"`
}

// Add counts the records of a partition.
func (r *Receipt) Add(t Tally) {
	r.Ordered = t.Ordered && (r.Ordered || r.Partitions == 0)
	r.Sent, r.There, r.Doubled, r.Partitions = r.Sent+t.Sent, r.There+t.There, r.Doubled+t.Doubled, r.Partitions+1
}

// String is the receipt in one line: "310 sent, 310 there, in order, longest pause 1.8 s at
// weir-2: restart".
func (r Receipt) String() string {
	parts := []string{fmt.Sprintf("%d sent", r.Sent)}
	switch {
	case r.Unread != "":
		parts = append(parts, fmt.Sprintf("%d read back (%s)", r.There, r.Unread))
	case r.Ordered:
		parts = append(parts, fmt.Sprintf("%d there", r.There), "in order")
	default:
		parts = append(parts, fmt.Sprintf("%d there", r.There), "not in order")
	}
	if r.Doubled > 0 {
		parts = append(parts, fmt.Sprintf("%d doubled by a repeated send", r.Doubled))
	}
	return strings.Join(append(parts, r.Pause.String()), ", ")
}

func (p Pause) String() string {
	text := "longest pause " + p.length()
	if p.Step == "" {
		return text
	}
	if p.Machine != "" {
		return text + " at " + p.Machine + ": " + p.Step
	}
	return text + " at " + p.Step
}

// length has tenths of seconds, and below one hundredths.
func (p Pause) length() string {
	if p.Seconds < 1 {
		return fmt.Sprintf("%.2f s", p.Seconds)
	}
	if d := time.Duration(p.Seconds * float64(time.Second)); d >= time.Minute {
		return d.Round(time.Second).String()
	}
	return fmt.Sprintf("%.1f s", p.Seconds)
}

// Ledger is the exact arithmetic of one partition whose records are numbered from 1. A
// record is sent once the one before is acknowledged. It is there when the log holds its
// number at the offset that was acknowledged; where the log holds it besides, a send was
// repeated. The zero Ledger is ready. It is not safe for concurrent use.
type Ledger struct {
	// offsets and there are by number.
	offsets []int64
	present []bool
	// again are offsets of copies that no acknowledgement names.
	duplicates map[int64]bool
	// start is the log's first offset, next the first one that was not read yet, and end
	// the offset after the last acknowledged record.
	start, next, end int64
	// failed says that the next record may have gone to another leader.
	failed bool
}

// Next is the number of the record to send.
func (l *Ledger) Next() int64 { return int64(len(l.offsets)) + 1 }

// Failed notes that a send was not acknowledged, and is repeated. Another broker may lead by
// then, whose log was cut to what it had: once it has taken the record, all is read again.
func (l *Ledger) Failed() { l.failed = true }

// Acknowledged notes the offset of the record that was sent last.
func (l *Ledger) Acknowledged(offset int64) {
	l.start = min(l.start, offset)
	if l.failed || offset < l.next { // given to another record before
		l.failed, l.end = false, 0
		l.Reread()
	}
	l.end = max(l.end, offset+1)
	l.offsets, l.present = append(l.offsets, offset), append(l.present, false)
}

// Unread are the offsets that are still to be read: from the first until before the end.
func (l *Ledger) Unread() (first, end int64) { return l.next, max(l.next, l.end) }

// Read notes a record that the log holds. Records are read in the order of their offsets,
// from the first that Unread names until before its end.
func (l *Ledger) Read(offset, number int64) {
	l.next = offset + 1
	switch {
	case number < 1 || number >= l.Next(): // somebody else's
	case l.offsets[number-1] == offset:
		l.present[number-1] = true
	default:
		if l.duplicates == nil {
			l.duplicates = map[int64]bool{}
		}
		l.duplicates[offset] = true
	}
}

// Starts notes the first offset that the log still has.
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

// Reread has everything read once more.
func (l *Ledger) Reread() {
	l.next, l.duplicates = l.start, nil
	clear(l.present)
}

// Tally counts. What was not read is not there: all that Unread names must have been.
func (l *Ledger) Tally() Tally {
	t := Tally{Sent: len(l.offsets), Doubled: len(l.duplicates), Ordered: true}
	last := int64(-1)
	for i, at := range l.offsets {
		if !l.present[i] {
			t.miss(int64(i+1), at)
			continue
		}
		t.There++
		t.Ordered = t.Ordered && at > last
		last = at
	}
	return t
}

// Tally counts the records of one partition by their fate.
type Tally struct {
	// Sent were acknowledged, and There are those of them that the log holds. Doubled are
	// further copies.
	Sent, There, Doubled int
	// Ordered says that those that are there have the order in which they were sent.
	Ordered bool
	// Lost are the others, by number.
	Lost []Loss
}

// Loss are acknowledged records, sent one after the other, that are missing.
type Loss struct {
	Number, Records int64
	// First and Last are the offsets that were acknowledged.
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
