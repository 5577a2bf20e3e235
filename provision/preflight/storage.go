package preflight

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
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
		if m, ok := s.probe.mountOf(path); ok && m.has("ro") && !refused[m.at] {
			refused[m.at] = true
			r.refuse(s, path+" is on "+m.describe()+", which is mounted read-only", "a writable file system", "mount a writable disk there, or run: mount -o remount,rw "+m.at)
		}
	}
	for _, path := range s.programs() {
		if m, ok := s.probe.mountOf(path); ok && m.has("noexec") && !refused[m.at] {
			refused[m.at] = true
			r.refuse(s, path+" is on "+m.describe()+", which is mounted noexec", "a file system that allows execution", "mount -o remount,exec "+m.at)
		}
	}
	for _, path := range s.data() {
		if m, ok := s.probe.mountOf(path); ok && !refused[m.at] {
			s.checkDataDir(path, m, r)
		}
	}
	for _, path := range s.logs() {
		if found := s.probe.nonPartitionDirs[path]; len(found) > 0 {
			r.refuse(s, path+" contains directories that prevent the broker from starting: "+strings.Join(found, ", "), "only partition directories", removeDirsHint(path, found))
		}
	}
}

// removeDirsHint explains how to remove non-partition directories from a log directory on this machine. It does
// not suggest a different path in the stack file, because that would apply to all brokers and force the running
// ones to replicate all of their data again.
func removeDirsHint(path string, found []string) string {
	if slices.Equal(found, []string{"lost+found"}) {
		return "run rmdir " + remote.Quote(path+"/lost+found") + " on the machine (a full fsck recreates it on ext4; XFS does not have one)"
	}
	return "move them out of the log directory on the machine"
}

// checkDataDir checks the file system of a data directory. The Kafka documentation ("Filesystem Selection")
// recommends noatime, because otherwise reads cause writes for access times that Kafka never uses.
func (s observation) checkDataDir(path string, m mount, r *Result) {
	refuse := func(why string) {
		r.refuse(s, path+" is on "+m.describe()+", "+why, "a file system on a local disk, such as XFS or ext4", "mount a local disk at that path")
	}
	switch {
	case slices.Contains(volatile, m.kind):
		refuse("which does not persist across reboots")
	case slices.Contains(remoteKinds, m.kind):
		refuse("which is a network file system")
	case slices.Contains(layered, m.kind) && !s.observed.Facts.Container:
		refuse("which is a layered file system")
	case slices.Contains(layered, m.kind), m.has("noatime"):
		r.note(s, "%s on %s", path, m.describe())
	default:
		r.advise(s, path+" is on "+m.describe()+", which is mounted without noatime", "the noatime mount option",
			"add noatime to the entry for "+m.at+" in /etc/fstab, then run: mount -o remount,noatime "+m.at)
	}
}

func (m mount) describe() string {
	kind := m.kind
	if strings.HasPrefix(m.source, "/") {
		kind += " " + m.source
	}
	return fmt.Sprintf("%s (%s)", m.at, kind)
}
