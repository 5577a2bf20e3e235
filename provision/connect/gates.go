package connect

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/message/hint"
	"weir/provision/release/plugin"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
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
	// CA is the certificate of the REST API's CA after the change, or "" if it stays the same.
	CA string
	// Leaving holds the machines whose workers are being removed.
	Leaving []remote.Runner

	// preparing holds the result of preparingStates.
	preparing map[string]machine.State
}

// ChangeTo returns the effects of a change to a spec, apart from Leaving. previous is empty for new workers, and after the
// loss of the state.
func ChangeTo(s Spec, previous []Spec) (c Change, err error) {
	c = Change{CA: s.CA, RemovesPlugins: len(previous) == 0, ChangesLoginKeys: len(previous) == 0}
	for _, before := range previous {
		c.ChangesLoginKeys = c.ChangesLoginKeys || !slices.Equal(before.LoginKeys(), s.LoginKeys())
		c.RemovesPlugins = c.RemovesPlugins || slices.ContainsFunc(before.Plugins, func(old plugin.Plugin) bool {
			return !slices.ContainsFunc(s.Plugins, func(p plugin.Plugin) bool { return p.Name == old.Name })
		})
	}
	c.preparing, err = preparingStates(s, previous)
	return c, err
}

// Workers is the [fleet.Guard] of a Connect cluster. A worker stops only while the others can take over its tasks,
// and the next one waits until all tasks are running again. It must not be copied.
type Workers struct {
	Client *rest.Client
	Change

	fleet.Defaults

	mu sync.Mutex
	// working holds the connectors that had not failed when the first worker was about to stop. The others do not
	// block a change, which may be what repairs them.
	working map[string]bool
	// failingSince is the time at which one of them was first seen to have failed.
	failingSince time.Time
	// changesCA is true if a worker then had another CA. Old and new workers reject each other's requests, so tasks can
	// fail until the last worker has restarted.
	changesCA bool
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
		return w.Defaults.Without(ctx, unreachable, plans)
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

// Actions prepares the workers that start.
func (w *Workers) Actions() fleet.Actions {
	return fleet.Actions{BeforeStart: []fleet.Action{{Text: "copy the connectors' files to the workers that start", Do: w.Prepare}}}
}

// Prepare copies the connectors' records and secrets to workers that are about to start, and lifts their fence. A worker is
// assigned tasks as soon as it joins, which is before the resource that owns these files is updated.
func (w *Workers) Prepare(ctx context.Context, machines []string) error {
	var files connector.Files
	var running, starting []remote.Runner
	for _, worker := range w.Client.Workers() {
		if slices.Contains(machines, worker.Machine) {
			starting = append(starting, worker.On)
		} else {
			running = append(running, worker.On)
		}
	}
	for _, holder := range slices.Concat(running, w.Leaving, starting) { // a stopped worker may have missed a change
		if found, err := connector.ReadFiles(ctx, holder); err == nil && len(found.Records) > 0 {
			files = found
			break
		}
	}
	for _, on := range starting {
		if err := files.CopyTo(ctx, on); err != nil {
			return err
		}
		if err := admit(ctx, on); err != nil {
			return err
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
		w.working, w.changesCA = map[string]bool{}, w.hasOtherCA(ctx)
		for _, c := range v.Connectors {
			w.working[c.Name] = c.Failure() == ""
		}
	}
	return nil
}

// hasOtherCA reports whether a worker is known to have a CA that the change replaces.
func (w *Workers) hasOtherCA(ctx context.Context) bool {
	return w.CA != "" && slices.ContainsFunc(w.Client.Workers(), func(worker rest.Worker) bool {
		identity, err := readCredentials(ctx, worker.On, rest.IdentityFile)
		return err == nil && len(identity) > 0 && !strings.Contains(string(identity), w.CA)
	})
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
func (w *Workers) explainsFailure(c rest.Connector) bool {
	return w.changesCA || w.ChangesLoginKeys && connector.IsMirror(c.Name) || w.RemovesPlugins && c.ClassMissing()
}

// LoginKeys returns the sorted names of the login's settings.
func (s Spec) LoginKeys() []string {
	settings, _ := properties.Parse(s.Login) // States rejects an invalid login
	return slices.Sorted(maps.Keys(settings))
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
