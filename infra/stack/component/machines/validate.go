package machines

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/preflight"
	"weir/provision/remote"
)

// Validate checks the cluster's name, the machines and the settings that apply to all of them.
func (Component) Validate(c *validate.Checker) {
	checkName(c)
	loginFallbacks(c)
	checkMachines(c)
	checkSSH(c)
	checkContainers(c)
	checkOS(c)
}

func checkName(c *validate.Checker) {
	cfg := c.Config
	switch {
	case cfg.Name == "" && isLabel(c.Source.Stack):
		cfg.Name = c.Source.Stack
	case cfg.Name == "":
		c.Add("name", "is required because the stack name %q is not a valid cluster name; use %s", c.Source.Stack, labelRule)
	case cfg.Name == "state" || cfg.Name == "pulumi":
		c.Add("name", "%q is a reserved name; choose a different name", cfg.Name)
	case !isLabel(cfg.Name):
		c.Add("name", "invalid name %q; use %s", cfg.Name, labelRule)
	}
}

const labelRule = "up to 63 lowercase letters, digits and hyphens, with no leading or trailing hyphen"

var label = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

func isLabel(s string) bool { return label.MatchString(s) }

func checkMachines(c *validate.Checker) {
	if len(c.Config.Machines) == 0 {
		c.Add("machines", "must list at least one machine, such as {name: node-1, address: 10.0.0.1}")
	}
	names, addresses, logins := map[string]int{}, map[string]int{}, map[string]int{}
	for i := range c.Config.Machines {
		m, path := &c.Config.Machines[i], fmt.Sprintf("machines[%d]", i)
		checkMachineName(c, path, m.Name)
		checkUnique(c, path+".name", m.Name, i, names)
		original := m.Address
		m.Address = checkAddress(c, path+".address", m.Address)
		checkUnique(c, path+".address", m.Address, i, addresses)
		checkReplaces(c, path+".replaces", m.Replaces)
		if c.Undecodable[path+".container"] { // the remaining checks depend on this value
			m.Container = true
			continue
		}
		if m.Container {
			checkContainer(c, path, *m)
			continue
		}
		if m.SSHAddress == "" && strings.EqualFold(original, m.Address) && original != m.Address && c.Config.SSH.Config != "" {
			m.SSHAddress = original // Host patterns in ssh.config are case-sensitive
		}
		checkExistingMachine(c, path, m)
		checkUnique(c, path+".sshAddress", sshEndpoint(*m), i, logins)
	}
}

func checkMachineName(c *validate.Checker, path, name string) {
	switch {
	case name == "":
		c.Add(path+".name", "is required; use %s", labelRule)
	case !isLabel(name):
		c.Add(path+".name", "invalid name %q; use %s", name, labelRule)
	}
}

// checkReplaces checks that the replaced machine has a valid name and is no longer listed.
func checkReplaces(c *validate.Checker, path, name string) {
	switch {
	case name == "":
	case !isLabel(name):
		c.Add(path, "invalid machine name %q; specify the name of the machine being replaced", name)
	case slices.ContainsFunc(c.Config.Machines, func(m config.Machine) bool { return m.Name == name }):
		c.Add(path, "machine %s is still listed under machines; remove %[1]s, or remove replaces if the replacement is already complete", name)
	}
}

// checkUnique reports a problem if an earlier machine has the same value.
func checkUnique(c *validate.Checker, path, value string, index int, seen map[string]int) {
	if value == "" {
		return
	}
	if first, ok := seen[value]; ok {
		c.Add(path, "duplicate value %s, already used by machines[%d]", value, first)
		return
	}
	seen[value] = index
}

// sshEndpoint returns the address of a machine's sshd, or "" if SSHAddress is not set.
func sshEndpoint(m config.Machine) string {
	if m.SSHAddress == "" {
		return ""
	}
	return net.JoinHostPort(m.SSHAddress, strconv.Itoa(m.Port))
}

// checkAddress validates an IP address or DNS name and returns its canonical form, so that different spellings of
// one address compare equal.
func checkAddress(c *validate.Checker, path, address string) string {
	if address == "" {
		c.Add(path, "is required; specify an IP address or DNS name")
		return ""
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		name := strings.ToLower(strings.TrimSuffix(address, "."))
		if !isDNSName(name) {
			c.Add(path, "must be an IP address or DNS name without a port, got %q", address)
		}
		return name
	}
	switch ip = ip.Unmap(); {
	case ip.Zone() != "" || ip.IsUnspecified() || ip.IsMulticast():
		c.Add(path, "%s is not a valid host address; use an address that the other machines can reach", address)
	case ip.IsLoopback() && len(c.Config.Machines) > 1:
		c.Add(path, "%s is a loopback address; use an address that the other machines can reach", address)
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

func checkExistingMachine(c *validate.Checker, path string, m *config.Machine) {
	if m.SSHAddress != "" {
		m.SSHAddress = checkSSHAddress(c, path+".sshAddress", m.SSHAddress)
	}
	c.Port(path+".port", &m.Port, sshPort(c, c.Config.SSH.Port))
	checkUser(c, path+".user", m.User)
	if !slices.Contains([]string{"", "amd64", "arm64"}, m.Architecture) {
		c.Add(path+".architecture", "must be amd64 or arm64, got %q; omit it to use the architecture of this host", m.Architecture)
	}
	checkHostKey(c, path+".hostKey", m.HostKey)
	if s := c.Config.SSH; m.HostKey == "" && s.KnownHosts == "" && s.Config == "" && !s.InsecureIgnoreHostKey && !c.Source.Unpinned {
		c.Add(path+".hostKey", "is required to verify the machine's identity unless ssh.knownHosts is set; to review the host key and add it to the stack file, run `ops up`")
	}
}

// checkHostKey validates pinned host keys with the same parser that the dialer uses, which accepts public keys and
// the comments printed by ssh-keyscan.
func checkHostKey(c *validate.Checker, path, lines string) {
	if strings.TrimSpace(lines) == "" {
		return
	}
	if err := remote.CheckHostKey(lines); err != nil {
		c.Add(path, `invalid public key; use the text that ssh-keyscan prints after the address, such as "ssh-ed25519 AAAA..."`)
	}
}

// userForm matches names that useradd accepts and that cannot be mistaken for a command-line option.
var userForm = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9._@-]{0,63}$`)

func checkUser(c *validate.Checker, path, user string) {
	if user != "" && !userForm.MatchString(user) {
		c.Add(path, "invalid username %q", user)
	}
}

func checkOS(c *validate.Checker) {
	config.HostOS(c.Config.OS).Validate("os", &c.Problems)
	optional := preflight.Optional()
	for i, name := range c.Config.OS.SkipChecks {
		if !slices.Contains(optional, name) {
			c.Add(fmt.Sprintf("os.skipChecks[%d]", i), "%q is not a check that can be skipped; must be one of %s", name, strings.Join(optional, ", "))
		}
	}
}
