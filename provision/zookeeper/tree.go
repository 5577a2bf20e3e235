package zookeeper

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/zookeeper/session"
)

// maxZnodes limits the znodes that are read from one member. It suffices for about 20,000 partitions. In a larger tree, the deepest
// levels are only counted.
const maxZnodes = 50_000

// revision identifies the content of a znode by the transactions that created and last set it. It is zero for a missing znode.
type revision struct{ created, modified int64 }

// znode is a znode in one member's memory. childrenChanged is its pzxid.
type znode struct {
	revision
	childrenChanged int64
	children        []string
}

// tree holds znodes by path.
type tree map[string]znode

// server is a member's client port.
type server struct {
	address string
	dialer  remote.Dialer
}

func (e Ensemble) server(m Member) server {
	return server{address.WithPort(m.Address, e.ClientPort), e.Dialer(m.Machine)}
}

// read returns the znodes at paths, or the whole tree if paths is nil. It includes every transaction that was committed before the call.
func (s server) read(ctx context.Context, paths []string) (tree, error) {
	t := tree{}
	return t, session.Run(ctx, s.dialer, []string{s.address}, func(conn *zk.Conn) error {
		_, err := conn.Sync("/")
		if err == nil && paths != nil {
			_, err = t.add(conn, paths)
			return err
		}
		for level := []string{"/"}; err == nil && len(level) > 0 && len(t)+len(level) <= maxZnodes; {
			level, err = t.addLevel(conn, level)
		}
		return err
	})
}

// addLevel is like add, but also reads the descendants that Kafka's layout predicts. That halves the round trips,
// because the tree has seven levels. It returns the children that have not been read yet.
func (t tree) addLevel(conn *zk.Conn, paths []string) (unread []string, _ error) {
	var guesses []string
	for _, p := range paths {
		guesses = append(guesses, likelyDescendants(p)...)
	}
	if len(t)+len(paths)+len(guesses) > maxZnodes {
		guesses = nil
	}
	children, err := t.add(conn, slices.Concat(paths, guesses))
	for _, p := range guesses {
		if t[p].revision == (revision{}) {
			delete(t, p)
		}
	}
	for _, child := range children {
		if _, read := t[child]; !read {
			unread = append(unread, child)
		}
	}
	return unread, err
}

// likelyDescendants returns the znodes below p that have fixed names. A wrong guess only costs a request.
func likelyDescendants(p string) []string {
	parent := path.Dir(p)
	switch {
	case p == "/":
		return []string{"/brokers", "/brokers/topics", "/config", "/config/topics"}
	case strings.HasSuffix(parent, "/brokers/topics"):
		return []string{p + "/partitions"}
	case path.Base(parent) == "partitions":
		return []string{p + "/state"}
	}
	return nil
}

// add reads znodes, and returns their children. It omits /zookeeper, which each member writes itself.
func (t tree) add(conn *zk.Conn, paths []string) (children []string, _ error) {
	nodes, err := session.Pipeline(paths, func(at string) (znode, error) {
		names, stat, err := conn.Children(at)
		if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) {
			return znode{}, nil
		} else if err != nil {
			return znode{}, err
		}
		return znode{revision{stat.Czxid, stat.Mzxid}, stat.Pzxid, names}, nil
	})
	for i, n := range nodes {
		t[paths[i]] = n
		for _, name := range n.children {
			if child := path.Join(paths[i], name); child != "/zookeeper" && len(child) > len(paths[i]) {
				children = append(children, child)
			}
		}
	}
	return children, err
}
