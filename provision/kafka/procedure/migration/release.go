package migration

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet"
	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// stopScript stops a machine's controller and disables it, so that it does not start after a reboot.
const stopScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
systemctl disable --now ` + kafka.ControllerUnit + ` 2>&1 || [ ! -e ` + machine.UnitDir + `/` + kafka.ControllerUnit + ` ]
`

// clearScript deletes a controller's data, and then the properties file that marks the machine as having a
// controller.
const clearScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if systemctl is-active --quiet ` + kafka.ControllerUnit + `; then echo "the controller is still running" >&2; exit 1; fi
` + machine.DeleteFunction + `delete %s
rm -f -- %s
`

// forgetScript deletes a broker's copy of the KRaft metadata log, unless the broker is configured to use it.
const forgetScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if grep -qE '^(process\.roles|zookeeper\.metadata\.migration\.enable)=' %s; then exit 0; fi
for d in %s; do rm -rf -- "$d/__cluster_metadata-0"; done
`

// downgradeScript lets a broker whose directories were formatted in dual-write mode start in ZooKeeper mode, which
// requires version 0 of meta.properties (KafkaServer.startup in 3.9). A running broker does not read the file again.
//
//go:embed downgrade.sh
var downgradeScript string

// release hands the cluster back to the ZooKeeper-mode brokers. It stops all controllers in parallel to keep
// the gap short, because no partition leader can be elected without an active controller.
func (m Migration) release(ctx context.Context) error {
	if err := m.stop(ctx); err != nil {
		return err
	}
	controller, err := m.ensemble().release(ctx)
	if err != nil {
		return err
	}
	if err := rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), m.brokersAgreeOn(controller), nil); err != nil {
		return err
	}
	if err := m.onAll(ctx, "prepare meta.properties for ZooKeeper mode", m.downgradeScriptFor); err != nil {
		return err
	}
	return m.onAll(ctx, "remove the controller's metadata", m.clearScriptFor)
}

func (m Migration) downgradeScriptFor(name string) string {
	return "set -f -- " + remote.QuoteAll(m.Roll.Disks[name].Dirs()...) + "\n" + downgradeScript
}

// stop stops all migration controllers in parallel.
func (m Migration) stop(ctx context.Context) error {
	if err := m.onAll(ctx, "stop the controller", func(string) string { return stopScript }); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(m.controllers.Brokers)) {
		m.emit(name, machine.Step{Phase: machine.Switch, Action: machine.Stop, Kind: "service", Target: kafka.ControllerUnit})
	}
	return nil
}

// retireControllers removes the migration controllers from the quorum and stops them, leaving the combined-mode
// brokers as the only voters.
func (m Migration) retireControllers(ctx context.Context) error {
	if err := rollout.Await(ctx, timeout.Scaled(ctx, progress.StallTimeout), m.transferVotes, nil); err != nil {
		return err
	}
	if err := m.stop(ctx); err != nil {
		return err
	}
	return m.onAll(ctx, "remove the controller's metadata", m.clearScriptFor)
}

// transferVotes returns nil once all brokers are caught-up voters and no migration controller is a voter.
func (m Migration) transferVotes(ctx context.Context) error {
	v, err := m.Roll.Admin.View(ctx)
	if err != nil {
		return err
	}
	g := m.Roll.AdmitAll(v)
	g.Remove = quorum.AllFormer
	return m.Roll.Reach(ctx, v, g)
}

// agreementRounds is how many consecutive times all brokers must report the same controller. A broker that
// still believes in a KRaft controller reports a random broker instead.
const (
	agreementRounds   = 3
	agreementInterval = time.Second
)

// brokersAgreeOn returns a check that fails until all running brokers report the given controller. A broker
// that is stopped earlier waits minutes for its controlled shutdown to be approved, and then shuts down without
// approval.
func (m Migration) brokersAgreeOn(controller int32) func(context.Context) error {
	return func(ctx context.Context) error {
		for range agreementRounds {
			for i, address := range m.Spec.Bootstrap() {
				is, err := m.Roll.Admin.ControllerBy(ctx, address)
				if err != nil {
					if registered, failed := m.ensemble().registered(ctx); failed == nil && !registered[m.Spec.Brokers[i].ID] {
						continue // a later step starts it
					}
					return err
				}
				if is != controller {
					return fmt.Errorf("the broker at %s reports broker %d as the active controller, expected broker %d", address, is, controller)
				}
			}
			select {
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-time.After(agreementInterval):
			}
		}
		return nil
	}
}

func (m Migration) clearScriptFor(string) string {
	l := m.Spec.ControllerLayout()
	return fmt.Sprintf(clearScript, remote.QuoteAll(l.DataDir, l.LogDir, l.TempDir), remote.Quote(m.Spec.ControllerFile()))
}

// cleanUp deletes the data left by the migration controllers after a migration is finalized. In any other phase it
// does nothing.
func (m Migration) cleanUp(ctx context.Context) error {
	all, err := m.statuses(ctx)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if p := all[name]; p.controller || !p.holds {
			continue
		}
		if err := m.run(ctx, name, "remove the controller's metadata", m.clearScriptFor(name)); err != nil {
			return err
		}
	}
	return nil
}

// forget deletes the brokers' copies of the abandoned KRaft metadata log.
func (m Migration) forget(ctx context.Context) error {
	return m.onAll(ctx, "remove the broker's copy of the KRaft metadata log", func(name string) string {
		d := m.Roll.Disks[name]
		return fmt.Sprintf(forgetScript, remote.Quote(d.Config), remote.QuoteAll(d.Dirs()...))
	})
}

func (m Migration) run(ctx context.Context, name, step, text string) error {
	_, err := m.Roll.Disks[name].Machine.Run(ctx, remote.Script{Step: step, Text: text, Root: true})
	return err
}

// onAll runs a script on all machines in parallel.
func (m Migration) onAll(ctx context.Context, step string, text func(machine string) string) error {
	return parallel.Each(slices.Sorted(maps.Keys(m.Roll.Brokers)), func(name string) error { return m.run(ctx, name, step, text(name)) })
}

func (m Migration) emit(name string, s machine.Step) {
	if m.OnEvent != nil {
		m.OnEvent(machine.Event{Machine: name, Step: s})
	}
}

// prepareClusterID deletes the leftovers of earlier controllers (see [ensemble.release]) and returns the ID of
// the cluster that the new controllers will migrate.
func (m Migration) prepareClusterID(ctx context.Context) (string, error) {
	all, err := m.statuses(ctx)
	if err != nil {
		return "", err
	}
	if all.any(func(p machineStatus) bool { return p.phase() >= kafka.Migrated }) {
		return "", hint.Wrap(errors.New("the controllers have lost their metadata, and the brokers are already in KRaft mode and depend on it"),
			"remount the controllers' disks")
	}
	if _, err := m.ensemble().release(ctx); err != nil {
		return "", err
	}
	if err := m.forget(ctx); err != nil {
		return "", err
	}
	return m.ensemble().clusterID(ctx)
}

const (
	// registerTimeout is how long the brokers have to register with the new controllers. Each retries within 10
	// s.
	registerTimeout = time.Minute
	// reregisterTimeout replaces registerTimeout after a broker has been restarted.
	reregisterTimeout = 10 * time.Second
)

// awaitTakeover returns a check like [Migration.checkCopied] whose error calls for restarting the brokers one at a time if
// the controllers keep waiting for one to register.
//
// A broker truncates the records that it fetched from a leader that never had a majority. If those records held
// the controllers' addresses, the broker does not read them again until it restarts, and so never registers
// (KRaftControlRecordStateMachine.truncateNewEntries, still in 4.4). No API reveals which broker is affected.
func (m Migration) awaitTakeover() func(context.Context) error {
	left, wait, since := slices.Sorted(maps.Keys(m.Roll.Brokers)), registerTimeout, time.Time{}
	restartNext := func(ctx context.Context) error {
		turns, err := m.Roll.Order(ctx, left)
		if err != nil {
			return err
		}
		next := turns[0].Machine
		left = slices.DeleteFunc(left, func(name string) bool { return name == next })
		wait, since = reregisterTimeout, time.Time{}
		return m.restart(ctx, next)
	}
	return func(ctx context.Context) error {
		err := m.checkCopied(ctx)
		switch {
		case !errors.Is(err, errNotTakenOver):
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case len(left) > 0 && time.Since(since) > timeout.Scaled(ctx, wait):
			return fleet.Needs(err, restartNext)
		}
		return err
	}
}

// restart restarts a broker, waiting for its health gates before and after.
func (m Migration) restart(ctx context.Context, name string) error {
	gate := func(holds func(context.Context) error) error {
		return rollout.Await(ctx, timeout.Scaled(ctx, progress.StallTimeout), holds, nil)
	}
	// Best effort, because the cluster may have no active controller.
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, reregisterTimeout), func(ctx context.Context) error { return m.Roll.RestoreLeaders(ctx, []string{name}) }, nil)
	if err := gate(func(ctx context.Context) error { return fleet.CheckStop(ctx, m.Roll, name) }); err != nil {
		return err
	}
	if err := gate(func(ctx context.Context) error { return fleet.MayStop(ctx, m.Roll, name) }); err != nil {
		return err
	}
	if err := m.run(ctx, name, "restart the broker", "systemctl restart "+remote.Quote(kafka.Unit)); err != nil {
		return err
	}
	m.emit(name, machine.Step{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: kafka.Unit, Detail: "a broker has not registered with the KRaft controllers"})
	return gate(func(ctx context.Context) error {
		if m.checkCopied(ctx) == nil { // the ISR check could hang on a stalled leader; see [cluster.Admin.StalledLeaders]
			return nil
		}
		return fleet.IsBack(ctx, m.Roll, name)
	})
}
