package reassign

import (
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
)

// DiskDocument is the structured output of a disk balancing plan. Its JSON form is stable: fields are only ever
// added.
type DiskDocument struct {
	Moves []DiskMove `json:"moves"`
	Disks []DiskLoad `json:"disks"`
	// Bytes is the total number of bytes to copy.
	Bytes int64 `json:"bytes"`
}

// DiskLoad holds the usage of a log directory in bytes, before and after the moves.
type DiskLoad struct {
	Broker int32  `json:"broker"`
	Path   string `json:"path"`
	Before int64  `json:"before"`
	After  int64  `json:"after"`
}

// ShowDisks returns the document for a plan, including the resulting usage of each disk.
func ShowDisks(disks map[int32]adminapi.Disk, moves []DiskMove) DiskDocument {
	d := DiskDocument{Moves: append([]DiskMove{}, moves...), Disks: []DiskLoad{}}
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		for _, dir := range disks[id].Dirs {
			l := DiskLoad{Broker: id, Path: dir.Path}
			for _, r := range disks[id].Partitions {
				if r.Dir == dir.Path {
					l.Before += r.Bytes
				}
			}
			l.After = l.Before
			for _, m := range moves {
				if m.Broker == id && m.To == dir.Path {
					l.After += m.Bytes
				}
				if m.Broker == id && m.From == dir.Path {
					l.After -= m.Bytes
				}
			}
			d.Disks = append(d.Disks, l)
		}
	}
	for _, m := range moves {
		d.Bytes += m.Bytes
	}
	return d
}
