package subnet

import (
	"fmt"
	"net"
	"net/netip"

	"weir/infra/stack/config"
)

// firstContainer is the last octet of the first container's address. Lower addresses are reserved for the host.
const firstContainer = 11

// Address returns the address of a generated stack's container, counted from 0.
func Address(subnet netip.Prefix, container int) string {
	address := subnet.Addr().As4()
	address[3] = byte(firstContainer + container)
	return netip.AddrFrom4(address).String()
}

// BasePort returns a value for containers.basePort whose ports are free, or 0 if containers need none. It follows from the
// subnet, because a stopped container does not hold its ports, and stays below Linux's ephemeral ports.
func (r Routing) BasePort(subnet netip.Prefix, containers int) (int, error) {
	if !r.Publish {
		return 0, nil
	}
	const first, perSubnet, step = 20000, 40, 3000
	var err error
	for base := first + perSubnet*int(subnet.Addr().As4()[2]); base > first/2; base -= step {
		port := config.Containers{Subnet: subnet.String(), BasePort: base}.PublishedPort(Address(subnet, 0))
		if err = checkFree(port, 2*containers); err == nil {
			return base, nil
		}
	}
	return 0, fmt.Errorf("no free ports for the containers: %w", err)
}

func checkFree(first, count int) error {
	for port := first; port < first+count; port++ {
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return err
		}
		_ = listener.Close()
	}
	return nil
}
