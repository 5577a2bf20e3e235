package idle

import (
	"bytes"
	"encoding/binary"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The positions of the fields in a frame (https://kafka.apache.org/protocol#protocol_messages).
const (
	sizeBytes = 4
	// A request starts with its size, API key, version, correlation ID and the length of its client ID.
	requestKey, requestVersion, requestCorrelation, requestClient, requestHeaderBytes = 4, 6, 8, 12, 14
	// An ApiVersions response starts with its size, correlation ID and error code.
	responseCorrelation, responseError, responseHeaderBytes = 4, 8, 10
)

// maxVersionsBytes limits the ApiVersions response that is kept. A Kafka 4 broker sends less than 1 KiB.
const maxVersionsBytes = 64 << 10

// lease is one use of a link. It counts the frames in both directions, because only a connection on which every
// request has had its response can be used again.
type lease struct {
	*link
	release func()
	// onHandshake, if not nil, receives the request with which the link negotiates. It must not block.
	onHandshake func(request []byte)

	mu                  sync.Mutex
	requests, responses frames
	// calls is the number of reads and writes in progress.
	calls          int
	failed, closed bool
	// negotiating is true until the first write. recording is true while the response to that handshake is being read.
	negotiating, recording bool
	recorded               []byte
	// repeated is the unread part of a repeated ApiVersions response.
	repeated []byte
}

func (c *lease) Write(p []byte) (int, error) {
	if c.repeatVersions(p) {
		return len(p), nil
	}
	if !c.begin() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Write(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.end(err)
	c.requests.count(p[:n])
	return n, err
}

func (c *lease) Read(p []byte) (int, error) {
	if n := c.readRepeated(p); n > 0 {
		return n, nil
	}
	if !c.begin() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.end(err)
	c.responses.count(p[:n])
	c.record(p[:n])
	return n, err
}

// begin counts a call. It returns false after Close, because the link may already belong to another lease.
func (c *lease) begin() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.calls++
	}
	return !c.closed
}

func (c *lease) end(err error) {
	c.calls--
	if err != nil {
		c.failed = true
	}
}

// repeatVersions reports whether request is a handshake that the link has already made, and then queues the response.
func (c *lease) repeatVersions(request []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.negotiating || c.closed {
		return false
	}
	c.negotiating = false
	handshake := handshakeOf(request)
	if handshake == nil {
		return false
	}
	if c.versions == nil || !bytes.Equal(handshake, c.handshake) {
		c.handshake = handshake
		c.versions = nil
		c.recording = true
		if c.onHandshake != nil {
			c.onHandshake(request)
		}
		return false
	}
	c.repeated = slices.Clone(c.versions)
	copy(c.repeated[responseCorrelation:], request[requestCorrelation:requestClient])
	return true
}

// handshakeOf returns the version and the body of a complete ApiVersions request, and nil for anything else.
func handshakeOf(request []byte) []byte {
	if len(request) < requestHeaderBytes || int(binary.BigEndian.Uint32(request)) != len(request)-sizeBytes {
		return nil
	}
	if kmsg.Key(binary.BigEndian.Uint16(request[requestKey:])) != kmsg.ApiVersions {
		return nil
	}
	body := requestHeaderBytes + int(binary.BigEndian.Uint16(request[requestClient:]))
	if body > len(request) {
		return nil
	}
	return slices.Concat(request[requestVersion:requestCorrelation], request[body:])
}

func (c *lease) readRepeated(p []byte) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := copy(p, c.repeated)
	c.repeated = c.repeated[n:]
	return n
}

// record keeps the response to the handshake, unless it is an error.
func (c *lease) record(received []byte) {
	if !c.recording {
		return
	}
	c.recorded = append(c.recorded, received...)
	if c.responses.complete == 0 {
		c.recording = len(c.recorded) < maxVersionsBytes
		return
	}
	c.recording = false
	single := c.responses.complete == 1 && !c.responses.partial()
	if single && len(c.recorded) >= responseHeaderBytes && binary.BigEndian.Uint16(c.recorded[responseError:]) == 0 {
		c.versions = c.recorded
	}
}

// Close returns the connection to the pool, or closes it if a request is unfinished.
func (c *lease) Close() error {
	c.mu.Lock()
	wasClosed := c.closed
	c.closed = true
	balanced := c.requests.complete == c.responses.complete && !c.requests.partial() && !c.responses.partial()
	reusable := balanced && c.calls == 0 && !c.failed
	c.mu.Unlock()
	switch {
	case wasClosed:
		return net.ErrClosed
	case !reusable:
		return c.Conn.Close()
	}
	c.release()
	return nil
}

func (c *lease) SetDeadline(t time.Time) error      { return c.setDeadline(c.Conn.SetDeadline, t) }
func (c *lease) SetReadDeadline(t time.Time) error  { return c.setDeadline(c.Conn.SetReadDeadline, t) }
func (c *lease) SetWriteDeadline(t time.Time) error { return c.setDeadline(c.Conn.SetWriteDeadline, t) }

func (c *lease) setDeadline(set func(time.Time) error, t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	return set(t)
}

// frames counts the size-prefixed frames of a stream.
type frames struct {
	complete int
	// prefix holds the bytes of the current frame's size, and remaining is the unseen part of its body.
	prefix    []byte
	remaining int64
}

func (f *frames) partial() bool { return len(f.prefix) > 0 }

func (f *frames) count(p []byte) {
	for len(p) > 0 {
		if len(f.prefix) < sizeBytes {
			f.prefix = append(f.prefix, p[0])
			p = p[1:]
			if len(f.prefix) < sizeBytes {
				continue
			}
			f.remaining = int64(binary.BigEndian.Uint32(f.prefix))
		}
		n := min(f.remaining, int64(len(p)))
		f.remaining -= n
		p = p[n:]
		if f.remaining == 0 {
			f.complete++
			f.prefix = f.prefix[:0]
		}
	}
}
