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

	mu         sync.Mutex
	log, plans *runlog.Log
}

// newRuns returns a Runs for the given options. Run logs are only created if the project has a .weir directory,
// which ops creates. WEIR_ROOT sets the project directory if it is not an ancestor of the provider binary, for
// example because bin is a symlink.
func newRuns(o Options) *Runs {
	r := &Runs{Log: o.Log, Plans: o.Plans, Scripts: o.Scripts}
	if dir, err := findProjectDir(); err == nil {
		if info, statErr := os.Stat(filepath.Join(dir, workDir)); statErr == nil && info.IsDir() {
			r.Root = dir
		}
	}
	return r
}

// findProjectDir returns the directory of the Pulumi project that the engine is running.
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
	return "", errors.Join(errors.New("no Pulumi.yaml found in the project directory or any parent directory"), err)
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
		r.log, err = runlog.In(r.Root, stack).Begin(runlog.Begin{Stack: stack, Command: runlog.PulumiCommand, Version: Version}.WithCurrentProcess(), time.Now)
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

func (r *Runs) close() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(r.log.Close(), r.plans.Close())
}

// recorder logs the operations on one resource. The zero value discards everything.
type recorder struct {
	log      *runlog.Log
	plans    *runlog.Log
	scripts  bool
	resource string
	stack    string
}

type recorderKey struct{}

// recorderFrom returns the request's recorder from ctx.
func recorderFrom(ctx context.Context) recorder {
	a, _ := ctx.Value(recorderKey{}).(recorder)
	return a
}

// open creates the recorder for one request. Failing to open the log is only a warning, because it should not
// prevent the run.
func (r *Runs) open(ctx context.Context, urn resource.URN, changes bool) (context.Context, recorder) {
	a := recorder{resource: urn.Type().Name().String() + " " + urn.Name(), stack: urn.Stack().String(), scripts: r != nil && r.Scripts}
	var err error
	if changes {
		a.log, err = r.logFor(urn.Stack().String())
	} else {
		a.plans, err = r.plansLog()
	}
	if err != nil {
		p.GetLogger(ctx).Warning("cannot open the run log, so this run will not be logged: " + err.Error())
	}
	return context.WithValue(ctx, recorderKey{}, a), a
}

// withRecording attaches a recorder to each engine request. It has to wrap infer, because only this layer knows
// which stack and resource a request is for.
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

// work logs the start and end of an engine request. If the engine was killed, the end is not logged, because
// any failure is merely a consequence of the interruption.
func (r *Runs) work(ctx context.Context, urn resource.URN, action machine.Action, preview bool, do func(context.Context) (*p.InitializationFailed, error)) {
	request := ctx // canceled when the engine disconnects, but not when it is interrupted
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

// redact masks the targets' secrets in everything logged after this call.
func (a recorder) redact(ts targets) {
	for _, t := range ts {
		a.redactHost(t.Host)
		for _, f := range t.State.Files {
			if f.Secret {
				a.log.AddSecrets(f.Content)
				a.plans.AddSecrets(f.Content)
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

// redactInputs masks the inputs that the program marked as secret, including their quoted form in a systemd
// unit.
func (a recorder) redactInputs(inputs ...property.Map) {
	for _, m := range inputs {
		for _, text := range programSecrets(property.New(m), false) {
			a.redactStrings(text, strings.TrimPrefix(systemd.CommandLine([]string{"", text}), `"" `))
		}
	}
}

func (a recorder) redactStrings(secrets ...string) {
	a.log.AddSecrets(secrets...)
	a.plans.AddSecrets(secrets...)
}
