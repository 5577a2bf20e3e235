package config

import (
	"cmp"
	"path/filepath"
	"slices"

	"weir/provision/remote"
)

// Defaults for SSH connections.
const (
	DefaultSSHPort = remote.DefaultPort
	DefaultSSHUser = "root"
)

// Locations of the container machines' SSH files, which are stored in .weir/<cluster> in the project.
const (
	WorkDir        = ".weir"
	clientKeyFile  = "id_ed25519"
	knownHostsFile = "known_hosts"
)

// KeysDir returns the directory that holds the containers' SSH keys and known_hosts file.
func (c Config) KeysDir(root string) string { return filepath.Join(root, WorkDir, c.Name) }

// Host returns the SSH connection settings for a machine.
func (c Config) Host(root string, m Machine) remote.Host {
	if m.Container {
		return remote.Host{
			Name: m.Name, Address: m.Address, User: DefaultSSHUser, Port: DefaultSSHPort, Container: true, PublishedPort: c.Containers.PublishedPort(m.Address),
			PrivateKeyFile: filepath.Join(c.KeysDir(root), clientKeyFile),
			KnownHosts:     filepath.Join(c.KeysDir(root), knownHostsFile),
		}
	}
	declared := c.declared(m)
	if completed, _, err := c.completed(declared); err == nil {
		return completed
	}
	return declared // validation has already reported the error
}

// declared returns a machine's connection settings from the stack file, without applying ssh.config.
func (c Config) declared(m Machine) remote.Host {
	h := c.login(m.Name, cmp.Or(m.SSHAddress, m.Address), m.HostKey)
	h.Port, h.User = cmp.Or(m.Port, c.SSH.Port), cmp.Or(m.User, c.SSH.User)
	h.SudoPassword = c.Secrets.SudoPassword.Reveal()
	h.Jump = c.jump(c.SSH.Jump)
	return h
}

// completed fills in missing settings, first from the OpenSSH configuration if there is one, and then from the
// defaults.
func (c Config) completed(h remote.Host) (_ remote.Host, notes []string, err error) {
	if c.SSH.file != nil {
		if h, notes, err = c.SSH.file.Complete(h, h.Address); err != nil {
			return h, notes, err
		}
	}
	for at := &h; at != nil; at = at.Jump {
		at.Port, at.User = cmp.Or(at.Port, DefaultSSHPort), cmp.Or(at.User, DefaultSSHUser)
	}
	return h, notes, nil
}

// IgnoredSSHOptions returns a deduplicated note for each OpenSSH setting that weir ignores.
func (c Config) IgnoredSSHOptions() []string {
	var all []string
	for _, m := range c.Machines {
		if m.Container {
			continue
		}
		_, notes, _ := c.completed(c.declared(m))
		all = append(all, notes...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// jump returns the chain of jump hosts. The last hop connects to the machine.
func (c Config) jump(j *Jump) *remote.Host {
	if j == nil {
		return nil
	}
	h := c.login("jump host "+j.Address, j.Address, j.HostKey)
	h.Port, h.User = j.Port, j.User
	if j.PrivateKeyFile != "" {
		h.PrivateKey, h.PrivateKeyFile = "", j.PrivateKeyFile
	}
	h.Jump = c.jump(j.Jump)
	return &h
}

// login returns the connection settings shared by all machines except containers.
func (c Config) login(name, address, hostKey string) remote.Host {
	h := remote.Host{
		Name: name, Address: address, HostKey: hostKey,
		PrivateKeyFile: c.SSH.PrivateKeyFile,
		Passphrase:     c.Secrets.SSHPassphrase.Reveal(), PassphraseFile: c.SSH.PassphraseFile,
		Password: c.Secrets.SSHPassword.Reveal(),
		Agent:    c.SSH.Agent, InsecureIgnoreHostKey: c.SSH.InsecureIgnoreHostKey,
	}
	if h.PrivateKeyFile == "" { // the file takes precedence; the secret is a fallback, for example in CI
		h.PrivateKey = c.Secrets.SSHPrivateKey.Reveal()
	}
	if hostKey == "" {
		h.KnownHosts = c.SSH.KnownHosts
	}
	return h
}

// UseSSHConfig applies a parsed OpenSSH configuration to the connection settings that Host returns.
func (c *Config) UseSSHConfig(file *remote.SSHConfig) { c.SSH.file = file }

// HasSSHConfig reports whether UseSSHConfig has been called.
func (c Config) HasSSHConfig() bool { return c.SSH.file != nil }

// CheckHost returns an error if the OpenSSH configuration does not yield a usable connection for the machine.
func (c Config) CheckHost(m Machine) error {
	_, _, err := c.completed(c.declared(m))
	return err
}

// UsesProxyCommand reports whether a machine or a jump host is reached through a ProxyCommand of ssh.config.
func (c Config) UsesProxyCommand() bool {
	proxied := func(m Machine) bool { return c.Host(c.Root, m).FirstHop().ProxyAlias != "" }
	return slices.ContainsFunc(c.Machines, proxied)
}
