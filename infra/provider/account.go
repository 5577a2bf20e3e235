package provider

import (
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/runlog"
	"weir/provision/systemd"
)

// Runs writes what the provider does to the log of the run that ops started, or to a run log of
// its own when the pulumi CLI changes something. It writes the plans of a preview to the file
// that was asked for.
type Runs struct {
	// Log and Plans are the files that ops named; either may be empty.
	Log, Plans string
	// Scripts says that plans are to have the scripts, too.
	Scripts bool
	// Root is the project directory when the pulumi CLI runs; empty if no logs are kept.
	Root string

	mu         sync.Mutex
	log, plans *runlog.Log
}

// runsHere returns the Runs for these options. It keeps logs only in a
// project with a directory .weir, which ops makes. WEIR_ROOT names the project if that is not
// above the provider's program, for example if bin is a link.
func newRuns(o Options) *Runs {
	r := &Runs{Log: o.Log, Plans: o.Plans, Scripts: o.Scripts}
	if dir, err := findProjectDir(); err == nil {
		if info, statErr := os.Stat(filepath.Join(dir, workDir)); statErr == nil && info.IsDir() {
			r.Root = dir
		}
	}
	return r
}

// projectHere returns the directory of the project that the engine runs.
func findProjectDir() (dir string, err error) {
	dir = os.Getenv("WEIR_ROOT")
	if dir == "" {
		dir, err = os.Getwd()
	}
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, statErr := os.Stat(filepath.Join(dir, "Pulumi.yaml")); statErr == nil {
			return dir, nil
		}
	}
	return "", errors.Join(errors.New("no Pulumi.yaml here or above"), err)
}

// logOf returns the log for changes of a stack; nil where there is none.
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
		r.log, err = runlog.In(r.Root, stack).Begin(runlog.Begin{Stack: stack, Command: runlog.PulumiCommand, Version: Version}.WithCurrentProcess(), time.Now)
	}
	return r.log, err
}

// plansLog returns the file for plans, or nil if no plans were asked for.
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

func (r *Runs) close() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(r.log.Close(), r.plans.Close())
}

// account records the work on one resource. The zero account records nothing.
type recorder struct {
	log      *runlog.Log
	plans    *runlog.Log
	scripts  bool
	resource string
	stack    string
}

type recorderKey struct{}

// accountOf returns the account of the request that ctx belongs to.
func recorderFrom(ctx context.Context) recorder {
	a, _ := ctx.Value(recorderKey{}).(recorder)
	return a
}

// open opens the account of one request. That it cannot be is warned of: a run
// without a log is better than none.
func (r *Runs) open(ctx context.Context, urn resource.URN, changes bool) (context.Context, recorder) {
	a := recorder{resource: urn.Type().Name().String() + " " + urn.Name(), stack: urn.Stack().String(), scripts: r != nil && r.Scripts}
	var err error
	if changes {
		a.log, err = r.logFor(urn.Stack().String())
	} else {
		a.plans, err = r.plansLog()
	}
	if err != nil {
		p.GetLogger(ctx).Warning("this run is not logged: " + err.Error())
	}
	return context.WithValue(ctx, recorderKey{}, a), a
}

// accounted has each request of the engine open an account: only here, above
// infer, is it known which resource of which stack a request is about.
func withRecording(provider p.Provider, runs *Runs) p.Provider {
	read, create, update, remove := provider.Read, provider.Create, provider.Update, provider.Delete
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		ctx, a := runs.open(ctx, req.Urn, false)
		a.redactInputs(req.Inputs, req.Properties)
		return read(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (res p.CreateResponse, err error) {
		runs.work(ctx, req.Urn, machine.Create, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			recorderFrom(ctx).redactInputs(req.Properties)
			res, err = create(ctx, req)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (res p.UpdateResponse, err error) {
		runs.work(ctx, req.Urn, machine.Change, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			recorderFrom(ctx).redactInputs(req.Inputs, req.State)
			res, err = update(ctx, req)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) (err error) {
		runs.work(ctx, req.Urn, machine.Remove, false, func(ctx context.Context) (*p.InitializationFailed, error) {
			recorderFrom(ctx).redactInputs(req.Properties)
			err = remove(ctx, req)
			return nil, err
		})
		return err
	}
	return provider
}

// work logs the beginning and the end of each request of the engine. If the engine was killed,
// it logs no end: a failure after that only follows from the interruption.
func (r *Runs) work(ctx context.Context, urn resource.URN, action machine.Action, preview bool, do func(context.Context) (*p.InitializationFailed, error)) {
	request := ctx // it ends with the connection to the engine, and not when that is interrupted
	ctx, a := r.open(ctx, urn, !preview)
	start := time.Now()
	a.write(runlog.Entry{Work: &runlog.Work{Action: action}})
	partial, err := do(ctx)
	if request.Err() != nil {
		return
	}
	ended := runlog.Work{Action: action, Ended: true, Seconds: runlog.Seconds(time.Since(start))}
	switch {
	case err != nil:
		ended.Error = err.Error()
	case partial != nil:
		ended.Error = strings.Join(partial.Reasons, "; ")
	}
	a.write(runlog.Entry{Work: &ended})
}

func (a recorder) write(e runlog.Entry) {
	e.Resource = a.resource
	a.log.Write(e)
}

func (a recorder) plan(plan runlog.Plan) {
	a.plans.Write(runlog.Entry{Resource: a.resource, Plan: &plan})
}

func (a recorder) step(ev machine.Event) {
	a.write(runlog.Entry{Step: &runlog.Step{Machine: ev.Machine, Step: ev.Step, Seconds: runlog.Seconds(ev.Took)}})
}

func (a recorder) failed(err error) {
	for _, f := range runlog.Failures(err) {
		a.write(runlog.Entry{Failure: &f})
	}
}

// hide masks the secrets of targets in everything that is logged after this call.
func (a recorder) redact(ts targets) {
	for _, t := range ts {
		a.redactHost(t.Host)
		for _, f := range t.State.Files {
			if f.Secret {
				a.log.Hide(f.Content)
				a.plans.Hide(f.Content)
			}
		}
	}
}

func (a recorder) redactHost(h remote.Host) {
	a.redactStrings(h.PrivateKey, h.Passphrase, h.Password, h.SudoPassword)
	if h.Jump != nil {
		a.redactHost(*h.Jump)
	}
}

func (a recorder) redactBrokers(brokers []BrokerRef) {
	for _, b := range brokers {
		a.redactHost(b.Connection.host(b.Machine))
	}
}

// hideInputs masks what a program has marked as secret, also in the form that it has in a unit.
func (a recorder) redactInputs(inputs ...property.Map) {
	for _, m := range inputs {
		for _, text := range programSecrets(property.New(m), false) {
			a.redactStrings(text, strings.TrimPrefix(systemd.CommandLine([]string{"", text}), `"" `))
		}
	}
}

func (a recorder) redactStrings(secrets ...string) {
	a.log.Hide(secrets...)
	a.plans.Hide(secrets...)
}
