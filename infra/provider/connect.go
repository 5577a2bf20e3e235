package provider

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/connect"
	"weir/provision/connect/rest"
	"weir/provision/fleet/departure"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/release/plugin"
	"weir/provision/remote/address"
	"weir/provision/remote/timeout"
)

// Connect is a cluster of Kafka Connect workers. A change restarts them one at a time, and waits for their tasks.
// The workers' internal topics and ACLs must exist.
type Connect struct {
	lifecycle.Resource[ConnectArgs, *ConnectArgs, ConnectState]
}

func newConnect(env *Env) *Connect {
	return &Connect{lifecycle.Resource[ConnectArgs, *ConnectArgs, ConnectState]{
		Env:     env.lifecycle,
		State:   func(a ConnectArgs, seen lifecycle.Seen) ConnectState { return ConnectState{a, seen} },
		Args:    func(s *ConnectState) *ConnectArgs { return &s.ConnectArgs },
		Certify: env.certifyConnect, Certified: []string{authorityKey, certificatesKey},
		Guard: env.guardConnect,
	}}
}

func (c *Connect) descriptor() descriptor {
	d := installed(infer.Resource(c), "cluster")
	d.traits.Defaults = adapter.Defaults{"plugins": adapter.Empty}
	return d
}

// ConnectWorker is a machine that runs a Kafka Connect worker.
type ConnectWorker struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The address that the other workers use to reach it.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
}

func (w ConnectWorker) place() (string, lifecycle.Connection) { return w.Machine, w.Connection }

// ConnectArgs holds the inputs of the Connect resource.
type ConnectArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The machines that run a worker.
	Workers []ConnectWorker `pulumi:"workers"`
	// The brokers' client addresses, as host:port. If the list only grows and already had three entries, the workers keep
	// the previous one and do not restart.
	Bootstrap []string `pulumi:"bootstrap"`
	// The workers' credentials for a secured cluster. Omit them for an unauthenticated cluster.
	Login *JobLogin `pulumi:"login,optional"`
	// The Kafka release that the workers run.
	Release *Release `pulumi:"release,optional"`
	// The connector plugins. Each has its own class loader.
	Plugins []Plugin `pulumi:"plugins,optional"`
	// The port of the REST API. Defaults to 8083.
	Port *int `pulumi:"port,optional"`
	// The maximum heap size of each worker. Defaults to 512m.
	Heap *string `pulumi:"heap,optional"`
	// JVM options that replace the default garbage collector settings.
	JVMOptions *string `pulumi:"jvmOptions,optional"`
	// Settings that are merged into worker.properties.
	Config map[string]string `pulumi:"config,optional"`
	// Computed: the CA of the REST API, which signs only the workers' certificates.
	Authority *Certificate `pulumi:"authority,optional"`
	// Computed: the certificate of each worker's REST API, by machine.
	Certificates map[string]Certificate `pulumi:"certificates,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	lifecycle.OnMachines
}

// ConnectState holds the inputs of the Connect resource and the observed state of its machines.
type ConnectState struct {
	ConnectArgs
	lifecycle.Seen
}

// certifyConnect issues the workers' Kafka certificate and their REST certificates, or keeps the previous ones. It also
// keeps the previous bootstrap servers if possible.
func (e *Env) certifyConnect(ctx context.Context, c, was *ConnectArgs) error {
	previousCA, previous := convert(was.Authority, Certificate.pair), was.Spec().Certificates
	if previousCA == nil {
		readCtx, cancel := timeout.Limit(ctx, adminpool.DescribeTimeout)
		defer cancel()
		previousCA, previous = connect.InstalledCertificates(readCtx, c.Spec(), e.connectClient(c.Workers, c.Port).Workers())
	}
	ca, issued, err := connect.Certify(c.Spec(), previousCA, previous, time.Now())
	if err != nil {
		return err
	}
	c.Authority, c.Certificates = new(certificateOf(ca)), certificatesOf(issued)
	c.Bootstrap = connect.Bootstrap(was.Bootstrap, c.Bootstrap)
	return c.Login.certify(ctx, e, was.Login)
}

func (c *ConnectArgs) Software() *lifecycle.Software {
	s := c.Release.forComponent(connect.Component, &c.Digest)
	base := s.Lock
	s.Lock = func(project string) (release.Lock, error) {
		l, err := base(project)
		if err != nil {
			return release.Lock{}, err
		}
		return connect.Release(l, pluginsOf(c.Plugins), project)
	}
	if len(c.Plugins) > 0 {
		s.Property = "plugins"
	}
	return s
}

// Spec converts the arguments to the workers' spec.
func (c *ConnectArgs) Spec() connect.Spec {
	installed := c.Software().Release()
	s := connect.Spec{
		KafkaVersion: installed.Version, Release: installed, Login: c.Login.properties(), Plugins: pluginsOf(c.Plugins),
		CA: value(c.Authority).Certificate, CAKey: value(c.Authority).PrivateKey, Certificates: map[string]certificate.Pair{},
	}
	for _, w := range c.Workers {
		s.Workers = append(s.Workers, jvm.Node{Machine: w.Machine, Address: w.Address})
	}
	for machine, issued := range c.Certificates {
		s.Certificates[machine] = issued.pair()
	}
	carry.Copy(&s, c)
	return s.WithDefaults()
}

func (c *ConnectArgs) DesiredState() (lifecycle.Targets, error) {
	states, err := connect.States(c.Spec())
	return targetsOf(c.Workers, states, err)
}

// NodeIDs returns an empty set. Workers have no IDs, so no machine ever replaces another.
func (c *ConnectArgs) NodeIDs() *lifecycle.NodeIDs {
	return &lifecycle.NodeIDs{At: "workers", Retired: &[]lifecycle.Retired{}}
}

// DeletesData returns true, because the workers keep their state in Kafka.
func (c *ConnectArgs) DeletesData() bool { return true }

func (e *Env) guardConnect(_ context.Context, c *ConnectArgs, previous []*ConnectArgs, departures departure.List) (lifecycle.Guarded, error) {
	change, err := connect.ChangeTo(c.Spec(), specsOf(previous))
	if change.ChangesLoginKeys && len(previous) > 0 {
		e.update.WorkerLogins.Store(c.Cluster, strings.Join(c.Spec().LoginKeys(), ", "))
	}
	leaving := departures.Leaving()
	for _, name := range slices.Sorted(maps.Keys(leaving)) {
		change.Leaving = append(change.Leaving, e.Fleet.Pool.On(leaving[name].Host))
	}
	return lifecycle.Guarded{Guard: &connect.Workers{Client: e.connectClient(c.Workers, c.Port, previous...), Change: change}}, err
}

// connectClient returns a client for the REST API of at least one worker. It falls back to the ports in previous.
func (e *Env) connectClient(workers []ConnectWorker, port *int, previous ...*ConnectArgs) *rest.Client {
	var all []rest.Worker
	for _, w := range workers {
		worker := rest.NewWorker(w.Machine, w.Address, valueOr(port, connect.DefaultPort), e.Fleet.Pool.On(w.Connection.Host(w.Machine)))
		for _, before := range previous {
			if former := address.WithPort(w.Address, valueOr(before.Port, connect.DefaultPort)); former != worker.Address {
				worker.FormerAddresses = append(worker.FormerAddresses, former)
			}
		}
		all = append(all, worker)
	}
	return rest.NewClient(all)
}

// samePlugins reports whether two lists declare the same plugins.
func samePlugins(a, b []Plugin) bool {
	return slices.EqualFunc(pluginsOf(a), pluginsOf(b), plugin.Plugin.Equal)
}
