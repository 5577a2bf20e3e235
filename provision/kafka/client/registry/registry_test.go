package registry

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
)

// unresponsiveEnsemble accepts connections but never responds.
type unresponsiveEnsemble struct{}

func (unresponsiveEnsemble) DialContext(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, ours) }()
	return theirs, nil
}

// withUnresponsiveEnsemble runs test against an ensemble that never responds.
func withUnresponsiveEnsemble(t *testing.T, test func(t *testing.T, r Registry)) {
	synctest.Test(t, func(t *testing.T) {
		test(t, Registry{ZooKeeper: []string{"192.0.2.1:2181"}, Dialer: unresponsiveEnsemble{}})
		time.Sleep(time.Hour) // let the library close its connection
	})
}

// An operation that kept running would write to its caller's results, and could overwrite the error.
func TestWithSession_WaitsForOperationAfterTimeout(t *testing.T) {
	withUnresponsiveEnsemble(t, func(t *testing.T, r Registry) {
		ended := false
		err := r.WithSession(t.Context(), func(conn *zk.Conn) error {
			_, _, err := conn.Get("/controller")
			time.Sleep(time.Minute)
			ended = true
			return err
		})
		if err == nil || !ended {
			t.Errorf("got %v, and the question has ended: %t; want an error, and the end", err, ended)
		}
	})
}

// With -race, this detects writes to a view that has already been returned.
func TestView_FailsOnUnresponsiveEnsemble(t *testing.T) {
	withUnresponsiveEnsemble(t, func(t *testing.T, r Registry) {
		if v, err := r.View(t.Context()); err == nil {
			t.Errorf("got %+v, want an error", v)
		}
	})
}
