package root

import (
	"cmp"
	"fmt"
	"runtime"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3"
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/programs"
	"weir/provision/systemd"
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
			fmt.Fprintf(a.Console.Out, "ops %s, commit %s, Pulumi %s, built with %s\n", programs.Version, app.Revision(), sdk.Version, runtime.Version())
			return nil
		},
	}
	c.Flags().BoolVar(&ofKafka, "kafka", false, "list the supported Kafka versions and upgrade paths")
	c.Flags().BoolVar(&short, "short", false, "print only the version number")
	return c
}

// kafkaVersions returns a table of the supported Kafka versions.
func kafkaVersions(style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("KAFKA", "MODES", "FROM", "JAVA")
	for _, name := range kafka.Supported() {
		v, _ := kafka.LookUp(name)
		var modes []string
		for _, m := range []kafka.Mode{kafka.ZooKeeper, kafka.KRaft} {
			if v.Runs(m) {
				modes = append(modes, string(m))
			}
		}
		t.Row(name, strings.Join(modes, ", "), cmp.Or(strings.Join(v.After, ", "), "-"), fmt.Sprintf("%d or newer", max(v.Java, systemd.OldestJava)))
	}
	return t
}
