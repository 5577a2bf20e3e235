// Package popularity implements the article's calculator. It keeps running totals over all messages in a topic
// and reports the most popular pages at a fixed interval.
//
// Each message is counted exactly once, even if the process is killed. The state (see packages disk and
// postgres) holds the next offset and the page totals of each input partition, and is updated in a single
// atomic write that is synced to disk. The calculator always resumes from the stored offset. It also commits
// the offsets to its consumer group for lag monitoring tools.
//
// Totals are integers: messages, clicks, minutes in units of 1e-9, and likes minus dislikes. Results are
// therefore independent of message order and restarts. Weights are applied when a total is read, so changing
// them does not require a recount. Pages with equal popularity are sorted by ID.
//
// Records of aborted transactions are not counted. New partitions are discovered within ten seconds and counted
// from the beginning. On SIGTERM the calculator commits, prints and publishes its results, and exits with code
// 0. If the disk is full or fails, the process exits and resumes from its last commit when restarted.
//
// # Breaks in the input
//
// If uncounted records have expired, the calculator continues at the log's start. If the log was truncated, it
// continues at the first offset whose record is provably new, and publishes all totals under a new state ID. In
// both cases the totals stay, and the state and the markers record the break with the offsets that may be uncounted.
//
// A record is provably new if the leader reports that the last counted epoch ends before it, if it follows a counted
// record that has changed, or if its timestamp is later than every counted timestamp. The state keeps checksums
// of 20 records for this, so a truncation is also found if the leader epoch has not changed. A visit that its sender
// sends again is a new record, and counts again. A dead letter can then have the same key as an earlier one.
//
// The calculator also reads back its snapshot topic, and publishes its totals again if that has lost any.
//
// # Resuming from the snapshot topic
//
// A calculator without a state takes the totals from its snapshot topic. They must belong to the same input topic and
// add up to their markers. If a publication was interrupted and its records are gone, its pages are taken as they
// are, and its offsets are recorded as a break. Totals by minute and hour are recounted from the
// retained records, and a view that may omit expired visits says so. Dead letters that the lost state had not sent yet are lost.
//
// An older state, such as a backup, recounts up to the published totals and then replaces them. If those records are
// gone, it takes the published totals instead. It is fenced if the state ID or the writer has changed since.
//
// The first marker of a resumed state fences the previous calculator, which exits. It stays fenced until an
// update installs or changes its job, or until a rebuild or --take-over.
// A calculator that cannot be fenced, such as an older
// version, must be stopped first. Its writes are detected, and all totals are published again after it has stopped.
//
// # Fatal errors
//
// The calculator exits with an error and a recovery hint in these cases:
//
//   - The state is missing, and the snapshot topic cannot prove the totals. Use --rebuild to recount the records
//     that the input topic still holds.
//   - A calculator with another state is publishing to the snapshot topic, or has fenced this one.
//   - The state or the published totals belong to another topic, or to a deleted topic of the same name. Use
//     --keep-totals with --from, or --rebuild. Before Kafka 2.8, topics have no IDs, so this includes a truncated log
//     in which no counted record is recognized.
//   - The state has an older format.
//   - The files of the state are damaged. Use --from-snapshots to replace them.
//   - Another process is using the state directory.
//   - A total overflows.
//
// # Totals by minute and hour
//
// In addition to all-time totals, the calculator keeps totals per minute and per hour of event time, which is
// the record timestamp. --keep-minutes and --keep-hours set their retention. Retention is measured back from
// the latest timestamp counted in the partition, so a replay produces the same totals. Older records count only
// toward the all-time totals. So do records that are more than an hour ahead of the calculator's clock, so that
// one producer with a wrong clock cannot expire all other data. A record that is less far ahead is kept in its minute
// and hour, and retention is measured back from the present until then.
//
// # Invalid records
//
// A record that is not a valid message is counted by reason and sent to the dead-letter topic, with the key
// PARTITION/OFFSET and up to 512 KiB of its value. The headers are weir-reason, weir-topic, weir-partition,
// weir-offset and weir-timestamp, plus weir-cut-from-bytes if the value was truncated. Each dead letter is
// delivered once, except that an in-flight request from a killed process can add a duplicate with the same key.
// While 10,000 dead letters or 256 MiB are waiting to be sent, partitions with invalid records are paused.
//
// # Memory
//
// All totals are loaded at startup and kept in memory. The cost per page depends on the number of pages:
//
//	                                                  1 page   10,000 pages   1,000,000 pages
//	per partition that contains the page                5 KB      340 bytes         290 bytes
//	extra if minutes or hours are kept             140 bytes      140 bytes         140 bytes
//	extra per minute or hour with a visit          500 bytes      100 bytes         120 bytes
//
// A million pages in one partition use 0.29 GB, plus 20 GB if every page is visited in each of the 120 minutes
// and 48 hours. In that case, use --keep-minutes 0 --keep-hours 0. While the calculator is catching up, each
// partition can hold up to 120 MB of totals and 32 MiB of invalid records awaiting a commit, plus three fetch
// buffers of 4 MiB. The on-disk store uses another 48 MiB of memory. Instances that share a database divide the
// partitions, and therefore the memory, between them.
//
// Resuming from the snapshot topic briefly needs about 1.7 kB for each page, and a restart about 0.8 kB. ops verify
// needs about 1.5 kB for each page, on the workstation.
//
// This package is not part of weir's public API.
package popularity

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"sync/atomic"
	"time"
	_ "time/tzdata" // the host may have no time zone database

	"github.com/IBM/sarama"

	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/jobs/popularity/store/postgres"
)

// Main runs the program and returns its exit code. Canceling ctx triggers a graceful shutdown, in which all
// consumed records are committed and published.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s Settings
	flags := program.NewFlags(clientID, stderr)
	check := s.flags(flags)
	if code, done := flags.Read(args, stdout, check); done {
		return code
	}
	log := program.Logger(stderr)
	fmt.Fprintf(stderr, "weir-popularity %s: topic %s at %v, interval %s, top %d, weights %s, state %s, snapshots to %s, metrics on %s\n",
		program.Version(), s.Topic, s.Brokers, s.Interval, s.Top, s.Weights, s.stateLocation(), s.SnapshotTopic, s.MetricsAddress)
	if err := Run(ctx, s, stdout, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	log.Info("stopped", "state", "committed")
	return program.ExitOK
}

// Run counts records until ctx is canceled, and then returns nil. It returns a *RefusalError if counting would
// produce wrong totals. If a shared store becomes unreachable or reassigns our partitions, Run starts over from
// the stored state.
func Run(ctx context.Context, s Settings, stdout io.Writer, log *slog.Logger) error {
	c := calculator{settings: s, stdout: stdout, log: log, meters: newMetrics()}
	for _, name := range request.Rebuilds() {
		c.owesOutcome = c.owesOutcome || request.Pending(".", name)
	}
	err := c.run(ctx)
	if err != nil {
		c.report(request.Outcome{Error: err.Error()})
	}
	return err
}

// report writes the first outcome of this process, if it started with a request.
func (c *calculator) report(outcome request.Outcome) {
	if !c.owesOutcome {
		return
	}
	c.owesOutcome = false
	if err := request.Report(".", outcome); err != nil {
		c.log.Warn("ops job rebuild cannot learn the outcome", "error", err)
	}
}

func (c *calculator) run(ctx context.Context) error {
	s, log := c.settings, c.log
	page, err := program.Serve(s.MetricsAddress, c.meters.registry, c.health, log)
	if err != nil {
		return err
	}
	defer page.Close()
	page.Handle("GET "+request.StatePath, http.HandlerFunc(c.serveStateCheck))
	closePage, err := c.serveWeb(page)
	if err != nil {
		return err
	}
	defer closePage() // the server is read-only
	config := kafkaclient.Config(clientID, s.Version)
	if err := kafkaclient.ConfigureAuth(config); err != nil {
		return err
	}
	if err := kafkaclient.Await(ctx, log, config, s.Brokers, s.requiredTopics()...); err != nil {
		return ignoreCanceled(ctx, err)
	}
	if c.client, err = sarama.NewClient(s.Brokers, config); err != nil {
		return fmt.Errorf("connect to %v: %w", s.Brokers, err)
	}
	defer c.client.Close()
	if s.SparkTopic != "" {
		following, stop := context.WithCancel(ctx)
		defer stop()
		go c.followSpark(following)
	}
	for attempt := 1; ; attempt++ {
		started := time.Now()
		err := c.count(ctx)
		var lost *store.LostError
		if !errors.As(err, &lost) || ctx.Err() != nil {
			return adviseIfDamaged(ignoreCanceled(ctx, err))
		}
		log.Warn("restarting from the stored state", "error", err)
		if time.Since(started) > kafkaclient.AwaitLimit {
			attempt = 1 // reset the backoff after a long healthy run
		}
		if kafkaclient.Pause(ctx, attempt) != nil {
			return nil
		}
	}
}

// calculator holds everything that outlives a single engine. Each time Run starts over, it creates a new
// engine.
type calculator struct {
	settings Settings
	client   sarama.Client
	stdout   io.Writer
	log      *slog.Logger
	meters   *metrics
	engine   atomic.Pointer[engine]
	progress atomic.Pointer[Progress]
	// onSpark is the latest ranking published by the Spark job.
	onSpark atomic.Pointer[snapshot.Top]
	// owesOutcome is true until the process has reported the outcome of the request with which it started.
	owesOutcome bool
}

// count opens the state and counts records until ctx is canceled, which is not an error.
func (c *calculator) count(ctx context.Context) (err error) {
	c.engine.Store(nil)
	c.progress.Store(new(Progress))
	c.settings.addRequests()
	s := c.settings
	topic, err := kafkaclient.AwaitDescription(ctx, c.client, s.Topic)
	if err != nil {
		return err
	}
	snapshots, err := kafkaclient.AwaitDescription(ctx, c.client, s.SnapshotTopic)
	if err != nil {
		return err
	}
	g := group{c.client, s.Group, s.Topic}
	start := &startup{settings: s, input: topic, snapshots: snapshots, group: g, log: c.log, open: c.open}
	defer func() { err = errors.Join(err, start.close(ctx)) }()
	if err = start.run(ctx); err == nil || errors.As(err, new(*RefusalError)) { // a refused request must not block the existing state
		err = errors.Join(err, c.settings.clearRequests())
	}
	if err != nil {
		return err
	}
	c.settings.TakeOver = false
	if err := request.Done(".", request.TakeOver); err != nil {
		return err
	}
	out, err := awaitPublisher(ctx, s)
	if err != nil {
		return err
	}
	writers := start.newWriterWatch()
	out.acknowledged = writers.expect
	if !s.Version.IsLegacy() {
		out.fence = newFence(c.client, s.SnapshotTopic, writers, c.log)
	}
	ledger := NewLedger(start.state, start.identity, s.Retention, time.Now)
	ledger.hidden = s.Hidden
	e := newEngine(s, topic.Partitions, c.client, ledger, out, g, c.meters, c.stdout, c.log)
	e.writers, e.publishFrom = writers, start.publishFrom
	e.topicID = topic.ID
	defer func() {
		closed, closeErr := callWithTimeout(closeTimeout, e.close)
		if !closed {
			c.log.Warn("timed out closing the producer; undelivered messages will be resent", "waited", closeTimeout)
		}
		err = errors.Join(err, closeErr)
	}()
	c.engine.Store(e)
	err = e.run(ctx, c.progress.Load(), func() { c.report(request.Outcome{Running: true}) })
	return errors.Join(err, writers.record(context.WithoutCancel(ctx), start.state))
}

// closeTimeout limits two shutdown steps. Releasing partitions can be abandoned because the lease expires
// anyway. Closing the producer can be abandoned because nothing important is in flight by then, and sarama
// blocks forever on messages that it lost track of when a broker died.
const closeTimeout = 5 * time.Second

func (c *calculator) open(ctx context.Context, replace bool) (store.Store, error) {
	s := c.settings
	if s.Store == "" {
		return disk.Open(s.StateDir, replace, c.log)
	}
	if s.Instance == "" {
		host, err := os.Hostname()
		if err != nil {
			return nil, fmt.Errorf("get hostname for the instance name: %w; set --instance", err)
		}
		c.settings.Instance = fmt.Sprintf("%s-%08x", host, rand.Uint32())
	}
	location, err := withPassword(s.Store, os.Getenv("CREDENTIALS_DIRECTORY"))
	if err != nil {
		return nil, err
	}
	state, err := postgres.Open(ctx, location, c.settings.Instance, replace)
	if err != nil {
		return nil, err
	}
	state.Hidden = s.Hidden
	if err := state.SetWeights(ctx, s.Weights); err != nil {
		c.log.Warn("failed to store the weights; the weir_popularity view may be empty or use outdated weights", "error", err)
	}
	return state, nil
}

func (c *calculator) health() error {
	progress, e := c.progress.Load(), c.engine.Load()
	switch {
	case progress == nil:
		return errors.New("starting")
	case e == nil || e.lastTick.Load() == 0:
		return errors.New(progress.String())
	default:
		return e.health()
	}
}

// ignoreCanceled returns nil if err was caused by canceling ctx, which is the normal way to stop the
// calculator.
func ignoreCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}

// printTop prints a ranking in the format that Spark's DStream.print uses for the article's tuples: a header
// with the time, one "(page,popularity)" per line, and a blank line.
func printTop(w io.Writer, now time.Time, top []Ranked) error {
	const rule = "-------------------------------------------"
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "%s\nTime: %d ms\n%s\n", rule, now.UnixMilli(), rule)
	for _, r := range top {
		fmt.Fprintf(out, "(%s,%s)\n", r.Page, r.Popularity)
	}
	fmt.Fprintln(out)
	return out.Flush()
}
