package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/testenv"
)

// Both producers send the article's messages to a dedicated topic at an unlimited rate, with the same settings.
// weir-producer sends more, so that both run for about the same time.
const (
	producerTopic = "bench-producer"
	producerProps = "acks=all enable.idempotence=true linger.ms=5 batch.size=262144 buffer.memory=33554432 compression.type=none"
	oursSent      = 40_000_000
	theirsSent    = 20_000_000
	// payloads is the number of messages in the payload file, from which kafka-producer-perf-test.sh picks a
	// random line for each record.
	payloads = 100_000
	// million is the message count to which times are normalized.
	million = 1_000_000
)

// measureProducer compares weir-producer with kafka-producer-perf-test.sh on one machine of a cluster, five
// runs each in ABBA order. Four unmeasured runs come first, because with so little CPU left, the brokers' JIT
// compilation lasts for the first hundred million messages. Both tools print the same progress line every five
// seconds. The period before the first line is their own warm-up and is excluded for both.
func measureProducer(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureServing(ctx)
	if err != nil {
		return findings{}, err
	}
	p := producers{lab: l, site: s, machine: s.machines[0]}
	if err := p.prepare(ctx); err != nil {
		return findings{}, err
	}
	ours := timing("Produce 1M messages (unthrottled, idempotent, acks=all): `weir-producer`", 0)
	theirs := slower("… kafka-producer-perf-test.sh", ours, 2)
	oursCPU := timing("… CPU time, `weir-producer`", 0)
	theirsCPU := slower("… CPU time, kafka-producer-perf-test.sh", oursCPU, 0)
	a, b := p.ours(ours, oursCPU), p.theirs(theirs, theirsCPU)
	warmUp := timing("broker warm-up", 0)
	c, d := p.ours(warmUp, warmUp), p.theirs(warmUp, warmUp)
	for _, do := range []step{c, d, c, c, a, b, b, a, a, b, b, a, a, b} {
		if err := do(ctx); err != nil {
			return findings{}, err
		}
	}
	note := fmt.Sprintf("Both producers ran on a cluster machine with `%s`. They sent %d and %d messages averaging %.1f bytes; the first five seconds are excluded.",
		producerProps, oursSent, theirsSent, p.messageBytes)
	return findings{rows: []*measurement{ours, theirs, oursCPU, theirsCPU}, notes: []string{note}}, nil
}

// producers runs two producer programs on one machine against the same cluster.
type producers struct {
	lab          *lab
	site         *site
	machine      testenv.Machine
	messageBytes float64
}

// Paths of weir-producer and the payload file on the machine.
const (
	producerPath = "/tmp/weir-producer"
	payloadPath  = "/tmp/weir-messages"
)

// prepare uploads weir-producer and uses it to generate the payload file.
func (p *producers) prepare(ctx context.Context) error {
	client, err := remote.Dial(ctx, sshHost(p.machine))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := upload(ctx, client, filepath.Join("bin", "jobs", "linux-"+runtime.GOARCH, "weir-producer"), producerPath); err != nil {
		return err
	}
	if err := p.topic(ctx); err != nil {
		return err
	}
	out, err := p.machine.Exec(ctx, "sh", "-ec", fmt.Sprintf(
		"%s --bootstrap-server %s --topic %s --interval 0s --num-records %d --seed 1 --metrics-address 127.0.0.1:0 2>/dev/null | grep '|' >%s\nstat -c %%s %[5]s",
		producerPath, remote.Quote(p.bootstrap()), producerTopic, payloads, payloadPath))
	if err != nil {
		return err
	}
	size, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
	p.messageBytes = size/payloads - 1 // excluding the newline
	return err
}

func (p *producers) bootstrap() string { return strings.Join(p.site.brokers().Bootstrap(), ",") }

// topic recreates the topic. Its files are deleted almost immediately, because there are many of them.
func (p *producers) topic(ctx context.Context) error {
	tool := fmt.Sprintf("/opt/weir/kafka/current/bin/kafka-topics.sh --bootstrap-server %s --topic %s ", remote.Quote(p.bootstrap()), producerTopic)
	_, err := p.machine.Exec(ctx, "sh", "-ec", tool+"--delete --if-exists\n"+
		"for i in 1 2 3 4 5; do "+tool+"--create --partitions 3 --replication-factor 3 --config file.delete.delay.ms=1000 && exit; sleep 1; done; exit 1")
	return err
}

func (p *producers) ours(wall, cpuRow *measurement) step {
	return p.run(wall, cpuRow, oursSent, fmt.Sprintf("%s --metrics-address 127.0.0.1:0 --bootstrap-server %s --throughput -1 --seed 1 --producer-props %s",
		producerPath, remote.Quote(p.bootstrap()), producerProps))
}

func (p *producers) theirs(wall, cpuRow *measurement) step {
	return p.run(wall, cpuRow, theirsSent, fmt.Sprintf(
		"/opt/weir/kafka/current/bin/kafka-producer-perf-test.sh --payload-file %s --throughput -1 --producer-props bootstrap.servers=%s %s",
		payloadPath, remote.Quote(p.bootstrap()), producerProps))
}

// watchScript runs a producer. After the producer's output, it prints the CPU time used up to the first
// progress line and in total.
const watchScript = `out=$(mktemp)
%s --topic %s --num-records %d >$out 2>&1 &
pid=$!
used() { awk '{print $14 + $15}' /proc/$pid/stat 2>/dev/null; }
first=
while now=$(used) && [ -n "$now" ] && [ "$now" != 0 -o -z "$first" ]; do
  last=$now
  [ -n "$first" ] || ! grep -q records/sec $out || first=$now
  sleep 0.1
done
wait $pid || { cat $out; exit 1; }
cat $out
echo "processors $first $last $(getconf CLK_TCK)"
rm $out`

// run returns a step that measures one producer run on an empty topic.
func (p *producers) run(wall, cpuRow *measurement, messages int, command string) step {
	return func(ctx context.Context) error {
		if err := p.topic(ctx); err != nil {
			return err
		}
		out, err := p.machine.Exec(ctx, "bash", "-c", fmt.Sprintf(watchScript, command, producerTopic, messages))
		if err != nil {
			return err
		}
		took, used, err := perMillion(out, messages)
		if err != nil {
			return fmt.Errorf("%w; output:\n%s", err, out)
		}
		p.lab.record(wall, took)
		p.lab.record(cpuRow, used)
		return nil
	}
}

var (
	progressLine  = regexp.MustCompile(`(?m)^(\d+) records sent, ([\d.]+) records/sec \([\d.]+ MB/sec\), [\d.]+ ms avg latency, [\d.]+ ms max latency\.$`)
	lastLine      = regexp.MustCompile(`(?m)^(\d+) records sent, .* 99\.9th\.$`)
	processorLine = regexp.MustCompile(`(?m)^processors (\d+) (\d+) (\d+)$`)
)

// perMillion returns the wall time and CPU time per million messages after the first progress line. It fails
// unless every message was sent.
func perMillion(out string, messages int) (took, used time.Duration, err error) {
	lines := progressLine.FindAllStringSubmatch(out, -1)
	last := lastLine.FindStringSubmatch(out)
	cpu := processorLine.FindStringSubmatch(out)
	if len(lines) < 2 || last == nil || cpu == nil {
		return 0, 0, fmt.Errorf("expected at least two progress lines, a summary line and a CPU time line")
	}
	if last[1] != strconv.Itoa(messages) {
		return 0, 0, fmt.Errorf("sent %s messages, expected %d", last[1], messages)
	}
	sent, seconds := 0.0, 0.0
	for _, line := range lines[1:] {
		n, rate := number(line[1]), number(line[2])
		sent += n
		seconds += n / rate
	}
	ticks := (number(cpu[2]) - number(cpu[1])) / number(cpu[3])
	after := float64(messages) - number(lines[0][1])
	second := float64(time.Second)
	return time.Duration(seconds / sent * million * second), time.Duration(ticks / after * million * second), nil
}

// upload copies an executable to a machine.
func upload(ctx context.Context, client *remote.Client, program, path string) error {
	f, err := os.Open(program)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = client.Run(ctx, remote.Script{
		Step: "upload", Text: fmt.Sprintf("cat >%[1]s && chmod 0755 %[1]s", remote.Quote(path)), Stdin: f,
	})
	return err
}
