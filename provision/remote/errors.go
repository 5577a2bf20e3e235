package remote

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
)

// Errors that a ConnectError can wrap. Test for them with errors.Is rather than by matching the message.
var (
	// ErrNoHostKey means that a Host has neither a pinned key nor a known_hosts file.
	ErrNoHostKey = errors.New("no pinned host key or known_hosts file is configured")
	// ErrNoCredentials means that a Host has no authentication method configured.
	ErrNoCredentials = errors.New("no private key, agent or password is configured")
	// ErrPassphraseMissing means that a private key is encrypted and no passphrase is set.
	ErrPassphraseMissing = errors.New("the private key is encrypted and no passphrase is set")
	// ErrAgentOnly means that a key can only be used through an agent, because the file contains just the
	// public key or the key is on a hardware token.
	ErrAgentOnly = errors.New("this key can only be used through an SSH agent, but no agent has it loaded")
	// ErrPassphraseWrong means that the passphrase does not decrypt the private key.
	ErrPassphraseWrong = errors.New("wrong passphrase for the private key")
	// ErrClosed means that the connection was closed locally.
	ErrClosed = errors.New("connection closed")
)

// Reasons why sudo can fail. A SudoError wraps one of them.
var (
	ErrSudoMissing       = errors.New("sudo is not installed")
	ErrSudoNeedsPassword = errors.New("sudo requires a password")
	ErrSudoNeedsTerminal = errors.New("sudo requires a terminal")
	ErrSudoWrongPassword = errors.New("sudo rejected the password")
	ErrNotInSudoers      = errors.New("the user is not allowed to use sudo")
	ErrSudoCommandList   = errors.New("sudo allows only some commands, but weir runs shell scripts as root")
	ErrSudoRefused       = errors.New("sudo failed")
)

// UnreachableError means that an SSH connection could not be established or was lost, for example because the
// name does not resolve, the connection is refused or the machine does not respond.
type UnreachableError struct{ Err error }

func (e *UnreachableError) Error() string { return "unreachable: " + Plain(e.reason()) }

// reason returns the cause. For a dial error it omits the address, which the enclosing message already
// includes.
func (e *UnreachableError) reason() string {
	dial, ok := errors.AsType[*net.OpError](e.Err)
	if !ok || dial.Op != "dial" {
		return e.Err.Error()
	}
	if _, ours := errors.AsType[syscall.Errno](dial.Err); ours || dial.Timeout() {
		return Reason(dial.Err)
	}
	return dial.Err.Error() // an error from a jump host; keep the part that identifies the host
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// LostError means that an established connection was closed unexpectedly.
type LostError struct{ Err error }

func (e *LostError) Error() string { return "connection lost: " + Plain(e.Err.Error()) }
func (e *LostError) Unwrap() error { return e.Err }

// HostKeyError means that a machine presented an unexpected host key, either because it was reinstalled or
// because it is a different machine.
type HostKeyError struct {
	// Offered is the key's type and SHA256 fingerprint, as ssh-keygen -l prints it.
	Offered string
	// Expected are the keys that would have been accepted, in the same form.
	Expected []string
	// Revoked is true if the offered key is marked as revoked.
	Revoked bool
	// File is the known_hosts file that lists the expected keys, and Name is the machine's name in that file.
	// Both are empty for pinned keys.
	File, Name string
}

func (e *HostKeyError) Error() string {
	if e.Revoked {
		return "host key is revoked: " + e.Offered
	}
	return fmt.Sprintf("host key mismatch: got %s, expected %s", e.Offered, strings.Join(e.Expected, " or "))
}

// UnknownHostError means that the known_hosts file has no key for a machine.
type UnknownHostError struct {
	// Offered is the key's type and SHA256 fingerprint.
	Offered string
	// File is the known_hosts file that was searched, and Name is the name that was looked up.
	File, Name string
}

func (e *UnknownHostError) Error() string {
	return fmt.Sprintf("unknown host key: %s has no entry for %s; the server offered %s", e.File, e.Name, e.Offered)
}

// AuthError means that SSH authentication failed.
type AuthError struct {
	User string
	// Tried are the SSH methods that were tried: "publickey", "password",
	// "keyboard-interactive".
	Tried []string
	// Allowed are the methods that the server accepts.
	Allowed []string
	// Unusable are the keys that could not be offered, each with the reason.
	Unusable []string
	// Keys is the number of usable keys, of which OfferedKeys were offered.
	Keys, OfferedKeys int
	// TooManyAttempts is true if sshd closed the connection because of its MaxAuthTries.
	TooManyAttempts bool
	Err             error
}

// keysRemain reports whether sshd closed the connection before all keys were offered.
func (e *AuthError) keysRemain() bool {
	return e.TooManyAttempts && e.OfferedKeys > 0 && e.OfferedKeys < e.Keys
}

func (e *AuthError) reason() string {
	switch {
	case e.keysRemain():
		return fmt.Sprintf("sshd closed the connection after %d of %d keys (MaxAuthTries)", e.OfferedKeys, e.Keys)
	case e.TooManyAttempts:
		return "sshd closed the connection after too many failed attempts (MaxAuthTries)"
	}
	return fmt.Sprintf("tried %s; the server accepts %s", list(e.Tried), Plain(list(e.Allowed)))
}

func (e *AuthError) Error() string {
	s := fmt.Sprintf("authentication failed for user %s: %s", e.User, e.reason())
	if len(e.Unusable) > 0 {
		s += "; skipped keys: " + strings.Join(e.Unusable, ", ")
	}
	return s
}

func (e *AuthError) Unwrap() error { return e.Err }

// SudoError explains why an authenticated user cannot become root.
type SudoError struct {
	User string
	// Stderr is the output of sudo.
	Stderr string
	// Err is ErrNotInSudoers or one of the ErrSudo errors.
	Err error
}

func (e *SudoError) Error() string { return e.Cause() + "; " + e.Hint() }

// Cause returns the error message without the advice.
func (e *SudoError) Cause() string {
	s := fmt.Sprintf("user %s cannot become root: %v", e.User, e.Err)
	if e.Err == ErrSudoCommandList { // sudo's own message is about the password
		return s
	}
	if stderr := SummarizeStderr(e.Stderr); stderr != "" {
		s += " (" + stderr + ")"
	}
	return s
}

func (e *SudoError) Unwrap() error { return e.Err }

// SessionLimitError means that sshd allows fewer concurrent sessions per connection than weir needs.
type SessionLimitError struct {
	// Allowed is the number of concurrent sessions that sshd allows.
	Allowed int
	Err     error
}

func (e *SessionLimitError) Error() string {
	return fmt.Sprintf("sshd limits concurrent sessions per connection to %d, but weir needs %d", e.Allowed, neededSessions)
}

func (e *SessionLimitError) Unwrap() error { return e.Err }

// LimitError means that data exceeded a size limit.
type LimitError struct {
	// What names the data that was too long, such as "standard output" or "a line of standard output".
	What string
	// Limit is in bytes.
	Limit int64
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("%s exceeds %d bytes", e.What, e.Limit)
}

func list(words []string) string {
	if len(words) == 0 {
		return "nothing"
	}
	return strings.Join(words, ", ")
}

// Hint returns a suggestion for fixing the error.
func (e *SudoError) Hint() string {
	switch e.Err {
	case ErrSudoMissing:
		return "install sudo on the machine, or connect as root"
	case ErrSudoNeedsPassword:
		return "set the password with `ops secret set sudoPassword`"
	case ErrSudoNeedsTerminal:
		return "run visudo as root on the machine and add this line: Defaults:" + sudoersName(e.User) + " !requiretty"
	case ErrSudoWrongPassword:
		return "sudo expects the user's password, or root's if sudoers sets targetpw or rootpw (as on openSUSE); update it with `ops secret set sudoPassword`"
	case ErrSudoCommandList:
		return "run visudo as root on the machine and add this line: " + sudoersName(e.User) + " ALL=(root) NOPASSWD: ALL"
	case ErrNotInSudoers:
		return "add the user to the sudo group (wheel on Red Hat), or connect as root"
	}
	return "for details, run sudo -v as that user on the machine"
}

// sudoersName formats a user name for sudoers, quoting it if it contains special characters.
func sudoersName(user string) string {
	if strings.ContainsAny(user, "@") {
		return `"` + user + `"`
	}
	return user
}
