package topics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/topics/movetable"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/phrase"
)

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
	f.add(c, reassign.DefaultThrottle, "maximum replication rate per broker", "number of partitions to move at a time")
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
		return a.withReassignment(c.Context(), f, *format, func(run moveRun) error {
			if leftover {
				return a.removeThrottles(c.Context(), run, k, *format)
			}
			return a.reassign(c.Context(), run, w, k, *format)
		})
	}
	return c
}

// reassign plans a reassignment, prompts for confirmation and executes it.
func (a commands) reassign(ctx context.Context, run moveRun, w reassign.Request, k *app.Consent, f app.Format) error {
	run.Drain = w.Remove
	end, err := a.begin(ctx, &run, k)
	if err != nil {
		return err
	}
	defer end() // the record has already been written, so a close error is harmless
	view, err := run.Session.FullView(ctx)
	if err != nil {
		return err
	}
	w = run.Complete(ctx, view, w)
	moves, err := reassign.Plan(view, w)
	if err != nil {
		return asUsageError(err)
	}
	if len(moves) == 0 {
		run.OnResult("nothing to move: the replicas already have the requested placement")
		d := reassign.ShowRequested(view, moves, nil, w.Remove)
		a.showWarnings(d)
		return a.showStructured(f, d)
	}
	if err := a.showMoves(reassign.ShowRequested(view, moves, w.Disks, run.Drain), f); err != nil {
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
	return a.move(ctx, run, reassign.Document{Moves: moves}, run.RemainderOf(w))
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
func (a commands) warnFewer(ctx context.Context, s *reassign.Session, moves []reassign.Move, w reassign.Request) error {
	if w.Replicas == 0 {
		return nil
	}
	var names []string
	for _, m := range moves {
		names = append(names, m.Topic)
	}
	slices.Sort(names)
	topics, err := s.Admin.Topics(ctx, slices.Compact(names)...)
	for _, t := range topics {
		t.ReplicationFactor = int16(w.Replicas)
		a.warnNeedsAll(t, s.Cluster)
		a.warnFewReplicas(t, len(s.Cluster.Kafka.Brokers))
	}
	return err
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
	return a.Show(f, d, func(w io.Writer, style table.Style) error { return movetable.Write(w, d, style) })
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

// removeThrottles removes throttles that other tools left behind.
func (a commands) removeThrottles(ctx context.Context, run moveRun, k *app.Consent, f app.Format) error {
	end, err := a.begin(ctx, &run, k)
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
		run.OnResult("no throttles remain")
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
