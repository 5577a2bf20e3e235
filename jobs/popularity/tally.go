package popularity

import "weir/jobs/behavior"

// cell accumulates messages for one page and one event-time bucket.
type cell struct {
	sums   behavior.Sums
	slot   uint32
	bucket int32
	// prev is 1 + the index of the page's previous cell, or 0 if there is none.
	prev uint32
}

// tally accumulates messages by page and bucket. It uses 4 bytes per page in the index and 56 bytes per cell.
type tally struct {
	cells []cell
	// head holds 1 + the index of each slot's newest cell, or 0 if the slot has none.
	head []uint32
}

// maxHops is the number of a page's cells that a lookup searches. If the page's messages alternate between more
// buckets than that, a bucket can get a second cell, and both are merged on commit.
const maxHops = 4

// cell returns the cell for a slot and bucket, creating it if necessary. The pointer is valid until the next
// call.
func (t *tally) cell(slot uint32, bucket int32) *cell {
	if n := int(slot) + 1 - len(t.head); n > 0 {
		t.head = append(t.head, make([]uint32, n)...)
	}
	newest := t.head[slot]
	for i, hop := newest, 0; i != 0 && hop < maxHops; hop++ {
		c := &t.cells[i-1]
		if c.bucket == bucket {
			return c
		}
		i = c.prev
	}
	t.cells = append(t.cells, cell{slot: slot, bucket: bucket, prev: newest})
	t.head[slot] = uint32(len(t.cells))
	return &t.cells[len(t.cells)-1]
}

// visit passes the totals of all cells to the callback, in batches.
func (t *tally) visit(visit func(*sumsBatch) error) error {
	var s sumsBatch
	for i := range t.cells {
		s.put(t.cells[i].slot, t.cells[i].sums)
		if s.n < lookupBatchSize && i < len(t.cells)-1 {
			continue
		}
		if err := visit(&s); err != nil {
			return err
		}
		s.n = 0
	}
	return nil
}

// reset empties the tally but keeps its memory, so that counting the same pages again does not allocate.
func (t *tally) reset() {
	for i := range t.cells {
		t.head[t.cells[i].slot] = 0
	}
	t.cells = t.cells[:0]
}
