package remote

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Runner runs scripts on one machine. It is the project's one seam for tests:
// package remotetest has the fake.
type Runner interface {
	// Machine is the name that messages call the machine.
	Machine() string
	// Run runs one script and waits for it. A script that ran and failed, was
	// killed, or said more than its limit is a *CommandError; a machine that
	// could not be asked at all is a *ConnectError.
	Run(ctx context.Context, s Script) (Result, error)
}

// Dialer opens connections as seen from a machine, through its SSH connection.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Script is a POSIX sh script and what goes with it.
type Script struct {
	// Step names the script for people ("observe", "apply"); errors carry it.
	Step string
	// Text is the script. It must be complete: nothing is added to it.
	Text string
	// Root runs it as root: directly where the user is root, else with sudo.
	Root bool
	// Stdin is the script's standard input; nil is empty.
	Stdin io.Reader
	// Limit bounds standard output in bytes; 0 means DefaultLimit. More than
	// that is an error, never a silent cut: what a machine sends is distrusted.
	Limit int64
	// Line, when set, is given each line of standard output as it arrives,
	// without its newline, and Result.Stdout stays empty.
	Line func(line string)
}

// DefaultLimit limits the standard output of a script, in bytes: an observation of a few
// hundred files with contents fits many times over.
const DefaultLimit = 16 << 20

// Result holds the output of a script that exited 0.
type Result struct {
	Stdout []byte
	// Stderr is cut to its last 64 KiB.
	Stderr []byte
	// Greeting is the output of the login shell before the script ran, which is no part of
	// Stdout: a start-up file that prints does so at each command.
	Greeting string
}

// ConnectError says that a machine could not be reached or did not let us in.
type ConnectError struct {
	Machine string
	Address string // host:port
	// Hint tells people what to do next; it may be empty.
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

// CommandError says that a script ran and did not succeed.
type CommandError struct {
	Machine string
	Step    string
	// Command is the remote command line, without secrets.
	Command string
	// ExitCode is -1 where the script did not exit by itself.
	ExitCode int
	// Stderr is the end of standard error, as much of it as was kept.
	Stderr string
	// Err is a further error (a signal, a limit, a lost connection); it may be nil.
	Err error
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("machine %s: %s failed: %s", e.Machine, e.Step, e.Why())
}

// Why returns how the command ended, without the machine and the step: "exit code 1: no
// space left".
func (e *CommandError) Why() string {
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

// Quote makes one word of s for a POSIX shell, whatever s holds.
// A NUL byte cannot be part of a word and is a programming error: it panics.
func Quote(s string) string {
	if strings.ContainsRune(s, 0) {
		panic("remote: NUL byte in a shell word")
	}
	if s != "" && strings.IndexFunc(s, needsQuote) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// QuoteAll quotes each word and joins them by spaces.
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

// saidLimit bounds, in bytes, one thing that a machine says in a message: long
// enough for each line that a program has for people.
const maxPlainBytes = 1000

// Plain returns a machine's text in a form for messages: one line that can be printed, of a
// kilobyte at most. A terminal obeys what it prints, and a machine must not move the cursor
// of the terminal that shows its errors.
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
