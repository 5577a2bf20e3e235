package remote

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
)

// Client is one open connection to one machine. It is safe for concurrent use:
// up to 8 scripts run at a time, or fewer where sshd allows fewer sessions; more
// wait for their turn.
type Client struct {
	host    Host
	ssh     *ssh.Client
	conn    *watchedConn
	release func() // lets the jump host go

	options  *options
	sessions *sessionTracker
	slots    chan struct{} // one for each running session
	stopping chan struct{} // one for the session that stops another
	sudo     sudoState

	once sync.Once
	done chan struct{}
	err  error // why done is closed; read it after that
}

var (
	_ Runner = (*Client)(nil)
	_ Dialer = (*Client)(nil)
)

func newClient(h Host, o *options, s *ssh.Client, conn *watchedConn, release func()) *Client {
	c := &Client{
		host:     h,
		ssh:      s,
		conn:     conn,
		release:  release,
		options:  o,
		sessions: newSessionTracker(),
		slots:    make(chan struct{}, maxSessions),
		stopping: make(chan struct{}, 1),
		sudo:     newSudoState(),
		done:     make(chan struct{}),
	}
	go func() { c.end(&LostError{Err: s.Wait()}) }()
	go c.keepalive(o.interval, o.lost)
	return c
}

// Machine is the name that messages call the machine.
func (c *Client) Machine() string { return c.host.label() }

// Done is closed when the connection has ended, whichever side ended it.
func (c *Client) Done() <-chan struct{} { return c.done }

// Err says why the connection ended, a *LostError or ErrClosed; it is nil while
// the connection is open.
func (c *Client) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// Close ends the connection and what runs over it. It is safe to call again.
func (c *Client) Close() error {
	c.end(ErrClosed)
	return nil
}

// end closes the TCP connection itself: a polite goodbye would wait for a
// machine that may be gone.
func (c *Client) end(err error) {
	c.once.Do(func() {
		c.err = err
		close(c.done)
		_ = c.conn.Close()
		c.release()
	})
}

// keepalive closes the connection when nothing at all has arrived for the time lost. Any
// byte counts: an answer may be queued after a long upload. Silence is counted in ticks, so
// that time in which this process was stopped does not count.
func (c *Client) keepalive(interval, lost time.Duration) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var inFlight atomic.Bool
	lastReceived := int64(0)
	for idle := time.Duration(0); ; {
		select {
		case <-c.done:
			return
		case <-tick.C:
		}
		if now := c.conn.received.Load(); now != lastReceived {
			lastReceived, idle = now, 0
			continue
		}
		if idle += interval; idle > lost {
			c.end(&LostError{Err: fmt.Errorf("the machine was silent for %v", lost)})
			return
		}
		if inFlight.CompareAndSwap(false, true) {
			go func() {
				defer inFlight.Store(false)
				_, _, _ = c.ssh.SendRequest("keepalive@openssh.com", true, nil)
			}()
		}
	}
}

// endTimeout bounds the wait for why a connection ended, which is known at once.
const endTimeout = time.Second

// cause returns the reason why something on the connection failed. Where the connection
// ended meanwhile, that is the reason: the library has another error for each place that
// notices it, such as the packet "<nil>" or a closed network connection, and the reason a
// moment later.
func (c *Client) cause(err error) error {
	var refused *ssh.OpenChannelError
	var exit *ssh.ExitError
	if err == nil || errors.As(err, &refused) || errors.As(err, &exit) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	select {
	case <-c.done:
		return c.err
	case <-time.After(endTimeout):
		return err
	}
}

// connectError is for what did not start because the connection is gone.
func (c *Client) connectError(err error) *ConnectError { return c.host.connectError(err) }

// acquire waits for a free session.
func (c *Client) acquire(ctx context.Context) error {
	select {
	case <-c.done:
		return c.connectError(c.err)
	default:
	}
	select {
	case c.slots <- struct{}{}:
		return nil
	case <-c.done:
		return c.connectError(c.err)
	case <-ctx.Done():
		return c.connectError(context.Cause(ctx))
	}
}

// watchedConn counts what arrives, as the sign of life.
type watchedConn struct {
	net.Conn
	received atomic.Int64
}

func watch(conn net.Conn) *watchedConn { return &watchedConn{Conn: conn} }

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	acknowledge(c.Conn)
	return n, err
}

const (
	// connectTimeout bounds the TCP connection: on one continent it takes well
	// below a second, and a SYN that was lost three times is sent again after 7 s.
	connectTimeout = 10 * time.Second
	// handshakeTimeout bounds key exchange and authentication together: a sshd
	// that looks up our name in a dead DNS takes 10 to 20 s.
	handshakeTimeout = 30 * time.Second
	// keepaliveInterval is the interval at which a silent machine is asked for a sign of
	// life.
	keepaliveInterval = 5 * time.Second
	// keepaliveLost is the longest silence that a connection survives: a rebooting switch
	// or a virtual machine being moved are back sooner.
	keepaliveLost = 30 * time.Second
	// maxSessions stays below sshd's default MaxSessions, 10 a connection, with
	// room for the session that stops another. Where sshd allows fewer, they wait.
	maxSessions = 8
)

// Option changes how Dial and Pool connect.
type Option func(*options)

type options struct {
	log       *slog.Logger
	dialer    Dialer
	networks  Networks
	connect   time.Duration
	handshake time.Duration
	interval  time.Duration
	lost      time.Duration
	// systemKnownHosts count for every user of this computer.
	systemKnownHosts []string
	// pinned are the logins of WithPinned.
	pinned Logins
	// warned has the known_hosts files whose lines were named: once is enough.
	warned sync.Map
	// jump connects to a jump host; release gives the connection back.
	jump func(ctx context.Context, h Host) (via Dialer, release func(), err error)
}

// WithLogger says where warnings go; without it they go to slog's default.
func WithLogger(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// WithDialer makes the TCP connections, instead of a net.Dialer.
func WithDialer(d Dialer) Option { return func(o *options) { o.dialer = d } }

// WithNetworks tells which networks this computer has, instead of net.InterfaceAddrs.
func WithNetworks(n Networks) Option { return func(o *options) { o.networks = n } }

// WithTimeouts bounds the TCP connection (10 s without it) and the SSH
// handshake with authentication (30 s).
func WithTimeouts(connect, handshake time.Duration) Option {
	return func(o *options) { o.connect, o.handshake = connect, handshake }
}

// WithKeepalive asks a machine for a sign of life every interval (5 s without
// it) and gives the connection up when it was silent for lost (30 s). A dead
// peer is noticed within interval + lost.
func WithKeepalive(interval, lost time.Duration) Option {
	return func(o *options) { o.interval, o.lost = interval, lost }
}

// WithSystemKnownHosts names the known_hosts files that count besides a Host's own;
// without it they are ssh's, /etc/ssh/ssh_known_hosts and ssh_known_hosts2.
func WithSystemKnownHosts(files ...string) Option {
	return func(o *options) { o.systemKnownHosts = files }
}

func newOptions(opts []Option) *options {
	o := &options{
		log:       slog.Default(),
		dialer:    &net.Dialer{},
		networks:  net.InterfaceAddrs,
		connect:   connectTimeout,
		handshake: handshakeTimeout,
		interval:  keepaliveInterval,
		lost:      keepaliveLost,
		// GlobalKnownHostsFile's default in ssh_config(5)
		systemKnownHosts: []string{"/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"},
	}
	o.jump = o.dialJump
	for _, opt := range opts {
		opt(o)
	}
	return o
}

// dialJump opens a connection of its own to a jump host.
func (o *options) dialJump(ctx context.Context, h Host) (Dialer, func(), error) {
	c, err := dial(ctx, h, o)
	if err != nil {
		return nil, nil, err
	}
	return c, func() { _ = c.Close() }, nil
}

// WithPinned has a Pool log in to machines as these hosts say, which are those of the stack file now.
func WithPinned(hosts []Host) Option {
	return func(o *options) { o.pinned = NewLogins(hosts) }
}

// Logins says how this account logs in to machines now: one that was reinstalled has another key than before, and another
// person has other files.
type Logins struct {
	// at has the hosts of the stack file by host:port, and usual is one of them.
	byAddress map[string]*Host
	fallback  *Host
}

// NewLogins returns the logins of the stack file's hosts. At an address at which two machines with different keys are, as
// with different jump hosts, a Host's own say counts.
func NewLogins(hosts []Host) Logins {
	l := Logins{byAddress: map[string]*Host{}}
	for _, first := range hosts {
		for h := &first; h != nil; h = h.Jump {
			if was, twice := l.byAddress[h.hostport()]; twice && (was == nil || was.HostKey != h.HostKey) {
				l.byAddress[h.hostport()] = nil
				continue
			}
			l.byAddress[h.hostport()] = h
		}
	}
	if len(hosts) > 0 {
		l.fallback = &hosts[0]
	}
	return l
}

// Of returns the host as it is logged in to now, and so are its jump hosts. One that the stack file does not have any more
// is logged in to as others are, where this account cannot read its key.
func (l Logins) Of(h Host) Host {
	if h.Jump != nil {
		jump := l.Of(*h.Jump)
		h.Jump = &jump
	}
	if now := l.byAddress[h.hostport()]; now != nil {
		return h.WithLogin(*now)
	}
	if l.fallback == nil || h.CanReadKey() {
		return h
	}
	usual := *l.fallback
	usual.HostKey, usual.HostKeyAlias = "", "" // which are another machine's
	return h.WithLogin(usual)
}

// CanReadKey reports whether this account can read the host's key file, the first where there are several. It needs none
// without one, and those of containers are on the computer that made them.
func (h Host) CanReadKey() bool {
	if h.PrivateKeyFile == "" || h.Container {
		return true
	}
	first, _, _ := strings.Cut(h.PrivateKeyFile, "\n")
	_, err := readSmall(first)
	return err == nil
}

// WithLogin returns the host with the user, keys, agent and host key of another one, as far as that has them. Its own
// passwords stay.
func (h Host) WithLogin(other Host) Host {
	if other.PrivateKey != "" || other.PrivateKeyFile != "" || other.Agent {
		h.User, h.PrivateKey, h.PrivateKeyFile, h.PassphraseFile = other.User, other.PrivateKey, other.PrivateKeyFile, other.PassphraseFile
		h.Agent, h.AgentSocket, h.IdentitiesOnly = other.Agent, other.AgentSocket, other.IdentitiesOnly
	}
	if other.HostKey != "" {
		h.HostKey = other.HostKey
	}
	if other.KnownHosts != "" {
		h.KnownHosts, h.HostKeyAlias, h.RevokedHostKeys = other.KnownHosts, other.HostKeyAlias, other.RevokedHostKeys
	}
	return h
}
