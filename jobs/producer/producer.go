// Package producer implements the article's producer. It generates synthetic page visits and sends them to a
// topic, either in printed rounds like the article or at a configurable rate for load testing.
//
// # Rate
//
//	--throughput       send rate
//	(unset)            rounds, separated by --interval
//	-1                 as fast as the cluster accepts messages
//	500                500 per second
//	0..5000/1m         ramp from 0 to 5000 per second over one minute, then 5000
//	100+5000/1s/10s    100 per second, with a one-second burst of 5000 every ten seconds
//
// If the cluster cannot keep up, messages are delayed but never skipped. Latency is measured from each
// message's scheduled time.
//
// # Content
//
// The same --seed and shape (--pages, --zipf, --bad, --late, --late-by) produce byte-identical messages in the
// same partitions and order at any rate; only the timestamps differ. Message n goes to partition n modulo the
// partition count. Partitions that are added later are used after a restart.
//
// # Guarantees
//
// With --acks all, the default, every message is written to its partition exactly once and in order, despite
// broker failures, leader changes and broken connections. If that is not possible, the program exits with code
// 1 and reports the first message that is not known to be written. It does the same if a message is not
// acknowledged within --delivery-timeout, or if the cluster lost acknowledged messages. On SIGTERM it stops
// generating messages and waits up to 45 s for the outstanding acknowledgements. With --acks 1, --acks 0 or
// --idempotence=false, a failure may duplicate or reorder messages.
//
// # Runs
//
// --run-id NAME creates a run that can be resumed after a crash without losing or duplicating messages. Each
// message carries its number in the weir-run header, formatted as NAME/PARTITIONS/NUMBER. A new process with
// the same run ID fences the previous one, finds the last message number in each partition, and continues from
// there.
//
//   - The message shape and the partition count must not change, or the producer refuses to resume.
//   - Resuming regenerates the messages from the beginning, at about two million per second. If the topic does
//     not contain the run, the producer scans the whole topic to find that out.
//   - --num-records and --rounds apply to the whole run.
//   - Two processes cannot share a run. The newer one takes over, and the older one exits with an error.
//   - A run expires after a week without a running process (transactional.id.expiration.ms, which must be
//     longer than an hour). On brokers older than Kafka 2.5, it expires after a week even if a process is
//     running.
//
// # Manifest
//
// --manifest FILE records exactly what was sent: message counts and totals of clicks, minutes and likes, by
// page and partition. The file is written atomically on exit, including after SIGTERM or an error, and an
// existing file is removed at startup. It needs about 120 bytes of memory per page and partition.
//
// This package is not part of weir's public API.
package producer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"weir/jobs/internal/program"
)

// Main runs the program and returns its exit code. Canceling ctx triggers a graceful shutdown, which stops
// generating messages and waits for the outstanding acknowledgements.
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

// describeRate returns a human-readable description of the send rate.
func (s *Settings) describeRate() string {
	switch s.Throughput.Mode {
	case Rounds:
		return fmt.Sprintf("one round every %s", s.Interval)
	case Unlimited:
		return "unlimited rate"
	}
	return s.Throughput.String() + " messages/sec"
}

// Run produces messages until ctx is canceled or a configured limit is reached. A nil error means that every
// message sent was acknowledged. With acks=0 the brokers send no responses, so there is no such guarantee.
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

// maxAckDelay is how long a message can be unacknowledged before the producer reports itself unhealthy. It is
// longer than a broker's controlled shutdown.
const maxAckDelay = 15 * time.Second

func health(p *session) error {
	if p == nil {
		return errors.New("waiting for the topic to become available")
	}
	if wait := longestWait(p.writers, time.Now()); wait > maxAckDelay {
		return fmt.Errorf("a message has been waiting %s for an acknowledgement", wait.Round(time.Second))
	}
	return nil
}

// ignoreCanceled returns nil if err was caused by canceling ctx, which is the normal way to stop the producer.
func ignoreCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}
