// Package movetable prints reassignment plans as tables.
package movetable

import (
	"fmt"
	"io"
	"strconv"

	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/phrase"
)

// WriteMoves writes the old and new replicas of each partition that moves.
func WriteMoves(w io.Writer, d reassign.Document, style table.Style) error {
	t := movesTable(d, style)
	_, err := t.WriteTo(w)
	return err
}

func movesTable(d reassign.Document, style table.Style) table.Table {
	t := table.Table{Style: style}
	t.Head("PARTITION", "REPLICAS", "NEW REPLICAS")
	for _, m := range d.Moves {
		t.Row(m.String(), topic.IDs(m.From), topic.IDs(m.To))
	}
	return t
}

// Write writes a plan as tables.
func Write(w io.Writer, d reassign.Document, style table.Style) error {
	b := table.Table{Style: style}
	b.Head("BROKER", "REPLICAS", "DURING", "AFTER", "PREFERRED LEADERS", "AFTER")
	for _, l := range d.Brokers {
		b.Row(strconv.Itoa(int(l.Broker)), strconv.Itoa(l.Before), strconv.Itoa(l.During), strconv.Itoa(l.After),
			strconv.Itoa(l.LeadsBefore), strconv.Itoa(l.LeadsAfter))
	}
	return writeBoth(w, movesTable(d, style), b, d.Bytes)
}

// writeBoth writes the table of moves, the table of resulting loads, and the total bytes to copy.
func writeBoth(w io.Writer, moves, loads table.Table, bytes int64) error {
	if _, err := moves.WriteTo(w); err != nil {
		return err
	}
	fmt.Fprintln(w)
	if _, err := loads.WriteTo(w); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\n%s to copy\n", table.Bytes(bytes))
	return err
}

// WriteRebalance writes each broker's load before and after the moves, followed by a summary.
func WriteRebalance(w io.Writer, d reassign.Document, summary string, style table.Style) error {
	if err := WriteTraffic(w, d, style); err != nil {
		return err
	}
	t := table.Table{Style: style}
	t.Head("BROKER", "DATA", "AFTER", "DISK", "USED", "AFTER", "REPLICAS", "AFTER", "PREFERRED LEADERS", "AFTER")
	for _, l := range d.Brokers {
		t.Row(strconv.Itoa(int(l.Broker)), table.Bytes(l.BytesBefore), table.Bytes(l.BytesAfter), table.Bytes(l.DiskBytes), percent(l.BytesBefore, l.DiskBytes), percent(l.BytesAfter, l.DiskBytes),
			strconv.Itoa(l.Before), strconv.Itoa(l.After), strconv.Itoa(l.LeadsBefore), strconv.Itoa(l.LeadsAfter))
	}
	if _, err := t.WriteTo(w); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w, "\n"+summary)
	return err
}

func percent(part, of int64) string {
	if of == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f%%", 100*float64(part)/float64(of))
}

// WriteTraffic writes each broker's traffic before and after the moves, if traffic affected the plan.
func WriteTraffic(w io.Writer, d reassign.Document, style table.Style) error {
	if !d.ByTraffic() {
		return nil
	}
	t := table.Table{Style: style}
	t.Head("BROKER", "WRITES", "AFTER", "ESTIMATED READS", "AFTER")
	for _, l := range d.Brokers {
		if before, after := l.TrafficBefore, l.TrafficAfter; before != nil && after != nil {
			t.Row(strconv.Itoa(int(l.Broker)), phrase.Rate(before.WriteBytes), phrase.Rate(after.WriteBytes), phrase.Rate(before.ReadBytes), phrase.Rate(after.ReadBytes))
		}
	}
	if _, err := t.WriteTo(w); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "traffic of the preferred leaders, sampled for %s\n\n", table.Seconds(d.Traffic.Seconds))
	return err
}

// WriteDisks writes a disk balancing plan as tables.
func WriteDisks(w io.Writer, d reassign.DiskDocument, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("BROKER", "PARTITION", "SIZE", "FROM", "TO")
	for _, m := range d.Moves {
		t.Row(strconv.Itoa(int(m.Broker)), fmt.Sprintf("%s-%d", m.Topic, m.ID), table.Bytes(m.Bytes), m.From, m.To)
	}
	b := table.Table{Style: style}
	b.Head("BROKER", "LOG DIR", "BEFORE", "AFTER")
	for _, l := range d.Disks {
		b.Row(strconv.Itoa(int(l.Broker)), l.Path, table.Bytes(l.Before), table.Bytes(l.After))
	}
	return writeBoth(w, t, b, d.Bytes)
}
