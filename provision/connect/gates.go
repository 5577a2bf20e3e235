package connect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/hint"
	"weir/provision/machine"
	"weir/provision/plugin"
	"weir/provision/properties"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// failureGrace is how long a task that fails during a restart may take to recover. A source task fails if the
// leader stops while the task is starting, so the period allows for two runs of the supervisor.
const failureGrace = 90 * time.Second

// Change describes the effects of a change on the running workers.
type Change struct {
	// RemovesPlugins is true if the change removes a plugin. Its connectors fail until they are deleted, which
	// happens after the workers have been changed.
	RemovesPlugins bool
	// ChangesLoginKeys is true if the workers' login gains or loses settings. Mirrors refer to each setting by its
	// key, so they fail until they are updated, which also happens after the workers have been changed.
	ChangesLoginKeys bool
	// ChangesCA is true if the REST API gets a new CA. Old and new workers reject each other's requests, so tasks can
	// fail until the last worker has restarted.
	ChangesCA bool
	// Leaving holds the machines whose workers are being removed.
	Leaving []remote.Runner
}

// ChangeTo returns the effects of a change to a spec, apart from Leaving, or an error if the change is unsafe.
func ChangeTo(s Spec, previous []Spec) (Change, error) {
	c := Change{ChangesCA: len(previous) == 0} // workers that already run have the CA of a lost state
	for _, before := range previous {
		if err := CheckExactlyOnce(before, s); err != nil {
			return Change{}, err
		}
		c.ChangesCA = c.ChangesCA || before.CA != s.CA
		c.ChangesLoginKeys = c.ChangesLoginKeys || !SameLoginKeys(before, s)
		c.RemovesPlugins = c.RemovesPlugins || slices.ContainsFunc(before.Plugins, func(old plugin.Plugin) bool {
			return !slices.ContainsFunc(s.Plugins, func(p plugin.Plugin) bool { return p.Name == old.Name })
		})
	}
	return c, nil
}

// Workers is the [fleet.Guard] of a Connect cluster. A worker stops only while the others can take over its tasks,
// and the next one waits until all tasks are running again. It must not be copied.
type Workers struct {
	Client *rest.Client
	Change

	fleet.NoPrechecks
	fleet.DefaultPlanner
	fleet.NoPreparation
	fleet.NoHandover

	mu sync.Mutex
	// working holds the connectors that had not failed when the first worker was about to stop. The others do not
	// block a change, which may be what repairs them.
	working map[string]bool
	// failingSince is the time at which one of them was first seen to have failed.
	failingSince time.Time
}

// Conditions describes the gates for display in a plan.
func (*Workers) Conditions() rollout.Conditions {
	return rollout.Conditions{
		Before:  "all other workers are healthy and all tasks are assigned",
		After:   "the worker is healthy and the tasks are running again",
		Healthy: "all workers are healthy and all tasks are assigned",
	}
}

// Without returns a guard for the reachable workers, and defers none of them. Workers have no quorum, and they
// would lose access to the brokers if they missed a change of their credentials.
func (w *Workers) Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
	reachable := slices.DeleteFunc(slices.Clone(w.Client.Workers()), func(worker rest.Worker) bool { return slices.Contains(unreachable, worker.Machine) })
	if len(reachable) == 0 {
		return w.DefaultPlanner.Without(ctx, unreachable, plans)
	}
	return &Workers{Client: rest.NewClient(reachable), Change: w.Change}, nil
}

// Order restarts unhealthy workers first, because the others wait for them.
func (w *Workers) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v := w.Client.View(ctx)
	return rollout.Arrange(pending, func(machine string) (rollout.Priority, string) {
		if v.Unhealthy[machine] != nil {
			return rollout.First, "worker is unhealthy"
		}
		return rollout.Between, ""
	}), nil
}

// Prepare copies the connectors' records and secrets to workers that are about to start. A new worker is assigned tasks as
// soon as it joins, which is before the resource that owns these files is updated.
func (w *Workers) Prepare(ctx context.Context, machines []string) error {
	var files connector.Files
	var holders []remote.Runner
	for _, worker := range w.Client.Workers() {
		holders = append(holders, worker.On)
	}
	for _, holder := range append(holders, w.Leaving...) {
		if found, err := connector.ReadFiles(ctx, holder); err == nil && len(found.Records) > 0 {
			files = found
			break
		}
	}
	for _, worker := range w.Client.Workers() {
		if slices.Contains(machines, worker.Machine) {
			if err := files.CopyTo(ctx, worker.On); err != nil {
				return err
			}
		}
	}
	return nil
}

// CanStop returns nil if the other workers can take over the machine's tasks. An unhealthy worker can always be
// stopped, because the change may be what repairs it.
func (w *Workers) CanStop(ctx context.Context, machine string) error {
	v := w.Client.View(ctx)
	if v.Unhealthy[machine] != nil {
		return nil
	}
	if err := evaluate(v, func(string) bool { return true }); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.working == nil {
		w.working = map[string]bool{}
		for _, c := range v.Connectors {
			w.working[c.Name] = c.Failure() == ""
		}
	}
	return nil
}

// CheckRejoined returns nil once the machine's worker is healthy, all tasks are assigned, and none has failed that
// worked before. A machine that is being removed needs only the last two.
func (w *Workers) CheckRejoined(ctx context.Context, machine string) error {
	v := w.Client.View(ctx)
	if err := evaluate(v, func(worker string) bool { return worker == machine }); err != nil {
		return err
	}
	return w.checkNewFailures(ctx, v)
}

// Joined returns nil. Each worker that was started is checked before the next one stops.
func (*Workers) Joined(context.Context) error { return nil }

// Healthy returns nil if all workers are healthy and all tasks are assigned.
func (w *Workers) Healthy(ctx context.Context) error {
	return evaluate(w.Client.View(ctx), func(string) bool { return true })
}

func (w *Workers) checkNewFailures(ctx context.Context, v rest.View) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range v.Connectors {
		if !w.working[c.Name] || c.Failure() == "" || w.explainsFailure(c) {
			continue
		}
		err := fmt.Errorf("connector %s failed during the restart: %s", c.Name, c.Failure())
		if w.failingSince.IsZero() {
			w.failingSince = time.Now()
		}
		if time.Since(w.failingSince) < timeout.Scaled(ctx, failureGrace) {
			return err
		}
		return backoff.Permanent(hint.Wrap(err, "see `ops connector describe %s`, then revert the change, or run the command again to continue anyway", c.Name))
	}
	w.failingSince = time.Time{}
	return nil
}

// explainsFailure reports whether a connector is expected to fail during the change.
func (ch Change) explainsFailure(c rest.Connector) bool {
	return ch.ChangesCA || ch.ChangesLoginKeys && connector.IsMirror(c.Name) || ch.RemovesPlugins && c.ClassMissing()
}

// SameLoginKeys reports whether two logins have the same settings, regardless of their values.
func SameLoginKeys(a, b Spec) bool {
	first, _ := properties.Parse(a.Login) // States rejects an invalid login
	second, _ := properties.Parse(b.Login)
	return maps.EqualFunc(first, second, func(string, string) bool { return true })
}

// evaluate returns an error if a selected worker is unhealthy, or if a connector or task is between workers.
func evaluate(v rest.View, selected func(machine string) bool) error {
	var found health.Findings
	for _, machine := range slices.Sorted(maps.Keys(v.Unhealthy)) {
		if selected(machine) {
			found.Add("worker on "+machine, "healthy", "%v", v.Unhealthy[machine])
		}
	}
	if len(found) == 0 && v.Err != nil {
		return v.Err
	}
	for _, c := range v.Connectors {
		for _, i := range c.Instances() {
			// The state of an unhealthy worker's task is stale until that worker is restarted or replaced.
			if i.Moving() && v.Unhealthy[i.Machine] == nil {
				found.Add(i.Title(c.Name), "running", "%s", i.State)
			}
		}
	}
	return found.Err()
}

// CheckExactlyOnce refuses to enable transactions in one step. Workers that still write without them could not be
// fenced, so Kafka requires an intermediate rolling restart (KIP-618).
func CheckExactlyOnce(previous, next Spec) error {
	if mode := next.Config[ExactlyOnceKey]; previous.Config[ExactlyOnceKey] == "disabled" && (mode == "" || mode == "enabled") {
		return hint.Wrap(errors.New("exactly-once delivery cannot be enabled in one rolling restart"),
			"set %s to preparing in connect.config, run `ops up`, and then remove the setting", ExactlyOnceKey)
	}
	return nil
}
