package reclaim

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// maxKeptShown is the number of kept replicas that a plan shows for each disk.
const maxKeptShown = 10

// Write writes the replicas to delete from each disk, and the largest ones that are kept.
func Write(w io.Writer, p Plan, style table.Style) error {
	var out strings.Builder
	for _, d := range p.Disks {
		var segments int64
		for _, r := range slices.Concat(d.Delete, d.Keep) {
			segments += r.Bytes
		}
		fmt.Fprintf(&out, "%s: %s free of %s, with %s in replicas\n", strings.Join(d.Dirs, ", "), table.Bytes(d.Free), table.Bytes(d.Total), table.Bytes(segments))
		t := table.Table{Style: style}
		t.Head("REPLICA", "SIZE", "REPLICATED AGAIN", "OTHER IN-SYNC REPLICAS", "ACTION")
		for _, r := range d.Delete {
			t.Row(table.Clean(r.Name), table.Bytes(r.Bytes), table.Bytes(r.Final), cluster.IDs(r.InSync), "delete")
		}
		kept := slices.SortedStableFunc(slices.Values(d.Keep), func(a, b Replica) int { return cmp.Compare(b.Bytes, a.Bytes) })
		for _, r := range kept[:min(len(kept), maxKeptShown)] {
			t.Row(table.Clean(r.Name), table.Bytes(r.Bytes), "-", cluster.IDs(r.InSync), "keep: "+r.whyKept())
		}
		if _, err := t.WriteTo(&out); err != nil {
			return err
		}
		if more := len(kept) - maxKeptShown; more > 0 {
			fmt.Fprintf(&out, "also kept: %s\n", phrase.Count(more, "smaller replica"))
		}
		fmt.Fprintf(&out, "free once the broker has caught up: %s\n\n", table.Bytes(max(0, d.FreeAfter)))
	}
	if err := writeStrays(&out, p.Strays, style); err != nil {
		return err
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func writeStrays(w io.Writer, strays []Stray, style table.Style) error {
	if len(strays) == 0 {
		return nil
	}
	t := table.Table{Style: style}
	t.Head("STRAY DIRECTORY", "SIZE", "ACTION")
	for _, s := range strays {
		action := "delete: the leader has its records"
		switch {
		case s.Kept != nil:
			action = "keep: " + s.Kept.Error()
		case s.TopicDeleted:
			action = "delete: its topic was deleted"
		case s.Bytes == 0:
			action = "delete: it has no records"
		}
		t.Row(table.Clean(s.Path()), table.Bytes(s.Bytes), table.Clean(action))
	}
	_, err := t.WriteTo(w)
	return err
}

func (r Replica) whyKept() string {
	switch {
	case r.Kept != nil:
		return r.Kept.Error()
	case r.Deleted:
		return "it is marked for deletion, which the broker completes once it runs"
	case r.Bytes < minGain:
		return "it is too small to free any significant space"
	case r.gain() < minGain:
		return "the leader's log is not smaller"
	}
	return "enough space is freed without it"
}
