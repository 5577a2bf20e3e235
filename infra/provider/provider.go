// Package provider is the Pulumi provider "weir". It has three parts, each of which imports only those above it:
//
//   - Package adapter fills the gaps in infer, and knows no resource type.
//   - Package update holds the state of one update, such as claims, phases and moves.
//   - This package has the resources. The method descriptor of each states its identity, passive inputs and handover. Resources that
//     install a component share the operations of package lifecycle.
//
// The provider decides when an update drains, rebalances, skips a deletion or postpones failed checks. The logic for changing
// machines is in provision.
//
// This package is not part of weir's public API.
package provider

import (
	"context"
	_ "embed"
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
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/update"
	stackprogram "weir/infra/stack/program"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/machine/journal"
	"weir/provision/message/hint"
	"weir/provision/network"
	"weir/provision/release"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/consent"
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
	traits, secrets := env.kinds.traits, env.kinds.secrets()
	// Each wrapper receives a request before those above it.
	provider = adapter.WithDefaults(provider, traits)                  // an unset input equals its default
	provider = adapter.WithSchema(provider, schema, Version)           // infer's schema has no descriptions and no Cluster
	provider = update.WithHandover(provider, env.update)               // a rename or replacement must not delete a declared object
	provider = adapter.WithSecrets(provider, secrets)                  // infer drops the secret markers in lists
	provider = adapter.WithUnknowns(provider, traits)                  // infer decodes unknown values as zero
	provider = withRepair(provider, env)                               // a repair applies no edit
	provider = adapter.WithRecording(provider, env.Runs, secrets)      // infer hides the URN, which the run log needs
	provider = adapter.WithHintsLast(provider)                         // the engine receives only an error's text
	provider = adapter.WithDiff(provider, traits, len(env.Pinned) > 0) // not every edit is a change
	provider = update.WithPhases(provider, env.update)                 // whether a phase runs depends on the other resources
	provider = withConfig(provider, env)                               // infer would replace every topic when the configuration changes
	provider = adapter.WithImport(provider, traits)                    // infer would import zero values
	provider = withLocalPaths(provider, env.Project)                   // the state has the paths of one workstation
	if env.Driver == PulumiCLI {
		provider = withRemovalWarnings(provider, env)                    // the CLI shows no plan
		provider = update.WithDeferredChanges(provider, env.update)      // the CLI may not refresh
		provider = adapter.WithRenderedCommands(provider, env.rendering) // the CLI prints hints as they are
	}
	return provider, err
}

// inferred builds the provider by inferring its resources from their Go types.
func inferred(env *Env) (p.Provider, error) {
	if err := env.register(); err != nil {
		return p.Provider{}, err
	}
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
		WithResources(env.kinds.resources()...).
		WithFunctions(infer.Function(&GetTopic{env}), infer.Function(&GetTopics{env})).
		Build()
}

// schema is the Pulumi package schema. It is written by make generate, which takes the descriptions from the
// comments on the resource types and their fields.
//
//go:embed schema.json
var schema []byte

// open creates a provider and its environment.
func open(o Options, driver Driver, cli CLI) (p.Provider, *Env, error) {
	dir, err := release.DefaultDir()
	if err != nil {
		return p.Provider{}, nil, err
	}
	if o.Project == "" {
		o.Project, _ = findProjectDir() // without a project, only built-in releases and archives can be installed
	}
	if driver == PulumiCLI && o.Project != "" {
		_ = createWorkDir(o.Project) // a read-only project works without run logs
	}
	env := &Env{Store: &release.Store{Dir: dir, Sources: release.DefaultSources()}, Runs: newRuns(o), Driver: driver, CLI: cli, Options: o}
	env.connect()
	env.Runs.Machines, env.Runs.Commit = env.Fleet.Pool, sync.OnceValue(func() string { return journal.Commit(o.Project) })
	provider, err := New(env)
	provider = adapter.WithContext(provider, func(ctx context.Context) context.Context {
		return timeout.With(env.Network.WithDistance(ctx), max(o.TimeoutFactor, 1))
	})
	return provider, env, err
}

// Run serves the provider to the engine that started this process, until the engine stops it or exits.
func Run(ctx context.Context, cli CLI, sampler reassign.Sampler) error {
	slow, err := timeout.Parse(os.Getenv(timeout.Variable))
	if err != nil {
		return fmt.Errorf("%s: %w", timeout.Variable, err)
	}
	given, err := consent.FromEnvironment(os.Getenv)
	if err != nil {
		return err
	}
	n := network.New()
	defer n.Close()
	options := Options{Network: n, TimeoutFactor: slow, Consent: given, Sampler: sampler}
	provider, env, err := open(options, PulumiCLI, cli)
	if err != nil {
		return err
	}
	defer env.Close()
	leave, err := env.update.Join(timeout.With(ctx, max(slow, 1)), os.Getppid())
	if err != nil {
		return hint.Wrap(err, "set TMPDIR to a writable local directory")
	}
	defer leave()
	if err := env.sshConfig.join(ctx, os.Getppid(), stackprogram.StackSSHConfig(env.Project)); err != nil {
		return err
	}
	defer env.sshConfig.siblings.Close()
	done := make(chan error, 1)
	go func() {
		done <- pulumiprovider.MainContext(ctx, Name, adapter.ServeWithAliases(Name, Version, provider))
	}()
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
	provider, env, err := open(o, Ops, CLI{})
	if err != nil {
		return 0, nil, err
	}
	provider = adapter.WithConcurrencyLimit(ctx, provider, env.kinds.traits, 4*runtime.GOMAXPROCS(0)) // the Pulumi CLI's default parallelism
	server, err := adapter.ServeWithAliases(Name, Version, provider)(nil)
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
