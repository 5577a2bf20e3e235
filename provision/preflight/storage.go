package preflight

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// Kinds of file systems that lose data, or break what brokers take for granted.
var (
	// volatile ones are empty after a boot.
	volatile = []string{"tmpfs", "ramfs"}
	// remoteKinds are served over a network: a broker renames and deletes segments
	// that it has open, which these do not keep up with, and a lock or a sync there
	// may wait for minutes.
	remoteKinds = []string{"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "glusterfs", "fuse.sshfs", "fuse.glusterfs", "fuse.s3fs", "afs", "virtiofs"}
	// layered ones copy a whole segment at its first change, and are those of
	// containers and of systems that boot from an image.
	layered = []string{"overlay", "aufs", "squashfs"}
)

// judgeStorage looks at the file systems of data directories, of those that
// programs run from, and of all that is written to.
func checkStorage(s observation, r *Result) {
	refused := map[string]bool{} // mounts: one finding each
	for _, path := range s.written() {
		if m, ok := s.probe.mountOf(path); ok && m.has("ro") && !refused[m.at] {
			refused[m.at] = true
			r.refuse(s, path+" is on "+m.describe()+", which is mounted read-only", "that it can be written to", "mount -o remount,rw "+m.at+", or mount a disk there that can be written to")
		}
	}
	for _, path := range s.programs() {
		if m, ok := s.probe.mountOf(path); ok && m.has("noexec") && !refused[m.at] {
			refused[m.at] = true
			r.refuse(s, path+" is on "+m.describe()+", which is mounted noexec", "that programs and libraries can be run from there", "mount -o remount,exec "+m.at)
		}
	}
	for _, path := range s.data() {
		if m, ok := s.probe.mountOf(path); ok && !refused[m.at] {
			s.checkDataDir(path, m, r)
		}
	}
	for _, path := range s.logs() {
		if found := s.probe.nonPartitionDirs[path]; len(found) > 0 {
			r.refuse(s, path+" holds "+strings.Join(found, ", ")+", on which a broker does not start", "directories of partitions alone", removeDirsHint(path, found))
		}
	}
}

// withoutStrangers says how to take what is no partition's out of a data directory of this machine.
// Another path in the stack file would be that of all brokers, and those that run would copy all
// of their data to it.
func removeDirsHint(path string, found []string) string {
	if slices.Equal(found, []string{"lost+found"}) {
		return "on this machine: rmdir " + remote.Quote(path+"/lost+found") + " (a full check of an ext4 file system makes it again; xfs has none)"
	}
	return "move them to another directory on this machine"
}

// judgeData: noatime is recommended by Kafka's documentation ("Filesystem
// Selection"): reading would else write, and Kafka does not use the times.
func (s observation) checkDataDir(path string, m mount, r *Result) {
	refuse := func(why string) {
		r.refuse(s, path+" is on "+m.describe()+", "+why, "a file system on a disk of the machine, such as xfs or ext4", "mount one there")
	}
	switch {
	case slices.Contains(volatile, m.kind):
		refuse("which is empty after a boot")
	case slices.Contains(remoteKinds, m.kind):
		refuse("which is served over a network")
	case slices.Contains(layered, m.kind) && !s.observed.Facts.Container:
		refuse("which is a layer over another")
	case slices.Contains(layered, m.kind), m.has("noatime"):
		r.note(s, "%s on %s", path, m.describe())
	default:
		r.advise(s, path+" is on "+m.describe()+", which records the time of each read", "the mount option noatime",
			"add noatime to "+m.at+" in /etc/fstab, and: mount -o remount,noatime "+m.at)
	}
}

func (m mount) describe() string {
	kind := m.kind
	if strings.HasPrefix(m.source, "/") {
		kind += " " + m.source
	}
	return fmt.Sprintf("%s (%s)", m.at, kind)
}
