// Package reclaim frees space on a broker that cannot start because its disk is full. Such a broker never applies a lower
// retention, so the package deletes replicas whose leaders have shrunk, and lets the broker replicate them again. It rebuilds
// in-sync replicas that are missing records in the same way.
//
// A stray directory is deleted only with evidence, because lost metadata or an unclean election also leaves one. A topic's
// absence proves nothing, so weir looks for its RemoveTopicRecord. Offsets can be reused, so it compares leader epochs.
package reclaim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// minGain is the number of bytes by which a replica must exceed its leader to be worth replicating again.
const minGain = 1 << 20

// Broker is the broker whose disks are full.
type Broker struct {
	Session *opsconn.Session
	Gates   *rollcmd.Brokers
	Machine string
}

func (b Broker) id() int32 { return b.Gates.Brokers[b.Machine] }

func (b Broker) disk() storage.Disk {
	d := b.Gates.Disks[b.Machine]
	d.Unit = b.Session.Cluster.Kafka.Unit
	return d
}

// Replica is a replica on one of the broker's disks, compared with the rest of the cluster.
type Replica struct {
	storage.Replica
	// Final is the size that the replica would have if the broker replicated it again.
	Final int64
	// InSync lists the other brokers that have its records.
	InSync []int32
	// Kept is the reason why the replica must not be deleted, or nil.
	Kept error
}

func (r Replica) gain() int64 { return r.Bytes - r.Final }

// Disk is a file system that is low on space.
type Disk struct {
	storage.FileSystem
	// Delete lists the replicas to delete, and Keep the others.
	Delete, Keep []Replica
	// FreeAfter is the free space once the broker has caught up. It is negative if the replicas do not fit.
	FreeAfter int64
}

// Plan lists the replicas to delete from each disk that is low on space, and the stray directories of all disks.
type Plan struct {
	Disks  []Disk
	Strays []Stray
	// Running is true if the broker is registered.
	Running bool
	intent  safety.Intent
}

// copies holds the facts for a plan.
type copies struct {
	safety.Copies
	strays []Stray
	// withheld has the reason for each replica that the decision keeps, by name.
	withheld map[string]error
}

func (b Broker) intent(path safety.Path, partitions []cluster.Partition) safety.Intent {
	return safety.Intent{Action: safety.Discard, Path: path, Nodes: []int32{b.id()}, Partitions: partitions}
}

// Prepare compares the broker's replicas with their leaders, and chooses the ones to delete. It changes nothing.
func (b Broker) Prepare(ctx context.Context) (Plan, error) {
	disk := b.disk()
	if err := mount.Check(ctx, disk.Machine, disk.Dirs()...); err != nil {
		return Plan{}, err
	}
	systems, err := disk.FileSystems(ctx)
	if err != nil {
		return Plan{}, err
	}
	replicas, err := disk.Replicas(ctx)
	if err != nil {
		return Plan{}, err
	}
	var c copies
	if c.Copies, err = safety.ObserveCopies(ctx, b.Gates.Admin, b.id(), disk, replicas); err != nil {
		return Plan{}, hint.Wrap(err, "if the other brokers are full too, enlarge their disks, or run `ops disk free` without a machine (docs/data.md#all-disks-are-full)")
	}
	if c.strays, err = b.queryStrays(ctx, c.View); err != nil {
		return Plan{}, err
	}
	assigned := c.View.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, c.Broker) })
	decision, err := b.Gates.Observed().Decide(ctx, b.intent(safety.FreeDisk, c.View.Partitions))
	if err != nil {
		return Plan{}, err
	}
	c.withheld = decision.Withheld()
	p := c.plan(systems, replicas, b.Gates.Admin.LeaderSizes(ctx, c.View, assigned))
	p.intent = b.intent(safety.FreeDisk, nil)
	for _, r := range p.Deletions() {
		if !r.Deleted {
			p.intent.Partitions = append(p.intent.Partitions, c.Partitions[r.Name])
		}
	}
	return p, nil
}

// plan is the part of Prepare without I/O. sizes holds the size of each assigned partition on its leader.
func (c copies) plan(systems []storage.FileSystem, replicas []storage.Replica, sizes map[string]int64) (p Plan) {
	_, p.Running = c.View.Brokers[c.Broker]
	missing := maps.Clone(sizes)
	for _, r := range replicas {
		delete(missing, r.Name)
	}
	roomiest := slices.MaxFunc(systems, func(a, b storage.FileSystem) int { return cmp.Compare(a.Free, b.Free) })
	for _, fs := range systems {
		d := Disk{FileSystem: fs, FreeAfter: fs.Free}
		if fs.Free >= d.wanted() {
			continue
		}
		d.FreeAfter += deletable(c.strays).BytesIn(fs.Dirs)
		if fs.Dirs[0] == roomiest.Dirs[0] {
			for _, size := range missing {
				d.FreeAfter -= size
			}
		}
		for _, r := range replicas {
			if slices.Contains(fs.Dirs, r.Dir) && !(r.Deleted && p.Running) { // a running broker completes a deletion
				d.Keep = append(d.Keep, c.compare(r, sizes))
			}
		}
		p.Disks = append(p.Disks, d.choose())
	}
	for _, s := range c.strays {
		// Unless a full disk explains why a broker is down, only ops repair may start it.
		if s.Kept == nil && !p.Running && !slices.ContainsFunc(p.Disks, func(d Disk) bool { return slices.Contains(d.Dirs, s.Dir) }) {
			s.Kept = errNotRunning
		}
		p.Strays = append(p.Strays, s)
	}
	return p
}

// Restarts reports whether the plan restarts the broker. A running one can lose its stray directories without that.
func (p Plan) Restarts() bool {
	return len(p.Deletions()) > 0 || !p.Running && len(p.StrayDeletions()) > 0
}

func (c copies) compare(r storage.Replica, sizes map[string]int64) Replica {
	if r.Deleted {
		return Replica{Replica: r}
	}
	final, measured := sizes[r.Name]
	if p, known := c.Partitions[r.Name]; !measured && (!known || slices.Contains(p.Replicas, c.Broker)) {
		final = r.Bytes
	}
	return Replica{Replica: r, Final: final, InSync: c.InSync(r.Name), Kept: cmp.Or(c.CheckSpare(r.Name), c.withheld[r.Name])}
}

// wanted returns the free space at which ops verify passes.
func (d Disk) wanted() int64 { return status.MinFree(inventory.KafkaService, d.Total) }

// choose moves replicas from Keep to Delete until enough space is free. It starts with the replicas that free the most for each byte
// that must be replicated again. The broker applies the retention to the others once it runs.
func (d Disk) choose() Disk {
	all := d.Keep
	share := func(r Replica) float64 { return float64(r.gain()) / float64(r.Bytes+1) }
	slices.SortStableFunc(all, func(a, b Replica) int { return cmp.Compare(share(b), share(a)) })
	for _, r := range all {
		d.FreeAfter += min(0, r.gain()) // a lagging replica grows
	}
	d.Keep = nil
	for _, r := range all {
		if r.Kept == nil && r.gain() >= minGain && d.FreeAfter < d.wanted() {
			d.Delete, d.FreeAfter = append(d.Delete, r), d.FreeAfter+r.gain()
		} else {
			d.Keep = append(d.Keep, r)
		}
	}
	return d
}

// Deletions returns the replicas to delete from all disks.
func (p Plan) Deletions() (all []storage.Replica) {
	for _, d := range p.Disks {
		for _, r := range d.Delete {
			all = append(all, r.Replica)
		}
	}
	return all
}

// SingleCopies returns the partitions that have only one in-sync replica until the broker has replicated them again.
func (p Plan) SingleCopies() (partitions []string) {
	for _, d := range p.Disks {
		for _, r := range d.Delete {
			if len(r.InSync) == 1 {
				partitions = append(partitions, r.Name)
			}
		}
	}
	return partitions
}

// Check returns an error if a disk would be full again once the broker has caught up.
func (p Plan) Check() error {
	var errs []error
	for _, d := range p.Disks {
		if d.FreeAfter < status.MinWritable {
			errs = append(errs, fmt.Errorf("nothing was deleted: %s would still be %s short once the broker has caught up",
				strings.Join(d.Dirs, ", "), phrase.Bytes(status.MinWritable-d.FreeAfter)))
		}
	}
	return hint.Wrap(errors.Join(errs...),
		"enlarge the disk, or reduce a topic's retention and try again after its leaders have deleted the old segments (docs/data.md#a-full-disk)")
}
