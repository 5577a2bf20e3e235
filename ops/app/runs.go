package app

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/ops/drive"
	"weir/ops/exit"
	"weir/ops/ui"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/receipt/probe"
	"weir/provision/runlog"
)

// NoteLastUp says that an up is running, or that the last one did not finish.
func (a *App) NoteLastUp() {
	if run := a.RunInProgress(); run != "" {
		a.Console.Note(run + ": what is found here can change until it has ended")
		return
	}
	if logs, _, err := a.RunLogs(); err == nil && Unfinished(logs) == "up" && !a.changedSince(logs) {
		a.Console.Note("the last up did not finish; ops up resumes it")
	}
}

// changedSince reports whether the stack was changed after this computer's last run, by a colleague.
func (a *App) changedSince(logs runlog.Dir) bool {
	p, err := a.Project()
	runs, _ := logs.Runs()
	if err != nil || a.Inventory != "" || len(runs) == 0 {
		return false
	}
	ended := runs[0].Started.Add(time.Duration(runs[0].Seconds * float64(time.Second)))
	return p.State(a.Stack).Changed().After(ended.Add(stateSaveMargin))
}

// ownWrite is longer than a run takes to save its state after the last entry of its log.
const stateSaveMargin = 10 * time.Second

// Unfinished returns the command, up or down, of the last run that changed the stack, if it did not finish. A run that
// failed before its first change does not count.
func Unfinished(logs runlog.Dir) (command string) {
	runs, _ := logs.Runs()
	for _, r := range runs {
		command, _, _ := strings.Cut(r.Command, " ")
		if strings.HasPrefix(r.Command, "migrate rollback") {
			command = "up"
		}
		if command != "up" && command != "down" || r.Outcome != runlog.Done && r.Changed == (runlog.Changed{}) {
			continue
		}
		if slices.Contains(r.Errors, ErrUnverified.Error()) || !slices.Contains([]runlog.Outcome{runlog.Interrupted, runlog.CutOff, runlog.Failed}, r.Outcome) {
			return ""
		}
		return command
	}
	return ""
}

// CheckNoRun fails while another run changes the cluster: it would fail without its machines. Moves
// of replicas are ignored, as they need no machine and can take hours.
func (a *App) CheckNoRun() error {
	if run := a.RunInProgress("reassign", "balance"); run != "" {
		return errors.New("nothing was changed: " + run + "; run this again once it has ended")
	}
	return nil
}

// LogEngineRun runs a change by the engine, and writes a log of it. A run that cannot be logged is
// only warned of.
func (a *App) LogEngineRun(ctx context.Context, s *drive.Stack, do func(*drive.Stack) error) error {
	return a.LogRun(ctx, s.Project.Runs(s.Name), s.Name, func(log *runlog.Log) error {
		if log == nil {
			return do(s)
		}
		return do(s.With(func(o *drive.Options) { o.Log = log.Path() }))
	})
}

// LogRun runs a change by ops itself, and writes a log of it. The log is nil where it cannot be
// written. An error after the end of ctx counts as an interruption.
func (a *App) LogRun(ctx context.Context, logs runlog.Dir, name string, do func(*runlog.Log) error) error {
	a.Console.IgnoreBrokenPipe()
	start := a.Console.Now()
	log, err := logs.Begin(runlog.Begin{
		Stack: name, Command: strings.Join(a.Args, " "), Version: Revision(),
	}.WithCurrentProcess(), a.Console.Now)
	if err != nil {
		a.Console.Warn("the log of this run is incomplete: " + err.Error())
	}
	if log != nil {
		a.run = strings.TrimSuffix(filepath.Base(log.Path()), filepath.Ext(log.Path()))
	}
	a.log = log
	err = do(log)
	log.Write(runlog.Entry{End: endOf(err, ctx.Err() != nil, a.Console.Now().Sub(start))})
	if err := log.Close(); err != nil {
		a.Console.Warn(err.Error())
	}
	a.shareRuns(context.WithoutCancel(ctx), logs)
	return err
}

// Change asks for confirmation of a change by hand, makes it, and logs it as a run.
func (a *App) Change(ctx context.Context, k *Consent, what string, do func() error) error {
	if ok, err := a.Confirm(k, what); !ok {
		return err
	}
	return a.LogChange(ctx, what, do)
}

// LogChange makes a change by hand, and logs it as a run.
func (a *App) LogChange(ctx context.Context, what string, do func() error) error {
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	return a.LogRun(ctx, logs, name, func(log *runlog.Log) error {
		err := do()
		if err == nil {
			log.Write(runlog.Entry{Resource: what, Work: &runlog.Work{Action: machine.Change, Ended: true}})
		}
		return err
	})
}

// LogDone logs a change that was made: of one that begins, the log would make a stack's directory where it is yet
// to be found out whether the stack is another computer's.
func (a *App) LogDone(ctx context.Context, what string) error {
	return a.LogChange(ctx, what, func() error { return nil })
}

// Conceal keeps a secret that is part of the command line out of the log of runs.
func (a *App) Conceal(secret string) {
	if secret == "" {
		return
	}
	a.Args = slices.Clone(a.Args)
	for i := range a.Args {
		a.Args[i] = strings.ReplaceAll(a.Args[i], secret, "(secret)")
	}
}

// Log returns the log of the run under way, or nil if none is logged.
func (a *App) Log() *runlog.Log { return a.log }

func endOf(err error, interrupted bool, took time.Duration) *runlog.End {
	end := &runlog.End{Outcome: runlog.Failed, Seconds: runlog.Seconds(took)}
	var code exit.Code
	var engine *drive.EngineError
	switch {
	case err == nil, errors.Is(err, ErrNothingChanged): // a person's no is no fault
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

// RunUnderWay describes the run that changes the cluster now, or returns nothing. Runs with one of
// the words in their command are ignored.
func (a *App) RunInProgress(except ...string) string {
	logs, _, err := a.RunLogs()
	if err != nil {
		return ""
	}
	runs, err := logs.Runs()
	if err != nil {
		return "" // ops runs says what is wrong with the log
	}
	for _, r := range runs {
		ignored := slices.ContainsFunc(strings.Fields(r.Command), func(word string) bool { return slices.Contains(except, word) })
		if r.Outcome == runlog.Running && r.ID != a.run && !ignored {
			command := "ops " + r.Command
			if r.Command == runlog.PulumiCommand {
				command = r.Command
			}
			return fmt.Sprintf("%s, started by %s at %s (process %d), is still running", command, r.Who, r.Started.Local().Format(time.TimeOnly), r.PID)
		}
	}
	return ""
}

// RunLogs returns the directory of the logs of runs, and the name of the stack in them. For an
// inventory file they are beside that file.
func (a *App) RunLogs() (runlog.Dir, string, error) {
	if a.Inventory == "" {
		p, err := a.Project()
		return p.Runs(a.Stack), a.Stack, err
	}
	c, err := ReadInventory(a.Inventory)
	if err != nil {
		return "", "", exit.Usage(err)
	}
	if err := drive.CheckName(c.Name); err != nil { // it becomes a directory's
		return "", "", exit.Usage(fmt.Errorf("%s: %w", a.Inventory, err))
	}
	return runlog.In(filepath.Dir(a.Inventory), c.Name), c.Name, nil
}

// ErrUnverified is returned by a run that was interrupted after its last change.
var ErrUnverified = errors.New("interrupted before the cluster was verified; bin/ops verify does that")

// CheckError is the result of a verification that found problems. They were printed, and are yet to
// be logged.
type CheckError struct {
	exit.Code
	Found []string
}

// Unwrap returns the exit code.
func (e CheckError) Unwrap() error { return e.Code }

// WithReceipt runs a change while numbered records are written to the cluster, and reports whether
// all of them were kept. spare lists brokers that are being emptied.
func (a *App) WithReceipt(ctx context.Context, k *inventory.Kafka, admin *cluster.Admin, spare []int32, log *runlog.Log, report func(string), change func(*probe.Probe) error) error {
	w := &probe.Probe{Admin: admin, Off: k.NoReceipt, Spare: spare, Brokers: k.Brokers, Warn: func(text string) {
		log.Write(runlog.Entry{Warning: text})
		a.Console.Warn(text)
	}}
	err := change(w)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		log.Write(runlog.Entry{Receipt: r})
		report("receipt: " + r.String())
	}
	if err == nil {
		err = lost
	}
	return err
}

// AnnounceReceipt says which records are written to the cluster during a change.
func (a *App) AnnounceReceipt(k *inventory.Kafka) {
	if !k.NoReceipt && kafka.Assume(k.Version).Features.Has(cluster.Watched) {
		a.Console.Note(probe.Describe(len(k.Brokers)))
	}
}

// ShowReceipts prints the receipts that the provider wrote to the log of this run.
func (a *App) ShowReceipts(logs runlog.Dir) {
	run, _, err := logs.Find(a.run)
	if a.run == "" || err != nil {
		return // that there is no log was said
	}
	for _, r := range run.Receipts {
		a.Println("receipt: " + r.String())
	}
}

// Say prints a line, with the commands in it completed.
func (a *App) Println(text string) { fmt.Fprintln(a.Console.Out, a.ExpandCommands(text)) }

// LogSteps returns a function that writes steps to a log.
func LogSteps(log *runlog.Log) func(machine.Event) {
	return func(e machine.Event) {
		log.Write(runlog.Entry{Step: &runlog.Step{Machine: e.Machine, Step: e.Step, Seconds: runlog.Seconds(e.Took)}})
	}
}
