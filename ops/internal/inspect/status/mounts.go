package status

import (
	"slices"

	"weir/provision/machine/mount"
)

// WrongMount is a data directory that is not on the disk that held its data.
type WrongMount struct {
	Path string `json:"path"`
	// Problem names the mount, and Hint is the next step.
	Problem string `json:"problem"`
	Hint    string `json:"hint"`
}

// setMounts adds the mounts to the machine's disks. It drops the capacity of a misplaced directory, which would describe
// another disk.
func (m *Machine) setMounts(dirs []mount.Directory) {
	m.Mounts = dirs
	for _, d := range dirs {
		same := func(disk Disk) bool { return disk.Path == d.Path }
		if d.Misplaced() {
			m.WrongMounts = append(m.WrongMounts, WrongMount{d.Path, d.Problem(), d.Hint(m.Name)})
			m.Disks = slices.DeleteFunc(m.Disks, same)
		} else if i := slices.IndexFunc(m.Disks, same); i >= 0 {
			m.Disks[i].Mount = d.Mount
		}
	}
}
