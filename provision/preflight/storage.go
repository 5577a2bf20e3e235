package preflight

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/mount"
)

// File system types that can lose data or break a broker's assumptions.
var (
	// volatile file systems are empty after a reboot.
	volatile = []string{"tmpfs", "ramfs"}
	// remoteKinds are network file systems. They do not reliably support renaming and deleting open files,
	// which a broker does with its segments, and a lock or an fsync can block for minutes.
	remoteKinds = []string{"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "glusterfs", "fuse.sshfs", "fuse.glusterfs", "fuse.s3fs", "afs", "virtiofs"}
	// layered file systems are used by containers and image-based systems. They copy a whole segment on its
	// first modification.
	layered = []string{"overlay", "aufs", "squashfs"}
)

// checkStorage checks the file systems of the data directories, the program directories and all other
// directories that weir writes to.
func checkStorage(s observation, r *Result) {
	refused := map[string]bool{} // report each mount only once
	for _, path := range s.written() {
		if m, ok := s.probe.mountOf(path); ok && m.Has("ro") && !refused[m.Point] {
			refused[m.Point] = true
			r.refuse(s, path+" is on "+describeMount(m)+", which is mounted read-only", "a writable file system", "mount a writable disk there, or run: mount -o remount,rw "+m.Point)
		}
	}
	for _, path := range s.programs() {
		if m, ok := s.probe.mountOf(path); ok && m.Has("noexec") && !refused[m.Point] {
			refused[m.Point] = true
			r.refuse(s, path+" is on "+describeMount(m)+", which is mounted noexec", "a file system that allows execution", "mount -o remount,exec "+m.Point)
		}
	}
	for _, path := range s.data() {
		_, misplaced := s.observed.Misplaced(path) // then the file system is the wrong one
		if m, ok := s.probe.mountOf(path); ok && !refused[m.Point] && !misplaced {
			s.checkDataDir(path, m, r)
		}
	}
	for _, path := range s.logs() {
		removed := func(name string) bool { return slices.Contains(s.observed.EmptyLostFound, path+"/"+name) }
		if found := slices.DeleteFunc(slices.Clone(s.probe.nonPartitionDirs[path]), removed); len(found) > 0 {
			// Another path in the stack file would make all brokers replicate their data again.
			r.refuse(s, path+" contains directories that prevent the broker from starting: "+strings.Join(found, ", "), "only partition directories", "move them out of the log directory on the machine, unless `ops doctor` reports a renamed replica")
		}
	}
}

// checkDataDir checks the file system of a data directory. The Kafka documentation ("Filesystem Selection")
// recommends noatime, because otherwise reads cause writes for access times that Kafka never uses.
func (s observation) checkDataDir(path string, m mount.Mount, r *Result) {
	shared := slices.Contains(s.collect(func(st machine.State) []string { return st.Requires.Shared }), path)
	switch problem := DataMountProblem(path, m, s.observed.Facts.Container, shared); {
	case problem != "":
		r.refuse(s, problem, "a file system on a local disk, such as XFS or ext4", "mount a local disk at that path")
	case shared, slices.Contains(layered, m.Kind), m.Has("noatime"):
		r.note(s, "%s on %s", path, describeMount(m))
	default:
		r.advise(s, path+" is on "+describeMount(m)+", which is mounted without noatime", "the noatime mount option",
			"add noatime to the entry for "+m.Point+" in /etc/fstab, then run: mount -o remount,noatime "+m.Point)
	}
}

// StorageCheck is the name of the check that refuses unsuitable file systems.
const StorageCheck = "storage"

// DataMountProblem returns the reason why a mount must not hold a data directory, or "". container is true if the machine is
// a container, and shared if the directory may be on a network file system.
func DataMountProblem(path string, m mount.Mount, container, shared bool) string {
	on := path + " is on " + describeMount(m)
	switch {
	case m.Has("ro"):
		return on + ", which is mounted read-only"
	case slices.Contains(volatile, m.Kind):
		return on + ", which does not persist across reboots"
	case slices.Contains(remoteKinds, m.Kind) && !shared:
		return on + ", which is a network file system"
	case slices.Contains(layered, m.Kind) && !container:
		return on + ", which is a layered file system"
	}
	return ""
}

func describeMount(m mount.Mount) string {
	kind := m.Kind
	if strings.HasPrefix(m.Source, "/") {
		kind += " " + m.Source
	}
	return fmt.Sprintf("%s (%s)", m.Point, kind)
}
