package popularity

import (
	"sync"

	"weir/jobs/popularity/snapshot"
)

// ackedOffsets tracks publications that the brokers have acknowledged but that are not yet recorded in the
// state. The zero value is ready to use, and it is safe for concurrent use.
type ackedOffsets struct {
	mu   sync.Mutex
	next map[int32]int64 // end offset of the last acknowledged publication, by partition
}

// record stores the end offset of an acknowledged publication.
func (a *ackedOffsets) record(m snapshot.Marker) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.next == nil {
		a.next = map[int32]int64{}
	}
	a.next[m.Partition] = m.NextOffset
}

// take returns the recorded offsets and clears them.
func (a *ackedOffsets) take() map[int32]int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.next
	a.next = nil
	return next
}
