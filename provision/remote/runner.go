package remote

import (
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"
)

// Runner runs scripts on one machine. It is the project's only test seam; package remotetest provides a fake.
type Runner interface {
	// Machine returns the machine's name for use in messages.
	Machine() string
	// Run runs a script and waits for it to finish. It returns a *CommandError if the script failed, was killed
	// or exceeded its output limit, and a *ConnectError if the machine could not be reached.
	Run(ctx context.Context, s Script) (Result, error)
}

// Dialer opens connections from a machine, tunneled through its SSH connection.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Connection runs scripts on one machine and dials from it.
type Connection interface {
	Runner
	Dialer
}

// Machines provides the connections to all machines. [Pool] implements it over SSH, and the simulator in memory.
type Machines interface {
	// On returns a connection that is opened on first use.
	On(Host) Connection
	// Connect opens the connection to a machine. It returns a *ConnectError if that fails.
	Connect(context.Context, Host) error
	// ScanKey returns the host key that a machine presents.
	ScanKey(context.Context, Host) (ssh.PublicKey, error)
	Close() error
}

// Script is a POSIX shell script with its input and options.
type Script struct {
	// Step names the script in error messages, such as "observe" or "apply".
	Step string
	// Text is the complete script. Only sync may be redefined before it runs; see defineSync.
	Text string
	// Root runs the script as root, using sudo unless the SSH user is root.
	Root bool
	// Stdin is the script's standard input. If nil, the input is empty.
	Stdin io.Reader
	// Limit is the maximum size of stdout in bytes, or 0 for DefaultLimit. Output from a machine is untrusted,
	// so exceeding the limit is an error rather than a silent truncation.
	Limit int64
	// Line, if set, is called with each line of stdout as it arrives, without the newline. Result.Stdout is
	// then empty.
	Line func(line string)
	// OnExit, if set, is called when the script exits or its session fails, before Run waits for a pending read of Stdin.
	// A caller whose Stdin blocks can close it here, so that Run returns without delay.
	OnExit func()
}

// DefaultLimit is the default maximum size of a script's stdout in bytes. It is many times the size of an
// observation that includes the contents of a few hundred files.
const DefaultLimit = 16 << 20

// Result holds the output of a script that exited with status 0.
type Result struct {
	Stdout []byte
	// Stderr holds the last 64 KiB of standard error.
	Stderr []byte
	// Greeting is the output that the login shell printed before the script started. It is excluded from
	// Stdout, because a startup file that prints something does so for every command.
	Greeting string
}

// ConnectError means that a machine was unreachable or rejected the connection.
type ConnectError struct {
	Machine string
	Address string // host:port
	// Hint suggests what to do next. It may be empty.
	Hint string
	Err  error
}

func (e *ConnectError) Error() string {
	s := fmt.Sprintf("machine %s (%s): %v", e.Machine, e.Address, e.Err)
	if e.Hint != "" {
		s += "; " + e.Hint
	}
	return s
}

func (e *ConnectError) Unwrap() error { return e.Err }

// CommandError means that a script failed.
type CommandError struct {
	Machine string
	Step    string
	// Command is the remote command line, without secrets.
	Command string
	// ExitCode is the script's exit status, or -1 if it did not exit normally.
	ExitCode int
	// Stderr is the retained tail of standard error.
	Stderr string
	// Err is the underlying error, such as a signal, an exceeded limit or a lost connection. It may be nil.
	Err error
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("machine %s: %s failed: %s", e.Machine, e.Step, e.Reason())
}

// Reason describes the failure without the machine and step, for example "exit code 1: no space left".
func (e *CommandError) Reason() string {
	var parts []string
	if e.ExitCode >= 0 {
		parts = append(parts, fmt.Sprintf("exit code %d", e.ExitCode))
	}
	if e.Err != nil {
		parts = append(parts, e.Err.Error())
	}
	if text := SummarizeStderr(e.Stderr); text != "" {
		parts = append(parts, text)
	}
	return strings.Join(parts, ": ")
}

func (e *CommandError) Unwrap() error { return e.Err }

// Quote quotes s as a single POSIX shell word. It panics if s contains a NUL byte, which a shell word cannot
// represent.
func Quote(s string) string {
	if strings.ContainsRune(s, 0) {
		panic("remote: NUL byte in a shell word")
	}
	if s != "" && strings.IndexFunc(s, needsQuote) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// QuoteAll quotes each word and joins the results with spaces.
func QuoteAll(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = Quote(w)
	}
	return strings.Join(quoted, " ")
}

func needsQuote(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	}
	return !strings.ContainsRune("-_./:=@%+,", r)
}

// maxPlainBytes limits the length of a string from a machine in a message. It is enough for any human-readable
// line.
const maxPlainBytes = 1000

// Plain sanitizes text from a machine for use in a message, returning a single printable line truncated to
// about 1 KB. This prevents a machine from injecting control sequences into the terminal that displays its
// errors.
func Plain(text string) string {
	cut := len(text) > maxPlainBytes
	if cut {
		text = text[:maxPlainBytes]
	}
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case r == utf8.RuneError || !unicode.IsPrint(r):
			return '?'
		}
		return r
	}, text)
	if cut {
		text += "..."
	}
	return text
}

// QuoteText quotes a name that a client has chosen for a message, so that no part of it is taken for a command; see package hint.
func QuoteText(text string) string { return strings.ReplaceAll(strconv.Quote(text), "`", `\x60`) }

// Argument quotes a name that a client has chosen for a suggested command. It returns placeholder if the name would not survive
// in a hint, or would be taken for a flag.
func Argument(name, placeholder string) string {
	if name != strings.Join(strings.Fields(Plain(name)), " ") || strings.Contains(name, "`") || strings.HasPrefix(name, "-") {
		return placeholder
	}
	return Quote(name)
}
