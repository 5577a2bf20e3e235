package backupcmd

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"weir/jobs/backup/restore"
	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/ui/table"
)

func (a commands) listCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "list [BACKUP]", Short: "List the topics in a backup, with their recency and gaps", Args: cobra.MaximumNArgs(1),
		Example: `  ops backup list
  ops backup list s3://kafka-backups/prod`,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withBackup(c.Context(), args, false, func(o backup.Opened) error {
			l, err := o.Contents(c.Context())
			if err != nil {
				return err
			}
			return a.Show(*format, l, func(w io.Writer, style table.Style) error { return writeListing(w, style, l) })
		})
	}
	return c
}

func writeListing(w io.Writer, style table.Style, l backup.Listing) error {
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
