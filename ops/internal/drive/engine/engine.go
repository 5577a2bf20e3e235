// Package engine runs the Pulumi engine in-process on a stack with a file backend. It writes the state file,
// backups and history in the same format as the Pulumi CLI, so that the two can be used interchangeably. The
// caller must hold the stack's lock.
package engine

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pulumi/pulumi/pkg/v3/display"
	"github.com/pulumi/pulumi/pkg/v3/engine"
	"github.com/pulumi/pulumi/pkg/v3/host"
	"github.com/pulumi/pulumi/pkg/v3/resource/deploy"
	"github.com/pulumi/pulumi/pkg/v3/resource/plugin"
	"github.com/pulumi/pulumi/pkg/v3/resource/stack"
	"github.com/pulumi/pulumi/pkg/v3/secrets"
	"github.com/pulumi/pulumi/pkg/v3/secrets/passphrase"
	"github.com/pulumi/pulumi/pkg/v3/util/cancel"
	configured "github.com/pulumi/pulumi/pkg/v3/workspace"
	"github.com/pulumi/pulumi/sdk/v3"
	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/diag"
	"github.com/pulumi/pulumi/sdk/v3/go/common/esc"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	"github.com/pulumi/pulumi/sdk/v3/go/common/version"
	"github.com/pulumi/pulumi/sdk/v3/go/common/workspace"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

// organization is the fixed organization name that file backends use.
const organization = "organization"

// parallelSteps is the number of steps that run at a time. Concurrent topics share Kafka requests and writes of the
// state, so it is far above the CLI's default. The provider limits the other resources.
const parallelSteps = 128

// gcPercent applies while the engine runs, because it copies each resource's properties many times. Compared with Go's
// default, it saves a seventh of the CPU time and takes a third more memory.
const gcPercent = 200

// Stack holds everything that the engine needs to operate on a stack.
type Stack struct {
	Name string
	// Project, File and State are the paths of the project file, the stack file and the state file. History and
	// Backups are the directories for the operation history and the state backups.
	Project, File, State, History, Backups string
	// Keys decrypts the secrets, and Salt selects the key for new ones.
	Keys Keys
	Salt string
	// Message, if set, replaces the Git commit's subject as the message in the stack's history.
	Message string
	// Program declares the resources.
	Program pulumi.RunFunc
	// Grace is how long a running step gets to finish after an interrupt. Aborting the step would leave its
	// outcome unknown.
	Grace time.Duration
}

// operation is the signature of the engine's Update, Refresh and Destroy functions.
type operation func(engine.UpdateInfo, *engine.Context, engine.UpdateOptions, bool) (*deploy.Plan, display.ResourceChanges, error)

// operations maps each update kind to its engine function.
var operations = map[apitype.UpdateKind]operation{
	apitype.UpdateUpdate: engine.Update, apitype.RefreshUpdate: engine.Refresh, apitype.DestroyUpdate: engine.Destroy,
}

func init() {
	version.Version = "v" + sdk.Version.String() // recorded in the state; the CLI sets it at link time
}

// Run executes an operation. A dry run changes nothing. watch receives the engine's events from a single
// goroutine. Canceling ctx interrupts the operation: running steps finish, and their results are saved.
func (s Stack) Run(ctx context.Context, kind apitype.UpdateKind, dry bool, watch func(events.EngineEvent)) error {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	at, err := s.target(ctx)
	if err != nil {
		return err
	}
	running, source := cancel.NewContext(context.WithoutCancel(ctx))
	defer source.Terminate() // stops anything that the engine has started
	defer context.AfterFunc(ctx, func() {
		source.Cancel()
		time.AfterFunc(s.Grace, source.Terminate)
	})()
	stream, drained := make(chan engine.Event), make(chan struct{})
	go func() {
		defer close(drained)
		for e := <-stream; e.Type != engine.CancelEvent; e = <-stream { // CancelEvent is always the last event
			if out, ok := convert(e); ok {
				watch(events.EngineEvent{EngineEvent: out})
			}
		}
	}()
	with := &engine.Context{Cancel: running, Events: stream, BackendClient: siblingStacks{s}}
	var k *snapshotManager
	if !dry {
		k = &snapshotManager{stack: s, name: s.fullName(at.Project), base: at.Target.Snapshot}
		with.SnapshotManager = k
	}
	start := time.Now()
	_, changes, err := operations[kind](at, with, engine.UpdateOptions{
		Parallel: parallelSteps, Refresh: true, SkipPluginPreInstall: true, HostFactory: s.host,
	}, dry)
	<-drained
	if k == nil {
		return err
	}
	return errors.Join(err, k.Close(), s.record(at, kind, start, changes, err))
}

// target loads the project file, the stack file and the state.
func (s Stack) target(ctx context.Context) (engine.UpdateInfo, error) {
	zero := engine.UpdateInfo{}
	project, err := workspace.LoadProject(s.Project)
	if err != nil {
		return zero, err
	}
	project.Main = "" // the program runs in-process, as does weir's provider
	if project.Plugins != nil {
		project.Plugins.Providers = slices.DeleteFunc(project.Plugins.Providers, func(p workspace.PluginOptions) bool { return p.Name == "weir" })
	}
	declared, err := workspace.LoadProjectStack(diag.DefaultSink(os.Stderr, os.Stderr, diag.FormatOptions{Color: "never"}), project, s.File)
	if err != nil {
		return zero, fmt.Errorf("%s: %w", filepath.Base(s.File), err)
	}
	key, err := s.Keys.ManagerFor(s.Salt)
	if err != nil {
		return zero, err
	}
	if err := configured.ValidateStackConfigAndApplyProjectConfig(ctx, s.Name, project, esc.Value{}, declared.Config, key.Encrypter(), key.Decrypter()); err != nil {
		return zero, err
	}
	base, err := s.snapshot(ctx, key)
	if err != nil {
		return zero, fmt.Errorf("read the state of stack %s: %w", s.Name, err)
	}
	return engine.UpdateInfo{Root: filepath.Dir(s.Project), Project: project, Target: &deploy.Target{
		Name: tokens.MustParseStackName(s.Name), Organization: organization,
		Config: declared.Config, Decrypter: key.Decrypter(), Snapshot: base,
	}}, nil
}

func (s Stack) fullName(project *workspace.Project) tokens.QName {
	return tokens.QName(organization + "/" + string(project.Name) + "/" + s.Name)
}

// host returns Pulumi's standard plugin host, wrapped to run the program in-process.
func (s Stack) host(ctx context.Context, messages, status diag.Sink, debug plugin.DebugContext) (plugin.Host, error) {
	inner, err := host.New(ctx, messages, status, debug, nil, nil, nil, nil)
	return programHost{inner, s.Program}, err
}

// convert converts an engine event to the API form that the CLI emits, omitting the parts that ops does not
// use.
func convert(e engine.Event) (out apitype.EngineEvent, ok bool) {
	switch p := e.Payload().(type) {
	case engine.DiagEventPayload:
		out.DiagnosticEvent = &apitype.DiagnosticEvent{
			URN: string(p.URN), Prefix: p.Prefix, Message: p.Message, Severity: string(p.Severity), Ephemeral: p.Ephemeral,
		}
	case engine.ResourcePreEventPayload:
		out.ResourcePreEvent = &apitype.ResourcePreEvent{Metadata: metadata(p.Metadata), Planning: p.Planning}
		return out, !p.Internal
	case engine.ResourceOutputsEventPayload:
		out.ResOutputsEvent = &apitype.ResOutputsEvent{Metadata: metadata(p.Metadata), Planning: p.Planning}
		return out, !p.Internal
	case engine.ResourceOperationFailedPayload:
		out.ResOpFailedEvent = &apitype.ResOpFailedEvent{Metadata: metadata(p.Metadata), Status: int(p.Status), Steps: int(p.Steps)}
	case engine.SummaryEventPayload:
		out.SummaryEvent = &apitype.SummaryEvent{ResourceChanges: map[apitype.OpType]int{}}
		for op, n := range p.ResourceChanges {
			out.SummaryEvent.ResourceChanges[apitype.OpType(op)] = n
		}
	default:
		return out, false
	}
	return out, true
}

func metadata(m engine.StepEventMetadata) apitype.StepEventMetadata {
	out := apitype.StepEventMetadata{Op: apitype.OpType(m.Op), URN: string(m.URN), Type: string(m.Type)}
	if m.New != nil {
		outputs, _ := stack.SerializeProperties(context.Background(), m.New.Outputs, config.BlindingCrypter, false) // BlindingCrypter masks secrets and never fails
		out.New = &apitype.StepEventStateMetadata{URN: out.URN, Type: out.Type, Outputs: outputs}
	}
	return out
}

// Keys derives encryption keys from the passphrase in File.
type Keys struct {
	File string
	// Fallback, if not nil, returns the passphrase to decrypt with if File is missing or does not match, or "".
	Fallback func() (string, error)
	// Generated, if not nil, holds the secrets managers that New created, by passphrase and salt. Pulumi caches
	// only the keys that it derives from an existing salt.
	Generated *sync.Map
}

// ManagerFor returns the secrets manager for a salt from a stack file or state. Deriving the key takes a second, but
// happens only once per process.
func (k Keys) ManagerFor(salt string) (secrets.Manager, error) {
	key, err := k.fromFile(salt)
	missing := errors.Is(err, os.ErrNotExist)
	if k.Fallback != nil && (missing || errors.Is(err, passphrase.ErrIncorrectPassphrase)) {
		phrase, unreadable := k.Fallback()
		switch {
		case unreadable != nil:
			return nil, unreadable
		case phrase != "":
			key, err = k.derive(strings.TrimSpace(phrase), salt)
		case missing:
			return nil, fmt.Errorf("set PULUMI_CONFIG_PASSPHRASE to the stack's passphrase, or restore its file: %w", err)
		}
	}
	if err != nil {
		return nil, err
	}
	return stack.NewBatchingCachingSecretsManager(key), nil // unchanged secrets keep their ciphertext
}

func (k Keys) fromFile(salt string) (secrets.Manager, error) {
	text, err := os.ReadFile(k.File)
	if err != nil {
		return nil, err
	}
	return k.derive(strings.TrimSpace(string(text)), salt)
}

// Matches reports whether a salt, which has the form v1:SALT:CIPHERTEXT, was generated with the passphrase. Pulumi's
// own check accepts any passphrase once the process has derived that salt's key.
func Matches(phrase, salt string) bool {
	parts := strings.SplitN(salt, ":", 3)
	if len(parts) != 3 {
		return false
	}
	random, err := base64.StdEncoding.DecodeString(parts[1])
	if err != nil {
		return false
	}
	_, err = config.NewSymmetricCrypterFromPassphrase(phrase, random).DecryptValue(context.Background(), parts[2])
	return err == nil
}

func (k Keys) derive(phrase, salt string) (secrets.Manager, error) {
	if k.Generated != nil {
		if key, ok := k.Generated.Load([2]string{phrase, salt}); ok {
			return key.(secrets.Manager), nil
		}
	}
	return passphrase.GetPassphraseSecretsManager(phrase, salt)
}

// New generates a new salt.
func (k Keys) New() (salt string, err error) {
	text, err := os.ReadFile(k.File)
	if err != nil {
		return "", err
	}
	phrase := strings.TrimSpace(string(text))
	salt, key, err := passphrase.NewPassphraseSecretsManager(phrase)
	if err == nil && k.Generated != nil {
		k.Generated.Store([2]string{phrase, salt}, key)
	}
	return salt, err
}

// OfType returns the secrets manager described in a state.
func (k Keys) OfType(_ context.Context, kind string, state json.RawMessage) (secrets.Manager, error) {
	var s struct{ Salt string }
	if kind != passphrase.Type {
		return nil, fmt.Errorf("the state is encrypted with secrets provider %s, not with a passphrase", kind)
	}
	if err := json.Unmarshal(state, &s); err != nil {
		return nil, err
	}
	return k.ManagerFor(s.Salt)
}

// programHost is a plugin host that runs the program in-process instead of starting a language runtime. It
// delegates everything else to the embedded host.
type programHost struct {
	plugin.Host
	program pulumi.RunFunc
}

// LanguageRuntime returns the in-process runtime for the program.
func (h programHost) LanguageRuntime(*plugin.Context, string) (plugin.LanguageRuntime, error) {
	return language{program: h.program, engine: h.ServerAddr()}, nil
}

// language is a LanguageRuntime that runs the program in-process. The engine never calls the methods that it
// does not implement.
type language struct {
	plugin.LanguageRuntime
	program pulumi.RunFunc
	engine  string
}

// Close does nothing, because the program has already returned.
func (language) Close() error { return nil }

// Cancel does nothing, because an interrupted engine stops serving the program anyway.
func (language) Cancel(context.Context) error { return nil }

// GetRequiredPackages returns no packages, because the engine attaches to the running provider.
func (language) GetRequiredPackages(context.Context, plugin.ProgramInfo) ([]workspace.PackageDescriptor, []workspace.PackageSpec, error) {
	return nil, nil, nil
}

// Run runs the program and returns its error message, if any.
func (l language) Run(ctx context.Context, info plugin.RunInfo) (failure string, bail bool, err error) {
	defer func() {
		if r := recover(); r != nil {
			failure = fmt.Sprintf("the Pulumi program panicked: %v\n%s", r, debug.Stack())
		}
	}()
	values, secret := map[string]string{}, []string(nil)
	for key, value := range info.Config {
		values[key.String()] = value
	}
	for _, key := range info.ConfigSecretKeys {
		secret = append(secret, key.String())
	}
	program, err := pulumi.NewContext(ctx, pulumi.RunInfo{
		Project: info.Project, Stack: info.Stack, Organization: info.Organization, RootDirectory: info.Info.RootDirectory(),
		Config: values, ConfigSecretKeys: secret, Parallel: info.Parallel, DryRun: info.DryRun, MonitorAddr: info.MonitorAddress, EngineAddr: l.engine,
	})
	if err != nil {
		return "", false, err
	}
	defer program.Close()
	if err := pulumi.RunWithContext(program, l.program); err != nil {
		failure = err.Error()
	}
	return failure, false, nil
}
