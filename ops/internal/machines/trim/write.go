package trim

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/phrase"
)

// maxTopicsShown is the number of topics that [Cluster.WriteTopics] shows.
const maxTopicsShown = 10

// Topic is the space that a topic takes on the brokers' disks.
type Topic struct {
	Name     string
	Replicas int
	// Bytes is the size of all replicas, OnFull of those on full disks, and Largest of the largest one.
	Bytes, OnFull, Largest int64
}

// Topics returns the topics, starting with the one that takes the most space on the full disks.
func (c Cluster) Topics() []Topic {
	all := map[string]Topic{}
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			t := all[topicOf(r)]
			t.Name, t.Replicas, t.Bytes, t.Largest = topicOf(r), t.Replicas+1, t.Bytes+r.Bytes, max(t.Largest, r.Bytes)
			if slices.ContainsFunc(n.systems, func(fs storage.FileSystem) bool { return nearlyFull(fs) && slices.Contains(fs.Dirs, r.Dir) }) {
				t.OnFull += r.Bytes
			}
			all[t.Name] = t
		}
	}
	delete(all, "")
	return slices.SortedFunc(maps.Values(all), func(a, b Topic) int { return cmp.Or(cmp.Compare(b.OnFull, a.OnFull), cmp.Compare(a.Name, b.Name)) })
}

// WriteTopics writes the largest topics.
func (c Cluster) WriteTopics(w io.Writer, style table.Style) error {
	t, topics := table.Table{Style: style}, c.Topics()
	t.Head("TOPIC", "ON FULL DISKS", "ON ALL DISKS", "REPLICAS", "LARGEST REPLICA")
	for _, topic := range topics[:min(len(topics), maxTopicsShown)] {
		t.Row(table.Clean(topic.Name), table.Bytes(topic.OnFull), table.Bytes(topic.Bytes), fmt.Sprint(topic.Replicas), table.Bytes(topic.Largest))
	}
	_, err := t.WriteTo(w)
	return err
}

// loss is the range of offsets that a partition gives up.
type loss struct {
	partition   string
	first, kept int64
	// before is the timestamp at the offset kept.
	before time.Time
	freed  int64
}

// losses returns the union of the cuts of each partition's replicas, because any of them may become the leader.
func (p Plan) losses() []loss {
	all := map[string]loss{}
	for _, ch := range p.changes {
		for _, cut := range ch.cuts {
			l, known := all[cut.Name]
			if !known || cut.First < l.first {
				l.partition, l.first = cut.Name, cut.First
			}
			if cut.Offset > l.kept {
				l.kept, l.before = cut.Offset, cut.Time
			}
			l.freed += cut.Freed()
			all[cut.Name] = l
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b loss) int {
		return cmp.Or(cmp.Compare(len(a.partition), len(b.partition)), cmp.Compare(a.partition, b.partition))
	})
}

// Loss describes the records that the plan deletes. Transaction markers also have offsets.
func (p Plan) Loss() string {
	var records int64
	for _, l := range p.losses() {
		records += l.kept - l.first
	}
	return "the oldest " + phrase.Count(records, "record") + " of topic " + p.Topic
}

// Write writes the records that each partition loses, the outcome for each full disk, and the servers that are started.
func (p Plan) Write(w io.Writer, style table.Style) error {
	var out strings.Builder
	losses, disks := table.Table{Style: style}, table.Table{Style: style}
	losses.Head("PARTITION", "DELETED OFFSETS", "RECORDS", "WRITTEN UNTIL", "FREED ON ALL REPLICAS")
	for _, l := range p.losses() {
		before := "unknown"
		if !l.before.IsZero() {
			before = l.before.UTC().Format(time.RFC3339)
		}
		losses.Row(table.Clean(l.partition), fmt.Sprintf("%d to %d", l.first, l.kept-1), fmt.Sprint(l.kept-l.first), before, table.Bytes(l.freed))
	}
	disks.Head("MACHINE", "FULL DISK", "SIZE", "FREE", "RESERVE", "FREE AFTERWARDS, INCLUDING THE RESERVE")
	for _, ch := range p.changes {
		for _, d := range ch.disks {
			disks.Row(ch.Name, strings.Join(d.Dirs, ", "), table.Bytes(d.Total), table.Bytes(d.Free), table.Bytes(d.released), table.Bytes(max(0, d.freeAfter)))
		}
	}
	for _, section := range []struct {
		table *table.Table
		shown bool
	}{{&losses, p.Deletes()}, {&disks, len(p.machines(change.full)) > 0}} {
		if section.shown {
			if _, err := section.table.WriteTo(&out); err != nil {
				return err
			}
			out.WriteString("\n")
		}
	}
	for _, ch := range p.changes {
		if ch.stop {
			fmt.Fprintf(&out, "%s: stop the broker, free its disks, and start %s\n", ch.Name, strings.Join(ch.start, ", "))
		} else if len(ch.start) > 0 {
			fmt.Fprintf(&out, "%s: start %s\n", ch.Name, strings.Join(ch.start, ", "))
		}
		if len(ch.obsolete) > 0 {
			fmt.Fprintf(&out, "%s: delete %s of deleted topics\n", ch.Name, ch.obsolete)
		}
		if len(ch.release)+len(ch.MissingReserves) > 0 {
			fmt.Fprintf(&out, "%s: restore the reserve once the brokers are in sync, if there is room\n", ch.Name)
		}
		for _, problem := range ch.remaining() {
			fmt.Fprintf(&out, "%s: afterwards, %s\n", ch.Name, problem)
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// remaining describes the problems that the change frees too little space to solve.
func (ch change) remaining() (problems []string) {
	for _, d := range ch.disks {
		if least := status.MinFree(inventory.KafkaService, d.Total); d.freeAfter < least {
			problems = append(problems, fmt.Sprintf("%s still has less than the %s of free space that `ops verify` requires", d.Dirs[0], table.Bytes(least)))
		}
		for _, r := range ch.Reserves {
			if r.Have, r.Free = 0, d.freeAfter; slices.Contains(d.Dirs, r.Dir) && r.Missing() && !r.Due() {
				problems = append(problems, r.Problem())
			}
		}
	}
	return problems
}
