package opsconn

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// fakeMachine is a Connection that combines a remotetest.Runner with a custom dial function.
type fakeMachine struct {
	*remotetest.Runner
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

func (m fakeMachine) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return m.dial(ctx, network, address)
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

func (f dialFunc) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return f(ctx, network, address)
}

func twoMachines() inventory.Cluster {
	return inventory.Cluster{
		Name: "test",
		Machines: []inventory.Machine{
			{Name: "node1", Address: "192.0.2.1", Host: remote.Host{Name: "node1", Address: "192.0.2.1"}},
			{Name: "node2", Address: "192.0.2.2", Host: remote.Host{Name: "node2", Address: "192.0.2.2"}},
		},
		Kafka: &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{"node1": 1, "node2": 2}, Port: 9092},
	}
}

func open(t *testing.T, c inventory.Cluster, o Options) *Session {
	t.Helper()
	o.Network = networktest.New(t)
	s, err := Open(t.Context(), c, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestOpen_RejectsInconsistentInventory(t *testing.T) {
	tests := []struct {
		name   string
		change func(c *inventory.Cluster)
		want   string
	}{
		{"no machine", func(c *inventory.Cluster) { c.Machines = nil }, "has no machines"},
		{"duplicate machine name", func(c *inventory.Cluster) { c.Machines[1].Name = "node1" }, `unique`},
		{"a broker on an unknown machine", func(c *inventory.Cluster) { c.Kafka.Brokers["node9"] = 9 }, `"node9"`},
		{"Kafka without a broker", func(c *inventory.Cluster) { c.Kafka.Brokers = nil }, "declares Kafka but no brokers"},
		{"a ZooKeeper server on an unknown machine", func(c *inventory.Cluster) {
			c.ZooKeeper = &inventory.ZooKeeper{Members: map[string]int{"node9": 1}}
		}, `"node9"`},
		{"a job on an unknown machine", func(c *inventory.Cluster) {
			c.Jobs = []inventory.Job{{Name: "producer", Machine: "node9"}}
		}, `"node9"`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := twoMachines()
			tt.change(&c)
			if _, err := Open(t.Context(), c, Options{}); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got error %v, want one with %q", err, tt.want)
			}
		})
	}
}

func TestMachine_CachesConnectFailure(t *testing.T) {
	var tries atomic.Int32
	s := open(t, twoMachines(), Options{Connect: func(context.Context, remote.Host) (Connection, error) {
		tries.Add(1)
		return nil, &remote.ConnectError{Machine: "node1", Err: errors.New("no route")}
	}})
	for range 5 {
		_, err := s.Machine(t.Context(), "node1")
		var failed *remote.ConnectError
		if !errors.As(err, &failed) {
			t.Fatalf("got %v, want a ConnectError", err)
		}
	}
	if got := tries.Load(); got != 1 {
		t.Errorf("tried %d times, want once", got)
	}
}

func TestMachine_WaitsForRejectionOfPassword(t *testing.T) {
	const twoRejections = 12 * time.Second
	rejected := errors.New("rejected")
	connect := func(ctx context.Context, _ remote.Host) (Connection, error) {
		select {
		case <-time.After(twoRejections):
			return nil, rejected
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	for name, test := range map[string]struct {
		password string
		jump     *remote.Host
		want     error
	}{
		"password":             {password: "wrong", want: rejected},
		"jump host's password": {jump: &remote.Host{Password: "wrong"}, want: rejected},
		"no password":          {jump: &remote.Host{}, want: context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := twoMachines()
				cluster.Machines[0].Host.Password = test.password
				cluster.Machines[0].Host.Jump = test.jump
				_, err := open(t, cluster, Options{Connect: connect}).Machine(t.Context(), "node1")
				if !errors.Is(err, test.want) {
					t.Errorf("got %v, want %v", err, test.want)
				}
			})
		})
	}
}

func TestRun_HonorsDeadlineWhileConnecting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, twoMachines(), Options{Connect: func(ctx context.Context, _ remote.Host) (Connection, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}})
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		started := time.Now()
		_, err := s.Run(ctx, "node1", remote.Script{Text: "true"})
		if err == nil || time.Since(started) != 20*time.Millisecond {
			t.Errorf("got %v after %s, want an error at the deadline", err, time.Since(started))
		}
		if !strings.Contains(err.Error(), "node1") {
			t.Errorf("error %q does not name the machine", err)
		}
	})
}

func TestMachine_RejectsUnknownName(t *testing.T) {
	s := open(t, twoMachines(), Options{})
	if _, err := s.Machine(t.Context(), "node9"); err == nil || !strings.Contains(err.Error(), "node9") {
		t.Errorf("got %v, want an error that names node9", err)
	}
}

// pipeTo returns a dial function that logs each connection, attributed to who.
func pipeTo(who string, log chan<- string) dialFunc {
	return func(_ context.Context, _, address string) (net.Conn, error) {
		log <- who + " dials " + address
		ours, theirs := net.Pipe()
		go func() { theirs.Close() }()
		return ours, nil
	}
}

func TestDialContext_PicksWorkingRoute(t *testing.T) {
	refuse := dialFunc(func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("connection refused")
	})
	tests := []struct {
		name    string
		direct  func(log chan<- string) remote.Dialer
		address string
		onlySSH bool
		want    string
	}{
		{"directly if possible", func(log chan<- string) remote.Dialer { return pipeTo("here", log) },
			"192.0.2.2:9092", false, "here dials 192.0.2.2:9092"},
		{"through the machine that has the address", func(chan<- string) remote.Dialer { return refuse },
			"192.0.2.2:9092", false, "node2 dials 192.0.2.2:9092"},
		{"through any machine for an unknown address", func(chan<- string) remote.Dialer { return refuse },
			"broker.internal:9092", false, " dials broker.internal:9092"},
		{"only through SSH if requested", func(log chan<- string) remote.Dialer { return pipeTo("here", log) },
			"192.0.2.1:9092", true, "node1 dials 192.0.2.1:9092"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // the direct attempt must not lose its head start on a busy host
				log := make(chan string, 10)
				s := open(t, twoMachines(), Options{
					Direct: tt.direct(log), OnlySSH: tt.onlySSH,
					Connect: func(_ context.Context, h remote.Host) (Connection, error) {
						return fakeMachine{remotetest.New(h.Name), pipeTo(h.Name, log)}, nil
					},
				})
				conn, err := s.DialContext(t.Context(), "tcp", tt.address)
				if err != nil {
					t.Fatal(err)
				}
				conn.Close()
				// Machines are tried concurrently, so more log entries may follow.
				if got := <-log; !strings.HasSuffix(got, tt.want) {
					t.Errorf("got %q, want %q", got, tt.want)
				}
			})
		})
	}
}

func TestDialContext_ErrorListsBothRoutes(t *testing.T) {
	s := open(t, twoMachines(), Options{
		Direct: dialFunc(func(context.Context, string, string) (net.Conn, error) {
			return nil, errors.New("packets vanish")
		}),
		Connect: func(context.Context, remote.Host) (Connection, error) {
			return nil, &remote.ConnectError{Machine: "node2", Address: "192.0.2.2:22", Err: errors.New("no route")}
		},
	})
	_, err := s.DialContext(t.Context(), "tcp", "192.0.2.2:9092")
	for _, want := range []string{"packets vanish", "no route", "192.0.2.2:9092"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v does not say %q", err, want)
		}
	}
}

func TestSession_DoesNotDialMissingContainer(t *testing.T) {
	c := twoMachines()
	c.Machines[0].Address = "127.0.0.5"
	c.Machines[0].Host = remote.Host{Name: "node1", Address: "127.0.0.5", Container: true, Password: "p", InsecureIgnoreHostKey: true}
	calls := 0
	s := open(t, c, Options{Container: func(_ context.Context, cluster, machine string) (string, error) {
		if calls++; cluster != "test" || machine != "node1" {
			t.Errorf("asked of %s in %s", machine, cluster)
		}
		return "missing", nil
	}})
	_, login := s.Machine(t.Context(), "node1")
	_, broker := s.DialContext(t.Context(), "tcp", "127.0.0.5:9092")
	for _, err := range []error{login, broker} {
		if err == nil || !strings.Contains(err.Error(), "container is missing") {
			t.Errorf("got %v, want the container named", err)
		}
	}
	if calls != 1 {
		t.Errorf("asked %d times", calls)
	}
}
