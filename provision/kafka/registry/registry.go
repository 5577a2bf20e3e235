// Package registry does by ZooKeeper and by Kafka's own tools what brokers take no request for before
// Kafka 0.10.1.
package registry

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/remote"
	"weir/provision/timeout"
)

// Registry reads and changes a cluster through ZooKeeper, which knows the controller and
// the settings of topics; a machine's kafka-topics.sh makes topics. It is a
// [cluster.Registry].
type Registry struct {
	// ZooKeeper are the ensemble's client addresses, host:port; Chroot is the
	// path below which the cluster keeps everything, empty for none.
	ZooKeeper []string
	Chroot    string
	// Dialer leads to the ensemble.
	Dialer remote.Dialer
	// Tool runs a program of the release's bin directory on one of the machines,
	// and returns what it said.
	Tool func(ctx context.Context, program string, args ...string) (string, error)
}

const (
	// registrySession is the session timeout: no session is used for a second question.
	registrySession = 10 * time.Second
	// registryLimit bounds one question: members that serve answer within
	// milliseconds, and the library would try to connect for ever.
	registryTimeout = 8 * time.Second
)

// ChangesTopics reports whether the ensemble, and a machine that has Kafka's tools, are known.
func (r Registry) ChangesTopics() bool { return len(r.ZooKeeper) > 0 && r.Tool != nil }

// Ask runs one question with a session of its own.
func (r Registry) WithSession(ctx context.Context, op func(*zk.Conn) error) error {
	ctx, cancel := timeout.LimitTo(ctx, registryTimeout, "no member of the ensemble answered within")
	defer cancel()
	conn, _, err := zk.Connect(r.ZooKeeper, registrySession, zk.WithLogger(silentLog{}), zk.WithLogInfo(false),
		zk.WithDialer(func(network, address string, limit time.Duration) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			return r.Dialer.DialContext(ctx, network, address)
		}))
	if err != nil {
		return fmt.Errorf("zookeeper %s: %w", strings.Join(r.ZooKeeper, ","), err)
	}
	defer conn.Close()
	done := make(chan error, 1)
	go func() { done <- op(conn) }()
	select {
	case err = <-done:
	case <-ctx.Done():
		conn.Close() // which ends the question: it writes to what its caller returns
		<-done
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("zookeeper %s: %w", strings.Join(r.ZooKeeper, ","), err)
	}
	return nil
}

// silentLog leaves out what the library says of its own attempts: what came of
// them is in the error.
type silentLog struct{}

// Printf implements zk.Logger.
func (silentLog) Printf(string, ...any) {}

// Path returns a path of the cluster in ZooKeeper.
func (r Registry) Path(path ...string) string { return r.Chroot + "/" + strings.Join(path, "/") }

// Read decodes the JSON that a node holds.
func (r Registry) Read(conn *zk.Conn, into any, path ...string) error {
	text, _, err := conn.Get(r.Path(path...))
	if err != nil {
		return fmt.Errorf("%s: %w", r.Path(path...), err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s holds %.120q: %w", r.Path(path...), text, err)
	}
	return nil
}
