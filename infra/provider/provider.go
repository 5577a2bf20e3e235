// Package provider is the Pulumi provider "weir". It implements the lifecycle of the resources that
// resources.go lists. It decides when an update drains, rebalances, skips a deletion or postpones failed checks;
// the logic for changing machines lives in provision. Resources that install a component on machines share the
// operations of package lifecycle.
//
// This package is not part of weir's public API.
package provider

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	requests "github.com/pulumi/pulumi-go-provider/middleware/context"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"weir/infra/provider/internal/siblings"
	"weir/provision/fleet"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/machine/journal"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/consent"
	"weir/provision/workstation/runlog"
)

// Name is the name of the provider and the Pulumi package of its resources.
const Name = "weir"

// Version is the provider's version. It does not follow weir's releases, because states and generated SDKs record it,
// and Pulumi would look for another plugin and move every resource to a new default provider.
const Version = "0.1.0"

// New builds the provider from env.
func New(env *Env) (p.Provider, error) {
	provider, err := inferred(env)
	provider.Construct = env.construct
	// Each wrapper receives a request before those above it.
	provider = withSchema(provider)              // infer's schema has no descriptions and no Cluster
	provider = withHandover(provider, env)       // a rename or replacement must not delete a declared object
	provider = withSecrets(provider)             // infer drops the secret markers in lists
	provider = withUnknowns(provider)            // infer decodes unknown values as zero
	provider = withDeleteBeforeReplace(provider) // a job must not run twice
	provider = withRepair(provider, env)         // a repair applies no edit
	provider = withRecording(provider, env.Runs) // infer hides the URN, which the run log needs
	provider = withHintsLast(provider)           // the engine receives only an error's text
	if len(env.Pinned) > 0 {
		provider = ignoreLogins(provider) // each operator has other SSH keys
	}
	provider = withEqualInputsSkipped(provider) // infer's Diff is slow
	provider = ignorePassiveInputs(provider)    // editing a topic must not update the brokers
	provider = withPhases(provider, env)        // whether a phase runs depends on the other resources
	provider = withConfig(provider, env)        // infer would replace every topic when the configuration changes
	provider = withClientTopics(provider, env)  // unchanged inputs can refer to another cluster
	provider = withImport(provider)             // infer would import zero values
	if env.Render != nil {
		provider = withRemovalWarnings(provider, env)  // the CLI shows no plan
		provider = withDeferredChanges(provider, env)  // the CLI may not refresh
		provider = withRenderedCommands(provider, env) // the CLI prints hints as they are
	}
	return provider, err
}

// inferred builds the provider by inferring its resources from their Go types.
func inferred(env *Env) (p.Provider, error) {
	return infer.NewProviderBuilder().
		WithNamespace(Name).
		WithDisplayName("weir").
		WithDescription("Manage Kafka clusters on your own Linux machines over SSH.").
		WithLicense("Apache-2.0").
		WithGoImportPath("weir/infra/weir").
		WithLanguageMap(map[string]any{
			"go":     map[string]any{"importBasePath": "weir/infra/weir", "respectSchemaVersion": true},
			"nodejs": map[string]any{"packageName": "pulumi-weir", "respectSchemaVersion": true},
			"python": map[string]any{"packageName": "pulumi_weir", "respectSchemaVersion": true, "pyproject": map[string]any{"enabled": true}},
		}).
		WithModuleMap(map[tokens.ModuleName]tokens.ModuleName{"provider": "index", "lifecycle": "index"}).
		WithResources(resources(env)...).
		Build()
}

// schema is the Pulumi package schema. It is written by make generate, which takes the descriptions from the
// comments on the resource types and their fields.
//
//go:embed schema.json
var schema []byte

// withSchema makes the provider serve the embedded schema.
func withSchema(provider p.Provider) p.Provider {
	provider.GetSchema = func(context.Context, p.GetSchemaRequest) (p.GetSchemaResponse, error) {
		var all map[string]any
		if err := json.Unmarshal(schema, &all); err != nil {
			return p.GetSchemaResponse{}, err
		}
		all["version"] = Version
		text, err := json.Marshal(all)
		return p.GetSchemaResponse{Schema: string(text)}, err
	}
	return provider
}

// open creates a provider and its connection pool.
func open(o Options, render func(string, hint.Target) string) (p.Provider, *Env, error) {
	dir, err := release.DefaultDir()
	if err != nil {
		return p.Provider{}, nil, err
	}
	if o.Project == "" {
		o.Project, _ = findProjectDir() // without a project, only built-in releases and archives can be installed
	}
	env := &Env{Store: &release.Store{Dir: dir, Sources: release.DefaultSources()}, Runs: newRuns(o), Render: render, Options: o}
	env.Fleet = &fleet.Fleet{Pool: remote.NewPool(remote.WithDialer(env.dialer()), remote.WithPinned(o.Pinned)), Holder: runlog.Begin{}.WithCurrentProcess().Holder()}
	env.Fleet.SkipTrials = o.SkipTrials
	env.Runs.Machines, env.Runs.Commit = env.Fleet.Pool, sync.OnceValue(func() string { return journal.Commit(o.Project) })
	provider, err := New(env)
	return withTimeoutFactor(provider, max(o.TimeoutFactor, 1)), env, err
}

// Run serves the provider to the engine that started this process, until the engine stops it or exits. The
// functions become the fields of [Env] with those names.
func Run(ctx context.Context, render func(string, hint.Target) string, verify Verifier, sampler reassign.Sampler) error {
	slow, err := timeout.Parse(os.Getenv(timeout.Variable))
	if err != nil {
		return fmt.Errorf("%s: %w", timeout.Variable, err)
	}
	given, err := consent.FromEnvironment(os.Getenv)
	if err != nil {
		return err
	}
	provider, env, err := open(Options{TimeoutFactor: slow, Consent: given, Sampler: sampler}, render)
	if err != nil {
		return err
	}
	defer env.Close()
	env.Verify = verify
	env.siblings, err = siblings.Join(os.Getppid(), func(q claimQuery) []claim { return env.claims(timeout.With(ctx, max(slow, 1)), q) })
	if err != nil {
		return hint.Wrap(err, "set TMPDIR to a writable local directory")
	}
	defer env.siblings.Close()
	done := make(chan error, 1)
	go func() { done <- pulumiprovider.MainContext(ctx, Name, serveWithAliases(provider)) }()
	select {
	case err := <-done:
		return err
	case <-orphaned():
		return errNoEngine
	}
}

// maxMessageBytes limits the size of a message from the engine. Pulumi's official providers use the same limit.
const maxMessageBytes = 400 << 20

// Serve serves the provider on a loopback port for an engine to attach to, until stop is called. After ctx is
// canceled, a Cancel request from the engine interrupts the operations in progress.
func Serve(ctx context.Context, o Options) (port int, stop func() error, err error) {
	provider, env, err := open(o, nil)
	if err != nil {
		return 0, nil, err
	}
	provider = withConcurrencyLimit(ctx, provider, 4*runtime.GOMAXPROCS(0)) // the Pulumi CLI's default parallelism
	server, err := serveWithAliases(provider)(nil)
	if err != nil {
		return 0, nil, errors.Join(err, env.Close())
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, nil, errors.Join(err, env.Close())
	}
	grpcServer := grpc.NewServer(grpc.UnaryInterceptor(intercept(ctx)), grpc.MaxRecvMsgSize(maxMessageBytes))
	pulumirpc.RegisterResourceProviderServer(grpcServer, server)
	go grpcServer.Serve(listener) // returns when the listener is closed
	return listener.Addr().(*net.TCPAddr).Port, func() error {
		grpcServer.Stop()
		return env.Close()
	}, nil
}

// intercept returns the interceptor for all engine RPCs. It ignores Cancel unless the run was interrupted,
// because the engine also sends Cancel when it is done with the provider and may attach again later. It
// converts panics to errors, so that the engine saves the progress made so far.
func intercept(run context.Context) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (resp any, err error) {
		defer func() {
			if r := recover(); r != nil {
				err = fmt.Errorf("provider panicked: %v\n%s", r, debug.Stack())
			}
		}()
		if call.FullMethod == pulumirpc.ResourceProvider_Cancel_FullMethodName && run.Err() == nil {
			return &emptypb.Empty{}, nil
		}
		return handle(ctx, request)
	}
}

// errNoEngine stops a provider whose engine was killed, because nothing would record its changes.
var errNoEngine = errors.New("the Pulumi engine exited, so operations in progress were aborted; the next run will resume them")

// enginePollInterval is how often the provider checks that its engine is still running. Pulumi's health check
// takes up to five minutes to notice, and machines would be modified in the meantime.
const enginePollInterval = time.Second

// orphaned returns a channel that is closed when the parent process exits.
func orphaned() <-chan struct{} {
	gone, parent := make(chan struct{}), os.Getppid()
	go func() {
		defer close(gone)
		for os.Getppid() == parent {
			time.Sleep(enginePollInterval)
		}
	}()
	return gone
}

// withEqualInputsSkipped reports no changes for identical inputs without calling Diff, which compares only inputs. The engine
// diffs every resource twice, and infer derives the resource's schema again each time.
func withEqualInputsSkipped(provider p.Provider) p.Provider {
	diff := provider.Diff
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		if len(req.IgnoreChanges) == 0 && req.Inputs.Equals(req.OldInputs) {
			return p.DiffResponse{}, nil
		}
		return diff(ctx, req)
	}
	return provider
}

// withTimeoutFactor multiplies the machine and broker timeouts of each request by factor.
func withTimeoutFactor(provider p.Provider, factor float64) p.Provider {
	return requests.Wrap(provider, func(ctx context.Context) context.Context { return timeout.With(ctx, factor) })
}
