package popularity

import (
	"fmt"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// unknownOffset is the value of changes.from if some of the unpublished changes were made by a previous run.
// The store records which pages changed, but not by how much.
const unknownOffset = -1

// changes tracks which pages of a partition have been committed but not yet handed to the publisher, and by how
// much each has grown since it was last published.
type changes struct {
	// since is the end offset of the last publication. A page is unpublished if the last commit that changed it
	// ended after this offset.
	since int64
	// from equals since, or is unknownOffset.
	from int64
	// announced is true once the state has been published, even if it was empty.
	announced bool
	// before holds the totals that were last handed to the publisher, indexed by slot.
	before []behavior.Sums
}

func newChanges(p store.Position) changes {
	if p.Breaks != nil && p.Published <= p.First { // the totals do not match any range of offsets
		return changes{since: -1, from: unknownOffset, announced: p.Announced}
	}
	since := max(p.First, p.Published)
	return changes{since: since, from: since, announced: p.Announced}
}

// load registers a page read from the store. changed is the end offset of the last commit that modified the
// page.
func (c *changes) load(slot int, sums behavior.Sums, changed int64, p store.Position) {
	if p.Published <= p.First {
		return // nothing has been published, so the baseline stays zero
	}
	c.before[slot] = sums
	if changed > c.since {
		c.from = unknownOffset
	}
}

// publication is a copy of a partition's changes since its previous publication.
type publication struct {
	marker snapshot.Marker
	names  names
	pages  []change
	// first is true for the first publication of a state. The topic may still hold pages of earlier states,
	// which must be deleted.
	first bool
	// partitions is the number of partitions of the input topic, or 0 if it is unknown.
	partitions int32
}

// change holds the updated totals of a page.
type change struct {
	slot  uint32
	sums  behavior.Sums // cumulative totals
	added behavior.Sums // increase since the marker's From offset
}

// HasUnpublished reports whether the partition has commits since its last publication, or has never been
// published. In the latter case, readers could mistake the marker of an earlier state for the current one.
func (l *Ledger) HasUnpublished(partition int32) bool {
	shard := l.shards[partition]
	return !shard.changes.announced || shard.changes.from != shard.position.Next
}

// publish returns the unpublished changes of a partition and starts the next publication at their end offset.
func (l *Ledger) publish(partition int32) publication {
	shard := l.shards[partition]
	c := &shard.changes
	var pages []change
	for slot, changed := range shard.changed {
		if changed <= c.since {
			continue
		}
		sums := shard.sums[slot]
		added, err := sums.Sub(c.before[slot])
		if err != nil {
			panic(fmt.Sprintf("partition %d page %q: %v", partition, shard.names.of(uint32(slot)), err)) // unreachable: totals never decrease
		}
		pages = append(pages, change{uint32(slot), sums, added})
		c.before[slot] = sums
	}
	p := publication{
		marker: snapshot.Marker{
			Position: snapshot.Position{
				ClusterID: l.identity.ClusterID, Topic: l.identity.Topic, TopicID: l.identity.TopicID,
				State: l.identity.Published(), Epoch: shard.position.Epoch, Partition: partition,
				FirstOffset: shard.position.First, NextOffset: shard.position.Next,
			},
			From: c.from, Pages: len(shard.sums), Changes: len(pages), Total: shard.total,
			Grammar: shard.position.Grammar, GrammarFrom: shard.position.GrammarFrom, Writer: l.identity.Writer,
			LeaderEpoch: shard.position.LeaderEpoch, Latest: shard.position.Latest, Rejected: shard.position.Rejected,
			Breaks: shard.position.Breaks, Trail: shard.position.Trail,
		},
		names: shard.names,
		pages: pages,
		first: !c.announced,
	}
	c.since, c.from, c.announced = shard.position.Next, shard.position.Next, true
	return p
}

// messages calls emit with the key and value of each message in the publication. The marker comes last, so a
// reader that sees it has already seen all of its pages.
func (p publication) messages(emit func(key string, value []byte) error) error {
	for _, c := range p.pages {
		page := snapshot.Page{
			State: p.marker.State, Epoch: p.marker.Epoch, From: p.marker.From, Next: p.marker.NextOffset, Sums: c.sums,
		}
		if p.marker.From != unknownOffset {
			page.Added = &c.added
		}
		value, err := page.Encode()
		if err == nil {
			err = emit(snapshot.PageKey(p.marker.Partition, string(p.names.of(c.slot))), value)
		}
		if err != nil {
			return err
		}
	}
	value, err := p.marker.Encode()
	if err != nil {
		return err
	}
	return emit(snapshot.MarkerKey(p.marker.Partition), value)
}
