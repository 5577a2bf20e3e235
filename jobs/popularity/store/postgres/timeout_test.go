package postgres

import (
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

func TestTimeoutConn_TimesOutOnlyWhenNoDataArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, servers := net.Pipe()
		c := timeoutConn{ours, readTimeout}
		go func() {
			for range 10 {
				time.Sleep(readTimeout - time.Second)
				_, _ = servers.Write([]byte{0})
			}
		}()
		for range 10 {
			if _, err := c.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
		}
		started := time.Now()
		if _, err := c.Read(make([]byte, 1)); err == nil || time.Since(started) != readTimeout {
			t.Errorf("it got %v after %s of silence, want an error after %s", err, time.Since(started), readTimeout)
		}
	})
}

// stallableConn blocks writes while power is write-locked.
type stallableConn struct {
	net.Conn
	power *sync.RWMutex
}

func (w stallableConn) Write(b []byte) (int, error) {
	w.power.RLock()
	defer w.power.RUnlock()
	return w.Conn.Write(b)
}

// throughProxy returns a URL that reaches the database through a proxy. After cut is called, the proxy stops
// forwarding without closing any connections, like a host that has lost power.
func throughProxy(t *testing.T, address string) (proxied string, cut func()) {
	t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	config, err := pgx.ParseConfig(address)
	if err != nil {
		t.Fatal(err)
	}
	network, server := pgconn.NetworkAddress(config.Host, config.Port)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var power sync.RWMutex
	forward := func(to, from net.Conn) {
		defer to.Close()
		_, _ = io.Copy(stallableConn{to, &power}, from)
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			database, err := net.Dial(network, server)
			if err != nil {
				t.Error(err)
				return
			}
			go forward(database, client)
			go forward(client, database)
		}
	}()
	t.Cleanup(func() { _ = listener.Close() })
	query := u.Query()
	query.Set("host", "127.0.0.1")
	query.Set("port", strconv.Itoa(listener.Addr().(*net.TCPAddr).Port))
	query.Set("sslmode", "disable")
	u.RawQuery = query.Encode()
	return u.String(), func() {
		power.Lock()
		t.Cleanup(power.Unlock)
	}
}

func TestStore_UnresponsiveDatabaseReturnsLostError(t *testing.T) {
	_, address := newStore(t, "other")
	proxied, cut := throughProxy(t, address)
	const limit = 2 * time.Second // longer than any response from an idle server
	s, err := open(t.Context(), proxied, "a", false, limit)
	if err != nil {
		t.Fatal(err)
	}
	defer kill(s)
	share(t, s, 0)
	cut()
	ctx, cancel := context.WithTimeout(t.Context(), 10*limit)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	now := time.Now()
	for name, call := range map[string]func() error{
		"Share":     func() error { _, _, err := s.Share(ctx, []int32{0}); return err },
		"Apply":     func() error { c := s.NewCommit(); return errors.Join(c.Position(0, store.Position{}), c.Apply(ctx)) },
		"Owns":      func() error { return s.Owns(ctx, 0) },
		"Positions": func() error { _, err := s.Positions(ctx); return err },
		"Top":       func() error { _, _, err := s.Top(ctx, 1, behavior.Article(), store.Minute, 0, now); return err },
		"Rank":      func() error { _, err := s.Rank(ctx, 1, behavior.Article(), view.Recent().Plan(now)); return err },
	} {
		wg.Go(func() {
			var lost *store.LostError
			if err := call(); !errors.As(err, &lost) || ctx.Err() != nil {
				t.Errorf("%s: got %v, want a LostError after %s", name, err, limit)
			}
		})
	}
}
