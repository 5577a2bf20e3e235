package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// The probe's exit codes if sudo is not installed, and if its rules list only some commands. sudo itself exits with 1.
const (
	sudoMissing     = 3
	sudoCommandList = 4
)

const (
	// probeFree checks whether sudo works without a password. -k ignores cached credentials. It runs the same
	// programs as a script, because sudoers may allow only some. sudo asks for a password before it refuses a
	// command, so only its list of rules, without their run-as users, shows whether a password would help.
	probeFree = `command -v sudo >/dev/null || exit 3; sudo -n -k -- env LC_ALL=C sh -c true && exit; ` +
		`rules=$(sudo -n -l 2>/dev/null) || exit 1; echo "$rules" | sed "s/([^)]*)//g" | grep -qw ALL || exit 4; exit 1`
	// probePassword tries a password exactly once. The input ends after the password, so sudo cannot consume
	// further lines as retries.
	probePassword = `exec sudo -S -k -p "" -- env LC_ALL=C sh -c true`
)

// sudoState caches how to become root on this connection.
type sudoState struct {
	turn chan struct{} // holds one token, which must be taken before probing
	how  *become
}

func newSudoState() sudoState {
	s := sudoState{turn: make(chan struct{}, 1)}
	s.turn <- struct{}{}
	return s
}

// runWithSudo runs a script as root. Without a password, there is only one way to call sudo, so the probe is needed
// only to explain a failure. That saves three round trips at the start of each command.
func (c *Client) runWithSudo(ctx context.Context, s Script) (Result, error) {
	if c.host.SudoPassword != "" {
		how, err := c.asRoot(ctx)
		if err != nil {
			return Result{}, c.sudoFailed(s.Step, err)
		}
		return c.run(ctx, how, s)
	}
	result, err := c.run(ctx, withoutPassword(), s)
	if failed, ok := errors.AsType[*CommandError](err); !ok || failed.ExitCode < 0 {
		return result, err
	}
	_, probeErr := c.asRoot(ctx)
	if _, refused := errors.AsType[*SudoError](probeErr); refused {
		return Result{}, c.sudoFailed(s.Step, probeErr)
	}
	return result, err
}

// sudoFailed attributes the error of a probe to the step that needed it.
func (c *Client) sudoFailed(step string, err error) error {
	if failed, ok := errors.AsType[*CommandError](err); ok {
		return c.commandError(step, failed.Command, failed.Err)
	}
	return c.notStarted(step, err)
}

// withoutPassword ignores cached credentials, so that a script cannot depend on the user's other sessions.
func withoutPassword() become { return become{prefix: []string{"sudo", "-n", "-k", "--"}} }

// asRoot returns how to run a command as root. sudo is probed once per connection, separately from any script, so
// that its output cannot be confused with a script's.
func (c *Client) asRoot(ctx context.Context) (become, error) {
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
		return withoutPassword(), nil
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
	case cause != ErrSudoCommandList:
		cause = sudoCause(failed)
	}
	return become{}, &SudoError{User: c.host.user(), Stderr: stderr, Err: cause}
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

// sudoCause classifies a sudo failure by its stderr, because sudo uses the same exit code for all failures. It
// recognizes the English (LC_ALL=C) messages of sudo 1.8 to 1.9 and of sudo-rs, and returns ErrSudoRefused for
// anything else.
func sudoCause(e *CommandError) error {
	if e.ExitCode == sudoCommandList {
		return ErrSudoCommandList
	}
	stderr := strings.ToLower(e.Stderr)
	for _, known := range []struct {
		words string
		cause error
	}{
		{"not in the sudoers", ErrNotInSudoers},
		{"may not run sudo", ErrNotInSudoers},
		{"not allowed to execute", ErrSudoCommandList},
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

// loaderFailed is the loader's exit code if the script was truncated in transit.
const loaderFailed = 125

// startMark precedes the script on stdin if a sudo password is sent first. The loader skips to this line, so it
// works whether or not sudo consumed the password.
const startMark = "weir-script"

// defineSync makes `sync FILE` in a script flush only that file. The sync of uutils flushes every disk instead, which
// includes a broker's logs and waits for a hung mount. Ubuntu, which has uutils, installs GNU's as gnusync. A script
// passes "${weir_sync:-sync}" to programs such as find.
const defineSync = `if weir_sync=$(command -v gnusync); then sync() { "$weir_sync" "$@"; }; fi; `

// loader returns a shell program that reads a line with a length from stdin, and then exactly that many bytes of
// script. It evaluates them in the current shell, and leaves the rest of stdin for the script. It does not depend on
// the script, so it can start earlier; see spare.go.
//
// A shell that read the script directly from stdin could read ahead into the data that follows, as dash does.
// So do some implementations of `head -c`, including busybox's. dd reads only what it is told to. The script is
// held in a variable rather than a file, so nothing is left behind if the machine or the connection dies, a
// full disk does not matter, and secrets are never written to disk.
//
// The appended "#" keeps command substitution from stripping trailing newlines, and becomes an empty comment at
// the end of the script. The only argument is the run's tag (see session.go), which is hidden from the script.
// It is printed first to mark the end of the login shell's own output (see dial.go). The program contains no
// single quotes or newlines, so any login shell passes it through unchanged.
func loader(marked bool) string {
	var b strings.Builder
	b.WriteString(`echo "$1"; shift; PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; export PATH; `)
	b.WriteString(defineSync)
	if marked {
		fmt.Fprintf(&b, `IFS= read -r weir; [ "$weir" = %s ] || IFS= read -r weir; `, startMark)
		fmt.Fprintf(&b, `[ "$weir" = %s ] || { echo "script was not received" >&2; exit %d; }; `, startMark, loaderFailed)
	}
	fmt.Fprintf(&b, `read -r weir || exit %d; set -- "$weir"; `, loaderFailed)
	b.WriteString(`weir=$(dd bs="$1" count=1 iflag=fullblock 2>/dev/null; echo "#"); `)
	b.WriteString(`[ "${#weir}" -gt "$1" ] || { echo "script was truncated: received ${#weir} of $1 bytes" >&2; `)
	fmt.Fprintf(&b, `exit %d; }; shift; `, loaderFailed)
	b.WriteString(`eval "$weir"`)
	return b.String()
}

// become describes how to run a command as the target user.
type become struct {
	prefix   []string // sudo and its options; empty if we already are that user
	password string   // sent to sudo first; empty if no password is needed
}

// shown returns the command line for use in messages. It omits the loader, which would not help the reader.
func (b become) shown() string {
	return QuoteAll(append(append([]string{}, b.prefix...), "env", "LC_ALL=C", "sh")...)
}

// command returns a command line that runs a shell program with args as the target user, in the C locale.
func (b become) command(program string, args ...string) string {
	words := append([]string{"exec"}, b.prefix...)
	words = append(words, "env", "LC_ALL=C", "sh", "-c", program, "weir")
	return QuoteAll(append(words, args...)...)
}

// loader returns the command line that runs any script.
func (b become) loader(tag string) string { return b.command(loader(b.password != ""), tag) }

// input returns the loader's complete stdin for running s.
func (b become) input(s Script) io.Reader {
	text := s.Text
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	head := fmt.Sprintf("%d\n%s", len(text), text)
	if b.password != "" {
		head = b.password + "\n" + startMark + "\n" + head
	}
	if s.Stdin == nil {
		return strings.NewReader(head)
	}
	return io.MultiReader(strings.NewReader(head), s.Stdin)
}
