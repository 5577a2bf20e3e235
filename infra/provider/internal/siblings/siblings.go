// Package siblings lets the provider processes of one Pulumi engine query each other. The engine starts a process for each
// provider resource, and the children of a Cluster resource can have another default provider than the rest of the program.
//
// Each process listens on a Unix socket in a private temporary directory, whose name has the engine's process id.
package siblings

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	dirFormat = "weir-engine-%d-"
	// maxTempDir leaves room in a socket's path, which macOS limits to 104 bytes.
	maxTempDir = 64
	// queryTimeout only ends the wait for a frozen process. A handler has its own, shorter timeouts.
	queryTimeout = 10 * time.Minute
)

// Member is one process's membership in the group of an engine. Q is the type of a query, and R of a response.
type Member[Q, R any] struct {
	engine   int
	group    string
	dir      string
	listener net.Listener
}

// Join serves queries from the other processes of an engine until Close is called. group is a short name for the
// type of the queries.
func Join[Q, R any](engine int, group string, handle func(Q) R) (*Member[Q, R], error) {
	temp := os.TempDir()
	if len(temp) > maxTempDir {
		temp = "/tmp"
	}
	for dir, pid := range members(temp) {
		if errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) { // an engine kills its providers, which then cannot clean up
			_ = os.RemoveAll(dir)
		}
	}
	dir, err := os.MkdirTemp(temp, fmt.Sprintf(dirFormat, engine))
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("unix", filepath.Join(dir, group))
	if err != nil {
		return nil, errors.Join(err, os.Remove(dir))
	}
	go serve(listener, handle)
	return &Member[Q, R]{engine, group, dir, listener}, nil
}

// members maps the directories of the current user's providers to the process ids of their engines.
func members(temp string) map[string]int {
	all := map[string]int{}
	entries, _ := os.ReadDir(temp) // Join reports an unusable directory
	for _, entry := range entries {
		var pid int
		if _, err := fmt.Sscanf(entry.Name(), dirFormat, &pid); err != nil || !entry.IsDir() {
			continue
		}
		if info, err := entry.Info(); err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Getuid() {
			all[filepath.Join(temp, entry.Name())] = pid
		}
	}
	return all
}

func serve[Q, R any](listener net.Listener, handle func(Q) R) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			var query Q
			if json.NewDecoder(conn).Decode(&query) == nil {
				_ = json.NewEncoder(conn).Encode(handle(query)) // the caller reports a missing response
			}
		}()
	}
}

// Query returns the response of every other member that is still running. m can be nil.
func (m *Member[Q, R]) Query(ctx context.Context, query Q) (all []R, err error) {
	if m == nil {
		return nil, nil
	}
	for dir, pid := range members(filepath.Dir(m.dir)) {
		if pid != m.engine || dir == filepath.Clean(m.dir) {
			continue
		}
		var response R
		switch err := exchange(ctx, filepath.Join(dir, m.group), query, &response); {
		case err == nil:
			all = append(all, response)
		case !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, os.ErrNotExist):
			return nil, fmt.Errorf("query another provider process: %w", err)
		}
	}
	return all, nil
}

func exchange(ctx context.Context, socket string, query, response any) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if err := json.NewEncoder(conn).Encode(query); err != nil {
		return err
	}
	return json.NewDecoder(conn).Decode(response)
}

// Close leaves the group.
func (m *Member[Q, R]) Close() error { return errors.Join(m.listener.Close(), os.RemoveAll(m.dir)) }
