package connectcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/rest"
	"weir/provision/machine/properties"
	"weir/provision/message/hint"
)

const notConnected = "is not connected to its database, and keeps retrying"

func (a commands) describeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "describe CONNECTOR",
		Short: "Show a connector's tasks, failures, settings and offsets",
		Long: `Show a connector's tasks, settings and committed offsets, and the causes of its failures. Secrets are
shown as references to the files that hold them, and are removed from failures. The JSON output includes
complete stack traces.`,
		Args: app.ExactlyOne, ValidArgsFunction: a.completeConnector,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withWorkers(c.Context(), app.ReadTimeout, func(ctx context.Context, w workers) error {
			d, err := describe(ctx, w, args[0])
			if err != nil {
				return err
			}
			return a.Show(*format, d, func(out io.Writer, style table.Style) error { return writeDescription(out, d, style) })
		})
	}
	return c
}

func describe(ctx context.Context, w workers, name string) (d connect.Description, err error) {
	if d.Connector, err = w.connector(name); err != nil {
		return d, err
	}
	declared, err := connect.ReadDeclarations(ctx, w.client, w.view)
	if err != nil {
		return d, err
	}
	d.Declared = declared.Declares(name)
	for key, value := range d.Config { // an undeclared connector may have plaintext secrets
		if !strings.HasPrefix(value, "${") && properties.Sensitive(key, value) {
			d.Config[key] = rest.Redacted
		}
	}
	if d.Offsets, err = w.client.Offsets(ctx, name); err != nil {
		d.OffsetsError = err.Error()
	}
	return d, nil
}

func writeDescription(out io.Writer, d connect.Description, style table.Style) error {
	origin := "declared"
	if !d.Declared {
		origin = "undeclared"
	}
	fmt.Fprintf(out, "%s: %s %s connector\n", table.Clean(d.Name), origin, table.Clean(d.Type))
	for _, t := range []*table.Table{taskTable(d, style), settingTable(d, style), offsetTable(d, style)} {
		fmt.Fprintln(out)
		if _, err := t.WriteTo(out); err != nil {
			return err
		}
	}
	for _, i := range d.Instances() {
		if i.State == rest.Failed {
			fmt.Fprintf(out, "\n%s\n", style.Bad(table.Clean(i.Title(d.Name))+" failed:"))
			writeCauses(out, i.Trace)
		}
		if i.Disconnected {
			fmt.Fprintf(out, "\n%s\n", style.Bad(table.Clean(i.Title(d.Name))+" "+notConnected))
			fmt.Fprintln(out, hint.Line("check the database, and find the cause with `ops logs --service connect`"))
		}
	}
	return nil
}

// writeCauses writes a stack trace without its frames.
func writeCauses(out io.Writer, trace string) {
	for line := range strings.Lines(trace) {
		if !strings.HasPrefix(line, "\t") {
			fmt.Fprintln(out, "  "+rest.Summarize(line))
		}
	}
}

func taskTable(d connect.Description, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("TASK", "STATE", "MACHINE")
	for _, i := range d.Instances() {
		row, name := t.Row, strconv.Itoa(i.ID)
		if i.State == rest.Failed || i.Disconnected {
			row = t.BadRow
		}
		if i.ID < 0 {
			name = "connector"
		}
		row(name, connect.StateLabel(i.State, i.Disconnected), cmp.Or(i.Machine, "-"))
	}
	return t
}

func settingTable(d connect.Description, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("SETTING", "VALUE")
	for _, key := range slices.Sorted(maps.Keys(d.Config)) {
		t.Row(key, rest.Summarize(d.Config[key]))
	}
	return t
}

func offsetTable(d connect.Description, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("PARTITION", "OFFSET")
	var rows [][]string
	for _, o := range d.Offsets {
		partition, _ := json.Marshal(o.Partition) // both were decoded from JSON
		offset, _ := json.Marshal(o.Offset)
		rows = append(rows, []string{string(partition), string(offset)})
	}
	slices.SortFunc(rows, slices.Compare)
	for _, row := range rows {
		t.Row(row...)
	}
	if len(rows) == 0 {
		t.Row("-", cmp.Or(d.OffsetsError, "none committed"))
	}
	return t
}
