package stack

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"weir/provision/remote"
)

func (c *checker) ssh() {
	s := &c.config.SSH
	c.user("ssh.user", s.User)
	c.localFile("ssh.config", &s.Config)
	c.readSSHConfig()
	if s.Config == "" { // otherwise ssh.config takes precedence over the default
		s.User = cmp.Or(s.User, defaultSSHUser)
	}
	c.port("ssh.port", &s.Port, c.sshPort(0))
	c.localFile("ssh.privateKeyFile", &s.PrivateKeyFile)
	c.localFile("ssh.passphraseFile", &s.PassphraseFile)
	c.localFile("ssh.knownHosts", &s.KnownHosts)
	if s.PassphraseFile != "" && c.config.Secrets.SSHPassphrase.Set() {
		c.add("ssh.passphraseFile", "cannot be used together with the secret weir:sshPassphrase; remove one of them")
	}
	c.jump("ssh.jump", s.Jump)
	if slices.ContainsFunc(c.config.Machines, func(m Machine) bool { return !m.Container }) {
		c.authentication()
	}
}

// UsualKeys lists the default key files in ~/.ssh, in order of preference.
var UsualKeys = []string{"id_ed25519", "id_ecdsa", "id_rsa"}

// loginFallbacks handles a shared stack file that names files under ~ which the current user does not have. It
// falls back to the secret key if the stack has one, and otherwise, like ssh, to the user's OpenSSH
// configuration or default key.
func (c *checker) loginFallbacks() {
	s := &c.config.SSH
	missing := func(file string) bool {
		rest, own := strings.CutPrefix(file, "~/")
		return own && c.src.Home != "" && c.src.Exists != nil && !c.src.Exists(filepath.Join(c.src.Home, rest))
	}
	if s.Jump == nil && missing(s.KnownHosts) {
		s.KnownHosts = "" // ops up shows the host keys and prompts for confirmation
	}
	const defaultConfig = "~/.ssh/config"
	noConfig, noKey := missing(s.Config), missing(s.PrivateKeyFile)
	if noKey && missing(s.PassphraseFile) {
		s.PassphraseFile = "" // it belongs to the missing key
	}
	switch {
	case noKey && c.config.Secrets.SSHPrivateKey.Set():
		s.PrivateKeyFile = ""
	case noKey && s.Config == "" && !missing(defaultConfig):
		s.User, s.Config, s.PrivateKeyFile = cmp.Or(s.User, defaultSSHUser), defaultConfig, ""
	case noKey && s.Config != "" && !noConfig:
		s.PrivateKeyFile = ""
	case noKey || noConfig && s.PrivateKeyFile == "" && !s.Agent && !c.config.Secrets.SSHPrivateKey.Set() && !c.config.Secrets.SSHPassword.Set():
		for _, name := range UsualKeys {
			if key := "~/.ssh/" + name; !missing(key) {
				s.PrivateKeyFile = key
				if noConfig {
					s.Config = ""
				}
				return
			}
		}
	case noConfig:
		s.Config = ""
	}
}

// sshPort returns the default SSH port for machines, or 0 to defer to ssh.config.
func (c *checker) sshPort(general int) int {
	if general != 0 || c.config.SSH.Config != "" {
		return general
	}
	return defaultSSHPort
}

// readSSHConfig parses the file named by ssh.config, if it is readable.
func (c *checker) readSSHConfig() {
	s := &c.config.SSH
	if s.Config == "" || c.src.Exists != nil && !c.src.Exists(s.Config) {
		return
	}
	file, err := remote.ReadSSHConfig(s.Config, c.src.Home)
	if err != nil {
		c.add("ssh.config", "cannot load the OpenSSH configuration: %v", err)
		return
	}
	s.file = file
}

// authentication checks that at least one SSH authentication method is configured.
func (c *checker) authentication() {
	s, secrets := c.config.SSH, c.config.Secrets
	switch {
	case s.file != nil:
		c.resolvedHosts()
	case s.PrivateKeyFile == "" && !s.Agent && !secrets.SSHPrivateKey.Set() && !secrets.SSHPassword.Set():
		c.add("ssh", "no authentication method is configured; set privateKeyFile (such as ~/.ssh/id_ed25519), agent: true, or the secret weir:sshPrivateKey or weir:sshPassword")
	}
}

// resolvedHosts checks that the OpenSSH configuration yields a usable connection for each machine.
func (c *checker) resolvedHosts() {
	for i, m := range c.config.Machines {
		if m.Container {
			continue
		}
		if _, _, err := c.config.completed(c.config.declared(m)); err != nil {
			c.add(fmt.Sprintf("machines[%d]", i), "cannot use the connection settings from ssh.config: %v", err)
		}
	}
}

func (c *checker) jump(path string, j *Jump) {
	if j == nil {
		return
	}
	s := c.config.SSH
	j.Address = c.jumpAddress(path+".address", j.Address)
	j.User = cmp.Or(j.User, s.User)
	c.port(path+".port", &j.Port, c.sshPort(0))
	c.user(path+".user", j.User)
	c.localFile(path+".privateKeyFile", &j.PrivateKeyFile)
	c.hostKey(path+".hostKey", j.HostKey)
	if j.HostKey == "" && s.KnownHosts == "" && s.Config == "" && !s.InsecureIgnoreHostKey {
		c.add(path+".hostKey", "is required unless ssh.knownHosts is set")
	}
	c.jump(path+".jump", j.Jump)
}

// jumpAddress validates a jump host's address. Loopback addresses are allowed, because the jump host may be
// reached through a local tunnel.
func (c *checker) jumpAddress(path, address string) string {
	if ip, err := netip.ParseAddr(address); err == nil && ip.IsLoopback() {
		return ip.String()
	}
	return c.alias(path, address)
}

// alias validates and returns an address that may be a host alias in ssh.config. Unlike a DNS name, an alias is
// case-sensitive and may contain underscores.
func (c *checker) alias(path, name string) string {
	if _, err := netip.ParseAddr(name); err == nil || name == "" || c.config.SSH.Config == "" {
		return c.address(path, name)
	}
	if !aliasForm.MatchString(name) {
		c.add(path, "must be a hostname or SSH host alias without a user or port, got %q", name)
	}
	return name
}

// aliasForm matches the host names that ssh accepts on its command line (valid_hostname).
var aliasForm = regexp.MustCompile("^[^-\\s\\pC@:'`\"$\\\\;&<>|(){}][^\\s\\pC@:'`\"$\\\\;&<>|(){}]*$")

// containers validates the container subnet and each container's address in it.
func (c *checker) containers() {
	s := &c.config.Containers
	if s.Subnet == "" {
		s.Subnet = defaultSubnet
	}
	subnet, err := netip.ParsePrefix(s.Subnet)
	switch {
	case err != nil || !subnet.Addr().Is4() || subnet.Masked() != subnet || !subnet.Addr().IsPrivate():
		c.add("containers.subnet", "must be a private IPv4 network in CIDR notation with no host bits set, such as %[2]q, got %[1]q", s.Subnet, defaultSubnet)
		return
	case subnet.Bits() < 16 || subnet.Bits() > 29:
		c.add("containers.subnet", "prefix length must be between /16 and /29, got %s", s.Subnet)
		return
	}
	for i, m := range c.config.Machines {
		if m.Container && m.Address != "" && !c.broken[fmt.Sprintf("machines[%d].container", i)] {
			c.inSubnet(fmt.Sprintf("machines[%d].address", i), m.Address, subnet)
		}
	}
}

func (c *checker) inSubnet(path, address string, subnet netip.Prefix) {
	ip, err := netip.ParseAddr(address)
	gateway := subnet.Addr().Next()
	switch {
	case err != nil || !subnet.Contains(ip):
		c.add(path, "%s is outside containers.subnet %s; use an address in that subnet, such as %s, or change containers.subnet",
			address, subnet, gateway.Next())
	case ip == subnet.Addr() || !subnet.Contains(ip.Next()):
		c.add(path, "%s is the network or broadcast address of %s; choose a different address", address, subnet)
	case ip == gateway:
		c.add(path, "%s is the gateway address of %s; choose a different address", address, subnet)
	}
}

// portUser returns the name of the program that already uses the port of a job's web page, or "".
func (c *checker) portUser(j *Job) string {
	port := j.HTTP.Port
	k := c.config.Kafka
	switch {
	case k != nil && (port == k.Port || k.TLS != nil && (port == k.TLS.Port || port == k.TLS.BrokersPort)):
		return "the broker"
	case c.config.ZooKeeper != nil && port == c.config.ZooKeeper.ClientPort:
		return "ZooKeeper"
	case slices.ContainsFunc(c.config.Jobs, func(j Job) bool { return j.metricsPort == port }):
		return "a job's metrics endpoint"
	}
	for i := range c.config.Jobs {
		if other := &c.config.Jobs[i]; other != j && other.Machine == j.Machine && other.HTTP != nil && other.HTTP.Port == port {
			return "job " + other.Name
		}
	}
	return ""
}
