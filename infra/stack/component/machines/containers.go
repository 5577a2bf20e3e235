package machines

import (
	"fmt"
	"math"
	"net/netip"
	"slices"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/remote/address"
)

// Defaults and limits for containers.
const (
	// defaultSubnet is a private range that avoids the subnets Docker allocates automatically.
	defaultSubnet = "172.30.77.0/24"
	// maxContainerName leaves room for the stack name in the container's hostname.
	maxContainerName = 30
)

// checkContainer validates a container machine. Its connection settings must be unset, because weir manages them.
func checkContainer(c *validate.Checker, path string, m config.Machine) {
	if len(m.Name) > maxContainerName {
		c.Add(path+".name", "a container name must be at most %[2]d characters long, got %[1]d", len(m.Name), maxContainerName)
	}
	for _, set := range []struct {
		key string
		is  bool
	}{
		{"sshAddress", m.SSHAddress != ""}, {"port", m.Port != 0}, {"user", m.User != ""},
		{"hostKey", m.HostKey != ""}, {"architecture", m.Architecture != ""},
	} {
		if set.is {
			c.Add(path+"."+set.key, "is managed by weir for containers; remove this key or container: true")
		}
	}
}

// checkContainers validates the container subnet and each container's address in it.
func checkContainers(c *validate.Checker) {
	s := &c.Config.Containers
	if s.Subnet == "" {
		s.Subnet = defaultSubnet
	}
	subnet, err := netip.ParsePrefix(s.Subnet)
	switch {
	case err != nil || !subnet.Addr().Is4() || subnet.Masked() != subnet || !subnet.Addr().IsPrivate():
		c.Add("containers.subnet", "must be a private IPv4 network in CIDR notation with no host bits set, such as %[2]q, got %[1]q", s.Subnet, defaultSubnet)
		return
	case subnet.Bits() < 16 || subnet.Bits() > 29:
		c.Add("containers.subnet", "prefix length must be between /16 and /29, got %s", s.Subnet)
		return
	}
	for i, m := range c.Config.Machines {
		if m.Container && m.Address != "" && !c.Undecodable[fmt.Sprintf("machines[%d].container", i)] {
			checkInSubnet(c, fmt.Sprintf("machines[%d].address", i), m.Address, subnet)
		}
	}
	tooHigh := func(m config.Machine) bool { return s.PublishedPort(m.Address) >= math.MaxUint16 }
	if s.BasePort != 0 && s.BasePort < address.FirstFreePort || slices.ContainsFunc(c.Config.Machines, tooHigh) {
		c.Add("containers.basePort", "must be at least %d, and leave two ports for each address up to the last container's, got %d", address.FirstFreePort, s.BasePort)
	}
}

func checkInSubnet(c *validate.Checker, path, address string, subnet netip.Prefix) {
	ip, err := netip.ParseAddr(address)
	gateway := subnet.Addr().Next()
	switch {
	case err != nil || !subnet.Contains(ip):
		c.Add(path, "%s is outside containers.subnet %s; use an address in that subnet, such as %s, or change containers.subnet",
			address, subnet, gateway.Next())
	case ip == subnet.Addr() || !subnet.Contains(ip.Next()):
		c.Add(path, "%s is the network or broadcast address of %s; choose a different address", address, subnet)
	case ip == gateway:
		c.Add(path, "%s is the gateway address of %s; choose a different address", address, subnet)
	}
}
