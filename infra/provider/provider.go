// Package provider is the Pulumi provider "weir": the lifecycle of the
// resources Machine, Host, ZooKeeper, Kafka, Hdfs, Topic, User, Job, Spark, SparkJob, Metrics and
// Monitoring. It decodes what
// the engine sends, calls provision, and encodes what came of it; how a
// machine is changed is not known here.
package provider

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	requests "github.com/pulumi/pulumi-go-provider/middleware/context"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"weir/provision/certificate"
	"weir/provision/fleet"
	"weir/provision/programs"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

// Name is the provider's, and the package of its resources.
const Name = "weir"

// Version is the provider's.
var Version = programs.Version

// timeUnit is the precision of durations in messages.
const timeUnit = 10 * time.Millisecond

// Env holds what the resources share.
type Env struct {
	Fleet *fleet.Fleet
	Store *release.Store
	// Runs records what is done; nil if nothing is recorded.
	Runs *Runs
	Options

	admins     admins
	containers containers
}

// dialer makes connections, and asks no container that is known not to be there.
func (e *Env) dialer() remote.Dialer { return remote.Present(&net.Dialer{}, e.containers.state) }

// New builds the provider around its connections to machines.
func New(env *Env) (p.Provider, error) {
	provider, err := inferred(env)
	return withRecording(withDeleteBeforeReplace(withSecrets(withSchema(provider))), env.Runs), err
}

// inferred builds the provider from the types of its resources.
func inferred(env *Env) (p.Provider, error) {
	return infer.NewProviderBuilder().
		WithNamespace(Name).
		WithDisplayName("weir").
		WithDescription("Kafka stream clusters on machines you own, over SSH.").
		WithLicense("Apache-2.0").
		WithGoImportPath("weir/infra/weir").
		WithLanguageMap(map[string]any{"go": map[string]any{
			"importBasePath": "weir/infra/weir", "respectSchemaVersion": true,
		}}).
		WithModuleMap(map[tokens.ModuleName]tokens.ModuleName{"provider": "index"}).
		WithResources(
			infer.Resource(&Machine{env}), infer.Resource(newHost(env)), infer.Resource(newZooKeeper(env)),
			infer.Resource(newKafka(env)), infer.Resource(&Topic{env}), infer.Resource(&User{env}), infer.Resource(newJob(env)), infer.Resource(newHdfs(env)),
			infer.Resource(newSpark(env)), infer.Resource(newSparkJob(env)), infer.Resource(newMetrics(env)),
			infer.Resource(newMonitoring(env)),
		).
		Build()
}

// schema describes the resources to programs. Its descriptions are the comments of their types and fields, from which
// make generate writes it.
//
//go:embed schema.json
var schema []byte

// described has the provider show that schema.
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

// open makes a provider with its connections.
func open(o Options) (p.Provider, *Env, error) {
	dir, err := release.DefaultDir()
	if err != nil {
		return p.Provider{}, nil, err
	}
	env := &Env{Store: &release.Store{Dir: dir, Sources: release.DefaultSources()}, Runs: newRuns(o), Options: o}
	env.Fleet = &fleet.Fleet{Pool: remote.NewPool(remote.WithDialer(env.dialer()), remote.WithPinned(o.Pinned)), Holder: runlog.Begin{}.WithCurrentProcess().Holder()}
	provider, err := New(env)
	if len(o.Pinned) > 0 {
		provider = ignoreLogins(provider)
	}
	return withTimeoutFactor(provider, max(o.Slow, 1)), env, err
}

// Run serves the provider to the engine that has started this process, until it is told to stop.
func Run(ctx context.Context) error {
	slow, err := timeout.Parse(os.Getenv(timeout.Variable))
	if err != nil {
		return fmt.Errorf("%s: %w", timeout.Variable, err)
	}
	phase, err := caPhaseFromEnvironment()
	if err != nil {
		return err
	}
	provider, env, err := open(Options{Slow: slow, CAPhase: phase})
	if err != nil {
		return err
	}
	defer env.Close()
	done := make(chan error, 1)
	go func() { done <- provider.Run(ctx, Name, Version) }()
	select {
	case err := <-done:
		return err
	case <-orphaned():
		return errNoEngine
	}
}

// maxMessage limits the size of a message from the engine, in bytes; it is the limit of Pulumi's own providers.
const maxMessageBytes = 400 << 20

// Serve serves the provider on a port of this computer, until it is closed, to an engine that attaches to it. The end of
// ctx interrupts what it does, once the engine says so.
func Serve(ctx context.Context, o Options) (port int, stop func() error, err error) {
	provider, env, err := open(o)
	if err != nil {
		return 0, nil, err
	}
	server, err := p.RawServer(Name, Version, provider)(nil)
	if err != nil {
		return 0, nil, errors.Join(err, env.Close())
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, nil, errors.Join(err, env.Close())
	}
	grpcServer := grpc.NewServer(grpc.UnaryInterceptor(intercept(ctx)), grpc.MaxRecvMsgSize(maxMessageBytes))
	pulumirpc.RegisterResourceProviderServer(grpcServer, server)
	go grpcServer.Serve(listener) //nolint:errcheck // it ends with the listener
	return listener.Addr().(*net.TCPAddr).Port, func() error {
		grpcServer.Stop()
		return env.Close()
	}, nil
}

// intercept returns an interceptor for all calls of the engine. It ignores Cancel until the run is interrupted: the engine
// also sends it when it no longer needs the provider, and may attach again. It turns a panic into an error, so that
// the engine saves what was done before.
func intercept(run context.Context) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (resp any, err error) {
		defer func() {
			if r := recover(); r != nil {
				err = fmt.Errorf("the provider panicked: %v\n%s", r, debug.Stack())
			}
		}()
		if call.FullMethod == pulumirpc.ResourceProvider_Cancel_FullMethodName && run.Err() == nil {
			return &emptypb.Empty{}, nil
		}
		return handle(ctx, request)
	}
}

// errNoEngine ends a provider whose engine was killed: no process would record what it does.
var errNoEngine = errors.New("the engine has ended: what was under way is given up, and the next run finishes it")

// engineLook is the interval at which a provider checks that its engine still runs. Pulumi's
// own health check notices its end after up to five minutes, in which machines would be
// changed.
const enginePollInterval = time.Second

// orphaned returns a channel that is closed when the process that started this one has ended.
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

// Options holds the settings of one run of ops. They are all zero where the pulumi CLI runs the provider.
type Options struct {
	// Log is the file of the run's log, and Plans that of a preview's plans; either may be empty.
	Log, Plans string
	// Scripts says that plans are to have the scripts, too.
	Scripts bool
	// Pinned are the machines as the stack file has them now. The engine looks at machines by what was applied last: one
	// that was reinstalled since has another key, and another person other files to log in with.
	Pinned []remote.Host
	// Slow multiplies the timeouts for answers of machines and brokers; 0 means 1.
	Slow float64
	// KeepData has data stay although deleteData was applied.
	KeepData bool
	// PassOver has what is removed from machines that cannot be reached be told
	// of and given up; else that is an error.
	PassOver bool
	// MovesLater says that ops changes topics' numbers of replicas after this run.
	MovesLater bool
	// DrainedFirst lists brokers that a preview treats as empty, because up drains them before it plans.
	DrainedFirst []int32
	// GiveUp are topics whose only copies may be lost with a broker's data.
	GiveUp []string
	// Renew requests new keys and certificates for all nodes.
	Renew bool
	// CAPhase is the phase of a CA rotation that the user has confirmed. If it is empty, a rotation stays in its phase.
	CAPhase certificate.Phase
	// Rotate has the users who are to get a new password, and when that was asked for.
	Rotate map[string]string
	// Finish says that the steps that cannot be undone were confirmed.
	Finish bool
	// CloseAnyway has a cluster refuse clients that are still connected without a key.
	CloseAnyway bool
}

// withTexts returns inputs whose settings are texts: programs in YAML have numbers and booleans there, as
// stack files do.
func stringifyConfig(inputs property.Map) property.Map {
	const key = "config"
	given, ok := inputs.GetOk(key)
	if !ok || !given.IsMap() {
		return inputs
	}
	settings := given.AsMap()
	for name, v := range settings.All {
		switch {
		case v.IsNumber():
			settings = settings.Set(name, property.WithGoValue(v, strconv.FormatFloat(v.AsNumber(), 'f', -1, 64)))
		case v.IsBool():
			settings = settings.Set(name, property.WithGoValue(v, strconv.FormatBool(v.AsBool())))
		}
	}
	return inputs.Set(key, property.WithGoValue(given, settings))
}

// patient has each request wait so many times longer than usual for an answer of a
// machine or broker.
func withTimeoutFactor(provider p.Provider, factor float64) p.Provider {
	return requests.Wrap(provider, func(ctx context.Context) context.Context { return timeout.With(ctx, factor) })
}
