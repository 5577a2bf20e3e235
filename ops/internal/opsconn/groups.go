package opsconn

import (
	"context"
	"maps"
	"net"

	"weir/jobs/groups"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
)

// Groups returns the reader of the groups of the cluster that view describes.
func (s *Session) Groups(ctx context.Context, view cluster.View) groups.Cluster {
	return Groups(ctx, s.Access(), view)
}

// Groups is like [Session.Groups], for a caller without a session.
func Groups(ctx context.Context, access adminapi.Access, view cluster.View) groups.Cluster {
	c := groups.Cluster{Brokers: maps.Clone(view.Brokers), Topics: map[string]int32{}, ClientID: access.Client, Timeout: timeout.Scaled(ctx, queryTimeout)}
	for _, p := range view.Partitions {
		c.Topics[p.Topic]++
	}
	c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		ctx, cancel := timeout.Limit(ctx, queryTimeout)
		defer cancel()
		conn, err := access.Dial(ctx, address)
		if err != nil {
			return nil, &QueryError{address, err}
		}
		return conn, nil
	}
	return c
}
