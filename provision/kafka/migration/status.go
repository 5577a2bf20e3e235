package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// machineStatus is the migration state of one machine, as read from its files.
type machineStatus struct {
	machine string
	// roles and copying are the broker's process.roles and zookeeper.metadata.migration.enable values.
	roles, copying string
	// installed is true if the machine has a broker, controller if it has a migration controller, and writes if
	// that controller writes to ZooKeeper.
	installed, controller, writes bool
	// holds is true if a controller is running or has metadata on disk. stale is true if the broker has a copy
	// of the KRaft metadata log, which is useless in ZooKeeper mode. pending is true if the broker has not been
	// restarted since its files changed.
	holds, stale, pending bool
	// stopped is true if the broker is not running.
	stopped bool
	// brokerOnly is true if the machine gets no controller. moved is true if its broker's bootstrap list names no
	// migration controller.
	brokerOnly, moved bool
}

// phase returns the phase that the machine's files correspond to.
func (p machineStatus) phase() kafka.Phase {
	switch {
	case p.roles == "" && p.copying == "true" && (p.controller || p.brokerOnly):
		return kafka.Copying
	case p.roles == "" && p.copying == "true":
		return kafka.Awaiting
	case p.roles == "":
		return kafka.InZooKeeper
	case p.moved && !p.controller:
		return kafka.InKRaft
	case p.roles == "broker" && p.controller && !p.writes:
		return kafka.Severed
	case p.roles == "broker":
		return kafka.Migrated
	case p.controller:
		return kafka.Doubled
	}
	return kafka.InKRaft
}

// canRollBack reports whether the machine can still be rolled back to ZooKeeper.
func (p machineStatus) canRollBack() bool { return p.writes && p.phase() <= kafka.Migrated }

func holdsMetadata(p machineStatus) bool { return p.holds }

func lacksBroker(p machineStatus) bool { return !p.installed }

// finalizing reports whether the machine has passed the last phase that can be rolled back.
func finalizing(p machineStatus) bool { return p.phase() > kafka.Migrated }

// statusScript prints one keyword per line for each condition that holds, followed by a tab and a value if
// there is one.
const statusScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
value() { sed -n "s/^$1=//p" "$2" 2>/dev/null | head -n 1; }
broker=%s controller=%s holds=%s
set -f -- %s
if [ -f "$broker" ]; then echo installed; fi
printf 'roles\t%%s\n' "$(value 'process\.roles' "$broker")"
printf 'copying\t%%s\n' "$(value 'zookeeper\.metadata\.migration\.enable' "$broker")"
case "$(value 'controller\.quorum\.bootstrap\.servers' "$broker")," in , | *:%d,*) ;; *) echo moved ;; esac
if [ -f "$controller" ]; then echo controller; fi
if [ "$(value 'zookeeper\.metadata\.migration\.enable' "$controller")" = true ]; then echo writes; fi
if [ -e "$holds" ] && [ -n "$(ls -A "$holds")" ] || systemctl is-active --quiet %s; then echo holds; fi
if [ -e %s ]; then echo pending; fi
if ! systemctl is-active --quiet %s; then echo stopped; fi
for d in "$@"; do
  if [ -d "$d/__cluster_metadata-0" ]; then echo stale; fi
done
`

// maxStatusBytes limits the script's output. It is ample even for a machine with a dozen disks.
const maxStatusBytes = 4 << 10

func (m Migration) status(ctx context.Context, name string) (machineStatus, error) {
	p, d := machineStatus{machine: name, brokerOnly: slices.Contains(m.Spec.BrokerOnly(), name)}, m.Roll.Disks[name]
	s := m.Spec
	text := fmt.Sprintf(statusScript, remote.Quote(d.Config), remote.Quote(s.ControllerFile()), remote.Quote(s.ControllerLayout().DataDir),
		remote.QuoteAll(d.Dirs()...), kafka.MigrationPort, kafka.ControllerUnit, remote.Quote(machine.PendingPath(kafka.Unit)), kafka.Unit)
	res, err := d.Machine.Run(ctx, remote.Script{Step: "read the migration status", Text: text, Root: true, Limit: maxStatusBytes})
	if err != nil {
		return p, err
	}
	for line := range strings.Lines(string(res.Stdout)) {
		word, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		switch word {
		case "installed":
			p.installed = true
		case "roles":
			p.roles = value
		case "copying":
			p.copying = value
		case "controller":
			p.controller = true
		case "writes":
			p.writes = true
		case "holds":
			p.holds = true
		case "stale":
			p.stale = true
		case "moved":
			p.moved = true
		case "pending":
			p.pending = true
		case "stopped":
			p.stopped = true
		}
	}
	return p, nil
}

// machineStatuses holds the status of each declared machine, by name.
type machineStatuses map[string]machineStatus

func (m Migration) statuses(ctx context.Context) (machineStatuses, error) {
	all, errs := parallel.Try(slices.Sorted(maps.Keys(m.Roll.Brokers)), func(name string) (machineStatus, error) { return m.status(ctx, name) })
	found := machineStatuses{}
	for i, p := range all {
		if errs[i] == nil {
			found[p.machine] = p
		}
	}
	return found, errors.Join(errs...)
}

// Phases returns the migration phase of each reachable declared machine, based on its files. It requires only
// the spec, the broker IDs and their disks.
func (m Migration) Phases(ctx context.Context) (map[string]kafka.Phase, error) {
	all, err := m.statuses(ctx)
	phases := map[string]kafka.Phase{}
	for name, p := range all {
		phases[name] = p.phase()
	}
	return phases, err
}

// settled reports whether no machine has any trace of a migration.
func (ps machineStatuses) settled() bool {
	return !ps.any(func(p machineStatus) bool {
		return p.phase() != kafka.InZooKeeper || p.controller || p.holds || p.stale
	})
}

// any reports whether condition holds for at least one machine.
func (ps machineStatuses) any(condition func(machineStatus) bool) bool {
	for _, p := range ps {
		if condition(p) {
			return true
		}
	}
	return false
}
