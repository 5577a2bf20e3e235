package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/infra/carry"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/encryption"
	"weir/provision/kafka/storage"
	"weir/provision/machine"
	"weir/provision/phrase"
	"weir/provision/timeout"
	"weir/provision/zookeeper"
)

// Kafka is the brokers and controllers of a cluster. A change restarts one machine's at a time, that of the active
// controller last; their order is known only then, so that they are one resource.
type Kafka struct {
	lifecycle[KafkaArgs, *KafkaArgs, KafkaState]
}

func newKafka(env *Env) *Kafka {
	return &Kafka{lifecycle[KafkaArgs, *KafkaArgs, KafkaState]{
		env: env,
		state: func(a KafkaArgs, seen Seen) KafkaState {
			return KafkaState{KafkaArgs: a, Seen: seen, Bootstrap: a.Spec().Bootstrap(), Trust: a.trust()}
		},
		args:    func(s *KafkaState) *KafkaArgs { return &s.KafkaArgs },
		guard:   guardBrokers,
		hint:    unsecuredWarning,
		inspect: inspectBrokers,
		done: func(ctx context.Context, env *Env, k *KafkaArgs) {
			if err := env.syncAuthorityFile(k); err != nil {
				warn(ctx, err.Error())
			}
			archiveClasses(ctx, env, k)
		},
	}}
}

// KafkaBroker is one broker and its machine.
type KafkaBroker struct {
	Server
	// What fails as a whole with its machine; copies are spread over racks.
	Rack *string `pulumi:"rack,optional"`
}

// KafkaController is a dedicated controller and its machine.
type KafkaController struct{ Server }

// KafkaListener is one way into every broker, or controller.
type KafkaListener struct {
	// Its name in Kafka's settings, in capital letters.
	Name string `pulumi:"name"`
	// PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
	Protocol string `pulumi:"protocol"`
	// The port on every broker.
	Port int `pulumi:"port"`
}

// KafkaArgs holds the declared settings of the brokers and controllers.
type KafkaArgs struct {
	// The cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The brokers, one a machine.
	Brokers []KafkaBroker `pulumi:"brokers"`
	// The controllers, where they are no brokers; where not set, each broker is one if the mode is kraft.
	Controllers []KafkaController `pulumi:"controllers,optional"`
	// Where dedicated controllers keep the metadata; /var/lib/weir/kafka-controller where not set.
	ControllerDataDir *string `pulumi:"controllerDataDir,optional"`
	// The heap of dedicated controllers; 192m where not set.
	ControllerHeap *string `pulumi:"controllerHeap,optional"`
	// The ensemble's client addresses, host:port; none where the mode is kraft.
	ZooKeeper []string `pulumi:"zookeeper,optional"`
	// Who keeps the cluster's metadata: zookeeper, or kraft, the brokers themselves; zookeeper where not set.
	Mode *string `pulumi:"mode,optional"`
	// The listener's port; 9092 where not set.
	Port *int `pulumi:"port,optional"`
	// 0.0.0.0 or :: to listen on all of a machine's addresses; each broker on its own where not set.
	Bind *string `pulumi:"bind,optional"`
	// The path in ZooKeeper below which the cluster keeps everything; the whole of it where not set.
	Chroot *string `pulumi:"chroot,optional"`
	// Listeners of your own, in place of port, tls and security: that of the brokers among themselves first, and
	// CONTROLLER for the controllers.
	Listeners []KafkaListener `pulumi:"listeners,optional"`
	// Settings of the servers whose values are secret, such as ssl.keystore.password.
	Secrets map[string]string `pulumi:"secrets,optional" provider:"secret"`
	// Settings of dedicated controllers that differ from config.
	ControllerConfig map[string]string `pulumi:"controllerConfig,optional"`
	// Further directories of data, as on other disks, beside dataDir.
	MoreDataDirs []string `pulumi:"moreDataDirs,optional"`
	// Have each change that restarts brokers write numbered records to a topic of its own meanwhile, and count them at
	// its end; true where not set.
	Receipt *bool `pulumi:"receipt,optional"`
	// Adds a listener with TLS for clients, and one by which the brokers reach each other; none where not set.
	TLS *KafkaTLS `pulumi:"tls,optional"`
	// Computed: the cluster's authority, which signs the brokers' certificates.
	Authority *Certificate `pulumi:"authority,optional"`
	// Computed: the brokers' certificates, by machine.
	Certificates map[string]Certificate `pulumi:"certificates,optional"`
	// Computed: the certificates above that of your own authority.
	Chain *string `pulumi:"chain,optional"`
	// Has every listener ask who connects, and refuse who has no rights; everybody may do everything where not set.
	Security *KafkaSecurity `pulumi:"security,optional"`
	// Computed: the cluster's feature levels, where a run is to raise them.
	Levels map[string]int `pulumi:"levels,optional"`
	kafka.Inputs[*string, *bool, *int]
	JavaService
}

// KafkaState holds the stored state of the brokers and controllers.
type KafkaState struct {
	KafkaArgs
	Seen
	// Bootstrap are the brokers' client addresses.
	Bootstrap []string `pulumi:"bootstrap"`
	// Trust is the certificate by which clients know brokers with TLS.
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

func (k *KafkaArgs) nodeIDs() *nodeIDs { return k.servers().nodeIDs("brokers", &k.Retired) }

func (k *KafkaArgs) software() *software { return k.Release.forComponent(kafka.Component, &k.Digest) }

// Spec returns the specification of the brokers' and controllers' machines.
func (k *KafkaArgs) Spec() kafka.Spec {
	s := kafka.Spec{Version: k.software().version, Service: k.service(k.software().release())}
	carry.Over(&s, k)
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
	s.TLS = k.tls()
	s.Security = k.Security.spec()
	for _, b := range k.Brokers {
		s.Brokers = append(s.Brokers, kafka.Broker{Machine: b.Machine, ID: int32(b.ID), Address: b.Address, Bind: value(k.Bind), Rack: value(b.Rack), After: k.after(b)})
	}
	for _, c := range k.Controllers {
		s.Controllers = append(s.Controllers, kafka.Controller{Machine: c.Machine, ID: int32(c.ID), Address: c.Address, Bind: value(k.Bind)})
	}
	return s.WithDefaults()
}

// after names the units that a broker waits for when its machine boots.
func (k *KafkaArgs) after(b KafkaBroker) []string {
	for _, z := range k.ZooKeeper {
		if strings.HasPrefix(z, b.Address+":") || strings.HasPrefix(z, "["+b.Address+"]:") {
			return []string{zookeeper.Unit}
		}
	}
	return nil
}

func (k *KafkaArgs) targets() (targets, error) {
	states, err := kafka.States(k.Spec())
	return targetsOf(k.all(), states, err)
}

// hintOpen says what everybody should know who brings up brokers without a lock.
func unsecuredWarning(k *KafkaArgs) string {
	if !k.Spec().Open() {
		return ""
	}
	if len(k.Listeners) > 0 {
		return "a listener has no encryption and no authentication: keep its port inside a network that you trust"
	}
	if k.Security != nil {
		return "everybody may still connect, and do everything: the next ops up closes the cluster, once all clients log in"
	}
	if k.TLS != nil {
		return "no listener asks for a login, and one has no encryption: keep the brokers' ports inside a network that you trust"
	}
	return "the brokers' listener has no encryption and no authentication: keep its port inside a network that you trust"
}

// versionSince returns the declared version, limited to what brokers of the previous versions
// understand, and whether some may still run another one.
func versionSince(now kafka.Spec, previous []*KafkaArgs) (version kafka.Version, upgraded bool, err error) {
	version, _ = kafka.LookUp(now.Version) // Validate has refused what is not in the table
	for _, before := range previous {
		old := before.Spec()
		if err := now.Moved(old); err != nil && len(old.Brokers) > 0 {
			return version, true, err
		}
		if old.Version == now.Version {
			continue
		}
		if old.Mode != now.Mode || (len(old.ZooKeeper) > 0) != (len(now.ZooKeeper) > 0) {
			return version, true, fmt.Errorf("%w; write kafka.version: %s, run ops up, and change it then", errVersionAndMode, old.Version)
		}
		if v, _ := kafka.LookUp(old.Version); version.Protocol.IsAtLeast(v.Protocol) {
			version.Protocol = v.Protocol
		}
		upgraded = true
	}
	return version, upgraded || len(previous) == 0, nil
}

// errTwoWays refuses two changes at once that can each be rolled back: together they could not
// be.
var errVersionAndMode = errors.New("nothing was changed: kafka.version changes together with who keeps the metadata")

// keepClasses has the brokers start faster next time. They start without it as well.
func archiveClasses(ctx context.Context, env *Env, k *KafkaArgs) {
	spec := k.Spec()
	var wg sync.WaitGroup
	for _, b := range k.Brokers {
		wg.Go(func() {
			if err := spec.KeepClasses(ctx, env.Fleet.Pool.On(b.Connection.host(b.Machine))); err != nil {
				warn(ctx, err.Error())
			}
		})
	}
	wg.Wait()
}

// disks returns the data directories of each broker's machine.
func (k *KafkaArgs) disks(env *Env) map[string]storage.Disk {
	spec, all := k.Spec(), map[string]storage.Disk{}
	for _, b := range k.all() {
		all[b.Machine] = storage.Disk{Machine: env.Fleet.Pool.On(b.Connection.host(b.Machine)), Dir: spec.Layout.DataDir, More: spec.Layout.MoreDataDirs, Config: spec.ConfigFile()}
	}
	return all
}

// withdrawalSteps returns the steps that remove settings from a running broker.
func withdrawalSteps(settings []string) []machine.Step {
	var all []machine.Step
	for _, k := range settings {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Remove, Kind: "setting", Target: k, Detail: "as the running broker has it",
		})
	}
	return all
}

func settingSteps(settings map[string]string) []machine.Step {
	var all []machine.Step
	for _, k := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: "setting", Target: k, Detail: "to " + settings[k] + ", on the running broker",
		})
	}
	return all
}

// BrokerRef is a broker's client address and how to reach its machine where
// the address itself is out of reach.
type BrokerRef struct {
	// What messages call the machine.
	Machine string `pulumi:"machine"`
	// The broker's client address, host:port; in a closed cluster, that of the brokers' own listener.
	Address string `pulumi:"address"`
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
	// Where brokers ask for a certificate or a password, a properties file on the broker's machine that says how they
	// log in to each other: weir does the same.
	Properties *string `pulumi:"properties,optional"`
}

func brokerRefs(brokers []KafkaBroker, spec kafka.Spec) []BrokerRef {
	refs := make([]BrokerRef, len(brokers))
	for i, address := range spec.Bootstrap() {
		refs[i] = BrokerRef{Machine: brokers[i].Machine, Address: address, Connection: brokers[i].Connection}
		if file := spec.LoginFrom(); file != "" {
			refs[i].Properties = &file
		}
	}
	return refs
}

// lookAtBrokers notes what running brokers have otherwise than declared.
func inspectBrokers(ctx context.Context, env *Env, k *KafkaArgs, seen *Seen) {
	inspectDynamicConfigs(ctx, env, k, seen)
	inspectFeatureLevels(ctx, env, k)
	inspectAnonymousClients(ctx, env, k) // last: it says that the ports may close
}

// lookAtLevels notes the feature levels that this run will raise. Nobody declares them, so the
// engine sees a difference and changes the cluster even if nothing else differs.
func inspectFeatureLevels(ctx context.Context, env *Env, k *KafkaArgs) {
	k.Levels = nil
	if !k.raisesLevels(env) {
		return
	}
	roll, err := k.running(ctx, env, []*KafkaArgs{k})
	if err != nil {
		warn(ctx, err.Error())
		return
	}
	ctx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	levels, err := roll.Raises(ctx)
	if err != nil {
		warn(ctx, err.Error())
	}
	for _, l := range levels {
		if k.Levels == nil {
			k.Levels = map[string]int{}
		}
		k.Levels[l.Feature] = int(l.Is)
	}
}

// raises says that somebody agreed to raise the feature levels.
func (k *KafkaArgs) raisesLevels(env *Env) bool { return env.Finish || value(k.RaiseLevels) }

func levelSteps(levels []kafka.Level) []machine.Step {
	var all []machine.Step
	for _, l := range levels {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: "feature level", Target: l.Feature,
			Detail: fmt.Sprintf("from %d to %d, for good", l.Is, l.Can),
		})
	}
	return all
}

// lookAtSettings notes the settings that running brokers have otherwise than in their
// server.properties. It asks the brokers whose machine has answered: a stopped broker is
// reported as a service.
func inspectDynamicConfigs(ctx context.Context, env *Env, k *KafkaArgs, seen *Seen) {
	roll, err := k.running(ctx, env, nil)
	if err != nil {
		warn(ctx, err.Error())
		return
	}
	maps.DeleteFunc(roll.Brokers, func(name string, _ int32) bool { return k.Machines[name].Unreachable != nil })
	if len(roll.Dynamic) == 0 || len(roll.Brokers) == 0 {
		return
	}
	ctx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	found, err := roll.Drift(ctx, k.Spec())
	var unresponsive *cluster.UnreachableError
	if err != nil && !errors.As(err, &unresponsive) {
		warn(ctx, err.Error())
	}
	for name, differences := range found {
		seen.addDrift(name, differences)
		m := k.Machines[name]
		m.Settings = map[string]string{}
		for _, d := range differences {
			m.Settings[d.Target] = d.Found
		}
		k.Machines[name] = m
	}
}

// mostClients are named, of those that a closed cluster would refuse.
const maxListedClients = 5

// lookAtClients warns of who still uses the open ports of a cluster that is to close. Once nobody does,
// the next change closes them.
func inspectAnonymousClients(ctx context.Context, env *Env, k *KafkaArgs) {
	if k.Security == nil || !value(k.Security.Open) {
		return
	}
	roll, err := k.running(ctx, env, []*KafkaArgs{k})
	if err != nil {
		warn(ctx, err.Error())
		return
	}
	ctx, cancel := timeout.LimitTo(ctx, describeTimeout, "no machine answered within")
	defer cancel()
	remaining, err := encryption.Encryption{Spec: k.Spec(), Roll: roll}.UnauthenticatedClients(ctx)
	if err != nil {
		warn(ctx, err.Error())
		return
	}
	if len(remaining) == 0 || env.CloseAnyway {
		no := false
		k.Security.Open = &no
		return
	}
	warn(ctx, "the cluster still serves everybody, as clients without a key may be connected: "+phrase.Few(remaining, maxListedClients)+
		"; move them to the ports of a closed cluster, and run ops up again, or close it all the same with --yes-close")
}

func (k *KafkaArgs) between() []targets {
	var all []targets
	for _, states := range kafka.IntermediateStates(k.Spec()) {
		ts, _ := targetsOf(k.servers(), states, nil)
		all = append(all, ts)
	}
	return all
}
