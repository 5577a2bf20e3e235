package encryption

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/storage"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// Client is a computer that is connected to brokers at a port.
type Client struct {
	Address netip.Addr
	Port    int
}

func (c Client) String() string { return fmt.Sprintf("%s at port %d", c.Address, c.Port) }

// connectedScript prints both ends of the open connections. The state 01 is ESTABLISHED.
const connectedScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
awk '$4 == "01" { print $2, $3 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null || [ -r /proc/net/tcp ]
`

// Connected returns who is connected to the brokers at one of the ports, each once and sorted.
func Connected(ctx context.Context, disks map[string]storage.Disk, ports ...int) ([]Client, error) {
	names := slices.Sorted(maps.Keys(disks))
	found := make([][]Client, len(names))
	err := parallel.Each(names, func(name string) error {
		result, err := disks[name].Machine.Run(ctx, remote.Script{Step: "look for clients", Text: connectedScript})
		if err == nil {
			found[slices.Index(names, name)] = parseClients(string(result.Stdout), ports)
		}
		return err
	})
	all := slices.Concat(found...)
	slices.SortFunc(all, func(a, b Client) int {
		if a.Address != b.Address {
			return a.Address.Compare(b.Address)
		}
		return a.Port - b.Port
	})
	return slices.Compact(all), err
}

// clients reads connections as the kernel prints them.
func parseClients(text string, ports []int) (all []Client) {
	for line := range strings.Lines(text) {
		localAddr, remoteAddr, _ := strings.Cut(strings.TrimSpace(line), " ")
		_, port, err := endpoint(localAddr)
		peer, _, peerErr := endpoint(remoteAddr)
		if err == nil && peerErr == nil && slices.Contains(ports, port) {
			all = append(all, Client{peer, port})
		}
	}
	return all
}

// endpoint reads an address as the kernel prints it: words of four bytes, in the order of the
// machine, and the port. All machines that run Kafka here have the least byte first.
func endpoint(text string) (netip.Addr, int, error) {
	address, port, _ := strings.Cut(text, ":")
	n, err := strconv.ParseUint(port, 16, 16)
	if err != nil {
		return netip.Addr{}, 0, err
	}
	bytes, err := hex.DecodeString(address)
	if err != nil || len(bytes)%4 != 0 {
		return netip.Addr{}, 0, fmt.Errorf("%q is not an address", address)
	}
	for word := range slices.Chunk(bytes, 4) {
		slices.Reverse(word)
	}
	ip, ok := netip.AddrFromSlice(bytes)
	if !ok {
		return ip, 0, fmt.Errorf("%q is not an address", address)
	}
	return ip.Unmap(), int(n), nil
}
