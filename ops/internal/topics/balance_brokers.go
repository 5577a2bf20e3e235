package topics

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/topics/movetable"
	"weir/ops/internal/topics/traffic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// balanceRequest holds the arguments of ops balance.
type balanceRequest struct {
	topics []string
	sample time.Duration
	// saved is the plan to run, or nil.
	saved   *reassign.Document
	consent *app.Consent
	format  app.Format
}

func (a commands) balanceCommand() *cobra.Command {
	var f moveFlags
	var r balanceRequest
	var planFile string
	c := &cobra.Command{
		Use:   "balance [TOPIC...]",
		Short: "Rebalance partitions across the brokers",
		Long: `Sample the traffic, and plan a reassignment that evens out traffic and disk usage across the brokers
while copying as little data as possible. Show each broker's load before and after, prompt for
confirmation, change the leaders, and move the replicas in throttled batches. On a nearly idle
cluster, or with --sample 0, the leaders are balanced by count, after the replicas have moved.

The plan never reduces a partition's replica count or puts more of its replicas in one rack. If no
topics are given, all topics may move, including internal ones.

The plan that you confirm is the one that runs. To approve it in advance, save the JSON output of a
dry run, and pass it to --plan. Nothing is moved if the assignment has changed since.

When brokers are added, ops up offers to rebalance; kafka.balance in the stack file controls this.
To balance the log directories within each broker, use ops disk balance.

If the command is interrupted, completed moves are kept. To resume, run the same command again.`,
		Example: `  ops balance --dry-run
  ops balance --sample 2m --throttle 100
  ops balance --dry-run -o json >plan.json
  ops balance --plan plan.json --yes`,
		ValidArgsFunction: a.completeTopics,
		Args:              app.AtLeast(0),
	}
	r.consent = app.ConsentFlags(c)
	format := app.OutputFlag(c)
	f.add(c, reassign.QuietThrottle, "maximum replication rate per broker", "number of partitions to move at a time")
	c.Flags().DurationVar(&r.sample, "sample", reassign.DefaultSampleDuration, "how long to measure the traffic (0 to ignore traffic)")
	c.Flags().StringVar(&planFile, "plan", "", "run the plan in this `file`, which is the JSON output of a dry run")
	app.Selects(c.Flags(), "plan")
	c.MarkFlagsMutuallyExclusive("plan", "sample")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		r.topics, r.format = args, *format
		switch {
		case r.sample != 0 && r.sample < time.Second:
			return exit.Usage(errors.New("--sample must be 0 or at least 1s"))
		case planFile != "" && len(args) > 0:
			return exit.Usage(errors.New("--plan does not accept topic arguments"))
		case planFile != "":
			if r.saved, err = readPlan(planFile); err != nil {
				return exit.Usage(fmt.Errorf("cannot use the plan in %s: %w", planFile, err))
			}
		}
		return a.withReassignment(c.Context(), f, *format, func(run moveRun) error {
			return a.balanceBrokers(c.Context(), run, r)
		})
	}
	return c
}

func readPlan(path string) (*reassign.Document, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var d reassign.Document
	if err := json.Unmarshal(text, &d); err != nil {
		return nil, err
	}
	return &d, d.Validate()
}

func (a commands) balanceBrokers(ctx context.Context, run moveRun, r balanceRequest) error {
	end, err := a.begin(ctx, &run, r.consent)
	if err != nil {
		return err
	}
	defer end() // the record has already been written, so a close error is harmless
	var d reassign.Document
	if r.saved != nil {
		d, err = remainderOfPlan(ctx, run, *r.saved)
	} else {
		d, err = a.planRebalance(ctx, run, reassign.RebalanceOptions{Topics: r.topics}, r.sample)
	}
	if err != nil {
		return err
	}
	if len(d.Moves) == 0 {
		return errors.Join(a.showBalanced(run, d, r), r.finish(run))
	}
	if err := a.Show(r.format, d, func(w io.Writer, style table.Style) error {
		return movetable.WriteRebalance(w, d, d.Summary(run.Rate), style)
	}); err != nil {
		return err
	}
	a.showWarnings(d)
	a.AnnounceReceipt(run.Session.Cluster.Kafka)
	if ok, err := a.Confirm(r.consent, "move "+phrase.Count(len(d.Moves), "partition")); !ok {
		return err
	}
	if !r.consent.Yes { // the prompt may have waited for hours
		if d, err = remainderOfPlan(ctx, run, d); err != nil {
			return err
		}
	}
	if err := a.move(ctx, run, d, nil); err != nil {
		return err
	}
	return r.finish(run)
}

// finish records that a balance of all topics has replaced the unfinished rebalance of an update.
func (r balanceRequest) finish(run moveRun) error {
	if r.consent.DryRun || len(r.topics) > 0 {
		return nil
	}
	return run.Log.SetJoining(nil)
}

// planRebalance plans the moves that balance the brokers, by traffic too if sample is not zero.
func (a commands) planRebalance(ctx context.Context, run moveRun, w reassign.RebalanceOptions, sample time.Duration) (d reassign.Document, err error) {
	run.SampleDuration, run.Sampler = sample, func(ctx context.Context, c reassign.Conn, duration time.Duration) (reassign.Sample, error) {
		defer a.Console.NewProgress().StartHeartbeat("sampling the traffic for " + duration.String())()
		return traffic.Measure(ctx, c, duration)
	}
	view, err := run.SampledView(ctx, &w)
	if err != nil {
		return d, err
	}
	if d, err = run.PlanRebalance(ctx, view, w); err != nil {
		return d, asUsageError(err)
	}
	d.Basis = reassign.BasisOf(view)
	return d, nil
}

// showBalanced reports a plan without moves.
func (a commands) showBalanced(run moveRun, d reassign.Document, r balanceRequest) error {
	switch {
	case r.saved != nil:
		run.OnResult("nothing to move: the plan is complete")
	case d.ByTraffic():
		if r.format == app.Table {
			if err := a.PrintText(func(w io.Writer, style table.Style) error { return movetable.WriteTraffic(w, d, style) }); err != nil {
				return err
			}
		}
		run.OnResult("nothing to move: no move would significantly even out traffic or disk usage")
	default:
		run.OnResult("nothing to move: disk usage is already balanced across the brokers")
	}
	a.showWarnings(d)
	return a.showStructured(r.format, d)
}

// remainderOfPlan returns the moves of an approved plan that have yet to run, if the plan still applies.
func remainderOfPlan(ctx context.Context, run moveRun, d reassign.Document) (reassign.Document, error) {
	view, err := run.Session.FullView(ctx)
	if err != nil {
		return d, err
	}
	sizes, _ := run.Session.Sizes(ctx, view.Brokers) // the check fails if the sizes of a target are missing
	reassign.MarkCordoned(view, sizes)
	if d, err = d.Remaining(view, sizes); err != nil {
		return d, hint.Wrap(fmt.Errorf("the plan no longer applies: %w", err), "nothing was moved; to make a new plan, run `ops balance --dry-run`")
	}
	return d, nil
}
