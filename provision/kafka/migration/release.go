package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/kafka/rolling"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// stopScript ends a machine's controller. It is not to come back with the machine.
const stopScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
systemctl disable --now ` + kafka.ControllerUnit + ` 2>&1 || [ ! -e ` + machine.UnitDir + `/` + kafka.ControllerUnit + ` ]
`

// clearScript removes what a controller kept, and the file that says that it kept some.
const clearScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if systemctl is-active --quiet ` + kafka.ControllerUnit + `; then echo "the controller runs" >&2; exit 1; fi
` + machine.DeleteFunction + `delete %s
rm -f -- %s
`

// forgetScript removes a broker's copy of the controllers' metadata, unless it is in use.
const forgetScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if grep -qE '^(process\.roles|zookeeper\.metadata\.migration\.enable)=' %s; then exit 0; fi
for d in %s; do rm -rf -- "$d/__cluster_metadata-0"; done
`

// release gives the cluster back to ZooKeeper's brokers. The controllers end together:
// while none leads, no partition is given another leader.
func (m Migration) release(ctx context.Context) error {
	if err := m.stop(ctx); err != nil {
		return err
	}
	controller, err := m.ensemble().release(ctx)
	if err != nil {
		return err
	}
	if err := rollout.Wait(ctx, timeout.Of(ctx, electionTimeout), m.brokersAgreeOn(controller), nil); err != nil {
		return err
	}
	return m.onAll(ctx, "remove the controller's metadata", m.clearScriptFor)
}

// stop ends the controllers beside the brokers, all at once.
func (m Migration) stop(ctx context.Context) error {
	if err := m.onAll(ctx, "stop the controller", func(string) string { return stopScript }); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(m.Roll.Brokers)) {
		m.emit(name, machine.Step{Phase: machine.Switch, Action: machine.Stop, Kind: "service", Target: kafka.ControllerUnit})
	}
	return nil
}

// part leaves the metadata to the brokers: the controllers beside them lose their votes, and end.
func (m Migration) retireControllers(ctx context.Context) error {
	if err := rollout.Wait(ctx, timeout.Of(ctx, rollout.DefaultTimeout), m.transferVotes, nil); err != nil {
		return err
	}
	if err := m.stop(ctx); err != nil {
		return err
	}
	return m.onAll(ctx, "remove the controller's metadata", m.clearScriptFor)
}

// takeVotes holds once all brokers vote and follow, and no controller beside them votes. The one that
// leads is the last.
func (m Migration) transferVotes(ctx context.Context) error {
	v, err := m.Roll.Admin.View(ctx)
	if err != nil {
		return err
	}
	if err := m.Roll.EnsureVoters(ctx, v); err != nil {
		return err
	}
	colocated := rolling.ByID(m.controllers.Brokers)
	for {
		if v, err = m.Roll.Admin.View(ctx); err != nil {
			return err
		}
		voters := slices.DeleteFunc(slices.Clone(v.Quorum.Voters), func(r broker.QuorumReplica) bool { return colocated[r.ID] == "" })
		if len(voters) == 0 {
			return nil
		}
		next := max(0, slices.IndexFunc(voters, func(r broker.QuorumReplica) bool { return r.ID != v.Controller }))
		if err := m.Roll.Admin.RemoveVoter(ctx, v, voters[next]); err != nil {
			return err
		}
	}
}

// agreeing is the number of times in a row that all brokers must name the same controller: a broker that still takes one of KRaft for it names any broker.
const (
	agreementRounds   = 3
	agreementInterval = time.Second
)

// known fails until all brokers know who is the controller: one that is stopped before
// waits for minutes for leave to stop, and then stops without it.
func (m Migration) brokersAgreeOn(controller int32) func(context.Context) error {
	return func(ctx context.Context) error {
		for range agreementRounds {
			for _, address := range m.Spec.Bootstrap() {
				is, err := m.Roll.Admin.ControllerBy(ctx, address)
				if err != nil {
					return err
				}
				if is != controller {
					return fmt.Errorf("the broker at %s takes broker %d for the controller, and broker %d is it", address, is, controller)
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

// Tidy removes what is left of the controllers that were taken off the brokers' machines at
// the end of a migration; elsewhere it does nothing.
func (m Migration) Tidy(ctx context.Context) error {
	if m.Spec.Phase() != kafka.InKRaft || !m.Spec.CanMigrate() {
		return nil
	}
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

// forget removes the brokers' copies of metadata that no longer has a leader.
func (m Migration) forget(ctx context.Context) error {
	return m.onAll(ctx, "remove the copy of the controllers' metadata", func(name string) string {
		d := m.Roll.Disks[name]
		return fmt.Sprintf(forgetScript, remote.Quote(d.Config), remote.QuoteAll(d.Dirs()...))
	})
}

func (m Migration) run(ctx context.Context, name, step, text string) error {
	_, err := m.Roll.Disks[name].Machine.Run(ctx, remote.Script{Step: step, Text: text, Root: true})
	return err
}

// onAll runs a script on all machines at once.
func (m Migration) onAll(ctx context.Context, step string, text func(machine string) string) error {
	names := slices.Sorted(maps.Keys(m.Roll.Brokers))
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		wg.Go(func() { errs[i] = m.run(ctx, name, step, text(name)) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (m Migration) emit(name string, s machine.Step) {
	if m.Tell != nil {
		m.Tell(machine.Event{Machine: name, Step: s})
	}
}

// origin returns the id of the cluster that new controllers are to copy, after it has
// removed the remains of earlier ones: see [ensemble.release].
func (m Migration) prepareClusterID(ctx context.Context) (string, error) {
	all, err := m.statuses(ctx)
	if err != nil {
		return "", err
	}
	if all.any(func(p machineStatus) bool { return p.phase() >= kafka.Migrated }) {
		return "", errors.New("the controllers have lost the metadata, and brokers have none but theirs: mount the controllers' disks again")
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
	// registers limits the time in which brokers register with the new controllers: each tries
	// again within 10 s.
	registerTimeout = time.Minute
	// registersAgain is the same for a broker that has just restarted.
	reregisterTimeout = 10 * time.Second
)

// takeOver is [Migration.copied], and restarts the brokers one by one where the controllers
// wait for one in vain.
//
// A broker drops the records that it has copied from a controller that led without a
// majority. If these held the controllers' addresses, it does not read them again until it
// restarts, and registers with no controller
// (KRaftControlRecordStateMachine.truncateNewEntries, of 4.4 too). No request tells which
// broker it is.
func (m Migration) awaitTakeover() func(context.Context) error {
	left, wait, since := slices.Sorted(maps.Keys(m.Roll.Brokers)), registerTimeout, time.Time{}
	return func(ctx context.Context) error {
		err := m.checkCopied(ctx)
		switch {
		case !errors.Is(err, errNotTakenOver):
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case len(left) > 0 && time.Since(since) > timeout.Of(ctx, wait):
			turns, failed := m.Roll.Order(ctx, left)
			if failed != nil {
				return failed
			}
			next := turns[0].Machine
			left = slices.DeleteFunc(left, func(name string) bool { return name == next })
			wait, since = reregisterTimeout, time.Time{}
			return errors.Join(m.restart(ctx, next), err)
		}
		return err
	}
}

// restart restarts a broker between its gates.
func (m Migration) restart(ctx context.Context, name string) error {
	gate := func(holds func(context.Context, string) error) error {
		return rollout.Wait(ctx, rollout.DefaultTimeout, func(ctx context.Context) error { return holds(ctx, name) }, nil)
	}
	if err := gate(m.Roll.Guard().MayStop); err != nil {
		return err
	}
	if err := m.run(ctx, name, "restart the broker", "systemctl restart "+remote.Quote(kafka.Unit)); err != nil {
		return err
	}
	m.emit(name, machine.Step{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: kafka.Unit, Detail: "the controllers wait for a broker that does not find them"})
	return gate(func(ctx context.Context, name string) error {
		if m.checkCopied(ctx) == nil { // its leaders may have forgotten to take it in sync: see [cluster.Admin.StalledLeaders]
			return nil
		}
		return m.Roll.Guard().IsBack(ctx, name)
	})
}
