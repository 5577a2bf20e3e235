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

// Client identifies a host that is connected to the brokers, and the broker port that it uses.
type Client struct {
	Address netip.Addr
	Port    int
}

func (c Client) String() string { return fmt.Sprintf("%s on port %d", c.Address, c.Port) }

// connectedScript prints the local and remote address of every TCP connection in state 01 (ESTABLISHED).
const connectedScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
awk '$4 == "01" { print $2, $3 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null || [ -r /proc/net/tcp ]
`

// Connected returns the sorted, deduplicated clients that are connected to any broker on one of the given
// ports.
func Connected(ctx context.Context, disks map[string]storage.Disk, ports ...int) ([]Client, error) {
	names := slices.Sorted(maps.Keys(disks))
	found := make([][]Client, len(names))
	err := parallel.Each(names, func(name string) error {
		result, err := disks[name].Machine.Run(ctx, remote.Script{Step: "list client connections", Text: connectedScript})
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

// parseClients parses the output of connectedScript and keeps the connections to the given ports.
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

// endpoint parses an address from /proc/net/tcp: hex-encoded 32-bit words in host byte order, followed by the
// port. It assumes a little-endian machine, which all supported ones are.
func endpoint(text string) (netip.Addr, int, error) {
	address, port, _ := strings.Cut(text, ":")
	n, err := strconv.ParseUint(port, 16, 16)
	if err != nil {
		return netip.Addr{}, 0, err
	}
	bytes, err := hex.DecodeString(address)
	if err != nil || len(bytes)%4 != 0 {
		return netip.Addr{}, 0, fmt.Errorf("invalid address %q", address)
	}
	for word := range slices.Chunk(bytes, 4) {
		slices.Reverse(word)
	}
	ip, ok := netip.AddrFromSlice(bytes)
	if !ok {
		return ip, 0, fmt.Errorf("invalid address %q", address)
	}
	return ip.Unmap(), int(n), nil
}
