package producer

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"weir/jobs/internal/program"
)

const (
	// defaultDeliveryTimeout is several times longer than a three-node cluster needs to elect new leaders after
	// losing a machine (an 18 s session timeout plus the election).
	defaultDeliveryTimeout = 2 * time.Minute
	// A batch is sent when it reaches this age or size. The delay is too short to notice, and the size is large
	// enough for full throughput.
	defaultLinger    = 5 * time.Millisecond
	defaultBatchSize = 256 << 10
	// defaultBufferMemory matches the default of the Java producer.
	defaultBufferMemory = 32 << 20
)

// rawFlags holds the flag values that need further parsing.
type rawFlags struct {
	bootstrap, version, acks, codec, throughput string
	idempotence                                 bool
}

// flags registers the command-line flags. The returned function parses and validates their values and returns
// the first error.
func (s *Settings) flags(f *program.Flags) (check func() error) {
	var w rawFlags
	f.StringVar(&w.bootstrap, "bootstrap-server", "127.0.0.1:9092", "bootstrap brokers, as `host:port,...`")
	f.StringVar(&w.version, "kafka-version", "", "Kafka `version` of the brokers, such as 0.8.2.1; only required before 0.10")
	f.StringVar(&s.Topic, "topic", "user-behavior-topic", "topic to produce to")
	s.paceFlags(f, &w)
	s.messageFlags(f)
	s.deliveryFlags(f, &w)
	f.StringVar(&s.Manifest, "manifest", "", "on exit, write the exact per-page totals of all acknowledged messages to this JSON `file`")
	f.StringVar(&s.Report, "report", "", "on exit, write throughput and latency statistics to this JSON `file`")
	f.StringVar(&s.MetricsAddress, "metrics-address", "127.0.0.1:9401", "serve /metrics and /healthy on `host:port`")
	f.BoolVar(&s.Quiet, "quiet", false, "do not print messages, round summaries or progress")
	return func() error { return s.read(w) }
}

func (s *Settings) paceFlags(f *program.Flags, w *rawFlags) {
	f.StringVar(&w.throughput, "throughput", "", "`rate` in messages per second: "+throughputForms)
	f.DurationVar(&s.Interval, "interval", 5*time.Second, "pause between rounds; 0 for none")
	f.Int64Var(&s.Rounds, "rounds", 0, "stop after this many rounds; 0 for no limit")
	f.Int64Var(&s.Records, "num-records", 0, "stop after this many messages; 0 for no limit")
	f.DurationVar(&s.Duration, "duration", 0, "stop after this duration; 0 for no limit")
}

func (s *Settings) messageFlags(f *program.Flags) {
	article := Article()
	f.IntVar(&s.Shape.Pages, "pages", article.Pages, "number of distinct pages")
	f.Float64Var(&s.Shape.Zipf, "zipf", article.Zipf, "Zipf exponent s: page n is chosen with probability proportional to 1/n^s; 0 for a uniform distribution")
	f.IntVar(&s.Shape.MaxMessages, "max-messages", article.MaxMessages, "round size limit N: each round has between 2 and N+1 messages")
	f.IntVar(&s.Shape.MaxClicks, "max-clicks", article.MaxClicks, "maximum number of clicks per message; the minimum is 1")
	f.IntVar(&s.Shape.MaxStay, "max-stay", article.MaxStay, "exclusive upper bound on the stay per message, in `minutes`")
	f.Float64Var(&s.Shape.Bad, "bad", article.Bad, "`fraction` of messages, from 0 to 1, that are deliberately invalid")
	f.Float64Var(&s.Shape.Late, "late", article.Late, "`fraction` of messages, from 0 to 1, that have a timestamp in the past")
	f.DurationVar(&s.Shape.LateBy, "late-by", article.LateBy, "maximum age of a late message's timestamp")
	f.Uint64Var(&s.Seed, "seed", 0, "random seed for generating messages; 0 derives it from --run-id if set, and otherwise picks one and prints it")
	f.StringVar(&s.Run, "run-id", "", "`name` of a resumable run, which continues where it stopped even after a crash; sent in the weir-run header")
}

func (s *Settings) deliveryFlags(f *program.Flags, w *rawFlags) {
	f.StringVar(&w.acks, "acks", "all", "required acknowledgements: all, 1 or 0")
	f.BoolVar(&w.idempotence, "idempotence", true, "enable idempotence, which prevents duplicates and reordering after failures; only applies with --acks all")
	f.StringVar(&w.codec, "compression-type", "none", "compression `codec`: none, gzip, snappy, lz4 or zstd")
	f.DurationVar(&s.Linger, "linger", defaultLinger, "how long to wait for a batch to fill before sending it")
	f.IntVar(&s.BatchSize, "batch-size", defaultBatchSize, "maximum batch size in `bytes`, before compression")
	f.IntVar(&s.BufferMemory, "buffer-memory", defaultBufferMemory, "maximum total size in `bytes` of buffered and in-flight batches")
	f.DurationVar(&s.DeliveryTimeout, "delivery-timeout", defaultDeliveryTimeout, "exit with code 1 if a message is not acknowledged within this time")
	f.Func("producer-props", "producer `settings` as NAME=VALUE pairs, as in kafka-producer-perf-test.sh; supported: "+propNames(), func(text string) error {
		return setProps(f.FlagSet, text)
	})
	f.Func("producer.config", "`file` of producer settings, one per line; if a setting is given twice, the later one on the command line takes precedence", func(path string) error {
		if f.ValidateOnly() {
			return nil // the file may only exist on the host where the job will run
		}
		return setPropsFile(f.FlagSet, path)
	})
}

// setPropsFile sets flags from a Java properties file with one setting per line.
func setPropsFile(f *flag.FlagSet, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		name, value, _ := strings.Cut(line, "=")
		if err := setProps(f, strings.TrimSpace(name)+"="+strings.TrimSpace(value)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// props maps the supported Java producer settings to flags, in display order.
var props = []struct{ name, flag, unit string }{
	{"acks", "acks", ""},
	{"batch.size", "batch-size", ""},
	{"bootstrap.servers", "bootstrap-server", ""},
	{"buffer.memory", "buffer-memory", ""},
	{"compression.type", "compression-type", ""},
	{"delivery.timeout.ms", "delivery-timeout", "ms"},
	{"enable.idempotence", "idempotence", ""},
	{"linger.ms", "linger", "ms"},
}

func propNames() string {
	var names []string
	for _, p := range props {
		names = append(names, p.name)
	}
	return strings.Join(names, ", ")
}

// setProps sets flags from a space-separated list of NAME=VALUE settings.
func setProps(f *flag.FlagSet, text string) error {
next:
	for _, setting := range strings.Fields(text) {
		name, value, _ := strings.Cut(setting, "=")
		for _, p := range props {
			if p.name != name {
				continue
			}
			if err := f.Set(p.flag, value+p.unit); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			continue next
		}
		return fmt.Errorf("unsupported setting %s; supported settings: %s", name, propNames())
	}
	return nil
}

// joinProps merges the settings that follow --producer-props into a single argument.
// kafka-producer-perf-test.sh accepts them as separate arguments.
func joinProps(args []string) []string {
	var joined []string
	inside := false
	for _, arg := range args {
		switch {
		case inside && !strings.HasPrefix(arg, "-"):
			last := &joined[len(joined)-1]
			*last = strings.TrimSpace(*last + " " + arg)
			continue
		case strings.TrimLeft(arg, "-") == "producer-props":
			inside = true
			joined = append(joined, arg, "")
			continue
		case strings.HasPrefix(strings.TrimLeft(arg, "-"), "producer-props="):
			inside = true
			joined = append(joined, arg)
			continue
		}
		inside = false
		joined = append(joined, arg)
	}
	return joined
}
