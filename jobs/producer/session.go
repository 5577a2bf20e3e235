package producer

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/kafkaclient"
	"weir/jobs/producer/internal/send"
)

// drainTimeout is how long the producer waits for acknowledgements during shutdown. It is longer than a leader
// election, but shorter than the 60 s after which systemd kills the service, so that the manifest still gets
// written.
const drainTimeout = 45 * time.Second

var errDrain = fmt.Errorf("no acknowledgement within the shutdown timeout of %s", drainTimeout)

var errUncounted = fmt.Errorf("no manifest was written because the run's messages could not be counted within the shutdown timeout of %s; restart the producer and let it run longer", drainTimeout)

// session is a connected producer.
type session struct {
	settings Settings
	client   sarama.Client
	topic    kafkaclient.Topic
	writers  []*send.Writer // ordered by partition ID
	score    *stats
	meters   *metrics
	log      *slog.Logger
}

// open waits for the topic and creates a writer for each partition.
func open(ctx context.Context, s Settings, m *metrics, log *slog.Logger) (_ *session, err error) {
	if err := removeFiles(s.Manifest, s.Report); err != nil {
		return nil, err
	}
	config := send.Config("weir-producer", s.Version)
	if err := kafkaclient.ConfigureAuth(config); err != nil {
		return nil, err
	}
	need := kafkaclient.RequiredTopic{Topic: s.Topic, Options: "--partitions 3 --replication-factor 3"}
	if err := kafkaclient.Await(ctx, log, config, s.Brokers, need); err != nil {
		return nil, err
	}
	p := &session{settings: s, meters: m, log: log}
	if p.client, err = sarama.NewClient(s.Brokers, config); err != nil {
		return nil, fmt.Errorf("connect to %v: %w", s.Brokers, err)
	}
	if p.topic, err = kafkaclient.AwaitDescription(ctx, p.client, s.Topic); err != nil {
		return nil, errors.Join(err, p.client.Close())
	}
	p.score = newStats(p.topic.Partitions, s.Manifest != "", m)
	for i, id := range p.topic.Partitions {
		p.writers = append(p.writers, send.NewWriter(p.client, id, p.options(i)))
	}
	m.watch(p.writers, p.score)
	return p, nil
}

// removeFiles removes the output files of an earlier process, which could be mistaken for ours.
func removeFiles(paths ...string) error {
	for _, path := range paths {
		if path == "" {
			continue
		}
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// maxBatches is the maximum number of batches per partition, twice the in-flight window.
const maxBatches = 10

func (p *session) options(i int) send.Options {
	s := p.settings
	return send.Options{
		Topic: s.Topic, Run: s.Run, Acks: s.Acks, Idempotent: s.Idempotent, Ordered: s.Version.IsLegacy(), Codec: s.Codec, DeliveryTimeout: s.DeliveryTimeout, Log: p.log,
		BatchSize: s.BatchSize, Batches: max(2, min(maxBatches, s.BufferMemory/s.BatchSize/len(p.topic.Partitions))),
		Acknowledged: func(b *send.Batch, now time.Time) { p.score.acknowledged(i, b, now) },
	}
}

// run produces messages, waits for in-flight batches, and writes the results.
func (p *session) run(ctx context.Context, stdout io.Writer) error {
	var run *resumption
	if p.settings.Run != "" {
		var err error
		if run, err = takeOver(ctx, p.client, p.settings.Run, p.writers, p.log); err != nil {
			return ignoreCanceled(ctx, err)
		}
		run.found = p.score.found
	}
	var start time.Time
	begin := func(at time.Time) {
		start = at
		p.score.begin(at)
	}
	f := newFeeder(p.writers, p.settings.Linger, p.meters.recordSent)
	production := newProduction(p.settings, f, run, begin, p.printer(stdout))
	err := p.produce(ctx, production, stdout)
	took := time.Duration(0)
	if !start.IsZero() {
		took = time.Since(start)
	}
	err = errors.Join(ignoreCanceled(ctx, err), p.writeResults(took, stdout))
	if err == nil {
		p.log.Info("stopped", "messages", p.acknowledged(), "acknowledged", "all")
	}
	return err
}

// printer returns the writer to which messages are printed, or nil if printing is disabled.
func (p *session) printer(stdout io.Writer) *bufio.Writer {
	if p.settings.Quiet || p.settings.Throughput.Mode != Rounds {
		return nil
	}
	return bufio.NewWriter(stdout)
}

// produce runs the production and the writers until everything is acknowledged or one of them fails.
func (p *session) produce(ctx context.Context, production *production, stdout io.Writer) error {
	// The writers outlive ctx, so that they can collect acknowledgements for everything already submitted.
	alive, end := context.WithCancelCause(context.WithoutCancel(ctx))
	defer end(nil)
	group, alive := errgroup.WithContext(alive)
	for _, w := range p.writers {
		group.Go(func() error { return w.Run(alive) })
	}
	// drainTimeout only applies after ctx is canceled. Otherwise the delivery timeout limits the wait.
	defer context.AfterFunc(ctx, func() {
		select {
		case <-time.After(drainTimeout):
			end(errDrain)
		case <-alive.Done():
		}
	})()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(alive, func() { stop(context.Cause(alive)) })()
	var progress sync.WaitGroup
	progress.Go(func() {
		if p.settings.Throughput.Mode != Rounds && !p.settings.Quiet {
			printProgress(alive, p.score, stdout)
		}
	})
	err := production.produce(ctx)
	production.feeder.close()
	if p.settings.Manifest != "" {
		err = cmp.Or(p.countRest(ctx, production), err)
	}
	delivered := group.Wait()
	progress.Wait()
	return cmp.Or(delivered, err)
}

// countRest extends the manifest to all of the run's messages in the topic. If that fails, it disables the
// manifest.
func (p *session) countRest(ctx context.Context, production *production) error {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), drainTimeout, errUncounted)
	defer cancel()
	err := production.countRest(ctx)
	if err != nil {
		p.settings.Manifest = ""
	}
	return err
}

// acknowledged returns the number of acknowledged messages that this process sent.
func (p *session) acknowledged() (n int64) {
	for _, w := range p.writers {
		n += w.Acknowledged()
	}
	return n
}
