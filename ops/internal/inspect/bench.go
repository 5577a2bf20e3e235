package inspect

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/bench"
	"weir/ops/internal/opsconn"
	"weir/provision/message/phrase"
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
		Short: "Benchmark producer and consumer throughput and latency",
		Long: `Benchmark the cluster with a temporary topic, which is deleted afterwards.

Reports throughput and latency percentiles as measured from this host. Latency is per record in
producer and end-to-end mode, and per fetch request in consumer mode. Records are produced with
acks=all.

The load can slow down other clients of the cluster. Use --rate to limit it.`,
	}
	for _, b := range []struct {
		mode, short   string
		records, rate int
	}{
		{bench.Producer, "Measure producer throughput and acknowledgement latency", 100_000, 0},
		{bench.Consumer, "Measure consumer throughput and fetch latency on previously produced records", 100_000, 0},
		{bench.EndToEnd, "Measure end-to-end latency from producer to consumer", 10_000, 1000},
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
	flags.IntVar(&f.Records, "records", records, "number of records to produce")
	f.Size = 100
	flags.Var(app.SizeFlag(&f.Size, phrase.Byte), "size", "record size, in bytes or with a unit")
	if mode != bench.Consumer {
		flags.IntVar(&f.Rate, "rate", rate, "maximum records per second (0 for unlimited)")
	}
	flags.IntVar(&f.Partitions, "partitions", 3, "number of partitions in the benchmark topic")
	flags.BoolVarP(&f.yes, "yes", "y", false, "skip the confirmation prompt")
	flags.VarP(&f.format, "output", "o", "output format: table or json")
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
	defer s.Close()
	if s.Cluster.Kafka == nil {
		return exit.Usage(opsconn.ErrNoKafka)
	}
	if _, err := a.Confirm(&app.Consent{Yes: f.yes}, fmt.Sprintf("produce %d records of %d bytes to a temporary topic on cluster %s",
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
