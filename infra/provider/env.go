package provider

import (
	"cmp"
	"errors"
	"net"
	"os"
	"path/filepath"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/fleet"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/network"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
	"weir/provision/workstation/runlog"
)

// Env holds the dependencies shared by all resources.
type Env struct {
	Fleet *fleet.Fleet
	Store *release.Store
	// Direct dials from this host. If it is nil, the network's dialer is used.
	Direct remote.Dialer
	// Runs records the provider's activity. If it is nil, nothing is recorded.
	Runs *Runs
	// Driver is the program that runs the engine. CLI is required for [PulumiCLI].
	Driver Driver
	CLI    CLI
	Options

	kinds  descriptors
	update *update.State
	// brokers passes each Kafka resource's change to the cluster's phases.
	brokers        update.Inputs[brokerChange]
	client         configuredClient
	admins         adminpool.Cache
	containers     containers
	sshConfig      sharedSSHConfig
	passwordChecks passwordChecks
}

// Options holds the settings of one ops run. When the pulumi CLI runs the provider, a few of them come from
// environment variables, and the others are zero.
type Options struct {
	// Project is the project directory, which holds the lock files of releases that are not built into weir. It
	// defaults to the directory of the Pulumi project that the engine is running.
	Project string
	// Log is the path of the run log, and Plans is the path that a preview writes its plans to. Either may be
	// empty.
	Log, Plans string
	// Scripts includes the generated scripts in plans.
	Scripts bool
	// Pinned holds the connection settings from the current stack file. They override the last applied
	// settings, which the engine uses for a refresh: a reinstalled machine has a new host key, and each user
	// has different key files.
	Pinned []remote.Host
	// Hosts holds all machines of the current stack file, including containers.
	Hosts []remote.Host
	// Network holds the connections, which outlive the provider. It is required.
	Network *network.Network
	// TimeoutFactor multiplies the timeouts for requests to machines and brokers. Zero means 1.
	TimeoutFactor float64
	// KeepData preserves data even if deleteData was applied.
	KeepData bool
	// SkipUnreachable skips unreachable machines with a warning during a removal, instead of failing.
	SkipUnreachable bool
	// SkipTrials is for a new, disposable cluster. The trials protect running services, and take a quarter of a secured broker's start.
	SkipTrials bool
	// Sampler measures the traffic for kafka.balanceTraffic. ops supplies it, because it shares the code with the exporter.
	Sampler reassign.Sampler
	consent.Consent
	// Repair is nil unless the run is a repair.
	Repair *Repair
	// Renew requests new keys and certificates for all nodes.
	Renew bool
	// Rotate maps each user whose password should be rotated to the time of the request.
	Rotate map[string]string
}

// connect gives the provider its connections to the machines.
func (e *Env) connect() {
	dialer := remote.WithContainerCheck(&net.Dialer{}, e.containers.state)
	e.Fleet = &fleet.Fleet{
		Pool:       e.Network.Machines(remote.WithDialer(dialer), remote.WithPinned(e.Pinned)),
		Holder:     runlog.Begin{}.WithCurrentProcess().Holder(),
		SkipTrials: e.SkipTrials,
	}
}

// root returns the project directory, or "" if there is no project initialized by ops.
func (e *Env) root() string {
	if e == nil || e.Runs == nil {
		return ""
	}
	return e.Runs.Root
}

// clients returns the source of the clusters' admin clients.
func (e *Env) clients() adminpool.Clients {
	direct := remote.WithContainerCheck(cmp.Or(e.Direct, e.Network.Direct()), e.containers.state)
	return adminpool.Clients{Fleet: e.Fleet, Direct: direct, Network: e.Network, Cache: &e.admins}
}

// machines returns the machines in Hosts, without connecting to them.
func (e *Env) machines() (all []remote.Runner) {
	for _, h := range e.Hosts {
		all = append(all, e.Fleet.Pool.On(h))
	}
	return all
}

// Close closes the clients and the run logs.
func (e *Env) Close() error { return errors.Join(e.client.close(), e.admins.Close(), e.Runs.Close()) }

// Runs records the provider's activity.
type Runs = recorder.Runs

// lifecycle returns the current settings for the operations on components.
func (e *Env) lifecycle() *lifecycle.Env {
	return &lifecycle.Env{
		Fleet: e.Fleet, Store: e.Store, Project: e.Project, KeepData: e.KeepData, SkipUnreachable: e.SkipUnreachable,
		ConfirmedReplacements: e.ReplaceMachines, Abandoned: e.AbandonMachines, ContainerPlan: e.containers.plan,
		OnDrift: e.Repair.noteDrift,
	}
}

// createWorkDir creates the project's .weir directory, which Git ignores, as ops does before its first run.
func createWorkDir(root string) error {
	dir := filepath.Join(root, workDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	ignore := filepath.Join(dir, ".gitignore")
	if _, err := os.Lstat(ignore); err == nil {
		return nil
	}
	return os.WriteFile(ignore, []byte("*\n"), 0o644)
}

// newRuns returns a Runs for the given options. Run logs are only created if the project has a .weir directory.
// WEIR_ROOT sets the project directory if it is not an ancestor of the provider binary, for example
// because bin is a symlink.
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
