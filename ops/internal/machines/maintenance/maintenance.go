// Package maintenance plans and describes the start and the end of a broker's maintenance.
package maintenance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Document is the result of enabling or disabling maintenance, or in a dry run, the expected result. Its JSON form is stable:
// fields are only ever added.
type Document struct {
	// Machine is the machine of the broker.
	Machine string `json:"machine"`
	// Broker is the broker ID.
	Broker int32 `json:"broker"`
	// Maintenance is omitted if the broker is not in maintenance afterwards.
	Maintenance *demotion.State `json:"maintenance,omitempty"`
	demotion.Result
	// Leaders lists the declared brokers, sorted by ID.
	Leaders []Leaders `json:"leaders"`
	// Warnings describes the roles that stay on a broker in maintenance, or the leadership that has yet to return to it.
	Warnings []string `json:"warnings,omitempty"`
}

// Leaders holds the number of partitions that a broker leads.
type Leaders struct {
	// Broker is the broker ID.
	Broker int32 `json:"broker"`
	// Machine is the machine of the broker.
	Machine string `json:"machine"`
	// Before is the number before the command.
	Before int `json:"before"`
	// After is the number after the command.
	After int `json:"after"`
}

// Request enables or disables the maintenance of the broker on one machine.
type Request struct {
	Admin   *cluster.Admin
	Kafka   *inventory.Kafka
	Machine string
	// Demotion is the record to write. Disabling writes it only if the original is lost.
	Demotion cluster.Demotion
	Enable   bool
}

// Plan returns the changes, or an error if the request is refused.
func (r Request) Plan(ctx context.Context) (demotion.Plan, error) {
	plan, err := r.planReorder(ctx)
	if err == nil && !demotion.PlanCordons(plan.Before).Empty() { // the feature level may not allow cordons
		err = demotion.ReadCordons(ctx, r.Admin, &plan.Before)
	}
	return plan, err
}

func (r Request) planReorder(ctx context.Context) (demotion.Plan, error) {
	if !r.Enable {
		plan, err := demotion.PreviewRestore(ctx, r.Admin, r.Demotion.Broker, cluster.Maintenance)
		if err == nil && len(plan.Blocked) > 0 {
			err = r.explain(fmt.Errorf("no changes were made: %w", plan.Result().Err()))
		}
		return plan, err
	}
	plan, err := demotion.PreviewDemote(ctx, r.Admin, r.Demotion)
	if err != nil {
		return plan, err
	}
	return plan, r.checkOthers(plan.Before)
}

// checkOthers returns an error if all brokers would be in maintenance.
func (r Request) checkOthers(v cluster.View) error {
	if _, already := v.Demotion(r.Demotion.Broker, cluster.Maintenance); already {
		return nil
	}
	var others []string
	for _, machine := range slices.Sorted(maps.Keys(r.Kafka.Brokers)) {
		if _, is := v.Demotion(r.Kafka.Brokers[machine], cluster.Maintenance); is {
			others = append(others, machine)
		}
	}
	switch {
	case len(r.Kafka.Brokers) == 1:
		return errors.New("cannot enable maintenance: the cluster has no other broker to take over the leadership")
	case len(others) == len(r.Kafka.Brokers)-1:
		return hint.Wrap(fmt.Errorf("cannot enable maintenance: all other brokers are in maintenance (%s)", phrase.List(others)),
			"first run `ops maintenance disable %s`", others[0])
	}
	return nil
}

// Changes reports whether the plan changes a partition, the record or a cordon.
func (r Request) Changes(plan demotion.Plan) bool {
	return plan.Before.InMaintenance(r.Demotion.Broker) != r.Enable || len(plan.Changes)+len(plan.Blocked) > 0 || !demotion.PlanCordons(plan.Before).Empty()
}

// reorder changes the record and the partitions. It writes a lost record again, so that an interruption stays visible.
func (r Request) reorder(ctx context.Context, plan demotion.Plan) (demotion.Result, error) {
	if r.Enable {
		return demotion.Demote(ctx, r.Admin, r.Demotion)
	}
	if len(plan.Changes) > 0 && !plan.Before.InMaintenance(r.Demotion.Broker) {
		if err := demotion.Record(ctx, r.Admin, r.Demotion); err != nil {
			return demotion.Result{}, err
		}
	}
	return demotion.Restore(ctx, r.Admin, r.Demotion.Broker, cluster.Maintenance)
}

// Run carries out the request. It returns a document whenever the resulting state is known, even with an error.
func (r Request) Run(ctx context.Context, plan demotion.Plan) (*Document, error) {
	result, err := r.reorder(ctx, plan)
	if _, blocked := errors.AsType[*demotion.BlockedError](err); err != nil && !blocked {
		return nil, r.explain(err)
	}
	after, err := r.Admin.View(ctx)
	if err == nil {
		err = demotion.UpdateCordons(ctx, r.Admin, after)
	}
	if err == nil && r.Enable { // the broker may count as drained now
		after, err = r.Admin.View(ctx)
	}
	if err != nil {
		return nil, r.explain(err)
	}
	d := r.Describe(plan.Before, after, result)
	if err := result.Err(); err != nil {
		return &d, r.explain(err)
	}
	return &d, nil
}

// Verb returns the name of the subcommand.
func (r Request) Verb() string {
	if r.Enable {
		return "enable"
	}
	return "disable"
}

func (r Request) explain(err error) error {
	return hint.Wrap(err, "once that is resolved, run `ops maintenance %s %s` again (docs/machines.md#maintenance)", r.Verb(), r.Machine)
}

// Describe returns the document for two states of the cluster.
func (r Request) Describe(before, after cluster.View, result demotion.Result) Document {
	d := Document{Machine: r.Machine, Broker: r.Demotion.Broker, Result: result}
	was, is := countLeaders(before), countLeaders(after)
	for machine, id := range r.Kafka.Brokers {
		d.Leaders = append(d.Leaders, Leaders{id, machine, was[id], is[id]})
	}
	slices.SortFunc(d.Leaders, func(a, b Leaders) int { return int(a.Broker - b.Broker) })
	for _, s := range demotion.States(after) {
		if s.Broker == d.Broker && s.Kind == cluster.Maintenance && d.Maintenance == nil {
			d.Maintenance = &s
		}
	}
	if d.Maintenance != nil {
		d.Warnings = r.staying(after, *d.Maintenance)
	} else if _, ended := before.Demotion(d.Broker, cluster.Maintenance); ended {
		d.Warnings = r.notReturned(after)
	}
	if d.Maintenance == nil && before.Drained(d.Broker) {
		d.Warnings = append(d.Warnings, r.refill(after))
	}
	return d
}

func countLeaders(v cluster.View) map[int32]int {
	counts := map[int32]int{}
	for _, p := range v.Partitions {
		counts[p.Leader]++
	}
	return counts
}

// staying describes the work that a demotion cannot move.
func (r Request) staying(v cluster.View, s demotion.State) (warnings []string) {
	for _, partitions := range demotion.Describe(s.Unmovable) {
		warnings = append(warnings, fmt.Sprintf("broker %d remains the leader of %s", s.Broker, partitions))
	}
	if len(s.Refilled) > 0 {
		warnings = append(warnings, s.DescribeRefilled())
	}
	id, colocated := s.Broker, false
	if c := r.Kafka.Controllers; c != nil {
		id, colocated = c.Members[r.Machine]
	}
	if v.Controller == id && (r.Kafka.Controllers == nil || colocated) {
		only := r.Machine
		if colocated {
			only = strconv.Itoa(int(id))
		}
		warnings = append(warnings, fmt.Sprintf("%s remains the active controller, which only a restart can move: `ops roll --only %s`", r.Machine, only))
	}
	return warnings
}

// refill returns the next step for a drained broker after its maintenance.
func (r Request) refill(v cluster.View) string {
	if !v.Registered(r.Demotion.Broker) {
		return fmt.Sprintf("broker %d is down; run `ops repair` to start it and lift any cordon, and then `ops balance`", r.Demotion.Broker)
	}
	return fmt.Sprintf("broker %d was drained; to move replicas back to it, run `ops balance`", r.Demotion.Broker)
}

// notReturned describes the leadership that the broker cannot take back yet.
func (r Request) notReturned(v cluster.View) []string {
	id := r.Demotion.Broker
	if v.Demoted(id) {
		return []string{fmt.Sprintf("broker %d stays demoted until its rebuild has finished", id)}
	}
	if n := len(v.With(func(p cluster.Partition) bool { return p.Replicas[0] == id && !p.Preferred() })); n > 0 {
		return []string{fmt.Sprintf("broker %d is not in sync for %s that it should lead; once it is, wait for Kafka's election or run `ops topic elect`", id, phrase.Count(n, "partition"))}
	}
	return nil
}

// WriteLeaders writes the leader counts as a table.
func WriteLeaders(w io.Writer, d Document, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("BROKER", "MACHINE", "LEADERS NOW", "LEADERS AFTER")
	for _, l := range d.Leaders {
		t.Row(strconv.Itoa(int(l.Broker)), l.Machine, strconv.Itoa(l.Before), strconv.Itoa(l.After))
	}
	_, err := t.WriteTo(w)
	return err
}
