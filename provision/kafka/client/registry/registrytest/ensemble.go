// Package registrytest provides an in-memory ZooKeeper server for tests.
//
// This package is not part of weir's public API.
package registrytest

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"path"
	"slices"
	"sync"
)

// Ensemble is a single-server fake ZooKeeper that supports the requests this module sends. It communicates over
// net.Pipe, so that it works with the fake clock of testing/synctest. The zero value has no znodes.
type Ensemble struct {
	mu    sync.Mutex
	nodes map[string]node
	zxid  int64
	// Created, if set, is called with the path of each znode that a client creates.
	Created func(path string)
	// Changed, if set, is called with the path of each znode that a client creates, sets or deletes.
	Changed func(path string)
}

type node struct {
	czxid int64
	data  string
}

// ZooKeeper request and error codes (ZooDefs.OpCode, KeeperException.Code).
const (
	opCreate, opDelete, opExists, opGet, opSet, opSync, opPing, opChildren, opClose = 1, 2, 3, 4, 5, 9, 11, 12, -11
	opMulti                                                                         = 14
	noNode, nodeExists                                                              = -101, -110
)

// DialContext implements remote.Dialer.
func (e *Ensemble) DialContext(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer ours.Close()
		e.Serve(ours, ours)
	}()
	return theirs, nil
}

// Put creates or replaces a znode.
func (e *Ensemble) Put(path, data string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.zxid++
	if e.nodes == nil {
		e.nodes = map[string]node{}
	}
	e.nodes[path] = node{e.zxid, data}
}

// Remove deletes a znode.
func (e *Ensemble) Remove(path string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.nodes, path)
}

// Get returns the data of a znode.
func (e *Ensemble) Get(path string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.nodes[path].data
}

// Has reports whether a znode exists.
func (e *Ensemble) Has(path string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, ok := e.nodes[path]
	return ok
}

// Serve serves one session, until the client closes it or the connection fails.
func (e *Ensemble) Serve(requests io.Reader, responses io.Writer) {
	hello := message{}
	if _, err := hello.read(requests); err != nil {
		return
	}
	welcome := message{} // protocol version, timeout, session ID and password
	welcome.int(0).int(10_000).long(1).text("0123456789abcdef")
	for err := welcome.write(responses); err == nil; {
		var in message
		if _, err = in.read(requests); err != nil {
			return
		}
		xid, op := in.takeInt(), in.takeInt()
		request := in
		code, body := e.handle(op, &in)
		if code == 0 && e.Changed != nil && (op == opCreate || op == opSet || op == opDelete) {
			e.Changed(request.takeText())
		}
		out := message{}
		out.int(xid).long(1).int(code)
		if code == 0 {
			out = append(out, body...)
		}
		if err = out.write(responses); op == opClose {
			return
		}
	}
}

func (e *Ensemble) handle(op int32, in *message) (code int32, out message) {
	if op == opPing || op == opClose {
		return 0, nil
	}
	if op == opMulti {
		return 0, e.createAll(in)
	}
	at := in.takeText()
	if op == opSync {
		return 0, *out.text(at)
	}
	if op == opCreate {
		if e.Has(at) {
			return nodeExists, nil
		}
		e.Put(at, in.takeText())
		if e.Created != nil {
			e.Created(at)
		}
		return 0, *out.text(at)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	n, exists := e.nodes[at]
	switch {
	case !exists:
		return noNode, nil
	case op == opDelete:
		delete(e.nodes, at)
		return 0, nil
	case op == opSet:
		e.nodes[at] = node{n.czxid, in.takeText()}
	case op == opGet:
		out.text(n.data)
	case op == opChildren:
		out.texts(e.children(at))
	}
	return 0, *out.stat(n)
}

// createAll serves a transaction that only creates new znodes, each with one ACL entry.
func (e *Ensemble) createAll(in *message) (out message) {
	for {
		op := in.takeInt()
		done := (*in)[0]
		*in = (*in)[1:]
		in.takeInt() // the error code
		out = append(*out.int(op), done)
		out.int(0)
		if done == 1 {
			return out
		}
		at := in.takeText()
		e.Put(at, in.takeText())
		in.takeInt() // the number of entries
		in.takeInt() // the permissions
		in.takeText()
		in.takeText()
		in.takeInt() // the flags
		out.text(at)
	}
}

func (e *Ensemble) children(at string) (names []string) {
	for p := range e.nodes {
		if path.Dir(p) == at && p != at {
			names = append(names, path.Base(p))
		}
	}
	slices.Sort(names)
	return names
}

// message is the big-endian body of a ZooKeeper protocol message. On the wire it is prefixed with its length.
type message []byte

func (m *message) int(n int32) *message {
	*m = binary.BigEndian.AppendUint32(*m, uint32(n))
	return m
}

func (m *message) long(n int64) *message {
	*m = binary.BigEndian.AppendUint64(*m, uint64(n))
	return m
}

func (m *message) text(s string) *message {
	m.int(int32(len(s)))
	*m = append(*m, s...)
	return m
}

func (m *message) texts(all []string) {
	m.int(int32(len(all)))
	for _, s := range all {
		m.text(s)
	}
}

// stat appends an org.apache.zookeeper.data.Stat with only czxid set.
func (m *message) stat(n node) *message {
	m.long(n.czxid).long(0).long(0).long(0).int(0).int(0).int(0).long(0).int(0).int(0)
	return m.long(0)
}

func (m *message) takeInt() int32 {
	n := int32(binary.BigEndian.Uint32(*m))
	*m = (*m)[4:]
	return n
}

func (m *message) takeText() string {
	n := max(0, m.takeInt()) // a length of -1 means null
	s := string((*m)[:n])
	*m = (*m)[n:]
	return s
}

func (m *message) read(r io.Reader) (int, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return 0, err
	}
	*m = make(message, binary.BigEndian.Uint32(length[:]))
	return io.ReadFull(r, *m)
}

func (m message) write(w io.Writer) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(m))), m...))
	return err
}
