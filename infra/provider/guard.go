package provider

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/broker/login"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/encryption"
	"weir/provision/kafka/migration"
	"weir/provision/kafka/policy"
	"weir/provision/kafka/roles"
	"weir/provision/kafka/rolling"
	"weir/provision/kafka/storage"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/receipt/probe"
	"weir/provision/runlog"
)

// guarded bundles the guard for a component's change with extra data needed for the plan and the receipt.
type guarded struct {
	// Guard is nil if the machines are independent of each other.
	Guard fleet.Guard
	// probe sends canary traffic to the cluster during the change. It is nil if the cluster cannot be probed.
	probe *probe.Probe
	// emptied lists the machines whose brokers will lose all their current log directories.
	emptied []string
	// newVoters describes the nodes that join the quorum of a running cluster.
	newVoters []string
	// disks is the map from which the guard checks that a broker will find its data after a restart.
	disks map[string]storage.Disk
}

// guardBrokers returns the guard for a Kafka change. Its checks query the cluster directly.
func guardBrokers(ctx context.Context, env *Env, k *KafkaArgs, previous []*KafkaArgs, leaving map[string]fleet.DepartingMachine) (guarded, error) {
	spec := k.Spec()
	roll, choose, err := k.roll(ctx, env, previous, leaving)
	if err != nil {
		return guarded{}, err
	}
	if err := checkDynamicClasses(ctx, roll.Admin, spec, specsOf(previous)); err != nil {
		return guarded{}, err
	}
	if err := checkTieredStorage(ctx, roll.Admin.TieredTopics, spec, specsOf(previous)); err != nil {
		return guarded{}, err
	}
	if custom := spec.Endpoints().Custom().Of(kafka.OnBrokers); len(custom) > 0 {
		err := parallel.Each(k.servers(), func(s *Server) error {
			settings := spec.On(spec.BrokerNode(kafka.Broker{Machine: s.Machine})).Declared()
			return login.CheckStores(ctx, env.Fleet.Pool.On(s.Connection.host(s.Machine)), settings, custom.Listeners())
		})
		if err != nil {
			return guarded{}, err
		}
	}
	listeners := encryption.Encryption{Spec: spec, Previous: specsOf(previous), SelectListener: choose, ForceClosePorts: env.ForceClosePorts}
	g := guarded{emptied: emptied(roll.Disks), probe: k.probe(ctx, roll), newVoters: newVoters(spec, listeners.Previous), disks: roll.Disks}
	controllers, err := policy.DepartingControllers(spec, listeners.Previous)
	if err != nil {
		return guarded{}, err
	}
	change := roles.Change{Spec: spec, Previous: listeners.Previous, Roll: roll}
	if spec.HasDedicated() {
		g.Guard = policy.WithRoles(policy.Dedicated(rolling.NewDedicated(spec, roll, controllers), listeners), change)
		return g, nil
	}
	// A departing dedicated controller passes the same gates as a drained broker.
	maps.DeleteFunc(controllers, func(name string, _ rolling.DepartingBroker) bool { return roll.Declares(name) })
	maps.Copy(controllers, roll.Leaving)
	roll.Leaving = controllers
	migrator := migration.NewMigration(spec, roll)
	migrator.ConfirmIrreversible, migrator.OnEvent = env.ConfirmIrreversible, stepReporter(ctx)
	g.Guard = policy.WithRoles(policy.Combined(migrator, listeners), change)
	return g, nil
}

func specsOf(all []*KafkaArgs) (specs []kafka.Spec) {
	for _, k := range all {
		specs = append(specs, k.Spec())
	}
	return specs
}

// roll returns the brokers' rolling restart gates, and a function that selects a listener available on all
// brokers.
func (k *KafkaArgs) roll(ctx context.Context, env *Env, previous []*KafkaArgs, leaving map[string]fleet.DepartingMachine) (rolling.Roll, func(context.Context), error) {
	spec := k.Spec()
	version, upgraded, err := versionSince(spec, previous)
	if err == nil {
		err = policy.CheckControllerMode(spec, specsOf(previous))
	}
	if err != nil {
		return rolling.Roll{}, nil, err
	}
	mode := spec.Mode
	if spec.Phase() == kafka.Migrated { // some brokers may still be in ZooKeeper mode
		mode = kafka.ZooKeeper
	}
	admin, choose, err := env.adminForChange(version.In(mode), k, previous)
	if err != nil {
		return rolling.Roll{}, nil, err
	}
	brokers := map[string]int32{}
	for _, b := range spec.Brokers {
		brokers[b.Machine] = b.ID
	}
	leavers, withdrawn := map[string]rolling.DepartingBroker{}, kafka.ShadowingKeys(spec)
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest arguments win
		old := before.Spec()
		for id, settings := range kafka.RemovedDynamic(old, spec) {
			withdrawn[id] = slices.Compact(slices.Sorted(slices.Values(append(withdrawn[id], settings...))))
		}
		for _, b := range old.Brokers {
			departs, replaced := policy.LosesOnlyBroker(spec, b)
			if l, ok := leaving[b.Machine]; ok || departs {
				leavers[b.Machine] = rolling.DepartingBroker{ID: b.ID, Address: old.ClientAddress(b), Replaced: l.Replaced || replaced, AssumeDrained: slices.Contains(env.AssumeDrained, b.ID)}
			}
		}
	}
	report := func(name string, all []machine.Step) {
		for _, step := range all {
			stepReporter(ctx)(machine.Event{Machine: name, Step: step})
		}
	}
	var warned sync.Map // deduplicates warnings, because gates are polled repeatedly
	return rolling.Roll{
		Admin: admin, Brokers: brokers, BrokerOnly: spec.BrokerOnly(), Leaving: leavers, Disks: k.disksSince(env, previous), AcceptDataLoss: env.AcceptDataLoss, Stack: recorderFrom(ctx).stack,
		Warn: func(machine string, f health.Findings) {
			text := machine + ": " + f.Err().Error()
			if _, again := warned.LoadOrStore(text, true); !again {
				warn(ctx, text)
			}
		},
		Formatting: storage.Formatting{Formats: storage.Formats(spec), Random: rand.Reader, Formatted: func(name, dir, cluster string) {
			report(name, []machine.Step{{Phase: machine.Switch, Action: machine.Create, Kind: "metadata", Target: dir, Detail: "cluster id " + cluster}})
		}},
		Settings: rolling.Settings{
			Dynamic: kafka.Dynamic(spec), Removed: withdrawn, Renewals: kafka.Renewals(spec),
			Logging:            rolling.Logging{Declared: version.LogLevels(spec.LogLevels), Nodes: spec.LoggingNodes(), Applied: report},
			Reconfigured:       func(name string, settings map[string]string) { report(name, rolling.SettingSteps(settings)) },
			OnOverridesDeleted: func(name string, settings []string) { report(name, rolling.WithdrawalSteps(settings)) },
		},
		Levels: rolling.Levels{Upgraded: upgraded, Finalize: k.raisesLevels(env), OnRaised: func(levels []kafka.Level) {
			report("", rolling.LevelSteps(levels))
			for _, l := range levels {
				warn(ctx, "raised a feature level (irreversible): "+l.String())
			}
		}},
	}, choose, nil
}

// running returns the brokers' gates for use outside of a change.
func (k *KafkaArgs) running(ctx context.Context, env *Env, previous []*KafkaArgs) (rolling.Roll, error) {
	roll, _, err := k.roll(ctx, env, previous, nil)
	if spec := k.Spec(); err == nil && spec.HasDedicated() {
		roll = rolling.NewDedicated(spec, roll, nil).Roll
	}
	return roll, err
}

// disksSince returns each broker's current and previous log directories.
func (k *KafkaArgs) disksSince(env *Env, previous []*KafkaArgs) map[string]storage.Disk {
	here := k.disks(env)
	disks := maps.Clone(here)
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest arguments win
		for name, d := range before.disks(env) {
			if now, stays := here[name]; stays {
				now.PreviousDirs = d.Dirs()
				now.RemovesDir = disks[name].RemovesDir || slices.ContainsFunc(d.Dirs(), func(dir string) bool { return !slices.Contains(now.Dirs(), dir) })
				d = now
			}
			disks[name] = d
		}
	}
	return disks
}

// probe returns a canary that exercises the remaining brokers during restarts, or nil if the Kafka version does
// not support the required requests.
func (k *KafkaArgs) probe(ctx context.Context, r rolling.Roll) *probe.Probe {
	if !r.Admin.SupportsCanary() {
		return nil
	}
	var spare, bare []int32
	for _, l := range r.Leaving {
		spare = append(spare, l.ID)
	}
	for name, d := range r.Disks {
		if d.RemovesDir {
			bare = append(bare, r.Brokers[name])
		}
	}
	return &probe.Probe{Admin: r.Admin, Disabled: !valueOr(k.Receipt, true), ExcludedBrokers: spare, EmptyBrokers: bare, Brokers: r.Brokers, Warn: func(text string) { warn(ctx, text) }}
}

// applyWithProbe is like apply, but also produces a receipt if the change interrupts running brokers.
func (e *Env) applyWithProbe(ctx context.Context, c component, change fleet.Change, w *probe.Probe) error {
	if w == nil {
		return e.apply(ctx, c, change)
	}
	if len(change.Leaving) > 0 { // canary data from a killed run may still be on the departing machines
		_, _ = w.Clear(ctx) // best effort; the guard retries and reports unreachable brokers
	}
	change.Canary, w.Leaving = w, slices.Collect(maps.Keys(change.Leaving))
	err := e.apply(ctx, c, change)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		recorderFrom(ctx).write(runlog.Entry{Receipt: r})
		p.GetLogger(ctx).Info("receipt: " + r.String())
	}
	if err == nil && lost != nil {
		err = lost
		recorderFrom(ctx).failed(err)
	}
	return err
}

// notes returns the remarks that accompany a plan's steps: which brokers lose their log directories, which nodes
// become voters, and the canary's traffic during the change. v is the current state of the cluster.
func (g guarded) notes(order fleet.Order, v cluster.View) string {
	var all []string
	if len(order.OneByOne) > 0 && len(g.emptied) > 0 {
		all = append(all, "the brokers on "+strings.Join(g.emptied, ", ")+" will restart with different log directories and replicate any missing data from the other brokers")
	}
	if len(g.newVoters) > 0 {
		all = append(all, "new voters in the controller quorum: "+strings.Join(g.newVoters, ", "))
	}
	var machines []string
	for _, t := range order.OneByOne {
		machines = append(machines, t.Machine)
	}
	if order.Unknown == "" && g.probe != nil && g.probe.Begins(v, machines) {
		all = append(all, probe.Describe(len(g.probe.Brokers)))
	}
	return strings.Join(all, "; ")
}

// view returns the current state of the cluster. The view has no brokers if the query is unnecessary or fails.
func (g guarded) view(ctx context.Context, order fleet.Order) (v cluster.View) {
	if len(order.OneByOne) > 0 && order.Unknown == "" && g.probe != nil && !g.probe.Disabled {
		v, _ = g.probe.Admin.View(ctx)
	}
	return v
}

// emptied returns the machines whose brokers will lose all their current log directories.
func emptied(disks map[string]storage.Disk) (names []string) {
	for name, d := range disks {
		if len(d.PreviousDirs) > 0 && !slices.ContainsFunc(d.PreviousDirs, func(dir string) bool { return slices.Contains(d.Dirs(), dir) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// newVoters describes the voters that the last finished change did not declare. previous is ordered newest first.
func newVoters(spec kafka.Spec, previous []kafka.Spec) (nodes []string) {
	if len(previous) == 0 || previous[len(previous)-1].Phase() <= kafka.Migrated { // a migration has its own steps
		return nil
	}
	before := previous[len(previous)-1].ExpectedVoters()
	for _, c := range spec.ExpectedVoters() {
		if !slices.ContainsFunc(before, func(old kafka.Controller) bool { return old.ID == c.ID }) {
			nodes = append(nodes, fmt.Sprintf("node %d on %s", c.ID, c.Machine))
		}
	}
	return nodes
}
