// Package producer is the article's producer: made-up visits, sent to a topic in rounds and printed,
// or at any other rate to load a cluster.
//
// # Rate
//
//	--throughput          messages
//	not given             rounds, with --interval between them
//	-1                    as fast as the cluster takes them
//	500                   500 a second
//	0..5000/1m            from none to 5000 a second within a minute, then 5000
//	100+5000/1s/10s       100 a second, and 5000 for one second of every ten
//
// If the cluster does not keep up, messages become late and none is left out. Latency counts from
// when a message was due.
//
// # Content
//
// One --seed and one shape (--pages, --zipf, --bad, --late, --late-by) give the same messages, byte
// for byte, in the same partition and order, at any speed. Message n goes to partition n modulo their
// number; partitions that are added later are used after a restart. Only timestamps differ.
//
// # Guarantees
//
// With --acks all, the default, every message is in its partition once and in order, whatever happens
// to brokers, leaders and connections; or the program exits 1 and names the first message that is not
// known to be there. That is also how it ends if a message has no acknowledgement for
// --delivery-timeout, or if the cluster lost messages that it had acknowledged. SIGTERM stops it: no
// new messages, and all sent ones acknowledged, within 45 s. With --acks 1 or 0, or
// --idempotence=false, a failure may leave messages twice or out of order.
//
// # Runs
//
// --run-id NAME makes a run that continues after a kill without a lost or duplicate message. Each
// message carries its number in the header weir-run, as NAME/PARTITIONS/NUMBER. A process with the same
// name fences the earlier one, finds the last number in each partition, and continues after it.
//
//   - The shape of the messages and the number of partitions must stay the same: otherwise the run is
//     refused.
//   - Messages are drawn again from the first one, about two million a second. To look for a run that a
//     topic does not hold, the program reads all of it.
//   - --num-records and --rounds count over the whole run.
//   - Two processes cannot share a run: the later one takes it over, and the other ends with an error.
//   - Brokers forget a run after a week without a process (transactional.id.expiration.ms, which must be
//     above an hour). Brokers older than Kafka 2.5 forget it after a week in any case.
//
// # Manifest
//
// --manifest FILE lists exactly what was sent: messages, and sums of clicks, minutes and likes, by page
// and partition. It is written as a whole at the end, also after SIGTERM or an error; an earlier file is
// removed at the start. It takes about 120 bytes of memory a page and partition.
package producer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"weir/jobs/program"
)

// Main runs the program and returns its exit code. Cancelling ctx stops it
// gracefully: no new messages, all sent ones acknowledged.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s Settings
	flags := program.NewFlags("weir-producer", stderr)
	check := s.flags(flags)
	if code, done := flags.Read(joinProps(args), stdout, check); done {
		return code
	}
	log := program.Logger(stderr)
	fmt.Fprintf(stderr, "weir-producer %s: topic %s at %v, %d pages, %s, seed %d, metrics on %s\n",
		program.Version(), s.Topic, s.Brokers, s.Shape.Pages, s.describeRate(), s.Seed, s.MetricsAddress)
	if err := Run(ctx, s, stdout, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	return program.ExitOK
}

// pace describes in words how fast messages are sent.
func (s *Settings) describeRate() string {
	switch s.Throughput.Mode {
	case Rounds:
		return fmt.Sprintf("a round every %s", s.Interval)
	case Unlimited:
		return "as fast as possible"
	}
	return s.Throughput.String() + " a second"
}

// Run produces until ctx is cancelled or a limit of the settings is reached. A
// nil error says that every message sent was acknowledged. With Acks 0 the
// cluster does not answer, and nothing is promised.
func Run(ctx context.Context, s Settings, stdout io.Writer, log *slog.Logger) error {
	m := newMetrics()
	var current atomic.Pointer[session]
	page, err := program.Serve(s.MetricsAddress, m.registry, func() error { return health(current.Load()) }, log)
	if err != nil {
		return err
	}
	defer page.Close()
	p, err := open(ctx, s, m, log)
	if err != nil {
		return ignoreCanceled(ctx, err)
	}
	defer p.client.Close()
	current.Store(p)
	return p.run(ctx, stdout)
}

// healthyDelay limits how long an acknowledgement may take before the producer
// reports itself as unhealthy: longer than a broker's controlled shutdown takes.
const maxAckDelay = 15 * time.Second

func health(p *session) error {
	if p == nil {
		return errors.New("waiting for the topic")
	}
	if wait := longestWait(p.writers, time.Now()); wait > maxAckDelay {
		return fmt.Errorf("a message has not been acknowledged for %s", wait.Round(time.Second))
	}
	return nil
}

// stopped makes an error of being cancelled no error: that is how a producer ends.
func ignoreCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}
