// Package snapshotlog reads the records that a snapshot topic currently holds. Its results are the same before and after compaction,
// because only the last record of each key counts. Reads retry until their context is done.
//
// This package is not part of weir's public API.
package snapshotlog

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
)

// Log is a snapshot topic.
type Log struct {
	Client sarama.Client
	Topic  string
}

// Offsets maps the partitions of the snapshot topic to offsets.
type Offsets map[int32]int64

// Markers holds the last marker of each input partition.
type Markers map[int32]snapshot.Marker

// Of returns the markers that belong to an input topic. An ID is compared only if both sides know it.
func (all Markers) Of(input kafkaclient.Topic) Markers {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	own := maps.Clone(all)
	maps.DeleteFunc(own, func(_ int32, m snapshot.Marker) bool {
		return m.Topic != input.Name || differ(m.ClusterID, input.ClusterID) || differ(m.TopicID, input.ID)
	})
	return own
}

// State returns the ID of the newest state, or "" if there is no marker.
func (all Markers) State() (state string) {
	for _, m := range all {
		state = max(state, m.State)
	}
	return state
}

// Ends returns the end offsets.
func (l Log) Ends(ctx context.Context) (Offsets, error) { return l.offsets(ctx, sarama.OffsetNewest) }

func (l Log) offsets(ctx context.Context, at int64) (Offsets, error) {
	all := Offsets{}
	partitions, err := l.Client.Partitions(l.Topic)
	for _, p := range partitions {
		if err == nil {
			all[p], err = kafkaclient.AwaitOffset(ctx, l.Client, l.Topic, p, at)
		}
	}
	return all, err
}

// Read visits the retained records from the given offsets to the end, and returns the offsets at which to continue.
func (l Log) Read(ctx context.Context, from Offsets, visit func(*fetch.Record)) (Offsets, error) {
	return l.ReadPartitions(ctx, from, func(_ int32, r *fetch.Record) { visit(r) })
}

// ReadPartitions is like Read, and also passes each record's partition.
func (l Log) ReadPartitions(ctx context.Context, from Offsets, visit func(int32, *fetch.Record)) (Offsets, error) {
	ends, err := l.Ends(ctx)
	if err == nil && !maps.Equal(from, ends) {
		_, err = l.read(ctx, from, ends, visit)
	}
	if err != nil {
		return from, err
	}
	return ends, nil
}

// read reports whether any records precede the range.
func (l Log) read(ctx context.Context, from, until Offsets, visit func(int32, *fetch.Record)) (more bool, err error) {
	starts, err := l.offsets(ctx, sarama.OffsetOldest)
	if err != nil {
		return false, err
	}
	for _, p := range slices.Sorted(maps.Keys(until)) {
		each := func(r *fetch.Record) { visit(p, r) }
		if err := fetch.Range(ctx, l.Client, l.Topic, p, max(from[p], starts[p]), until[p], each); err != nil {
			return false, fmt.Errorf("read %s-%d: %w", l.Topic, p, err)
		}
		more = more || from[p] > starts[p]
	}
	return more, nil
}

// firstWindow is the number of records in which Markers searches first. It fits in one fetch.
const firstWindow = 2000

// Markers searches backward until it has found a marker for each of the input partitions, or has read the whole topic. It also
// returns the offsets up to which the result is current.
func (l Log) Markers(ctx context.Context, partitions []int32) (Markers, Offsets, error) {
	for window := int64(firstWindow); ; window *= 8 {
		ends, err := l.Ends(ctx)
		if err != nil {
			return nil, nil, err
		}
		from, found := Offsets{}, Markers{}
		for p, end := range ends {
			from[p] = end - window
		}
		more, err := l.read(ctx, from, ends, func(_ int32, r *fetch.Record) { found.add(r) })
		if err != nil {
			return nil, nil, err
		}
		if !more || !slices.ContainsFunc(partitions, func(p int32) bool { return found[p].State == "" }) {
			return found, ends, nil
		}
	}
}

func (all Markers) add(r *fetch.Record) {
	if m := MarkerOf(r); m.Marker != nil {
		all[m.Partition] = *m.Marker
	} else if m.Deleted {
		delete(all, m.Partition)
	}
}

// MarkerOf decodes a marker or its tombstone. It returns the zero value for any other record.
func MarkerOf(r *fetch.Record) (m snapshot.Message) {
	if !isPage(r) && string(r.Key) != snapshot.TopKey {
		m, _ = snapshot.Decode(r.Key, r.Value)
	}
	return m
}

func isPage(r *fetch.Record) bool { return bytes.IndexByte(r.Key, '/') >= 0 }

// Contents holds the last record of each key.
type Contents struct {
	Markers Markers
	// Pages holds the pages of each marker's state or a later one. After an interrupted publication, some are ahead of their marker.
	Pages map[int32]map[string]snapshot.Page
	Ends  Offsets
}

// State returns the ID of the newest state. It has only pages if its first publication was interrupted.
func (c Contents) State() string {
	state := c.Markers.State()
	for partition := range c.Markers {
		for _, page := range c.Pages[partition] {
			state = max(state, page.State)
		}
	}
	return state
}

// Until returns the highest input offset up to which any of a partition's totals were counted.
func (c Contents) Until(partition int32) int64 {
	until := c.Markers[partition].NextOffset
	for _, page := range c.Pages[partition] {
		until = max(until, page.Next)
	}
	return until
}

// Contents reads the whole topic. It omits invalid records, so the caller must check the pages against their marker.
func (l Log) Contents(ctx context.Context) (c Contents, err error) {
	c = Contents{Markers: Markers{}, Pages: map[int32]map[string]snapshot.Page{}}
	values := map[string][]byte{}
	// During the first pass, compaction can remove a record in favor of one beyond the end of that pass.
	for range 2 {
		c.Ends, err = l.Read(ctx, c.Ends, func(r *fetch.Record) {
			if c.Markers.add(r); isPage(r) {
				values[string(r.Key)] = append(values[string(r.Key)][:0], r.Value...)
			}
		})
		if err != nil {
			return c, err
		}
	}
	for p := range c.Markers {
		c.Pages[p] = map[string]snapshot.Page{}
	}
	for key, value := range values {
		if err := ctx.Err(); err != nil {
			return c, err
		}
		if m, _ := snapshot.Decode([]byte(key), value); m.Page != nil && c.Pages[m.Partition] != nil && m.Page.State >= c.Markers[m.Partition].State {
			c.Pages[m.Partition][m.PageID] = *m.Page
		}
		delete(values, key)
	}
	return c, nil
}
