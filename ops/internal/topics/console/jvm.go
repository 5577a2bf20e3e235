package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// toolSettings reduces a tool's memory use and startup time, and keeps its log files out of the release
// directory.
const toolSettings = `set -u
export LC_ALL=C
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
trap 'exit 143' HUP INT TERM
export LOG_DIR="$dir" KAFKA_HEAP_OPTS=-Xmx256m
export KAFKA_JVM_PERFORMANCE_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
`

// outputLimit limits a tool's output in bytes. It is large enough for an entire topic.
const outputLimit = 1 << 40

// consumerArgs returns the kafka-console-consumer.sh flags for r. The tool does not support JSON output, a
// subset of several partitions, or a start time. Old versions that go through ZooKeeper support even fewer
// options.
func (r ConsumeOptions) consumerArgs(version kafka.Version) ([]string, error) {
	args := []string{"--topic", r.Topic}
	if version.Features.Has(kafka.Transactions) {
		args = append(args, "--isolation-level", "read_committed")
	}
	switch {
	case !version.Features.Has(kafka.BrokerClients) && (len(r.Partitions) > 0 || r.Start.Offset != nil || r.Timeout > 0 || r.Format.Headers):
		return nil, hint.Wrap(fmt.Errorf("kafka-console-consumer.sh in Kafka %s does not support --partition, --offset, --timeout or --headers", version.Name),
			"omit --jvm")
	case r.Format.JSON:
		return nil, hint.Wrap(errors.New("kafka-console-consumer.sh does not support JSON output"), "omit --jvm")
	case len(r.Partitions) > 1:
		return nil, hint.Wrap(errors.New("kafka-console-consumer.sh does not support more than one --partition"), "omit --jvm")
	case r.Start.Time != nil:
		return nil, hint.Wrap(errors.New("kafka-console-consumer.sh does not support --time"), "omit --jvm")
	case r.ToEnd:
		return nil, hint.Wrap(errors.New("kafka-console-consumer.sh does not support --to-end"),
			"omit --jvm, or use --timeout instead")
	case r.Start.Offset != nil && (len(r.Partitions) == 0 || *r.Start.Offset < 0):
		return nil, hint.Wrap(errors.New("kafka-console-consumer.sh supports --offset only with a non-negative value and a single --partition"),
			"omit --jvm")
	}
	if len(r.Partitions) == 1 {
		args = append(args, "--partition", strconv.Itoa(int(r.Partitions[0])))
	}
	switch {
	case r.Start.Beginning:
		args = append(args, "--from-beginning")
	case r.Start.Offset != nil:
		args = append(args, "--offset", strconv.FormatInt(*r.Start.Offset, 10))
	}
	if r.Count > 0 {
		args = append(args, "--max-messages", strconv.Itoa(r.Count))
	}
	if r.Timeout > 0 {
		args = append(args, "--timeout-ms", strconv.FormatInt(r.Timeout.Milliseconds(), 10))
	}
	if r.Format.Key {
		args = append(args, "--property", "print.key=true", "--property", "key.separator="+r.Format.Separator)
	}
	if r.Format.Headers {
		args = append(args, "--property", "print.headers=true")
	}
	return args, nil
}

// ConsumeJVM consumes with Kafka's console consumer on a machine. The tool exits 0 regardless of how much it
// read, so ConsumeJVM counts the output lines.
func ConsumeJVM(ctx context.Context, s *opsconn.Session, machine string, r ConsumeOptions, out io.Writer) (read int, err error) {
	args, err := r.consumerArgs(kafka.VersionOrDefault(s.Cluster.Kafka.Version))
	if err != nil {
		return 0, err
	}
	var failed error
	_, err = s.Run(ctx, machine, remote.Script{
		Step: "console consumer", Text: toolSettings + opsconn.Tool(s.Cluster, opsconn.ConsoleConsumer, args...) + "\n", Limit: outputLimit, Root: s.Cluster.Kafka.LoginFrom() != "",
		Line: func(line string) {
			if _, err := io.WriteString(out, line+"\n"); err != nil {
				failed = err
				return
			}
			read++
		},
	})
	switch {
	case failed != nil:
		return read, failed
	case ctx.Err() != nil && r.Count == 0:
		return read, nil
	case err != nil:
		return read, err
	case read < r.Count:
		return read, fmt.Errorf("the console consumer exited after %d of %d records", read, r.Count)
	case r.Count == 0 && r.Timeout > 0: // a timeout does not prove that all records were read
		return read, fmt.Errorf("no records received for %s: %s read", r.Timeout, phrase.Count(read, "record"))
	}
	return read, nil
}

// ProduceJVM produces the lines with Kafka's console producer on a machine. The tool exits 0 even if writes
// fail, so ProduceJVM checks how far the topic's end offsets advanced. Concurrent producers can inflate that
// count.
func ProduceJVM(ctx context.Context, s *opsconn.Session, machine string, w ProduceOptions, in io.Reader) (Written, error) {
	switch {
	case w.Format.JSON:
		return Written{}, hint.Wrap(errors.New("kafka-console-producer.sh does not support JSON input"), "omit --jvm")
	case w.Partition != nil || w.Key != nil || len(w.Headers) > 0:
		return Written{}, hint.Wrap(errors.New("kafka-console-producer.sh does not support --partition, --with-key or --header"),
			"omit --jvm")
	}
	var args []string
	if w.Format.Key {
		args = append(args, "--property", "parse.key=true", "--property", "key.separator="+w.Format.Separator)
	}
	before, err := sumEndOffsets(ctx, s, w.Topic)
	if err != nil {
		return Written{}, err
	}
	counted := &counter{in: withoutBOM(in)}
	_, err = s.Run(ctx, machine, remote.Script{
		Step: "console producer", Text: toolSettings + opsconn.ProducerTool(s.Cluster, w.Topic, args...) + "\n", Stdin: counted, Limit: outputLimit, Root: s.Cluster.Kafka.LoginFrom() != "",
		Line: func(string) {},
	})
	afterwards := context.WithoutCancel(ctx)
	if ctx.Err() != nil { // after an interrupt, the user is waiting for the command to exit
		var cancel context.CancelFunc
		afterwards, cancel = timeout.Limit(afterwards, stoppedTimeout)
		defer cancel()
	}
	after, endErr := sumEndOffsets(afterwards, s, w.Topic)
	if endErr != nil {
		return Written{}, fmt.Errorf("cannot determine how many records were written: %w", endErr)
	}
	lines := counted.count()
	done := Written{Acknowledged: min(lines, int(after-before))}
	done.Failed = lines - done.Acknowledged
	if err == nil && done.Failed > 0 {
		err = fmt.Errorf("the topic's end offsets advanced by only %d", after-before)
	}
	return done, err
}

// sumEndOffsets returns the sum of a topic's end offsets.
func sumEndOffsets(ctx context.Context, s *opsconn.Session, name string) (int64, error) {
	ctx, cancel := timeout.Limit(ctx, endsTimeout)
	defer cancel()
	view, err := s.View(ctx)
	if err != nil {
		return 0, err
	}
	partitions := view.Of(name)
	if len(partitions) == 0 {
		return 0, fmt.Errorf("topic %s: %w", name, kafka.ErrNoTopic)
	}
	offsets, failed := topic.Offsets(ctx, s, view, partitions, sarama.OffsetNewest)
	for at, err := range failed {
		return 0, fmt.Errorf("fetch the end offset of %s-%d: %w", at.Topic, at.ID, err)
	}
	var sum int64
	for _, n := range offsets {
		sum += n
	}
	return sum, nil
}

// endsTimeout bounds fetching a topic's end offsets.
const endsTimeout = 15 * time.Second

// counter is a reader that counts lines, including a final line without a newline.
type counter struct {
	in    io.Reader
	lines int
	begun bool
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	for _, b := range p[:n] {
		c.begun = b != '\n'
		if b == '\n' {
			c.lines++
		}
	}
	return n, err
}

func (c *counter) count() int {
	if c.begun {
		return c.lines + 1
	}
	return c.lines
}
