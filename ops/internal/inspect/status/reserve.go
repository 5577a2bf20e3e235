package status

import (
	"slices"

	"weir/provision/inventory"
	"weir/provision/machine/mount"
)

// ReserveOf returns the declared reserve of a machine's broker and dedicated controller.
func ReserveOf(c inventory.Cluster, machine string) (r mount.Reserve) {
	k := c.Kafka
	if k == nil || k.DiskReserveBytes == 0 {
		return r
	}
	if _, hasBroker := k.Brokers[machine]; hasBroker {
		r.Dirs = k.LogDirs(machine)
	}
	if migrating := c.ZooKeeper != nil; k.Controllers.Has(machine) && !migrating {
		r.Dirs = append(r.Dirs, k.Controllers.DataDir)
	}
	r.Bytes = k.DiskReserveBytes
	return r
}

// setReserves records the reserves. It skips a misplaced directory, which is on another disk.
func (m *Machine) setReserves(all []mount.Reserved) {
	for _, r := range all {
		if slices.ContainsFunc(m.WrongMounts, func(w WrongMount) bool { return w.Path == r.Dir }) {
			continue
		}
		if m.Reserves = append(m.Reserves, r); r.Missing() {
			m.MissingReserves = append(m.MissingReserves, r.Problem())
		}
	}
}
