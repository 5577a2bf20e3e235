package status

import (
	"fmt"

	"weir/ops/ui/table"
	"weir/provision/inventory"
)

const (
	// leastFree is one segment of the default size: with less a broker stops at the next roll of a busy
	// partition. ZooKeeper and controllers allocate 64 MiB at a time.
	minFree         = 1 << 30
	minFreeMetadata = 512 << 20
	// freeShare is the part of a file system, in percent, that should be free, up to enoughFree: a tenth
	// of a large disk is no shortage.
	minFreePercent = 10
	enoughFree     = 50 << 30
	// leastRoom is the free space, in bytes, that a broker needs to write anything at all.
	minWritable = 16 << 20
)

// Disk is the space of the file system that holds a data directory.
type Disk struct {
	Path       string `json:"path"`
	TotalBytes int64  `json:"totalBytes"`
	FreeBytes  int64  `json:"freeBytes"`

	component string // whose data it is
}

// LeastFree returns the bytes that should be free where a component has its data, on a file system of
// that size.
func MinFree(component string, total int64) int64 {
	floor := int64(minFree)
	if component == inventory.ZooKeeperService || component == inventory.ControllerService {
		floor = minFreeMetadata
	}
	return max(floor, min(total/100*minFreePercent, enoughFree))
}

// Full returns the data directories without room, by machine.
func (s Status) Full() map[string][]Disk {
	return s.disks(func(d Disk) bool { return d.FreeBytes < minWritable })
}

// Tight returns the data directories with less room than there should be, which are not full yet, by
// machine.
func (s Status) Tight() map[string][]Disk {
	return s.disks(func(d Disk) bool { return d.FreeBytes >= minWritable && d.short() })
}

func (d Disk) short() bool { return d.FreeBytes < MinFree(d.component, d.TotalBytes) }

func (s Status) disks(match func(Disk) bool) map[string][]Disk {
	found := map[string][]Disk{}
	for _, m := range s.Machines {
		for _, d := range m.Disks {
			if d.TotalBytes > 0 && match(d) {
				found[m.Name] = append(found[m.Name], d)
			}
		}
	}
	return found
}

// littleSpace describes the data directories with less room than there should be.
func (s Status) lowSpace() (all []string) {
	for _, m := range s.Machines {
		for _, d := range m.Disks {
			if d.TotalBytes > 0 && d.short() {
				all = append(all, fmt.Sprintf("%s on %s has %s free of %s", d.Path, m.Name, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes)))
			}
		}
	}
	return all
}
