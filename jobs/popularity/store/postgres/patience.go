package postgres

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// answerLimit limits how long the database may be silent while an answer is expected: it then counts
// as lost. A machine that loses power closes no connection, and TCP waits for a quarter of an hour.
// Each statement has the limit to itself, as a large commit may take longer on a busy server.
const readTimeout = 2 * time.Minute

// attentive is a connection that is closed when its server is silent for too long.
type timeoutConn struct {
	net.Conn
	limit time.Duration
}

// attentively returns a dialer of attentive connections.
func withReadTimeout(dial pgconn.DialFunc, limit time.Duration) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return timeoutConn{c, limit}, nil
	}
}

// Read waits for an answer: nothing is read from an idle connection.
func (c timeoutConn) Read(b []byte) (int, error) {
	timer := time.AfterFunc(c.limit, func() { _ = c.Close() })
	n, err := c.Conn.Read(b)
	if !timer.Stop() {
		err = fmt.Errorf("no answer for %s", c.limit)
	}
	return n, err
}
