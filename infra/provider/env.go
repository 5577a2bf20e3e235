package provider

import (
	"cmp"
	"errors"
	"net"
	"sync"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/siblings"
	"weir/provision/fleet"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
)

// Env holds the dependencies shared by all resources.
type Env struct {
	Fleet *fleet.Fleet
	Store *release.Store
	// Direct dials from this host. If it is nil, a net.Dialer is used.
	Direct remote.Dialer
	// Runs records the provider's activity. If it is nil, nothing is recorded.
	Runs *Runs
	// Render rewrites the commands in a message for the Pulumi CLI. It is nil if ops runs the engine.
	Render func(string, hint.Target) string
	// Verify runs the checks of ops verify. It is nil if ops runs the engine, because ops then runs them, and the preflight checks, itself.
	Verify Verifier
	Options

	// declared holds the inputs that the engine has checked, and stored the states that it has refreshed or handed over.
	declared, stored observed
	// constructed holds the identities of the Cluster resources' children. The engine checks only those within --target.
	constructed observed
	// awaitsCreation has a bool for each checked URN.
	awaitsCreation sync.Map
	// siblings is nil if this process serves all of the engine's providers.
	siblings *siblings.Member[claimQuery, []claim]

	update           updateState
	moves            moveQueue
	client           configuredClient
	admins           adminpool.Cache
	containers       containers
	newPartitions    partitionLimit
	plannedRetention expiry.Planned
	// clusters maps the names of the clusters to the names of their Cluster resources.
	clusters sync.Map
	// connectorLocks maps the names of the clusters to the mutexes of lockConnectors.
	connectorLocks sync.Map
	// workerLogins maps the name of a cluster to the settings of its Connect workers' login, if this run changes their names.
	workerLogins sync.Map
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

// dialer returns a dialer that fails fast for containers that are known not to be running.
func (e *Env) dialer() remote.Dialer {
	return remote.WithContainerCheck(cmp.Or[remote.Dialer](e.Direct, &net.Dialer{}), e.containers.state)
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
	return adminpool.Clients{Fleet: e.Fleet, Direct: e.dialer(), Cache: &e.admins}
}

// machines returns the machines in Hosts, without connecting to them.
func (e *Env) machines() (all []remote.Runner) {
	for _, h := range e.Hosts {
		all = append(all, e.Fleet.Pool.On(h))
	}
	return all
}

// Close closes the connections to brokers and machines, and the run logs.
func (e *Env) Close() error {
	return errors.Join(e.client.close(), e.admins.Close(), e.Fleet.Pool.Close(), e.Runs.Close())
}

// Runs records the provider's activity.
type Runs = recorder.Runs

// lifecycle returns the current settings for the operations on components.
func (e *Env) lifecycle() *lifecycle.Env {
	return &lifecycle.Env{
		Fleet: e.Fleet, Store: e.Store, Project: e.Project, KeepData: e.KeepData, SkipUnreachable: e.SkipUnreachable,
		ConfirmedReplacements: e.ReplaceMachines, Abandoned: e.AbandonMachines, ContainerPlan: e.containers.plan,
	}
}
