package lifecycle

import (
	"weir/infra/stack/carry"
	"weir/provision/remote"
)

// Connection holds the SSH settings for a machine. A jump host is a Connection too, so jump hosts can be
// chained.
type Connection struct {
	// The DNS name or IP address, without a port.
	Address string `pulumi:"address"`
	// The SSH port. Defaults to 22.
	Port *int `pulumi:"port,optional"`
	// The SSH user. Defaults to root; any other user needs sudo.
	User *string `pulumi:"user,optional"`
	// A PEM-encoded private key.
	PrivateKey *string `pulumi:"privateKey,optional" provider:"secret"`
	// The path of a private key file.
	PrivateKeyFile *string `pulumi:"privateKeyFile,optional"`
	// The passphrase of an encrypted private key.
	Passphrase *string `pulumi:"passphrase,optional" provider:"secret"`
	// The path of a file whose first line is the passphrase of an encrypted private key. It is used if
	// passphrase is unset. $WEIR_SSH_PASSPHRASE is the final fallback.
	PassphraseFile *string `pulumi:"passphraseFile,optional"`
	// The password for password and keyboard-interactive authentication.
	Password *string `pulumi:"password,optional" provider:"secret"`
	// Whether to offer the keys of the SSH agent at agentSocket or $SSH_AUTH_SOCK. The key that matches
	// privateKeyFile is offered first.
	Agent *bool `pulumi:"agent,optional"`
	// The path of the SSH agent's socket. Defaults to $SSH_AUTH_SOCK.
	AgentSocket *string `pulumi:"agentSocket,optional"`
	// Whether to offer only the agent key that matches privateKeyFile.
	IdentitiesOnly *bool `pulumi:"identitiesOnly,optional"`
	// The machine's public host keys in authorized_keys format, one per line.
	HostKey *string `pulumi:"hostKey,optional"`
	// The path of a known_hosts file. Either this or hostKey is required.
	KnownHosts *string `pulumi:"knownHosts,optional"`
	// The name under which the machine is listed in the known_hosts file.
	HostKeyAlias *string `pulumi:"hostKeyAlias,optional"`
	// The path of a file that lists revoked host keys, one per line.
	RevokedHostKeys *string `pulumi:"revokedHostKeys,optional"`
	// Whether to accept any host key. This allows a man-in-the-middle attacker to take over the machine.
	InsecureIgnoreHostKey *bool `pulumi:"insecureIgnoreHostKey,optional"`
	// The password for sudo, if it prompts for one.
	SudoPassword *string `pulumi:"sudoPassword,optional" provider:"secret"`
	// Whether the machine is a container managed by a Machine resource, and so may not exist yet during a
	// preview.
	Container *bool `pulumi:"container,optional"`
	// The publishedPort of the container's Machine resource. SSH then connects to that port on the loopback interface.
	PublishedPort *int `pulumi:"publishedPort,optional"`
	// The ID of the virtual machine. A different value means that the machine was replaced, even if its address is
	// the same. Services that still run on the old machine are stopped before they start on the new one.
	InstanceID *string `pulumi:"instanceId,optional"`
	// The host alias for which the OpenSSH configuration has a ProxyCommand, which then carries the connection. The
	// file is `ssh.config` of the stack file or the Cluster resource, and otherwise $WEIR_SSH_CONFIG.
	ProxyAlias *string `pulumi:"proxyAlias,optional"`
	// The jump host used to reach this machine. It may itself have a jump host.
	Jump *Connection `pulumi:"jump,optional"`
}

// Host returns the settings for a machine with the given name.
func (c Connection) Host(name string) remote.Host {
	h := remote.Host{Name: name}
	carry.Copy(&h, c)
	if c.Jump != nil {
		jump := c.Jump.Host("jump host " + c.Jump.Address)
		h.Jump = &jump
	}
	return h
}

// connectionOf is the inverse of [Connection.Host].
func connectionOf(h remote.Host) Connection {
	var c Connection
	carry.Copy(&c, h)
	if h.Jump != nil {
		jump := connectionOf(*h.Jump)
		c.Jump = &jump
	}
	return c
}
