package stacks

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/component/machines"
	"weir/infra/stack/config"
	"weir/ops/internal/drive"
)

// machineFlag parses name=user@address:port. Only the address is required.
func machineFlag(index int, name, text string) config.Machine {
	label, address, named := strings.Cut(text, "=")
	if !named {
		label, address = fmt.Sprintf("%s-%d", name, index+1), text
	}
	user, host, port := splitDestination(address)
	return config.Machine{Name: cmp.Or(label, name), Address: host, User: user, Port: port}
}

// splitDestination parses [user@]address[:port], in which an IPv6 address with a port has brackets. An invalid port
// stays in the address, so that validation reports it.
func splitDestination(text string) (user, address string, port int) {
	user, address, found := strings.Cut(text, "@")
	if !found {
		user, address = "", text
	}
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return user, address, 0
	}
	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || number == 0 {
		return user, address, 0
	}
	return user, host, int(number)
}

// addSSHFlags adds the flags that specify the machines and how to connect to them.
func (f *initFlags) addSSHFlags(c *cobra.Command) {
	c.Flags().StringArrayVarP(&f.machines, "machine", "m", nil, "machine in the form [name=][user@]address[:port]; can be repeated")
	c.Flags().StringVarP(&f.user, "user", "u", "", "SSH user, which needs sudo unless it is root; defaults to your local username")
	c.Flags().StringVarP(&f.key, "key", "i", "", "SSH private key file; defaults to ~/.ssh/id_ed25519, id_ecdsa or id_rsa, then the SSH agent")
	c.Flags().BoolVar(&f.agent, "agent", false, "authenticate with the SSH agent")
	c.Flags().StringVar(&f.known, "known-hosts", "", "known_hosts file for verifying host keys (default ~/.ssh/known_hosts)")
	c.Flags().StringVarP(&f.jump, "jump", "J", "", "connect to the machines through this jump host, in the form [user@]address[:port]")
	c.Flags().BoolVar(&f.scan, "scan", false, "fetch the host keys, show their fingerprints for confirmation, and pin them")
}

// localUser returns the name of the current user, which is also ssh's default login name.
func localUser() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "root"
}

// sshFlags returns the SSH settings from the flags, with defaults applied. local is the name of the current
// user.
func sshFlags(f initFlags, local string) config.SSH {
	s := config.SSH{User: cmp.Or(f.user, local), PrivateKeyFile: f.key, Agent: f.agent, KnownHosts: f.known}
	if s.PrivateKeyFile == "" && !s.Agent {
		s.PrivateKeyFile = defaultKey()
		s.Agent = s.PrivateKeyFile == ""
	}
	if s.KnownHosts == "" && !f.scan {
		s.KnownHosts = "~/.ssh/known_hosts"
	}
	if f.jump != "" {
		user, address, port := splitDestination(f.jump)
		s.Jump = &config.Jump{User: user, Address: address, Port: port}
	}
	return s
}

// fromRoot converts path for use in the stack file. The result is relative to the project directory, or
// absolute if path is outside it.
func fromRoot(p drive.Project, path string) string {
	if path == "" || filepath.IsAbs(path) || strings.HasPrefix(path, "~/") {
		return path
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	if rel, err := filepath.Rel(p.Root, abs); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return abs
}

// defaultKey returns the first of ssh's default key files that exists, or "".
func defaultKey() string {
	for _, name := range machines.UsualKeys {
		if inSSHDir(name) {
			return "~/.ssh/" + name
		}
	}
	return ""
}

// inSSHDir reports whether the named file exists in ~/.ssh.
func inSSHDir(name string) bool {
	home, err := os.UserHomeDir()
	if err != nil {
		return false
	}
	_, err = os.Stat(filepath.Join(home, ".ssh", name))
	return err == nil
}
