package provider

import (
	"weir/infra/carry"
	"weir/provision/host"
	"weir/provision/problem"
	"weir/provision/remote"
)

// Host is a machine that can be reached by SSH: its Java runtime and the settings of its operating system.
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
	// The cluster that owns the machine; a machine of another is refused.
	Cluster string `pulumi:"cluster"`
	// What messages call the machine.
	Machine string `pulumi:"machine"`
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
	// amd64 or arm64; the machine is refused where it differs.
	Architecture *string `pulumi:"architecture,optional"`
	// Install a Java runtime where no java is on the PATH; on where not set.
	Java *bool `pulumi:"java,optional"`
	// Settings of its operating system.
	OS *HostOS `pulumi:"os,optional"`
	onMachines
}

// HostOS are settings of a host's operating system: a value, "keep", or nothing
// for the default.
type HostOS struct {
	// Limit of open files for logins as a service's user; 100000 where not set, keep leaves the machine's own.
	OpenFiles *string `pulumi:"openFiles,optional"`
	// vm.max_map_count; 262144 where not set, keep leaves the machine's own.
	MaxMapCount *string `pulumi:"maxMapCount,optional"`
	// vm.swappiness; 1 where not set, keep leaves the machine's own.
	Swappiness *string `pulumi:"swappiness,optional"`
	// always, madvise or never; madvise where not set, keep leaves the machine's own.
	TransparentHugePages *string `pulumi:"transparentHugePages,optional"`
}

// HostState holds the stored state of a host.
type HostState struct {
	HostArgs
	Seen
}

func (o *HostOS) settings() (settings host.OS) {
	if o != nil {
		carry.Over(&settings, o)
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

// Connection says how to reach a machine by SSH. A jump host is reached by one
// too, so that they make chains.
type Connection struct {
	// DNS name or IP address, without a port.
	Address string `pulumi:"address"`
	// sshd's port; 22 where it is not set.
	Port *int `pulumi:"port,optional"`
	// Who logs in; root where it is not set. Any other user needs sudo.
	User *string `pulumi:"user,optional"`
	// A private key in PEM form.
	PrivateKey *string `pulumi:"privateKey,optional" provider:"secret"`
	// A file that holds a private key.
	PrivateKeyFile *string `pulumi:"privateKeyFile,optional"`
	// Opens an encrypted private key.
	Passphrase *string `pulumi:"passphrase,optional" provider:"secret"`
	// A file whose first line opens an encrypted private key, where passphrase is not set; $WEIR_SSH_PASSPHRASE is asked
	// last.
	PassphraseFile *string `pulumi:"passphraseFile,optional"`
	// Tried for the methods password and keyboard-interactive.
	Password *string `pulumi:"password,optional" provider:"secret"`
	// Offer the keys of the agent at agentSocket or $SSH_AUTH_SOCK, that of privateKeyFile first.
	Agent *bool `pulumi:"agent,optional"`
	// The agent's socket, where $SSH_AUTH_SOCK is not meant.
	AgentSocket *string `pulumi:"agentSocket,optional"`
	// Of the agent's keys, offer that of privateKeyFile alone.
	IdentitiesOnly *bool `pulumi:"identitiesOnly,optional"`
	// The machine's public keys, one authorized_keys line each.
	HostKey *string `pulumi:"hostKey,optional"`
	// A known_hosts file; this or hostKey is required.
	KnownHosts *string `pulumi:"knownHosts,optional"`
	// The machine's name in the known_hosts file.
	HostKeyAlias *string `pulumi:"hostKeyAlias,optional"`
	// A file with public keys, one a line, that no machine may have.
	RevokedHostKeys *string `pulumi:"revokedHostKeys,optional"`
	// Accept any host key. Whoever is between you and the machine can then take it over.
	InsecureIgnoreHostKey *bool `pulumi:"insecureIgnoreHostKey,optional"`
	// Given to sudo where it asks for a password.
	SudoPassword *string `pulumi:"sudoPassword,optional" provider:"secret"`
	// The machine is a resource Machine, which a preview need not find.
	Container *bool `pulumi:"container,optional"`
	// The machine through which this one is reached; it may have one of its own.
	Jump *Connection `pulumi:"jump,optional"`
}

func (c Connection) host(name string) remote.Host {
	h := remote.Host{Name: name}
	carry.Over(&h, c)
	if c.Jump != nil {
		jump := c.Jump.host("jump host " + c.Jump.Address)
		h.Jump = &jump
	}
	return h
}

// connectionOf returns the arguments that [Connection.host] makes h of.
func connectionOf(h remote.Host) Connection {
	var c Connection
	carry.Over(&c, h)
	if h.Jump != nil {
		jump := connectionOf(*h.Jump)
		c.Jump = &jump
	}
	return c
}

// value returns the value that p points to, or the zero value if p is nil.
func value[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}

// or returns the value that p points to, or a default if p is nil.
func valueOr[T any](p *T, fallback T) T {
	if p == nil {
		return fallback
	}
	return *p
}
