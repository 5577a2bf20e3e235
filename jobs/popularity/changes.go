package popularity

import (
	"fmt"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// unknown is the value of changes.from if an earlier run made some of the changes: the
// store has the changed pages, but not what was added to each.
const unknownOffset = -1

// changes records which pages of a partition were committed and not yet handed to
// the publisher, and what was added to each since the last time that they were.
type changes struct {
	// since is the offset at which the last publication ended. A page has changed
	// if the last commit that changed it ended after that offset.
	since int64
	// from is the same offset, or unknown.
	from int64
	// announced tells whether the state has been published at all, even if it was empty.
	announced bool
	// before holds the pages' sums as they were handed over last, by slot.
	before []behavior.Sums
}

func newChanges(p store.Position) changes {
	since := max(p.First, p.Published)
	return changes{since: since, from: since, announced: p.Announced}
}

// load adds a page from the store, which was last changed by the commit that ended at an offset.
func (c *changes) load(slot int, sums behavior.Sums, changed int64, p store.Position) {
	if p.Published <= p.First {
		return // nothing is published: all of it is news
	}
	c.before[slot] = sums
	if changed > c.since {
		c.from = unknownOffset
	}
}

// publication holds the changes of a partition since its last publication, copied
// out of the ledger.
type publication struct {
	marker snapshot.Marker
	names  names
	pages  []change
	// first tells that there may be pages of earlier states, which must be deleted.
	first bool
}

// change holds the new sums of a page.
type change struct {
	slot  uint32
	sums  behavior.Sums // all
	added behavior.Sums // since the marker's From
}

// HasNews reports whether something was committed since the last publication, or nothing was ever
// published: an earlier state's marker would then be mistaken for this one's.
func (l *Ledger) HasUnpublished(partition int32) bool {
	shard := l.shards[partition]
	return !shard.changes.announced || shard.changes.from != shard.position.Next
}

// publish takes a partition's news: the next publication begins where it ends.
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
			panic(fmt.Sprintf("partition %d page %q: %v", partition, shard.names.of(uint32(slot)), err)) // sums only grow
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
		},
		names: shard.names,
		pages: pages,
		first: !c.announced,
	}
	c.since, c.from, c.announced = shard.position.Next, shard.position.Next, true
	return p
}

// messages calls emit with each message of the publication and its key, pages
// first: a reader that has the marker has everything that belongs to it.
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
