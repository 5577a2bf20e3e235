package config

import (
	"fmt"
	"net/netip"
)

// PublishedListener is the port that a container publishes besides SSH.
const PublishedListener = 9192

// PublishedPort returns the loopback port for SSH to the container with an address, or 0.
func (c Containers) PublishedPort(address string) int {
	subnet, _ := netip.ParsePrefix(c.Subnet) // validation reports both
	ip, _ := netip.ParseAddr(address)
	if c.BasePort == 0 || !ip.Is4() || !subnet.Contains(ip) {
		return 0
	}
	number := func(a netip.Addr) int { return int(a.As4()[2])<<8 | int(a.As4()[3]) } // a subnet is at most a /16
	return c.BasePort + 2*(number(ip)-number(subnet.Addr()))
}

// Publishes reports whether a listener is advertised at the containers' published ports.
func (c Containers) Publishes(l ExternalListener) bool {
	return c.BasePort != 0 && l.Port == PublishedListener && l.Advertised == "" && len(l.Machines) == 0
}

// withPublishedAddresses completes a listener that the containers publish.
func (c Config) withPublishedAddresses(l ExternalListener) ExternalListener {
	if !c.Containers.Publishes(l) {
		return l
	}
	l.Machines = map[string]string{}
	for _, m := range c.Machines {
		if _, isBroker := c.Kafka.Brokers[m.Name]; isBroker && m.Container {
			l.Machines[m.Name] = fmt.Sprintf("127.0.0.1:%d", c.Containers.PublishedPort(m.Address)+1)
		}
	}
	return l
}
