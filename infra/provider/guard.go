package provider

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/broker/login"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/hint"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/encryption"
	"weir/provision/kafka/migration"
	"weir/provision/kafka/rolling"
	"weir/provision/kafka/storage"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/receipt/probe"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// guarded bundles the guard for a component's change with extra data needed for the plan and the receipt.
type guarded struct {
	fleet.Guard
	// probe sends canary traffic to the cluster during the change. It is nil if the cluster cannot be probed.
	probe *probe.Probe
	// emptied lists the machines whose brokers will lose all their current log directories.
	emptied []string
}

// guardBrokers returns the guard for a Kafka change. Its checks query the cluster directly.
func guardBrokers(ctx context.Context, env *Env, k *KafkaArgs, previous []*KafkaArgs, leaving map[string]fleet.Leaver) (guarded, error) {
	spec := k.Spec()
	roll, choose, err := k.roll(ctx, env, previous, leaving)
	if err != nil {
		return guarded{}, err
	}
	if spec.OwnListeners() {
		err := parallel.Each(k.servers(), func(s *Server) error {
			return login.CheckStores(ctx, env.Fleet.Pool.On(s.Connection.host(s.Machine)), spec.Declared(), spec.Listeners)
		})
		if err != nil {
			return guarded{}, err
		}
	}
	listeners := encryption.Encryption{Spec: spec, Choose: choose, CloseAnyway: env.CloseAnyway}
	for _, before := range previous {
		listeners.Was = append(listeners.Was, before.Spec())
	}
	g := guarded{emptied: emptied(roll.Disks), probe: k.probe(ctx, roll)}
	if spec.HasDedicated() {
		leaving, err := departingControllers(k, previous)
		if err != nil {
			return guarded{}, err
		}
		g.Guard = guardDedicated(rolling.NewDedicated(spec, roll, leaving), listeners)
		return g, nil
	}
	migrator := migration.NewMigration(spec, roll)
	migrator.Finish, migrator.Tell = env.Finish, stepReporter(ctx)
	g.Guard = guardCombined(roll, migrator, listeners)
	return g, nil
}

// guardCombined returns the guard for a cluster in combined mode or ZooKeeper mode.
func guardCombined(roll rolling.Roll, migrator migration.Migration, listeners encryption.Encryption) fleet.Guard {
	g := roll.Guard()
	g.Agreed, g.MayBeNew, g.Order, g.Foretell = migrator.CheckConfirmed, migrator.MayBeNew, migrator.Order, finalStepsPlanner(roll)
	g.MayStart = func(ctx context.Context, starts []rollout.Start) ([]string, error) {
		if err := migrator.MayBegin(ctx, starts); err != nil {
			return nil, err
		}
		return roll.MayStart(ctx, starts)
	}
	g.Healthy = func(ctx context.Context) error {
		if err := migrator.Tidy(ctx); err != nil {
			return err
		}
		return roll.Finish(ctx)
	}
	g.Without = func(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
		deferred := deferForMultiStep(ctx, g, plans)
		for name, p := range plans {
			if deferred[name] == nil && (p.Interrupts() || p.Starts()) {
				if err := roll.MayStop(ctx, name, p.Interrupts()); err != nil {
					deferred[name] = err
				}
			}
		}
		return guardSkipping(roll, unreachable, deferred), deferred
	}
	listeners.Roll, listeners.Part, listeners.Whole = roll, roll.Guard(), g
	g.Steps = func(ctx context.Context) ([]fleet.Step, error) {
		steps, err := migrator.Steps(ctx)
		if len(steps) > 0 || err != nil {
			return steps, err
		}
		return listeners.Steps(ctx)
	}
	return g
}

// guardDedicated returns the guard for a cluster with dedicated controllers.
func guardDedicated(gates rolling.Dedicated, listeners encryption.Encryption) fleet.Guard {
	g := gates.Guard()
	g.Foretell = finalStepsPlanner(gates.Roll)
	g.Without = func(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
		deferred := deferForMultiStep(ctx, g, plans)
		for name, p := range plans {
			if deferred[name] == nil && (p.Interrupts() || p.Starts()) { // a machine may run a broker, a controller or both
				deferred[name] = errors.New("dedicated controllers and brokers can only be restarted while all machines are reachable")
			}
		}
		return guardSkipping(gates.Roll, unreachable, deferred), deferred
	}
	listeners.Roll, listeners.Part, listeners.Whole = gates.Roll, gates.Guard(), g
	g.Steps = listeners.Steps
	return g
}

// errMultiStep prevents changes to the listeners, CA or metadata mode while a machine is down.
var errMultiStep = errors.New("the change has several steps and requires all machines to be reachable")

// deferForMultiStep defers every planned machine if the change takes several steps. It returns the reason for
// each deferred machine.
func deferForMultiStep(ctx context.Context, g fleet.Guard, plans map[string]machine.Plan) map[string]error {
	deferred := map[string]error{}
	if len(plans) == 0 {
		return deferred
	}
	steps, err := g.Steps(ctx)
	if err == nil && len(steps) > 0 {
		err = errMultiStep
	}
	if err != nil {
		for name := range plans {
			deferred[name] = err
		}
	}
	return deferred
}

// guardSkipping returns a guard for a change that skips unreachable machines and the machines deferred because
// of them.
func guardSkipping(roll rolling.Roll, unreachable []string, deferred map[string]error) fleet.Guard {
	roll = roll.Excluding(append(slices.Collect(maps.Keys(deferred)), unreachable...))
	g := roll.Guard()
	g.Foretell = finalStepsPlanner(roll)
	return g
}

// roll returns the brokers' rolling restart gates, and a function that selects a listener available on all
// brokers.
func (k *KafkaArgs) roll(ctx context.Context, env *Env, previous []*KafkaArgs, leaving map[string]fleet.Leaver) (rolling.Roll, func(context.Context), error) {
	spec := k.Spec()
	version, upgraded, err := versionSince(spec, previous)
	if err == nil {
		err = checkControllerMode(spec, previous)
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
	leavers, withdrawn := map[string]rolling.Leaver{}, kafka.ShadowingKeys(spec)
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest arguments win
		old := before.Spec()
		for id, settings := range kafka.RemovedDynamic(old, spec) {
			withdrawn[id] = slices.Compact(slices.Sorted(slices.Values(append(withdrawn[id], settings...))))
		}
		for _, b := range old.Brokers {
			if l, ok := leaving[b.Machine]; ok {
				leavers[b.Machine] = rolling.Leaver{ID: b.ID, Address: old.ClientAddress(b), Replaced: l.Replaced, DrainedFirst: slices.Contains(env.DrainedFirst, b.ID)}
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
		Admin: admin, Brokers: brokers, Leaving: leavers, Disks: k.disksSince(env, previous), GivenUp: env.GiveUp, Stack: recorderFrom(ctx).stack,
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
			Dynamic: kafka.Dynamic(spec), Withdrawn: withdrawn, Renewals: kafka.Renewals(spec),
			Reconfigured: func(name string, settings map[string]string) { report(name, settingSteps(settings)) },
			TakenBack:    func(name string, settings []string) { report(name, withdrawalSteps(settings)) },
		},
		Levels: rolling.Levels{Upgraded: upgraded, Finalise: k.raisesLevels(env), Raised: func(levels []kafka.Level) {
			report("", levelSteps(levels))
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
				now.Was = d.Dirs()
				now.Loses = disks[name].Loses || slices.ContainsFunc(d.Dirs(), func(dir string) bool { return !slices.Contains(now.Dirs(), dir) })
				d = now
			}
			disks[name] = d
		}
	}
	return disks
}

// finalStepsPlanner returns a function that predicts the dynamic updates applied to running brokers at the end
// of a change.
func finalStepsPlanner(r rolling.Roll) func(context.Context, []string) (map[string][]machine.Step, error) {
	return func(ctx context.Context, restarted []string) (map[string][]machine.Step, error) {
		outdated, err := r.Outdated(ctx, restarted)
		all := map[string][]machine.Step{}
		for name, settings := range outdated {
			all[name] = settingSteps(settings)
		}
		if err != nil {
			return all, err
		}
		obsolete, err := r.StaleOverrides(ctx)
		for name, settings := range obsolete {
			all[name] = append(all[name], withdrawalSteps(settings)...)
		}
		if err != nil {
			return all, err
		}
		if len(restarted) > 0 {
			if err := r.CheckQuorumConversion(ctx); err != nil {
				return all, err
			}
		}
		levels, err := r.Raises(ctx)
		if len(levels) > 0 {
			all[""] = levelSteps(levels)
		}
		return all, err
	}
}

// errControllerModeChanged prevents a change that would point the brokers at controllers that do not hold the
// metadata.
var errControllerModeChanged = hint.Wrap(errors.New("cannot switch an existing cluster between combined mode and dedicated controllers; no changes were made"),
	"revert kafka.controllers; to switch, create a new cluster and mirror the topics to it")

// checkControllerMode rejects switching between combined mode and dedicated controllers.
func checkControllerMode(now kafka.Spec, previous []*KafkaArgs) error {
	for _, before := range previous {
		if before.Spec().HasDedicated() != now.HasDedicated() {
			return errControllerModeChanged
		}
	}
	return nil
}

// departingControllers returns the previous controllers that are no longer declared, keyed by machine. It
// rejects reusing their IDs on other machines, because they may still be running.
func departingControllers(now *KafkaArgs, previous []*KafkaArgs) (map[string]rolling.Leaver, error) {
	leaving := map[string]rolling.Leaver{}
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest arguments win
		spec := before.Spec()
		if err := checkControllerOverlap(now, before); err != nil {
			return nil, err
		}
		for _, c := range before.Controllers {
			stays := false
			for _, n := range now.Controllers {
				same := n.Machine == c.Machine || n.Address == c.Address
				if n.ID == c.ID && !same {
					return nil, hint.Wrap(fmt.Errorf("node id %d still belongs to the controller being removed from %s; no changes were made", c.ID, c.Machine),
						"give the controller on %s an unused node id", n.Machine)
				}
				stays = stays || same
			}
			if !stays {
				leaving[c.Machine] = rolling.Leaver{ID: int32(c.ID), Address: spec.ControllerAddress(c.Address)}
			}
		}
	}
	return leaving, nil
}

// checkControllerOverlap rejects replacing so many controllers in one change that running brokers could no
// longer find the leader. Brokers keep using the old controller addresses until they restart.
func checkControllerOverlap(now, before *KafkaArgs) error {
	retained := 0
	for _, c := range before.Controllers {
		if slices.ContainsFunc(now.Controllers, func(n KafkaController) bool { return n.Address == c.Address }) {
			retained++
		}
	}
	if need := min(rolling.KnownControllers, len(before.Controllers), len(now.Controllers)); retained < need {
		return hint.Wrap(fmt.Errorf("only %d of the %d current controllers would remain, so running brokers could lose contact with the quorum; no changes were made", retained, len(before.Controllers)),
			"keep at least %d of them in kafka.controllers, run `ops up`, then change the rest", need)
	}
	return nil
}

// probe returns a canary that exercises the remaining brokers during restarts, or nil if the Kafka version does
// not support the required requests.
func (k *KafkaArgs) probe(ctx context.Context, r rolling.Roll) *probe.Probe {
	if !r.Admin.CanBeWatched() {
		return nil
	}
	var spare, bare []int32
	for _, l := range r.Leaving {
		spare = append(spare, l.ID)
	}
	for name, d := range r.Disks {
		if d.Loses {
			bare = append(bare, r.Brokers[name])
		}
	}
	return &probe.Probe{Admin: r.Admin, Off: !valueOr(k.Receipt, true), Spare: spare, Bare: bare, Brokers: r.Brokers, Warn: func(text string) { warn(ctx, text) }}
}

// applyWithProbe is like apply, but also produces a receipt if the change interrupts running brokers.
func (e *Env) applyWithProbe(ctx context.Context, c component, change fleet.Change, w *probe.Probe) error {
	if w == nil {
		return e.apply(ctx, c, change)
	}
	if len(change.Leaving) > 0 { // canary data from a killed run may still be on the departing machines
		_, _ = w.Clear(ctx) // best effort; the guard retries and reports unreachable brokers
	}
	change.Witness = w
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

// notes returns the remarks that accompany a plan's steps: which brokers lose their log directories, and what
// the canary writes during the change. v is the current state of the cluster.
func (g guarded) notes(order fleet.Order, v cluster.View) string {
	var all []string
	if len(order.OneByOne) > 0 && len(g.emptied) > 0 {
		all = append(all, "the brokers on "+strings.Join(g.emptied, ", ")+" will restart with different log directories and replicate any missing data from the other brokers")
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
	if len(order.OneByOne) > 0 && order.Unknown == "" && g.probe != nil && !g.probe.Off {
		v, _ = g.probe.Admin.View(ctx)
	}
	return v
}

// emptied returns the machines whose brokers will lose all their current log directories.
func emptied(disks map[string]storage.Disk) (names []string) {
	for name, d := range disks {
		if len(d.Was) > 0 && !slices.ContainsFunc(d.Was, func(dir string) bool { return slices.Contains(d.Dirs(), dir) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
