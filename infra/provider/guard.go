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

// guarded has the guard of a component's change, and what only its plan and receipt need.
type guarded struct {
	fleet.Guard
	// probe uses the cluster while it changes; nil where it cannot be used.
	probe *probe.Probe
	// emptied are the machines whose brokers will have none of the directories that they have.
	emptied []string
}

// guardBrokers asks the cluster itself.
func guardBrokers(ctx context.Context, env *Env, k *KafkaArgs, was []*KafkaArgs, leaving map[string]fleet.Leaver) (guarded, error) {
	spec := k.Spec()
	roll, choose, err := k.roll(ctx, env, was, leaving)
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
	for _, before := range was {
		listeners.Was = append(listeners.Was, before.Spec())
	}
	g := guarded{emptied: emptied(roll.Disks), probe: k.probe(ctx, roll)}
	if spec.HasDedicated() {
		leaving, err := controllersOf(k, was)
		if err != nil {
			return guarded{}, err
		}
		g.Guard = guardDedicated(rolling.NewDedicated(spec, roll, leaving), listeners)
		return g, nil
	}
	way := migration.NewMigration(spec, roll)
	way.Finish, way.Tell = env.Finish, steps(ctx)
	g.Guard = guardCombined(roll, way, listeners)
	return g, nil
}

// guardCombined returns the guard of brokers that are the controllers too, or that have ZooKeeper.
func guardCombined(roll rolling.Roll, way migration.Migration, listeners encryption.Encryption) fleet.Guard {
	g := roll.Guard()
	g.Agreed, g.MayBeNew, g.Order, g.Foretell = way.Agreed, way.MayBeNew, way.Order, foretelling(roll)
	g.MayStart = func(ctx context.Context, starts []rollout.Start) ([]string, error) {
		if err := way.MayBegin(ctx, starts); err != nil {
			return nil, err
		}
		return roll.MayStart(ctx, starts)
	}
	g.Healthy = func(ctx context.Context) error {
		if err := way.Tidy(ctx); err != nil {
			return err
		}
		return roll.Finish(ctx)
	}
	g.Without = func(ctx context.Context, away []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
		waits := waitForSteps(ctx, g, plans)
		for name, p := range plans {
			if waits[name] == nil && (p.Interrupts() || p.Starts()) {
				if err := roll.MayStop(ctx, name, p.Interrupts()); err != nil {
					waits[name] = err
				}
			}
		}
		return guardSparing(roll, away, waits), waits
	}
	listeners.Roll, listeners.Part, listeners.Whole = roll, roll.Guard(), g
	g.Steps = func(ctx context.Context) ([]fleet.Step, error) {
		steps, err := way.Steps(ctx)
		if len(steps) > 0 || err != nil {
			return steps, err
		}
		return listeners.Steps(ctx)
	}
	return g
}

// guardDedicated returns the guard of brokers and dedicated controllers.
func guardDedicated(gates rolling.Dedicated, listeners encryption.Encryption) fleet.Guard {
	g := gates.Guard()
	g.Foretell = foretelling(gates.Roll)
	g.Without = func(ctx context.Context, away []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
		waits := waitForSteps(ctx, g, plans)
		for name, p := range plans {
			if waits[name] == nil && (p.Interrupts() || p.Starts()) { // a machine may have a broker, a controller or both
				waits[name] = errors.New("brokers and controllers need each other")
			}
		}
		return guardSparing(gates.Roll, away, waits), waits
	}
	listeners.Roll, listeners.Part, listeners.Whole = gates.Roll, gates.Guard(), g
	g.Steps = listeners.Steps
	return g
}

// errInSteps keeps brokers from changing listeners, authority or metadata while a machine is off.
var errInSteps = errors.New("they change in several steps, which need all machines")

// waitForSteps has all machines wait that a change in several steps concerns.
func waitForSteps(ctx context.Context, g fleet.Guard, plans map[string]machine.Plan) map[string]error {
	waits := map[string]error{}
	if len(plans) == 0 {
		return waits
	}
	steps, err := g.Steps(ctx)
	if err == nil && len(steps) > 0 {
		err = errInSteps
	}
	if err != nil {
		for name := range plans {
			waits[name] = err
		}
	}
	return waits
}

// guardSparing returns the guard of a change that leaves machines alone: those that are away, and those that wait for them.
func guardSparing(roll rolling.Roll, away []string, waits map[string]error) fleet.Guard {
	roll = roll.Spare(append(slices.Collect(maps.Keys(waits)), away...))
	g := roll.Guard()
	g.Foretell = foretelling(roll)
	return g
}

// roll returns the gates of the brokers, and what looks for the listener by which all can be asked.
func (k *KafkaArgs) roll(ctx context.Context, env *Env, was []*KafkaArgs, leaving map[string]fleet.Leaver) (rolling.Roll, func(context.Context), error) {
	spec := k.Spec()
	version, upgraded, err := versionSince(spec, was)
	if err == nil {
		err = sameControllers(spec, was)
	}
	if err != nil {
		return rolling.Roll{}, nil, err
	}
	mode := spec.Mode
	if spec.Phase() == kafka.Migrated { // some brokers may not be KRaft's yet
		mode = kafka.ZooKeeper
	}
	admin, choose, err := env.adminOf(version.In(mode), k, was)
	if err != nil {
		return rolling.Roll{}, nil, err
	}
	brokers := map[string]int32{}
	for _, b := range spec.Brokers {
		brokers[b.Machine] = b.ID
	}
	leavers, withdrawn := map[string]rolling.Leaver{}, kafka.Overruling(spec)
	for _, before := range slices.Backward(was) { // the latest has the last word
		old := before.Spec()
		for id, settings := range kafka.Withdrawn(old, spec) {
			withdrawn[id] = slices.Compact(slices.Sorted(slices.Values(append(withdrawn[id], settings...))))
		}
		for _, b := range old.Brokers {
			if l, ok := leaving[b.Machine]; ok {
				leavers[b.Machine] = rolling.Leaver{ID: b.ID, Address: old.ClientAddress(b), Replaced: l.Replaced, DrainedFirst: slices.Contains(env.DrainedFirst, b.ID)}
			}
		}
	}
	tell := func(name string, all []machine.Step) {
		for _, step := range all {
			steps(ctx)(machine.Event{Machine: name, Step: step})
		}
	}
	var told sync.Map // what is waited for is looked at again and again
	return rolling.Roll{
		Admin: admin, Brokers: brokers, Leaving: leavers, Disks: k.disksSince(env, was), GivenUp: env.GiveUp, Stack: accountOf(ctx).stack,
		Warn: func(machine string, f health.Findings) {
			text := machine + ": " + f.Err().Error()
			if _, again := told.LoadOrStore(text, true); !again {
				warn(ctx, text)
			}
		},
		Formatting: storage.Formatting{Formats: storage.Formats(spec), Random: rand.Reader, Formatted: func(name, dir, cluster string) {
			tell(name, []machine.Step{{Phase: machine.Switch, Action: machine.Create, Kind: "metadata", Target: dir, Detail: "of cluster " + cluster}})
		}},
		Settings: rolling.Settings{
			Dynamic: kafka.Dynamic(spec), Withdrawn: withdrawn, Renewals: kafka.Renewals(spec),
			Reconfigured: func(name string, settings map[string]string) { tell(name, settingSteps(settings)) },
			TakenBack:    func(name string, settings []string) { tell(name, withdrawalSteps(settings)) },
		},
		Levels: rolling.Levels{Upgraded: upgraded, Finalise: k.raises(env), Raised: func(levels []kafka.Level) {
			tell("", levelSteps(levels))
			for _, l := range levels {
				warn(ctx, "a feature level was raised, which cannot be undone: "+l.String())
			}
		}},
	}, choose, nil
}

// running returns the gates of the brokers while nothing changes.
func (k *KafkaArgs) running(ctx context.Context, env *Env, was []*KafkaArgs) (rolling.Roll, error) {
	roll, _, err := k.roll(ctx, env, was, nil)
	if spec := k.Spec(); err == nil && spec.HasDedicated() {
		roll = rolling.NewDedicated(spec, roll, nil).Roll
	}
	return roll, err
}

// disksSince returns the data directories of the brokers, with those that they had before.
func (k *KafkaArgs) disksSince(env *Env, was []*KafkaArgs) map[string]storage.Disk {
	here := k.disks(env)
	disks := maps.Clone(here)
	for _, before := range slices.Backward(was) { // the latest has the last word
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

// foretelling says what the end of a change tells the running brokers.
func foretelling(r rolling.Roll) func(context.Context, []string) (map[string][]machine.Step, error) {
	return func(ctx context.Context, restarted []string) (map[string][]machine.Step, error) {
		outdated, err := r.Outdated(ctx, restarted)
		all := map[string][]machine.Step{}
		for name, settings := range outdated {
			all[name] = settingSteps(settings)
		}
		if err != nil {
			return all, err
		}
		outlived, err := r.Outlived(ctx)
		for name, settings := range outlived {
			all[name] = append(all[name], withdrawalSteps(settings)...)
		}
		if err != nil {
			return all, err
		}
		if len(restarted) > 0 {
			if err := r.MayMoveList(ctx); err != nil {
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

// errOtherControllers keeps brokers from looking for the metadata where it is not.
var errOtherControllers = errors.New("nothing was changed: who keeps the metadata of a cluster that is there does not change between brokers and controllers of their own; " +
	"set kafka.controllers back; a cluster with the other is a new one, to which the topics are copied")

// sameControllers refuses to go from controllers that are brokers to others, and back.
func sameControllers(now kafka.Spec, was []*KafkaArgs) error {
	for _, before := range was {
		if before.Spec().HasDedicated() != now.HasDedicated() {
			return errOtherControllers
		}
	}
	return nil
}

// controllersOf returns the previous controllers that are no longer declared, by machine. Their
// ids go to no other machine while they may still run.
func controllersOf(now *KafkaArgs, was []*KafkaArgs) (map[string]rolling.Leaver, error) {
	leaving := map[string]rolling.Leaver{}
	for _, before := range slices.Backward(was) { // the latest has the last word
		spec := before.Spec()
		if err := enoughStay(now, before); err != nil {
			return nil, err
		}
		for _, c := range before.Controllers {
			stays := false
			for _, n := range now.Controllers {
				same := n.Machine == c.Machine || n.Address == c.Address
				if n.ID == c.ID && !same {
					return nil, fmt.Errorf("nothing was changed: %d is the id of the controller on %s, which leaves: give that on %s another, which no node has", c.ID, c.Machine, n.Machine)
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

// enoughStay refuses to change so many controllers at once that running brokers would not find
// the leader any more: until they restart, they look for it where the controllers were.
func enoughStay(now, before *KafkaArgs) error {
	stay := 0
	for _, c := range before.Controllers {
		if slices.ContainsFunc(now.Controllers, func(n KafkaController) bool { return n.Address == c.Address }) {
			stay++
		}
	}
	if need := min(rolling.KnownControllers, len(before.Controllers), len(now.Controllers)); stay < need {
		return fmt.Errorf("nothing was changed: of the %d controllers that there are, %d would stay, and running brokers look for them where they were: leave %d of them in the list, run ops up, and change the others after that",
			len(before.Controllers), stay, need)
	}
	return nil
}

// probe returns what uses the brokers that stay while others restart; nil where their version has no requests for it.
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
	return &probe.Probe{Admin: r.Admin, Off: !or(k.Receipt, true), Spare: spare, Bare: bare, Brokers: r.Brokers, Warn: func(text string) { warn(ctx, text) }}
}

// applyWatched is like apply, with a receipt if the change disturbs running brokers.
func (e *Env) applyWatched(ctx context.Context, c component, change fleet.Change, w *probe.Probe) error {
	if w == nil {
		return e.apply(ctx, c, change)
	}
	if len(change.Leaving) > 0 { // what a killed run left may be on their machines
		_, _ = w.Clear(ctx) // who does not answer is asked again, and told of, by the guard
	}
	change.Witness = w
	err := e.apply(ctx, c, change)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		accountOf(ctx).write(runlog.Entry{Receipt: r})
		p.GetLogger(ctx).Info("receipt: " + r.String())
	}
	if err == nil && lost != nil {
		err = lost
		accountOf(ctx).failed(err)
	}
	return err
}

// notes returns what a plan says besides its steps: which brokers lose their directories, and what is written to the
// cluster meanwhile. v is the cluster as it is now.
func (g guarded) notes(order fleet.Order, v cluster.View) string {
	var all []string
	if len(order.OneByOne) > 0 && len(g.emptied) > 0 {
		all = append(all, "the brokers on "+strings.Join(g.emptied, ", ")+" begin with other directories, and copy from each other all data that is not there")
	}
	var machines []string
	for _, t := range order.OneByOne {
		machines = append(machines, t.Machine)
	}
	if order.Unknown == "" && g.probe != nil && g.probe.Begins(v, machines) {
		all = append(all, probe.Foretell(len(g.probe.Brokers)))
	}
	return strings.Join(all, "; ")
}

// view returns the cluster as it is now; it has no brokers where nobody is to be asked, or answers.
func (g guarded) view(ctx context.Context, order fleet.Order) (v cluster.View) {
	if len(order.OneByOne) > 0 && order.Unknown == "" && g.probe != nil && !g.probe.Off {
		v, _ = g.probe.Admin.View(ctx)
	}
	return v
}

// emptied returns the machines whose brokers will have none of the directories that they have.
func emptied(disks map[string]storage.Disk) (names []string) {
	for name, d := range disks {
		if len(d.Was) > 0 && !slices.ContainsFunc(d.Was, func(dir string) bool { return slices.Contains(d.Dirs(), dir) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
