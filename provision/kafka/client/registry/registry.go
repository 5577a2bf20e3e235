// Package registry uses ZooKeeper and Kafka's command-line tools to perform admin operations on brokers older than
// Kafka 0.10.1, which have no API for them.
//
// This package is not part of weir's public API.
package registry

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/go-zookeeper/zk"

	"weir/provision/remote"
	"weir/provision/zookeeper/session"
)

// Registry implements [cluster.Registry]. It reads the controller, brokers and topic settings from ZooKeeper,
// and changes topics by running kafka-topics.sh on one of the machines.
type Registry struct {
	// ZooKeeper lists the ensemble's client addresses as host:port. Chroot is the optional znode path under
	// which the cluster stores its data.
	ZooKeeper []string
	Chroot    string
	// Dialer connects to the ensemble.
	Dialer remote.Dialer
	// Tool runs a program from the release's bin directory on one of the machines and returns its output.
	Tool func(ctx context.Context, program string, args ...string) (string, error)
}

// ChangesTopics reports whether the registry has both an ensemble and a machine with Kafka's tools.
func (r Registry) ChangesTopics() bool { return len(r.ZooKeeper) > 0 && r.Tool != nil }

// WithSession runs op in a new ZooKeeper session.
func (r Registry) WithSession(ctx context.Context, op func(*zk.Conn) error) error {
	return session.Run(ctx, r.Dialer, r.ZooKeeper, op)
}

// Path returns a znode path under the cluster's chroot.
func (r Registry) Path(path ...string) string { return r.Chroot + "/" + strings.Join(path, "/") }

// Read decodes the JSON content of a znode.
func (r Registry) Read(conn *zk.Conn, into any, path ...string) error {
	text, _, err := conn.Get(r.Path(path...))
	if err != nil {
		return fmt.Errorf("%s: %w", r.Path(path...), err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: invalid content %.120q: %w", r.Path(path...), text, err)
	}
	return nil
}
