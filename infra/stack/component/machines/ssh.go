package machines

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/remote"
)

func checkSSH(c *validate.Checker) {
	s := &c.Config.SSH
	checkUser(c, "ssh.user", s.User)
	c.LocalFile("ssh.config", &s.Config)
	readSSHConfig(c)
	if s.Config == "" { // otherwise ssh.config takes precedence over the default
		s.User = cmp.Or(s.User, config.DefaultSSHUser)
	}
	c.Port("ssh.port", &s.Port, sshPort(c, 0))
	c.LocalFile("ssh.privateKeyFile", &s.PrivateKeyFile)
	c.LocalFile("ssh.passphraseFile", &s.PassphraseFile)
	c.LocalFile("ssh.knownHosts", &s.KnownHosts)
	if s.PassphraseFile != "" && c.Config.Secrets.SSHPassphrase.Set() {
		c.Add("ssh.passphraseFile", "cannot be used together with the secret weir:sshPassphrase; remove one of them")
	}
	checkJump(c, "ssh.jump", s.Jump)
	if slices.ContainsFunc(c.Config.Machines, func(m config.Machine) bool { return !m.Container }) {
		checkAuthentication(c)
	}
}

// UsualKeys lists the default key files in ~/.ssh, in order of preference.
var UsualKeys = []string{"id_ed25519", "id_ecdsa", "id_rsa"}

// loginFallbacks handles a shared stack file that names files under ~ which the current user does not have. It
// falls back to the secret key if the stack has one, and otherwise, like ssh, to the user's OpenSSH
// configuration or default key.
func loginFallbacks(c *validate.Checker) {
	s := &c.Config.SSH
	missing := func(file string) bool {
		rest, own := strings.CutPrefix(file, "~/")
		return own && c.Source.Home != "" && c.Source.Exists != nil && !c.Source.Exists(filepath.Join(c.Source.Home, rest))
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
	case noKey && c.Config.Secrets.SSHPrivateKey.Set():
		s.PrivateKeyFile = ""
	case noKey && s.Config == "" && !missing(defaultConfig):
		s.User, s.Config, s.PrivateKeyFile = cmp.Or(s.User, config.DefaultSSHUser), defaultConfig, ""
	case noKey && s.Config != "" && !noConfig:
		s.PrivateKeyFile = ""
	case noKey || noConfig && s.PrivateKeyFile == "" && !s.Agent && !c.Config.Secrets.SSHPrivateKey.Set() && !c.Config.Secrets.SSHPassword.Set():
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
func sshPort(c *validate.Checker, general int) int {
	if general != 0 || c.Config.SSH.Config != "" {
		return general
	}
	return config.DefaultSSHPort
}

// readSSHConfig parses the file named by ssh.config, if it is readable.
func readSSHConfig(c *validate.Checker) {
	s := &c.Config.SSH
	if s.Config == "" || c.Source.Offline || c.Source.Exists != nil && !c.Source.Exists(s.Config) {
		return
	}
	file, err := remote.ReadSSHConfig(s.Config, c.Source.Home)
	if err != nil {
		c.Add("ssh.config", "cannot load the OpenSSH configuration: %v", err)
		return
	}
	c.Config.UseSSHConfig(file)
}

// checkAuthentication checks that at least one SSH authentication method is configured.
func checkAuthentication(c *validate.Checker) {
	s, secrets := c.Config.SSH, c.Config.Secrets
	switch {
	case c.Config.HasSSHConfig():
		checkResolvedHosts(c)
	case c.Source.Offline && s.Config != "": // the file may name a key
	case s.PrivateKeyFile == "" && !s.Agent && !secrets.SSHPrivateKey.Set() && !secrets.SSHPassword.Set():
		c.Add("ssh", "no authentication method is configured; set privateKeyFile (such as ~/.ssh/id_ed25519), agent: true, or the secret weir:sshPrivateKey or weir:sshPassword")
	}
}

// checkResolvedHosts checks that the OpenSSH configuration yields a usable connection for each machine.
func checkResolvedHosts(c *validate.Checker) {
	var earlier []remote.Host
	for i, m := range c.Config.Machines {
		if m.Container {
			continue
		}
		if err := c.Config.CheckHost(m); err != nil {
			c.Add(fmt.Sprintf("machines[%d]", i), "cannot use the connection settings from ssh.config: %v", err)
			continue
		}
		h := c.Config.Host(c.Source.Root, m)
		checkProxiedEndpoint(c, fmt.Sprintf("machines[%d]", i), h, earlier)
		earlier = append(earlier, h)
	}
}

// checkProxiedEndpoint rejects machines that differ only in their ProxyCommand. The state identifies a machine by its
// SSH address and port, so weir would connect to the wrong one.
func checkProxiedEndpoint(c *validate.Checker, path string, h remote.Host, earlier []remote.Host) {
	for _, other := range earlier {
		proxied := h.ProxyAlias != "" || other.ProxyAlias != ""
		if proxied && h.Address == other.Address && h.Port == other.Port {
			c.Add(path, "has the same HostName and Port in ssh.config as machine %s; give each machine its own HostName, "+
				"even if the ProxyCommand ignores it", other.Name)
			return
		}
	}
}

func checkJump(c *validate.Checker, path string, j *config.Jump) {
	if j == nil {
		return
	}
	s := c.Config.SSH
	j.Address = checkSSHAddress(c, path+".address", j.Address)
	j.User = cmp.Or(j.User, s.User)
	c.Port(path+".port", &j.Port, sshPort(c, 0))
	checkUser(c, path+".user", j.User)
	c.LocalFile(path+".privateKeyFile", &j.PrivateKeyFile)
	checkHostKey(c, path+".hostKey", j.HostKey)
	if j.HostKey == "" && s.KnownHosts == "" && s.Config == "" && !s.InsecureIgnoreHostKey {
		c.Add(path+".hostKey", "is required unless ssh.knownHosts is set")
	}
	checkJump(c, path+".jump", j.Jump)
}

// checkSSHAddress validates an address that only SSH uses. Loopback addresses are allowed, because the host may be
// reached through a forwarded local port.
func checkSSHAddress(c *validate.Checker, path, address string) string {
	if ip, err := netip.ParseAddr(address); err == nil && ip.IsLoopback() {
		return ip.String()
	}
	return checkAlias(c, path, address)
}

// checkAlias validates and returns an address that may be a host alias in ssh.config. Unlike a DNS name, an alias is
// case-sensitive and may contain underscores.
func checkAlias(c *validate.Checker, path, name string) string {
	if _, err := netip.ParseAddr(name); err == nil || name == "" || c.Config.SSH.Config == "" {
		return checkAddress(c, path, name)
	}
	if !aliasForm.MatchString(name) {
		c.Add(path, "must be a hostname or SSH host alias without a user or port, got %q", name)
	}
	return name
}

// aliasForm matches the host names that ssh accepts on its command line (valid_hostname).
var aliasForm = regexp.MustCompile("^[^-\\s\\pC@:'`\"$\\\\;&<>|(){}][^\\s\\pC@:'`\"$\\\\;&<>|(){}]*$")
