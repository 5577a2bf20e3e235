package popularity

import (
	"sync"

	"weir/jobs/popularity/snapshot"
)

// arrivals holds the publications that reached their topic and are not yet noted in
// the state. Its zero value is ready to use, by several goroutines.
type ackedOffsets struct {
	mu   sync.Mutex
	next map[int32]int64 // up to which offset, by partition
}

// note takes the marker of one that arrived.
func (a *ackedOffsets) record(m snapshot.Marker) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.next == nil {
		a.next = map[int32]int64{}
	}
	a.next[m.Partition] = m.NextOffset
}

// take returns them, once.
func (a *ackedOffsets) take() map[int32]int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.next
	a.next = nil
	return next
}
