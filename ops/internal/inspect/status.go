package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/remote/timeout"
)

// statusInterval is the default for --interval. It is short enough to see a leader move, and polling at this
// rate takes less than 1% of three machines' time.
const statusInterval = 2 * time.Second

func (a commands) statusCommand() *cobra.Command {
	var watch bool
	var interval time.Duration
	c := &cobra.Command{
		Use:   "status",
		Short: "Show machines, services, versions, leaders, topics and jobs",
		Long: `Show the current state of machines, services, versions, leaders, topics and jobs. The output ends
with the cluster's health according to the read-only checks of "ops verify". That result does not
affect the exit code.

Exits with 0 if everything declared is running. Exits with 10, and names the cause, if a machine,
ZooKeeper member, broker or job does not respond, a unit is not running, a topic is missing, or a
removed machine is back online.

The output also lists data directories that are low on space (which makes "ops verify" exit with
10), the pending changes for machines that were down during "ops up", and any unfinished procedure
with its remaining steps.

The traffic of each broker and of the five busiest topics is sampled for half a second. With --watch,
it is sampled between two polls, which is more accurate for clients that write in bursts.

With --watch, the command keeps running regardless of problems, and the last poll determines the
exit code. It omits the "listeners" and "cleaner" checks, which are too costly to repeat.`,
		Args: cobra.NoArgs,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if interval <= 0 {
			return exit.Usage(errors.New("--interval must be greater than 0"))
		}
		s, err := a.UnverifiedSession(c.Context())
		if err != nil {
			return err
		}
		defer s.Close()
		a.NoteRunInProgress()
		added, err := a.addedSession(c.Context(), s.Cluster)
		if err != nil {
			return err
		}
		defer added.Close()
		edits := a.UnappliedEdits(c.Context())
		if watch {
			if err := a.Guard(c.Context(), s); err != nil {
				return err
			}
			return a.watchStatus(c.Context(), s, added, edits, interval, *format)
		}
		found, err := a.collectOnce(c.Context(), s, added)
		if err != nil {
			return err
		}
		return a.showStatus(c.Context(), s.Cluster, found, edits, *format)
	}
	c.Flags().BoolVarP(&watch, "watch", "w", false, "refresh the status continuously until interrupted")
	c.Flags().DurationVar(&interval, "interval", statusInterval, "refresh interval for --watch")
	return c
}

// addedSession connects to the machines that an unfinished update has added to a cluster.
func (a commands) addedSession(ctx context.Context, c inventory.Cluster) (status.Added, error) {
	machines, declared := a.AddedMachines(ctx, c)
	if len(machines) == 0 {
		return status.Added{}, nil
	}
	s, err := opsconn.Open(ctx, declared, a.Connection())
	return status.Added{Session: s, Machines: machines}, err
}

// collectOnce returns the status with a sample of the traffic. It changes nothing, so it compares the cluster ID
// concurrently. The sample starts after that, because its short timeout does not allow for a login.
func (a commands) collectOnce(ctx context.Context, s *opsconn.Session, added status.Added) (status.Status, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	collected := make(chan status.Status, 1)
	go func() { collected <- a.collectStatus(ctx, s, added, verify.Options{}) }()
	if err := a.Guard(ctx, s); err != nil {
		return status.Status{}, err
	}
	traffic := status.SampleTraffic(ctx, s, status.TrafficSample)
	found := <-collected
	found.Traffic = traffic()
	return found, nil
}

// collectStatus returns the status of the cluster, including its unfinished procedures and the machines that they
// have added.
func (a commands) collectStatus(ctx context.Context, s *opsconn.Session, added status.Added, o verify.Options) status.Status {
	machines := make(chan []status.Machine, 1)
	go func() { machines <- added.Probe(ctx) }()
	var found status.Status
	unfinished := a.UnfinishedWith(ctx, s, func(f *procedure.Facts) {
		found, _ = verify.Assess(ctx, s, o.With(*f), 0)
		found.AddFacts(f)
	})
	found.AddUnfinished(unfinished, <-machines)
	return found
}

// showStatus prints the status and returns exit.Unhealthy if anything is down.
func (a commands) showStatus(ctx context.Context, c inventory.Cluster, found status.Status, edits []string, f app.Format) error {
	found.UnappliedEdits = edits
	if p, err := a.Project(); err == nil { // an inventory does not contain this information
		stack := p.State(a.Stack)
		found.Waiting, found.Back = stack.Waiting(), a.ReturnedMachines(ctx, stack.Lost())
		found.CARotation = stack.CARotation(c, a.StackOption())
	}
	err := a.Show(f, found, func(w io.Writer, style table.Style) error { return status.WriteTable(w, found, style) })
	if len(edits) > 0 && f == app.Table {
		a.Console.Note(app.DescribeEdits(edits) + "; " + editsHint)
	}
	if err == nil && len(found.Away)+len(found.Back) > 0 {
		err = exit.Unhealthy
	}
	return err
}

// clearScreen moves the cursor to the top and clears the terminal (ECMA-48).
const clearScreen = "\x1b[H\x1b[2J"

// watchStatus prints the status repeatedly. On a terminal, it redraws in place.
func (a commands) watchStatus(ctx context.Context, s *opsconn.Session, added status.Added, edits []string, interval time.Duration, f app.Format) (last error) {
	traffic := status.SampleTraffic(ctx, s, status.TrafficSample)
	checks := verify.Options{Watch: true, ZooKeeperData: new(verify.RecentInspection)}
	for ctx.Err() == nil {
		found := a.collectStatus(ctx, s, added, checks)
		found.Traffic = traffic()
		if ctx.Err() != nil { // discard the incomplete status
			break
		}
		if f == app.Table && app.IsTerminal(a.Console.Out) {
			fmt.Fprint(a.Console.Out, clearScreen)
		}
		a.BeginDocument(f.String())
		last = a.showStatus(ctx, s.Cluster, found, edits, f)
		if last != nil && !errors.As(last, new(exit.Code)) {
			return last
		}
		if f == app.Table {
			fmt.Fprintln(a.Console.Out)
		}
		traffic = status.SampleTraffic(ctx, s, interval)
		_ = timeout.Pause(ctx, interval)
	}
	return last
}
