package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/mount"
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
		for _, records := range d.logs {
			free -= records * recordBytes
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
