package reclaim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// ErrNoSource is the reason for refusing to rebuild a replica that may have the last copy of some records.
var ErrNoSource = errors.New("too few of its other in-sync replicas are known to be intact")

// Defects holds the replicas that have a certain gap or a damaged file.
type Defects struct {
	view cluster.View
	gaps cluster.Gaps
	// files has an entry for each broker whose files were inspected.
	files map[int32]storage.Damage
}

// FindDefects inspects the registered brokers. After an error, the result has the defects of the other brokers.
func FindDefects(ctx context.Context, s *opsconn.Session, admin *cluster.Admin) (Defects, error) {
	v, err := admin.View(ctx)
	if err != nil {
		return Defects{}, err
	}
	gaps, err := admin.FindGaps(ctx, v.Brokers, v.Partitions)
	d := Defects{v, gaps.Certain(), map[int32]storage.Damage{}}
	brokers := slices.DeleteFunc(s.Nodes(), func(n opsconn.Node) bool { return !v.Registered(n.ID) })
	found, errs := parallel.Try(brokers, func(n opsconn.Node) (storage.Damage, error) { return n.Disk.Damage(ctx) })
	for i, n := range brokers {
		if errs[i] == nil || errors.Is(errs[i], storage.ErrNoJournal) { // the verification reports the others
			d.files[n.ID] = found[i].With(storage.DamagedFile.NeedsRebuild)
		}
	}
	return d, err
}

func (d Defects) damaged(p cluster.Partition, id int32) storage.Damage {
	name := p.String()
	return d.files[id].With(func(f storage.DamagedFile) bool { return f.Log() == name })
}

// Of returns the partitions whose replica on a broker has a defect.
func (d Defects) Of(id int32) []cluster.Partition {
	return d.view.With(func(p cluster.Partition) bool { return d.gaps.Has(p, id) || len(d.damaged(p, id)) > 0 })
}

// Describe summarizes a broker's defects.
func (d Defects) Describe(id int32) string {
	return strings.Trim(d.gaps.With(func(g cluster.Gap) bool { return g.Broker == id }).String()+"; "+d.files[id].String(), "; ")
}

// sources returns the other in-sync replicas that are intact, or an error unless one of them leads once the broker has stopped. The
// partition must also keep its minimum ISR. Otherwise, the replica could not be deleted, and the restart would hide a damaged file.
func (d Defects) sources(p cluster.Partition, id int32) ([]int32, error) {
	others := slices.DeleteFunc(slices.Clone(p.Replicas), func(other int32) bool { return other == id || !slices.Contains(p.ISR, other) })
	intact := slices.DeleteFunc(slices.Clone(others), func(other int32) bool {
		_, inspected := d.files[other]
		return !inspected || d.gaps.Has(p, other) || len(d.damaged(p, other)) > 0
	})
	if p.Leader == id && len(others) > 0 {
		p.Leader = others[0]
	}
	if !slices.Contains(intact, p.Leader) || len(others) < p.MinISR && len(d.damaged(p, id)) > 0 {
		return nil, hint.Wrap(fmt.Errorf("cannot rebuild %s on broker %d, because %w", p, id, ErrNoSource), "keep the brokers running, and see %s", storage.DamageManual)
	}
	return intact, nil
}

// PlanDefects returns the plan that replaces the broker's defective replicas. It inspects all brokers again, because a replica that
// has become the leader may be the only copy.
func (b Broker) PlanDefects(ctx context.Context) (Plan, error) {
	disk := b.disk()
	if err := mount.Check(ctx, disk.Machine, disk.Dirs()...); err != nil {
		return Plan{}, err
	}
	defects, err := FindDefects(ctx, b.Session, b.Gates.Admin)
	if err != nil {
		return Plan{}, err
	}
	replicas, err := disk.Replicas(ctx)
	if err != nil {
		return Plan{}, err
	}
	for _, f := range defects.files[b.id()] { // the list omits a replica without segments
		replicas = append(replicas, storage.Replica{Dir: f.Dir, Name: f.Log()})
	}
	var d Disk
	sources := map[string][]int32{}
	for _, p := range defects.Of(b.id()) {
		name := p.String()
		if sources[name], err = defects.sources(p, b.id()); err != nil {
			return Plan{}, err
		}
		if i := slices.IndexFunc(replicas, func(r storage.Replica) bool { return r.Name == name }); i >= 0 {
			d.Delete = append(d.Delete, Replica{Replica: replicas[i]})
		}
	}
	return Plan{Disks: []Disk{d}, Running: true, sources: sources}, nil
}

// checkSources returns an error if a partition is led by a replica that the plan did not find intact.
func (c copies) checkSources(sources map[string][]int32) error {
	for _, p := range c.view.Partitions {
		if intact, planned := sources[p.String()]; planned && !slices.Contains(intact, p.Leader) {
			return fmt.Errorf("partition %s: %w", p, ErrNoSource)
		}
	}
	return nil
}
