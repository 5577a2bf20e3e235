package remote

import (
	"cmp"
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

// Client is an SSH connection to one machine. It is safe for concurrent use. Up to 8 scripts run at a time, or
// fewer if sshd limits the number of sessions; further scripts wait.
type Client struct {
	host    Host
	ssh     *ssh.Client
	conn    *watchedConn
	release func() // releases the jump host connection

	options  *options
	sessions *sessionTracker
	slots    chan struct{} // semaphore for running sessions
	stopping chan struct{} // semaphore for the extra session that stops a running script
	sudo     sudoState
	spares   spares

	once sync.Once
	done chan struct{}
	err  error // why the connection ended; valid once done is closed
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

// Machine returns the machine's name for use in messages.
func (c *Client) Machine() string { return c.host.label() }

// Done returns a channel that is closed when either side ends the connection.
func (c *Client) Done() <-chan struct{} { return c.done }

// Err returns nil while the connection is open, and a *LostError or ErrClosed after it has ended.
func (c *Client) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// Close closes the connection and all sessions on it. It is idempotent.
func (c *Client) Close() error {
	c.end(ErrClosed)
	return nil
}

// end closes the underlying TCP connection directly, because a graceful shutdown could block on an unreachable
// machine.
func (c *Client) end(err error) {
	c.once.Do(func() {
		c.err = err
		close(c.done)
		_ = c.conn.Close()
		c.release()
		c.spares.disable()
	})
}

// keepalive closes the connection if nothing has been received for the duration lost. Any byte counts as
// activity, because the keepalive response may be queued behind a long upload. Idle time is counted in ticks,
// so time during which this process was suspended does not count.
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
			c.end(&LostError{Err: fmt.Errorf("the machine did not respond within %v", lost)})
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

// endTimeout limits the wait for the reason that a connection ended, which is normally available immediately.
const endTimeout = time.Second

// cause returns the reason why an operation on the connection failed. If the connection has ended, it returns
// c.err instead of err. The SSH library reports a lost connection differently depending on where it notices,
// for example as packet "<nil>" or as a closed network connection, and provides the real reason only slightly
// later.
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

// connectError wraps the error of an operation that could not start because the connection is gone.
func (c *Client) connectError(err error) *ConnectError { return c.host.connectError(err) }

// acquire waits for a free session slot.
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

// watchedConn counts received bytes, which keepalive uses to detect a dead peer.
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
	// connectTimeout limits the TCP connect. It normally takes well under a second within a continent, and a
	// SYN that is lost three times is retransmitted after 7 s.
	connectTimeout = 10 * time.Second
	// handshakeTimeout limits key exchange and authentication combined. sshd can take 10 to 20 s if its reverse
	// DNS lookup hits an unresponsive server.
	handshakeTimeout = 30 * time.Second
	// passwordTimeout is the minimum wait for the response to a password. pam_unix delays a rejection by up to
	// 3 s, and sshd by up to as much again (ensure_minimum_time_since in auth2.c).
	passwordTimeout = 8 * time.Second
	// keepaliveInterval is the interval between keepalive requests on an idle connection.
	keepaliveInterval = 5 * time.Second
	// keepaliveLost is how long a machine may be unresponsive before the connection is closed. It is long
	// enough to outlast a switch reboot or a VM migration.
	keepaliveLost = 30 * time.Second
	// maxSessions stays below sshd's default MaxSessions of 10 per connection, leaving room for the session
	// that stops a script. If sshd allows fewer, sessions are queued.
	maxSessions = 8
)

// Option configures how Dial and Pool connect.
type Option func(*options)

type options struct {
	log       *slog.Logger
	dialer    Dialer
	networks  Networks
	connect   time.Duration
	handshake time.Duration
	redial    time.Duration
	interval  time.Duration
	lost      time.Duration
	// systemKnownHosts are the system-wide known_hosts files.
	systemKnownHosts []string
	// pinned holds the login settings from WithPinned.
	pinned Logins
	// warned records the known_hosts files whose invalid lines have been logged, so that each file is reported
	// only once.
	warned sync.Map
	// jump connects to a jump host. The caller calls release when it no longer needs the connection.
	jump func(ctx context.Context, h Host) (via Dialer, release func(), err error)
}

// Options combines several options into one.
func Options(all ...Option) Option {
	return func(o *options) {
		for _, one := range all {
			one(o)
		}
	}
}

// WithLogger sets the logger for warnings. The default is slog.Default.
func WithLogger(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// WithDialer sets the dialer for TCP connections. The default is a net.Dialer.
func WithDialer(d Dialer) Option { return func(o *options) { o.dialer = d } }

// WithNetworks sets the function that lists this host's networks. The default is net.InterfaceAddrs.
func WithNetworks(n Networks) Option { return func(o *options) { o.networks = n } }

// WithTimeouts sets the timeouts for the TCP connect (default 10 s) and for the SSH handshake including
// authentication (default 30 s).
func WithTimeouts(connect, handshake time.Duration) Option {
	return func(o *options) { o.connect, o.handshake = connect, handshake }
}

// WithRedialTimeout sets how long a Pool retries a machine that it has reached before (default 15 s).
func WithRedialTimeout(limit time.Duration) Option { return func(o *options) { o.redial = limit } }

// WithKeepalive sets the interval between keepalive requests (default 5 s) and how long a machine may be
// unresponsive before the connection is closed (default 30 s). A dead peer is detected within interval + lost.
func WithKeepalive(interval, lost time.Duration) Option {
	return func(o *options) { o.interval, o.lost = interval, lost }
}

// WithSystemKnownHosts sets the known_hosts files that are used in addition to those of a Host. The defaults
// are the same as for ssh: /etc/ssh/ssh_known_hosts and ssh_known_hosts2.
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
		redial:    redialTimeout,
		interval:  keepaliveInterval,
		lost:      keepaliveLost,
		// the default of GlobalKnownHostsFile in ssh_config(5)
		systemKnownHosts: []string{"/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"},
	}
	o.jump = o.dialJump
	for _, opt := range opts {
		opt(o)
	}
	return o
}

// dialJump opens a dedicated connection to a jump host.
func (o *options) dialJump(ctx context.Context, h Host) (Dialer, func(), error) {
	c, err := dial(ctx, h, o)
	if err != nil {
		return nil, nil, err
	}
	return c, func() { _ = c.Close() }, nil
}

// WithPinned makes a Pool override the login settings of a Host with the matching entry in hosts, which come
// from the current stack file.
func WithPinned(hosts []Host) Option {
	return func(o *options) { o.pinned = NewLogins(hosts) }
}

// Logins holds the current SSH login settings for machines. They can differ from stored settings, because a
// reinstalled machine has a new host key and each operator has different key files.
type Logins struct {
	// byAddress maps host:port to the stack file's hosts. fallback is used for hosts that are not in the map.
	byAddress map[string]*Host
	fallback  *Host
}

// NewLogins returns the login settings of the stack file's hosts. If two machines with different host keys
// share an address, as they can behind different jump hosts, that address is not overridden.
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

// Of returns h and its jump hosts with the current login settings applied. If a host is no longer in the stack
// file and its key file is unreadable, it gets the settings of the stack file's first host.
func (l Logins) Of(h Host) Host {
	if h.Jump != nil {
		jump := l.Of(*h.Jump)
		h.Jump = &jump
	}
	if l.fallback != nil { // all hosts of a stack file share it
		h.SSHConfigFile = cmp.Or(h.SSHConfigFile, l.fallback.SSHConfigFile)
	}
	if now := l.byAddress[h.hostport()]; now != nil {
		return h.WithLogin(*now).withProxyOf(*now)
	}
	if l.fallback == nil || h.CanReadKey() {
		return h
	}
	usual := *l.fallback
	usual.HostKey, usual.HostKeyAlias = "", "" // these belong to a different machine
	return h.WithLogin(usual)
}

// CanReadKey reports whether the current user can read the host's first private key file. It also returns true
// if there is no key file, and for containers, whose keys are on the workstation that created them.
func (h Host) CanReadKey() bool {
	if h.PrivateKeyFile == "" || h.Container {
		return true
	}
	first, _, _ := strings.Cut(h.PrivateKeyFile, "\n")
	_, err := readSmall(first)
	return err == nil
}

// WithLogin returns h with the user, keys, agent, passwords and host key settings of other, to the extent that other
// sets them.
func (h Host) WithLogin(other Host) Host {
	if other.PrivateKey != "" || other.PrivateKeyFile != "" || other.Agent || other.AgentSocket != "" {
		h.User, h.PrivateKey, h.PrivateKeyFile, h.PassphraseFile = other.User, other.PrivateKey, other.PrivateKeyFile, other.PassphraseFile
		h.Agent, h.AgentSocket, h.IdentitiesOnly = other.Agent, other.AgentSocket, other.IdentitiesOnly
	}
	h.Passphrase, h.Password = cmp.Or(other.Passphrase, h.Passphrase), cmp.Or(other.Password, h.Password)
	h.SudoPassword = cmp.Or(other.SudoPassword, h.SudoPassword)
	if other.HostKey != "" {
		h.HostKey = other.HostKey
	}
	if other.KnownHosts != "" {
		h.KnownHosts, h.HostKeyAlias, h.RevokedHostKeys = other.KnownHosts, other.HostKeyAlias, other.RevokedHostKeys
	}
	return h
}
