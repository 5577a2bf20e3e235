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

	"weir/provision/remote/timeout"
)

// Dial connects to a machine, verifies its host key and authenticates. ctx applies only to dialing; the
// connection stays open until Close is called.
//
// Errors are of type *ConnectError and wrap *UnreachableError, *HostKeyError, *UnknownHostError, *AuthError,
// ErrNoHostKey, ErrNoCredentials, ErrPassphraseMissing, ErrPassphraseWrong, the context's error, or a
// validation error for h. An error from a jump host names that jump host.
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
		return nil, h.connectError(withProxyStderr(conn.Conn, err))
	}
	return newClient(h, o, client, conn, release), nil
}

// connect opens the TCP connection, either directly or through the jump host, or starts the ProxyCommand.
func connect(ctx context.Context, h Host, o *options) (*watchedConn, func(), error) {
	if h.ProxyAlias != "" {
		conn, err := startProxy(h)
		if err != nil {
			return nil, nil, h.connectError(err)
		}
		return watch(conn), func() {}, nil
	}
	via, release := Direct(o.dialer, o.networks, h), func() {}
	if h.Jump != nil {
		var err error
		if via, release, err = o.jump(ctx, *h.Jump); err != nil {
			return nil, nil, h.jumpError(err)
		}
	}
	bounded, cancel := timeout.Limit(ctx, o.connect)
	defer cancel()
	conn, err := via.DialContext(bounded, "tcp", h.hostport())
	if err != nil {
		release()
		return nil, nil, h.connectError(unreachable(ctx, timeout.Cause(bounded, err)))
	}
	return watch(conn), release, nil
}

// handshake runs the SSH handshake with a deadline. The Timeout field in x/crypto covers only the TCP connect.
func handshake(ctx context.Context, h Host, o *options, conn net.Conn, l *login) (*ssh.Client, error) {
	bounded, cancel := timeout.Limit(ctx, o.handshake)
	defer cancel()
	deadline, _ := bounded.Deadline()
	_ = conn.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	noticed := &noticeConn{Conn: conn}
	l.stopwatch = newStopwatch(ctx, h)
	l.extendDeadline = func(limit time.Duration) {
		extended := time.Now().Add(timeout.Scaled(ctx, limit))
		if extended.After(deadline) {
			_ = conn.SetDeadline(extended)
		}
	}
	sshConn, channels, requests, err := ssh.NewClientConn(noticed, h.hostport(), l.config())
	if err != nil && noticed.dropped() {
		return nil, unreachable(ctx, ErrDropped)
	}
	if err != nil {
		return nil, l.cause(ctx, timeout.Cause(bounded, err))
	}
	if !stop() { // ctx was just canceled, and conn is being closed
		_ = sshConn.Close()
		return nil, context.Cause(ctx)
	}
	_ = conn.SetDeadline(time.Time{})
	return ssh.NewClient(sshConn, channels, requests), nil
}

// login tracks the progress of one handshake, so that a failure can be classified without parsing the library's
// error messages.
type login struct {
	host      Host
	verify    verifier
	creds     *credentials
	stopwatch *stopwatch
	// extendDeadline lets the handshake continue for at least limit.
	extendDeadline func(limit time.Duration)

	// mu guards the fields below. The library may still invoke callbacks after the handshake has failed.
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
	l.stopwatch.hostKeyReceived()
	err := l.verify.callback(address, remote, key)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keyErr = err
	return err
}

// next records the authentication progress, and allows time for the rejection of a password. It returns nil so that
// the library picks the next method from Auth.
func (l *login) next(state *ssh.ClientAuthContext) (ssh.AuthMethod, error) {
	l.stopwatch.methodsReceived()
	if l.host.Password != "" {
		l.extendDeadline(passwordTimeout)
	}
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
		return l.creds.rejected(l.host.user(), l.tried, l.allowed, err)
	}
	return unreachable(ctx, err)
}

// unreachable returns the cause of a failed dial. If the caller's context has ended, it returns the context's
// error instead of blaming the machine.
func unreachable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return &UnreachableError{Err: err}
}

// greetingLimit is the maximum number of bytes that a login shell may print before a script starts. It is
// enough for a long message of the day.
const greetingLimit = 64 << 10

// greeting captures the output that a login shell prints before running a command. sshd starts the user's
// shell, and bash reads ~/.bashrc, so any output from there precedes the script's. If marker is empty, all
// output belongs to the command.
type greeting struct {
	marker string // the line that ends the greeting
	output []byte
	ended  bool
}

// pass consumes p and returns the part that belongs to the script.
func (g *greeting) pass(p []byte) ([]byte, error) {
	if g.marker == "" || g.ended {
		return p, nil
	}
	g.output = append(g.output, p...)
	before, after, ended := bytes.Cut(g.output, []byte(g.marker+"\n"))
	if len(before) > greetingLimit {
		return nil, &LimitError{What: "login shell output", Limit: greetingLimit}
	}
	if !ended {
		return nil, nil
	}
	g.output, g.ended = before, true
	return after, nil
}

// checkEnded returns an error if the marker was never seen, meaning that the command succeeded without running
// the script.
func (g *greeting) checkEnded() error {
	if g.marker == "" || g.ended {
		return nil
	}
	return fmt.Errorf("the login shell did not run the script; output: %.200q", g.output)
}

// text returns the shell's output for use in messages.
func (g *greeting) text() string {
	if g.marker == "" {
		return ""
	}
	return string(g.output)
}

const (
	// neededSessions is the minimum number of concurrent sessions that weir needs: one holds the machine's lock
	// while another does the work.
	neededSessions = 2
	// minReopenWait and maxReopenWait bound the backoff before a refused session is retried, if none of our
	// sessions ends sooner. The backoff grows because sshd logs an error for every refusal.
	minReopenWait = 5 * time.Millisecond
	maxReopenWait = time.Second
	// closedSessionLag is how long sshd may keep counting a session after it has ended. sshd frees the channel
	// shortly after reporting it closed.
	closedSessionLag = time.Second
	// abandonedSessionLag is the same for a session that we abandoned. Its script gets stopGrace to clean up
	// and is then killed.
	abandonedSessionLag = (stopGrace + 5) * time.Second
)

// sessionTracker tracks the sessions of one connection. sshd refuses sessions beyond its MaxSessions, which is
// 10 by default and 2 to 4 on hardened machines, and clients cannot query the limit. A refused session is
// retried when another one ends.
type sessionTracker struct {
	ended chan struct{} // one token per ended session; each wakes one waiter

	mu      sync.Mutex
	open    int       // sessions that sshd may be counting, including those being opened
	ends    int       // total number of sessions that have ended
	settled time.Time // time by which sshd has freed all ended sessions
}

func newSessionTracker() *sessionTracker {
	return &sessionTracker{ended: make(chan struct{}, maxSessions)}
}

// newSession opens a session. The caller must call sessionTracker.closed when it is done. If sshd refuses the
// session, newSession retries until ctx ends or it is certain that sshd's limit is too low.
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
		c.spares.disable()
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

// atLimit reports whether sshd refused a session because of MaxSessions. In that case it responds with "connect
// failed"; see server_input_channel_open in serverloop.c.
func atLimit(err error) bool {
	var refused *ssh.OpenChannelError
	return errors.As(err, &refused) && (refused.Reason == ssh.ConnectionFailed || refused.Reason == ssh.ResourceShortage)
}

// begin counts a session before it is requested, so that concurrent refusals take it into account.
func (o *sessionTracker) begin() (ends int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open++
	return o.ends
}

// count returns the number of sessions that sshd may be counting.
func (o *sessionTracker) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.open
}

// refused records a refusal and returns the number of sessions that sshd allows. The result is certain only if
// no session has ended since begin, or so shortly before it that sshd may still have counted it.
func (o *sessionTracker) refused(ends int) (allowed int, certain bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open--
	return o.open, ends == o.ends && time.Now().After(o.settled)
}

// closed records that a session has ended or was abandoned while still running.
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
