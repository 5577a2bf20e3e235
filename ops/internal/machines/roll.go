package machines

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/containers"
	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/machines/rollcmd/record"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
	"weir/provision/workstation/runlog"
)

// rollFlags holds the flags of the roll command.
type rollFlags struct {
	rollcmd.Options
	underReplicated, dry, yes, outage bool
	unscanned                         []string
	format                            *app.Format
}

func (a commands) rollCommand() *cobra.Command {
	var f rollFlags
	instead := app.ComponentFlags{}
	c := &cobra.Command{
		Use:   "roll",
		Short: "Restart the brokers in turn, without losing acknowledged writes",
		Long: `Perform a rolling restart of the brokers. Before each restart, every partition must be fully
replicated and no reassignment may be in progress. After each restart, the broker must register,
respond to requests and rejoin every ISR. It then gets its leadership back, and the group
coordinators must respond. Brokers that are down are restarted first, and the active controller last.

Brokers restart one at a time. If the last ops up applied kafka.maxConcurrentRestarts, up to that
many restart together, provided that they are in the same rack, share no partition and host no voter.
kafka.minHealthySeconds, kafka.beforeRestart and kafka.afterRestart also apply.

If a broker does not recover, the rolling restart stops. To resume it, run the same command within
24 hours, on any workstation: servers that were already restarted are skipped, unless you pass
--no-resume. To review its steps, run ops runs show last.

With --controllers, dedicated controllers are also restarted, before the brokers. To restart only
controllers, pass their node ids to --only, or their machine names if those machines have no broker.

` + componentHelp() + `With --reboot, the machines are rebooted in the same order, using the health checks of every server
on each machine. Before the next reboot, the machine must be reachable over SSH, and all of its weir
services must be running and have rejoined the cluster. Machines that have rebooted since the
rolling reboot began are skipped. Only machines that run nothing but a broker reboot in batches.`,
		Example: `  ops roll --dry-run
  ops roll --reason "new kernel" --yes
  ops roll --only weir-2
  ops roll --only 3004,3005,3006   # dedicated controllers
  ops roll --if-required --yes     # only nodes that need a restart after a Java update or a certificate renewal
  ops roll --reboot --if-required  # only machines that need a reboot after updates`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if names := instead.Names(); len(names) > 0 {
				f.Component = names[0] // the flags are mutually exclusive
			}
			if f.outage && (!f.IfRequired || f.Reboot || f.Component != "" || f.dry || len(f.Only) > 0) {
				return exit.Usage(errors.New("--yes-outage requires --if-required, and excludes --reboot, --only, --dry-run and other components"))
			}
			return a.roll(c.Context(), f)
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.Only, "only", nil, "restart only this `broker` or dedicated controller, given as a machine name or node id")
	app.Selects(flags, "only")
	_ = c.RegisterFlagCompletionFunc("only", a.CompleteMachine)
	flags.BoolVar(&f.ZooKeeper, "zookeeper", false, "also restart the ZooKeeper ensemble, before the brokers (leader last)")
	flags.BoolVar(&f.Controllers, "controllers", false, "also restart dedicated controllers, before the brokers (leader last)")
	var exclusive []string
	for _, one := range components.Restartable() {
		instead.Add(flags, one.Name, one.Restart.Usage)
		exclusive = append(exclusive, one.Name)
	}
	flags.BoolVar(&f.Reboot, "reboot", false, "reboot the machines instead of restarting services")
	flags.BoolVar(&f.IfRequired, "if-required", false, "only servers whose JVM an update has replaced, and brokers and controllers that must load a renewed certificate or trust store; with --reboot, only machines that are not running their newest installed kernel, or for which /run/reboot-required or needs-restarting requests a reboot")
	for _, other := range []string{"zookeeper", "controllers"} {
		c.MarkFlagsMutuallyExclusive(slices.Concat(exclusive, []string{"reboot", other})...)
	}
	flags.StringVar(&f.Reason, "reason", "", "reason for the restart, recorded in the run log")
	flags.BoolVar(&f.StartOver, "no-resume", false, "start over instead of resuming an unfinished rolling restart")
	flags.BoolVar(&f.underReplicated, "allow-under-replicated", false, "do not wait for under-replicated partitions that this restart does not put at risk, nor for the connections of a broker that is cut off")
	flags.StringSliceVar(&f.unscanned, "allow-unscanned", nil, consent.UnscannedUsage)
	flags.DurationVar(&f.Timeout, "timeout", 0, "how long a health check waits without progress (default 4m), and how long a machine may take to boot (default 10m)")
	flags.BoolVar(&f.dry, "dry-run", false, "print the restart order and health checks without restarting anything")
	flags.BoolVarP(&f.yes, "yes", "y", false, "skip the confirmation prompt")
	flags.BoolVar(&f.outage, "yes-outage", false, "with --if-required, if expired certificates have left the quorum without a leader, restart those nodes concurrently")
	f.format = app.OutputFlag(c)
	return c
}

// componentHelp returns a paragraph of help for each component's flag.
func componentHelp() (text string) {
	for _, c := range components.Restartable() {
		text += c.Restart.Help + "\n\n"
	}
	return text
}

// resumeCommand returns the command that resumes this rolling restart, with the same servers and gates. It omits
// --no-resume, which would start over.
func (f rollFlags) resumeCommand() string {
	command := "ops roll"
	for _, flag := range []struct {
		set  bool
		text string
	}{
		{f.Component != "", f.Component},
		{f.ZooKeeper, "zookeeper"},
		{f.Controllers, "controllers"},
		{f.Reboot, "reboot"},
		{f.IfRequired, "if-required"},
		{len(f.Only) > 0, "only " + remote.Quote(strings.Join(f.Only, ","))},
		{f.underReplicated, "allow-under-replicated"},
		{len(f.unscanned) > 0, "allow-unscanned " + remote.Quote(strings.Join(f.unscanned, ","))},
		{f.Timeout != 0, "timeout " + f.Timeout.String()},
	} {
		if flag.set {
			command += " --" + flag.text
		}
	}
	return command
}

func (a commands) roll(ctx context.Context, f rollFlags) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	f.Stack, f.Dir = name, filepath.Dir(a.Inventory)
	if p, err := a.Project(); err == nil && a.Inventory == "" {
		f.Dir = p.Root
	}
	var warned sync.Map // gates are polled repeatedly
	var log *runlog.Log // set once the run has started
	var brokers *rollcmd.Brokers
	if f.Component == "" && !(f.Reboot && s.Cluster.Kafka == nil) {
		if s.Cluster.Kafka == nil {
			return exit.Usage(opsconn.ErrNoKafka)
		}
		brokers, err = rollcmd.NewBrokers(s, f.underReplicated, func(machine string, found health.Findings) {
			text := machine + ": " + found.Err().Error()
			if _, again := warned.LoadOrStore(text, true); !again {
				log.Write(runlog.Entry{Warning: text})
				a.Console.Warn(text)
			}
		})
		if err != nil {
			return err
		}
		defer brokers.Close()
		brokers.Inspection.Unscanned = f.unscanned
	}
	earlier := rollcmd.History{UpdatedSince: func(since time.Time) bool { return a.UpdatedSince(ctx, since) }}
	rolls := a.Rolls(s)
	var reading sync.WaitGroup
	reading.Go(func() { earlier.Record = rolls.Read(ctx) })
	unfinished := a.Unfinished(ctx, s)
	reading.Wait()
	// The plan shows which rolling restart is resumed.
	unfinished.Unfinished = slices.DeleteFunc(unfinished.Unfinished, func(u procedure.Unfinished) bool { return u.Kind == procedure.RollingRestart })
	a.NoteUnfinished(unfinished)
	if f.IfRequired && !f.Reboot && brokers != nil && !f.dry && len(f.Only) == 0 {
		if plan, needed := rollcmd.PlanOutage(ctx, s, brokers); needed {
			if err := cmp.Or(unfinished.Check(procedure.RollingRestart), a.CheckNoRun(), confirmOutage(plan, f)); err != nil {
				return err
			}
			return a.LogRun(ctx, logs, name, func(l *runlog.Log) error {
				log = l
				log.AddSecrets(s.Cluster.Secrets()...)
				return a.runRoll(ctx, s, plan, f, nil, log, inForeground)
			})
		}
	}
	plan, err := rollcmd.Prepare(ctx, s, brokers, f.Options, earlier, a.Console.Now())
	var rejected rollcmd.Rejected
	if errors.As(err, &rejected) {
		return exit.Usage(err)
	}
	if err != nil {
		return a.withRun(err)
	}
	plan.Consult(unfinished)
	if plan.Restarts() > 0 && brokers != nil {
		a.AnnounceReceipt(s.Cluster.Kafka)
	}
	if f.dry {
		plan.WarnOfDamage(ctx, s)
		return a.showRoll(plan, *f.format)
	}
	if f.IfRequired && !f.Reboot && plan.Restarts() == 0 && plan.Resumes == "" && plan.Blocker() == "" { // a scheduled run leaves no trace
		if len(plan.Warnings) > 0 {
			return hint.Wrap(errors.New("nothing was restarted: "+strings.Join(plan.Warnings, "; ")), "for details, run `ops verify`")
		}
		_, err := fmt.Fprintf(a.Console.Out, "cluster %s: no restart is required\n", plan.Cluster)
		return err
	}
	if err := cmp.Or(a.CheckNoRun(), a.checkNoneReturned(ctx)); err != nil {
		return err
	}
	if err := a.confirmRoll(plan, f.yes); err != nil {
		return err
	}
	return a.LogRun(ctx, logs, name, func(l *runlog.Log) error {
		log = l
		log.AddSecrets(s.Cluster.Secrets()...)
		if brokers == nil {
			return a.runRoll(ctx, s, plan, f, nil, log, inForeground)
		}
		var recording sync.WaitGroup // the canary's final read does not wait for the record
		defer recording.Wait()
		return a.WithReceipt(ctx, s.Cluster.Kafka, brokers.Admin, nil, log, a.Println, func(w *probe.Probe) error {
			return a.runRoll(ctx, s, plan, f, w, log, recording.Go)
		})
	})
}

// confirmOutage does not accept --yes, because a scheduled run must not stop brokers that still serve their clients.
func confirmOutage(plan rollcmd.Plan, f rollFlags) error {
	if f.outage {
		return nil
	}
	return hint.Wrap(fmt.Errorf("nothing was restarted: the quorum has no leader, because the certificates that the nodes on %s loaded at startup have expired", phrase.List(plan.Machines())),
		"to restart these nodes concurrently, which interrupts all clients, run `ops roll --if-required --yes-outage` (docs/clients.md#after-a-missed-deadline)")
}

// checkNoneReturned returns an error if a removed machine is running again. Its server would take over the node ID of its
// replacement as soon as that one stops.
func (a commands) checkNoneReturned(ctx context.Context) error {
	if p, err := a.Project(); err == nil { // an inventory does not list the removed machines
		if back := a.ReturnedMachines(ctx, p.State(a.Stack).Lost()); len(back) > 0 {
			return errors.New("nothing was restarted: " + strings.Join(back, "; "))
		}
	}
	return nil
}

// withRun annotates err with any other run that is currently changing the cluster, because that run may be the
// cause.
func (a commands) withRun(err error) error {
	if run := a.RunInProgress(); run != "" {
		return fmt.Errorf("%w; %s", err, run)
	}
	return err
}

func (a commands) showRoll(plan rollcmd.Plan, f app.Format) error {
	return a.Show(f, plan, func(w io.Writer, style table.Style) error { return rollcmd.Write(w, plan, style) })
}

// confirmRoll prints the plan and prompts for confirmation. It returns an error if the rolling restart cannot
// start.
func (a commands) confirmRoll(plan rollcmd.Plan, yes bool) error {
	var text strings.Builder
	if err := rollcmd.Write(&text, plan, a.Console.ErrStyle); err != nil {
		return err
	}
	if _, err := io.WriteString(a.Console.Err, a.ExpandCommands(text.String())); err != nil {
		return err
	}
	if why := plan.Blocker(); why != "" {
		return a.withRun(errors.New("nothing was restarted: " + why))
	}
	if plan.Restarts() == 0 {
		return nil
	}
	action, noun := "restart", "server"
	if plan.Reboots() {
		action, noun = "reboot", "machine"
	}
	_, err := a.Confirm(&app.Consent{Yes: yes}, fmt.Sprintf("%s %s in cluster %s, %s",
		action, phrase.Count(plan.Restarts(), noun), plan.Cluster, plan.Pace()))
	return err
}

func inForeground(do func()) { do() }

// runRoll executes a plan. finish receives the function that records its completion, and must call it.
func (a commands) runRoll(
	ctx context.Context, s *opsconn.Session, plan rollcmd.Plan, f rollFlags, w fleet.Canary, log *runlog.Log,
	finish func(func()),
) error {
	machines := newFleet(a.App)
	progress := a.Console.NewProgress()
	defer progress.StartHeartbeat("checking the servers")()
	done := phrase.Count(plan.Restarts(), "server") + " restarted"
	if plan.Reboots() {
		done = phrase.Count(plan.Restarts(), "machine") + " rebooted"
	}
	var begun []record.Roll
	save := func(write func(context.Context, []record.Roll) error) {
		if err := write(ctx, begun); err != nil { // this workstation can still rely on its run log
			log.Write(runlog.Entry{Warning: err.Error()})
			a.Console.Warn(err.Error())
		}
	}
	observers := observe(a.App, progress, w, log)
	crashed, warn := map[string]bool{}, observers.Crashed
	observers.Crashed = func(machine, text string) {
		crashed[machine] = true
		warn(machine, text)
	}
	observers.Locked = func() { save(a.Rolls(s).Begin) }
	observers.Started = func(r runlog.Roll) {
		r.Resume = f.resumeCommand()
		log.Write(runlog.Entry{Roll: &r})
		begun = append(begun, record.Roll{Roll: r, Run: log.ID()})
	}
	f.StartContainer = containers.StartStopped
	err := rollcmd.Run(ctx, machines, s, plan, f.Options, observers)
	if err == nil && len(begun) > 0 {
		rolls := a.Rolls(s)
		finish(func() { save(rolls.Finish) })
	}
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	if ctx.Err() != nil {
		return hint.Wrap(errors.New("the rolling restart was interrupted"), "to resume, rerun `%s`", f.resumeCommand())
	}
	if errors.Is(err, safety.ErrUnsafe) {
		return hint.Wrap(err, "then rerun `%s`", f.resumeCommand())
	}
	if err != nil {
		return hint.Wrap(err, "find the cause with `ops doctor` and fix it, then rerun `%s` to resume", f.resumeCommand())
	}
	outcome := plan.Outcome()
	if len(crashed) > 0 {
		outcome += ", but a server crashed during the run on " + phrase.List(slices.Sorted(maps.Keys(crashed)))
	}
	fmt.Fprintf(a.Console.Out, "cluster %s: %s in %s; %s\n",
		plan.Cluster, done, table.Seconds(progress.Elapsed().Seconds()), outcome)
	return nil
}

// observe returns observers that print and log the steps of a rolling restart.
func observe(a *app.App, progress *ui.Progress, w fleet.Canary, log *runlog.Log) rollcmd.Observers {
	gates, logStep := runlog.Gates(log.Write), app.LogSteps(log)
	showWith := func(show func(who, what string)) func(machine, text string) {
		return func(machine, text string) { show(cmp.Or(machine, "cluster"), table.Clean(text)) }
	}
	display := rollout.Display(showWith(progress.RecordActivity), showWith(progress.Step))
	return rollcmd.Observers{
		Canary: w,
		Crashed: func(machine, text string) {
			log.Write(runlog.Entry{Warning: machine + ": " + text})
			a.Console.Warn(machine + ": " + text)
		},
		Step: func(e machine.Event) {
			logStep(e)
			progress.Step(e.Machine, e.Step.String())
		},
		Gate: func(e rollout.Event) {
			gates(e)
			display(e)
		},
	}
}
