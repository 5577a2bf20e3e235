package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
	"weir/ops/internal/app"
	"weir/ops/internal/ui/table"
)

// Listing describes the contents of a backup.
type Listing struct {
	Location  string `json:"location"`
	ClusterID string `json:"clusterId"`
	// From and Until are the times of the oldest and the newest checkpoint.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Topics has an entry for each generation, so a recreated topic appears twice.
	Topics    []Generation       `json:"topics"`
	Incidents []archive.Incident `json:"incidents,omitempty"`
}

// Generation is one copy of a topic.
type Generation struct {
	Name       string `json:"name"`
	Generation int64  `json:"generation"`
	// State is active, recopying, superseded, abandoned, deleted, truncated or excluded.
	State      string `json:"state"`
	Damaged    bool   `json:"damaged,omitempty"`
	Partitions int    `json:"partitions"`
	// Offsets is an upper bound for the number of records. Bytes is their size as Kafka compressed them.
	Offsets int64    `json:"offsets"`
	Bytes   int64    `json:"bytes"`
	Groups  []string `json:"groups,omitempty"`
	// CompleteAt is the time up to which all records are stored, apart from the gaps. It is omitted during the first copy.
	CompleteAt time.Time     `json:"completeAt,omitzero"`
	Gaps       []archive.Gap `json:"gaps,omitempty"`
}

func (a commands) listCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "list [BACKUP]", Short: "List the topics in a backup, with their recency and gaps", Args: cobra.MaximumNArgs(1),
		Example: `  ops backup list
  ops backup list s3://kafka-backups/prod`,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withBackup(c.Context(), args, false, func(o opened) error {
			l, err := list(c.Context(), o)
			if err != nil {
				return err
			}
			return a.Show(*format, l, l.write)
		})
	}
	return c
}

func list(ctx context.Context, o opened) (Listing, error) {
	_, oldest, err := o.Around(ctx, o.head, time.Time{})
	if errors.Is(err, store.ErrArchived) { // the restorable range starts after those checkpoints
		err = nil
	}
	l := Listing{o.location, o.head.ClusterID, cmp.Or(oldest, o.head).Time, o.head.Time, []Generation{}, o.head.Incidents}
	for _, t := range o.head.Topics {
		if t.Name != archive.OffsetsTopic {
			l.Topics = append(l.Topics, describe(t))
		}
	}
	slices.SortStableFunc(l.Topics, func(a, b Generation) int { return cmp.Compare(a.Name, b.Name) })
	return l, err
}

func describe(t *archive.Topic) Generation {
	g := Generation{
		Name: t.Name, Generation: t.Generation, State: string(t.State), Damaged: t.Damaged, Partitions: len(t.Next),
		Offsets: t.Offsets(), Bytes: t.Bytes - t.ExpiredBytes, CompleteAt: t.CompleteAt, Gaps: t.Gaps,
	}
	for _, o := range t.Groups {
		g.Groups = append(g.Groups, o.Group)
	}
	g.Groups = slices.Compact(g.Groups)
	return g
}

func (l Listing) write(w io.Writer, style table.Style) error {
	fmt.Fprintf(w, "%s: cluster %s, restorable from %s to %s\n\n", l.Location, table.Clean(l.ClusterID), restore.FormatTime(l.From), restore.FormatTime(l.Until))
	t, notes := &table.Table{Style: style}, ""
	t.Head("TOPIC", "GENERATION", "STATE", "PARTITIONS", "OFFSETS", "SIZE", "GROUPS", "COMPLETE UP TO")
	for _, g := range l.Topics {
		row, complete := t.Row, restore.FormatTime(g.CompleteAt)
		if g.CompleteAt.IsZero() {
			complete = "incomplete"
		}
		if g.Damaged {
			row, g.State = t.BadRow, g.State+", damaged"
		}
		row(g.Name, fmt.Sprint(g.Generation), g.State, strconv.Itoa(g.Partitions), fmt.Sprint(g.Offsets), table.Bytes(g.Bytes), strconv.Itoa(len(g.Groups)), complete)
		for _, gap := range g.Gaps {
			notes += fmt.Sprintf("\ngap in %s, generation %d: %s", g.Name, g.Generation, gap)
		}
	}
	for _, i := range l.Incidents {
		notes += fmt.Sprintf("\nincident at %s: %s", restore.FormatTime(i.Time), table.Clean(i.Message))
	}
	_, err := t.WriteTo(w)
	if notes != "" {
		fmt.Fprintln(w, notes)
	}
	return err
}
