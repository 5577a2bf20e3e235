package restartgate

import (
	"context"

	"weir/provision/kafka/procedure/internal/catchup"
	"weir/provision/remote"
)

// TrackCatchUp makes the gate that ctx belongs to wait for as long as the nodes are catching up.
func (r Roll) TrackCatchUp(ctx context.Context) { r.catchingUp().Track(ctx) }

func (r Roll) catchingUp() catchup.Nodes {
	nodes := catchup.Nodes{Admin: r.Admin, Machines: r.Machines(), On: map[string]remote.Runner{}}
	for machine, disk := range r.Disks {
		nodes.On[machine] = disk.Machine
	}
	return nodes
}
