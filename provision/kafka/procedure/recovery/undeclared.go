package recovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// Undeclared is a machine that only the stack's state records. An unfinished update has set it up, or an update has
// removed it while it was unreachable. It may run a node, which would register with the recovered quorum.
type Undeclared struct {
	inventory.Machine
	Runner remote.Runner
	// Removed is true if the cluster has continued without the machine, so that its data is obsolete.
	Removed bool
}

// unknownID is the ID of the node that an unreachable undeclared machine may have.
const unknownID = -1

// WithUndeclared returns the cluster with the nodes that start at boot on undeclared machines. A recovery treats them as
// planned nodes, or stops them if their machine was removed. Call it before [Cluster.WithPlanned], because these nodes are
// older than those in the stack file.
func (c Cluster) WithUndeclared(ctx context.Context, k *inventory.Kafka, machines []Undeclared) (Cluster, error) {
	for _, m := range machines {
		nodes, err := c.enabledNodes(ctx, k, m)
		switch _, unreachable := errors.AsType[*remote.ConnectError](err); {
		case err != nil && (!unreachable || ctx.Err() != nil):
			return c, err
		case m.Removed:
			c.removed = slices.Concat(c.removed, nodes)
		case unreachable:
			n := Node{Machine: m.Name, ID: unknownID, Controller: true, host: m.Address}
			c.unknown = append(slices.Clip(c.unknown), &NodeState{Node: n, Unreachable: err})
		default:
			c = c.WithPlanned(Cluster{nodes: nodes})
		}
	}
	return c, nil
}

// enabledNodes describes the nodes that start at boot on a machine, from their properties files.
func (c Cluster) enabledNodes(ctx context.Context, k *inventory.Kafka, m Undeclared) (nodes []Node, err error) {
	var defaults kafka.Spec
	defaults.Layout.ConfigDir = path.Dir(k.ConfigFile)
	for _, disk := range []storage.Disk{
		{Machine: m.Runner, Config: k.ConfigFile, Unit: k.Unit},
		{Machine: m.Runner, Config: defaults.ControllerFile(), Unit: kafka.ControllerUnit},
	} {
		n := NodeState{Node: Node{Machine: m.Name, ID: unknownID, disk: disk}}
		if n.dir, err = c.observe(ctx, n.Node); err == nil && n.dir.Enabled {
			err = n.readSettings(k.Port)
			nodes = append(nodes, n.Node)
		}
		if err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

// readSettings sets the node's ID, roles, addresses and log directories from its properties file.
func (n *NodeState) readSettings(brokerPort int) error {
	first, _, _ := strings.Cut(n.setting("advertised.listeners"), ",")
	_, endpoint, _ := strings.Cut(first, "://")
	host, _, hostErr := net.SplitHostPort(endpoint)
	id, idErr := strconv.ParseInt(n.setting("node.id"), 10, 32)
	if err := errors.Join(hostErr, idErr); err != nil {
		return hint.Wrap(fmt.Errorf("%s is not in the stack file, and its %s is invalid: %w", n.Machine, n.disk.Config, err),
			"run this on the machine as root: systemctl disable --now %s", n.disk.Unit)
	}
	dirs := strings.Split(n.setting("log.dirs"), ",")
	n.ID, n.host, n.brokerAddress = int32(id), host, address.WithPort(host, brokerPort)
	n.Broker, n.Controller = n.dir.HasRole(kafka.BrokerRole), n.dir.HasRole(kafka.ControllerRole)
	n.disk.Dir, n.disk.ExtraDirs = dirs[0], dirs[1:]
	return nil
}

// findUnused adds the nodes of undeclared machines that take no part in the recovery. It returns an error unless the user has
// declared the unreachable ones lost.
func (p *Plan) findUnused(ctx context.Context) error {
	removed, err := Cluster{nodes: p.cluster.removed, home: p.cluster.home}.inspect(ctx)
	// A removed machine may belong to another cluster by now.
	p.unused = slices.Concat(p.unused, p.cluster.unknown, filter(removed, func(n *NodeState) bool { return n.dir.Cluster == p.Source.dir.Cluster }))
	for _, n := range filter(p.cluster.unknown, func(n *NodeState) bool { return !p.isNamed(n) }) {
		err = errors.Join(err, hint.Wrap(fmt.Errorf("%s is unreachable, and an unfinished update may have started a node there: %w", n.Machine, n.Unreachable),
			"bring the machine back online, or add --lost %s if it is permanently lost", n.Machine))
	}
	return err
}

// Obsolete returns the nodes that the recovery stops and does not start again, because they were removed or share their ID
// with another node.
func (p *Plan) Obsolete() []*NodeState {
	return filter(p.unused, func(n *NodeState) bool { return n.dir.Enabled })
}
