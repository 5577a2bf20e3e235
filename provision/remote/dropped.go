package remote

import (
	"errors"
	"net"
	"sync"
)

// ErrDropped means that sshd is running, but closed the connection before the handshake. It is wrapped in an
// *UnreachableError.
var ErrDropped = errors.New("sshd is not accepting connections from this address at the moment")

// dropNotice is the line that OpenSSH 9.8 and later send instead of their version if a client has a penalty
// (PerSourcePenalties), or if too many clients are connecting (MaxStartups); see drop_connection in sshd.c.
const dropNotice = "Not allowed at this time"

// noticeConn records the start of the server's data, because x/crypto discards any line before the version.
type noticeConn struct {
	net.Conn

	mu    sync.Mutex
	start []byte
}

func (c *noticeConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.start = append(c.start, p[:min(n, len(dropNotice)-len(c.start))]...)
	return n, err
}

// dropped reports whether the server has sent dropNotice.
func (c *noticeConn) dropped() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return string(c.start) == dropNotice
}
