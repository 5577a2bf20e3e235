// Package recorder reports the provider's actions to the user, the run log and the file of plans.
package recorder

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/workstation/programs"
	"weir/provision/workstation/runlog"
)

// Runs records the provider's activity in the log of the current ops run, or in a new run log if the pulumi CLI
// is making the change. During a preview, it writes the plans to the requested file.
type Runs struct {
	// Log and Plans are file paths supplied by ops. Either may be empty.
	Log, Plans string
	// Scripts includes the generated scripts in plans.
	Scripts bool
	// Root is the project directory, used when running under the pulumi CLI. If it is empty, no run log is
	// created.
	Root string
	// Machines connects to the machines whose journals record the changes. If it is nil, nothing is written to them.
	Machines remote.Machines
	// Commit returns the project's commit for the journals.
	Commit func() string

	// batches maps a cluster's first machine to its *batch.
	batches sync.Map
	// logNamed makes only the first failure name the run log.
	logNamed sync.Once

	mu         sync.Mutex
	log, plans *runlog.Log
}

// logFor returns the run log for changes to the stack, or nil if logging is disabled.
func (r *Runs) logFor(stack string) (*runlog.Log, error) {
	if r == nil {
		return nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var err error
	switch {
	case r.log != nil:
	case r.Log != "":
		r.log, err = runlog.Open(r.Log)
	case r.Root != "" && !strings.HasPrefix(stack, "."):
		r.log, err = runlog.In(r.Root, stack).Begin(runlog.Begin{Stack: stack, Command: runlog.PulumiCommand, Version: programs.Version}.WithCurrentProcess(), time.Now)
	}
	return r.log, err
}

// plansLog returns the log that receives plans, or nil if plans were not requested.
func (r *Runs) plansLog() (*runlog.Log, error) {
	if r == nil || r.Plans == "" {
		return nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var err error
	if r.plans == nil {
		r.plans, err = runlog.Open(r.Plans)
	}
	return r.plans, err
}

// Close closes the logs. r may be nil.
func (r *Runs) Close() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(r.log.Close(), r.plans.Close())
}

// Recorder logs the operations on one resource. The zero value discards everything.
type Recorder struct {
	log      *runlog.Log
	plans    *runlog.Log
	scripts  bool
	resource string
	stack    string
	steps    *unjournaled
}

type recorderKey struct{}

// From returns the request's recorder from ctx.
func From(ctx context.Context) Recorder {
	a, _ := ctx.Value(recorderKey{}).(Recorder)
	return a
}

// Open creates the recorder for one request. Failing to open the log is only a warning, because it should not
// prevent the run.
func (r *Runs) Open(ctx context.Context, urn resource.URN, changes bool) (context.Context, Recorder) {
	a := Recorder{resource: urn.Type().Name().String() + " " + urn.Name(), stack: urn.Stack().String(), scripts: r != nil && r.Scripts}
	var err error
	if changes {
		a.log, err = r.logFor(urn.Stack().String())
	} else {
		a.plans, err = r.plansLog()
	}
	if err != nil {
		p.GetLogger(ctx).Warning("cannot open the run log, so this run will not be logged: " + err.Error())
	}
	if !changes || r == nil || r.Machines == nil {
		return context.WithValue(ctx, recorderKey{}, a), a
	}
	a.steps = new(unjournaled)
	return r.withJournal(context.WithValue(ctx, recorderKey{}, a), a), a
}

// Work logs the start and end of an engine request. If the engine was killed, the end is not logged, because
// any failure is merely a consequence of the interruption.
func (r *Runs) Work(ctx context.Context, urn resource.URN, action machine.Action, preview bool, do func(context.Context) (*p.InitializationFailed, error)) {
	request := ctx // canceled when the engine disconnects, but not when it is interrupted
	ctx, a := r.Open(ctx, urn, !preview)
	if UnderCLI(ctx) && !preview {
		phases := newProgress(func(text string) { p.GetLogger(request).InfoStatus(Render(request, text)) })
		defer phases.end()
		ctx = context.WithValue(ctx, progressKey{}, phases)
	}
	start := time.Now()
	a.Write(runlog.Entry{Work: &runlog.Work{Action: action}})
	partial, err := do(ctx)
	r.journalSteps(context.WithoutCancel(ctx), a.steps)
	if request.Err() != nil {
		return
	}
	ended := runlog.Work{Action: action, Ended: true, Seconds: runlog.Seconds(time.Since(start))}
	switch {
	case err != nil:
		ended.Error, ended.Interrupted = err.Error(), errors.Is(err, context.Canceled)
	case partial != nil:
		ended.Error = strings.Join(partial.Reasons, "; ")
	}
	a.Write(runlog.Entry{Work: &ended})
	if ended.Error != "" && UnderCLI(ctx) && a.log != nil {
		r.logNamed.Do(func() {
			p.GetLogger(ctx).Info("the run log is " + a.log.Path() + Render(ctx, "; to list its steps, run `ops runs show "+a.log.ID()+"`"))
		})
	}
}

// Stack returns the name of the resource's stack.
func (a Recorder) Stack() string { return a.stack }

// WantsPlans reports whether plans are recorded.
func (a Recorder) WantsPlans() bool { return a.plans != nil }

// WantsScripts reports whether the recorded plans include scripts.
func (a Recorder) WantsScripts() bool { return a.scripts && a.WantsPlans() }

// Write adds an entry to the run log.
func (a Recorder) Write(e runlog.Entry) {
	e.Resource = a.resource
	a.log.Write(e)
}

// Plan records the plan of a preview.
func (a Recorder) Plan(plan runlog.Plan) {
	a.plans.Write(runlog.Entry{Resource: a.resource, Plan: &plan})
}

// Step logs a completed step.
func (a Recorder) Step(ev machine.Event) {
	if !ev.Journaled {
		a.steps.update(func() { a.steps.events = append(a.steps.events, ev) })
	}
	a.Write(runlog.Entry{Step: &runlog.Step{Machine: ev.Machine, Step: ev.Step, Seconds: runlog.Seconds(ev.Took)}})
}

// Failed logs the failures in err, which may be nil.
func (a Recorder) Failed(err error) {
	for _, f := range runlog.Failures(err) {
		a.Write(runlog.Entry{Failure: &f})
	}
}

// Redact masks the targets' secrets in everything logged after this call, and adds their hosts as in OnHosts.
func (a Recorder) Redact(ts map[string]fleet.Target) {
	for _, t := range ts {
		a.OnHosts(t.Host)
		a.RedactHost(t.Host)
		for _, f := range t.State.Files {
			if f.Secret {
				a.RedactStrings(f.Content)
			}
		}
	}
}

// RedactHost masks the credentials of a host and its jump hosts.
func (a Recorder) RedactHost(h remote.Host) {
	a.RedactStrings(h.PrivateKey, h.Passphrase, h.Password, h.SudoPassword)
	if h.Jump != nil {
		a.RedactHost(*h.Jump)
	}
}

// RedactStrings masks the given secrets.
func (a Recorder) RedactStrings(secrets ...string) {
	a.log.AddSecrets(secrets...)
	a.plans.AddSecrets(secrets...)
	a.steps.update(func() { a.steps.masker.AddSecrets(secrets...) })
}
