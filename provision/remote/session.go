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

	"weir/provision/remote/timeout"
)

// inputGrace is how long to wait for a pending read of a script's input after the script has exited. Readers
// backed by files or memory return immediately, and a reader that blocks must not delay the result.
const inputGrace = time.Second

// session manages the lifecycle of one SSH session.
type session struct {
	client *Client
	task   task
	stdout *output
	stderr tail

	// opened is closed once the command has started or failed to start. The next three fields are then set.
	opened  chan struct{}
	ssh     *ssh.Session
	input   io.WriteCloser
	openErr error

	ended chan error    // receives the command's result
	fed   chan struct{} // closed when sending the input has finished or failed

	mu      sync.Mutex
	readErr error
}

// launch begins to open a session and to start a task's command. The library's calls do not take a context, so they
// run in a goroutine. An abandoned goroutine exits when the machine responds or the connection closes.
func (c *Client) launch(ctx context.Context, t task) *session {
	s := &session{
		client: c, task: t,
		stdout: &output{limit: t.limit, line: t.line, stop: func(error) {}, greeting: greeting{marker: t.tag}},
		opened: make(chan struct{}), ended: make(chan error, 1), fed: make(chan struct{}),
	}
	go func() {
		s.openErr = s.open(ctx, t.command)
		close(s.opened)
		if s.openErr == nil {
			s.ended <- s.ssh.Wait()
		}
	}()
	return s
}

func (s *session) open(ctx context.Context, command string) (err error) {
	if s.ssh, err = s.client.newSession(ctx); err != nil {
		return fmt.Errorf("open SSH session: %w", err)
	}
	s.ssh.Stdout, s.ssh.Stderr = s.stdout, &s.stderr
	if s.input, err = s.ssh.StdinPipe(); err == nil {
		err = s.ssh.Start(command)
	}
	return s.client.cause(err)
}

// start waits until the command has started, and begins sending its input.
func (s *session) start(ctx context.Context) error {
	select {
	case <-s.opened:
		if s.openErr != nil {
			s.client.discard(s.ssh, false)
			return s.client.connectError(s.openErr)
		}
		go s.feed(s.input)
		return nil
	case <-ctx.Done():
		go func() {
			<-s.opened
			s.client.discard(s.ssh, true)
		}()
		s.client.stop(ctx, s.task)
		return s.client.commandError(s.task.step, s.task.shown, stopped(ctx))
	}
}

// wait returns the command's result, or the reason why it was interrupted.
func (s *session) wait(ctx context.Context) error {
	select {
	case err := <-s.ended:
		s.client.discard(s.ssh, false)
		if s.task.onExit != nil {
			s.task.onExit()
		}
		s.awaitInput(ctx)
		return s.client.endOf(ctx, err)
	case <-s.client.done:
		s.client.discard(s.ssh, true)
		select {
		case err := <-s.ended: // the command finished just before the connection closed
			return s.client.endOf(ctx, err)
		default:
			return s.client.err
		}
	case <-ctx.Done():
		// Close in the background, because Close can block if the machine hangs.
		go s.client.discard(s.ssh, true)
		s.client.stop(ctx, s.task)
		return stopped(ctx)
	}
}

// awaitInput waits up to inputGrace for feed to stop using the caller's reader.
func (s *session) awaitInput(ctx context.Context) {
	grace := time.NewTimer(inputGrace)
	defer grace.Stop()
	select {
	case <-s.fed:
	case <-grace.C:
	case <-ctx.Done():
	}
}

// feed sends the input and then closes it. A write error only means that the command has stopped reading, so
// only read errors are recorded.
func (s *session) feed(to io.WriteCloser) {
	defer close(s.fed)
	defer to.Close() // the session may have ended before all input was sent
	from := &watchedReader{from: s.task.input}
	_, _ = io.Copy(to, from)
	if from.err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.readErr = fmt.Errorf("read script input: %w", from.err)
	}
}

func (s *session) inputError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.readErr
}

// discard closes s, if it is not nil, and releases its slot. abandoned means that the command may still be
// running.
func (c *Client) discard(s *ssh.Session, abandoned bool) {
	if s != nil {
		_ = s.Close()
		c.sessions.closed(abandoned)
	}
	<-c.slots
}

// endOf returns the error for a finished command. If the exit status is missing, it sends a keepalive to
// distinguish a server that omitted the status from a broken connection.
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

// stopped returns the error for a script that was stopped because ctx ended.
func stopped(ctx context.Context) error {
	return fmt.Errorf("aborted: %w", context.Cause(ctx))
}

// watchedReader records read errors other than io.EOF.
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
	// stopTimeout limits how long a canceled Run waits for confirmation that the script was signaled. On a
	// healthy machine that takes a few round trips.
	stopTimeout = 2 * time.Second
	// stopGrace is the number of seconds that a script has to clean up between SIGTERM and SIGKILL.
	stopGrace = 5
)

// newTag returns a unique tag by which a script's process can be found on the machine.
func newTag() string { return "weir-" + strings.ToLower(rand.Text()[:16]) }

// stopper returns a shell program that terminates the process group of the script with the given tag. It sends
// SIGTERM immediately and SIGKILL after stopGrace. SSH signal requests are not sufficient: they do not reach
// commands run by sudo, and they leave the shell's children running (observed with OpenSSH 9.2).
//
// The tag is an argument of the script's shell. The brackets keep grep from matching itself. The third field
// after the name in /proc/PID/stat is the process group. kill is called without -s, because dash would then
// require a "--" that busybox rejects.
func stopper(tag string) string {
	return fmt.Sprintf(`for f in $(grep -al "[%s]%s" /proc/[0-9]*/cmdline 2>/dev/null); do `+
		`read -r stat 2>/dev/null < "${f%%/cmdline}/stat" || continue; set -- ${stat##*) }; `+
		`[ "$3" -gt 1 ] && kill -TERM "-$3" 2>/dev/null || continue; `+
		`(i=0; while [ $i -lt %d ] && kill -0 "-$3"; do sleep 1; i=$((i + 1)); done; kill -KILL "-$3") </dev/null >/dev/null 2>&1 & `+
		`done`, tag[:1], tag[1:], stopGrace)
}

// stop terminates a task on the machine. It gives up after stopTimeout so that an unreachable machine does not
// block the caller. Stops are serialized so that canceling many scripts does not exceed sshd's session limit.
func (c *Client) stop(ctx context.Context, t task) {
	if t.tag == "" {
		return
	}
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), stopTimeout)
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

// stopSession opens a session for stopping a script without waiting for a free slot. If sshd allows no more
// sessions, it uses a separate connection.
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
	// Kind is the value of $TERM. If it is empty, no pseudo-terminal is requested and Stdin is a pipe that may
	// reach EOF.
	Kind          string
	Rows, Columns int
	// Resized delivers the new size, as rows and columns, whenever it changes. It may be nil.
	Resized <-chan [2]int
}

// Shell runs command under the SSH user's account and connects it directly to the terminal. An empty command
// starts the login shell. Shell returns the exit code, or -1 if ctx was canceled or the connection was lost (a
// *LostError). An unresponsive machine is considered lost after 35 s.
func (c *Client) Shell(ctx context.Context, command string, t Terminal) (exitCode int, err error) {
	session, err := c.newSession(ctx)
	if err != nil {
		return -1, c.connectError(err)
	}
	defer func() {
		go session.Close() // in the background, because Close can block if the machine hangs
		c.sessions.closed(true)
	}()
	session.Stdin, session.Stdout, session.Stderr = t.Stdin, t.Stdout, t.Stderr
	if t.Kind != "" {
		if err := session.RequestPty(t.Kind, t.Rows, t.Columns, ssh.TerminalModes{}); err != nil {
			return -1, c.commandError("terminal allocation", "", c.cause(err))
		}
	}
	start := session.Shell
	if command != "" {
		start = func() error { return session.Start(command) }
	}
	if err := start(); err != nil {
		return -1, c.commandError("starting the shell", command, c.cause(err))
	}
	ended := make(chan error, 1)
	go func() { ended <- session.Wait() }()
	for {
		select {
		case err := <-ended:
			return endOfShell(c.cause(err))
		case size := <-t.Resized:
			_ = session.WindowChange(size[0], size[1]) // best effort; a failure only affects line wrapping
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
