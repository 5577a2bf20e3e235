package kafka

import (
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// reserveSizeFile records the declared size for [Read], because a disk may lack its reserve. No service reads it.
const reserveSizeFile = "disk-reserve"

// ReserveBytes returns the size of the reserve on each data disk, rounded down to whole MiB, or 0 for no reserve.
func (s Spec) ReserveBytes() int64 {
	bytes, _ := s.parseReserve()
	return bytes
}

func (s Spec) parseReserve() (int64, error) {
	return phrase.WholeMiB(phrase.ParseSize(s.DiskReserve, phrase.NoUnit))
}

func validateDiskReserve(s Spec, p *problem.List) {
	if _, err := s.parseReserve(); s.DiskReserve != "" && err != nil {
		p.Add("diskReserve", "invalid size %q: %v; omit the key for no reserve", s.DiskReserve, err)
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
