package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// sudoMissing is the exit code of the probe where there is no sudo; sudo's own is 1.
const sudoMissing = 3

const (
	// probeFree asks whether sudo works without a password; -k disregards that
	// the user may have typed it a moment ago.
	probeFree = `command -v sudo >/dev/null || exit 3; exec sudo -n -k -- true`
	// probePassword tries a password once: after its line the input ends, so that
	// sudo cannot take what follows for a second and third try.
	probePassword = `exec sudo -S -k -p "" -- true`
)

// sudoState remembers how sudo makes us root on this connection.
type sudoState struct {
	turn chan struct{} // holds one token: who has it may probe
	how  *become
}

func newSudoState() sudoState {
	s := sudoState{turn: make(chan struct{}, 1)}
	s.turn <- struct{}{}
	return s
}

// asUser finds out how a script's user is reached; the answer for root is asked
// once a connection. Asking apart from the script keeps what sudo says and what
// a script says from being mixed up.
func (c *Client) asUser(ctx context.Context, root bool) (become, error) {
	if !root || c.host.user() == defaultUser {
		return become{}, nil
	}
	select {
	case <-c.sudo.turn:
		defer func() { c.sudo.turn <- struct{}{} }()
	case <-ctx.Done():
		return become{}, context.Cause(ctx)
	}
	if c.sudo.how == nil {
		how, err := c.probeSudo(ctx)
		if err != nil {
			return become{}, err
		}
		c.sudo.how = &how
	}
	return *c.sudo.how, nil
}

func (c *Client) probeSudo(ctx context.Context) (become, error) {
	stderr, err := c.probe(ctx, probeFree, "")
	if err == nil {
		return become{prefix: []string{"sudo", "-n", "--"}}, nil
	}
	var failed *CommandError
	if !errors.As(err, &failed) || failed.ExitCode < 0 {
		return become{}, err
	}
	cause := sudoCause(failed)
	password := c.host.SudoPassword
	if cause == ErrSudoMissing || cause == ErrSudoNeedsTerminal || cause == ErrNotInSudoers || password == "" {
		return become{}, &SudoError{User: c.host.user(), Stderr: stderr, Err: cause}
	}
	stderr, err = c.probe(ctx, probePassword, password+"\n")
	switch {
	case err == nil:
		return become{prefix: []string{"sudo", "-S", "-k", "-p", "", "--"}, password: password}, nil
	case !errors.As(err, &failed) || failed.ExitCode < 0:
		return become{}, err
	}
	return become{}, &SudoError{User: c.host.user(), Stderr: stderr, Err: sudoCause(failed)}
}

func (c *Client) probe(ctx context.Context, program, input string) (stderr string, err error) {
	result, err := c.exec(ctx, task{
		step:    "sudo",
		command: become{}.command(program),
		shown:   program,
		input:   strings.NewReader(input),
		limit:   DefaultLimit,
	})
	var failed *CommandError
	if errors.As(err, &failed) {
		return failed.Stderr, err
	}
	return string(result.Stderr), err
}

// sudoCause reads what sudo said: it has one exit code for all of its refusals.
// The words are those of sudo 1.8 to 1.9 and of sudo-rs, in English (LC_ALL=C);
// unknown words are ErrSudoRefused, with the words.
func sudoCause(e *CommandError) error {
	stderr := strings.ToLower(e.Stderr)
	for _, known := range []struct {
		words string
		cause error
	}{
		{"not in the sudoers", ErrNotInSudoers},
		{"may not run sudo", ErrNotInSudoers},
		{"not allowed to", ErrNotInSudoers},
		{"i'm afraid i can't do that", ErrNotInSudoers},
		{"must have a tty", ErrSudoNeedsTerminal},
		{"incorrect password", ErrSudoWrongPassword},
		{"incorrect authentication", ErrSudoWrongPassword},
		{"try again", ErrSudoWrongPassword},
		{"no password was provided", ErrSudoWrongPassword},
		{"password is required", ErrSudoNeedsPassword},
		{"authentication is required", ErrSudoNeedsPassword},
	} {
		if strings.Contains(stderr, known.words) {
			return known.cause
		}
	}
	if e.ExitCode == sudoMissing {
		return ErrSudoMissing
	}
	return ErrSudoRefused
}

// loaderFailed is the loader's exit code where a script did not arrive whole.
const loaderFailed = 125

// startMark is the line that the loader waits for where sudo reads a password
// from the same input: whether sudo took the password line or left it, the
// script begins after this line.
const startMark = "weir-script"

// loader is a shell program that takes exactly n bytes of script from its
// input, runs them in its own shell, and leaves the rest of the input to them.
//
// A shell that were given the script on its input would read ahead into what
// follows (dash does), and so do some implementations of `head -c`: busybox'
// loses what follows. dd reads what it is told to and no more. The script is
// kept in a variable, not in a file: nothing is left behind when the machine or
// the connection dies, a full disk does not matter, and secrets touch no disk.
//
// "#" keeps the trailing newlines from being stripped; it is an empty comment
// after the script. The one argument is the run's tag (see session.go), which is
// nothing to the script. It is printed first: what came before it is the login
// shell's own, and not of the script (see dial.go). The text holds no single quote and no newline, so that any
// login shell passes it on as it is.
func loader(n int, marked bool) string {
	var b strings.Builder
	b.WriteString(`echo "$1"; shift; PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; export PATH; `)
	if marked {
		fmt.Fprintf(&b, `IFS= read -r weir; [ "$weir" = %s ] || IFS= read -r weir; `, startMark)
		fmt.Fprintf(&b, `[ "$weir" = %s ] || { echo "the script did not arrive" >&2; exit %d; }; `, startMark, loaderFailed)
	}
	fmt.Fprintf(&b, `weir=$(dd bs=%d count=1 iflag=fullblock 2>/dev/null; echo "#"); `, n)
	fmt.Fprintf(&b, `[ "${#weir}" -eq %d ] || { echo "the script arrived cut: ${#weir} of %d bytes" >&2; exit %d; }; `, n+1, n+1, loaderFailed)
	b.WriteString(`eval "$weir"`)
	return b.String()
}

// become says how a command runs as the wanted user.
type become struct {
	prefix   []string // sudo and its options; empty where we are that user already
	password string   // what sudo reads first; empty where it does not ask
}

// shown is the command line for people: the loader's text would not help them.
func (b become) shown() string {
	return QuoteAll(append(append([]string{}, b.prefix...), "env", "LC_ALL=C", "sh")...)
}

// command runs a shell program as the wanted user, with messages in English;
// args are the program's.
func (b become) command(program string, args ...string) string {
	words := append([]string{"exec"}, b.prefix...)
	words = append(words, "env", "LC_ALL=C", "sh", "-c", program, "weir")
	return QuoteAll(append(words, args...)...)
}

// load makes the command and the whole input for a script.
func (b become) load(s Script, tag string) (command string, input io.Reader) {
	text := s.Text
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	head := text
	if b.password != "" {
		head = b.password + "\n" + startMark + "\n" + text
	}
	input = strings.NewReader(head)
	if s.Stdin != nil {
		input = io.MultiReader(input, s.Stdin)
	}
	return b.command(loader(len(text), b.password != ""), tag), input
}
