package drive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/infra/provider"
	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/engine"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/revert"
	"weir/ops/internal/drive/statestore"
)

// Event is a Pulumi engine event.
type Event = events.EngineEvent

// Observer receives the engine's events as they happen. It is called from a single goroutine.
type Observer func(Event)

// operation is an engine operation and its name in messages. A dry operation changes nothing.
type operation struct {
	verb string
	kind apitype.UpdateKind
	dry  bool
}

var (
	planOperation    = operation{"preview", apitype.UpdateUpdate, true}
	upOperation      = operation{"update", apitype.UpdateUpdate, false}
	downOperation    = operation{"removal", apitype.DestroyUpdate, false}
	inspectOperation = operation{"inspection", apitype.RefreshUpdate, true}
	refreshOperation = operation{"refresh", apitype.RefreshUpdate, false}
)

// Up updates the stack to match its config and returns the changes. It returns ErrOutdated if another run has
// changed the stack since the last Plan.
func (s *Stack) Up(ctx context.Context, watch Observer) (event.Changes, error) {
	defer func() { *s.planned = nil }() // a plan is valid for a single Up
	return s.forUp().run(ctx, upOperation, watch)
}

// ErrOutdated indicates that another run changed the stack after the plan was made.
var ErrOutdated = errors.New("another run changed the stack after the plan was computed")

// forUp returns a copy of the stack with the options for Up and Plan.
func (s *Stack) forUp() *Stack {
	return s.keepingData().With(func(o *Options) { o.SkipUnreachable = true })
}

// Plan previews the changes that Up would make. It returns an error for any machine that Up would refuse to
// change, so that this is known before other machines are modified.
func (s *Stack) Plan(ctx context.Context, watch Observer) (event.Changes, error) {
	return s.forUp().run(ctx, planOperation, watch)
}

// Destroy removes the stack's resources from the machines.
func (s *Stack) Destroy(ctx context.Context, watch Observer) (event.Changes, error) {
	return s.keepingData().run(ctx, downOperation, watch)
}

// keepingData returns a copy of the stack that preserves data unless the user confirmed its deletion.
func (s *Stack) keepingData() *Stack {
	return s.With(func(o *Options) { o.KeepData = o.KeepData || !s.DeleteData })
}

// interruptGrace is how long an interrupted engine gets to finish its current step and save the state.
// Restarting a service takes tens of seconds, and killing the engine earlier would leave the step's outcome
// unknown.
const interruptGrace = 90 * time.Second

// run executes an operation.
func (s *Stack) run(ctx context.Context, op operation, watch Observer) (event.Changes, error) {
	if !s.Options.Repair.OfProgram() {
		if err := s.CheckCustomProgram(); err != nil && op.kind != apitype.RefreshUpdate {
			return nil, err
		}
		defer s.tidyFile()
	}
	salt, release, err := s.open(ctx, !op.dry)
	if err != nil {
		return nil, err
	}
	defer release()
	if op == planOperation {
		s.noteBackend()
		*s.planned = s.state()
	}
	rec := &record{changes: event.Changes{}}
	err = s.Store.WhenFree(ctx, func() error {
		if err := s.outdated(ctx, op); err != nil {
			return err
		}
		if op == upOperation {
			if err := s.markRepair(ctx); err != nil {
				return err
			}
		}
		return s.operate(ctx, salt, op, func(e Event) {
			e = s.masked(e)
			rec.add(e)
			if watch != nil {
				watch(e)
			}
		})
	})
	if locked := (*statestore.LockedError)(nil); errors.Is(err, ErrOutdated) || errors.As(err, &locked) {
		return nil, err
	}
	if !op.dry {
		if saveErr := s.Store.Saved(context.WithoutCancel(ctx)); saveErr != nil {
			s.notify(saveErr.Error())
		}
	}
	if err != nil {
		err = s.failure(ctx, op, rec, err)
	}
	return rec.changes, err
}

// outdated returns ErrOutdated if op is an update and the state has changed since it was planned.
func (s *Stack) outdated(ctx context.Context, op operation) error {
	if op != upOperation {
		return nil
	}
	if err := s.Store.Fetch(ctx); err != nil {
		return err
	}
	if was := *s.planned; was != nil && !bytes.Equal(was, s.state()) {
		return ErrOutdated
	}
	return nil
}

// Operate runs an update, or its preview if dry is true, with a provider that has the given options.
type Operate func(ctx context.Context, s engine.Stack, o Options, dry bool, watch Observer) error

// engineMutex serializes engine runs, because the engine locates the provider through a process-wide
// environment variable.
var engineMutex sync.Mutex

// operate runs an operation on the engine, with the provider served from this process.
func (s *Stack) operate(ctx context.Context, salt string, op operation, watch Observer) error {
	file, remove, err := s.configFile(op)
	if err != nil {
		return err
	}
	defer remove()
	options, inProcess := s.Options, s.engine(salt)
	options.Project, inProcess.File = s.Project.Root, file
	if options.Repair != nil {
		inProcess.Message = repairMessage
	}
	if s.Operate != nil && op.kind == apitype.UpdateUpdate {
		return s.Operate(ctx, inProcess, options, op.dry, watch)
	}
	port, end, err := provider.Serve(ctx, options)
	if err != nil {
		return err
	}
	defer end() // the operation's result has already been reported
	// This variable makes the engine attach to a running provider instead of starting one.
	attached := cli.Variable{Name: "PULUMI_DEBUG_PROVIDERS", Value: fmt.Sprintf("%s:%d", provider.Name, port)}
	if options.Repair.OfProgram() {
		return s.programCLI().With(attached).Operate(ctx, s.Name, nil, op.kind, op.dry, watch)
	}
	if s.needsCLI() {
		run := s.cli.With(attached)
		if filepath.Dir(file) != s.Project.Root {
			run.ConfigFile = file
		}
		if run.Message = inProcess.Message; run.Message == "" && s.Store.OnlyCLI() {
			text, _ := os.ReadFile(file) // the CLI reports an unreadable file
			run.Message = revert.Message(text)
		}
		return run.Operate(ctx, s.Name, s.resolvingProgram(), op.kind, op.dry, watch)
	}
	engineMutex.Lock()
	defer engineMutex.Unlock()
	defer isolateEnvironment(attached)()
	return inProcess.Run(ctx, op.kind, op.dry, watch)
}

// isolateEnvironment sets one Pulumi environment variable and unsets all others, which may be meant for other
// projects. restore undoes both.
func isolateEnvironment(set Variable) (restore func()) {
	saved := map[string]string{}
	for _, v := range os.Environ() {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PULUMI_") {
			saved[name] = value
			_ = os.Unsetenv(name)
		}
	}
	_ = os.Setenv(set.Name, set.Value) // fails only for an invalid name
	return func() {
		_ = os.Unsetenv(set.Name)
		for name, value := range saved {
			_ = os.Setenv(name, value)
		}
	}
}

// engine returns the stack's configuration for the in-process engine.
func (s *Stack) engine(salt string) engine.Stack {
	p := s.Project
	return engine.Stack{
		Name: s.Name, Project: p.file(), File: p.StackFile(s.Name), State: s.Store.StateFile(), History: s.Store.HistoryDir(), Backups: s.Store.BackupDir(),
		Keys: s.keys(), Salt: salt, Program: s.resolvingProgram(), Grace: interruptGrace,
	}
}

// EngineError describes a failed engine operation.
type EngineError struct {
	Stack, Verb string
	// Messages lists the errors from the engine and the provider. If they reported none, it holds the CLI's
	// output.
	Messages []string
	// Interrupted is true if the user stopped the run, and Begun if it had started to change a resource.
	// Stepped is true if it had also completed a step, or may have stopped a server.
	Interrupted, ChangeStarted, Stepped bool
	// Killed is true if the engine was killed by something other than ops.
	Killed bool
	Err    error
}

func (e *EngineError) Error() string {
	if e.Interrupted && !e.ChangeStarted {
		return (&statestore.InterruptedError{Stack: e.Stack}).Error()
	}
	if e.Interrupted && !e.Stepped {
		return fmt.Sprintf("%s of stack %s was interrupted before any step completed; the next run will resume it", e.Verb, e.Stack)
	}
	if e.Interrupted {
		return fmt.Sprintf("%s of stack %s was interrupted; completed steps were saved, but a server may be down until the next run resumes it", e.Verb, e.Stack)
	}
	return fmt.Sprintf("%s of stack %s failed:\n  %s", e.Verb, e.Stack, strings.Join(e.Messages, "\n  "))
}

func (e *EngineError) Unwrap() error { return e.Err }

func (s *Stack) failure(ctx context.Context, op operation, rec *record, err error) error {
	e := &EngineError{
		Stack: s.Name, Verb: op.verb, Messages: rec.messages(), Interrupted: ctx.Err() != nil, ChangeStarted: rec.begun && !op.dry, Stepped: rec.stepped || op == downOperation,
		Killed: errors.Is(err, cli.ErrKilled), Err: err,
	}
	var sealed *DecryptError
	cliErr, byCLI := errors.AsType[*cli.Error](err)
	switch {
	case e.Killed:
		e.Messages = []string{err.Error()}
	case !rec.begun && errors.As(s.CheckSecrets(ctx), &sealed): // the engine's error does not name the secret
		e.Messages = []string{sealed.Error() + "; " + sealed.Fix()}
	case len(e.Messages) > 0: // the provider has named the cause
	case byCLI && cliErr.Stderr != "":
		e.Messages = []string{cause(cliErr.Stderr)}
	default:
		e.Messages = []string{cause(err.Error())}
	}
	return e
}

// IsInterrupted reports whether err comes from a run that the user stopped.
func IsInterrupted(err error) bool {
	var engine *EngineError
	return errors.As(err, &engine) && engine.Interrupted || errors.Is(err, context.Canceled)
}
