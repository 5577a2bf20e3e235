package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/timeout"
)

// Dial connects to a machine, verifies its host key and logs in. The connection
// outlives ctx, which bounds only the dialling; Close ends it.
//
// The error is a *ConnectError that wraps one of: *UnreachableError,
// *HostKeyError, *UnknownHostError, *AuthError, ErrNoHostKey,
// ErrNoCredentials, ErrPassphraseMissing, ErrPassphraseWrong, the error of ctx,
// or what is wrong with the Host. A jump host's error names the jump host.
func Dial(ctx context.Context, h Host, opts ...Option) (*Client, error) {
	return dial(ctx, h, newOptions(opts))
}

func dial(ctx context.Context, h Host, o *options) (*Client, error) {
	if err := h.check(); err != nil {
		return nil, &ConnectError{Machine: h.label(), Address: h.Address, Err: err}
	}
	verify, err := newVerifier(h, o)
	if err != nil {
		return nil, h.connectError(err)
	}
	creds, err := newCredentials(ctx, h)
	if err != nil {
		return nil, h.connectError(err)
	}
	defer creds.close()
	conn, release, err := connect(ctx, h, o)
	if err != nil {
		return nil, err
	}
	client, err := handshake(ctx, h, o, conn, &login{host: h, verify: verify, creds: creds})
	if err != nil {
		_ = conn.Close()
		release()
		return nil, h.connectError(err)
	}
	return newClient(h, o, client, conn, release), nil
}

// connect opens the TCP connection, directly or from the jump host.
func connect(ctx context.Context, h Host, o *options) (*watchedConn, func(), error) {
	via, release := Direct(o.dialer, o.networks, h), func() {}
	if h.Jump != nil {
		var err error
		if via, release, err = o.jump(ctx, *h.Jump); err != nil {
			return nil, nil, fmt.Errorf("machine %s, jump host: %w", h.label(), err)
		}
	}
	bounded, cancel := timeout.Limit(ctx, o.connect)
	defer cancel()
	conn, err := via.DialContext(bounded, "tcp", h.hostport())
	if err != nil {
		release()
		return nil, nil, h.connectError(unreachable(ctx, timeout.Why(bounded, err)))
	}
	return watch(conn), release, nil
}

// handshake bounds what x/crypto does not: its Timeout covers TCP only.
func handshake(ctx context.Context, h Host, o *options, conn net.Conn, l *login) (*ssh.Client, error) {
	bounded, cancel := timeout.Limit(ctx, o.handshake)
	defer cancel()
	deadline, _ := bounded.Deadline()
	_ = conn.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	sshConn, channels, requests, err := ssh.NewClientConn(conn, h.hostport(), l.config())
	if err != nil {
		return nil, l.cause(ctx, timeout.Why(bounded, err))
	}
	if !stop() { // ctx ended just now and closes the connection
		_ = sshConn.Close()
		return nil, context.Cause(ctx)
	}
	_ = conn.SetDeadline(time.Time{})
	return ssh.NewClient(sshConn, channels, requests), nil
}

// login is one handshake; it remembers how far it got, so that a failure has a
// cause that does not depend on the text of the library's errors.
type login struct {
	host   Host
	verify verifier
	creds  *credentials

	// mu: the library may still be calling back when its handshake has failed.
	mu             sync.Mutex
	keyErr         error
	authenticating bool
	tried, allowed []string
}

func (l *login) config() *ssh.ClientConfig {
	return &ssh.ClientConfig{
		User:              l.host.user(),
		Auth:              l.creds.methods,
		AuthCallback:      l.next,
		HostKeyCallback:   l.checkKey,
		HostKeyAlgorithms: l.verify.algorithms,
	}
}

func (l *login) checkKey(address string, remote net.Addr, key ssh.PublicKey) error {
	err := l.verify.callback(address, remote, key)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keyErr = err
	return err
}

// next only listens: returning nothing leaves the choice to the order of Auth.
func (l *login) next(state *ssh.ClientAuthContext) (ssh.AuthMethod, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.authenticating = true
	l.tried = slices.DeleteFunc(slices.Clone(state.TriedMethods), func(m string) bool { return m == "none" })
	l.allowed = state.AllowedMethods
	return nil, nil
}

func (l *login) cause(ctx context.Context, err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var algorithms *ssh.AlgorithmNegotiationError
	var network net.Error
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case l.keyErr != nil:
		return l.keyErr
	case errors.As(err, &algorithms):
		return err
	case l.authenticating && !errors.As(err, &network) && !errors.Is(err, io.EOF):
		return &AuthError{User: l.host.user(), Tried: l.tried, Allowed: l.allowed, Unusable: l.creds.unusable, Err: err}
	}
	return unreachable(ctx, err)
}

// unreachable is the cause for a failed dial: the caller's own timeout
// is not the machine's fault.
func unreachable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return &UnreachableError{Err: err}
}

// greetingLimit bounds, in bytes, what a login shell may print before a script: a long
// message of the day fits.
const greetingLimit = 64 << 10

// greeting takes what a login shell prints before it runs a command. sshd starts
// the user's shell, and bash then reads ~/.bashrc: whatever that prints arrives
// ahead of what the script says. Without until, all is the command's own.
type greeting struct {
	marker string // the line that ends it
	output []byte
	ended  bool
}

// pass returns what of the output is the script's own.
func (g *greeting) pass(p []byte) ([]byte, error) {
	if g.marker == "" || g.ended {
		return p, nil
	}
	g.output = append(g.output, p...)
	before, after, ended := bytes.Cut(g.output, []byte(g.marker+"\n"))
	if len(before) > greetingLimit {
		return nil, &LimitError{What: "what the login shell prints", Limit: greetingLimit}
	}
	if !ended {
		return nil, nil
	}
	g.output, g.ended = before, true
	return after, nil
}

// unended is the error of a command that ended well and never ran the script.
func (g *greeting) checkEnded() error {
	if g.marker == "" || g.ended {
		return nil
	}
	return fmt.Errorf("the login shell did not run the script; it said %.200q", g.output)
}

// text returns the shell's output, for people.
func (g *greeting) text() string {
	if g.marker == "" {
		return ""
	}
	return string(g.output)
}

const (
	// neededSessions is the number of sessions that weir needs at a time: one holds the
	// machine's lock while others work.
	neededSessions = 2
	// reopenFirst and reopenMost are the waits before a refused session is asked for
	// again where none of this side's has ended meanwhile. They grow, as sshd logs an
	// error each time.
	minReopenWait = 5 * time.Millisecond
	maxReopenWait = time.Second
	// settling is for how long sshd may count a session that ended: it forgets the
	// channel a little after it said so.
	closedSessionLag = time.Second
	// lingering is the same for a session that was given up here: its script has
	// stopGrace to clean up, and is then killed.
	abandonedSessionLag = (stopGrace + 5) * time.Second
)

// opening opens the sessions of one connection. sshd refuses more than its MaxSessions,
// which clients cannot ask for: 10 by default and 2 to 4 on hardened machines. A refused
// session is asked for again when another one has ended.
type sessionTracker struct {
	ended chan struct{} // a token for each that ended: one of who waits tries again

	mu      sync.Mutex
	open    int       // sessions that sshd may count, those being opened too
	ends    int       // how many have ended
	settled time.Time // by when sshd has forgotten all that ended
}

func newSessionTracker() *sessionTracker {
	return &sessionTracker{ended: make(chan struct{}, maxSessions)}
}

// newSession returns an open session; closed gives it back. A refusal is waited
// out until ctx ends, or until it is certain that sshd allows too few sessions.
func (c *Client) newSession(ctx context.Context) (*ssh.Session, error) {
	for wait := minReopenWait; ; wait = min(2*wait, maxReopenWait) {
		ends := c.sessions.begin()
		session, err := c.ssh.NewSession()
		if err == nil {
			return session, nil
		}
		allowed, certain := c.sessions.refused(ends)
		if !atLimit(err) {
			return nil, c.cause(err)
		}
		if certain && allowed < neededSessions {
			return nil, &SessionLimitError{Allowed: allowed, Err: err}
		}
		select {
		case <-c.sessions.ended:
		case <-time.After(wait):
		case <-c.done:
			return nil, c.err
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// atLimit says whether sshd refused one session more: its answer is "connect
// failed" (server_input_channel_open in serverloop.c).
func atLimit(err error) bool {
	var refused *ssh.OpenChannelError
	return errors.As(err, &refused) && (refused.Reason == ssh.ConnectionFailed || refused.Reason == ssh.ResourceShortage)
}

// begin counts a session before it is asked for, so that others that are refused meanwhile
// know of it.
func (o *sessionTracker) begin() (ends int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open++
	return o.ends
}

// refused returns how many sessions sshd allows, if that follows from the refusal:
// no other one ended since begin, or so short before that sshd may still count it.
func (o *sessionTracker) refused(ends int) (allowed int, certain bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open--
	return o.open, ends == o.ends && time.Now().After(o.settled)
}

// closed notes that a session ended, or that it was left before its end.
func (o *sessionTracker) closed(before bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open--
	o.ends++
	counted := time.Now().Add(closedSessionLag)
	if before {
		counted = time.Now().Add(abandonedSessionLag)
	}
	if counted.After(o.settled) {
		o.settled = counted
	}
	select {
	case o.ended <- struct{}{}:
	default:
	}
}
