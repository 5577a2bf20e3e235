// Package session opens short ZooKeeper sessions through a dialer.
//
// This package is not part of weir's public API.
package session

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// sessionTimeout is the ZooKeeper session timeout. Sessions are never reused.
	sessionTimeout = 10 * time.Second
	// operationTimeout limits [Run], because the library would retry connecting forever.
	operationTimeout = 8 * time.Second
	// closeWait is enough for a nearby server to confirm the end of a session.
	closeWait = 10 * time.Millisecond
	// maxInFlight is well below the 1,000 outstanding requests at which a server throttles its clients.
	maxInFlight = 256
)

// Run runs op in a new session with one of the servers, which are host:port addresses.
func Run(ctx context.Context, dialer remote.Dialer, servers []string, op func(*zk.Conn) error) error {
	ctx, cancel := timeout.LimitTo(ctx, operationTimeout, "the ensemble did not respond within")
	conn, _, err := zk.Connect(servers, sessionTimeout, zk.WithLogger(silentLog{}), zk.WithLogInfo(false), zk.WithHostProvider(&unresolved{}),
		zk.WithDialer(func(network, address string, limit time.Duration) (net.Conn, error) {
			if len(servers) == 1 { // there is no other server to try
				limit = operationTimeout
			}
			limited, cancel := timeout.Limit(ctx, limit)
			defer cancel()
			conn, err := dialer.DialContext(limited, network, address)
			if err == nil { // the library cannot interrupt its handshake with a frozen server
				context.AfterFunc(ctx, func() { conn.Close() })
			}
			return conn, err
		}))
	if err != nil {
		cancel()
		return fmt.Errorf("zookeeper %s: %w", strings.Join(servers, ","), err)
	}
	defer closeSession(conn, cancel)
	done := make(chan error, 1)
	go func() { done <- op(conn) }()
	select {
	case err = <-done:
	case <-ctx.Done():
		conn.Close() // unblock op and wait for it, because it writes to the caller's results
		<-done
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("zookeeper %s: %w", strings.Join(servers, ","), err)
	}
	return nil
}

// closeSession saves the round trip to a distant server. If the process exits first, the session expires, which is
// harmless because it owns no znode.
func closeSession(conn *zk.Conn, disconnect func()) {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		defer disconnect()
		conn.Close()
	}()
	select {
	case <-closed:
	case <-time.After(closeWait):
	}
}

// Pipeline returns the result of read for each name, in order. It overlaps the requests, and stops at the first error.
func Pipeline[T any](names []string, read func(name string) (T, error)) (all []T, _ error) {
	for batch := range slices.Chunk(names, maxInFlight) {
		results, errs := parallel.Try(batch, read)
		if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
			return nil, errs[i]
		}
		all = append(all, results...)
	}
	return all, nil
}

// unresolved is a zk.HostProvider that leaves host names to the dialer, because they may resolve only at the end of a tunnel.
type unresolved struct {
	servers        []string
	next, attempts int
}

func (u *unresolved) Init(servers []string) error { u.servers = servers; return nil }
func (u *unresolved) Len() int                    { return len(u.servers) }
func (u *unresolved) Connected()                  { u.attempts = 0 }

func (u *unresolved) Next() (server string, allFailed bool) {
	allFailed = u.attempts > 0 && u.attempts%len(u.servers) == 0
	u.next, u.attempts = (u.next+1)%len(u.servers), u.attempts+1
	return u.servers[u.next], allFailed
}

// silentLog discards the library's log of connection attempts. The outcome is in the returned error.
type silentLog struct{}

// Printf implements zk.Logger.
func (silentLog) Printf(string, ...any) {}
