package provider

import (
	"weir/infra/internal/carry"
	"weir/provision/host"
	"weir/provision/problem"
	"weir/provision/remote"
)

// Host manages the Java runtime and operating system settings of a machine that is reachable over SSH.
type Host struct {
	lifecycle[HostArgs, *HostArgs, HostState]
}

func newHost(env *Env) *Host {
	return &Host{lifecycle[HostArgs, *HostArgs, HostState]{
		env:   env,
		state: func(a HostArgs, seen Seen) HostState { return HostState{a, seen} },
		args:  func(s *HostState) *HostArgs { return &s.HostArgs },
	}}
}

// HostArgs holds the declared settings of a host.
type HostArgs struct {
	// The name of the cluster that owns the machine. A machine that belongs to another cluster is rejected.
	Cluster string `pulumi:"cluster"`
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The SSH connection settings for the machine.
	Connection Connection `pulumi:"connection"`
	// The expected CPU architecture, amd64 or arm64. A machine with a different architecture is rejected.
	Architecture *string `pulumi:"architecture,optional"`
	// Whether to install a Java runtime if java is not on the PATH. Defaults to true.
	Java *bool `pulumi:"java,optional"`
	// The operating system settings.
	OS *HostOS `pulumi:"os,optional"`
	onMachines
}

// HostOS holds a host's operating system settings. Each is a value, "keep" to leave the machine unchanged, or
// unset for the default.
type HostOS struct {
	// The open file limit for login sessions of a service user. Defaults to 100000; keep leaves the current
	// value unchanged.
	OpenFiles *string `pulumi:"openFiles,optional"`
	// The value of vm.max_map_count. Defaults to 262144; keep leaves the current value unchanged.
	MaxMapCount *string `pulumi:"maxMapCount,optional"`
	// The value of vm.swappiness. Defaults to 1; keep leaves the current value unchanged.
	Swappiness *string `pulumi:"swappiness,optional"`
	// The transparent huge pages mode: always, madvise or never. Defaults to madvise; keep leaves the current
	// value unchanged.
	TransparentHugePages *string `pulumi:"transparentHugePages,optional"`
}

// HostState holds the stored state of a host.
type HostState struct {
	HostArgs
	Seen
}

func (o *HostOS) settings() (settings host.OS) {
	if o != nil {
		carry.Copy(&settings, o)
	}
	return settings
}

func (h *HostArgs) targets() (targets, error) {
	var problems problem.List
	settings := h.OS.settings()
	settings.Validate("os", &problems)
	return h.Connection.singleTarget(host.State(host.Spec{
		Cluster: h.Cluster, Machine: h.Machine, Architecture: value(h.Architecture), Java: valueOr(h.Java, true), OS: settings,
	}), problems.Err())
}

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
	// The ID of the virtual machine. A different value means that the machine was replaced, even if its address is
	// the same. Services that still run on the old machine are stopped before they start on the new one.
	InstanceID *string `pulumi:"instanceId,optional"`
	// The jump host used to reach this machine. It may itself have a jump host.
	Jump *Connection `pulumi:"jump,optional"`
}

func (c Connection) host(name string) remote.Host {
	h := remote.Host{Name: name}
	carry.Copy(&h, c)
	if c.Jump != nil {
		jump := c.Jump.host("jump host " + c.Jump.Address)
		h.Jump = &jump
	}
	return h
}

// connectionOf is the inverse of [Connection.host].
func connectionOf(h remote.Host) Connection {
	var c Connection
	carry.Copy(&c, h)
	if h.Jump != nil {
		jump := connectionOf(*h.Jump)
		c.Jump = &jump
	}
	return c
}
