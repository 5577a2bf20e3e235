package encryption

import (
	"context"
	_ "embed"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/data/storage"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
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

//go:embed own_connections.sh
var ownConnectionsScript string

// serviceUsers matches the system users of weir's jobs and Connect workers.
const serviceUsers = "^weir-"

// connection is a client's connection, which its source port distinguishes from the others on the same host.
type connection struct {
	Client
	sourcePort int
}

// Connected returns the sorted, deduplicated clients that are connected to any broker on one of the given
// ports.
func Connected(ctx context.Context, disks map[string]storage.Disk, ports ...int) ([]Client, error) {
	all, err := connections(ctx, disks, ports...)
	return clientsOf(all), err
}

func connections(ctx context.Context, disks map[string]storage.Disk, ports ...int) ([]connection, error) {
	names := slices.Sorted(maps.Keys(disks))
	found := make([][]connection, len(names))
	err := parallel.Each(names, func(name string) error {
		result, err := disks[name].Machine.Run(ctx, remote.Script{Step: "list client connections", Text: connectedScript})
		if err == nil {
			found[slices.Index(names, name)] = parseConnections(string(result.Stdout), false)
		}
		return err
	})
	return slices.DeleteFunc(slices.Concat(found...), func(c connection) bool { return !slices.Contains(ports, c.Port) }), err
}

// ownConnections returns the connections that weir's services have opened on the machines. A machine that cannot be
// inspected adds none.
func ownConnections(ctx context.Context, machines []remote.Runner) []connection {
	script := remote.Script{Step: "list the connections of weir's services", Text: "users=" + remote.Quote(serviceUsers) + "\n" + ownConnectionsScript}
	return slices.Concat(parallel.Map(machines, func(m remote.Runner) []connection {
		result, err := m.Run(ctx, script)
		if err != nil {
			return nil
		}
		return parseConnections(string(result.Stdout), true)
	})...)
}

func clientsOf(connections []connection) (all []Client) {
	for _, c := range connections {
		all = append(all, c.Client)
	}
	slices.SortFunc(all, func(a, b Client) int {
		if a.Address != b.Address {
			return a.Address.Compare(b.Address)
		}
		return a.Port - b.Port
	})
	return slices.Compact(all)
}

// parseConnections parses lines with a local and a remote address. outgoing is true if they come from the client's host.
func parseConnections(text string, outgoing bool) (all []connection) {
	for line := range strings.Lines(text) {
		server, client, _ := strings.Cut(strings.TrimSpace(line), " ")
		if outgoing {
			server, client = client, server
		}
		_, port, err := endpoint(server)
		peer, sourcePort, peerErr := endpoint(client)
		if err == nil && peerErr == nil {
			all = append(all, connection{Client{peer, port}, sourcePort})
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
