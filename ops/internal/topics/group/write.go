package group

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// WriteList writes groups as a table.
func WriteList(w io.Writer, list List, style table.Style) error {
	if len(list.Groups) == 0 {
		_, err := fmt.Fprintln(w, "no groups found")
		return err
	}
	t := table.Table{Style: style}
	t.Head("GROUP", "STATE", "COORDINATOR", "TYPE")
	for _, g := range list.Groups {
		t.Row(g.Name, cmp.Or(g.State, "-"), strconv.Itoa(int(g.Coordinator)), cmp.Or(g.Type, "-"))
	}
	_, err := t.WriteTo(w)
	return err
}

// Write writes a group's members, its offsets and lag, and its causes, as human-readable text.
func Write(w io.Writer, d Description, style table.Style) error {
	members := phrase.Count(len(d.Members), "member")
	if d.group.MembersErr != nil {
		members = "members unknown"
	}
	fmt.Fprintf(w, "%s %s: %s, %s, coordinator broker %d, lag %s\n", strings.TrimSpace(d.Type+" group"), table.Clean(d.Name), table.Clean(d.State),
		members, d.Coordinator, total(d))
	if len(d.Members) > 0 {
		t := table.Table{Style: style}
		t.Head("MEMBER", "CLIENT", "HOST", "PARTITIONS")
		for _, m := range d.Members {
			t.Row(m.ID, m.Client, m.Host, strconv.Itoa(m.Assigned))
		}
		fmt.Fprintln(w)
		if _, err := t.WriteTo(w); err != nil {
			return err
		}
	}
	if len(d.Partitions) > 0 {
		fmt.Fprintln(w)
		if err := WriteLag(w, []Description{d}, style); err != nil {
			return err
		}
	}
	for _, c := range d.Causes {
		fmt.Fprintf(w, "\n%s %s\n", style.Bad("cause:"), table.Clean(c.Message))
		for _, next := range c.Next {
			fmt.Fprintln(w, hint.Line(table.Printable(next)))
		}
	}
	return nil
}

// WriteLag writes the offsets and lag of groups, with the largest lag first. A group with several partitions
// also gets a row with its total.
func WriteLag(w io.Writer, all []Description, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("GROUP", "PARTITION", "COMMITTED", "END", "LAG", "CONSUMER")
	rows := 0
	for _, d := range slices.SortedStableFunc(slices.Values(all), func(a, b Description) int { return cmp.Compare(b.Lag, a.Lag) }) {
		rows += len(d.Partitions)
		if len(d.Partitions) > 1 {
			t.Row(d.Name, fmt.Sprintf("total (%d)", len(d.Partitions)), "-", "-", total(d), "-")
		}
		for _, p := range slices.SortedStableFunc(slices.Values(d.Partitions), byLag) {
			name := p.Topic + "-" + strconv.Itoa(int(p.ID))
			if p.Error != "" {
				t.BadRow(d.Name, name, number(p.Committed), number(p.Latest), "-", p.Error)
				continue
			}
			t.Row(d.Name, name, number(p.Committed), number(p.Latest), number(p.Lag), cmp.Or(p.Member, "-")+notes(p))
		}
	}
	if rows == 0 {
		_, err := fmt.Fprintln(w, "no committed offsets found")
		return err
	}
	_, err := t.WriteTo(w)
	return err
}

// notes returns the remarks on a partition's lag, in parentheses.
func notes(p Partition) string {
	var all []string
	if p.Unsubscribed {
		all = append(all, "no member subscribes; not in the total")
	}
	if p.Expired > 0 {
		all = append(all, phrase.Count(p.Expired, "record")+" expired unread")
	}
	if p.LastStable != nil {
		all = append(all, "open transaction; last stable offset "+number(*p.LastStable))
	}
	if len(all) == 0 {
		return ""
	}
	return " (" + strings.Join(all, "; ") + ")"
}

// byLag orders partitions with unknown lag first, and the rest by descending lag.
func byLag(a, b Partition) int {
	if (a.Error == "") != (b.Error == "") {
		return cmp.Compare(b.Error, a.Error)
	}
	return cmp.Compare(b.Lag, a.Lag)
}

// WriteMoves writes the offset changes of a reset as a table.
func WriteMoves(w io.Writer, moves []Move, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("PARTITION", "OLD", "NEW", "REPROCESSED", "SKIPPED")
	for _, m := range moves {
		cells := []string{m.Topic + "-" + strconv.Itoa(int(m.ID)), number(m.Old), number(m.New), number(cmp.Or(m.Reprocessed, -1)), number(cmp.Or(m.Skipped, -1))}
		if m.Note != "" {
			cells = append(cells, m.Note)
		}
		t.Row(cells...)
	}
	_, err := t.WriteTo(w)
	return err
}

// total formats a group's lag, which is a lower bound if some of its partitions could not be read.
func total(d Description) string {
	if len(d.Problems) > 0 {
		return "at least " + number(d.Lag)
	}
	return number(d.Lag)
}

func number(n int64) string {
	if n < 0 {
		return "-"
	}
	return strconv.FormatInt(n, 10)
}
