package provider

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/carry"
	"weir/provision/fleet/departure"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/policy"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
	"weir/provision/zookeeper"
)

// Kafka manages the brokers and controllers of a cluster. A change restarts them one machine at a time, with
// the active controller last. They form a single resource because the order is only known at the time of the
// change.
type Kafka struct {
	lifecycle.Resource[KafkaArgs, *KafkaArgs, KafkaState]
	env *Env
}

func newKafka(env *Env) *Kafka {
	return &Kafka{lifecycle.Resource[KafkaArgs, *KafkaArgs, KafkaState]{
		Env: env.lifecycle,
		State: func(a KafkaArgs, seen lifecycle.Seen) KafkaState {
			return KafkaState{KafkaArgs: a, Seen: seen, Bootstrap: a.Spec().Bootstrap(), Trust: a.trust()}
		},
		Args:    func(s *KafkaState) *KafkaArgs { return &s.KafkaArgs },
		Certify: env.certifyKafka, Certified: []string{authorityKey, oldAuthorityKey, certificatesKey},
		Guard: env.guardBrokers,
		CheckDeclared: func(k *KafkaArgs, previous []*KafkaArgs, departures departure.List) error {
			return policy.CheckDeclaredReplacements(k.declaration(), kafkaDeclarations(previous), departures)
		},
		SpareGate: func(ctx context.Context, k *KafkaArgs, machine string) (func(context.Context) error, error) {
			return k.change(ctx, env).SpareGate(ctx, machine)
		},
		CheckReturned:      env.forReturnedNodes(policy.Change.CheckReturned),
		UnregisterReturned: env.forReturnedNodes(policy.Change.UnregisterReturned),
		Hint:               unsecuredWarning,
		Inspect:            env.inspectBrokers,
		Done: func(ctx context.Context, k *KafkaArgs) {
			if k.TLS != nil && k.Authority != nil {
				if err := k.caStore(env).Sync(k.Authority.pair()); err != nil {
					recorder.Warn(ctx, err.Error())
				}
			}
			archiveClasses(ctx, env, k.all(), k.serviceOn)
		},
	}, env}
}

const kafkaKind update.Kind = "Kafka"

// kafkaIdentity returns the identity of a cluster's Kafka resource.
func kafkaIdentity(name string) update.Identity { return update.Identity{Kind: kafkaKind, Name: name} }

func (k *Kafka) descriptor() descriptor {
	d := installed(infer.Resource(k), "cluster")
	d.traits.Passive = []string{topicMinISRKey, "balance", "balanceTraffic"} // editing a topic must not need healthy brokers
	d.traits.Defaults = adapter.Defaults{
		"mode": property.New(string(kafka.ZooKeeper)), "receipt": property.New(true), "controllers": adapter.Empty,
		"listeners": adapter.Empty, "externalListeners": adapter.Empty, "overrides": adapter.Empty,
		"plugins": adapter.Empty,
	}.WithFields[kafka.Options]()
	d.rules.HandOver, d.removalWarnings = k.handOver, k.removalWarnings
	return d
}

// KafkaBroker is one broker and its machine.
type KafkaBroker struct {
	Server
	// The broker's rack, or failure domain. Replicas are spread across racks.
	Rack *string `pulumi:"rack,optional"`
}

// KafkaController is a dedicated controller and its machine.
type KafkaController struct{ Server }

// KafkaListener is a listener that is configured on every broker or controller.
type KafkaListener struct {
	// The listener's name in Kafka's configuration, in uppercase.
	Name string `pulumi:"name"`
	// The security protocol: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
	Protocol string `pulumi:"protocol"`
	// The listener's port, which is the same on every broker.
	Port int `pulumi:"port"`
}

// KafkaOverride replaces some settings for the brokers on the given machines.
type KafkaOverride struct {
	// The names of machines that run a broker.
	Machines []string `pulumi:"machines"`
	// The JVM heap size of these brokers.
	Heap *string `pulumi:"heap,optional"`
	// The JVM options of these brokers, which replace jvmOptions.
	JVMOptions *string `pulumi:"jvmOptions,optional"`
	// The log directories of these brokers, which replace dataDir and moreDataDirs.
	DataDirs []string `pulumi:"dataDirs,optional"`
	// Settings that are merged into config for these brokers.
	Config map[string]string `pulumi:"config,optional"`
}

// KafkaArgs holds the declared settings of the brokers and controllers.
type KafkaArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The brokers, one per machine.
	Brokers []KafkaBroker `pulumi:"brokers"`
	// The dedicated controllers. If unset in kraft mode, the brokers in voters are the controllers (combined mode).
	Controllers []KafkaController `pulumi:"controllers,optional"`
	// The ZooKeeper ensemble's client addresses, as host:port. Omit them in kraft mode.
	ZooKeeper []string `pulumi:"zookeeper,optional"`
	// The metadata mode, zookeeper or kraft. Defaults to zookeeper.
	Mode *string `pulumi:"mode,optional"`
	// The port of the plaintext listener. Defaults to 9092.
	Port *int `pulumi:"port,optional"`
	// The bind address: 0.0.0.0 or :: to listen on all interfaces. By default, each broker binds to its own
	// address.
	Bind *string `pulumi:"bind,optional"`
	// Custom listeners, used instead of port, tls and security. List the inter-broker listener first, and name
	// the controller listener CONTROLLER.
	Listeners []KafkaListener `pulumi:"listeners,optional"`
	// Further listeners that have their own advertised addresses.
	ExternalListeners []KafkaExternalListener `pulumi:"externalListeners,optional"`
	// Server settings with secret values, such as ssl.keystore.password.
	Secrets map[string]string `pulumi:"secrets,optional" provider:"secret"`
	// Settings for the brokers on some machines. Later entries take precedence.
	Overrides []KafkaOverride `pulumi:"overrides,optional"`
	kafka.Options
	// Additional log directories besides dataDir, typically on other disks (JBOD).
	MoreDataDirs []string `pulumi:"moreDataDirs,optional"`
	// Whether a change that restarts brokers produces numbered canary records to a dedicated topic and counts
	// them at the end. Defaults to true.
	Receipt *bool `pulumi:"receipt,optional"`
	// Whether an edit of the retention or cleanup policy that expires records is refused unless $WEIR_EXPIRE_RECORDS
	// lists the topic. Defaults to true.
	RequireConfirmation *bool `pulumi:"requireConfirmation,optional"`
	// The min.insync.replicas that each topic will have. Before the first restart, a higher topic-level value is lowered to it, so
	// that the topic stays writable. Changing it causes no update.
	TopicMinInsyncReplicas map[string]int `pulumi:"topicMinInsyncReplicas,optional"`
	// Whether removed brokers are drained, and a Rebalance resource moves replicas to new ones: always, never, or ask, which
	// requires $WEIR_DRAIN or $WEIR_REBALANCE. Defaults to ask. Changing it causes no update.
	Balance *string `pulumi:"balance,optional"`
	// Whether those moves even out traffic too. Changing it causes no update.
	BalanceTraffic *bool `pulumi:"balanceTraffic,optional"`
	// Adds TLS listeners for clients and for inter-broker traffic. If unset, TLS is disabled.
	TLS *KafkaTLS `pulumi:"tls,optional"`
	// Computed: the cluster's CA, which signs the brokers' certificates.
	Authority *Certificate `pulumi:"authority,optional"`
	// Computed: the CA that is being rotated out, which signs for new nodes until the certificates are reissued.
	OldAuthority *Certificate `pulumi:"oldAuthority,optional"`
	// Computed: the brokers' certificates, keyed by machine name.
	Certificates map[string]Certificate `pulumi:"certificates,optional"`
	// Computed: the issuer chain of your own CA.
	Chain *string `pulumi:"chain,optional"`
	// Enables authentication on every listener and enforces ACLs. If unset, any client can perform any
	// operation.
	Security *KafkaSecurity `pulumi:"security,optional"`
	// Third-party JARs for the brokers and controllers.
	Plugins []Plugin `pulumi:"plugins,optional"`
	// Computed: the cluster's current feature levels, set only if this run will raise them.
	Levels map[string]int `pulumi:"levels,optional"`
	JavaService
}

// KafkaState holds the stored state of the brokers and controllers.
type KafkaState struct {
	KafkaArgs
	lifecycle.Seen
	// The brokers' bootstrap addresses.
	Bootstrap []string `pulumi:"bootstrap"`
	// The CA certificate that clients use to verify the brokers over TLS.
	Trust *string `pulumi:"trust,optional"`
}

func (k *KafkaArgs) servers() (all servers) {
	for i := range k.Brokers {
		all = append(all, &k.Brokers[i].Server)
	}
	return all
}

// all returns the brokers and the dedicated controllers.
func (k *KafkaArgs) all() servers {
	all := k.servers()
	for i := range k.Controllers {
		all = append(all, &k.Controllers[i].Server)
	}
	return all
}

func (k *KafkaArgs) NodeIDs() *lifecycle.NodeIDs { return k.servers().numbered("brokers", &k.Retired) }

func (k *KafkaArgs) Software() *lifecycle.Software {
	return withPlugins(k.Release.forComponent(kafka.Component, &k.Digest), pluginsOf(k.Plugins))
}

// Spec converts the arguments to a Kafka spec.
func (k *KafkaArgs) Spec() kafka.Spec {
	s := kafka.Spec{Version: k.Software().Version, Service: k.service(k.Software().Release())}
	carry.Copy(&s, k)
	s.Layout.MoreDataDirs = k.MoreDataDirs
	if k.Port != nil {
		s.Listeners = []kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: *k.Port}}
	}
	if len(k.Listeners) > 0 {
		var custom []kafka.Listener
		for _, l := range k.Listeners {
			custom = append(custom, kafka.Listener(l))
		}
		s.Listen(custom)
	}
	for _, o := range k.Overrides {
		var override kafka.Override
		carry.Copy(&override, o)
		s.Overrides = append(s.Overrides, override)
	}
	s.TLS, s.ExternalListeners = k.tls(), k.externalListeners()
	s.Security = k.Security.spec()
	s.Plugins = pluginsOf(k.Plugins)
	for _, b := range k.Brokers {
		s.Brokers = append(s.Brokers, kafka.Broker{Machine: b.Machine, ID: int32(b.ID), Address: b.Address, Bind: value(k.Bind), Rack: value(b.Rack), After: k.after(b)})
	}
	for _, c := range k.Controllers {
		s.Controllers = append(s.Controllers, kafka.Controller{Machine: c.Machine, ID: int32(c.ID), Address: c.Address, Bind: value(k.Bind)})
	}
	return s.WithDefaults()
}

// after returns the systemd units that the broker starts after at boot.
func (k *KafkaArgs) after(b KafkaBroker) []string {
	for _, z := range k.ZooKeeper {
		if strings.HasPrefix(z, b.Address+":") || strings.HasPrefix(z, "["+b.Address+"]:") {
			return []string{zookeeper.Unit}
		}
	}
	return nil
}

func (k *KafkaArgs) DesiredState() (lifecycle.Targets, error) {
	states, err := kafka.States(k.Spec())
	return targetsOf(k.all(), states, err)
}

// unsecuredWarning returns a warning if the cluster accepts unauthenticated clients, or "".
func unsecuredWarning(k *KafkaArgs) string {
	if !k.Spec().Open() {
		return ""
	}
	if len(k.Listeners) > 0 {
		return "a listener is unencrypted and unauthenticated; expose its port only to a trusted network"
	}
	if k.Security != nil {
		return "unauthenticated clients still have full access; once all clients authenticate, disable unauthenticated access by running `ops up`"
	}
	if k.TLS != nil {
		return "no listener requires authentication, and one is unencrypted; expose the broker ports only to a trusted network"
	}
	return "the broker listener is unencrypted and unauthenticated; expose its port only to a trusted network"
}

// archiveClasses builds the class data sharing archives that speed up the next start of the servers, whose settings
// serviceOf returns. It is only an optimization, so failures are warnings.
func archiveClasses(ctx context.Context, env *Env, all servers, serviceOf func(machine string) jvm.Service) {
	machines := map[string]bool{}
	var wg sync.WaitGroup
	for _, s := range all {
		if machines[s.Machine] {
			continue
		}
		machines[s.Machine] = true
		wg.Go(func() {
			on := env.Fleet.Pool.On(s.Connection.Host(s.Machine))
			if err := serviceOf(s.Machine).KeepClasses(ctx, on); err != nil {
				recorder.Warn(ctx, err.Error())
			}
		})
	}
	wg.Wait()
}

// serviceOn returns the JVM settings on a machine, with the overrides of its broker.
func (k *KafkaArgs) serviceOn(machine string) jvm.Service {
	spec := k.Spec()
	for _, b := range spec.Brokers {
		if b.Machine == machine {
			return spec.On(spec.BrokerNode(b)).Service
		}
	}
	return spec.Service
}

func (k *KafkaArgs) IntermediateStates() []lifecycle.Targets {
	var all []lifecycle.Targets
	for _, states := range kafka.IntermediateStates(k.Spec()) {
		ts, _ := targetsOf(k.servers(), states, nil)
		all = append(all, ts)
	}
	return all
}

func (k *KafkaArgs) externalListeners() (all []kafka.ExternalListener) {
	for _, l := range k.ExternalListeners {
		var x kafka.ExternalListener
		carry.Copy(&x, l)
		all = append(all, x)
	}
	return all
}

func (k *KafkaArgs) declaration() kafka.Declaration {
	d := kafka.Declaration{Spec: k.Spec(), Hosts: map[string]remote.Host{}}
	for _, s := range k.all() {
		d.Hosts[s.Machine] = s.Connection.Host(s.Machine)
	}
	return d
}

func kafkaDeclarations(args []*KafkaArgs) (all []kafka.Declaration) {
	for _, k := range args {
		all = append(all, k.declaration())
	}
	return all
}

// change returns the change to these arguments, without any previous ones.
func (k *KafkaArgs) change(ctx context.Context, env *Env) policy.Change {
	return policy.Change{
		Declaration: k.declaration(), NoReceipt: !valueOr(k.Receipt, true), Stack: recorder.From(ctx).Stack(), Clients: env.clients(), Machines: env.machines(),
		Consent: policy.Consent{
			AcceptDataLoss: env.AcceptDataLoss, Unscanned: env.Unscanned, ConfirmIrreversible: consent.Covers(env.Finalize, k.Cluster),
			RaiseLevels:     k.RaiseLevels && env.Repair == nil,
			ForceClosePorts: consent.Covers(env.DisconnectClients, k.Cluster), ExpireRecords: env.ExpireRecords,
		},
		Warn: func(text string) { recorder.Warn(ctx, text) }, OnEvent: recorder.StepReporter(ctx),
	}
}

func (e *Env) guardBrokers(ctx context.Context, k *KafkaArgs, previous []*KafkaArgs, departures departure.List) (lifecycle.Guarded, error) {
	change := k.change(ctx, e)
	change.Previous, change.Departures = kafkaDeclarations(previous), departures
	change.PlannedDrain, _ = ctx.Value(plannedDrainKey{}).([]int32)
	change.Planned, change.Repair = &e.update.Retention, e.Repair != nil
	change.TopicMinISR = maps.Clone(k.TopicMinInsyncReplicas)
	maps.DeleteFunc(change.TopicMinISR, func(name string, _ int) bool { return e.Repair.keepsTopic(name) })
	change.RequireConfirmation = slices.ContainsFunc(append([]*KafkaArgs{k}, previous...), func(a *KafkaArgs) bool {
		return valueOr(a.RequireConfirmation, true)
	})
	g, err := change.Guard(ctx)
	if g.Startup != nil {
		return lifecycle.Guarded{Prerequisite: g.Startup}, err
	}
	return lifecycle.Guarded{
		Guard: g.Guard, Confirmed: g.Confirmed, IfNew: g.IfNew, Probe: g.Probe, Pacing: k.pacing(ctx, e),
		Expiries: g.Expiries, Notes: k.withOutageNote(g.Notes),
	}, err
}

const topicMinISRKey = "topicMinInsyncReplicas"

// forReturnedNodes returns a hook that calls step for each node that a removed machine had.
func (e *Env) forReturnedNodes(step func(policy.Change, context.Context, int32) error) func(context.Context, *KafkaArgs, []*KafkaArgs, string) error {
	return func(ctx context.Context, k *KafkaArgs, previous []*KafkaArgs, machine string) error {
		change := k.change(ctx, e)
		change.Previous = kafkaDeclarations(previous)
		for _, r := range k.Retired {
			if r.Machine != machine {
				continue
			}
			if err := step(change, ctx, int32(r.ID)); err != nil {
				return err
			}
		}
		return nil
	}
}

// inspectBrokers records how the running brokers differ from their declaration. The program never declares Levels or
// Security.Open, so the engine sees a diff in them and updates the cluster even if nothing else changed.
func (e *Env) inspectBrokers(ctx context.Context, k *KafkaArgs, seen *lifecycle.Seen) {
	change := k.change(ctx, e)
	k.recordDrift(seen, change.Drift(ctx, slices.Sorted(maps.Keys(k.UnreachableMachines()))))
	k.recordDrift(seen, k.dueHooks(ctx, e))
	k.Levels = nil
	for _, l := range change.LevelsToRaise(ctx) {
		if k.Levels == nil {
			k.Levels = map[string]int{}
		}
		k.Levels[l.Feature] = int(l.Is)
	}
	if k.Security != nil && k.Security.Open != nil && e.Repair != nil {
		k.Security.Open = new(true) // a saved refresh may have scheduled the ports to close
	} else if k.Security != nil && value(k.Security.Open) && change.MayClosePorts(ctx) {
		k.Security.Open = new(false)
	}
}

// recordDrift adds differences of the running nodes to the machines' observed states, so that the engine updates
// the cluster.
func (k *KafkaArgs) recordDrift(seen *lifecycle.Seen, found map[string][]machine.Difference) {
	for name, differences := range found {
		seen.AddDrift(name, differences)
		m := k.Machines[name]
		if m.Settings == nil {
			m.Settings = map[string]string{}
		}
		for _, d := range differences {
			m.Settings[d.Target] = d.Found
		}
		k.Machines[name] = m
	}
}
