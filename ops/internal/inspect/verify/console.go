package verify

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/murmur"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/records"
	"weir/provision/kafka"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

const (
	// consoleLimit allows for starting two JVMs on busy machines. Each takes 2 to 4 s on an idle machine.
	consoleLimit = 25 * time.Second
	// toolLimit is enforced on the machine, so that a tool exits even if this process dies.
	toolLimit = 22 * time.Second
	// countLimit bounds reading the messages back from the topic.
	countLimit = 4 * time.Second
	// consoleMessages is the number of messages sent from one machine to the other.
	consoleMessages = 30
	// consoleOutput limits a tool's output in bytes. Its lines are short, and a stack trace takes a few KiB.
	consoleOutput = 256 << 10
)

// checkConsole passes if 30 messages from Kafka's console producer on one machine each reach the console
// consumer on another machine exactly once. This is the test that the article uses. Both tools exit 0 even when
// they fail, so the messages are counted at the consumer and again in the partition.
func checkConsole(ctx context.Context, c *checker, r *recorder) {
	topic, ok := c.probeTopicFor(ctx, r)
	if !ok {
		return
	}
	r.setActivity("waiting for SSH connections to two machines")
	producer, consumer, failed := c.pair(ctx)
	if producer == "" {
		r.fail(c.noConsole(failed)...)
		return
	}
	trip, err := c.newTrip(ctx, producer, consumer, len(topic.leaders))
	if err != nil {
		r.fail(c.noProbeTopic(err))
		return
	}
	r.addMachines(producer, consumer)
	r.setActivity("waiting for the console producer on %s and the console consumer on %s", producer, consumer)
	trip.run(ctx, c)
	r.fail(c.evalTrip(trip)...)
	r.summarize("%d of %d messages from %s to %s", trip.received.received(), consoleMessages, producer, consumer)
	r.note("console producer on %s, console consumer on %s, %s-%d from offset %d: %d of %d messages consumed, %d in the topic",
		producer, consumer, ProbeTopic, trip.partition, trip.from, trip.received.received(), consoleMessages, trip.stored)
}

// trip is one round trip from the console producer to the console consumer.
type trip struct {
	producer, consumer string
	// prefix starts each of this run's messages, and key sends them all to one partition. The consumer reads
	// that partition from an explicit offset, so it neither creates nor leaves behind a consumer group.
	prefix, key string
	partition   int32
	from        int64

	received               *tally
	produceErr, consumeErr error
	// stored is the number of this run's messages found in the topic.
	stored    int
	storedErr error
}

// pair picks the first two broker machines that are reachable over SSH, or the same machine twice if there is
// only one. failed holds each machine's connection error.
func (c *checker) pair(ctx context.Context) (producer, consumer string, failed []error) {
	names := brokerMachines(c.cluster)
	errs := parallel.Map(names, func(name string) error { _, err := c.Machine(ctx, name); return err })
	for i, name := range names {
		if errs[i] != nil {
			continue
		}
		c.anyResponded.Store(true)
		if producer == "" {
			producer, consumer = name, name
		} else {
			return producer, name, errs
		}
	}
	return producer, consumer, errs
}

// noConsole returns a finding for each unreachable machine. failed must be in inventory order.
func (c *checker) noConsole(failed []error) (f []report.Finding) {
	for i, name := range brokerMachines(c.cluster) {
		f = append(f, report.Finding{
			Machine: name, Found: "unreachable over SSH", Expected: "an SSH connection to run Kafka's console tools",
			Next: report.SSHTo(c.machine(name), ""),
		}.WithCause(failed[i], report.SomeMachine))
	}
	return f
}

func (c *checker) newTrip(ctx context.Context, producer, consumer string, partitions int) (*trip, error) {
	client, err := c.Client(ctx)
	if err != nil {
		return nil, err
	}
	t := &trip{
		producer: producer, consumer: consumer, prefix: "console " + c.run + " ", key: c.run,
		partition: murmur.Partition([]byte(c.run), partitions), received: newTally(consoleMessages),
	}
	t.from, err = records.End(ctx, client, ProbeTopic, t.partition)
	return t, err
}

// run starts both tools concurrently, because each takes seconds to start and the consumer can wait for the
// messages.
func (t *trip) run(ctx context.Context, c *checker) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() {
		if t.produceErr = t.produce(ctx, c); t.produceErr != nil {
			cancel() // no messages will arrive, so stop the consumer
		}
	})
	wg.Go(func() { t.consumeErr = t.consume(ctx, c) })
	wg.Wait()
	if t.produceErr != nil {
		return
	}
	t.stored, t.storedErr = t.count(context.WithoutCancel(ctx), c)
}

func (t *trip) produce(ctx context.Context, c *checker) error {
	var lines strings.Builder
	for seq := range consoleMessages {
		fmt.Fprintf(&lines, "%s:%s%d\n", t.key, t.prefix, seq)
	}
	_, err := c.Run(ctx, t.producer, remote.Script{
		Step: "console producer", Text: t.producerScript(c), Stdin: strings.NewReader(lines.String()), Limit: consoleOutput, Root: c.cluster.Kafka.LoginFrom() != "",
	})
	return err
}

func (t *trip) consume(ctx context.Context, c *checker) error {
	_, err := c.Run(ctx, t.consumer, remote.Script{
		Step: "console consumer", Text: t.consumerScript(c), Limit: consoleOutput, Root: c.cluster.Kafka.LoginFrom() != "",
		Line: func(line string) {
			if rest, ours := strings.CutPrefix(line, t.prefix); ours {
				if seq, err := strconv.Atoi(rest); err == nil {
					t.received.add(seq)
				}
			}
		},
	})
	return err
}

// toolSettings reduces a tool's memory use and startup time, and keeps its log files out of the release
// directory. It limits JIT compilation, since the tool runs for only a second, and disables the JMX server that
// Kafka's scripts start by default.
const toolSettings = `set -u
export LC_ALL=C
dir=$(mktemp -d) || exit 1
tool=
trap 'test -z "$tool" || kill "$tool" 2>/dev/null; rm -rf "$dir" ${new:+"$new"}' EXIT
trap 'exit 143' HUP INT TERM
export LOG_DIR="$dir" KAFKA_HEAP_OPTS=-Xmx128m
export KAFKA_JVM_PERFORMANCE_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:CompileThresholdScaling=4" KAFKA_JMX_OPTS=" "
`

func (t *trip) producerScript(c *checker) string {
	return toolSettings + opsconn.ToolArchive(c.cluster, opsconn.ConsoleProducer, c.archives) + c.toolTimeout() +
		opsconn.ProducerTool(c.cluster, ProbeTopic, "--property", "parse.key=true", "--property", "key.separator=:") + " >/dev/null\nkeep $?\n"
}

func (c *checker) toolTimeout() string {
	return fmt.Sprintf("timeout -k 2 %.0f ", c.scaled(toolLimit).Seconds())
}

// consumerScript returns a script that stops the consumer as soon as grep has seen all messages. Waiting for
// the consumer's idle timeout would take several more seconds.
func (t *trip) consumerScript(c *checker) string {
	args := []string{"--topic", ProbeTopic, "--partition", strconv.Itoa(int(t.partition)), "--offset", strconv.FormatInt(t.from, 10)}
	if !has(c.cluster, kafka.BrokerClients) {
		args = []string{"--topic", ProbeTopic, "--from-beginning"} // the old consumer cannot seek to an offset; the article does the same
	}
	return toolSettings + opsconn.ToolArchive(c.cluster, opsconn.ConsoleConsumer, c.archives) + `mkfifo "$dir/out" || exit 1
` + c.toolTimeout() +
		opsconn.Tool(c.cluster, opsconn.ConsoleConsumer, args...) +
		` >"$dir/out" 2>"$dir/err" &
tool=$!
grep --line-buffered -F -m ` + strconv.Itoa(consoleMessages) + ` -e ` + remote.Quote(t.prefix) + ` <"$dir/out"
found=$?
finish "$tool"
wait "$tool" 2>/dev/null
keep $?
ended=$?
tool=
if [ "$found" -ne 0 ]; then tail -n 5 "$dir/err" >&2; fi
if [ "$ended" -eq 124 ]; then exit 124; fi # its time was over: what is missing is not lost
exit 0
`
}

// count reads the partition directly and counts this run's messages, regardless of what the consumer printed.
func (t *trip) count(ctx context.Context, c *checker) (int, error) {
	ctx, cancel := c.bounded(ctx, countLimit, "timed out after")
	defer cancel()
	client, err := c.Client(ctx)
	if err != nil {
		return 0, err
	}
	to, err := records.End(ctx, client, ProbeTopic, t.partition)
	if err != nil {
		return 0, err
	}
	n := 0
	err = records.Range{Topic: ProbeTopic, Partition: t.partition, From: t.from, To: to}.Read(ctx, client, func(m *sarama.ConsumerMessage) {
		if strings.HasPrefix(string(m.Value), t.prefix) {
			n++
		}
	})
	return n, err
}

func (c *checker) evalTrip(t *trip) []report.Finding {
	expected := fmt.Sprintf("%d messages produced on %s and consumed exactly once on %s", consoleMessages, t.producer, t.consumer)
	finding := func(machine, found string, err error) []report.Finding {
		f := report.Finding{
			Machine: machine, Found: found, Expected: expected,
			Next: report.SSHTo(c.machine(machine), opsconn.Tool(c.cluster, "kafka-topics.sh", "--describe", "--topic", ProbeTopic)),
		}.WithCause(err, report.AllBrokers)
		if timedOut(err) {
			f.Late = report.AllBrokers
		}
		return []report.Finding{f}
	}
	switch {
	case t.produceErr != nil:
		return finding(t.producer, "the console producer failed: "+c.describeToolError(t.produceErr), t.produceErr)
	case t.storedErr != nil:
		return finding(t.producer, "cannot read the messages back from the topic: "+t.storedErr.Error(), t.storedErr)
	case t.stored != consoleMessages:
		return finding(t.producer, fmt.Sprintf("the topic contains %d of the %d messages sent by the console producer", t.stored, consoleMessages), nil)
	case t.received.mismatch() == "":
		return nil
	case t.consumeErr != nil:
		return finding(t.consumer, "the console consumer failed: "+c.describeToolError(t.consumeErr), t.consumeErr)
	}
	return finding(t.consumer, "console consumer: "+t.received.mismatch(), nil)
}

// timedOut reports whether the tool exceeded toolLimit, in which case timeout(1) exits with 124.
func timedOut(err error) bool {
	var failed *remote.CommandError
	return errors.As(err, &failed) && failed.ExitCode == 124
}

// describeToolError describes a tool's failure without the command line that started it.
func (c *checker) describeToolError(err error) string {
	if timedOut(err) {
		return fmt.Sprintf("timed out after %.0f s", c.scaled(toolLimit).Seconds())
	}
	return err.Error()
}
