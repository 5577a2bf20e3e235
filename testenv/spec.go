package testenv

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"path/filepath"
	"regexp"
)

// Spec describes the desired state of a machine.
type Spec struct {
	// Stack groups machines that share a network and are removed together; see Sweep.
	Stack string
	// Name is the machine's name and hostname. It must be unique within the stack.
	Name string
	// Subnet is the stack's network as an IPv4 prefix, such as 10.89.7.0/24. It must be the same for all
	// machines in a stack. The host takes the first usable address.
	Subnet string
	// Address is the machine's address within Subnet. It cannot be changed.
	Address string
	// KeysDir is the directory for the stack's keys, known_hosts and ssh_config. It is created if missing, must
	// not be shared between stacks, and is never removed by this package.
	KeysDir string
	// Project is the directory of the project that owns the machine. If it is set, machines and networks owned
	// by other projects are rejected; see [Spec.CheckOwner].
	Project string
	// Distribution is the machine's Linux distribution: "ubuntu", "debian13", "uutils", or "" for Debian 12.
	Distribution string
	// MemoryMB limits the machine's memory, in MiB; 0 means no limit.
	MemoryMB int
	// Shared is an optional host directory to mount in the machine at [SharedDir].
	Shared string
	// PublishedPort, if set, publishes sshd at this port of 127.0.0.1, and [ClientPort] at the next one. It is required
	// unless the engine is routable (see [DescribeEngine]), and cannot be changed.
	PublishedPort int
	// Disposable ties the machine to the current process. SweepOrphans removes the machine after the process
	// exits.
	Disposable bool
}

// SharedDir is the mount point of Spec.Shared inside a machine.
const SharedDir = "/var/cache/weir"

// Labels that identify the containers and networks created by this package.
const (
	labelStack   = "weir.stack"
	labelMachine = "weir.machine"
	labelOwner   = "weir.owner"
)

// namePattern matches valid stack and machine names. Names are used in container names and as hostnames, so
// they must be RFC 1123 labels, short enough that both together fit in Linux's 64-character limit.
var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,28}[a-z0-9])?$`)

func networkName(stack string) string         { return "weir-" + stack }
func network6Name(stack string) string        { return "weir6-" + stack }
func containerName(stack, name string) string { return "weir-" + stack + "-" + name }

// netConfig holds the parsed subnet and address of a Spec.
type netConfig struct {
	subnet  netip.Prefix
	gateway netip.Addr
	address netip.Addr
	// ssh is the address at which this host reaches sshd.
	ssh netip.AddrPort
}

// parse validates s and returns its network configuration. The error lists every problem found.
func (s Spec) parse() (netConfig, error) {
	var errs []error
	for what, name := range map[string]string{"stack": s.Stack, "machine": s.Name} {
		if !namePattern.MatchString(name) {
			errs = append(errs, fmt.Errorf("invalid %s name %q: must consist of at most 30 lowercase letters, digits and hyphens", what, name))
		}
	}
	if s.KeysDir == "" || !filepath.IsLocal(s.KeysDir) && !filepath.IsAbs(s.KeysDir) {
		errs = append(errs, fmt.Errorf("invalid keys directory %q: must be an absolute path or a path within the working directory", s.KeysDir))
	}
	if s.MemoryMB < 0 || s.MemoryMB > 0 && s.MemoryMB < minMemoryMB {
		errs = append(errs, fmt.Errorf("invalid memory limit %d MB: must be 0 (unlimited) or at least %d", s.MemoryMB, minMemoryMB))
	}
	netCfg, err := parseNetConfig(s.Subnet, s.Address)
	netCfg.ssh = netip.AddrPortFrom(netCfg.address, sshPort)
	if s.PublishedPort < 0 || s.PublishedPort >= math.MaxUint16 {
		errs = append(errs, fmt.Errorf("invalid published port %d: must be between 1 and %d", s.PublishedPort, math.MaxUint16-1))
	} else if s.PublishedPort > 0 {
		netCfg.ssh = netip.AddrPortFrom(loopback, uint16(s.PublishedPort))
	}
	if err := errors.Join(append(errs, err)...); err != nil {
		return netConfig{}, fmt.Errorf("machine %q in stack %q: %w", s.Name, s.Stack, err)
	}
	return netCfg, nil
}

// minMemoryMB is the minimum memory that systemd and sshd need to boot.
const minMemoryMB = 64

func parseNetConfig(subnet, address string) (netConfig, error) {
	prefix, err := netip.ParsePrefix(subnet)
	if err != nil || !prefix.Addr().Is4() || prefix.Bits() > 29 {
		return netConfig{}, fmt.Errorf("invalid subnet %q: expected an IPv4 CIDR prefix of /29 or larger, such as 10.89.7.0/24", subnet)
	}
	prefix = prefix.Masked()
	netCfg := netConfig{subnet: prefix, gateway: prefix.Addr().Next()}
	netCfg.address, err = netip.ParseAddr(address)
	switch {
	case err != nil:
		return netConfig{}, fmt.Errorf("invalid address %q: expected an IPv4 address in %s", address, prefix)
	case !prefix.Contains(netCfg.address):
		return netConfig{}, fmt.Errorf("address %s is not in subnet %s", address, prefix)
	case netCfg.address == prefix.Addr(), netCfg.address == netCfg.gateway, !prefix.Contains(netCfg.address.Next()):
		return netConfig{}, fmt.Errorf("address %s is reserved as the network, gateway or broadcast address of %s", address, prefix)
	}
	return netCfg, nil
}
