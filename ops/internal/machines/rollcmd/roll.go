package rollcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/machines/rollcmd/record"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// Components, in restart order. The metadata store comes first because a broker needs it to start.
const (
	ZooKeeper   = "zookeeper"
	Controllers = "controllers"
	Kafka       = "kafka"
)

// Options select what to restart.
type Options struct {
	// ZooKeeper also restarts the ensemble, before the brokers.
	ZooKeeper bool
	// Controllers also restarts dedicated controllers, before the brokers.
	Controllers bool
	// Component names an optional component to restart instead of Kafka.
	Component string
	// Reboot reboots whole machines, with all of their servers.
	Reboot bool
	// IfRequired skips the servers that have no new JVM or certificate to load, or the machines whose updates do not require a reboot.
	IfRequired bool
	// Only lists machine names, broker IDs or controller IDs. If empty, all are selected.
	Only []string
	// StartOver restarts everything instead of resuming an earlier rolling restart.
	StartOver bool
	// Reason is recorded in the run log.
	Reason string
	// Timeout is the same as in [fleet.Restart].
	Timeout time.Duration
	// Stack and Dir are the stack's name and the project directory, for the hooks.
	Stack, Dir string
	// StartContainer starts a stopped container machine. Reboot requires it.
	StartContainer func(ctx context.Context, cluster, machine string) error
}

// History describes the earlier runs.
type History struct {
	record.Record
	// UpdatedSince reports whether an update has begun and succeeded since a time.
	UpdatedSince func(time.Time) bool
}

// Part is the rolling restart of one component.
type Part struct {
	Component string `json:"component"`
	Unit      string `json:"unit"` // Unit is the systemd unit to restart. It is empty for a rolling reboot.
	// Order is the current restart order. It is recomputed before each restart.
	Order []rollout.Turn `json:"order"`
	// MaxConcurrentRestarts is the declared limit on the size of a batch, if one applies.
	MaxConcurrentRestarts int `json:"maxConcurrentRestarts,omitempty"`
	// Done lists the machines that were already restarted by the run that is being resumed.
	Done []string `json:"done,omitempty"`
	// Spared lists the machines that are skipped because they require no reboot or restart.
	Spared []string           `json:"spared,omitempty"`
	Gates  rollout.Conditions `json:"gates"`
	// Hindrance explains why the rolling restart cannot start now.
	Hindrance string `json:"hindrance,omitempty"`

	guard  fleet.Restarter
	pacing fleet.Pacing
	began  runlog.Roll
	// locked lists the machines to lock against other runs for the duration.
	locked []string
	// unreachable lists the machines that an interrupted run may have left booting.
	unreachable []string
	// unlocked lists the unreachable machines that are not restarted.
	unlocked []string
}

// pending returns the machines that still need a restart.
func (p Part) pending() []string {
	var all []string
	for _, t := range p.Order {
		all = append(all, t.Machine)
	}
	return all
}

// Plan describes what a rolling restart would do. Its JSON form is stable: fields are only ever added.
type Plan struct {
	Cluster string `json:"cluster"`
	// Resumes is the ID of the run that is being resumed. It is empty for a new rolling restart.
	Resumes string `json:"resumes,omitempty"`
	Parts   []Part `json:"parts"`
	// Warnings lists problems that do not prevent the rolling restart.
	Warnings []string `json:"warnings,omitempty"`

	// outage is true for a plan from [PlanOutage], which has a part for each node.
	outage  bool
	brokers *Brokers
}

// Restarts returns the number of servers to restart.
func (p Plan) Restarts() int {
	n := 0
	for _, part := range p.Parts {
		n += len(part.Order)
	}
	return n
}

// Pace describes how many servers may be down at the same time. It gives the limit rather than the size of the planned batches,
// which can grow if the assignment changes.
func (p Plan) Pace() string {
	for _, part := range p.Parts {
		if n := min(part.MaxConcurrentRestarts, len(part.Order)); n > 1 {
			return fmt.Sprintf("up to %d at a time", n)
		}
	}
	return "one at a time"
}

// Reboots reports whether the plan reboots whole machines.
func (p Plan) Reboots() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Component == Machines })
}

// Outcome describes the state of the cluster after the plan has completed.
func (p Plan) Outcome() string {
	has := func(component string) bool {
		return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Component == component })
	}
	switch {
	case p.Reboots():
		return "all weir services are running and the cluster is healthy"
	case has(Kafka):
		return "every partition is in sync and led by its preferred leader"
	case has(Controllers):
		return "all controllers are voters and have caught up with the leader"
	}
	for _, part := range p.Parts {
		if _, restart, ok := groupOf(part.Component); ok {
			return restart.Outcome
		}
	}
	return "every ZooKeeper server is serving requests"
}

// block sets the part's hindrance to an error and its hints.
func (p *Part) block(err error) {
	cause, hints := hint.Split(hint.Message(err))
	p.Hindrance = strings.Join(append([]string{cause}, hints...), "; ")
}

// Blocker explains why the rolling restart cannot start now, or returns "" if it can.
func (p Plan) Blocker() string {
	var all []string
	for _, part := range p.Parts {
		if part.Hindrance != "" {
			all = append(all, part.Component+": "+part.Hindrance)
		}
	}
	return strings.Join(all, "; ")
}

// Consult blocks the parts that an unfinished procedure does not allow. An interrupted reboot still waits for its
// machines.
func (p *Plan) Consult(o procedure.Observation) {
	requests := map[string]procedure.Kind{Kafka: procedure.RollingRestart, Machines: procedure.RollingRestart, Controllers: procedure.ControllerRestart}
	for i, part := range p.Parts {
		request, restartsKafka := requests[part.Component]
		if !restartsKafka || len(part.Order) == 0 || len(part.unreachable) > 0 {
			continue
		}
		if err := o.Check(request); err != nil {
			p.Parts[i].block(err)
		}
	}
}

// Rejected wraps an error caused by invalid options. Nothing was changed.
type Rejected struct{ error }

// Prepare inspects the machines and returns the plan for a rolling restart. now is the current time.
func Prepare(ctx context.Context, s *opsconn.Session, brokers *Brokers, o Options, earlier History, now time.Time) (Plan, error) {
	wanted, err := choose(s, o)
	if err != nil {
		return Plan{}, Rejected{err}
	}
	p := Plan{Cluster: s.Cluster.Name, brokers: brokers}
	for _, component := range restartOrder() {
		if len(wanted[component]) == 0 {
			continue
		}
		part := Part{Component: component, began: runlog.Roll{Component: component, Wanted: wanted[component], Reason: o.Reason, Since: now}}
		all := members(s, component)
		switch component {
		case Machines:
			part.guard = guardReboots(s, brokers, wanted[component])
		case Kafka:
			part.Unit, part.guard = s.Cluster.Kafka.Unit, brokers
		case Controllers:
			part.Unit, part.guard = s.Cluster.Kafka.Controllers.Unit, brokers.controllers()
		case ZooKeeper:
			part.Unit, part.guard = s.Cluster.ZooKeeper.Unit, Members(s)
		default:
			_, part.Unit = servers(s, component)
			group, _, _ := groupOf(component)
			part.guard = group.Guard(s)
		}
		part.began.Unit = part.Unit
		part.Gates = fleet.Describe(part.guard, false)
		hasBrokers := brokers != nil && (component == Kafka || component == Machines)
		if hasBrokers {
			part.MaxConcurrentRestarts, part.pacing = brokers.Batching.Max, Pacing(s.Cluster, o)
			part.Gates = part.pacing.Describe(part.Gates)
		}
		if err := p.inspect(ctx, s, &part, all, o, earlier, now); err != nil {
			return p, err
		}
		var unsettled error
		var wg sync.WaitGroup
		if hasBrokers && len(part.Order) > 0 && len(part.unreachable) == 0 {
			wg.Go(func() { unsettled = brokers.Settled(ctx) })
		}
		unmounted := checkMounts(ctx, s, part.pending()...)
		wg.Wait()
		if unsettled != nil {
			part.Hindrance = unsettled.Error()
		}
		if unmounted != nil {
			part.block(unmounted)
		}
		part.guard = mountGuard{part.guard, s}
		p.Parts = append(p.Parts, part)
	}
	return p, nil
}

// inspect fills in part from the current state of the machines.
func (p *Plan) inspect(ctx context.Context, s *opsconn.Session, part *Part, all []string, o Options, earlier History, now time.Time) error {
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
			part.unlocked = append(part.unlocked, m)
			p.Warnings = append(p.Warnings, fmt.Sprintf("%v; continuing without locking this machine", err))
		}
		if chosen {
			begun[m] = seen[m]
		}
		if chosen && here != "" && seen[m].Invocation == here {
			p.Warnings = append(p.Warnings, fmt.Sprintf("machine %s is this host, so rebooting it will interrupt this command; rerun the command afterwards to resume", m))
		}
	}
	roll, resumes := earlier.resumable(part.began, begun)
	resumes = resumes && !o.StartOver
	if err := errors.Join(inspectErrs...); err != nil && !(o.Reboot && resumes) {
		return fleet.ExplainUnreachable(fmt.Errorf("nothing was restarted: %w", err))
	}
	if resumes {
		p.Resumes, part.began.Since, part.began.Began = roll.Run, roll.Since, roll.Began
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
		if o.Reboot {
			pending, err = part.skipUnneeded(pending, begun)
		} else {
			var warnings []string
			pending, warnings, err = part.selectRequired(ctx, s, pending)
			p.Warnings = append(p.Warnings, warnings...)
		}
		if err != nil {
			return fmt.Errorf("nothing was restarted: %w", err)
		}
	}
	if len(pending) == 0 {
		return nil
	}
	turns, err := order(ctx, part.guard, pending)
	if err != nil && len(part.unreachable) == 0 { // with unreachable machines, the run waits for them instead
		part.block(err)
	}
	part.Order = turns
	return nil
}

// resumable returns the unfinished rolling restart of the same machines. If an update has completed since and left nothing
// to restart, the user wants a new one.
func (h History) resumable(want runlog.Roll, now map[string]observation) (record.Roll, bool) {
	roll, found := h.Find(want)
	left, _ := split(roll.Began, now)
	return roll, found && (len(left) > 0 || !h.UpdatedSince(roll.Since))
}

// Observers receive progress events. None of them may be nil.
type Observers struct {
	Started func(runlog.Roll)
	// Locked is called after Started has been called for every part, once no other run can change the first part's machines.
	Locked func()
	Step   func(machine.Event)
	Gate   func(rollout.Event)
	// Crashed receives a warning for each server that crashes during the run.
	Crashed func(machine, text string)
	// Canary sends canary traffic to the cluster during the run.
	Canary fleet.Canary
}

// Run executes a plan. If a server does not come back, it stops before the next batch.
func Run(ctx context.Context, f *fleet.Fleet, s *opsconn.Session, p Plan, o Options, observers Observers) error {
	if err := p.decideAhead(ctx, s); err != nil {
		return fmt.Errorf("nothing was restarted: %w", err)
	}
	if p.outage {
		return runOutage(ctx, f, s, p, o, observers)
	}
	for _, part := range p.Parts { // log all parts before the first restart, because the run may be killed at any time
		observers.Started(part.began)
	}
	for i, part := range p.Parts {
		hosts, err := hostsOf(s, slices.Concat(part.locked, part.unreachable))
		if err != nil {
			return err
		}
		unlocked, err := hostsOf(s, part.unlocked)
		if err != nil {
			return err
		}
		r := fleet.Restart{
			Unit: part.Unit, Pending: part.pending(), Guard: part.guard, Pacing: part.pacing, Unlocked: unlocked,
			Timeout: o.Timeout, Canary: observers.Canary, Step: observers.Step, Gate: observers.Gate,
			OnCrash: observers.Crashed, Watched: func(name string) []string { return part.watched(s, name) },
		}
		if i == 0 {
			r.OnStart = observers.Locked
		}
		if part.Component == Machines {
			r.Reboots = &fleet.Reboots{Since: part.began.Began, Unreachable: part.unreachable, Start: o.starter(s)}
		} else {
			r.Diagnose = func(ctx context.Context, machine string, err error) error {
				return FailFast(ctx, s, machine, part.Unit, err)
			}
		}
		if err := f.Restart(ctx, hosts, r); err != nil {
			return fmt.Errorf("rolling restart of %s: %w", part.Component, err)
		}
	}
	return nil
}

// watched returns the units on a machine whose crashes are reported: the part's own, and Kafka's, which any restart can affect.
func (p Part) watched(s *opsconn.Session, machine string) (units []string) {
	if p.Unit != "" {
		units = append(units, p.Unit)
	}
	if s.Cluster.Kafka == nil {
		return units
	}
	for _, n := range s.Nodes() {
		if n.Machine == machine && n.Disk.Unit != p.Unit {
			units = append(units, n.Disk.Unit)
		}
	}
	return units
}

func hostsOf(s *opsconn.Session, machines []string) (map[string]remote.Host, error) {
	hosts := map[string]remote.Host{}
	for _, name := range machines {
		m, err := s.Cluster.Machine(name)
		if err != nil {
			return nil, err
		}
		hosts[name] = m.Host
	}
	return hosts, nil
}
