package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"weir/provision/internal/terminal"
)

const (
	// proxyExitTimeout is how long a ProxyCommand has to exit after it has closed its output or received SIGHUP. It
	// normally exits immediately.
	proxyExitTimeout = time.Second
	// maxProxyStderr is the number of bytes kept from the end of a ProxyCommand's stderr. It leaves room for the rest
	// of the message within the limit of Plain.
	maxProxyStderr = 800
)

// ignoreInterrupt runs its arguments with SIGINT ignored. Ctrl-C reaches the whole foreground process group, and weir
// still needs the connection afterwards to stop its scripts and release its locks.
const ignoreInterrupt = `trap "" INT; exec "$@"`

// proxyConn is a connection through the standard input and output of a ProxyCommand.
type proxyConn struct {
	stdin, stdout *os.File
	stderr        tailBuffer
	address       forwardAddr

	hangUp context.CancelFunc
	exited chan struct{}
	state  *os.ProcessState // valid once exited is closed
}

// startProxy runs the ProxyCommand of h in the user's shell, as ssh does. The command runs until Close is called.
func startProxy(h Host) (*proxyConn, error) {
	line, err := h.proxyCommand()
	if err != nil {
		return nil, err
	}
	childIn, stdin, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer childIn.Close()
	stdout, childOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, stdin.Close())
	}
	defer childOut.Close()

	ctx, hangUp := context.WithCancel(context.Background())
	c := &proxyConn{
		stdin: stdin, stdout: stdout, address: forwardAddr(h.hostport()),
		hangUp: hangUp, exited: make(chan struct{}),
	}
	shell := cmp.Or(os.Getenv("SHELL"), "/bin/sh")
	command := exec.CommandContext(ctx, "/bin/sh", "-c", ignoreInterrupt, "sh", shell, "-c", "exec "+line)
	command.Stdin = childIn
	command.Stdout = childOut
	command.Stderr = &c.stderr
	command.WaitDelay = proxyExitTimeout
	terminal.ShareOrDetach(command) // the command may prompt for a password or a second factor
	command.Cancel = func() error { return terminal.Signal(command, syscall.SIGHUP) }
	if err := command.Start(); err != nil {
		close(c.exited)
		return nil, errors.Join(fmt.Errorf("start the ProxyCommand: %w", err), c.Close())
	}
	go c.wait(ctx, command)
	return c, nil
}

func (c *proxyConn) wait(ctx context.Context, command *exec.Cmd) {
	defer close(c.exited)
	_ = command.Wait() // the state has the result
	c.state = command.ProcessState
	if ctx.Err() != nil {
		_ = terminal.Signal(command, syscall.SIGKILL) // its children may have ignored SIGHUP
	}
}

func (c *proxyConn) Read(p []byte) (int, error) {
	n, err := c.stdout.Read(p)
	return n, c.explain(err)
}

func (c *proxyConn) Write(p []byte) (int, error) {
	n, err := c.stdin.Write(p)
	return n, c.explain(err)
}

// explain replaces the error of a pipe that the command has closed with the command's exit status and stderr.
func (c *proxyConn) explain(err error) error {
	if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.EPIPE) {
		return err
	}
	status := "closed its output"
	select {
	case <-c.exited:
		status = "ended with " + c.state.String()
	case <-time.After(proxyExitTimeout):
	}
	return &proxyExitError{status: status, stderr: SummarizeStderr(c.stderr.String())}
}

// Close ends the command with SIGHUP, as ssh does, and kills it after proxyExitTimeout.
func (c *proxyConn) Close() error {
	_ = c.stdin.Close() // these fail only if Close is called again
	_ = c.stdout.Close()
	c.hangUp()
	<-c.exited
	return nil
}

func (c *proxyConn) LocalAddr() net.Addr                { return forwardAddr("ProxyCommand") }
func (c *proxyConn) RemoteAddr() net.Addr               { return c.address }
func (c *proxyConn) SetReadDeadline(t time.Time) error  { return c.stdout.SetReadDeadline(t) }
func (c *proxyConn) SetWriteDeadline(t time.Time) error { return c.stdin.SetWriteDeadline(t) }

func (c *proxyConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// proxyExitError is the end of a connection through a ProxyCommand. It omits the command, which may contain a token.
type proxyExitError struct{ status, stderr string }

func (e *proxyExitError) Error() string {
	if e.stderr == "" {
		return "ProxyCommand " + e.status
	}
	return "ProxyCommand " + e.status + ": " + e.stderr
}

func (e *proxyExitError) Unwrap() error { return io.EOF }

// withProxyStderr adds the stderr of a ProxyCommand to the error of a handshake that did not complete. A command that
// waits, for example for a login in the browser, explains that only there.
func withProxyStderr(conn net.Conn, err error) error {
	proxy, proxied := conn.(*proxyConn)
	_, explained := errors.AsType[*proxyExitError](err)
	if !proxied || explained {
		return err
	}
	stderr := SummarizeStderr(proxy.stderr.String())
	if stderr == "" {
		return err
	}
	if unreachable, ok := err.(*UnreachableError); ok {
		return &UnreachableError{Err: fmt.Errorf("%w; ProxyCommand printed: %s", unreachable.Err, stderr)}
	}
	return err
}

// tailBuffer keeps the last maxProxyStderr bytes that were written to it. It is safe for concurrent use.
type tailBuffer struct {
	mu   sync.Mutex
	data []byte
}

func (b *tailBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.data = append(b.data, p...)
	b.data = b.data[max(0, len(b.data)-maxProxyStderr):]
	return len(p), nil
}

func (b *tailBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.data)
}
