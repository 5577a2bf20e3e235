package opsconn

import (
	"context"
	"maps"
	"slices"

	"weir/provision/inventory"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/client/login"
	"weir/provision/network"
)

// OpenClient connects to any Kafka cluster with an application's credentials, and describes it from the first bootstrap server
// that responds. The session's Cluster declares no machines or topics, and names each broker by its advertised address.
// The caller must call Close.
func OpenClient(ctx context.Context, n *network.Network, bootstrap []string, id login.Identity) (*Session, error) {
	s := &Session{identity: &id, routes: &n.Routes, opts: Options{Network: n, Direct: n.Direct()}}
	k, err := appclient.Discover(ctx, s.Access(), bootstrap, id)
	if err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	s.Cluster = inventory.Cluster{Name: k.ClusterID, Kafka: k}
	return s, nil
}

// IsClient reports whether the session comes from [OpenClient]. The stack's declarations are then unknown, and ACLs may deny any request.
func (s *Session) IsClient() bool { return s.identity != nil }

// Bootstrap returns the addresses of the brokers. Unlike [inventory.Cluster.Bootstrap], it works in every session.
func (s *Session) Bootstrap() []string {
	if s.IsClient() {
		return slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers))
	}
	return s.Cluster.Bootstrap()
}
