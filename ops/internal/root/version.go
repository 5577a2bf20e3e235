package root

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3"
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/workstation/programs"
)

func versionCommand(a *app.App) *cobra.Command {
	var ofKafka, short bool
	c := &cobra.Command{
		Use:   "version",
		Short: "Print version information, or list the supported Kafka versions",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if ofKafka {
				_, err := kafkaVersions(a.Console.OutStyle).WriteTo(a.Console.Out)
				return err
			}
			if short {
				fmt.Fprintln(a.Console.Out, programs.Version)
				return nil
			}
			fmt.Fprintf(a.Console.Out, "ops %s, Pulumi %s, built with %s\n", app.Version(), sdk.Version, runtime.Version())
			return nil
		},
	}
	c.Flags().BoolVar(&ofKafka, "kafka", false, "list the supported Kafka versions and upgrade paths")
	c.Flags().BoolVar(&short, "short", false, "print only the version number")
	return c
}

// kafkaVersions returns a table of the supported Kafka series.
func kafkaVersions(style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("KAFKA", "MODES", "FROM", "JAVA", "BUILT IN")
	for _, v := range kafka.AllSeries() {
		var from []string
		for _, older := range kafka.AllSeries() {
			if kafka.CanUpgrade(older.Name, v.Name, kafka.KRaft) {
				from = append(from, older.Series)
			}
		}
		builtIn := slices.DeleteFunc(kafka.Supported(), func(name string) bool { return kafka.VersionOrDefault(name).Series != v.Series })
		var modes []string
		for _, m := range []kafka.Mode{kafka.ZooKeeper, kafka.KRaft} {
			if v.Runs(m) {
				modes = append(modes, string(m))
			}
		}
		t.Row(v.Pattern(), strings.Join(modes, ", "), cmp.Or(strings.Join(from, ", "), "-"),
			fmt.Sprintf("%d or newer", v.MinJava()), strings.Join(builtIn, ", "))
	}
	return t
}
