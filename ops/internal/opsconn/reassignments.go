package opsconn

import (
	"context"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/reassign"
)

// Reassignments lists all reassignments in progress, whichever tool started them.
func (s *Session) Reassignments(ctx context.Context) ([]adminapi.Reassignment, error) {
	return s.ForMoves("").Reassignments(ctx)
}

// ForMoves returns a session for reassignments, without an admin client. dir is [reassign.Store.Dir].
func (s *Session) ForMoves(dir string) *reassign.Session {
	store := reassign.Store{Dir: dir, Run: s.Run}
	if s.Cluster.Kafka != nil && !s.IsClient() {
		store.Machines = slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers))
	}
	return &reassign.Session{Conn: s, Cluster: s.Cluster, Store: store}
}
