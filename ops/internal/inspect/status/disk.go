package status

import (
	"fmt"
	"slices"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
)

const (
	// minFree is the default segment size. With less free space, a broker fails the next time a busy partition
	// rolls its segment. ZooKeeper and controllers need less, because they allocate 64 MiB at a time.
	minFree         = 1 << 30
	minFreeMetadata = 512 << 20
	// minFreePercent is the percentage of a file system that should be free. The requirement is capped at
	// enoughFree, because 10% of a large disk is more than is needed.
	minFreePercent = 10
	enoughFree     = 50 << 30
	// MinWritable is the free space, in bytes, that a broker needs to write at all.
	MinWritable = 16 << 20
)

// Disk describes the capacity of the file system that holds a data directory.
type Disk struct {
	Path       string `json:"path"`
	TotalBytes int64  `json:"totalBytes"`
	FreeBytes  int64  `json:"freeBytes"`
	// Mount is the mount point that holds the directory. For a bind mount, the source directory follows in brackets.
	Mount string `json:"mount,omitempty"`

	// Component is the service that owns the directory, and User the UID of its process, or -1 if it is not running.
	Component          string `json:"-"`
	User               int64  `json:"-"`
	Inodes, FreeInodes int64  `json:"-"`
	Owner, Mode        int64  `json:"-"`
	Writable           bool   `json:"-"`
}

// MinFree returns how many bytes should be free on a file system of size total that holds the component's data.
func MinFree(component string, total int64) int64 {
	floor := int64(minFree)
	if component == inventory.ZooKeeperService || component == inventory.ControllerService {
		floor = minFreeMetadata
	}
	return max(floor, min(total/100*minFreePercent, enoughFree))
}

// Full returns the data directories that are out of space, by machine.
func (s Status) Full() map[string][]Disk {
	return s.disks(func(d Disk) bool { return d.FreeBytes < MinWritable })
}

// CanShrinkTopics reports whether the cluster can still apply a shorter retention. That needs a controller, and a broker
// with free space. If the brokers were not queried, it requires most of their machines to have free space.
func (s Status) CanShrinkTopics() bool {
	full := s.Full()
	if s.Kafka == nil {
		return 2*len(full) < len(s.disks(Disk.HasReplicas))
	}
	return s.Kafka.Controller >= 0 && slices.ContainsFunc(s.Kafka.Brokers, func(b Broker) bool { return b.Answers && b.Registered && full[b.Machine] == nil })
}

// FullDiskHint returns the next step for a full data directory on a machine.
func (s Status) FullDiskHint(machine string, d Disk) string {
	m := s.Machines[slices.IndexFunc(s.Machines, func(m Machine) bool { return m.Name == machine })]
	// Other servers are repaired with the broker whose disk they share.
	freeable := slices.ContainsFunc(m.Disks, func(other Disk) bool { return other.HasReplicas() && other.Mount == d.Mount }) ||
		d.Component == inventory.ControllerService && len(m.Reserves) > 0
	switch serves := s.CanShrinkTopics() && !s.hasOfflinePartitions(); {
	case d.HasReplicas() && serves:
		return "enlarge the disk, or reduce a topic's retention and run `ops disk free " + machine + "`; see docs/data.md#a-full-disk"
	case d.HasReplicas() && s.CanShrinkTopics():
		return "enlarge the disk, or reduce a topic's retention and run `ops disk free " + machine + "`; " +
			"if the large topics are offline, run `ops disk free`; see docs/data.md#a-full-disk"
	case freeable && !serves:
		return "enlarge the disk, or run `ops disk free`, which lists the largest topics; see docs/data.md#all-disks-are-full"
	}
	return "enlarge the disk or delete unrelated files from it; see docs/data.md#a-full-disk"
}

func (s Status) hasOfflinePartitions() bool {
	return slices.ContainsFunc(s.Topics, func(t Topic) bool { return t.Leaderless > 0 })
}

// fullDiskHints returns the distinct next steps for the full data directories.
func (s Status) fullDiskHints() (all []string) {
	full := s.Full()
	for _, m := range s.Machines {
		for _, d := range full[m.Name] {
			if next := s.FullDiskHint(m.Name, d); !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all
}

// HasReplicas reports whether the directory is a broker's log directory.
func (d Disk) HasReplicas() bool { return d.Component == inventory.KafkaService }

func (d Disk) short() bool { return d.FreeBytes < MinFree(d.Component, d.TotalBytes) }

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

// lowSpace describes each data directory that is low on space.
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
