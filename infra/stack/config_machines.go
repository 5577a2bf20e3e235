package stack

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
)

// Defaults and limits for SSH access and containers.
const (
	defaultSSHPort = remote.DefaultPort
	defaultSSHUser = "root"
	// defaultSubnet is a private range that avoids the subnets Docker allocates automatically.
	defaultSubnet = "172.30.77.0/24"
	// maxContainerName leaves room for the stack name in the container's hostname.
	maxContainerName = 30
)

func (c *checker) machines() {
	if len(c.config.Machines) == 0 {
		c.add("machines", "must list at least one machine, such as {name: node-1, address: 10.0.0.1}")
	}
	names, addresses, logins := map[string]int{}, map[string]int{}, map[string]int{}
	for i := range c.config.Machines {
		m, path := &c.config.Machines[i], fmt.Sprintf("machines[%d]", i)
		c.machineName(path, m.Name)
		c.unique(path+".name", m.Name, i, names)
		original := m.Address
		m.Address = c.address(path+".address", m.Address)
		c.unique(path+".address", m.Address, i, addresses)
		c.replaces(path+".replaces", m.Replaces)
		if c.broken[path+".container"] { // the remaining checks depend on this value
			m.Container = true
			continue
		}
		if m.Container {
			c.container(path, *m)
			continue
		}
		if m.SSHAddress == "" && strings.EqualFold(original, m.Address) && original != m.Address && c.config.SSH.Config != "" {
			m.SSHAddress = original // Host patterns in ssh.config are case-sensitive
		}
		c.existingMachine(path, m)
		c.unique(path+".sshAddress", sshEndpoint(*m), i, logins)
	}
}

func (c *checker) machineName(path, name string) {
	switch {
	case name == "":
		c.add(path+".name", "is required; use %s", labelRule)
	case !isLabel(name):
		c.add(path+".name", "invalid name %q; use %s", name, labelRule)
	}
}

// replaces checks that the replaced machine has a valid name and is no longer listed.
func (c *checker) replaces(path, name string) {
	switch {
	case name == "":
	case !isLabel(name):
		c.add(path, "invalid machine name %q; specify the name of the machine being replaced", name)
	case slices.ContainsFunc(c.config.Machines, func(m Machine) bool { return m.Name == name }):
		c.add(path, "machine %s is still listed under machines; remove %[1]s, or remove replaces if the replacement is already complete", name)
	}
}

// unique reports a problem if an earlier machine has the same value.
func (c *checker) unique(path, value string, index int, seen map[string]int) {
	if value == "" {
		return
	}
	if first, ok := seen[value]; ok {
		c.add(path, "duplicate value %s, already used by machines[%d]", value, first)
		return
	}
	seen[value] = index
}

// sshEndpoint returns the address of a machine's sshd, or "" if SSHAddress is not set.
func sshEndpoint(m Machine) string {
	if m.SSHAddress == "" {
		return ""
	}
	return net.JoinHostPort(m.SSHAddress, strconv.Itoa(m.Port))
}

// address validates an IP address or DNS name and returns its canonical form, so that different spellings of
// one address compare equal.
func (c *checker) address(path, address string) string {
	if address == "" {
		c.add(path, "is required; specify an IP address or DNS name")
		return ""
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		name := strings.ToLower(strings.TrimSuffix(address, "."))
		if !isDNSName(name) {
			c.add(path, "must be an IP address or DNS name without a port, got %q", address)
		}
		return name
	}
	switch ip = ip.Unmap(); {
	case ip.Zone() != "" || ip.IsUnspecified() || ip.IsMulticast():
		c.add(path, "%s is not a valid host address; use an address that the other machines can reach", address)
	case ip.IsLoopback() && len(c.config.Machines) > 1:
		c.add(path, "%s is a loopback address; use an address that the other machines can reach", address)
	}
	return ip.String()
}

var allDigits = regexp.MustCompile(`^[0-9.]+$`)

// isDNSName reports whether s is a valid DNS name. It rejects strings of only digits and dots, such as the
// mistyped address 10.0.0.300, because no real name ends in a number.
func isDNSName(s string) bool {
	return len(s) <= 253 && !allDigits.MatchString(s) &&
		!slices.ContainsFunc(strings.Split(s, "."), func(l string) bool { return !isLabel(l) })
}

// container validates a container machine. Its connection settings must be unset, because weir manages them.
func (c *checker) container(path string, m Machine) {
	if len(m.Name) > maxContainerName {
		c.add(path+".name", "a container name must be at most %[2]d characters long, got %[1]d", len(m.Name), maxContainerName)
	}
	for _, set := range []struct {
		key string
		is  bool
	}{
		{"sshAddress", m.SSHAddress != ""}, {"port", m.Port != 0}, {"user", m.User != ""},
		{"hostKey", m.HostKey != ""}, {"architecture", m.Architecture != ""},
	} {
		if set.is {
			c.add(path+"."+set.key, "is managed by weir for containers; remove this key or container: true")
		}
	}
}

func (c *checker) existingMachine(path string, m *Machine) {
	if m.SSHAddress != "" {
		m.SSHAddress = c.alias(path+".sshAddress", m.SSHAddress)
	}
	c.port(path+".port", &m.Port, c.sshPort(c.config.SSH.Port))
	c.user(path+".user", m.User)
	if !slices.Contains([]string{"", "amd64", "arm64"}, m.Architecture) {
		c.add(path+".architecture", "must be amd64 or arm64, got %q; omit it to use the architecture of this host", m.Architecture)
	}
	c.hostKey(path+".hostKey", m.HostKey)
	if s := c.config.SSH; m.HostKey == "" && s.KnownHosts == "" && s.Config == "" && !s.InsecureIgnoreHostKey && !c.src.Unpinned {
		c.add(path+".hostKey", "is required to verify the machine's identity unless ssh.knownHosts is set; to review the host key and add it to the stack file, run `ops up`")
	}
}

// hostKey validates pinned host keys with the same parser that the dialer uses, which accepts public keys and
// the comments printed by ssh-keyscan.
func (c *checker) hostKey(path, lines string) {
	if strings.TrimSpace(lines) == "" {
		return
	}
	if err := remote.CheckHostKey(lines); err != nil {
		c.add(path, `invalid public key; use the text that ssh-keyscan prints after the address, such as "ssh-ed25519 AAAA..."`)
	}
}

// userForm matches names that useradd accepts and that cannot be mistaken for a command-line option.
var userForm = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9._@-]{0,63}$`)

func (c *checker) user(path, user string) {
	if user != "" && !userForm.MatchString(user) {
		c.add(path, "invalid username %q", user)
	}
}

// architecture returns the declared architecture, defaulting to the local one. If it is wrong, the Host
// resource rejects the machine and suggests the correct value.
func (m Machine) architecture() string { return cmp.Or(m.Architecture, runtime.GOARCH) }
