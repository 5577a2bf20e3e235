package inspect

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/inspect/bench"
)

// benchFlags holds the flags of the bench subcommands.
type benchFlags struct {
	bench.Options
	yes    bool
	format app.Format
}

func (a commands) benchCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "bench",
		Short: "Measure what a producer or a consumer sees of the cluster",
		Long: `bench sends records to a topic of its own, which it removes at the end, and shows
throughput and latency percentiles as seen from this computer: of records for a producer
and end to end, of fetch requests for a consumer. Records are acknowledged by all in-sync
replicas. The load slows other clients of the cluster: --rate limits it.`,
	}
	for _, b := range []struct {
		mode, short   string
		records, rate int
	}{
		{bench.Producer, "Measure sending, from a record to its acknowledgement", 100_000, 0},
		{bench.Consumer, "Measure reading, of records that were sent before: throughput, and what fetch requests take", 100_000, 0},
		{bench.EndToEnd, "Measure from sending a record to reading it", 10_000, 1000},
	} {
		c.AddCommand(a.benchModeCommand(b.mode, b.short, b.records, b.rate))
	}
	return app.Subcommands(c)
}

func (a commands) benchModeCommand(mode, short string, records, rate int) *cobra.Command {
	f := benchFlags{format: app.Table}
	c := &cobra.Command{
		Use: mode, Short: short, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.bench(c.Context(), mode, f) },
	}
	flags := c.Flags()
	flags.IntVar(&f.Records, "records", records, "how many records")
	flags.IntVar(&f.Size, "size", 100, "bytes of each")
	if mode != bench.Consumer {
		flags.IntVar(&f.Rate, "rate", rate, "records a second; 0 for as fast as possible")
	}
	flags.IntVar(&f.Partitions, "partitions", 3, "partitions of the topic")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	flags.VarP(&f.format, "output", "o", "table or json")
	return c
}

func (a commands) bench(ctx context.Context, mode string, f benchFlags) error {
	if err := f.Validate(); err != nil {
		return exit.Usage(err)
	}
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // best-effort cleanup
	if s.Cluster.Kafka == nil {
		return exit.Usage(connect.ErrNoKafka)
	}
	if _, err := a.Confirm(&app.Consent{Yes: f.yes}, fmt.Sprintf("send %d records of %d bytes to a topic of their own on cluster %s, and remove it",
		f.Records, f.Size, s.Cluster.Name)); err != nil {
		return err
	}
	result, err := bench.Run(ctx, s, mode, f.Options)
	if result.Records == 0 {
		return err
	}
	if f.format == app.JSON {
		return errors.Join(bench.WriteJSON(a.Console.Out, result), err)
	}
	return errors.Join(bench.Write(a.Console.Out, result), err)
}
