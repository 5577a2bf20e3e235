package topics

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/console"
	machinestep "weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

func (a commands) consoleCommand() *cobra.Command {
	c := &cobra.Command{Use: "console", Short: "Produce and consume records from the command line"}
	return app.Subcommands(c, a.consumerCommand(), a.producerCommand())
}

// formatFlags adds the format flags that the consumer and producer share, so that one's output can be piped
// into the other.
func formatFlags(c *cobra.Command, f *console.Format) {
	format := lineFormat{f}
	c.Flags().VarP(format, "format", "f", "record format: text, or json (one object per line, with all record fields)")
	c.Flags().BoolVar(&f.Key, "key", false, "with text format, each line has the key before the value")
	c.Flags().StringVar(&f.Separator, "separator", "\t", "with text format, the separator between key and value")
	_ = c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions([]string{"text", "json"}, cobra.ShellCompDirectiveNoFileComp))
}

// lineFormat is the value of --format.
type lineFormat struct{ *console.Format }

func (f lineFormat) String() string {
	if f.Format != nil && f.JSON {
		return "json"
	}
	return "text"
}

// Type returns the type name shown in help output.
func (lineFormat) Type() string { return "format" }

// Set implements pflag.Value and rejects unknown formats.
func (f lineFormat) Set(s string) error {
	if s != "text" && s != "json" {
		return errors.New("must be text or json")
	}
	f.JSON = s == "json"
	return nil
}

func (a commands) consumerCommand() *cobra.Command {
	var r console.ConsumeOptions
	var offset int64
	var when, machine string
	var jvm bool
	c := &cobra.Command{
		Use:   "consumer TOPIC",
		Short: "Consume records from a topic",
		Long: `Print records from a topic, one per line. By default, the consumer starts at the end of the topic
and runs until it is interrupted. Use --count to stop after a number of records, or --to-end to stop
at the current end offsets. Exits with status 1 if not all requested records could be read.

The consumer does not join a group or commit offsets. It skips records from aborted transactions.`,
		Example: `  ops console consumer clicks --from-beginning --count 10
  ops console consumer clicks --offset=-100 --to-end -f json | jq .value
  ops console consumer clicks --time 15m --to-end -f json | ops console producer copy -f json`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	formatFlags(c, &r.Format)
	f := c.Flags()
	f.BoolVar(&r.Format.Headers, "headers", false, "with text format, print headers before the key and value")
	f.Int32SliceVarP(&r.Partitions, "partition", "p", nil, "consume only these partitions")
	f.BoolVar(&r.Start.Beginning, "from-beginning", false, "start at the earliest offset")
	f.Int64Var(&offset, "offset", 0, "start at this `offset`; a negative value is relative to the end")
	f.StringVar(&when, "time", "", "start at the first record at or after this `time`; 90m means 90 minutes ago")
	f.IntVarP(&r.Count, "count", "n", 0, "stop after this many records")
	f.BoolVar(&r.ToEnd, "to-end", false, "stop at the current end of the topic")
	f.DurationVar(&r.Timeout, "timeout", 0, "exit with status 1 if no record arrives for this long")
	f.BoolVar(&jvm, "jvm", false, "run kafka-console-consumer.sh on a broker machine")
	f.StringVar(&machine, "machine", "", "machine to use with --jvm (default: the first broker machine)")
	_ = c.RegisterFlagCompletionFunc("machine", a.CompleteMachine)
	c.RunE = func(c *cobra.Command, args []string) error {
		r.Topic, r.Warn = args[0], a.Console.Warn
		// Check this here instead of using cobra's flag groups, which are validated too late to be reported as
		// a usage error.
		if r.Start.Beginning && f.Changed("offset") || r.Start.Beginning && when != "" || f.Changed("offset") && when != "" {
			return exit.Usage(errors.New("--from-beginning, --offset and --time are mutually exclusive"))
		}
		if f.Changed("offset") {
			r.Start.Offset = &offset
		}
		if when != "" {
			at, err := date.ParsePast(when, a.Console.Now())
			if err != nil {
				return exit.Usage(err)
			}
			r.Start.Time = &at
		}
		if r.Count < 0 || r.Timeout < 0 {
			return exit.Usage(errors.New("--count and --timeout must not be negative"))
		}
		s, err := a.Session(c.Context())
		if err != nil {
			return err
		}
		defer s.Close()
		return a.LogSession(c.Context(), func(*runlog.Log) error { return a.consume(c.Context(), s, r, jvm, machine) })
	}
	return c
}

func (a commands) consume(ctx context.Context, s *opsconn.Session, r console.ConsumeOptions, jvm bool, machine string) error {
	out := &flusher{to: bufio.NewWriter(a.Console.Out)}
	var err error
	if jvm {
		if machine, err = toolMachine(s, machine); err == nil {
			_, err = console.ConsumeJVM(ctx, s, machine, r, out)
		}
	} else {
		_, err = console.Consume(ctx, s, r, out)
	}
	return errors.Join(err, out.Flush())
}

// flusher buffers output and flushes it flushEvery after the first unflushed write.
type flusher struct {
	mu  sync.Mutex
	to  *bufio.Writer
	due bool
}

// flushEvery is short enough that a user does not notice the delay.
const flushEvery = 20 * time.Millisecond

func (f *flusher) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.due {
		f.due = true
		time.AfterFunc(flushEvery, func() { _ = f.Flush() }) // bufio.Writer returns any error again from the next Write
	}
	return f.to.Write(p)
}

func (f *flusher) Flush() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.due = false
	return f.to.Flush()
}

func (a commands) producerCommand() *cobra.Command {
	var w console.ProduceOptions
	var partition int32
	var key, machine string
	var headers map[string]string
	var jvm bool
	c := &cobra.Command{
		Use:   "producer TOPIC",
		Short: "Produce records from standard input",
		Long: `Produce each line of standard input as a record, with idempotence and acks=all. Keys are mapped to
partitions as in Kafka's Java client. If a line is invalid or is not acknowledged within 30 seconds,
the producer stops, reports how many records were acknowledged, and exits with status 1.

With --key and a comma or semicolon as the separator, keys and values can be quoted as in CSV.

With -f json, every record must have a value field; use null for a tombstone. The JSON output of
ops console consumer, kcat -J and rpk is accepted as input. The producer stops before a record with
a timestamp if the topic's retention would delete it immediately, or if that cannot be checked.`,
		Example: `  echo hello | ops console producer clicks
  ops console producer clicks --key --separator , <clicks.csv
  echo '{"key":"a","value":"1","headers":[{"key":"h","value":"x"}]}' | ops console producer clicks -f json`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	formatFlags(c, &w.Format)
	f := c.Flags()
	f.Int32VarP(&partition, "partition", "p", 0, "produce all records to this partition")
	f.StringVar(&key, "with-key", "", "default `key` for records without a key")
	f.StringToStringVar(&headers, "header", nil, "headers to add to every record, as `name=value` pairs")
	f.BoolVar(&w.AllowExpiry, "yes-delete-data", false, "write records even if they expire immediately")
	f.BoolVar(&jvm, "jvm", false, "run kafka-console-producer.sh on a broker machine")
	f.StringVar(&machine, "machine", "", "machine to use with --jvm (default: the first broker machine)")
	_ = c.RegisterFlagCompletionFunc("machine", a.CompleteMachine)
	c.RunE = func(c *cobra.Command, args []string) error {
		w.Topic = args[0]
		if f.Changed("partition") {
			w.Partition = &partition
		}
		if f.Changed("with-key") {
			w.Key = &key
		}
		for _, name := range slices.Sorted(maps.Keys(headers)) {
			w.Headers = append(w.Headers, sarama.RecordHeader{Key: []byte(name), Value: []byte(headers[name])})
		}
		if w.Format.Key && w.Format.Separator == "" {
			return exit.Usage(errors.New("--key requires a non-empty --separator"))
		}
		s, err := a.Session(c.Context())
		if err != nil {
			return err
		}
		defer s.Close()
		w.AllowExpiry = w.AllowExpiry || !s.Cluster.RequiresConfirmation()
		return a.LogSession(c.Context(), func(*runlog.Log) error { return a.produce(c.Context(), s, w, jvm, machine) })
	}
	return c
}

func (a commands) produce(ctx context.Context, s *opsconn.Session, w console.ProduceOptions, jvm bool, machine string) error {
	write := console.Produce
	if jvm {
		on, err := toolMachine(s, machine)
		if err != nil {
			return err
		}
		write = func(ctx context.Context, s *opsconn.Session, w console.ProduceOptions, in io.Reader) (console.Written, error) {
			return console.ProduceJVM(ctx, s, on, w, in)
		}
	}
	done, err := write(ctx, s, w, a.Console.In)
	text := phrase.Count(done.Acknowledged, "record") + " acknowledged"
	if done.Failed > 0 {
		text += fmt.Sprintf(", %d unacknowledged", done.Failed)
	}
	step := machinestep.Step{Phase: machinestep.Switch, Action: "write", Kind: "topic", Target: w.Topic, Detail: text}
	a.Log().Write(runlog.Entry{Step: &runlog.Step{Step: step}})
	if err != nil {
		return fmt.Errorf("%s: %w", text, err)
	}
	fmt.Fprintln(a.Console.Err, text)
	return nil
}

// toolMachine returns the machine on which to run Kafka's own tools. It defaults to the first machine with a
// broker.
func toolMachine(s *opsconn.Session, name string) (string, error) {
	if s.Cluster.Kafka == nil {
		return "", opsconn.ErrNoKafka
	}
	brokers := slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers))
	if name == "" {
		return brokers[0], nil
	}
	if !slices.Contains(brokers, name) {
		return "", exit.Usage(fmt.Errorf("machine %q has no broker, and therefore no Kafka tools; broker machines: %s", name, strings.Join(brokers, ", ")))
	}
	return name, nil
}
