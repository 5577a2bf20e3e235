// Package policy assembles the guard for a change to a Kafka cluster from the gates of packages restartgate, migration,
// roles and encryption. It also refuses unsafe changes, decides which changes can proceed while machines are
// unreachable, and compares a running cluster with its declaration.
//
// This package is not part of weir's public API.
package policy

import (
	"context"
	"errors"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/encryption"
	"weir/provision/kafka/procedure/migration"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
)

// Combined returns the guard for a cluster in combined mode or ZooKeeper mode. It sets the gates of listeners.
func Combined(migrator migration.Migration, listeners encryption.Encryption) fleet.Guard {
	return combined{migrator.Roll, migrator, listeners}
}

// combined extends the brokers' gates with the migration to KRaft and with changes to the listeners.
type combined struct {
	restartgate.Roll
	migrator  migration.Migration
	listeners encryption.Encryption
}

func (g combined) MayLeave(ctx context.Context, unreachable, interrupted []string) error {
	return g.migrator.MayLeave(ctx, unreachable, interrupted)
}

func (g combined) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	return g.migrator.Order(ctx, pending)
}

func (g combined) MayStart(ctx context.Context, starts []rollout.Start) ([]string, error) {
	if err := g.migrator.MayBegin(ctx, starts); err != nil {
		return nil, err
	}
	return g.Roll.MayStart(ctx, starts)
}

func (g combined) Actions() fleet.Actions {
	a := g.Roll.Actions()
	a.Healthy = g.migrator.Completion()
	return a
}

// Steps returns the remaining migration steps, or otherwise the steps that change the listeners.
func (g combined) Steps(ctx context.Context) ([]fleet.Step, error) {
	steps, err := g.migrator.Steps(ctx)
	if len(steps) > 0 || err != nil {
		return steps, err
	}
	listeners, repairing := g.listeners, g.Roll.Actions()
	// In an intermediate step, a rebuilt node may be the only one that changes, so no restart repairs the quorum.
	repairing.Healthy.Before = repairing.CanStop.Before
	listeners.Roll, listeners.IntermediateGates, listeners.FinalGates = g.Roll, fleet.WithActions(g.Roll, repairing), g
	return listeners.Steps(ctx)
}

// Without defers the brokers that cannot be restarted safely now.
func (g combined) Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
	deferred := deferUnsafe(ctx, g, plans, func(name string, p machine.Plan) error { return g.CanStopNow(ctx, name, p.Interrupts()) })
	return skip(g.Roll, unreachable, deferred), deferred
}

// Dedicated returns the guard for a cluster with dedicated controllers. It sets the gates of listeners.
func Dedicated(gates restartgate.Dedicated, listeners encryption.Encryption) fleet.Guard {
	listeners.Roll, listeners.IntermediateGates, listeners.FinalGates = gates.Roll, gates, gates
	return dedicated{gates, listeners}
}

// dedicated extends the gates of the brokers and controllers with changes to the listeners.
type dedicated struct {
	restartgate.Dedicated
	listeners encryption.Encryption
}

func (g dedicated) Steps(ctx context.Context) ([]fleet.Step, error) { return g.listeners.Steps(ctx) }

var errNeedsAll = errors.New("dedicated controllers and brokers can only be restarted while all machines are reachable")

// Without defers every restart, because a machine may run a broker, a controller or both.
func (g dedicated) Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
	deferred := deferUnsafe(ctx, g, plans, func(string, machine.Plan) error { return errNeedsAll })
	return skip(g.Roll, unreachable, deferred), deferred
}
