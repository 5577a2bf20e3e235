package postgres

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// readTimeout is how long to wait for data from the database before the connection is considered lost. A host
// that loses power does not close its connections, and TCP takes about 15 minutes to time out. The timeout
// applies per statement, because a whole commit can take longer on a busy server.
const readTimeout = 2 * time.Minute

// timeoutConn is a connection that closes itself when a read blocks for too long.
type timeoutConn struct {
	net.Conn
	limit time.Duration
}

// withReadTimeout wraps dial so that it returns timeoutConns.
func withReadTimeout(dial pgconn.DialFunc, limit time.Duration) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return timeoutConn{c, limit}, nil
	}
}

// Read reads with a timeout. Idle connections are unaffected, because they are not read from.
func (c timeoutConn) Read(b []byte) (int, error) {
	timer := time.AfterFunc(c.limit, func() { _ = c.Close() })
	n, err := c.Conn.Read(b)
	if !timer.Stop() {
		err = fmt.Errorf("the database did not respond within %s", c.limit)
	}
	return n, err
}
