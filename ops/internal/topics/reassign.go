package topics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/reassign"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

// Default limits for a reassignment. The throttle uses about half of a gigabit link or disk, and the small
// batch size keeps little data in flight.
const (
	defaultThrottle = 50 << 20 // bytes per second
	quietThrottle   = 20 << 20 // bytes per second for unattended moves, where clients take priority
	defaultBatch    = 5        // partitions per batch
)

// moveFlags holds the flags that limit a reassignment.
type moveFlags struct {
	throttle int64 // bytes per second
	batch    int
	// maxDiskUsage is in percent.
	maxDiskUsage int
	// batchSet reports whether --batch was given, which makes it a hard limit on the batch size.
	batchSet func() bool
}

// defaultMoveFlags returns the limits for a reassignment that is not started from the command line.
func defaultMoveFlags(throttle int64) moveFlags {
	return moveFlags{throttle: throttle, batch: defaultBatch, batchSet: func() bool { return false }}
}

func (f *moveFlags) add(c *cobra.Command, rate int64, throttle, batch string) {
	f.throttle = rate
	c.Flags().Var(app.RateFlag(&f.throttle, phrase.MiB), "throttle", throttle+", in MiB/s or with a unit (0 for unlimited)")
	c.Flags().IntVar(&f.batch, "batch", defaultBatch, batch+"; if unset, a batch may include more when they are small")
	f.batchSet = func() bool { return c.Flags().Changed("batch") }
}

func (f *moveFlags) addDiskLimit(c *cobra.Command) {
	c.Flags().IntVar(&f.maxDiskUsage, "max-disk-usage", 100*adminapi.MaxDiskUsage, "fill no disk beyond this `percentage`")
}

// newRequest returns w with the cluster's version, brokers and disks.
func newRequest(ctx context.Context, run reassign.Run, view cluster.View, w reassign.Request) reassign.Request {
	k := run.Session.Cluster.Kafka
	w.Kafka, w.Declared = kafka.VersionOrDefault(k.Version), slices.Collect(maps.Values(k.Brokers))
	var failed map[int32]error
	w.Disks, failed = topic.Sizes(ctx, run.Session, view.Brokers)
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		run.Warn(fmt.Sprintf("cannot check the free disk space of broker %d: %v", id, failed[id]))
	}
	run.LimitDisks(view, w.Disks)
	return w
}

// withReassignment opens a session for a reassignment and calls do with it and the run log directory.
func (a commands) withReassignment(ctx context.Context, f moveFlags, output app.Format, do func(logs runlog.Dir, name string, run reassign.Run) error) error {
	if f.batch < 1 {
		return exit.Usage(errors.New("--batch must be at least 1"))
	}
	if f.maxDiskUsage < 0 || f.maxDiskUsage > 100 {
		return exit.Usage(errors.New("--max-disk-usage must be a percentage of at most 100"))
	}
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequireFeature(app.AdminFeatures); err != nil {
		return err
	}
	run := reassign.Run{
		Session: s, Rate: f.throttle, Batch: f.batch, MaxDiskUsage: float64(f.maxDiskUsage) / 100,
		OnResult: a.Println, OnProgress: a.Console.Progress, Warn: a.Console.Warn,
	}
	if !f.batchSet() {
		run.SmallBatchBytes = reassign.SmallBatch
	}
	if output != app.Table {
		run.OnResult = a.Console.Note
	}
	return do(logs, name, run)
}

func (a commands) reassignTopicsCommand() *cobra.Command {
	var w reassign.Request
	var f moveFlags
	var leftover bool
	c := &cobra.Command{
		Use:   "reassign [TOPIC...]",
		Short: "Reassign replicas, or change the replication factor",
		Long: `Plan the fewest moves that achieve the requested placement, show the moves and the resulting broker
load, prompt for confirmation, and move the replicas in throttled batches. Whether it succeeds or
fails, the command removes the throttles that it set and leaves other throttles in place.

Ctrl-C cancels the current batch and keeps the completed ones. If the process is killed, the next
run waits for the moves in progress and removes their throttles. To resume, run the same command
again. The command does not start while another tool is reassigning partitions.

The replication lag of each batch is reported. If the throttle is too low for the write rate, a
warning suggests a higher value. Deleted topics are skipped, moves to a broker that stays down are
cancelled, and brokers that are cordoned, or drained for maintenance, receive no replicas.

With --remove-broker and no topics, the command is the same as ops drain.

--remove-throttles moves no replicas. If no reassignment is in progress, it removes throttles left
behind by other tools, such as kafka-reassign-partitions.sh when --verify was not run. It keeps
cordons and any throttles declared in the stack file.`,
		Example: `  ops topic reassign clicks --to 0,1,2,3
  ops topic reassign clicks --remove-broker 3 --throttle 20
  ops topic reassign clicks --replication-factor 3 --dry-run`,
		ValidArgsFunction: a.completeTopics,
		Args:              app.AtLeast(0),
	}
	k := app.ConsentFlags(c)
	k.DeclaredFlag(c)
	format := app.OutputFlag(c)
	c.Flags().Int32SliceVar(&w.To, "to", nil, "spread the replicas evenly across these brokers")
	c.Flags().Int32SliceVar(&w.Remove, "remove-broker", nil, "move all replicas off these brokers")
	c.Flags().IntVar(&w.Replicas, "replication-factor", 0, "new number of replicas per partition")
	f.add(c, defaultThrottle, "maximum replication rate per broker", "number of partitions to move at a time")
	f.addDiskLimit(c)
	c.Flags().BoolVar(&leftover, "remove-throttles", false, "remove leftover throttles from all brokers and topics, if no reassignment is in progress")
	for _, wish := range []string{"to", "remove-broker", "replication-factor"} {
		c.MarkFlagsMutuallyExclusive("remove-throttles", wish)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		w.Topics = args
		switch {
		case leftover && len(args) > 0:
			return exit.Usage(errors.New("--remove-throttles applies to all topics and does not accept topic arguments"))
		case leftover:
		case len(w.To)+len(w.Remove)+w.Replicas == 0:
			return exit.Usage(errors.New("at least one of --to, --remove-broker or --replication-factor is required"))
		case len(args) == 0 && len(w.Remove) == 0:
			return exit.Usage(errors.New("at least one topic is required unless --remove-broker is set"))
		}
		return a.withReassignment(c.Context(), f, *format, func(logs runlog.Dir, name string, run reassign.Run) error {
			if leftover {
				return a.removeThrottles(c.Context(), filepath.Dir(string(logs)), run, k, *format)
			}
			return a.reassign(c.Context(), logs, name, run, w, k, *format)
		})
	}
	return c
}

// begin opens the record of moves in dir, and completes what an earlier run left. A dry run does
// neither. k is nil for the moves of ops up, which never cancel those of other tools.
func (a commands) begin(ctx context.Context, dir string, run *reassign.Run, k *app.Consent) (end func() error, err error) {
	if k != nil && k.DryRun {
		return func() error { return nil }, nil
	}
	if err := a.Unfinished(ctx, run.Session).Check(procedure.Reassignment); err != nil {
		return nil, err
	}
	log, left, err := reassign.OpenLog(dir)
	if err != nil {
		return nil, err
	}
	run.Log = log
	const activity = "checking for reassignments in progress"
	endBeat := a.Console.NewProgress().StartHeartbeat(activity)
	defer func() { endBeat() }()
	var confirm func(string) (bool, error)
	if k != nil {
		confirm = func(action string) (bool, error) {
			endBeat() // it would write over the prompt
			defer func() { endBeat = a.Console.NewProgress().StartHeartbeat(activity) }()
			return a.Confirm(k, action)
		}
	}
	if err := run.Resume(ctx, left, confirm); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log.Close, nil
}

// reassign plans a reassignment, prompts for confirmation and executes it.
func (a commands) reassign(ctx context.Context, logs runlog.Dir, name string, run reassign.Run, w reassign.Request, k *app.Consent, f app.Format) error {
	run.Drain = w.Remove
	end, err := a.begin(ctx, filepath.Dir(string(logs)), &run, k)
	if err != nil {
		return err
	}
	defer end() // the record has already been written, so a close error is harmless
	view, err := fullView(ctx, run.Session)
	if err != nil {
		return err
	}
	w = newRequest(ctx, run, view, w)
	moves, err := reassign.Plan(view, w)
	if err != nil {
		return asUsageError(err)
	}
	if len(moves) == 0 {
		run.OnResult("nothing to move: the replicas already have the requested placement")
		d := showPlan(view, moves, nil, w.Remove)
		a.showWarnings(d)
		return a.showStructured(f, d)
	}
	if err := a.showMoves(showPlan(view, moves, w.Disks, run.Drain), f); err != nil {
		return err
	}
	for _, t := range newReplicationFactor(run.Session.Cluster, moves, w) {
		if err := a.ConfirmDeclared(k, run.Session.Cluster, t, fmt.Sprintf("also set replicationFactor: %d in the stack file, otherwise the next `ops up` will fail", w.Replicas)); err != nil {
			return err
		}
	}
	if err := a.warnFewer(ctx, run.Session, moves, w); err != nil {
		return err
	}
	a.AnnounceReceipt(run.Session.Cluster.Kafka)
	if ok, err := a.Confirm(k, "move "+phrase.Count(len(moves), "partition")); !ok {
		return err
	}
	return a.LogRun(ctx, logs, name, func(log *runlog.Log) error {
		log.AddSecrets(run.Session.Cluster.Secrets()...)
		return a.move(ctx, run, moves, func(ctx context.Context, view cluster.View) ([]reassign.Move, error) {
			return remainderOf(newRequest(ctx, run, view, w))(ctx, view) // the moves have changed the free space
		}, log)
	})
}

// asUsageError marks err as a usage error, unless it was caused by the state of the cluster.
func asUsageError(err error) error {
	if errors.As(err, new(reassign.NotReadyError)) {
		return err
	}
	return exit.Usage(err)
}

// warnFewer warns about topics that, with the new replication factor, will reject writes while one of their
// brokers is down, and about internal topics with too few replicas.
func (a commands) warnFewer(ctx context.Context, s *opsconn.Session, moves []reassign.Move, w reassign.Request) error {
	if w.Replicas == 0 {
		return nil
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	var names []string
	for _, m := range moves {
		names = append(names, m.Topic)
	}
	slices.Sort(names)
	topics, err := admin.Topics(ctx, slices.Compact(names)...)
	for _, t := range topics {
		t.ReplicationFactor = int16(w.Replicas)
		a.warnNeedsAll(t, s.Cluster)
		a.warnFewReplicas(t, len(s.Cluster.Kafka.Brokers))
	}
	return err
}

// fullView returns a view with the topics' min.insync.replicas and the brokers' cordons.
func fullView(ctx context.Context, s *opsconn.Session) (cluster.View, error) {
	admin, err := s.Admin(ctx)
	if err != nil {
		return cluster.View{}, err
	}
	defer admin.Close()
	view, err := admin.View(ctx)
	admin.ReadCordons(ctx, &view)
	return view, err
}

// showStructured prints data as JSON or YAML. It prints nothing for table output, where the caller prints a
// message instead.
func (a commands) showStructured(f app.Format, data any) error {
	if f == app.Table {
		return nil
	}
	return a.Show(f, data, nil)
}

func (a commands) showMoves(d reassign.Document, f app.Format) error {
	defer a.showWarnings(d)
	return a.Show(f, d, func(w io.Writer, style table.Style) error { return reassign.Write(w, d, style) })
}

// newReplicationFactor returns the declared topics whose replication factor would change.
func newReplicationFactor(c inventory.Cluster, moves []reassign.Move, w reassign.Request) []string {
	var names []string
	for _, t := range c.Topics {
		if w.Replicas > 0 && w.Replicas != int(t.ReplicationFactor) &&
			slices.ContainsFunc(moves, func(m reassign.Move) bool { return m.Topic == t.Name }) {
			names = append(names, t.Name)
		}
	}
	return names
}

// ChangeReplicas reassigns the named topics to their declared replication factor, like ops topic reassign with
// default limits. It assumes that the user has already confirmed. Its steps are logged as part of the current
// run.
func ChangeReplicas(ctx context.Context, a *app.App, names []string) error {
	c, bounds := commands{a}, defaultMoveFlags(defaultThrottle)
	return c.withReassignment(ctx, bounds, app.Table, func(logs runlog.Dir, _ string, run reassign.Run) error {
		end, err := c.begin(ctx, filepath.Dir(string(logs)), &run, nil)
		if err != nil {
			return err
		}
		defer end() // the record has already been written, so a close error is harmless
		view, err := fullView(ctx, run.Session)
		if err != nil {
			return err
		}
		moves, err := toDeclared(ctx, view, run, names)
		if err != nil || len(moves) == 0 {
			return err
		}
		c.showWarnings(showPlan(view, moves, nil, nil))
		return c.move(ctx, run, moves, nil, a.Log())
	})
}

// UnfinishedReplicaChanges returns the declared topics whose replication factor a killed run was changing. Kafka already
// reports the new factor while it copies the replicas, so the plan omits them.
func UnfinishedReplicaChanges(logs runlog.Dir, c inventory.Cluster) (names []string) {
	dir := filepath.Dir(string(logs))
	if !reassign.HasRecord(dir) {
		return nil
	}
	log, left, err := reassign.OpenLog(dir)
	if err != nil { // another run is using the record, or CleanUpReassignment reports the error
		return nil
	}
	defer log.Close() // nothing was written
	for _, t := range c.Topics {
		if slices.ContainsFunc(left.Moves, func(m reassign.Move) bool {
			return m.Topic == t.Name && len(m.To) == int(t.ReplicationFactor) && len(m.From) != len(m.To)
		}) {
			names = append(names, t.Name)
		}
	}
	return names
}

// toDeclared plans the moves for topics whose replication factor differs from the declared one.
func toDeclared(ctx context.Context, view cluster.View, run reassign.Run, names []string) (moves []reassign.Move, err error) {
	byNumber := map[int][]string{}
	for _, t := range run.Session.Cluster.Topics {
		other := func(p cluster.Partition) bool { return len(p.Replicas) != int(t.ReplicationFactor) }
		if slices.Contains(names, t.Name) && slices.ContainsFunc(view.Of(t.Name), other) {
			byNumber[int(t.ReplicationFactor)] = append(byNumber[int(t.ReplicationFactor)], t.Name)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(byNumber)) {
		planned, err := reassign.Plan(view, newRequest(ctx, run, view, reassign.Request{Topics: byNumber[n], Replicas: n}))
		if err != nil {
			return nil, fmt.Errorf("change the replication factor to %d: %w", n, err)
		}
		moves = append(moves, planned...)
	}
	return moves, nil
}

// removeThrottles removes throttles that other tools left behind.
func (a commands) removeThrottles(ctx context.Context, dir string, run reassign.Run, k *app.Consent, f app.Format) error {
	end, err := a.begin(ctx, dir, &run, k)
	if err != nil {
		return err
	}
	defer end()
	all, err := reassign.Leftover(ctx, run.Session)
	if err != nil {
		return err
	}
	if err := a.showStructured(f, all); err != nil {
		return err
	}
	if len(all) == 0 {
		run.OnResult("no throttles found")
		return nil
	}
	for _, t := range all {
		run.OnResult(fmt.Sprintf("%s: %s", t, table.Clean(t.Value)))
	}
	return a.Change(ctx, k, "remove "+phrase.Count(len(all), "throttle"), func() error {
		if err := reassign.Remove(ctx, run.Session, all); err != nil {
			return err
		}
		run.OnResult("removed " + phrase.Count(len(all), "throttle"))
		return nil
	})
}
