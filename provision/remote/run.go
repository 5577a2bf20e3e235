package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"
)

// Run runs a script as the SSH user, or as root if s.Root is set. It returns when the script has exited and all
// of its output has been received.
//
// In addition to the errors documented on Runner, the *CommandError wraps a *SudoError if sudo fails, a
// *LimitError if the output is too large, and a *LostError if the connection breaks while the script is
// running. In the last case the outcome of the script is unknown.
//
// When ctx ends, Run sends SIGTERM to the script's process group, followed by SIGKILL 5 s later. It returns the
// wrapped context error within a scaled 2 s, even if the machine is unresponsive. A script that could not be
// signaled exits on its next read or write, because its pipes are closed.
//
// If reading s.Stdin fails, the script sees an early EOF and Run returns the read error. The script cannot
// distinguish that from complete input, so the data must include its own length or digest. Stdin is streamed,
// not buffered. A blocked read may still complete shortly after Run has returned.
func (c *Client) Run(ctx context.Context, s Script) (Result, error) {
	if strings.ContainsRune(s.Text, 0) {
		return Result{}, c.commandError(s.Step, "", errors.New("script contains a NUL byte"))
	}
	if s.Root && c.host.user() != defaultUser {
		return c.runWithSudo(ctx, s)
	}
	return c.run(ctx, become{}, s)
}

// run runs a script as the user that how describes.
func (c *Client) run(ctx context.Context, how become, s Script) (Result, error) {
	limit := s.Limit
	if limit == 0 {
		limit = DefaultLimit
	}
	tag := newTag()
	return c.exec(ctx, task{
		step: s.Step, command: how.loader(tag), shown: how.shown(), become: how, tag: tag,
		input: how.input(s), limit: limit, line: s.Line, onExit: s.OnExit,
	})
}

// notStarted returns connection errors unchanged and wraps all others in a CommandError for step.
func (c *Client) notStarted(step string, err error) error {
	var connect *ConnectError
	if errors.As(err, &connect) {
		return err
	}
	return c.commandError(step, "", err)
}

func (c *Client) commandError(step, command string, err error) *CommandError {
	return &CommandError{Machine: c.Machine(), Step: step, Command: command, ExitCode: -1, Err: err}
}

// task is a command to run in one session.
type task struct {
	step    string
	command string // command line sent to sshd
	shown   string // command line shown in messages
	become  become
	tag     string // identifies the process on the machine; empty for short commands
	input   io.Reader
	limit   int64
	line    func(string)
	onExit  func()
}

// exec runs a task. Cancellation of ctx and an exceeded output limit both stop it through a single derived
// context, whose cause records the reason.
func (c *Client) exec(ctx context.Context, t task) (Result, error) {
	if err := c.acquire(ctx); err != nil {
		return Result{}, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	running := c.spares.take(ctx, t)
	if running == nil {
		running = c.launch(ctx, t)
	}
	out := running.stdout
	out.attach(t, stop)
	if err := running.start(ctx); err != nil {
		return Result{}, err
	}
	c.spares.refill(ctx, c, t)
	err := running.wait(ctx)
	stdout, limitErr := out.close(err == nil)
	if limitErr != nil {
		err = limitErr
	}
	if err == nil {
		err = out.greeting.checkEnded()
	}
	inputErr := running.inputError()
	if err == nil && inputErr == nil {
		return Result{Stdout: stdout, Stderr: running.stderr.bytes(), Greeting: out.greeting.text()}, nil
	}
	failed := c.commandError(t.step, t.shown, inputErr)
	failed.Stderr = string(running.stderr.bytes())
	failed.explain(err)
	return Result{}, failed
}

// explain records in e how the command ended. An input error that is already in e.Err takes precedence, because
// it is the cause of any later failure.
func (e *CommandError) explain(err error) {
	var exit *ssh.ExitError
	switch {
	case errors.As(err, &exit) && exit.Signal() == "":
		e.ExitCode = exit.ExitStatus()
	case e.Err != nil || err == nil:
	case exit != nil:
		e.Err = fmt.Errorf("killed by signal %s", exit.Signal())
	default:
		e.Err = err
	}
}

const (
	// maxLine is the maximum line length in bytes when output is streamed line by line.
	maxLine = 1 << 20
	// stderrKept is the number of trailing bytes of stderr that are retained. The last lines of a failed script
	// are the most useful.
	stderrKept = 64 << 10
)

var errStopped = errors.New("the script was stopped")

// output collects a script's stdout and stops the script if it exceeds the limit.
type output struct {
	mu sync.Mutex
	// greeting holds the login shell's output, which precedes the script's.
	greeting greeting
	// These are set by attach. Until then, only the greeting can arrive.
	limit int64
	line  func(string)
	stop  func(error)

	written int64
	buf     bytes.Buffer // all output, or only the incomplete last line if streaming
	failed  error
}

// attach directs the output to a task.
func (o *output) attach(t task, stop func(error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.limit, o.line, o.stop = t.limit, t.line, stop
	if o.failed != nil {
		stop(o.failed)
	}
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failed != nil {
		return 0, o.failed
	}
	own, err := o.greeting.pass(p)
	if err != nil {
		return 0, o.fail(err)
	}
	if o.written += int64(len(own)); o.written > o.limit {
		return 0, o.fail(&LimitError{What: "standard output", Limit: o.limit})
	}
	if o.line == nil {
		o.buf.Write(own)
		return len(p), nil
	}
	return len(p), o.lines(own)
}

// lines passes complete lines to the callback and buffers the remainder.
func (o *output) lines(p []byte) error {
	for {
		end := bytes.IndexByte(p, '\n')
		if o.buf.Len()+max(end, 0) > maxLine || end < 0 && o.buf.Len()+len(p) > maxLine {
			return o.fail(&LimitError{What: "a line of standard output", Limit: maxLine})
		}
		if end < 0 {
			o.buf.Write(p)
			return nil
		}
		o.buf.Write(p[:end])
		o.line(o.buf.String())
		o.buf.Reset()
		p = p[end+1:]
	}
}

func (o *output) fail(err error) error {
	o.failed = err
	o.stop(err)
	return err
}

// close finishes the output and returns the buffered data. The line callback is not called after close returns.
// If flush is set, a final unterminated line is passed to it first.
func (o *output) close(flush bool) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failed != nil {
		return nil, o.failed
	}
	o.failed = errStopped
	if o.line == nil {
		return o.buf.Bytes(), nil
	}
	if flush && o.buf.Len() > 0 {
		o.line(o.buf.String())
	}
	return nil, nil
}

// tail is a writer that keeps the last stderrKept bytes written to it.
type tail struct {
	mu  sync.Mutex
	buf []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, p[max(0, len(p)-stderrKept):]...)
	if extra := len(t.buf) - stderrKept; extra > stderrKept { // compact only occasionally, not on every write
		t.buf = append(t.buf[:0], t.buf[extra:]...)
	}
	return len(p), nil
}

func (t *tail) bytes() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return bytes.Clone(t.buf[max(0, len(t.buf)-stderrKept):])
}
