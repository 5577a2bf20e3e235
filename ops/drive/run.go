package drive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/infra/provider"
	"weir/ops/drive/cli"
	"weir/ops/drive/engine"
	"weir/ops/drive/place"
)

// Event is one of the engine's.
type Event = events.EngineEvent

// Observer receives the engine's events as they happen, from one goroutine.
type Observer func(Event)

// operation is one of the engine's, with its name in messages. A dry one changes nothing.
type operation struct {
	verb string
	kind apitype.UpdateKind
	dry  bool
}

var (
	planOperation    = operation{"preview", apitype.UpdateUpdate, true}
	upOperation      = operation{"up", apitype.UpdateUpdate, false}
	downOperation    = operation{"down", apitype.DestroyUpdate, false}
	inspectOperation = operation{"look", apitype.RefreshUpdate, true}
	refreshOperation = operation{"refresh", apitype.RefreshUpdate, false}
)

// Up makes the stack what its config declares and returns what changed. It fails with ErrOutdated
// where another run has changed the stack since the last Plan.
func (s *Stack) Up(ctx context.Context, watch Observer) (Changes, error) {
	defer func() { *s.planned = nil }() // a plan is good for one Up
	return s.forUp().run(ctx, upOperation, watch)
}

// ErrOutdated says that another run changed the stack after the plan was made.
var ErrOutdated = errors.New("another run changed the stack after the plan was made")

// forUp returns the stack with the options for an Up and its Plan.
func (s *Stack) forUp() *Stack {
	return s.keepingData().With(func(o *Options) { o.PassOver, o.MovesLater = true, true })
}

// Plan says what Up would change, without changing anything. A machine that Up
// would refuse to change is an error here, before any other is touched.
func (s *Stack) Plan(ctx context.Context, watch Observer) (Changes, error) {
	return s.forUp().run(ctx, planOperation, watch)
}

// Destroy removes what the stack declares from the machines.
func (s *Stack) Destroy(ctx context.Context, watch Observer) (Changes, error) {
	return s.keepingData().run(ctx, downOperation, watch)
}

// careful returns the stack with options by which data stays, unless its deletion was confirmed.
func (s *Stack) keepingData() *Stack {
	return s.With(func(o *Options) { o.KeepData = o.KeepData || !s.DeleteData })
}

// interruptGrace is the time in which the engine, asked to stop, must end its current step and
// save the state. A service that is being restarted takes tens of seconds. If the engine were
// killed before that, the step's outcome would be unknown.
const interruptGrace = 90 * time.Second

// run carries an operation out.
func (s *Stack) run(ctx context.Context, op operation, watch Observer) (Changes, error) {
	if err := s.Others(); err != nil && op.kind != apitype.RefreshUpdate {
		return nil, err
	}
	defer s.tidyFile()
	salt, release, err := s.open(ctx, !op.dry)
	if err != nil {
		return nil, err
	}
	defer release()
	if op == planOperation {
		s.noteBackend()
		*s.planned = s.state()
	}
	rec := &record{changes: Changes{}}
	err = s.Place.WhenFree(ctx, func() error {
		if err := s.outdated(ctx, op); err != nil {
			return err
		}
		return s.operate(ctx, salt, op, func(e Event) {
			rec.add(e)
			if watch != nil {
				watch(e)
			}
		})
	})
	if locked := (*place.LockedError)(nil); errors.Is(err, ErrOutdated) || errors.As(err, &locked) {
		return nil, err
	}
	if !op.dry {
		if saveErr := s.Place.Saved(context.WithoutCancel(ctx)); saveErr != nil {
			s.notify(saveErr.Error())
		}
	}
	if err != nil {
		err = s.failure(ctx, op, rec, err)
	}
	return rec.changes, err
}

// outdated fails with ErrOutdated before an Up where the state is not that of its Plan.
func (s *Stack) outdated(ctx context.Context, op operation) error {
	if op != upOperation {
		return nil
	}
	if err := s.Place.Fetch(ctx); err != nil {
		return err
	}
	if was := *s.planned; was != nil && !bytes.Equal(was, s.state()) {
		return ErrOutdated
	}
	return nil
}

// engineMutex lets one engine run at a time: it finds the provider by an environment variable of the process.
var engineMutex sync.Mutex

// operate has the engine carry an operation out, with the provider in this process.
func (s *Stack) operate(ctx context.Context, salt string, op operation, watch Observer) error {
	port, end, err := provider.Serve(ctx, s.Options)
	if err != nil {
		return err
	}
	defer end() //nolint:errcheck // what it did is said
	// By this, the engine attaches to a provider that runs, in place of starting one.
	attached := cli.Variable{Name: "PULUMI_DEBUG_PROVIDERS", Value: fmt.Sprintf("%s:%d", provider.Name, port)}
	if s.needsCLI() {
		return s.cli.With(attached).Operate(ctx, s.Name, s.program, op.kind, op.dry, watch)
	}
	engineMutex.Lock()
	defer engineMutex.Unlock()
	defer isolateEnvironment(attached)()
	return s.engine(salt).Run(ctx, op.kind, op.dry, watch)
}

// isolateEnvironment sets one of Pulumi's variables for this process, and removes the user's, which belong to other projects.
// restore undoes both.
func isolateEnvironment(set Variable) (restore func()) {
	saved := map[string]string{}
	for _, v := range os.Environ() {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PULUMI_") {
			saved[name] = value
			_ = os.Unsetenv(name)
		}
	}
	_ = os.Setenv(set.Name, set.Value) // it fails for names that are none
	return func() {
		_ = os.Unsetenv(set.Name)
		for name, value := range saved {
			_ = os.Setenv(name, value)
		}
	}
}

// engine returns the stack for the engine in this process.
func (s *Stack) engine(salt string) engine.Stack {
	p := s.Project
	return engine.Stack{
		Name: s.Name, Project: p.file(), File: p.StackFile(s.Name), State: s.Place.StateFile(), History: s.Place.HistoryDir(), Backups: s.Place.BackupDir(),
		Keys: p.keys(), Salt: salt, Program: s.program, Grace: interruptGrace,
	}
}

// EngineError reports that an operation of the engine failed, and why.
type EngineError struct {
	Stack, Verb string
	// Messages are the engine's and the provider's errors, one each; where
	// there are none, all that the CLI had to say.
	Messages []string
	// Interrupted says that it was stopped on request, and Begun that it had begun to change
	// a resource. Stepped says that it had finished a step of that, or may have stopped a server.
	Interrupted, Begun, Stepped bool
	// Killed says that the engine was killed, and not by us.
	Killed bool
	Err    error
}

func (e *EngineError) Error() string {
	if e.Interrupted && !e.Begun {
		return (&place.InterruptedError{Stack: e.Stack}).Error()
	}
	if e.Interrupted && !e.Stepped {
		return fmt.Sprintf("%s of stack %s was interrupted before it had finished a step; the next run continues from there", e.Verb, e.Stack)
	}
	if e.Interrupted {
		return fmt.Sprintf("%s of stack %s was interrupted; what was done is kept, and the next run continues from there; a server can be stopped until then", e.Verb, e.Stack)
	}
	return fmt.Sprintf("%s of stack %s failed:\n  %s", e.Verb, e.Stack, strings.Join(e.Messages, "\n  "))
}

func (e *EngineError) Unwrap() error { return e.Err }

func (s *Stack) failure(ctx context.Context, op operation, rec *record, err error) error {
	e := &EngineError{
		Stack: s.Name, Verb: op.verb, Messages: rec.errors, Interrupted: ctx.Err() != nil, Begun: rec.begun && !op.dry, Stepped: rec.stepped || op == downOperation,
		Killed: errors.Is(err, cli.ErrKilled), Err: err,
	}
	var sealed *DecryptError
	cliErr, byCLI := errors.AsType[*cli.Error](err)
	switch {
	case e.Killed:
		e.Messages = []string{err.Error()}
	case !rec.begun && errors.As(s.CheckSecrets(ctx), &sealed): // the engine names no secret
		e.Messages = []string{sealed.Error() + "; " + sealed.Fix()}
	case len(rec.errors) > 0:
		e.Messages = sortMessages(e.Messages)
	case byCLI && cliErr.Said != "":
		e.Messages = []string{cause(cliErr.Said)}
	default:
		e.Messages = []string{cause(err.Error())}
	}
	return e
}

// sortMessages sorts error lines, because concurrent failures arrive in any order. Hints follow all causes.
func sortMessages(lines []string) []string {
	var causes, hints []string
	for _, line := range slices.Sorted(slices.Values(lines)) {
		if strings.HasPrefix(line, "hint: ") {
			hints = append(hints, line)
		} else {
			causes = append(causes, line)
		}
	}
	return append(causes, hints...)
}

// IsInterrupted says whether an error is that of a run stopped on request.
func IsInterrupted(err error) bool {
	var engine *EngineError
	return errors.As(err, &engine) && engine.Interrupted || errors.Is(err, context.Canceled)
}
