package remote

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
)

// The causes that a ConnectError wraps. Decide on these, never on text.
var (
	// ErrNoHostKey says that a Host neither pins a key nor names a known_hosts file.
	ErrNoHostKey = errors.New("no host key is pinned and no known_hosts file is named")
	// ErrNoCredentials says that a Host sets no way to authenticate.
	ErrNoCredentials = errors.New("no private key, agent or password is set")
	// ErrPassphraseMissing says that a private key is encrypted and no passphrase is set.
	ErrPassphraseMissing = errors.New("the private key is encrypted and no passphrase is set")
	// ErrAgentOnly says that only an agent can sign with a key: its file holds the
	// public half, or it is in a hardware token.
	ErrAgentOnly = errors.New("an SSH agent must hold this key, and none does")
	// ErrPassphraseWrong says that the passphrase does not open the private key.
	ErrPassphraseWrong = errors.New("the passphrase does not open the private key")
	// ErrClosed says that the connection was closed on this side.
	ErrClosed = errors.New("the connection is closed")
)

// The causes for which sudo does not make us root; a SudoError wraps one.
var (
	ErrSudoMissing       = errors.New("sudo is not installed")
	ErrSudoNeedsPassword = errors.New("sudo asks for a password")
	ErrSudoNeedsTerminal = errors.New("sudo asks for a terminal")
	ErrSudoWrongPassword = errors.New("sudo does not accept the password")
	ErrNotInSudoers      = errors.New("the user may not use sudo")
	ErrSudoRefused       = errors.New("sudo refused")
)

// UnreachableError says that no SSH connection came about, or that an open one
// was lost: the name does not resolve, nothing listens, nothing answers.
type UnreachableError struct{ Err error }

func (e *UnreachableError) Error() string { return "unreachable: " + Plain(e.reason()) }

// reason leaves out of a failed dial the address, which the message around it has.
func (e *UnreachableError) reason() string {
	dial, ok := errors.AsType[*net.OpError](e.Err)
	if !ok || dial.Op != "dial" {
		return e.Err.Error()
	}
	if _, ours := errors.AsType[syscall.Errno](dial.Err); ours || dial.Timeout() {
		return Reason(dial.Err)
	}
	return dial.Err.Error() // from a jump host: which one matters
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// LostError says that an open connection ended without being asked to.
type LostError struct{ Err error }

func (e *LostError) Error() string { return "connection lost: " + Plain(e.Err.Error()) }
func (e *LostError) Unwrap() error { return e.Err }

// HostKeyError says that a machine offered a key other than the expected ones:
// it was reinstalled, or it is another machine.
type HostKeyError struct {
	// Offered is the key's type and SHA256 fingerprint, as ssh-keygen -l prints it.
	Offered string
	// Expected are the keys that would have been accepted, in the same form.
	Expected []string
	// Revoked says that the offered key is marked as revoked.
	Revoked bool
	// File is the known_hosts file that expects them, and Name what it calls the
	// machine; both are empty where keys are pinned.
	File, Name string
}

func (e *HostKeyError) Error() string {
	if e.Revoked {
		return "host key is revoked: " + e.Offered
	}
	return fmt.Sprintf("host key mismatch: offered %s, expected %s", e.Offered, strings.Join(e.Expected, " or "))
}

// UnknownHostError says that the known_hosts file has no key for a machine.
type UnknownHostError struct {
	// Offered is the key's type and SHA256 fingerprint.
	Offered string
	// File is the known_hosts file that was asked, Name what it would call the
	// machine.
	File, Name string
}

func (e *UnknownHostError) Error() string {
	return fmt.Sprintf("unknown host: %s has no key for %s; it offered %s", e.File, e.Name, e.Offered)
}

// AuthError says that a machine did not let the user in.
type AuthError struct {
	User string
	// Tried are the SSH methods that were tried: "publickey", "password",
	// "keyboard-interactive".
	Tried []string
	// Allowed are the methods that the machine said it accepts.
	Allowed []string
	// Unusable are the keys that could not be offered, each with the reason.
	Unusable []string
	Err      error
}

func (e *AuthError) Error() string {
	s := fmt.Sprintf("authentication failed for user %s: tried %s; the machine accepts %s",
		e.User, list(e.Tried), Plain(list(e.Allowed)))
	if len(e.Unusable) > 0 {
		s += "; not offered: " + strings.Join(e.Unusable, ", ")
	}
	return s
}

func (e *AuthError) Unwrap() error { return e.Err }

// SudoError says why a user who logged in cannot become root.
type SudoError struct {
	User string
	// Stderr is the output of sudo.
	Stderr string
	// Err is one of the causes ErrSudo... or ErrNotInSudoers.
	Err error
}

func (e *SudoError) Error() string { return e.Cause() + "; " + e.Advice() }

// Cause says what happened, without the advice.
func (e *SudoError) Cause() string {
	s := fmt.Sprintf("user %s cannot become root: %v", e.User, e.Err)
	if stderr := SummarizeStderr(e.Stderr); stderr != "" {
		s += " (" + stderr + ")"
	}
	return s
}

func (e *SudoError) Unwrap() error { return e.Err }

// SessionLimitError says that sshd lets one connection have fewer sessions at a
// time than weir needs.
type SessionLimitError struct {
	// Allowed is the number of sessions that sshd allows to be open.
	Allowed int
	Err     error
}

func (e *SessionLimitError) Error() string {
	return fmt.Sprintf("too few sessions: sshd there allows a connection %d at a time, and weir needs %d", e.Allowed, neededSessions)
}

func (e *SessionLimitError) Unwrap() error { return e.Err }

// LimitError says that a machine sent more than it may.
type LimitError struct {
	// What was too long: "standard output" or "a line of standard output".
	What string
	// Limit is in bytes.
	Limit int64
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("%s is longer than %d bytes", e.What, e.Limit)
}

func list(words []string) string {
	if len(words) == 0 {
		return "nothing"
	}
	return strings.Join(words, ", ")
}

// Advice says what to do about it.
func (e *SudoError) Advice() string {
	switch e.Err {
	case ErrSudoMissing:
		return "install sudo there or log in as root"
	case ErrSudoNeedsPassword:
		return "set sudoPassword: bin/ops secret set sudoPassword"
	case ErrSudoNeedsTerminal:
		return "run visudo there as root, and add the line Defaults:" + sudoersName(e.User) + " !requiretty"
	case ErrSudoWrongPassword:
		return "it is that user's own, or root's where sudoers has targetpw or rootpw, as on openSUSE; set sudoPassword: bin/ops secret set sudoPassword"
	case ErrNotInSudoers:
		return "add the user to the group sudo there (wheel on Red Hat) or log in as root"
	}
	return "run sudo -v there as that user to see why"
}

// sudoersName is a user as sudoers takes one: in quotes where it has characters that
// mean something there.
func sudoersName(user string) string {
	if strings.ContainsAny(user, "@") {
		return `"` + user + `"`
	}
	return user
}
