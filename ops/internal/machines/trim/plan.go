package trim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// Request chooses the records to delete. The zero value deletes none, and only releases the reserves.
type Request struct {
	Topic string
	// Keep is the number of bytes that each replica keeps at least, as with retention.bytes.
	Keep int64
}

// Plan lists the changes of each machine.
type Plan struct {
	Request
	changes []change
}

// change is the part of a plan for one machine.
type change struct {
	node
	// stop is true if the broker is stopped first. start lists the units that are started afterwards.
	stop     bool
	start    []string
	release  []mount.Reserved
	cuts     []storage.Cut
	obsolete storage.Strays
	// disks has the outcome for each file system that is full.
	disks []outcome
}

type outcome struct {
	storage.FileSystem
	// released is the size of the reserve, and freeAfter the free space once the replicas have caught up, before it is restored.
	released, freeAfter int64
	// copyShort is the space that is missing to copy the rest of a segment.
	copyShort int64
}

// CheckOutage returns an error if a disk is full, but the cluster can recover without an outage.
func (c Cluster) CheckOutage() error {
	if full := c.Full(); len(full) > 0 && c.serves() {
		return hint.Wrap(errors.New("no changes were made: every partition has a leader, so the cluster can apply a shorter retention without an outage"),
			"reduce the retention of a large topic; if the broker on %s has stopped, then run `ops disk free %[1]s` (docs/data.md#a-full-disk)", full[0])
	}
	return nil
}

// Plan returns the changes that carry out a request. If no disk is full, as after an interrupted run, it deletes nothing, and
// only starts the servers that are down.
func (c Cluster) Plan(ctx context.Context, r Request) (Plan, error) {
	if err := c.CheckOutage(); err != nil {
		return Plan{}, err
	}
	if len(c.Full()) == 0 {
		r = Request{}
	}
	if err := c.checkTopic(ctx, r.Topic); err != nil {
		return Plan{}, err
	}
	p := Plan{Request: r}
	committed := map[string]int64{}
	for _, n := range c.nodes {
		for partition, offset := range n.committed {
			committed[partition] = max(committed[partition], offset)
		}
	}
	var errs []error
	p.changes, errs = parallel.Try(c.nodes, func(n node) (change, error) { return n.plan(ctx, r, c.stops(n, r), committed) })
	largest := c.largestReplicas()
	for i, ch := range p.changes {
		for _, fs := range ch.systems {
			if nearlyFull(fs) {
				p.changes[i].disks = append(p.changes[i].disks, ch.predict(fs, r, largest))
			}
		}
	}
	return p, errors.Join(errs...)
}

// checkTopic returns an error unless a topic's oldest records are merely old.
func (c Cluster) checkTopic(ctx context.Context, name string) error {
	refuse := func(reason string) error {
		return hint.Wrap(fmt.Errorf("no changes were made: topic %s %s", name, reason), "choose another topic, or see %s", Manual)
	}
	switch {
	case name == "":
		return nil
	case internaltopic.Is(name):
		return refuse("is an internal topic")
	case !slices.ContainsFunc(c.Topics(), func(t Topic) bool { return t.Name == name }):
		return refuse("has no replica on the brokers' disks")
	}
	policy, err := c.policy(ctx, name)
	switch {
	case err != nil:
		return err
	case !policy.Found:
		return refuse("is missing from the metadata on the machines, so its cleanup policy is unknown")
	case policy.Compacted():
		return refuse("is compacted, so its oldest records may be the current values of their keys")
	case policy.Tiered:
		return refuse("uses tiered storage, so deleting local segments could leave a gap after the remote ones")
	}
	return nil
}

// stops reports whether a machine's broker is stopped and loses the records. A running broker with a full disk is, because it
// does not use a failed log directory again until it restarts. So is one that would be full next, unless it serves clients.
func (c Cluster) stops(n node, r Request) bool {
	_, serving := c.view.Brokers[c.declared.Kafka.Brokers[n.Name]]
	low := func(fs storage.FileSystem) bool { return fs.Free < status.MinFree(inventory.KafkaService, fs.Total) }
	return n.brokerHas(nearlyFull) || r.Topic != "" && !serving && n.brokerHas(low)
}

func (n node) plan(ctx context.Context, r Request, stop bool, committed map[string]int64) (ch change, err error) {
	ch = change{node: n, stop: stop}
	for _, name := range servers {
		service, declared := n.Service(name)
		start := declared && service.Down()
		if name == inventory.KafkaService {
			start = stop || start && n.broker != nil
		}
		if start {
			ch.start = append(ch.start, service.Unit)
		}
	}
	for _, reserve := range n.Reserves {
		if reserve.Have > 0 && slices.ContainsFunc(n.systems, func(fs storage.FileSystem) bool { return nearlyFull(fs) && slices.Contains(fs.Dirs, reserve.Dir) }) {
			ch.release = append(ch.release, reserve)
		}
	}
	if ch.stop {
		ch.obsolete = n.obsoleteStrays()
	}
	if ch.stop && r.Topic != "" {
		replicas := slices.DeleteFunc(slices.Clone(n.replicas), func(replica storage.Replica) bool { return topicOf(replica) != r.Topic })
		ch.cuts, err = n.broker.PlanCuts(ctx, replicas, r.Keep, committed)
		slices.SortStableFunc(ch.cuts, storage.CutOrder)
	}
	return ch, err
}

// largestReplicas returns the size of each partition's largest replica, to which the others grow when they catch up.
func (c Cluster) largestReplicas() map[string]int64 {
	sizes := map[string]int64{}
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			sizes[r.Name] = max(sizes[r.Name], r.Bytes)
		}
	}
	return sizes
}

func (ch change) predict(fs storage.FileSystem, request Request, largest map[string]int64) outcome {
	o := outcome{FileSystem: fs}
	for _, reserve := range ch.release {
		if slices.Contains(fs.Dirs, reserve.Dir) {
			o.released += reserve.Have
		}
	}
	o.freeAfter = fs.Free + o.released + ch.obsolete.BytesIn(fs.Dirs)
	cuts := slices.DeleteFunc(slices.Clone(ch.cuts), func(c storage.Cut) bool { return !slices.Contains(fs.Dirs, c.Dir) })
	for _, cut := range cuts {
		o.freeAfter += cut.Marked + cut.Older
	}
	for _, cut := range cuts {
		o.copyShort, o.freeAfter = max(o.copyShort, cut.Copied-o.freeAfter), o.freeAfter+cut.Position
	}
	for _, r := range ch.replicas {
		if slices.Contains(fs.Dirs, r.Dir) && !r.Deleted {
			lag := largest[r.Name] - r.Bytes
			if topicOf(r) == request.Topic {
				lag = min(lag, request.Keep)
			}
			o.freeAfter -= lag
		}
	}
	return o
}

// Check returns an error if the plan cannot be carried out, or would leave a disk full.
func (p Plan) Check() error {
	for _, ch := range p.changes {
		for _, d := range ch.disks {
			where := strings.Join(d.Dirs, ", ") + " on " + ch.Name
			switch {
			case d.copyShort > 0:
				return hint.Wrap(fmt.Errorf("no changes were made: %s needs another %s to copy the newest records of a segment", where, phrase.Bytes(d.copyShort)),
					"free that space by enlarging the disk or deleting unrelated files, or lower --keep (%s)", Manual)
			case d.freeAfter < status.MinWritable && p.Topic == "" && d.released == 0:
				return hint.Wrap(fmt.Errorf("no changes were made: %s is full, and has no reserve", where), "enlarge the disk, or choose a topic with --topic (%s)", Manual)
			case d.freeAfter < status.MinWritable:
				return hint.Wrap(fmt.Errorf("no changes were made: %s would still be %s short once the replicas have caught up", where, phrase.Bytes(status.MinWritable-d.freeAfter)),
					"enlarge the disk, or delete more with --topic and --keep (%s)", Manual)
			}
		}
	}
	return nil
}

// machines returns the machines whose change satisfies a condition.
func (p Plan) machines(match func(change) bool) (names []string) {
	for _, ch := range p.changes {
		if match(ch) {
			names = append(names, ch.Name)
		}
	}
	return names
}

// Machines returns all machines that the plan has inspected.
func (p Plan) Machines() []string { return p.machines(func(change) bool { return true }) }

// Deletes reports whether the plan deletes records.
func (p Plan) Deletes() bool {
	return slices.ContainsFunc(p.changes, func(ch change) bool { return len(ch.cuts) > 0 })
}

// Empty reports whether the servers run, no disk is full, and no reserve is missing.
func (p Plan) Empty() bool {
	return len(p.machines(func(ch change) bool { return len(ch.start)+len(ch.disks)+len(ch.MissingReserves) > 0 })) == 0
}
