package kafka

import (
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/systemd"
)

// reserveSizeFile records the declared size for [Read], because a disk may lack its reserve. No service reads it.
const reserveSizeFile = "disk-reserve"

// ReserveBytes returns the size of the reserve on each data disk, or 0 if there is none.
func (s Spec) ReserveBytes() int64 { return systemd.HeapBytes(s.DiskReserve) }

func validateDiskReserve(s Spec, p *problem.List) {
	if s.DiskReserve != "" && s.ReserveBytes() == 0 {
		p.Add("diskReserve", `invalid size %q; expected a value such as "512m" or "2g", or no key for no reserve`, s.DiskReserve)
	}
}

// addReserve adds a node's directories to the reserve of its machine. A migration's temporary controller has none, because any
// file in its directory counts as metadata.
func (s Spec) addReserve(state *machine.State, n Node) {
	if s.ReserveBytes() == 0 || n.Temporary {
		return
	}
	if state.Reserve.Bytes == 0 {
		state.Files = append(state.Files, n.Layout.ConfigFile(reserveSizeFile, s.DiskReserve+"\n"))
	}
	state.Reserve.Bytes, state.Reserve.Dirs = s.ReserveBytes(), append(state.Reserve.Dirs, n.Layout.DataDirs()...)
}
