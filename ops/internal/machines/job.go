package machines

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/jobs/popularity/request"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// jobVerb is a subcommand that acts on a job's service.
type jobVerb struct {
	name, short string
	// done is the word that is printed on success.
	done    string
	actions []machine.Action
	// kind restricts the command to one kind of job. If empty, it applies to all jobs.
	kind string
	// rebuild holds the flags of the subcommand of that name.
	rebuild rebuildFlags
}

// rebuild is the subcommand for a calculator whose state is lost or does not match its topic. The calculator
// refuses to count until it is rebuilt, because its totals would be wrong.
const rebuild = "rebuild"

// jobVerbs lists the job subcommands. A stopped job stays stopped when its machine reboots.
var jobVerbs = []jobVerb{
	{"start", "Start a job", "started", []machine.Action{machine.Enable, machine.Start}, "", rebuildFlags{}},
	{"stop", "Stop a job until it is started again or the stack is next applied", "stopped", []machine.Action{machine.Stop}, "", rebuildFlags{}},
	{"restart", "Restart a job", "restarted", []machine.Action{machine.Restart}, "", rebuildFlags{}},
	{rebuild, "Rebuild a calculator job's totals from the records retained in its topic", "rebuilding", []machine.Action{machine.Enable, machine.Restart}, config.Popularity, rebuildFlags{}},
}

func (a commands) jobCommand() *cobra.Command {
	c := &cobra.Command{Use: "job", Short: "Start, stop and restart jobs, and show their logs"}
	for _, v := range jobVerbs {
		c.AddCommand(a.jobVerbCommand(v))
	}
	return app.Subcommands(c, a.jobLogsCommand())
}

func (a commands) jobVerbCommand(v jobVerb) *cobra.Command {
	var consent app.Consent
	c := &cobra.Command{
		Use: v.name + " NAME", Short: v.short, Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			if err := v.rebuild.check(); err != nil {
				return exit.Usage(err)
			}
			if v.rebuild.keepTotals {
				v.done = "running with its totals"
			}
			return a.job(c.Context(), v, args[0], &consent)
		},
	}
	c.Flags().BoolVarP(&consent.Yes, "yes", "y", false, "skip the confirmation prompt")
	if v.name == rebuild {
		v.rebuild.register(c, &consent)
	}
	return c
}

func (a commands) jobLogsCommand() *cobra.Command {
	f := logFlags{format: app.Table}
	c := &cobra.Command{
		Use: "logs NAME", Short: "Show a job's logs", Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			f.service, f.linesSet = args[0], c.Flags().Changed("lines")
			return a.logs(c.Context(), f, nil)
		},
	}
	c.Flags().BoolVarP(&f.follow, "follow", "f", false, "stream new log lines")
	c.Flags().StringVar(&f.since, "since", "", "show only lines newer than this time or duration")
	c.Flags().IntVarP(&f.lines, "lines", "n", 0, "maximum number of recent lines to show")
	c.Flags().VarP(&f.format, "output", "o", "output format: table or json (one object per line)")
	return c
}

func (a commands) job(ctx context.Context, v jobVerb, name string, consent *app.Consent) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	j, err := s.Cluster.Job(name)
	if err != nil {
		return exit.Usage(err)
	}
	m, err := s.Cluster.Machine(j.Machine)
	if err != nil {
		return exit.Usage(err)
	}
	if v.kind != "" && j.Kind != v.kind {
		return exit.Usage(fmt.Errorf("job %s is of kind %s, but %s supports only jobs of kind %s", j.Name, j.Kind, v.name, v.kind))
	}
	if err := a.CheckNoRun(); err != nil {
		return err
	}
	if v.name == rebuild && v.rebuild.file() == request.Rebuild {
		if err := a.checkRebuildLoss(ctx, s, j, v.rebuild.from, consent); err != nil {
			return err
		}
	}
	if _, err := a.Confirm(consent, fmt.Sprintf("%s job %s (%s) on %s", v.name, j.Name, j.Unit, j.Machine)); err != nil {
		return err
	}
	logs, stack, err := a.RunLogs()
	if err != nil {
		return err
	}
	return a.LogRun(ctx, logs, stack, func(log *runlog.Log) error {
		log.AddSecrets(s.Cluster.Secrets()...)
		if err := a.changeJob(ctx, v, j, m, log); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "job %s on %s: %s\n", j.Name, j.Machine, v.done)
		return nil
	})
}

// changeJob applies a verb to a job's service while holding the machine's lock. It also awaits a rebuild's outcome.
func (a commands) changeJob(ctx context.Context, v jobVerb, j inventory.Job, m inventory.Machine, log *runlog.Log) error {
	pool := a.Network.Machines(opsconn.Interactive())
	plan := machine.Plan{Machine: m.Name}
	for _, action := range v.actions {
		plan.Steps = append(plan.Steps, machine.Step{Phase: machine.Switch, Action: action, Kind: "service", Target: j.Unit})
	}
	f := &fleet.Fleet{Pool: pool, Holder: runlog.Begin{}.WithCurrentProcess().Holder()}
	err := f.Locked(ctx, map[string]remote.Host{m.Name: m.Host}, func(ctx context.Context) error {
		if v.name == rebuild {
			if err := v.rebuild.send(ctx, pool.On(m.Host), j.Unit); err != nil {
				return err
			}
		}
		return f.RunSwitch(ctx, m.Host, plan, func(e machine.Event) {
			log.Write(runlog.Entry{Step: &runlog.Step{Machine: e.Machine, Step: e.Step, Seconds: runlog.Seconds(e.Took)}})
		})
	})
	if err == nil && v.name == rebuild {
		err = awaitRunning(ctx, pool.On(m.Host), j)
	}
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	return err
}
