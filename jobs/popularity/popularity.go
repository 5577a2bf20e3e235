// Package popularity is the article's calculator: the running sums of all messages of a topic,
// and every interval the most popular pages.
//
// Each message of the topic counts exactly once, also when the process is killed. The state
// (packages disk and postgres) holds the next offset of each input partition and the sums of its
// pages, and changes in one atomic write that is synced to the disk. The calculator reads on from
// the stored offset and from nowhere else. It commits the same offsets to its consumer group, for
// tools that show lag.
//
// Sums are integers: messages, clicks, minutes in units of 1e-9, and likes minus dislikes. So
// neither the order of messages nor a restart changes a digit. The weights are applied when a sum
// is read: other weights need no recount. Pages of equal popularity are sorted by their id.
//
// Records of aborted transactions are not counted. New partitions are found within ten seconds and
// counted from their beginning. SIGTERM commits, prints and publishes what was read, and exits 0.
// With a full or broken disk the process ends; once started again it continues after its last commit.
//
// # What is refused
//
// The calculator ends with an error, and says what to do, for
//
//   - a missing state whose consumer group has offsets: --rebuild counts what the topic still holds;
//   - an offset that the log has no more, or does not have yet, and a log that was truncated below
//     what was counted (Kafka 2.7 and newer report that);
//   - a state of another topic, of a deleted topic of the same name, or of an earlier format;
//   - a state directory that another process uses;
//   - a sum that no longer fits its integer.
//
// # Sums by minute and hour
//
// Besides the sums of all time there are sums by minute and by hour of event time, which is the
// record's timestamp. --keep-minutes and --keep-hours say how many are kept, up to the latest
// timestamp counted in the partition. So a replay gives the same sums. A record that is older than
// that counts in the sums of all time only, and so does one that is more than an hour ahead of the
// calculator's clock: one sender with a wrong clock must not expire the others' sums.
//
// # Bad records
//
// A record that is not a message is counted by its reason and sent to the dead-letter topic, with
// the key PARTITION/OFFSET and up to 512 KiB of its value. The headers are weir-reason, weir-topic,
// weir-partition, weir-offset and weir-timestamp, and weir-cut-from-bytes for a value that was cut.
// Each arrives once, but a request that a killed process left on the network can add a second copy
// with the same key. While 10,000 letters wait to be sent, or 256 MiB of them, partitions with bad
// records wait too.
//
// # Memory
//
// All sums are in memory, loaded at the start:
//
//	                                                  1 page   10,000 pages   1,000,000 pages
//	a page, in each partition that has it               5 KB      340 bytes         290 bytes
//	more, if minutes or hours are kept             140 bytes      140 bytes         140 bytes
//	more, for each minute or hour with a visit     500 bytes      100 bytes         120 bytes
//
// A million pages take 0.29 GB in one partition, and 20 GB more if each is visited in every one of
// 120 minutes and 48 hours: then use --keep-minutes 0 --keep-hours 0. While the calculator catches
// up, up to 120 MB of sums and 32 MiB of bad records a partition wait for a commit, and 4 MiB in each
// of three fetches; the state's directory takes 48 MiB. Instances that share a database share the
// partitions, and so the memory.
package popularity

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"
	_ "time/tzdata" // a machine may know no time zones

	"github.com/IBM/sarama"

	"weir/jobs/cluster"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/jobs/popularity/store/postgres"
	"weir/jobs/program"
)

// Main runs the program and returns its exit code. Cancelling ctx stops it
// gracefully: what was read is committed and published.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s Settings
	flags := program.NewFlags(clientID, stderr)
	check := s.flags(flags)
	if code, done := flags.Read(args, stdout, check); done {
		return code
	}
	log := program.Logger(stderr)
	fmt.Fprintf(stderr, "weir-popularity %s: topic %s at %v, every %s, top %d, weights %s, state %s, snapshots to %s, metrics on %s\n",
		program.Version(), s.Topic, s.Brokers, s.Interval, s.Top, s.Weights, s.stateLocation(), s.SnapshotTopic, s.MetricsAddress)
	if err := Run(ctx, s, stdout, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	log.Info("stopped", "state", "committed")
	return program.ExitOK
}

// Run counts until ctx is cancelled, which is no error. A *RefusalError means that
// counting would give wrong sums. If a shared store is out of reach, or has given
// our partitions to others, Run starts over from the stored state.
func Run(ctx context.Context, s Settings, stdout io.Writer, log *slog.Logger) error {
	c := calculator{settings: s, stdout: stdout, log: log, meters: newMetrics()}
	page, err := program.Serve(s.MetricsAddress, c.meters.registry, c.health, log)
	if err != nil {
		return err
	}
	defer page.Close()
	closePage, err := c.serveWeb(page)
	if err != nil {
		return err
	}
	defer closePage() //nolint:errcheck // it is read from alone
	config := cluster.Config(clientID, s.Version)
	if err := cluster.ConfigureAuth(config); err != nil {
		return err
	}
	if err := cluster.Await(ctx, log, config, s.Brokers, s.requiredTopics()...); err != nil {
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
			return ignoreCanceled(ctx, err)
		}
		log.Warn("starting over from what is stored", "because", err)
		if time.Since(started) > cluster.AwaitLimit {
			attempt = 1 // it went well for a while
		}
		if cluster.Pause(ctx, attempt) != nil {
			return nil
		}
	}
}

// calculator counts, again and again where it must start over.
type calculator struct {
	settings Settings
	client   sarama.Client
	stdout   io.Writer
	log      *slog.Logger
	meters   *metrics
	engine   atomic.Pointer[engine]
	progress atomic.Pointer[Progress]
	// onSpark is the last ranking of a job on Spark.
	onSpark atomic.Pointer[snapshot.Top]
}

// count opens the state and counts until ctx is cancelled, which is no error.
func (c *calculator) count(ctx context.Context) (err error) {
	c.engine.Store(nil)
	c.progress.Store(new(Progress))
	c.settings.Rebuild = c.settings.Rebuild || request.Pending(".", request.Rebuild)
	s := c.settings
	topic, err := cluster.AwaitDescription(ctx, c.client, s.Topic)
	if err != nil {
		return err
	}
	snapshots, err := cluster.AwaitDescription(ctx, c.client, s.SnapshotTopic)
	if err != nil {
		return err
	}
	state, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer func() {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		err = errors.Join(err, state.Close(closing))
	}()
	g := group{c.client, s.Group, s.Topic}
	identity, err := initState(ctx, state, topic, snapshots, g, s.Rebuild, c.log)
	if err != nil {
		return err
	}
	c.settings.Rebuild = false // done: starting over must not do it once more
	if err := request.Done(".", request.Rebuild); err != nil {
		return err
	}
	out, err := awaitPublisher(ctx, s)
	if err != nil {
		return err
	}
	if owner, shared := state.(store.Owner); shared && !s.Version.Old() {
		out.fence = newFence(c.client, s.SnapshotTopic, owner, c.log)
	}
	e := newEngine(s, topic.Partitions, c.client, NewLedger(state, identity, s.Keep, time.Now), out, g, c.meters, c.stdout, c.log)
	defer func() {
		closed, closeErr := callWithTimeout(closeTimeout, e.close)
		if !closed {
			c.log.Warn("sending did not end and is abandoned; what was not delivered is sent again", "waited", closeTimeout)
		}
		err = errors.Join(err, closeErr)
	}()
	c.engine.Store(e)
	return e.run(ctx, c.progress.Load())
}

// closeLimit bounds giving partitions back, as a lease ends by itself, and the end
// of sending: nothing is on its way by then that anybody waits for, and the library
// waits for ever for messages that it lost count of when a broker died.
const closeTimeout = 5 * time.Second

func (c *calculator) open(ctx context.Context) (store.Store, error) {
	s := c.settings
	if s.Store == "" {
		return disk.Open(s.StateDir, s.Rebuild, c.log)
	}
	if s.Instance == "" {
		host, err := os.Hostname()
		if err != nil {
			return nil, fmt.Errorf("name this instance: %w; use --instance", err)
		}
		c.settings.Instance = fmt.Sprintf("%s-%08x", host, rand.Uint32())
	}
	state, err := postgres.Open(ctx, s.Store, c.settings.Instance, s.Rebuild)
	if err != nil {
		return nil, err
	}
	if err := state.SetWeights(ctx, s.Weights); err != nil {
		c.log.Warn("who queries the database sees no popularities, or those of other weights", "error", err)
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

// stopped makes an error of being cancelled no error: that is how a calculator ends.
func ignoreCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}

// printTop prints the block that Spark's DStream.print makes of the article's
// tuples: a header with the time, one "(page,popularity)" a line, an empty line.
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
