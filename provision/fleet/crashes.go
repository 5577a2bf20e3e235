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
	fleet *Fleet
	hosts map[string]remote.Host
	units func(machine string) []string
	warn  func(machine, text string)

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
	c.restarts = map[string]map[string]int{}
	all := slices.Sorted(maps.Keys(c.hosts))
	c.inspect(ctx, all...)
	defer c.inspect(ctx, all...)
	return rollout.Run(ctx, r)
}

// inspect reports the crashes since the last inspection. It leaves unreachable machines to the gates.
func (c *crashReporter) inspect(ctx context.Context, machines ...string) {
	_ = parallel.Each(machines, func(name string) error {
		for _, u := range c.units(name) {
			is, err := unit.Inspect(ctx, c.fleet.Pool.On(c.hosts[name]), u)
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
		c.warn(name, u+" crashed during the rolling restart; find the cause with `ops logs "+remote.Quote(name)+"`")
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
