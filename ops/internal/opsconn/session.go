package opsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/singleflight"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/network"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// sshConnectTimeout bounds the TCP connection to a machine. It is short because an operator is waiting, but
	// allows for a lost SYN, which is retransmitted after 1 s.
	sshConnectTimeout = 3 * time.Second
	// sshHandshakeTimeout bounds key exchange and authentication, which take a second or two on a fully loaded
	// machine.
	sshHandshakeTimeout = 5 * time.Second
	// sshTimeout bounds the connection and handshake together, including a jump host.
	sshTimeout = 10 * time.Second
	// sshPasswordTimeout replaces sshTimeout for a login with a password, which sshd can take 6 s to reject for
	// each of two authentication methods.
	sshPasswordTimeout = 25 * time.Second
	// failureTTL is how long a failed connection attempt is cached, so that a command with many queries waits
	// for a dead machine only once.
	failureTTL = 10 * time.Second
)

var errOnlySSH = errors.New("direct connections are disabled")

// Connection is a connection to one machine. It runs scripts on the machine and dials from it.
type Connection = remote.Connection

// Options configure how a Session connects. Only Network is required.
type Options struct {
	// Network holds the connections of the command, which outlive the session.
	Network *network.Network
	// Connect opens the SSH connection to a machine. If nil, the network does.
	Connect func(ctx context.Context, h remote.Host) (Connection, error)
	// Direct dials from this host. If nil, the network's dialer is used.
	Direct remote.Dialer
	// OnlySSH tunnels every connection through SSH without first trying a direct connection.
	OnlySSH bool
	// Via names a machine through which all connections are tunneled, with no fallback. If empty, the route is
	// chosen automatically.
	Via string
	// Container queries the container engine for the state of a machine that weir creates: "running",
	// "missing", "stopped" or "paused". If it is nil or returns an error, the state is unknown.
	Container func(ctx context.Context, cluster, machine string) (string, error)
	// Logins returns the credentials of a secured cluster's users by name, without the cluster's CA
	// certificate. If it is nil, no credentials are known.
	Logins func(ctx context.Context) (map[string]adminapi.Login, error)
}

// Session holds a cluster's description and the connections to it. It is safe for concurrent use.
type Session struct {
	// Cluster describes the session's cluster. It must not be modified.
	Cluster inventory.Cluster

	ctx             context.Context // canceled by Close; bounds work that outlives a call
	cancel          context.CancelFunc
	opts            Options
	routes          *remote.Routes
	containerStates containerStates
	tls             *tls.Config // verifies broker certificates; nil if brokers have none
	// login authenticates to brokers that require it. Its Dialer field is unset.
	login login.Dialer
	// identity is set by OpenClient, and replaces tls and login.
	identity *login.Identity

	mu       sync.Mutex
	attempts map[string]*attempt
	clients  clients
	// unverified is set while each connection to a broker must first compare the cluster ID.
	unverified atomic.Pointer[idCheck]
	ensemble   singleflight.Group // deduplicates ZooKeeper queries for old brokers
}

// attempt is one attempt to connect to a machine. Its result is valid once done is closed.
type attempt struct {
	done  chan struct{}
	ended time.Time
	conn  Connection
	err   error
}

// Open creates a session without connecting to anything. It returns an error if the inventory is inconsistent.
// The caller must call Close to release the session's connections.
func Open(ctx context.Context, c inventory.Cluster, opts Options) (*Session, error) {
	if err := check(c); err != nil {
		return nil, fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	if opts.Via != "" {
		if _, err := c.Machine(opts.Via); err != nil {
			return nil, err
		}
	}
	s := &Session{Cluster: c, opts: opts, attempts: map[string]*attempt{}}
	s.login = s.operatorLogin()
	s.tls = s.tlsConfig()
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	s.connect()
	return s, nil
}

// connect completes the options that determine how the session reaches the machines.
func (s *Session) connect() {
	o := &s.opts
	containerState := s.containerStates.lookupFunc(s.Cluster, o.Container)
	s.routes = &o.Network.Routes
	switch {
	case o.OnlySSH, o.Via != "":
		o.Direct = noDirect{}
		s.routes = new(remote.Routes) // the other users of the network have a choice
	case o.Direct == nil:
		o.Direct = o.Network.DirectTo(hosts(s.Cluster), containerState)
	}
	if o.Connect == nil {
		dialer := remote.WithContainerCheck(&net.Dialer{}, containerState)
		machines := o.Network.Machines(Interactive(), remote.WithDialer(dialer))
		o.Connect = func(ctx context.Context, h remote.Host) (Connection, error) {
			if err := machines.Connect(ctx, h); err != nil {
				return nil, err
			}
			return machines.On(h), nil
		}
	}
}

func hosts(c inventory.Cluster) []remote.Host {
	var all []remote.Host
	for _, m := range c.Machines {
		all = append(all, m.Host)
	}
	return all
}

// Close closes the clients. The network belongs to the command.
func (s *Session) Close() error {
	s.cancel()
	return s.closeKafka()
}

// Machine returns the connection to a machine, opening it on first use. If the machine is unreachable, the
// error is a *remote.ConnectError, and further calls return it immediately for ten seconds.
func (s *Session) Machine(ctx context.Context, name string) (Connection, error) {
	m, err := s.Cluster.Machine(name)
	if err != nil {
		return nil, err
	}
	a := s.attempt(m, timeout.Factor(ctx))
	select {
	case <-a.done:
		return a.conn, a.err
	case <-ctx.Done():
		return nil, &remote.ConnectError{Machine: name, Address: m.Host.Address, Err: context.Cause(ctx)}
	}
}

// attempt returns the pending or recently failed attempt for m, or starts a new one with its timeout multiplied
// by factor.
func (s *Session) attempt(m inventory.Machine, factor float64) *attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.attempts[m.Name]; a != nil && a.usable(time.Now()) {
		return a
	}
	a := &attempt{done: make(chan struct{})}
	s.attempts[m.Name] = a
	go func() {
		defer close(a.done)
		ctx, cancel := timeout.Limit(timeout.With(s.ctx, factor), loginTimeout(m.Host))
		defer cancel()
		a.conn, a.err = s.opts.Connect(ctx, m.Host)
		a.ended = time.Now()
	}()
	return a
}

// loginTimeout returns the timeout for connecting to a machine through its jump hosts.
func loginTimeout(h remote.Host) time.Duration {
	for hop := &h; hop != nil; hop = hop.Jump {
		if hop.Password != "" {
			return sshPasswordTimeout
		}
	}
	return sshTimeout
}

// usable reports whether the attempt can be reused at time now. Successful attempts are never reused, because
// going back to the pool replaces a lost connection.
func (a *attempt) usable(now time.Time) bool {
	select {
	case <-a.done:
		return a.err != nil && now.Sub(a.ended) < failureTTL
	default:
		return true
	}
}

// Run runs a script on a machine.
func (s *Session) Run(ctx context.Context, machine string, script remote.Script) (remote.Result, error) {
	conn, err := s.Machine(ctx, machine)
	if err != nil {
		return remote.Result{}, err
	}
	return conn.Run(ctx, script)
}

// check rejects inconsistent inventories, which would otherwise cause confusing errors later.
func check(c inventory.Cluster) error {
	if len(c.Machines) == 0 {
		return errors.New("the inventory has no machines")
	}
	seen := map[string]bool{}
	for _, m := range c.Machines {
		if m.Name == "" || seen[m.Name] {
			return fmt.Errorf("invalid machine name %q: names must be unique and non-empty", m.Name)
		}
		seen[m.Name] = true
	}
	if c.Kafka != nil {
		if len(c.Kafka.Brokers) == 0 {
			return errors.New("the inventory declares Kafka but no brokers")
		}
		for name := range c.Kafka.Brokers {
			if !seen[name] {
				return fmt.Errorf("a broker is declared on unknown machine %q", name)
			}
		}
		if q := c.Kafka.Controllers; q != nil {
			for name := range q.Members {
				if !seen[name] {
					return fmt.Errorf("a controller is declared on unknown machine %q", name)
				}
			}
		}
	}
	if c.ZooKeeper != nil {
		for name := range c.ZooKeeper.Members {
			if !seen[name] {
				return fmt.Errorf("a ZooKeeper server is declared on unknown machine %q", name)
			}
		}
	}
	for _, j := range c.Jobs {
		if !seen[j.Machine] {
			return fmt.Errorf("job %s is declared on unknown machine %q", j.Name, j.Machine)
		}
	}
	return nil
}

// clients holds the session's Kafka clients, which are created on first use.
type clients struct {
	mu     sync.Mutex
	client sarama.Client
}

// Interactive returns the SSH timeouts for a command that an operator is waiting for.
func Interactive() remote.Option {
	return remote.Options(
		remote.WithTimeouts(sshConnectTimeout, sshHandshakeTimeout),
		remote.WithRedialTimeout(sshConnectTimeout),
	)
}

// containerStateTimeout bounds a query to the local container engine.
const containerStateTimeout = 2 * time.Second

// containerStates caches the state of each container machine, as reported by the container engine. Entries
// expire after failureTTL.
type containerStates struct {
	mu      sync.Mutex
	entries map[string]*containerState // keyed by machine name
}

type containerState struct {
	once      sync.Once
	queriedAt time.Time
	state     string
}

// lookupFunc returns the state lookup that remote.Present needs for the machines of c.
func (p *containerStates) lookupFunc(c inventory.Cluster, query func(ctx context.Context, cluster, machine string) (string, error)) func(context.Context, string) string {
	names := map[string]string{}
	for _, m := range c.Machines {
		if m.Host.Container && query != nil {
			names[m.Host.Address] = m.Name
		}
	}
	return func(ctx context.Context, address string) string {
		name, container := names[address]
		if !container {
			return ""
		}
		found := p.latest(name)
		found.once.Do(func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), containerStateTimeout)
			defer cancel()
			if state, err := query(ctx, c.Name, name); err == nil && state != "running" {
				found.state = state
			}
		})
		return found.state
	}
}

func (p *containerStates) latest(machine string) *containerState {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.entries == nil {
		p.entries = map[string]*containerState{}
	}
	if found := p.entries[machine]; found != nil && time.Since(found.queriedAt) < failureTTL {
		return found
	}
	p.entries[machine] = &containerState{queriedAt: time.Now()}
	return p.entries[machine]
}
