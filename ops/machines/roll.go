package machines

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/machines/roll"
	"weir/ops/ui"
	"weir/ops/ui/table"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/machine"
	"weir/provision/receipt/probe"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// rollFlags holds the flags of the roll command.
type rollFlags struct {
	roll.Options
	underReplicated, dry, yes bool
	format                    *app.Format
}

func (a commands) rollCommand() *cobra.Command {
	var f rollFlags
	c := &cobra.Command{
		Use:   "roll",
		Short: "Restart the brokers one after the other, without a message lost or refused",
		Long: `roll restarts the brokers one at a time. Before each restart, all partitions must have all
replicas in sync, and none may be moving. After it, the broker must be registered, answer,
and be in sync everywhere. Brokers that are down go first, the controller last. At the end,
partitions are given back to their preferred leaders.

A broker that does not come back stops the roll before the next one. To continue, run the
same command: servers that were restarted since the roll began are left alone (for 24 hours;
--anew restarts all). ops runs show last prints what it did.

Dedicated controllers are restarted with --controllers, before the brokers, or alone:
--only takes their ids, and their machines where these have no broker.

With --hdfs, the servers of HDFS are restarted instead: each DataNode once all others are live
and no block depends on it alone, the NameNode last. With --spark, those of Spark: the master,
then each worker once all others are registered and every job has executors.

With --reboot, whole machines reboot, in the same order and with the gates of all servers on them.
The next machine waits until this one answers by SSH, all services of weir run there, and the
cluster has them back. A machine that rebooted since the roll began does not reboot again.`,
		Example: `  ops roll --dry-run
  ops roll --reason "new kernel" --yes
  ops roll --only weir-2
  ops roll --only 3004,3005,3006   # dedicated controllers
  ops roll --reboot --if-required  # machines whose updates need it`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if f.IfRequired && !f.Reboot {
				return exit.Usage(errors.New("--if-required is for --reboot"))
			}
			return a.roll(c.Context(), f)
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.Only, "only", nil, "only this `broker`, or dedicated controller: its machine or its id")
	app.Selects(flags, "only")
	_ = c.RegisterFlagCompletionFunc("only", a.CompleteMachine)
	flags.BoolVar(&f.ZooKeeper, "zookeeper", false, "restart ZooKeeper's members too, before the brokers, the leader last")
	flags.BoolVar(&f.Controllers, "controllers", false, "also restart dedicated controllers, before the brokers, the leader last")
	flags.BoolVar(&f.HDFS, "hdfs", false, "restart the servers of HDFS instead: the DataNodes, then the NameNode")
	flags.BoolVar(&f.Spark, "spark", false, "restart the servers of Spark instead: the master, then the workers")
	flags.BoolVar(&f.Reboot, "reboot", false, "reboot the machines instead, with all of their servers")
	flags.BoolVar(&f.IfRequired, "if-required", false, "with --reboot: only machines that are not running their newest installed kernel, or for which /run/reboot-required or needs-restarting requests a reboot")
	for _, other := range []string{"zookeeper", "controllers"} {
		c.MarkFlagsMutuallyExclusive("hdfs", "spark", "reboot", other)
	}
	flags.StringVar(&f.Reason, "reason", "", "why, for the log of runs")
	flags.BoolVar(&f.Anew, "anew", false, "restart all, also what an unfinished roll has restarted")
	flags.BoolVar(&f.underReplicated, "allow-under-replicated", false, "do not wait for under-replicated partitions that this restart does not endanger")
	flags.DurationVar(&f.Timeout, "patience", rollout.DefaultTimeout, "how long to wait for each gate, and for a machine to boot")
	flags.BoolVar(&f.dry, "dry-run", false, "print the order and the gates, and restart nothing")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	f.format = app.OutputFlag(c)
	return c
}

func (a commands) roll(ctx context.Context, f rollFlags) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // best-effort cleanup
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	earlier, err := logs.Runs()
	if err != nil {
		return err
	}
	var log *runlog.Log // set once the run has started
	var brokers *roll.Brokers
	if !f.HDFS && !f.Spark && !(f.Reboot && s.Cluster.Kafka == nil) {
		if s.Cluster.Kafka == nil {
			return exit.Usage(connect.ErrNoKafka)
		}
		brokers, err = roll.NewBrokers(s, f.underReplicated, func(machine string, found health.Findings) {
			text := machine + ": " + found.Err().Error()
			log.Write(runlog.Entry{Warning: text})
			a.Console.Warn(text)
		})
		if err != nil {
			return err
		}
		defer brokers.Close() //nolint:errcheck // best-effort cleanup
	}
	plan, err := roll.Prepare(ctx, s, brokers, f.Options, earlier, a.Console.Now())
	var rejected roll.Rejected
	if errors.As(err, &rejected) {
		return exit.Usage(err)
	}
	if err != nil {
		return a.withRun(err)
	}
	if plan.Restarts() > 0 && brokers != nil {
		a.AnnounceReceipt(s.Cluster.Kafka)
	}
	if f.dry {
		return a.showRoll(plan, *f.format)
	}
	if err := a.CheckNoRun(); err != nil {
		return err
	}
	if err := a.confirmRoll(plan, f.yes); err != nil {
		return err
	}
	return a.LogRun(ctx, logs, name, func(l *runlog.Log) error {
		log = l
		log.Hide(s.Cluster.Secrets()...)
		if brokers == nil {
			return a.runRoll(ctx, s, plan, f.Options, nil, log)
		}
		return a.WithReceipt(ctx, s.Cluster.Kafka, brokers.Admin, nil, log, a.Println, func(w *probe.Probe) error {
			return a.runRoll(ctx, s, plan, f.Options, w, log)
		})
	})
}

// withRun annotates err with any other run that is currently changing the cluster, because that run may be the
// cause.
func (a commands) withRun(err error) error {
	if run := a.RunInProgress(); run != "" {
		return fmt.Errorf("%w; %s", err, run)
	}
	return err
}

func (a commands) showRoll(plan roll.Plan, f app.Format) error {
	return a.Show(f, plan, func(w io.Writer, style table.Style) error { return roll.Write(w, plan, style) })
}

// confirmRoll prints the plan and prompts for confirmation. It returns an error if the rolling restart cannot
// start.
func (a commands) confirmRoll(plan roll.Plan, yes bool) error {
	if err := roll.Write(a.Console.Err, plan, a.Console.ErrStyle); err != nil {
		return err
	}
	if why := plan.Hindrance(); why != "" {
		return a.withRun(errors.New("nothing was restarted: " + why))
	}
	if plan.Restarts() == 0 {
		return nil
	}
	action, noun := "restart", "server"
	if plan.Reboots() {
		action, noun = "reboot", "machine"
	}
	_, err := a.Confirm(&app.Consent{Yes: yes}, fmt.Sprintf("%s %s of cluster %s, one after the other",
		action, table.Count(plan.Restarts(), noun), plan.Cluster))
	return err
}

func (a commands) runRoll(ctx context.Context, s *connect.Session, plan roll.Plan, o roll.Options, w fleet.Witness, log *runlog.Log) error {
	// Use a separate pool, because the session's short timeouts are meant for interactive queries.
	pool := remote.NewPool()
	defer pool.Close() //nolint:errcheck // best-effort cleanup
	progress := a.Console.NewProgress()
	defer progress.Beat("checking the servers")()
	resumeCmd, done := "ops roll", table.Count(plan.Restarts(), "server")+" restarted"
	if plan.Reboots() {
		resumeCmd, done = "ops roll --reboot", table.Count(plan.Restarts(), "machine")+" rebooted"
	}
	err := roll.Run(ctx, &fleet.Fleet{Pool: pool, Holder: runlog.Begin{}.WithCurrentProcess().Holder()}, s, plan, o, observe(progress, w, log))
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	if ctx.Err() != nil {
		return fmt.Errorf("the roll was interrupted; %s continues from there", resumeCmd)
	}
	if err != nil {
		return fmt.Errorf("%w; once that is fixed, %s continues from there", err, resumeCmd)
	}
	fmt.Fprintf(a.Console.Out, "cluster %s: %s in %s; %s\n",
		plan.Cluster, done, table.Seconds(progress.Elapsed().Seconds()), plan.Outcome())
	return nil
}

// observe returns observers that print and log the steps of a rolling restart.
func observe(progress *ui.Progress, w fleet.Witness, log *runlog.Log) roll.Observers {
	gates, logStep := runlog.Gates(log.Write), app.LogSteps(log)
	return roll.Observers{
		Witness: w,
		Began:   func(r runlog.Roll) { log.Write(runlog.Entry{Roll: &r}) },
		Step: func(e machine.Event) {
			logStep(e)
			progress.Step(e.Machine, e.Step.String())
		},
		Gate: func(e rollout.Event) {
			gates(e)
			if e.Phase == rollout.Started {
				progress.Doing(cmp.Or(e.Machine, "cluster"), e.Step.Doing())
			}
			if e.Phase == rollout.Waiting {
				progress.Doing(cmp.Or(e.Machine, "cluster"), table.Clean(fmt.Sprintf("%s: %s", e.Step, e.Reason())))
			}
			if e.Phase == rollout.Finished && e.Step != rollout.Switch && e.Took > time.Second {
				progress.Step(cmp.Or(e.Machine, "cluster"), fmt.Sprintf("%s [%s]", e.Step, table.Seconds(e.Took.Seconds())))
			}
		},
	}
}
