package popularity

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

// keptTotals holds the totals of one partition of the previous input topic.
type keptTotals struct {
	*resumedPartition
	// sameTopic is true if the totals provably belong to the current topic.
	sameTopic bool
}

// keepTotals replaces the state with one that has the same totals, and continues at Settings.From in the current
// topic. The totals of a partition that no longer exists are added to another one.
func (s *startup) keepTotals(ctx context.Context) error {
	kept, err := s.previousTotals(ctx)
	if err != nil {
		return err
	}
	r := &resumedState{identity: s.newIdentity(), partitions: map[int32]*resumedPartition{}}
	for i, partition := range s.input.Partitions {
		var sources []keptTotals
		for _, previous := range slices.Sorted(maps.Keys(kept)) {
			if int(previous)%len(s.input.Partitions) == i {
				sources = append(sources, kept[previous])
			}
		}
		r.partitions[partition], err = s.continueTotals(ctx, partition, sources)
		if err != nil {
			return err
		}
	}
	if err := s.install(ctx, r, true); err != nil {
		return err
	}
	s.log.Warn("kept the totals", "topic", s.input.Name, "from", s.settings.From, "id", s.identity.Published())
	return nil
}

// previousTotals returns the totals of the state, or the published ones if the state is missing, damaged or older.
func (s *startup) previousTotals(ctx context.Context) (map[int32]keptTotals, error) {
	if err := s.readMarkers(ctx, true); err != nil {
		return nil, err
	}
	kept, err := s.storedTotals(ctx)
	if disk.IsDamage(err) || (err == nil && kept == nil) {
		return s.publishedTotals(ctx)
	}
	return kept, err
}

// storedTotals returns nil if there is no state, or if the published totals are later.
func (s *startup) storedTotals(ctx context.Context) (map[int32]keptTotals, error) {
	if err := s.reopen(ctx, false); err != nil {
		return nil, err
	}
	id, found, err := s.state.Identity(ctx)
	if err != nil || !found || id.Format != store.Format {
		return nil, err
	}
	s.identity = id
	s.positions, err = s.state.Positions(ctx)
	if err != nil {
		return nil, err
	}
	if id.Topic != s.input.Name && countedVisits(s.markers) > 0 {
		reason := fmt.Sprintf("the state belongs to topic %s, and topic %s has other totals", id.Topic, s.snapshots.Name)
		return nil, &RefusalError{reason, request.DamageAdvice}
	}
	if s.hasNewerWriter() || s.behindOwnMarker() {
		return nil, nil
	}
	kept := map[int32]keptTotals{}
	for partition, position := range s.positions {
		one, err := loadPartition(ctx, s.state, partition, position, s.settings.Retention)
		if err != nil {
			return nil, err
		}
		kept[partition] = keptTotals{one, id.TopicID != "" && id.TopicID == s.input.ID}
	}
	return kept, nil
}

func loadPartition(
	ctx context.Context, from store.Store, partition int32, p store.Position, keep Retention,
) (*resumedPartition, error) {
	shard := newShard(partition, p, keep, time.Now, nil)
	if err := shard.load(ctx, from, new(Progress)); err != nil {
		return nil, err
	}
	r := &resumedPartition{position: p, series: shard.series}
	for slot, sums := range shard.sums {
		r.pages = append(r.pages, store.Page{ID: string(shard.names.of(uint32(slot))), Sums: sums})
	}
	return r, nil
}

func (s *startup) publishedTotals(ctx context.Context) (map[int32]keptTotals, error) {
	published, err := s.readContents(ctx)
	if err != nil {
		return nil, err
	}
	if len(published.Markers) == 0 {
		return nil, s.cannotResume(unprovenError("it has no totals"))
	}
	kept := map[int32]keptTotals{}
	for partition, m := range published.Markers {
		if !slices.Contains(s.input.Partitions, partition) && m.TopicID != published.Markers[0].TopicID {
			continue // left over from a topic whose totals were discarded, or added to other partitions
		}
		r := &resumedPartition{position: positionOf(m)}
		r.position.Next = published.Until(partition)
		r.position.IncompleteUntil = m.Latest // time buckets are not published
		if err := r.takePages(m, published.Pages[partition]); err != nil {
			return nil, s.cannotResume(fmt.Errorf("partition %d: %w", partition, err))
		}
		kept[partition] = keptTotals{r, m.TopicID != "" && m.TopicID == s.input.ID}
	}
	return kept, nil
}

// continueTotals returns a partition that has the sum of the sources, and continues at Settings.From.
func (s *startup) continueTotals(
	ctx context.Context, partition int32, sources []keptTotals,
) (*resumedPartition, error) {
	start, err := kafkaclient.AwaitOffset(ctx, s.group.client, s.input.Name, partition, sarama.OffsetOldest)
	if err != nil {
		return nil, err
	}
	next, err := offsetAt(ctx, s.group.client, s.input.Name, partition, s.settings.From)
	if err != nil {
		return nil, err
	}
	r := &resumedPartition{series: newAllSeries(s.settings.Retention)}
	r.position = store.Position{
		First: next, Next: next, Published: next, LeaderEpoch: -1, Grammar: behavior.Grammar, GrammarFrom: next,
	}
	b := snapshot.Break{Kind: snapshot.Replaced, Partition: partition, From: start, Until: next}
	now := time.Now()
	b.Time = now.UnixMilli()
	earlier, slots := 0, map[string]uint32{}
	for _, source := range sources {
		if source.sameTopic && next < source.position.Next {
			const format = "topic %s was not replaced, and offsets %d to %d of partition %d would count twice"
			reason := fmt.Sprintf(format, s.input.Name, next, source.position.Next-1, partition)
			return nil, &RefusalError{reason, "omit --from to continue after the counted records"}
		}
		if err := r.absorb(source.resumedPartition, slots, now); err != nil {
			return nil, err
		}
		earlier += source.position.Breaks.Len()
	}
	for _, page := range r.pages {
		b.Unprovable += page.Sums.N
	}
	r.position.Breaks = &snapshot.Breaks{Count: earlier + 1, List: []snapshot.Break{b}}
	r.position.Pages = int64(len(r.pages))
	return r, nil
}

// absorb adds the pages and time buckets of another partition. slots maps page IDs to their indexes in r.pages.
func (r *resumedPartition) absorb(other *resumedPartition, slots map[string]uint32, now time.Time) error {
	for _, page := range other.pages {
		slot, known := slots[page.ID]
		if !known {
			slot = uint32(len(r.pages))
			slots[page.ID] = slot
			r.pages = append(r.pages, store.Page{ID: page.ID, Changed: r.position.Next})
		}
		if err := r.pages[slot].Sums.Add(page.Sums); err != nil {
			return fmt.Errorf("page %q: %w", page.ID, err)
		}
	}
	r.position.IncompleteUntil = max(r.position.IncompleteUntil, other.position.IncompleteUntil)
	r.position.Rejected += other.position.Rejected
	for i, from := range other.series {
		r.series[i].from = max(r.series[i].from, from.from)
	}
	r.advance(max(r.position.Latest, other.position.Latest), now)
	for i, from := range other.series {
		for number, pages := range from.buckets {
			for slot, sums := range pages {
				if _, _, err := r.series[i].add(number, slots[other.pages[slot].ID], sums); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// offsetAt returns the offset of a partition at a position that [request.ParseFrom] accepts.
func offsetAt(ctx context.Context, client sarama.Client, topic string, partition int32, from string) (int64, error) {
	at, err := request.ParseFrom(from)
	if err != nil {
		return 0, &RefusalError{"invalid request", err.Error()}
	}
	if at >= 0 && kafkaclient.IsLegacy(client.Config()) {
		return 0, &RefusalError{"the records of Kafka 0.8 have no timestamps", "use --from earliest or --from latest"}
	}
	// The end is read first, so that a record that arrives between the two requests is not skipped.
	end, err := kafkaclient.AwaitOffset(ctx, client, topic, partition, sarama.OffsetNewest)
	if err != nil {
		return 0, err
	}
	offset, err := kafkaclient.AwaitOffset(ctx, client, topic, partition, at)
	if offset < 0 { // no record is that recent
		return end, err
	}
	return offset, err
}
