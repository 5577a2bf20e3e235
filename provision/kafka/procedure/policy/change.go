package policy

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"sync"

	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/fleet/health"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/encryption"
	"weir/provision/kafka/procedure/internal/roles"
	"weir/provision/kafka/procedure/migration"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Change is a change to a Kafka cluster, from which its guard follows.
type Change struct {
	// Declaration is the desired cluster. Its spec must be valid.
	kafka.Declaration
	// Previous lists the declarations that the machines may reflect, newest first. It is empty for a new cluster.
	Previous []kafka.Declaration
	// Departures lists the machines that the change leaves.
	Departures departure.List
	// PlannedDrain lists the brokers whose drain a preview has planned. The update drains them before it builds its guard.
	PlannedDrain []int32
	Consent
	// RequireConfirmation requires consent for every expiry of records, and not only for an unwritten one.
	RequireConfirmation bool
	// Repair is true for ops repair, which keeps the brokers' manual retention settings if reverting them needs consent, instead of refusing the change.
	Repair bool
	// Planned, if not nil, receives the brokers' new retention for the preview of the topics.
	Planned *expiry.Planned
	// TopicMinISR holds the min.insync.replicas that each declared topic gets after the change.
	TopicMinISR map[string]int
	// NoReceipt disables the canary.
	NoReceipt bool
	// Stack is the stack name to use in suggested commands, if known.
	Stack   string
	Clients adminpool.Clients
	// Machines lists all machines of the stack, if they are known.
	Machines []remote.Runner
	// Warn is called with each warning, and OnEvent with each action that is not part of a machine's plan. Both are
	// required.
	Warn    func(string)
	OnEvent func(machine.Event)
}

// Consent holds the user's confirmations for one run.
type Consent struct {
	// AcceptDataLoss lists the topics whose last replicas may be lost along with a broker's data.
	AcceptDataLoss []string
	// Unscanned lists the machines whose failed inspection blocks no restart.
	Unscanned []string
	// ExpireRecords lists the topics whose records the change may expire.
	ExpireRecords expiry.Consent
	// ConfirmIrreversible confirms the irreversible steps, including raising the feature levels.
	ConfirmIrreversible bool
	// RaiseLevels confirms only raising the feature levels.
	RaiseLevels bool
	// ForceClosePorts closes the unauthenticated ports even if anonymous clients are still connected.
	ForceClosePorts bool
}

func (c Consent) raisesLevels() bool { return c.ConfirmIrreversible || c.RaiseLevels }

// Guard returns the guard for the change, or an error if the change is refused. Its checks query the cluster directly.
func (c Change) Guard(ctx context.Context) (Guarded, error) {
	roll, choose, err := c.roll()
	if err != nil {
		return Guarded{}, err
	}
	if err := c.checkAdoption(ctx, roll); err != nil {
		return Guarded{}, err
	}
	// The update that starts a stopped cluster would discard the CA.
	if err := (encryption.Encryption{Spec: c.Spec, Previous: c.previousSpecs(), Roll: roll}).CheckKeepsTLS(ctx); err != nil {
		return Guarded{}, err
	}
	if s := c.startup(ctx, roll, choose); s != nil {
		return Guarded{Startup: s}, nil
	}
	return c.guard(ctx, roll, choose)
}

func (c Change) guard(ctx context.Context, roll restartgate.Roll, choose func(context.Context)) (Guarded, error) {
	spec, previous := c.Spec, c.previousSpecs()
	if err := c.checkQuorumSurvives(ctx, roll); err != nil {
		return Guarded{}, err
	}
	if err := checkDynamicClasses(ctx, roll.Admin, spec, previous, c.Warn); err != nil {
		return Guarded{}, err
	}
	if err := checkTieredStorage(ctx, roll.Admin.TieredTopics, spec, previous, c.Warn); err != nil {
		return Guarded{}, err
	}
	if err := c.checkStores(ctx); err != nil {
		return Guarded{}, err
	}
	controllers, err := DepartingControllers(spec, previous)
	if err != nil {
		return Guarded{}, err
	}
	g := Guarded{emptied: emptied(roll.Disks), Probe: c.probe(roll), newVoters: newVoters(spec, previous)}
	if g.Expiries = c.expiries(ctx, roll); c.Repair && (expiry.Consent{}).Check(g.Expiries) != nil { // a plan consents to everything
		c.keepRetention(roll.Settings, g.Expiries)
		g.Expiries = c.expiries(ctx, roll)
	}
	roll.MayReconfigure = c.expiryGate(roll)
	roll.Inspection = restartgate.Inspection{Path: safety.Update, Unscanned: c.Unscanned}
	if kafka.VersionOrDefault(spec.Version).Features.Has(kafka.AdminProtocol) {
		roll.RelaxTopics = func(ctx context.Context) { c.relaxTopics(ctx, roll.Admin) }
	}
	if err := c.ExpireRecords.Check(g.Expiries); err != nil {
		return Guarded{}, err
	}
	listeners := encryption.Encryption{Spec: spec, Previous: previous, Roll: roll, SelectListener: choose, ForceClosePorts: c.ForceClosePorts, Machines: c.Machines}
	roll.Leaving, roll.ReplacedInPlace = markDown(ctx, roll), c.replacedInPlace(ctx, roll)
	c.markNeverCreated(ctx, roll.Leaving, func(name string) storage.Disk { return roll.Disks[name] })
	c.markNeverCreated(ctx, controllers, func(name string) storage.Disk { return storage.ControllerDisk(previous[0], roll.Disks[name].Machine) })
	change := roles.Change{Spec: spec, Previous: previous, Roll: roll, OnEvent: c.OnEvent}
	g.Guard, g.Confirmed, g.IfNew = c.declaredGuard(roll, controllers, listeners)
	if err := checkReplacedInPlace(ctx, g.Guard, change); err != nil {
		return Guarded{}, err
	}
	g.Guard = decidedAhead{WithRoles(g.Guard, change), roll}
	return g, nil
}

// declaredGuard returns the guard that applies once the declared controllers are the voters, and the checks of a
// migration for [Guarded]. controllers holds the dedicated controllers that are no longer declared.
func (c Change) declaredGuard(roll restartgate.Roll, controllers map[string]restartgate.DepartingBroker, listeners encryption.Encryption) (g fleet.Guard, confirmed func(context.Context) error, ifNew error) {
	if c.Spec.HasDedicated() {
		return Dedicated(restartgate.NewDedicated(c.Spec, roll, controllers), listeners), nil, nil
	}
	// A departing dedicated controller passes the same gates as a drained broker.
	maps.DeleteFunc(controllers, func(name string, _ restartgate.DepartingBroker) bool { return roll.Declares(name) })
	maps.Copy(controllers, roll.Leaving)
	roll.Leaving = controllers
	migrator := migration.NewMigration(c.Spec, roll)
	migrator.ConfirmIrreversible, migrator.OnEvent = c.ConfirmIrreversible, c.OnEvent
	return Combined(migrator, listeners), migrator.CheckConfirmed, migrator.MayBeNew()
}

func (c Change) previousSpecs() (specs []kafka.Spec) {
	for _, d := range c.Previous {
		specs = append(specs, d.Spec)
	}
	return specs
}

// checkStores checks the key stores of the custom listeners on every broker's machine.
func (c Change) checkStores(ctx context.Context) error {
	custom := c.Spec.Endpoints().Custom().Of(kafka.OnBrokers)
	if len(custom) == 0 {
		return nil
	}
	return parallel.Each(c.Spec.Brokers, func(b kafka.Broker) error {
		settings := c.Spec.On(c.Spec.BrokerNode(kafka.Broker{Machine: b.Machine})).Declared()
		return login.CheckStores(ctx, c.Clients.Fleet.Pool.On(c.Hosts[b.Machine]), settings, custom.Listeners())
	})
}

// roll returns the brokers' rolling restart gates, and a function that selects a listener available on all
// brokers.
func (c Change) roll() (restartgate.Roll, func(context.Context), error) {
	spec, previous := c.Spec, c.previousSpecs()
	version, upgraded, err := versionSince(spec, previous)
	if err == nil {
		err = CheckControllerMode(spec, previous)
	}
	if err != nil {
		return restartgate.Roll{}, nil, err
	}
	mode := spec.Mode
	if spec.Phase() == kafka.Migrated { // some brokers may still be in ZooKeeper mode
		mode = kafka.ZooKeeper
	}
	admin, choose, err := c.Clients.ForChange(version.In(mode), c.Declaration, c.Previous)
	if err != nil {
		return restartgate.Roll{}, nil, err
	}
	brokers := map[string]int32{}
	for _, b := range spec.Brokers {
		brokers[b.Machine] = b.ID
	}
	leaving := c.Departures.Leaving()
	leavers, withdrawn := map[string]restartgate.DepartingBroker{}, kafka.ShadowingKeys(spec)
	for _, old := range slices.Backward(previous) { // oldest first, so that the latest spec wins
		for id, settings := range kafka.RemovedDynamic(old, spec) {
			withdrawn[id] = slices.Compact(slices.Sorted(slices.Values(append(withdrawn[id], settings...))))
		}
		for _, b := range old.Brokers {
			departs, replaced := LosesOnlyBroker(spec, b)
			if l, ok := leaving[b.Machine]; ok || departs {
				leavers[b.Machine] = restartgate.DepartingBroker{ID: b.ID, Address: old.ClientAddress(b), Replaced: l.Replaced || replaced, DrainPlanned: slices.Contains(c.PlannedDrain, b.ID)}
			}
		}
	}
	report := func(name string, all []machine.Step) {
		for _, step := range all {
			c.OnEvent(machine.Event{Machine: name, Step: step})
		}
	}
	disks := c.disks()
	var warned sync.Map // deduplicates warnings, because gates are polled repeatedly
	nodes := inventory.Kafka{
		Brokers: brokers, BrokerOnly: spec.BrokerOnly(), MaxConcurrentRestarts: maxConcurrentRestarts(spec, previous),
		RebuildThrottle: spec.RebuildThrottle, Throttles: kafka.DeclaredThrottles(spec.Config),
	}
	network := peers.Network{Endpoints: peers.Of(spec, previous), On: func(name string) remote.Runner { return disks[name].Machine }}
	roll := restartgate.New(admin, nodes, disks, network, func(machine string, f health.Findings) {
		text := machine + ": " + f.Err().Error()
		if _, again := warned.LoadOrStore(text, true); !again {
			c.Warn(text)
		}
	})
	roll.Mode, roll.Leaving, roll.AcceptDataLoss, roll.Stack = restartgate.ModeFor(spec), leavers, c.AcceptDataLoss, c.Stack
	onStep := func(step machine.Step) { report("", []machine.Step{step}) }
	roll.OnVoterChanged, roll.Rebuilds.OnStep, roll.Rebuilds.NewCluster = onStep, onStep, len(previous) == 0
	roll.Formatting = storage.Formatting{Formats: storage.Formats(spec), Random: rand.Reader, Formatted: func(name, dir, cluster string) {
		report(name, []machine.Step{{Phase: machine.Switch, Action: machine.Create, Kind: "metadata", Target: dir, Detail: "cluster id " + cluster}})
	}}
	roll.Settings = restartgate.Settings{
		Dynamic: kafka.Dynamic(spec), Removed: withdrawn, Renewals: kafka.Renewals(spec),
		Logging:            restartgate.Logging{Declared: version.LogLevels(spec.LogLevels), Nodes: spec.LoggingNodes(), Applied: report},
		Reconfigured:       func(name string, settings map[string]string) { report(name, restartgate.SettingSteps(settings)) },
		OnOverridesDeleted: func(name string, settings []string) { report(name, restartgate.WithdrawalSteps(settings)) },
	}
	roll.Levels = restartgate.Levels{Upgraded: upgraded, Finalize: c.raisesLevels(), OnRaised: func(levels []kafka.Level) {
		report("", restartgate.LevelSteps(levels))
		for _, l := range levels {
			c.Warn("raised a feature level (irreversible): " + l.String())
		}
	}}
	return roll, choose, nil
}

// maxConcurrentRestarts returns the declared limit, except in a migration to KRaft, whose controllers share the brokers' machines
// and are not always visible to the brokers.
func maxConcurrentRestarts(spec kafka.Spec, previous []kafka.Spec) int {
	if migrates := func(s kafka.Spec) bool { return s.Phase() == kafka.Migrated }; migrates(spec) || slices.ContainsFunc(previous, migrates) {
		return 0
	}
	return spec.MaxConcurrentRestarts
}

// disks returns each node's current and previous log directories.
func (c Change) disks() map[string]storage.Disk {
	here := c.disksOf(c.Declaration)
	disks := maps.Clone(here)
	for _, before := range slices.Backward(c.Previous) { // oldest first, so that the latest declaration wins
		for name, d := range c.disksOf(before) {
			if now, stays := here[name]; stays {
				now.PreviousDirs = d.Dirs()
				kept := func(dir string) bool { return slices.Contains(now.Dirs(), dir) }
				now.RemovedDirs = slices.Concat(disks[name].RemovedDirs, slices.DeleteFunc(d.Dirs(), kept))
				d = now
			}
			disks[name] = d
		}
	}
	return disks
}

// disksOf returns the log directories of each declared node, keyed by machine.
func (c Change) disksOf(d kafka.Declaration) map[string]storage.Disk {
	all := map[string]storage.Disk{}
	for name, h := range d.Hosts {
		disk := storage.BrokerDisk(c.Clients.Fleet.Pool.On(h), d.Spec.ConfigFile(), d.Spec.LogDirs(name))
		disk.Version = d.Spec.Version
		all[name] = disk
	}
	return all
}

// probe returns a canary that exercises the remaining brokers during restarts, or nil if the Kafka version does
// not support the required requests.
func (c Change) probe(r restartgate.Roll) *probe.Probe {
	if !r.Admin.SupportsCanary() {
		return nil
	}
	var spare, bare []int32
	for _, l := range r.Leaving {
		if !l.Down { // otherwise the ID already belongs to the new machine
			spare = append(spare, l.ID)
		}
	}
	for name, d := range r.Disks {
		if len(d.RemovedDirs) > 0 {
			bare = append(bare, r.Brokers[name])
		}
	}
	return &probe.Probe{Admin: r.Admin, Disabled: c.NoReceipt, ExcludedBrokers: spare, EmptyBrokers: bare, Brokers: r.Brokers, Warn: c.Warn}
}
