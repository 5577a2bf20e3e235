package remote

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/timeout"
)

// Host says how to reach one machine and how to become root on it.
//
// Exactly the authentication methods that are set are offered, in this order:
// agent, private key, password.
type Host struct {
	// Name identifies the machine in messages.
	Name string `json:"name"`
	// Address is a DNS name or an IP address, without a port.
	Address string `json:"address"`
	// Port is sshd's; 0 means 22.
	Port int `json:"port,omitempty"`
	// User logs in; empty means root.
	User string `json:"user,omitempty"`

	// PrivateKey is a key in PEM form; PrivateKeyFile names a file that holds one, or
	// several, one a line, of which those that cannot be used are passed over. A
	// file that holds a public key stands for the agent's, and a certificate beside
	// a key (KEY-cert.pub) is offered too. One of ssh's usual keys in ~/.ssh stands
	// for all of them: it comes first. Behind files come the agent's keys.
	PrivateKey     string `json:"privateKey,omitempty"`
	PrivateKeyFile string `json:"privateKeyFile,omitempty"`
	// Passphrase opens an encrypted private key; where it is not set, the first
	// line of PassphraseFile does, else what $WEIR_SSH_PASSPHRASE holds. A key
	// that an agent holds too needs none.
	Passphrase     string `json:"passphrase,omitempty"`
	PassphraseFile string `json:"passphraseFile,omitempty"`
	// Password is tried for the methods "password" and "keyboard-interactive".
	Password string `json:"password,omitempty"`
	// Agent offers the keys of the agent at AgentSocket, else at $SSH_AUTH_SOCK, that of
	// PrivateKeyFile first. IdentitiesOnly offers only that one: machines limit the number
	// of keys that a client may try. AgentSocket without Agent is for an agent that may be
	// missing; "SSH_AUTH_SOCK" and "none" are what they are in ssh_config's IdentityAgent.
	Agent          bool   `json:"agent,omitempty"`
	AgentSocket    string `json:"agentSocket,omitempty"`
	IdentitiesOnly bool   `json:"identitiesOnly,omitempty"`

	// HostKey pins the machine's public keys, one authorized_keys line each.
	// KnownHosts names a file in OpenSSH's format, or several, one a line; the
	// system's count too, as with ssh. One of the two is required unless
	// InsecureIgnoreHostKey is set, which every connection warns of.
	HostKey               string `json:"hostKey,omitempty"`
	KnownHosts            string `json:"knownHosts,omitempty"`
	InsecureIgnoreHostKey bool   `json:"insecureIgnoreHostKey,omitempty"`
	// HostKeyAlias is the name that KnownHosts has the machine by, where that is
	// neither its address nor its port.
	HostKeyAlias string `json:"hostKeyAlias,omitempty"`
	// RevokedHostKeys names a file with public keys, one a line: no machine may have one.
	RevokedHostKeys string `json:"revokedHostKeys,omitempty"`

	// SudoPassword is given to sudo where User is not root and sudo asks.
	SudoPassword string `json:"sudoPassword,omitempty"`

	// Container says that this computer's container engine made the machine: it is
	// dialled only where its network is here.
	Container bool `json:"container,omitempty"`

	// Jump, when set, is the machine through which this one is reached.
	Jump *Host `json:"jump,omitempty"`
}

// HostDigest tells Hosts apart by all that they say: no secrets in map keys.
type HostDigest [sha256.Size]byte

// Digest fails where the Host could not be dialled for what it says.
func (h Host) Digest() (HostDigest, error) {
	if err := h.check(); err != nil { // a loop of jump hosts has no JSON
		return HostDigest{}, err
	}
	text, err := json.Marshal(h)
	return sha256.Sum256(text), err
}

// Reason returns the root cause of a network error in a few words: "no route to host". Of
// several root causes it names each once, so that ten ways that fail alike give one reason; of answers that did not come
// in time, the one that was waited for longest.
func Reason(err error) string {
	var found []string
	longest := time.Duration(0)
	roots(err, func(root error) {
		if late, is := timeoutOf(root); is {
			longest = max(longest, late.After)
		}
	})
	roots(err, func(root error) {
		if late, is := timeoutOf(root); is && late.After < longest {
			return
		}
		if text := rootText(root); !slices.Contains(found, text) {
			found = append(found, text)
		}
	})
	// That the others were cancelled follows from the one that was not.
	if cancelled := context.Canceled.Error(); len(found) > 1 {
		found = slices.DeleteFunc(found, func(text string) bool { return text == cancelled })
	}
	return strings.Join(found, ", ")
}

// timeoutOf returns the timeout that a root cause stands for, also if it is an SSH connection's.
func timeoutOf(root error) (*timeout.Error, bool) {
	if unreachable, ok := root.(*UnreachableError); ok {
		return errors.AsType[*timeout.Error](unreachable.Err)
	}
	late, ok := root.(*timeout.Error)
	return late, ok
}

// AllRefused says that the connection was refused on every way.
func AllRefused(err error) bool {
	all := err != nil
	roots(err, func(root error) { all = all && Refused(root) })
	return all
}

// roots finds the errors that wrap no other, or whose own words say it best.
func roots(err error, found func(error)) {
	switch e := err.(type) {
	case *UnreachableError, *AuthError, *SudoError, *CommandError, *LostError, *timeout.Error:
		found(err)
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			roots(part, found)
		}
	default:
		if inner := errors.Unwrap(err); inner != nil {
			roots(inner, found)
		} else if err != nil {
			found(err)
		}
	}
}

func rootText(err error) string {
	switch e := err.(type) {
	case *UnreachableError:
		return Plain(e.reason())
	case *AuthError, *SudoError, *CommandError, *LostError, *timeout.Error: // plain already, and longer
		return err.Error()
	case *ssh.OpenChannelError:
		if e.Message != "" { // what connect(2) said there
			return Plain(strings.ToLower(e.Message))
		}
	case net.Error:
		if e.Timeout() {
			return "no answer in time"
		}
	}
	return Plain(err.Error())
}

// NoWayError says that an address cannot be reached: not directly, and not
// through any machine.
type NoWayError struct {
	// Address is host:port.
	Address string
	// Err joins why each way failed.
	Err error
}

func (e *NoWayError) Error() string { return "no way to " + e.Address + ": " + Reason(e.Err) }
func (e *NoWayError) Unwrap() error { return e.Err }
