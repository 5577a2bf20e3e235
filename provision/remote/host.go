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

	"weir/provision/remote/timeout"
)

// Host describes how to connect to a machine over SSH and how to become root on it.
//
// Only the configured authentication methods are offered, in this order: agent, private key, password.
type Host struct {
	// Name identifies the machine in messages.
	Name string `json:"name"`
	// Address is a DNS name or an IP address, without a port.
	Address string `json:"address"`
	// Port is the SSH port. It defaults to 22.
	Port int `json:"port,omitempty"`
	// User is the SSH user. It defaults to root.
	User string `json:"user,omitempty"`

	// PrivateKey is a private key in PEM format. PrivateKeyFile is the path of a key file, or several paths,
	// one per line, in which case unusable keys are skipped. A file that contains a public key selects the
	// matching key in the agent. A certificate next to a key (KEY-cert.pub) is offered too. If the file is one
	// of ssh's default keys in ~/.ssh, it is tried first, followed by the other default keys. The agent's keys
	// are tried after the files.
	PrivateKey     string `json:"privateKey,omitempty"`
	PrivateKeyFile string `json:"privateKeyFile,omitempty"`
	// Passphrase decrypts an encrypted private key. If it is not set, the first line of PassphraseFile is used,
	// and otherwise $WEIR_SSH_PASSPHRASE. No passphrase is needed for a key that is loaded in an agent.
	Passphrase     string `json:"passphrase,omitempty"`
	PassphraseFile string `json:"passphraseFile,omitempty"`
	// Password is used for the "password" and "keyboard-interactive" methods.
	Password string `json:"password,omitempty"`
	// Agent offers the keys of the SSH agent at AgentSocket, which defaults to $SSH_AUTH_SOCK, starting with
	// the key that matches PrivateKeyFile. IdentitiesOnly offers only that key, because servers limit the
	// number of keys that a client may try. Setting AgentSocket without Agent makes the agent optional. The
	// values "SSH_AUTH_SOCK", "$NAME" and "none" have the same meaning as for IdentityAgent in ssh_config.
	Agent          bool   `json:"agent,omitempty"`
	AgentSocket    string `json:"agentSocket,omitempty"`
	IdentitiesOnly bool   `json:"identitiesOnly,omitempty"`

	// HostKey pins the machine's public host keys, one per line in authorized_keys format. KnownHosts is the
	// path of an OpenSSH known_hosts file, or several paths, one per line. As with ssh, the system-wide files
	// are also used. One of the two is required unless InsecureIgnoreHostKey is set, which logs a warning on
	// every connection.
	HostKey               string `json:"hostKey,omitempty"`
	KnownHosts            string `json:"knownHosts,omitempty"`
	InsecureIgnoreHostKey bool   `json:"insecureIgnoreHostKey,omitempty"`
	// HostKeyAlias is the name to look up in KnownHosts instead of the machine's address and port.
	HostKeyAlias string `json:"hostKeyAlias,omitempty"`
	// RevokedHostKeys is the path of a file of revoked public keys, one per line. A machine that presents one
	// of them is rejected.
	RevokedHostKeys string `json:"revokedHostKeys,omitempty"`

	// SudoPassword is passed to sudo if User is not root and sudo prompts for a password.
	SudoPassword string `json:"sudoPassword,omitempty"`

	// Container is true if the machine is a container created by the local container engine. It is dialed only
	// if its network exists on this host, or it has a PublishedPort.
	Container bool `json:"container,omitempty"`
	// PublishedPort, if set, is the port on this host's loopback interface that leads to a container's sshd. All of the
	// container's other ports are then reached through tunnels.
	PublishedPort int `json:"publishedPort,omitempty"`

	// InstanceID identifies the virtual machine at Address. It changes when the machine is replaced, even if the
	// address stays the same. It is empty if the machine is not tracked.
	InstanceID string `json:"instanceId,omitempty"`

	// ProxyAlias, if set, is the host alias for which the OpenSSH configuration has a ProxyCommand. That command
	// carries the connection, and Jump is not used.
	ProxyAlias string `json:"proxyAlias,omitempty"`
	// SSHConfigFile is the path of that configuration. It defaults to $WEIR_SSH_CONFIG. Neither the path nor the
	// command is ever stored, so that a state or an inventory cannot choose what runs on this host.
	SSHConfigFile string `json:"-"`

	// Jump, if set, is the jump host through which this machine is reached.
	Jump *Host `json:"jump,omitempty"`
}

// HostDigest is a hash of all fields of a Host. It can be used as a map key without keeping secrets in the map.
type HostDigest [sha256.Size]byte

// Digest returns the hash of h, or an error if h is invalid.
func (h Host) Digest() (HostDigest, error) {
	if err := h.check(); err != nil { // a cycle of jump hosts cannot be marshaled
		return HostDigest{}, err
	}
	text, err := json.Marshal(h)
	return sha256.Sum256(text), err
}

// Reason returns a short description of the root cause of a network error, such as "no route to host". Multiple
// root causes are deduplicated, so ten routes that fail in the same way yield one reason. Of several timeouts,
// only the longest is reported.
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
		text := rootText(root)
		if refusedLogin(root) && isRouteError(err) {
			text = "SSH " + text // the target itself may well accept connections
		}
		if _, late := root.(*timeout.Error); late && ForwardingDenied(err) { // a firewall is more likely than a slow host
			text = "no direct route"
		}
		if !slices.Contains(found, text) {
			found = append(found, text)
		}
	})
	// Drop cancellations, which are only a consequence of the other failure.
	if cancelled := context.Canceled.Error(); len(found) > 1 {
		found = slices.DeleteFunc(found, func(text string) bool { return text == cancelled })
	}
	return strings.Join(found, ", ")
}

func refusedLogin(root error) bool {
	_, login := root.(*UnreachableError)
	return login && Refused(root)
}

func isRouteError(err error) bool {
	_, is := errors.AsType[*NoRouteError](err)
	return is
}

// timeoutOf returns the timeout that a root cause stands for, also if it is an SSH connection's.
func timeoutOf(root error) (*timeout.Error, bool) {
	if unreachable, ok := root.(*UnreachableError); ok {
		return errors.AsType[*timeout.Error](unreachable.Err)
	}
	late, ok := root.(*timeout.Error)
	return late, ok
}

// AllRefused reports whether every root cause of err is a refused connection.
func AllRefused(err error) bool {
	all := err != nil
	roots(err, func(root error) { all = all && Refused(root) })
	return all
}

// roots calls found for each leaf of the error tree. Error types whose own message is the best description
// count as leaves.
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
	case *AuthError, *SudoError, *CommandError, *LostError, *timeout.Error: // already sanitized, and too long to pass through Plain
		return err.Error()
	case *ssh.OpenChannelError:
		if e.Reason == ssh.Prohibited { // OpenSSH's message is only "open failed"
			return "sshd refuses the tunnel (DisableForwarding or AllowTcpForwarding)"
		}
		if e.Message != "" { // the error from connect(2) on the remote side
			return Plain(strings.ToLower(e.Message))
		}
	case net.Error:
		if e.Timeout() {
			return "timed out"
		}
	}
	return Plain(err.Error())
}

// NoRouteError means that an address is unreachable, both directly and through every machine.
type NoRouteError struct {
	// Address is host:port.
	Address string
	// Err joins the errors of all routes.
	Err error
}

func (e *NoRouteError) Error() string { return "cannot reach " + e.Address + ": " + Reason(e) }
func (e *NoRouteError) Unwrap() error { return e.Err }
