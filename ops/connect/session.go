package connect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/singleflight"

	"weir/provision/broker"
	"weir/provision/broker/login"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/timeout"
)

const (
	// sshConnectTimeout bounds the TCP connection to a machine. An operator
	// waits for it in front of a screen: a lost SYN is sent again after 1 s.
	sshConnectTimeout = 3 * time.Second
	// sshHandshakeTimeout bounds key exchange and login; a machine under full
	// load takes a second or two.
	sshHandshakeTimeout = 5 * time.Second
	// sshTimeout bounds both together, with a jump host in front.
	sshTimeout = 10 * time.Second
	// failureKept is the time for which a machine that could not be reached is not tried again.
	// So the many questions of one command wait for a dead machine only once.
	failureTTL = 10 * time.Second
)

var errOnlySSH = errors.New("direct connections are turned off")

// Connection is one machine: scripts run on it, and connections go out from it.
type Connection interface {
	remote.Runner
	remote.Dialer
}

// Options change how a Session connects. The zero value is what an operator wants.
type Options struct {
	// Connect opens the SSH connection to a machine; nil uses a remote.Pool.
	Connect func(ctx context.Context, h remote.Host) (Connection, error)
	// Direct makes connections from here; nil uses a net.Dialer.
	Direct remote.Dialer
	// OnlySSH sends every connection through SSH, without trying the direct way.
	OnlySSH bool
	// Via names the machine through whose SSH connection all others go, without
	// trying another way; empty chooses by itself.
	Via string
	// Container asks the container engine for the state of a machine that weir makes:
	// "running", "missing", "stopped" or "paused". Nil, and an error, is not known.
	Container func(ctx context.Context, cluster, machine string) (string, error)
	// Logins returns how the users of a closed cluster log in, by name, without the cluster's authority.
	// Nil is not known.
	Logins func(ctx context.Context) (map[string]broker.Login, error)
	// Log takes warnings of SSH connections; nil uses slog's default.
	Log *slog.Logger
}

// Session is a cluster and the connections to it. It is safe for concurrent use.
type Session struct {
	// Cluster describes the cluster of the session. It must not be changed.
	Cluster inventory.Cluster

	ctx             context.Context // ends with Close; bounds what outlives a call
	cancel          context.CancelFunc
	opts            Options
	pool            *remote.Pool // nil where Options.Connect is set
	containerStates containerStates
	tls             *tls.Config // by which brokers are known; nil where they have no certificates
	// login logs in where the brokers ask for that; it has no dialer of its own.
	login login.Dialer

	mu       sync.Mutex
	attempts map[string]*attempt
	dialers  map[string]*remote.Reach // by host
	clients  clients
	ensemble singleflight.Group // looks at what old brokers do not tell
}

// attempt is one try to reach a machine; its result is there when done closes.
type attempt struct {
	done  chan struct{}
	ended time.Time
	conn  Connection
	err   error
}

// Open prepares a session; nothing is connected yet. It fails where the
// inventory contradicts itself. Close ends what the session opened.
func Open(ctx context.Context, c inventory.Cluster, opts Options) (*Session, error) {
	if err := check(c); err != nil {
		return nil, fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	if opts.Via != "" {
		if _, err := c.Machine(opts.Via); err != nil {
			return nil, err
		}
	}
	s := &Session{Cluster: c, opts: opts, attempts: map[string]*attempt{}, dialers: map[string]*remote.Reach{}}
	s.login = s.operatorLogin()
	s.tls = s.tlsConfig()
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	switch {
	case opts.OnlySSH, opts.Via != "":
		s.opts.Direct = noDirect{}
	case opts.Direct == nil:
		s.opts.Direct = remote.Direct(remote.Present(&net.Dialer{}, s.containerStates.lookupFunc(c, opts.Container)), nil, hosts(c)...)
	}
	if s.opts.Connect == nil {
		s.pool = NewPool(opts.Log, remote.WithDialer(remote.Present(&net.Dialer{}, s.containerStates.lookupFunc(c, opts.Container))))
		s.opts.Connect = func(ctx context.Context, h remote.Host) (Connection, error) {
			return s.pool.Get(ctx, h)
		}
	}
	return s, nil
}

func hosts(c inventory.Cluster) []remote.Host {
	var all []remote.Host
	for _, m := range c.Machines {
		all = append(all, m.Host)
	}
	return all
}

// Close ends all connections.
func (s *Session) Close() error {
	s.cancel()
	err := s.closeKafka()
	if s.pool != nil {
		err = errors.Join(err, s.pool.Close())
	}
	return err
}

// Machine returns the connection to a machine, made on first use. The error of
// an unreachable machine is a *remote.ConnectError and is given again, without
// waiting, for ten seconds.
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

// attempt joins the try under way or its result, or starts a new one that waits so many
// times longer than usual.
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
		ctx, cancel := timeout.Limit(timeout.With(s.ctx, factor), sshTimeout)
		defer cancel()
		a.conn, a.err = s.opts.Connect(ctx, m.Host)
		a.ended = time.Now()
	}()
	return a
}

// usable says whether to go on with this attempt at a time. A connection is
// asked for again each time: the pool replaces one that was lost.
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

// check finds what would make every later message confusing.
func check(c inventory.Cluster) error {
	if len(c.Machines) == 0 {
		return errors.New("the inventory names no machine")
	}
	seen := map[string]bool{}
	for _, m := range c.Machines {
		if m.Name == "" || seen[m.Name] {
			return fmt.Errorf("machine names must be unique and not empty: %q", m.Name)
		}
		seen[m.Name] = true
	}
	if c.Kafka != nil {
		if len(c.Kafka.Brokers) == 0 {
			return errors.New("the inventory declares Kafka without a broker")
		}
		for name := range c.Kafka.Brokers {
			if !seen[name] {
				return fmt.Errorf("a broker is declared on %q, which is not a machine", name)
			}
		}
		if q := c.Kafka.Controllers; q != nil {
			for name := range q.Members {
				if !seen[name] {
					return fmt.Errorf("a controller is declared on %q, which is not a machine", name)
				}
			}
		}
	}
	if c.ZooKeeper != nil {
		for name := range c.ZooKeeper.Members {
			if !seen[name] {
				return fmt.Errorf("a ZooKeeper member is declared on %q, which is not a machine", name)
			}
		}
	}
	for _, j := range c.Jobs {
		if !seen[j.Machine] {
			return fmt.Errorf("job %s is declared on %q, which is not a machine", j.Name, j.Machine)
		}
	}
	return nil
}

// clients are the session's clients for Kafka, made on first use.
type clients struct {
	mu     sync.Mutex
	client sarama.Client
}

// WrongClusterError says that the brokers at the cluster's addresses are
// another cluster's.
type WrongClusterError struct {
	// Cluster is its name; Want the id that is known of it, Found the brokers'.
	Cluster, Want, Found string
}

func (e *WrongClusterError) Error() string {
	return fmt.Sprintf("the brokers at the addresses of cluster %s are another cluster's: their cluster id is %s, expected %s", e.Cluster, e.Found, e.Want)
}

// Guard asks for the cluster's id and returns it. One that differs from the
// inventory's is a *WrongClusterError. It is empty without Kafka, and of brokers
// before 0.10.1, which have none.
func (s *Session) Guard(ctx context.Context) (id string, err error) {
	if s.Cluster.Kafka == nil {
		return "", nil
	}
	resp, err := s.firstMetadata(ctx, nil)
	if err != nil {
		return "", err
	}
	if resp.ClusterID == nil {
		return "", nil
	}
	id = *resp.ClusterID
	if want := s.Cluster.Kafka.ClusterID; want != "" && want != id {
		return id, &WrongClusterError{Cluster: s.Cluster.Name, Want: want, Found: id}
	}
	return id, nil
}

// NewPool returns connections with the timeouts of somebody in front of a screen;
// log, which may be nil, is where their warnings go.
func NewPool(log *slog.Logger, more ...remote.Option) *remote.Pool {
	opts := append([]remote.Option{remote.WithTimeouts(sshConnectTimeout, sshHandshakeTimeout)}, more...)
	if log != nil {
		opts = append(opts, remote.WithLogger(log))
	}
	return remote.NewPool(opts...)
}

// powerTimeout bounds the question to the container engine, which is on this computer.
const containerStateTimeout = 2 * time.Second

// power holds the states of the machines that weir makes, as the container engine reported
// them. It is kept as long as a failed connection is.
type containerStates struct {
	mu      sync.Mutex
	entries map[string]*containerState // by machine
}

type containerState struct {
	once      sync.Once
	queriedAt time.Time
	state     string
}

// of returns what remote.Present asks, for the machines of a cluster.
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
