package remote

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// DefaultPort is the default SSH port.
const DefaultPort = 22

const (
	defaultUser = "root"
	// maxJumps limits the length of a chain of jump hosts. A longer chain is assumed to be a mistake or a loop.
	maxJumps = 8
)

// label returns the machine's name for use in messages, or its address if it has no name.
func (h Host) label() string {
	if h.Name != "" {
		return h.Name
	}
	return h.Address
}

// hostport returns the address of sshd in the form that net.Dial takes.
func (h Host) hostport() string {
	port := h.Port
	if port == 0 {
		port = DefaultPort
	}
	return net.JoinHostPort(h.bareAddress(), strconv.Itoa(port))
}

// bareAddress returns the address without the brackets that users often copy along with an IPv6 address.
func (h Host) bareAddress() string {
	if rest, ok := strings.CutPrefix(h.Address, "["); ok {
		return strings.TrimSuffix(rest, "]")
	}
	return h.Address
}

func (h Host) user() string {
	if h.User == "" {
		return defaultUser
	}
	return h.User
}

// check returns an error if h is invalid and cannot be dialed.
func (h Host) check() error {
	depth := 0
	for jump := h.Jump; jump != nil; jump = jump.Jump {
		if depth++; depth > maxJumps {
			return fmt.Errorf("more than %d chained jump hosts; check for a loop", maxJumps)
		}
	}
	switch {
	case h.Address == "":
		return errors.New("address is required; set a DNS name or an IP address")
	case strings.Count(h.Address, ":") == 1:
		return fmt.Errorf("address %q must not include a port; set port separately", h.Address)
	case h.Port < 0 || h.Port > 65535:
		return fmt.Errorf("invalid port %d: must be between 1 and 65535", h.Port)
	}
	return nil
}

// connectError wraps err with the machine's name and address and a hint.
func (h Host) connectError(err error) *ConnectError {
	return &ConnectError{Machine: h.label(), Address: h.hostport(), Hint: h.hint(err), Err: err}
}

// jumpError wraps the error of connecting to the jump host of h.
func (h Host) jumpError(err error) error {
	advice := ""
	_, refused := errors.AsType[*AuthError](err)
	failed, ok := errors.AsType[*ConnectError](err)
	if refused && ok && failed.Machine == h.Jump.label() && h.Jump.user() != defaultUser {
		advice = "; if the jump host expects another user, set it, as with `User root` in ssh.config"
	}
	return fmt.Errorf("connect to machine %s through jump host: %w%s", h.label(), err, advice)
}

// hint returns advice for err, including a command to run if one applies.
func (h Host) hint(err error) string {
	var unreachable *UnreachableError
	var mismatch *HostKeyError
	var unknown *UnknownHostError
	var auth *AuthError
	var sessions *SessionLimitError
	var gone *NoContainerError
	switch {
	case errors.Is(err, ErrNoHostKey):
		return "set hostKey to the output of `" + h.keyscan() + "` after verifying it against the key on the machine"
	case errors.Is(err, ErrNoCredentials):
		return "set privateKeyFile, agent or password"
	case errors.Is(err, ErrPassphraseMissing):
		return "set passphrase or passphraseFile, or load the key with `ssh-add` and set agent: true"
	case errors.Is(err, ErrNoSSHConfig):
		return "set " + SSHConfigVariable + " to the path of your OpenSSH configuration (docs/ssh.md#proxycommand)"
	case errors.Is(err, ErrAgentOnly):
		return "load the private key into an agent with `ssh-add`"
	case errors.As(err, &mismatch):
		return h.mismatchHint(mismatch)
	case errors.As(err, &unknown):
		return "verify the fingerprint on the machine, then run: " + h.keyscanFor(unknown.Name) + " >> " + Quote(unknown.File)
	case errors.As(err, &auth):
		return h.authHint(auth)
	case errors.As(err, &sessions):
		return fmt.Sprintf("set MaxSessions to at least %d in /etc/ssh/sshd_config on the machine and reload sshd", neededSessions)
	case errors.Is(err, ErrNoNetwork):
		return "to create the network and start the containers, run `ops up`"
	case errors.As(err, &gone):
		return gone.hint(h.Name)
	case errors.Is(err, ErrDropped):
		return "wait and try again; after several failed logins, sshd blocks an address for up to 10 minutes (PerSourcePenalties; docs/ssh.md#sshd-requirements)"
	case errors.As(err, &unreachable) && h.ProxyAlias != "":
		return "check that the ProxyCommand works and the machine is up: " + h.SSHCommand("")
	case errors.As(err, &unreachable) && Refused(err):
		return "if SSH worked a moment ago, wait 30 s for a rate limit such as ufw limit; " +
			"otherwise, check that the machine is up and sshd is listening: " + h.SSHCommand("")
	case errors.As(err, &unreachable):
		return "check that the machine is up and sshd is listening: " + h.SSHCommand("")
	}
	return ""
}

func (h Host) authHint(e *AuthError) string {
	switch {
	case e.keysRemain():
		return "set privateKeyFile to the authorized key, or to its .pub file if only the agent has it, and remove agent: true"
	case e.OfferedKeys > 0:
		return "check that the public key is in ~" + e.User + "/.ssh/authorized_keys on the machine"
	case h.Agent && e.Keys == 0 && h.Password == "":
		return "the agent has no keys; load one with `ssh-add`"
	}
	return "check the user name and password, and that sshd allows this authentication method"
}

func (h Host) port() string {
	_, port, _ := net.SplitHostPort(h.hostport())
	return port
}

// mismatchHint returns advice for a changed host key. If the machine was reinstalled or its keys were rotated,
// the old key has to be replaced with the new one.
func (h Host) mismatchHint(e *HostKeyError) string {
	if e.Revoked {
		return "the key may be compromised and could be used to impersonate the machine; generate new host keys on it"
	}
	hint := "verify the fingerprint with `ssh-keygen -lf` on the machine's console; if the machine has a new key, "
	if e.File == "" {
		hint += "set hostKey for " + h.label() + " to the output of `" + h.keyscan() + "` (during a rotation, list both keys, one per line)"
	} else {
		hint += "run " + QuoteAll("ssh-keygen", "-R", e.Name, "-f", e.File) + " && " + h.keyscanFor(e.Name) + " >> " + Quote(e.File)
	}
	return hint + "; otherwise a different host is responding at this address"
}

// keyscan returns the command that prints the machine's host keys. The command runs on the jump host, if there
// is one. ssh-keyscan cannot use a ProxyCommand, so ssh then records the key in a temporary file without logging in.
func (h Host) keyscan() string {
	if h.ProxyAlias != "" {
		target := Host{Port: h.Port, User: h.User, ProxyAlias: h.ProxyAlias, SSHConfigFile: h.SSHConfigFile}
		args := target.sshArgs(0, "-o", "StrictHostKeyChecking=accept-new", "-o", "PreferredAuthentications=none")
		return `(f=$(mktemp); ssh -o UserKnownHostsFile="$f" ` + QuoteAll(args[1:]...) + ` 2>/dev/null; cat "$f"; rm "$f")`
	}
	scan := QuoteAll("ssh-keyscan", "-p", h.port(), h.bareAddress())
	if h.Jump == nil {
		return scan
	}
	return h.Jump.SSHCommand("") + " " + scan
}

// keyscanFor is like keyscan but produces known_hosts lines for the given host name.
func (h Host) keyscanFor(name string) string {
	if h.HostKeyAlias == "" {
		return h.keyscan()
	}
	return h.keyscan() + " | sed 's/^[^ ]*/" + strings.NewReplacer("/", `\/`, "'", "").Replace(name) + "/'"
}

// FirstHop returns the host to which this host connects first: the outermost jump host, or else h.
func (h Host) FirstHop() Host {
	for depth := 0; h.Jump != nil && depth < maxJumps; depth++ {
		h = *h.Jump
	}
	return h
}

// JumpOption returns the jump hosts in connection order, formatted for ssh -J. It returns "" if there are none.
func (h Host) JumpOption() string {
	var hops []string
	for j, depth := h.Jump, 0; j != nil && depth < maxJumps; j, depth = j.Jump, depth+1 {
		hops = append(hops, j.user()+"@"+j.hostport())
	}
	slices.Reverse(hops)
	return strings.Join(hops, ",")
}

// expandHome resolves a leading "~/" as a shell would.
func expandHome(path string) (string, error) {
	rest, ok := strings.CutPrefix(path, "~/")
	if !ok {
		return path, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("resolve %s: %w", path, err)
	}
	return filepath.Join(home, rest), nil
}
