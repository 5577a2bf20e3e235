package restartgate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet/health"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/hint"
)

// Inspection describes the gates' change to package safety. The zero value has every check of the nodes' data.
type Inspection struct {
	Path safety.Path
	// Unscanned is [safety.Intent.Unscanned], and Release is [safety.Cluster.Release].
	Unscanned []string
	Release   string
}

// Observed returns the source of the facts about the declared brokers, including brokers that the change skips.
func (r Roll) Observed() safety.Cluster {
	c, ids := safety.Cluster{Admin: r.Admin, Nodes: []safety.Node{}, Release: r.Inspection.Release}, r.Brokers
	if r.unskipped != nil {
		ids = r.unskipped
	}
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		if disk := r.Disks[name]; disk.Machine != nil {
			c.Nodes = append(c.Nodes, safety.Node{ID: ids[name], Machine: name, Disk: disk})
		}
	}
	return c
}

// Intent returns the intent to stop the nodes on the machines.
func (r Roll) Intent(machines ...string) safety.Intent {
	i := safety.Intent{Action: safety.Remove, Path: r.Inspection.Path, Unscanned: r.Inspection.Unscanned}
	for _, name := range machines {
		if id, has := r.ID(name); has {
			i.Nodes = append(i.Nodes, id)
		}
		if r.Declares(name) && name != r.Peers.Discarded {
			i.Action = safety.Restart
		}
	}
	return i
}

// CheckData returns an error unless package safety lets the machines' nodes stop.
func (r Roll) CheckData(ctx context.Context, machines []string) error {
	i := r.Intent(machines...)
	if len(i.Nodes) == 0 {
		return nil
	}
	d, err := r.Observed().Decide(ctx, i)
	for _, text := range d.Warnings {
		if r.Warn != nil {
			r.Warn(machines[0], health.Findings{{Subject: "before the stop", Found: text}})
		}
	}
	return cmp.Or(err, d.Err())
}

// CheckData checks the machines' brokers and controllers.
func (s Dedicated) CheckData(ctx context.Context, machines []string) error {
	if err := s.Roll.CheckData(ctx, machines); err != nil {
		return err
	}
	return s.Quorum.CheckData(ctx, machines)
}

// tolerateWithheld turns a withheld election into a warning, because the change may be a repair that has further steps.
func (r Roll) tolerateWithheld(err error) error {
	if !errors.Is(err, safety.ErrUnsafe) {
		return err
	}
	if cause, hints := hint.Split(hint.Message(err)); r.Warn != nil {
		r.Warn(slices.Min(slices.Collect(maps.Keys(r.Brokers))), health.Findings{{Subject: "some preferred leaders were not elected", Found: strings.Join(append([]string{cause}, hints...), "; ")}})
	}
	return nil
}

// ElectPreferred elects all preferred leaders that are in sync and have their records.
func (r Roll) ElectPreferred(ctx context.Context) error {
	return r.tolerateWithheld(safety.ElectPreferred(ctx, r.Admin))
}
