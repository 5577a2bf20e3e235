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

	"weir/ops/connect"
	"weir/ops/inspect/verify/report"
	"weir/ops/topics/records"
	"weir/provision/kafka"
	"weir/provision/parallel"
	"weir/provision/remote"
)

const (
	// consoleLimit is for two Java virtual machines that start on machines at
	// work: 2 to 4 s each where nothing else runs.
	consoleLimit = 25 * time.Second
	// toolLimit ends a tool on its machine whatever becomes of us.
	toolLimit = 22 * time.Second
	// countLimit bounds reading them back from the topic.
	countLimit = 4 * time.Second
	// consoleMessages go from one machine to the other.
	consoleMessages = 30
	// consoleOutput bounds what a tool may print, in bytes: its lines are short,
	// and a stack trace is a few KiB.
	consoleOutput = 256 << 10
)

// checkConsole passes if 30 messages of Kafka's console producer on one machine come out of the
// console consumer on another, each once: the article's own test. Both tools exit 0 when they
// fail, so messages are counted, at the consumer and again on the partition.
func checkConsole(ctx context.Context, c *checker, r *recorder) {
	topic, ok := c.probeTopicFor(ctx, r)
	if !ok {
		return
	}
	r.setActivity("waiting for two machines to answer over SSH")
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
	r.note("console producer on %s, console consumer on %s, %s-%d from offset %d: %d of %d messages back, %d on the topic",
		producer, consumer, ProbeTopic, trip.partition, trip.from, trip.received.received(), consoleMessages, trip.stored)
}

// trip is one run of both tools.
type trip struct {
	producer, consumer string
	// prefix begins each of this run's messages; key sends them all to one
	// partition, which the consumer reads from the offset where they begin: no
	// group is made, and none is left behind.
	prefix, key string
	partition   int32
	from        int64

	received               *tally
	produceErr, consumeErr error
	// stored is the number of this run's messages that the topic holds.
	stored    int
	storedErr error
}

// pair chooses the first two machines with a broker that answer over SSH, or
// the same one twice where there is but one; failed is why others did not.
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

// noConsole returns a finding for each machine that failed; failed is in the order of the
// inventory.
func (c *checker) noConsole(failed []error) (f []report.Finding) {
	for i, name := range brokerMachines(c.cluster) {
		f = append(f, report.Finding{
			Machine: name, Found: "not reached over SSH", Expected: "an answer, to run Kafka's console tools there",
			Next: sshTo(c.machine(name), ""),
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
		partition: javaPartition([]byte(c.run), partitions), received: newTally(consoleMessages),
	}
	t.from, err = records.End(ctx, client, ProbeTopic, t.partition)
	return t, err
}

// run starts both tools at once: each takes seconds to start, and the consumer
// needs no message to be there yet.
func (t *trip) run(ctx context.Context, c *checker) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() {
		if t.produceErr = t.produce(ctx, c); t.produceErr != nil {
			cancel() // nothing will come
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

// toolSettings keep a tool small and its start short, and its log files out of
// the release's directory. Java compiles less of what runs for a second, and starts no server for JMX,
// as Apache's scripts have it do where nothing else is said.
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
	return toolSettings + connect.ToolArchive(c.cluster, connect.ConsoleProducer, c.archives) + c.toolTimeout() +
		connect.ProducerTool(c.cluster, ProbeTopic, "--property", "parse.key=true", "--property", "key.separator=:") + " >/dev/null\nkeep $?\n"
}

func (c *checker) toolTimeout() string {
	return fmt.Sprintf("timeout -k 2 %.0f ", c.scaled(toolLimit).Seconds())
}

// consumerScript ends the consumer as soon as all messages came: grep stops
// after that many lines. Waiting for its own idle timeout would cost seconds.
func (t *trip) consumerScript(c *checker) string {
	args := []string{"--topic", ProbeTopic, "--partition", strconv.Itoa(int(t.partition)), "--offset", strconv.FormatInt(t.from, 10)}
	if !has(c.cluster, kafka.BrokerClients) {
		args = []string{"--topic", ProbeTopic, "--from-beginning"} // as the article does; it knows no other way
	}
	return toolSettings + connect.ToolArchive(c.cluster, connect.ConsoleConsumer, c.archives) + `mkfifo "$dir/out" || exit 1
` + c.toolTimeout() +
		connect.Tool(c.cluster, connect.ConsoleConsumer, args...) +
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

// count reads the partition itself: the number that went in, whatever the
// consumer showed.
func (t *trip) count(ctx context.Context, c *checker) (int, error) {
	ctx, cancel := c.bounded(ctx, countLimit, "not done after")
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
	expected := fmt.Sprintf("%d messages produced on %s and consumed on %s, each once", consoleMessages, t.producer, t.consumer)
	finding := func(machine, found string, err error) []report.Finding {
		f := report.Finding{
			Machine: machine, Found: found, Expected: expected,
			Next: sshTo(c.machine(machine), connect.Tool(c.cluster, "kafka-topics.sh", "--describe", "--topic", ProbeTopic)),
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
		return finding(t.producer, "the topic could not be read back: "+t.storedErr.Error(), t.storedErr)
	case t.stored != consoleMessages:
		return finding(t.producer, fmt.Sprintf("%d of %d messages of the console producer are on the topic", t.stored, consoleMessages), nil)
	case t.received.mismatch() == "":
		return nil
	case t.consumeErr != nil:
		return finding(t.consumer, "the console consumer failed: "+c.describeToolError(t.consumeErr), t.consumeErr)
	}
	return finding(t.consumer, "console consumer: "+t.received.mismatch(), nil)
}

// endedByTimeout says that the tool ran out of toolLimit: timeout(1) exits with 124.
func timedOut(err error) bool {
	var failed *remote.CommandError
	return errors.As(err, &failed) && failed.ExitCode == 124
}

// spoken describes a tool's failure without the command that started it.
func (c *checker) describeToolError(err error) string {
	if timedOut(err) {
		return fmt.Sprintf("not done after %.0f s", c.scaled(toolLimit).Seconds())
	}
	return err.Error()
}
