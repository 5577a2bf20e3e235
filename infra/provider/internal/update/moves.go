package update

import (
	"sync"

	"weir/provision/kafka/cluster"
)

// MoveQueue runs the reassignments of an update one at a time. The zero value is ready to use.
type MoveQueue struct {
	// Running is held during a reassignment.
	Running sync.Mutex

	mu sync.Mutex
	// factors holds the replication factors of the topics that are waiting, so that they can share one reassignment.
	factors map[*cluster.Admin]map[string]int
}

// Add queues the change of a topic's replication factor.
func (q *MoveQueue) Add(admin *cluster.Admin, topic string, factor int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.factors == nil {
		q.factors = map[*cluster.Admin]map[string]int{}
	}
	if q.factors[admin] == nil {
		q.factors[admin] = map[string]int{}
	}
	q.factors[admin][topic] = factor
}

// Take removes and returns a cluster's queued replication factors.
func (q *MoveQueue) Take(admin *cluster.Admin) map[string]int {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer delete(q.factors, admin)
	return q.factors[admin]
}
