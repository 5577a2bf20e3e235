package roll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/connect"
	"weir/provision/fleet"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// resumable is the time for which a stopped roll can be resumed. A person who types roll today
// hardly means to leave out what was restarted a day ago.
const resumable = 24 * time.Hour

// The components that are rolled, in this order: a broker that starts needs who keeps the
// metadata.
const (
	ZooKeeper   = "zookeeper"
	Controllers = "controllers"
	Kafka       = "kafka"
)

// Options say what to roll.
type Options struct {
	// ZooKeeper rolls the ensemble too, before the brokers.
	ZooKeeper bool
	// Controllers also rolls dedicated controllers, before the brokers.
	Controllers bool
	// HDFS rolls the servers of the file system, and no others.
	HDFS bool
	// Spark rolls its master and workers, and no others.
	Spark bool
	// Reboot reboots whole machines, with all of their servers.
	Reboot bool
	// IfRequired leaves out machines whose updates need no reboot.
	IfRequired bool
	// Only are machines, or ids of brokers or controllers; empty is all.
	Only []string
	// Anew restarts all, whatever an earlier roll has done.
	Anew bool
	// Reason is kept in the log of the run.
	Reason string
	// Timeout bounds the wait for each gate; 0 is rollout.DefaultTimeout.
	Timeout time.Duration
}

// Part is a roll of one component.
type Part struct {
	Component string `json:"component"`
	Unit      string `json:"unit"` // empty where machines reboot
	// Order is that of the moment: it is asked again before each restart.
	Order []rollout.Turn `json:"order"`
	// Done lists the machines that were restarted by the roll that this one resumes.
	Done []string `json:"done,omitempty"`
	// Spared lists the machines whose updates need no reboot.
	Spared []string           `json:"spared,omitempty"`
	Gates  rollout.Conditions `json:"gates"`
	// Hindrance says why it would not begin now.
	Hindrance string `json:"hindrance,omitempty"`

	guard fleet.Guard
	began runlog.Roll
	// locked are the machines that no other run may change meanwhile.
	locked []string
	// away are machines that an interrupted roll may have left booting.
	unreachable []string
}

// pending returns the machines that are to be restarted.
func (p Part) pending() []string {
	var all []string
	for _, t := range p.Order {
		all = append(all, t.Machine)
	}
	return all
}

// Plan describes what a roll would do. Its JSON form is stable: fields are only ever added.
type Plan struct {
	Cluster string `json:"cluster"`
	// Resumes names the run that it resumes; empty for a new roll.
	Resumes string `json:"resumes,omitempty"`
	Parts   []Part `json:"parts"`
	// Warnings lists other things that a person should know.
	Warnings []string `json:"warnings,omitempty"`
}

// Restarts counts the servers that are to be restarted.
func (p Plan) Restarts() int {
	n := 0
	for _, part := range p.Parts {
		n += len(part.Order)
	}
	return n
}

// Reboots says that whole machines reboot.
func (p Plan) Reboots() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Component == Machines })
}

// Outcome describes the cluster after a complete roll.
func (p Plan) Outcome() string {
	has := func(component string) bool {
		return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Component == component })
	}
	switch {
	case p.Reboots():
		return "all services of weir run, and the cluster is whole"
	case has(Kafka):
		return "every partition is in sync and led by its preferred leader"
	case has(Controllers):
		return "all controllers vote, and follow their leader"
	case has(hdfs.NameNode), has(hdfs.DataNode):
		return "every DataNode is live, and every block can be read"
	case has(inventory.SparkMaster), has(inventory.SparkWorker):
		return "every worker is registered, and every job has executors"
	}
	return "every member serves"
}

// Hindrance says why the roll would not begin now, or returns "".
func (p Plan) Hindrance() string {
	var all []string
	for _, part := range p.Parts {
		if part.Hindrance != "" {
			all = append(all, part.Component+": "+part.Hindrance)
		}
	}
	return strings.Join(all, "; ")
}

// Rejected is a mistake in what was asked for: nothing was done.
type Rejected struct{ error }

// Prepare looks at the machines and says what a roll would do. earlier are the
// runs that were logged, the newest first; now is the time.
func Prepare(ctx context.Context, s *connect.Session, brokers *Brokers, o Options, earlier []runlog.Run, now time.Time) (Plan, error) {
	wanted, err := choose(s, o)
	if err != nil {
		return Plan{}, Rejected{err}
	}
	p := Plan{Cluster: s.Cluster.Name}
	for _, component := range []string{Machines, ZooKeeper, Controllers, Kafka, hdfs.DataNode, hdfs.Secondary, hdfs.NameNode, inventory.SparkMaster, inventory.SparkWorker} {
		if len(wanted[component]) == 0 {
			continue
		}
		part := Part{Component: component, began: runlog.Roll{Component: component, Wanted: wanted[component], Reason: o.Reason, Since: now}}
		all := members(s, component)
		switch component {
		case Machines:
			part.guard = guardReboots(s, brokers, wanted[component]).Guard()
		case Kafka:
			part.Unit, part.guard = s.Cluster.Kafka.Unit, brokers.Guard()
		case Controllers:
			gates, _ := s.Controllers(brokers.Admin)
			part.Unit, part.guard = s.Cluster.Kafka.Controllers.Unit, gates.Guard()
		case ZooKeeper:
			part.Unit, part.guard = s.Cluster.ZooKeeper.Unit, Members(s).Guard()
		default:
			_, part.Unit = servers(s, component)
			part.guard = gates(s, component)
		}
		if part.Unit != "" {
			part.guard = failFast(part.guard, s, part.Unit)
		}
		part.Gates = part.guard.Conditions
		if err := p.inspect(ctx, s, &part, all, o, earlier, now); err != nil {
			return p, err
		}
		if brokers != nil && (component == Kafka || component == Machines) && len(part.Order) > 0 && len(part.unreachable) == 0 {
			if err := brokers.Settled(ctx); err != nil {
				part.Hindrance = err.Error()
			}
		}
		p.Parts = append(p.Parts, part)
	}
	return p, nil
}

// look fills in what the machines say.
func (p *Plan) inspect(ctx context.Context, s *connect.Session, part *Part, all []string, o Options, earlier []runlog.Run, now time.Time) error {
	var seen map[string]observation
	if o.Reboot {
		seen = inspectBoots(ctx, s, all)
	} else {
		seen = inspectAll(ctx, s, part.Unit, all)
	}
	begun := map[string]observation{}
	here := machine.ThisBoot()
	var inspectErrs []error
	for _, m := range all {
		chosen := slices.Contains(part.began.Wanted, m)
		switch err := seen[m].err; {
		case err == nil:
			part.locked = append(part.locked, m)
		case chosen:
			inspectErrs, part.unreachable = append(inspectErrs, err), append(part.unreachable, m)
		default:
			p.Warnings = append(p.Warnings, fmt.Sprintf("%v: its lock is not held meanwhile", err))
		}
		if chosen {
			begun[m] = seen[m]
		}
		if chosen && here != "" && seen[m].Invocation == here {
			p.Warnings = append(p.Warnings, fmt.Sprintf("machine %s is this computer: its reboot ends this command; run it again then", m))
		}
	}
	run, roll, superseded := unfinished(earlier, part.began, now)
	if left, _ := split(roll.Began, begun); len(left) > 0 {
		superseded = false
	}
	resumes := run != "" && !superseded && !o.Anew
	if err := errors.Join(inspectErrs...); err != nil && !(o.Reboot && resumes) {
		return fmt.Errorf("nothing was restarted: %w", err)
	}
	if resumes {
		p.Resumes, part.began.Since, part.began.Began = run, roll.Since, roll.Began
	} else {
		part.began.Began = map[string]string{}
		for m, seen := range begun {
			part.began.Began[m] = seen.Invocation
		}
	}
	var pending []string
	pending, part.Done = split(part.began.Began, begun)
	if o.IfRequired {
		var err error
		if pending, err = part.skipUnneeded(pending, begun); err != nil {
			return fmt.Errorf("nothing was restarted: %w", err)
		}
	}
	if len(pending) == 0 {
		return nil
	}
	turns, err := order(ctx, part.guard, pending)
	if err != nil && len(part.unreachable) == 0 { // which are waited for
		part.Hindrance = err.Error()
	}
	part.Order = turns
	return nil
}

// unfinished returns the newest roll of the same machines, if it did not finish and began not
// long ago. over says that an up has finished since: if that left nothing to restart, the
// person wants a new roll.
func unfinished(earlier []runlog.Run, want runlog.Roll, now time.Time) (run string, roll runlog.Roll, superseded bool) {
	for _, r := range earlier {
		superseded = superseded || r.Outcome == runlog.Done && strings.HasPrefix(r.Command, "up")
		for _, roll := range r.Rolls {
			if roll.Component != want.Component || !slices.Equal(roll.Wanted, want.Wanted) {
				continue
			}
			ended := r.Outcome == runlog.Done || r.Outcome == runlog.Running
			if ended || now.Sub(roll.Since) > resumable {
				return "", runlog.Roll{}, false
			}
			return r.ID, roll, superseded
		}
	}
	return "", runlog.Roll{}, false
}

// Observers receive what happens; none may be nil.
type Observers struct {
	Began func(runlog.Roll)
	Step  func(machine.Event)
	Gate  func(rollout.Event)
	// Witness uses the cluster meanwhile.
	Witness fleet.Witness
}

// Run carries out a plan. It stops at the first server that does not come back,
// and before the next one.
func Run(ctx context.Context, f *fleet.Fleet, s *connect.Session, p Plan, o Options, observers Observers) error {
	if err := checkKeyStores(ctx, s, p); err != nil {
		return err
	}
	for _, part := range p.Parts { // before the first restart: a kill may come any time
		observers.Began(part.began)
	}
	for _, part := range p.Parts {
		hosts := map[string]remote.Host{}
		for _, name := range slices.Concat(part.locked, part.unreachable) {
			m, err := s.Cluster.Machine(name)
			if err != nil {
				return err
			}
			hosts[name] = m.Host
		}
		r := fleet.Restart{
			Unit: part.Unit, Pending: part.pending(), Guard: part.guard,
			Timeout: o.Timeout, Witness: observers.Witness, Step: observers.Step, Gate: observers.Gate,
		}
		if part.Component == Machines {
			r.Reboots = &fleet.Reboots{Since: part.began.Began, Away: part.unreachable, Start: starter(s)}
		}
		err := f.Restart(ctx, hosts, r)
		if err != nil {
			return fmt.Errorf("roll of %s: %w", part.Component, err)
		}
	}
	return nil
}
