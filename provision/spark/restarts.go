package spark

import (
	"context"
	"net"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/machine/jvm"
)

// Restarts provides the health gates for a rolling restart without a configuration change. Unlike the gates for
// a change, which may be what fixes a job without executors, they also wait until every job has executors.
type Restarts struct {
	Workers
	// OfMaster is true if the master is being restarted rather than the workers.
	OfMaster bool
}

// Conditions describes the gates for display in a plan.
func (r Restarts) Conditions() rollout.Conditions {
	const healthy = "all workers are registered and every job has executors"
	if r.OfMaster {
		return rollout.Conditions{Before: healthy, After: healthy, Healthy: healthy}
	}
	return rollout.Conditions{Before: "all other workers are registered and every job has executors", After: "the worker is registered", Healthy: healthy}
}

// Order restarts unregistered workers first.
func (r Restarts) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := r.view(ctx)
	if err != nil && !r.OfMaster {
		return nil, err
	}
	return rollout.Arrange(pending, func(machine string) (rollout.Priority, string) {
		if !r.OfMaster && r.Lost(v, machine) {
			return rollout.First, "worker is not registered"
		}
		return rollout.Between, ""
	}), nil
}

// CanStop returns nil if the cluster is healthy enough to stop the machine's server. A server that is already
// down can always be stopped.
func (r Restarts) CanStop(ctx context.Context, machine string) error {
	v, err := r.view(ctx)
	switch {
	case r.OfMaster && err != nil:
		return nil
	case err != nil:
		return err
	case r.OfMaster:
		return r.evaluateAll(v).Err()
	case r.Lost(v, machine):
		return nil
	}
	return append(r.evaluate(v, func(worker string) bool { return worker != machine }), evaluateJobs(v)...).Err()
}

// CheckRejoined returns nil once the machine's worker is registered. For the master, it is the same as Healthy.
func (r Restarts) CheckRejoined(ctx context.Context, machine string) error {
	if r.OfMaster {
		return r.Healthy(ctx)
	}
	return r.Workers.CheckRejoined(ctx, machine)
}

// Healthy returns nil if all workers are registered and every job has executors.
func (r Restarts) Healthy(ctx context.Context) error {
	v, err := r.view(ctx)
	if err != nil {
		return err
	}
	return r.evaluateAll(v).Err()
}

func (r Restarts) evaluateAll(v View) health.Findings {
	return append(r.evaluate(v, func(string) bool { return true }), evaluateJobs(v)...)
}

func evaluateJobs(v View) (found health.Findings) {
	for _, app := range v.Apps {
		if app.Cores == 0 {
			found.Add("job "+app.Name, "at least one executor", "no executors")
		}
	}
	return found
}

// SpecFromInventory reconstructs a partial spec from a cluster's inventory, with enough detail to query the master. The
// cluster must have Spark.
func SpecFromInventory(c inventory.Cluster) Spec {
	_, console, _ := net.SplitHostPort(c.Spark.Console) // an empty port selects Spark's default
	s := Spec{Cluster: c.Name, Master: c.Spark.Master, Workers: c.Spark.Workers, Service: jvm.Service{Config: map[string]string{masterConsoleKey: console}}}
	for _, m := range c.Machines {
		s.Nodes = append(s.Nodes, jvm.Node{Machine: m.Name, Address: m.Address})
	}
	return s.WithDefaults()
}
