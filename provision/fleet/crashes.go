package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"

	"weir/provision/fleet/rollout"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// crashReporter warns about the servers that crash during a rollout. The gates only wait until such a server has recovered, and
// miss one that systemd restarts between two of their checks.
type crashReporter struct {
	machines map[string]remote.Runner
	units    func(machine string) []string
	warn     func(machine, text string)

	mu sync.Mutex
	// restarts holds the automatic restarts of the units that were running when they were last inspected, by machine and unit.
	restarts map[string]map[string]int
}

// run executes a rollout. It inspects every machine at the start and at the end, and also around its own switch, which resets systemd's count.
func (c *crashReporter) run(ctx context.Context, r rollout.Rollout) error {
	if c.warn == nil || r.After == nil || len(r.Running) == 0 {
		return rollout.Run(ctx, r)
	}
	change, isBack := r.Switch, r.After
	r.Switch = func(ctx context.Context, name string) error {
		c.inspect(ctx, name)
		c.mu.Lock()
		delete(c.restarts, name)
		c.mu.Unlock()
		return change(ctx, name)
	}
	r.After = func(ctx context.Context, name string) error {
		err := isBack(ctx, name)
		if err == nil {
			c.inspect(ctx, name)
		}
		return err
	}
	defer c.watch(ctx)()
	return rollout.Run(ctx, r)
}

// watch inspects all machines now, and again when the result is called.
func (c *crashReporter) watch(ctx context.Context) (report func()) {
	c.restarts = map[string]map[string]int{}
	all := slices.Sorted(maps.Keys(c.machines))
	c.inspect(ctx, all...)
	return func() { c.inspect(ctx, all...) }
}

// WatchCrashes returns a function that warns about the machines on which a unit has crashed since this call. It is for changes that restart nothing.
func WatchCrashes(ctx context.Context, machines []remote.Runner, unit string, warn func(string)) (report func()) {
	c := crashReporter{machines: map[string]remote.Runner{}, units: func(string) []string { return []string{unit} }, warn: func(name, text string) { warn(name + ": " + text) }}
	for _, on := range machines {
		c.machines[on.Machine()] = on
	}
	return c.watch(ctx)
}

func (f *Fleet) runners(hosts map[string]remote.Host) map[string]remote.Runner {
	all := map[string]remote.Runner{}
	for name, h := range hosts {
		all[name] = f.Pool.On(h)
	}
	return all
}

// inspect reports the crashes since the last inspection. It leaves unreachable machines to the gates.
func (c *crashReporter) inspect(ctx context.Context, machines ...string) {
	_ = parallel.Each(machines, func(name string) error {
		for _, u := range c.units(name) {
			is, err := unit.Inspect(ctx, c.machines[name], u)
			if err != nil {
				return err
			}
			c.compare(name, u, is)
		}
		return nil
	})
}

func (c *crashReporter) compare(name, u string, is unit.Process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if earlier, ran := c.restarts[name][u]; ran && (is.Restarts > earlier || is.Sub == "auto-restart" || is.Active == "failed") {
		c.warn(name, u+" crashed during this run; find the cause with `ops logs "+remote.Quote(name)+"`")
	}
	if c.restarts[name] == nil {
		c.restarts[name] = map[string]int{}
	}
	if delete(c.restarts[name], u); is.Runs() {
		c.restarts[name][u] = is.Restarts
	}
}

// serverUnits returns the units that must keep running on a target.
func serverUnits(t Target) (units []string) {
	for _, v := range t.State.Services {
		if !v.Stopped && !v.AtBoot && !v.Auxiliary {
			units = append(units, v.Unit)
		}
	}
	return units
}
