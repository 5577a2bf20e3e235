package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/layout"
	"weir/provision/machine/mount"
)

// defaultCapacity is the size of a disk in bytes, unless a scenario replaces or fills it.
const defaultCapacity = 1 << 40

// disks describes the data disks of a machine. Each data directory is the mount point of one. The maps are replaced, never
// modified.
type disks struct {
	// unmounted is true while the directories are on the root file system. hidden then holds the content of the disks.
	unmounted bool
	hidden    map[string]*logDir
	// recorded is the content of weir's mount record.
	recorded map[string]string
	// capacity is 0 for defaultCapacity.
	capacity int64
	// expired holds the bytes of each replica that exceed its retention.
	expired map[string]int64
}

// Unmount makes a machine's data disks disappear, as after a reboot without them. Its nodes crash.
func (w *World) Unmount(machine string) {
	w.Crash(machine)
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.machineNamed(machine)
	m.unmounted, m.hidden, m.dirs = true, m.dirs, map[string]*logDir{}
	w.note("the disks of %s are not mounted", machine)
}

// Mount mounts the disks that Unmount has removed.
func (w *World) Mount(machine string) {
	w.Crash(machine)
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.machineNamed(machine)
	m.unmounted, m.hidden, m.dirs = false, nil, cloneMap(m.hidden)
	for _, d := range m.dirs {
		d.logs = maps.Clone(d.logs)
	}
	w.note("the disks of %s are mounted", machine)
}

// Resize sets the capacity of a machine's disks in bytes.
func (w *World) Resize(machine string, capacity int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.machineNamed(machine).capacity = capacity
}

// Formatted reports whether any mounted directory of a machine is formatted.
func (w *World) Formatted(machine string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.machineNamed(machine).dirs) > 0
}

// space returns the capacity and the free bytes of a directory's disk.
func (m *machine) space(dir string) (total, free int64) {
	total = cmp.Or(m.capacity, defaultCapacity)
	free = total
	if d := m.dirs[dir]; d != nil {
		for name, records := range d.logs {
			free -= records*recordBytes + m.expired[name]
		}
	}
	return total, max(0, free)
}

func (s script) measureSpace() {
	dir := s.argsAfter("set -- ")[0]
	total, free := s.machine.space(dir)
	s.row(dir, 1, 1, total, free)
}

// printMounts prints the output of [mount.Script].
func (s script) printMounts() {
	s.row("mounts", "mounted", "1 0 8:0 / / rw - ext4 /dev/sda rw")
	for dir, name := range s.machine.recorded {
		s.row("mounts", "recorded", dir, name)
	}
	dirs := slices.AppendSeq(s.argsAfter("\ninspect_mounts "), maps.Keys(s.machine.recorded))
	for i, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		s.row("mounts", "resolved", dir, dir)
		if !s.machine.unmounted {
			s.row("mounts", "mounted", fmt.Sprintf("%d 1 8:%[1]d / %s rw - xfs /dev/sdb rw", i+2, dir))
		}
	}
}

func (s script) inspectMounts() {
	s.printMounts()
	s.printEnd()
}

func (s script) recordMounts() error {
	s.machine.recordMounts(strings.TrimPrefix(s.text, "set -eu\n"+mount.RecordFunction()))
	return nil
}

// recordMounts runs the calls of record_mount among the commands.
func (m *machine) recordMounts(commands string) {
	for _, call := range strings.Split(commands, "\nrecord_mount ")[1:] {
		args, recorded := words(call), map[string]string{}
		maps.Copy(recorded, m.recorded)
		if recorded[args[0]] = args[1]; args[1] == "" {
			delete(recorded, args[0])
		}
		m.recorded = recorded
	}
}

// Fill gives each replica on a machine old segments that the other brokers have deleted, and leaves no free space. The broker
// crashes, and cannot start until a replica is deleted.
func (w *World) Fill(machine string) {
	const oldSegments = 1 << 28
	w.Crash(machine)
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.machineNamed(machine)
	m.expired, m.capacity = map[string]int64{}, 0
	for _, d := range m.dirs {
		for name, records := range d.logs {
			m.expired[name] = oldSegments
			m.capacity += oldSegments + records*recordBytes
		}
	}
	w.note("the disk of %s is full", machine)
}

// full reports whether Fill has left a directory without free space.
func (m *machine) full(dir string) bool {
	_, free := m.space(dir)
	return len(m.expired) > 0 && free == 0
}

func (s script) measureReplicas() {
	dir := s.argsAfter("set -- ")[0]
	if d := s.machine.dirs[dir]; d != nil {
		s.row(dir+"/__cluster_metadata-0", int64(defaultCapacity))
		for name, records := range d.logs {
			s.row(dir+"/"+name, records*recordBytes+s.machine.expired[name])
		}
	}
}

func (s script) deleteReplicas() error {
	if s.machine.unit(kafka.Unit).active {
		return errors.New("the broker is not stopped")
	}
	id := parseConfig(s.machine.read(layout.Default(kafka.Component).ConfigDir + "/server.properties")).id
	if s.machine.defect == DeletedSegment {
		s.machine.defect = ""
	}
	s.machine.expired = maps.Clone(s.machine.expired)
	for _, replica := range s.argsAfter("\nset -- ") {
		name := path.Base(replica)
		i := slices.IndexFunc(s.cluster.partitions, func(p *partition) bool { return p.name() == name })
		if i < 0 || s.reliesOn(s.cluster.partitions[i], id) {
			s.violate(Durability, "%s is deleted on %s, although the cluster relies on it", name, s.machine.name)
		}
		d := s.machine.dirs[path.Dir(replica)]
		d.starts = maps.Clone(d.starts)
		delete(d.starts, name)
		delete(d.logs, name)
		delete(s.machine.expired, name)
	}
	return nil
}

// reliesOn reports whether a broker can be elected for a partition, or whether the partition has no running leader.
func (s *state) reliesOn(p *partition, id int32) bool {
	return slices.Contains(slices.Concat(p.isr, p.elr, p.lastKnown), id) || s.broker(p.leader, s.nodes()) == nil
}
