package machines

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/infra/stack"
	"weir/jobs/popularity/request"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/message/hint"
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
}

// rebuild is the subcommand for a calculator whose state is lost or does not match its topic. The calculator
// refuses to count until it is rebuilt, because its totals would be wrong.
const rebuild = "rebuild"

// jobVerbs lists the job subcommands. A stopped job stays stopped when its machine reboots.
var jobVerbs = []jobVerb{
	{"start", "Start a job", "started", []machine.Action{machine.Enable, machine.Start}, ""},
	{"stop", "Stop a job until it is started again or the stack is next applied", "stopped", []machine.Action{machine.Stop}, ""},
	{"restart", "Restart a job", "restarted", []machine.Action{machine.Restart}, ""},
	{rebuild, "Rebuild a calculator job's totals from the records retained in its topic", "rebuilding", []machine.Action{machine.Restart}, stack.Popularity},
}

func (a commands) jobCommand() *cobra.Command {
	c := &cobra.Command{Use: "job", Short: "Start, stop and restart jobs, and show their logs"}
	for _, v := range jobVerbs {
		c.AddCommand(a.jobVerbCommand(v))
	}
	return app.Subcommands(c, a.jobLogsCommand())
}

func (a commands) jobVerbCommand(v jobVerb) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: v.name + " NAME", Short: v.short, Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error { return a.job(c.Context(), v, args[0], yes) },
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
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

func (a commands) job(ctx context.Context, v jobVerb, name string, yes bool) error {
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
	if _, err := a.Confirm(&app.Consent{Yes: yes}, fmt.Sprintf("%s job %s (%s) on %s", v.name, j.Name, j.Unit, j.Machine)); err != nil {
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

// changeJob applies a verb to a job's service while holding the machine's lock.
func (a commands) changeJob(ctx context.Context, v jobVerb, j inventory.Job, m inventory.Machine, log *runlog.Log) error {
	pool := opsconn.NewPool(nil)
	defer pool.Close()
	plan := machine.Plan{Machine: m.Name}
	for _, action := range v.actions {
		plan.Steps = append(plan.Steps, machine.Step{Phase: machine.Switch, Action: action, Kind: "service", Target: j.Unit})
	}
	f := &fleet.Fleet{Pool: pool, Holder: runlog.Begin{}.WithCurrentProcess().Holder()}
	err := f.Locked(ctx, map[string]remote.Host{m.Name: m.Host}, func() error {
		if v.name == rebuild {
			if err := requestRebuild(ctx, pool.On(m.Host), j.Unit); err != nil {
				return err
			}
		}
		return f.RunSwitch(ctx, m.Host, plan, func(e machine.Event) {
			log.Write(runlog.Entry{Step: &runlog.Step{Machine: e.Machine, Step: e.Step, Seconds: runlog.Seconds(e.Took)}})
		})
	})
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	return err
}

// requestRebuild creates a marker file in the calculator's working directory.
func requestRebuild(ctx context.Context, m remote.Runner, unit string) error {
	const tooOld = 9 // exit code
	text := `unit=` + remote.Quote(unit) + `
dir=$(systemctl show --property=WorkingDirectory --value -- "$unit")
[ -d "$dir" ] || { echo "the working directory of the job does not exist" >&2; exit 1; }
program=$(systemctl show --property=ExecStart --value -- "$unit" | sed -n 's/^{ path=\([^ ]*\) .*/\1/p')
grep -qaF ` + request.Rebuild + ` "$program" || { echo "the installed job binary is too old to support rebuilds" >&2; exit ` + fmt.Sprint(tooOld) + `; }
: >"$dir/` + request.Rebuild + `"
`
	_, err := m.Run(ctx, remote.Script{Step: "request a rebuild", Text: text, Root: true})
	if failed := new(remote.CommandError); errors.As(err, &failed) && failed.ExitCode == tooOld {
		return hint.Wrap(err, "run `ops up` first")
	}
	return err
}
