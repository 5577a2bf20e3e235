package remote

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
)

// inputGrace limits how long a script's input may still be read after the script has ended:
// readers of files and memory return at once, and one that waits for something else must
// not delay the result.
const inputGrace = time.Second

// session is one SSH session, from its opening to its end.
type session struct {
	client *Client
	task   task
	stdout *output
	stderr tail

	ssh   *ssh.Session
	ended chan error    // how the command ended
	fed   chan struct{} // closed when the input was sent, or never will be

	mu      sync.Mutex
	readErr error
}

// opened is a session whose command runs, or why there is none.
type opened struct {
	session *ssh.Session
	input   io.WriteCloser
	err     error
}

// start opens the session and starts the command and the flow of its input.
// The library waits for the machine without a context, so a goroutine waits;
// one that is left behind ends with the machine's answer or the connection.
func (s *session) start(ctx context.Context) error {
	result := make(chan opened, 1)
	go func() { result <- s.open(ctx) }()
	select {
	case o := <-result:
		if o.err != nil {
			s.client.discard(o.session, false)
			return s.client.connectError(o.err)
		}
		s.ssh, s.ended, s.fed = o.session, make(chan error, 1), make(chan struct{})
		go s.feed(o.input)
		go func() { s.ended <- s.ssh.Wait() }()
		return nil
	case <-ctx.Done():
		go func() { s.client.discard((<-result).session, true) }()
		s.client.stop(s.task)
		return s.client.commandError(s.task.step, s.task.shown, stopped(ctx))
	}
}

func (s *session) open(ctx context.Context) opened {
	session, err := s.client.newSession(ctx)
	if err != nil {
		return opened{err: fmt.Errorf("open a session: %w", err)}
	}
	session.Stdout, session.Stderr = s.stdout, &s.stderr
	input, err := session.StdinPipe()
	if err == nil {
		err = session.Start(s.task.command)
	}
	return opened{session: session, input: input, err: s.client.cause(err)}
}

// wait returns how the command ended, or what ended it early.
func (s *session) wait(ctx context.Context) error {
	select {
	case err := <-s.ended:
		s.client.discard(s.ssh, false)
		s.awaitInput(ctx)
		return s.client.endOf(ctx, err)
	case <-s.client.done:
		s.client.discard(s.ssh, true)
		select {
		case err := <-s.ended: // it ended just before the connection did
			return s.client.endOf(ctx, err)
		default:
			return s.client.err
		}
	case <-ctx.Done():
		// In the background: a machine that hangs may not even take the goodbye.
		go s.client.discard(s.ssh, true)
		s.client.stop(s.task)
		return stopped(ctx)
	}
}

// awaitInput leaves the caller's reader alone again, if it lets us.
func (s *session) awaitInput(ctx context.Context) {
	grace := time.NewTimer(inputGrace)
	defer grace.Stop()
	select {
	case <-s.fed:
	case <-grace.C:
	case <-ctx.Done():
	}
}

// feed sends the input and then its end. A write that fails says that the
// command wants no more; only a read that fails is an error.
func (s *session) feed(to io.WriteCloser) {
	defer close(s.fed)
	defer to.Close() //nolint:errcheck // the session may have ended before its input
	from := &watchedReader{from: s.task.input}
	_, _ = io.Copy(to, from)
	if from.err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.readErr = fmt.Errorf("read standard input for the script: %w", from.err)
	}
}

func (s *session) inputError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.readErr
}

// discard closes a session, if there is one, and returns its slot. before says that
// its command may still run.
func (c *Client) discard(s *ssh.Session, abandoned bool) {
	if s != nil {
		_ = s.Close()
		c.sessions.closed(abandoned)
	}
	<-c.slots
}

// endOf tells a script that ended without a status, because the machine sent
// none, from one whose connection broke.
func (c *Client) endOf(ctx context.Context, err error) error {
	var missing *ssh.ExitMissingError
	if !errors.As(err, &missing) {
		return c.cause(err)
	}
	alive := make(chan error, 1)
	go func() {
		_, _, err := c.ssh.SendRequest("keepalive@openssh.com", true, nil)
		alive <- err
	}()
	select {
	case broken := <-alive:
		if broken != nil {
			return c.cause(&LostError{Err: broken})
		}
		return err
	case <-ctx.Done():
		return stopped(ctx)
	}
}

// stopped returns the reason why a script was stopped before its end.
func stopped(ctx context.Context) error {
	return fmt.Errorf("stopped: %w", context.Cause(ctx))
}

// watchedReader remembers why reading ended, if not because of the end.
type watchedReader struct {
	from io.Reader
	err  error
}

func (r *watchedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

const (
	// stopTimeout bounds how long a cancelled Run waits for the machine to say
	// that it told the script: a few round trips where the machine is well.
	stopTimeout = 2 * time.Second
	// stopGrace is the time, in seconds, that a script has to clean up after SIGTERM before
	// it is killed.
	stopGrace = 5
)

// newTag names one run of a script on a machine, so that it can be found there.
func newTag() string { return "weir-" + strings.ToLower(rand.Text()[:16]) }

// stopper is a shell program that ends the process group of the run with that
// tag: SIGTERM at once, SIGKILL after the grace. SSH's own signals do not
// do: they do not reach what sudo runs, and leave children of the shell behind
// (seen with OpenSSH 9.2).
//
// The tag is an argument of the script's shell. The brackets keep grep from
// finding itself. The third word after the name in /proc/PID/stat is the group.
// kill is given neither -s nor "--": dash wants the "--" that busybox refuses.
func stopper(tag string) string {
	return fmt.Sprintf(`for f in $(grep -al "[%s]%s" /proc/[0-9]*/cmdline 2>/dev/null); do `+
		`read -r stat 2>/dev/null < "${f%%/cmdline}/stat" || continue; set -- ${stat##*) }; `+
		`[ "$3" -gt 1 ] && kill -TERM "-$3" 2>/dev/null || continue; `+
		`(i=0; while [ $i -lt %d ] && kill -0 "-$3"; do sleep 1; i=$((i + 1)); done; kill -KILL "-$3") </dev/null >/dev/null 2>&1 & `+
		`done`, tag[:1], tag[1:], stopGrace)
}

// stop ends a task on the machine, as well as that can be done in stopTimeout:
// a machine that is not there must not hold up who gave up on it. One at a time,
// so that stopping many scripts does not go beyond sshd's sessions.
func (c *Client) stop(t task) {
	if t.tag == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	select {
	case c.stopping <- struct{}{}:
	case <-ctx.Done():
		return
	}
	signaled := make(chan struct{})
	go func() {
		defer close(signaled)
		defer func() { <-c.stopping }()
		session, release, err := c.stopSession(ctx)
		if err != nil {
			return
		}
		defer release()
		if t.become.password != "" {
			session.Stdin = strings.NewReader(t.become.password + "\n")
		}
		_ = session.Run(t.become.command(stopper(t.tag)))
	}()
	select {
	case <-signaled:
	case <-c.done:
	case <-ctx.Done():
	}
}

// stopSession opens a session that need not wait for the one that it is to end:
// where sshd allows no more, on a connection of its own.
func (c *Client) stopSession(ctx context.Context) (*ssh.Session, func(), error) {
	ends := c.sessions.begin()
	session, err := c.ssh.NewSession()
	if err == nil {
		return session, func() { _ = session.Close(); c.sessions.closed(false) }, nil
	}
	c.sessions.refused(ends)
	if !atLimit(err) {
		return nil, nil, err
	}
	other, err := dial(ctx, c.host, c.options)
	if err != nil {
		return nil, nil, err
	}
	if session, err = other.ssh.NewSession(); err != nil {
		_ = other.Close()
		return nil, nil, err
	}
	return session, func() { _ = other.Close() }, nil
}

// Terminal holds the input and output of an interactive session.
type Terminal struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Kind is the value of $TERM. Empty asks for no terminal on the machine: Stdin is then
	// a pipe, and may end.
	Kind          string
	Rows, Columns int
	// Resized tells each new size, rows first; nil never does.
	Resized <-chan [2]int
}

// Shell runs a command, or the user's own shell where it is empty, as the user
// who logs in, with nothing between it and the terminal. It returns the exit
// code, or -1 where the session did not end by itself: ctx ended, or the
// connection broke (a *LostError), which a silent machine's does after 35 s.
func (c *Client) Shell(ctx context.Context, command string, t Terminal) (exitCode int, err error) {
	session, err := c.newSession(ctx)
	if err != nil {
		return -1, c.connectError(err)
	}
	defer func() {
		go session.Close() //nolint:errcheck // a machine that hangs may not take the goodbye
		c.sessions.closed(true)
	}()
	session.Stdin, session.Stdout, session.Stderr = t.Stdin, t.Stdout, t.Stderr
	if t.Kind != "" {
		if err := session.RequestPty(t.Kind, t.Rows, t.Columns, ssh.TerminalModes{}); err != nil {
			return -1, c.commandError("ask for a terminal", "", c.cause(err))
		}
	}
	start := session.Shell
	if command != "" {
		start = func() error { return session.Start(command) }
	}
	if err := start(); err != nil {
		return -1, c.commandError("start a shell", command, c.cause(err))
	}
	ended := make(chan error, 1)
	go func() { ended <- session.Wait() }()
	for {
		select {
		case err := <-ended:
			return endOfShell(c.cause(err))
		case size := <-t.Resized:
			_ = session.WindowChange(size[0], size[1]) // the text is only broken elsewhere
		case <-c.done:
			return -1, c.err
		case <-ctx.Done():
			return -1, context.Cause(ctx)
		}
	}
}

func endOfShell(err error) (int, error) {
	var exit *ssh.ExitError
	if errors.As(err, &exit) && exit.Signal() == "" {
		return exit.ExitStatus(), nil
	}
	if err != nil {
		return -1, err
	}
	return 0, nil
}
