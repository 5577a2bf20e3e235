package app

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

// NoteRunInProgress prints a note if a run is in progress.
func (a *App) NoteRunInProgress() {
	if run := a.RunInProgress(); run != "" {
		a.Console.Note(run + "; these results may change until it finishes")
	}
}

// LastUnfinished is like [UnfinishedCommand] for the selected stack, but returns "" if a teammate has changed the stack since.
func (a *App) LastUnfinished() string {
	logs, _, err := a.RunLogs()
	if err != nil || a.changedSince(logs) {
		return ""
	}
	return UnfinishedCommand(logs)
}

// changedSince reports whether a teammate changed the stack after the last local run. Repairs do not count as runs,
// because a repair uses the result to decide whether it may start.
func (a *App) changedSince(logs runlog.Dir) bool {
	p, err := a.Project()
	runs, _ := logs.Runs()
	i := slices.IndexFunc(runs, func(r runlog.Run) bool { return !strings.HasPrefix(r.Command, "repair") })
	if err != nil || i < 0 {
		return false
	}
	ended := runs[i].Started.Add(time.Duration(runs[i].Seconds * float64(time.Second)))
	return p.State(a.Stack).Changed().After(ended.Add(stateSaveMargin))
}

// stateSaveMargin is an upper bound on the time between a run's last log entry and its final state write.
const stateSaveMargin = 10 * time.Second

// UnfinishedCommand returns the command, "up" or "down", of the last run that changed the stack if that run did not
// finish, and "" otherwise. Runs that failed before changing anything are ignored.
func UnfinishedCommand(logs runlog.Dir) (command string) {
	runs, _ := logs.Runs()
	for _, r := range runs {
		command, _, _ := strings.Cut(r.Command, " ")
		if strings.HasPrefix(r.Command, "migrate rollback") {
			command = "up"
		}
		if command != "up" && command != "down" || r.Outcome != runlog.Done && r.Changed == (runlog.Changed{}) {
			continue
		}
		if slices.ContainsFunc(r.Errors, isUnverified) || !slices.Contains([]runlog.Outcome{runlog.Interrupted, runlog.CutOff, runlog.Failed}, r.Outcome) {
			return ""
		}
		return command
	}
	return ""
}

// reassignCommands lists the commands that only move replicas, including a former name in stored run logs.
var reassignCommands = []string{"topic reassign", "balance", "drain", "disk balance", "topic balance"}

// CheckNoRun returns an error if another run is changing the cluster, because that run would fail if its
// machines went away. Partition reassignments are ignored, because they do not need any machine and can take
// hours.
func (a *App) CheckNoRun() error {
	if run := a.RunInProgress(reassignCommands...); run != "" {
		return hint.Wrap(fmt.Errorf("no changes were made: %s", run), "try again after it finishes")
	}
	return nil
}

// LogEngineRun runs a Pulumi operation and logs it as a run. A failure to log is only a warning. The provider
// records the changes in the machines' journals.
func (a *App) LogEngineRun(ctx context.Context, s *drive.Stack, do func(*drive.Stack) error) error {
	a.Console.IgnoreBrokenPipe()
	return a.logRun(ctx, s.Project.Runs(s.Name), s.Name, func(log *runlog.Log) error {
		if log == nil {
			return do(s)
		}
		return do(s.With(func(o *drive.Options) { o.Log = log.Path() }))
	})
}

// LogRun calls do, logs it as a run, and records the command in the cluster's journals. The log passed to do is nil if it
// could not be created. An error returned after ctx is canceled is logged as an interruption.
func (a *App) LogRun(ctx context.Context, logs runlog.Dir, name string, do func(*runlog.Log) error) error {
	a.Console.IgnoreBrokenPipe()
	return a.logRun(ctx, logs, name, func(log *runlog.Log) error {
		defer a.Journal(ctx, a.CommandLine())()
		return do(log)
	})
}

// LogSession calls do, and logs it as a session: a shell, a remote command or a console client.
func (a *App) LogSession(ctx context.Context, do func(*runlog.Log) error) (err error) {
	if a.IsClient() {
		return do(nil)
	}
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	_ = a.logRun(ctx, logs.Sessions(), name, func(log *runlog.Log) error {
		err = do(log)
		if code, ok := errors.AsType[exit.Code](err); ok { // for a run, a bare exit code means that a check failed
			return fmt.Errorf("exit code %d", int(code))
		}
		return err
	})
	return err
}

// CommandLine returns the command as it is logged.
func (a *App) CommandLine() string { return "ops " + strings.Join(a.Args, " ") }

// logRun is like LogRun, but writes to no journal.
func (a *App) logRun(ctx context.Context, logs runlog.Dir, name string, do func(*runlog.Log) error) error {
	start := a.Console.Now()
	log, err := logs.Begin(runlog.Begin{
		Stack: name, Command: strings.Join(a.Args, " "), Version: Version(),
	}.WithCurrentProcess(), a.Console.Now)
	if err != nil {
		a.Console.Warn("the run log will be incomplete: " + err.Error())
	}
	a.run, a.log = log.ID(), log
	err = do(log)
	log.Write(runlog.Entry{End: endOf(err, ctx.Err() != nil, a.Console.Now().Sub(start))})
	if err := log.Close(); err != nil {
		a.Console.Warn(err.Error())
	}
	a.shareRuns(context.WithoutCancel(ctx), logs)
	return err
}

// Change prompts for confirmation of a manual change, applies it, and logs it as a run.
func (a *App) Change(ctx context.Context, k *Consent, what string, do func() error) error {
	if ok, err := a.Confirm(k, what); !ok {
		return err
	}
	return a.LogChange(ctx, what, do)
}

// LogChange applies a manual change and logs it as a run.
func (a *App) LogChange(ctx context.Context, what string, do func() error) error {
	return a.LogLocalChange(ctx, what, func() error {
		defer a.Journal(ctx, a.CommandLine())()
		return do()
	})
}

// LogLocalChange is like LogChange for a change on this host, which is not recorded in the machines' journals.
func (a *App) LogLocalChange(ctx context.Context, what string, do func() error) error {
	if a.IsClient() {
		a.Console.IgnoreBrokenPipe()
		return do()
	}
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	a.Console.IgnoreBrokenPipe()
	return a.logRun(ctx, logs, name, func(log *runlog.Log) error {
		log.Write(runlog.Entry{Resource: what, Work: &runlog.Work{Action: machine.Change}})
		err := do()
		if err == nil {
			log.Write(runlog.Entry{Resource: what, Work: &runlog.Work{Action: machine.Change, Ended: true}})
		}
		return err
	})
}

// LogDone logs a change that has already been made. Logging it beforehand would create the stack's directory,
// which would defeat the check for a stack that belongs to another host.
func (a *App) LogDone(ctx context.Context, what string) error {
	return a.LogLocalChange(ctx, what, func() error { return nil })
}

// Redact redacts a secret from the command line that is written to the run log.
func (a *App) Redact(secret string) {
	if secret == "" {
		return
	}
	a.Args = slices.Clone(a.Args)
	for i := range a.Args {
		a.Args[i] = strings.ReplaceAll(a.Args[i], secret, "(secret)")
	}
}

// Log returns the log of the current run, or nil.
func (a *App) Log() *runlog.Log { return a.log }

func endOf(err error, interrupted bool, took time.Duration) *runlog.End {
	end := &runlog.End{Outcome: runlog.Failed, Seconds: runlog.Seconds(took)}
	var code exit.Code
	var engine *drive.EngineError
	switch {
	case err == nil, errors.Is(err, ErrNothingChanged): // declining a prompt is not a failure
		end.Outcome = runlog.Done
	case interrupted, drive.IsInterrupted(err), errors.Is(err, ui.ErrInterrupted):
		end.Outcome = runlog.Interrupted
	case errors.As(err, &engine) && engine.Killed:
		end.Outcome = runlog.CutOff
	case errors.As(err, &code):
		end.Outcome = runlog.Unhealthy
	}
	var check CheckError
	switch {
	case errors.As(err, &check):
		end.Errors = check.Found
	case err == nil || err.Error() == "" || end.Outcome == runlog.Done:
	case errors.As(err, &engine) && !engine.Interrupted:
		end.Errors = engine.Messages
	default:
		end.Errors = []string{err.Error()}
	}
	return end
}

// RunInProgress describes the run that is currently changing the cluster, or returns "". Runs of the commands
// in except are ignored.
func (a *App) RunInProgress(except ...string) string {
	r, found := a.activeRun(except...)
	if !found {
		return ""
	}
	started := "started by " + r.Who + " at " + r.Started.Local().Format(time.TimeOnly)
	if r.Command == runlog.PulumiCommand { // the PID is the provider's, which the user must not kill
		return fmt.Sprintf("%s is still running (%s)", r.Command, started)
	}
	return fmt.Sprintf("`ops %s` is still running (%s, pid %d)", r.Command, started, r.PID)
}

// RunHint returns the next step while a run is in progress, or "".
func (a *App) RunHint() string {
	r, found := a.activeRun()
	if !found {
		return ""
	}
	return "follow its progress with `ops runs show " + r.ID + "`; if it is waiting for one of the problems below, fix that problem, " +
		"or stop the run with Ctrl-C in its terminal and repeat it later"
}

func (a *App) activeRun(except ...string) (_ runlog.Run, found bool) {
	logs, _, err := a.RunLogs()
	if err != nil {
		return runlog.Run{}, false
	}
	runs, err := logs.Runs()
	if err != nil {
		return runlog.Run{}, false // ops runs reports problems with the log
	}
	for _, r := range runs {
		ignored := slices.ContainsFunc(except, func(command string) bool { return strings.HasPrefix(r.Command+" ", command+" ") })
		if r.Outcome == runlog.Running && r.ID != a.run && !ignored {
			return r, true
		}
	}
	return runlog.Run{}, false
}

// RunLogs returns the directory of the run logs and the stack name used in them. With an inventory file, the
// logs are stored next to that file.
func (a *App) RunLogs() (runlog.Dir, string, error) {
	if a.Inventory == "" {
		p, err := a.Project()
		return p.Runs(a.Stack), a.Stack, err
	}
	c, err := ReadInventory(a.Inventory)
	if err != nil {
		return "", "", exit.Usage(err)
	}
	if err := drive.CheckName(c.Name); err != nil { // the name is used as a directory name
		return "", "", exit.Usage(fmt.Errorf("%s: %w", a.Inventory, err))
	}
	return runlog.In(filepath.Dir(a.Inventory), c.Name), c.Name, nil
}

// ErrUnverified is returned by a run that was interrupted after its last change but before verification.
var ErrUnverified = hint.Wrap(errors.New(unverified), "run `ops verify`")

// unverified starts the message of [ErrUnverified]. Run logs store it, so it must not change.
const unverified = "interrupted before the cluster was verified"

func isUnverified(message string) bool { return strings.HasPrefix(message, unverified) }

// CheckError is returned by a verification that found problems. The problems have been printed but not yet
// logged.
type CheckError struct {
	exit.Code
	Found []string
}

// Unwrap returns the exit code.
func (e CheckError) Unwrap() error { return e.Code }

// WithReceipt runs a change while producing numbered canary records, and reports whether any were lost. spare
// lists the brokers that are being drained.
func (a *App) WithReceipt(ctx context.Context, k *inventory.Kafka, admin *cluster.Admin, spare []int32, log *runlog.Log, report func(string), change func(*probe.Probe) error) error {
	w := &probe.Probe{Admin: admin, Disabled: k.NoReceipt, ExcludedBrokers: spare, Brokers: k.Brokers, Warn: func(text string) {
		log.Write(runlog.Entry{Warning: text})
		a.Console.Warn(text)
	}}
	err := change(w)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		log.Write(runlog.Entry{Receipt: r})
		report("receipt: " + r.String())
		a.shownReceipts = append(a.shownReceipts, r.String())
	}
	if err == nil {
		err = lost
	}
	return err
}

// AnnounceReceipt tells the user about the canary records that a change will produce.
func (a *App) AnnounceReceipt(k *inventory.Kafka) {
	if !k.NoReceipt && kafka.VersionOrDefault(k.Version).Features.Has(cluster.CanaryFeatures) {
		a.Console.Note(probe.Describe(len(k.Brokers)))
	}
}

// ShowReceipts prints the receipts that the provider wrote to the current run's log.
func (a *App) ShowReceipts(logs runlog.Dir) {
	run, _, err := logs.Find(a.run)
	if a.run == "" || err != nil {
		return // a missing log has already been reported
	}
	for _, r := range run.Receipts {
		if !slices.Contains(a.shownReceipts, r.String()) {
			a.Println("receipt: " + r.String())
		}
	}
}

// Println prints a line, expanding any ops commands in it.
func (a *App) Println(text string) { fmt.Fprintln(a.Console.Out, a.ExpandCommands(text)) }

// LogSteps returns a callback that writes each step to log.
func LogSteps(log *runlog.Log) func(machine.Event) {
	return func(e machine.Event) {
		log.Write(runlog.Entry{Step: &runlog.Step{Machine: e.Machine, Step: e.Step, Seconds: runlog.Seconds(e.Took)}})
	}
}
