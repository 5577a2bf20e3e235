package reassign

import (
	"fmt"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// slack lets requested moves take 1/slack of the free space even on a disk that is above its limit, so that it blocks no small change.
const slack = 100

// requestedRoom is like [adminapi.Dir.Room], for moves that the operator has asked for.
func requestedRoom(dir adminapi.Dir) int64 {
	if dir.UsableBytes < 0 {
		return -1
	}
	return max(dir.Room(), dir.UsableBytes/slack)
}

// LimitDisks is like [MarkCordoned], and also applies r.MaxDiskUsage.
func (r Run) LimitDisks(v cluster.View, disks map[int32]adminapi.Disk) {
	MarkCordoned(v, disks)
	for _, d := range disks {
		for i := range d.Dirs {
			d.Dirs[i].MaxUsage = r.MaxDiskUsage
		}
	}
}

// noRoom is the error for requested moves that exceed the limit.
func noRoom(err error) error {
	return NotReadyError{hint.Wrap(err, "free some disk space, or raise the limit with the flag --max-disk-usage (docs/topics.md#where-replicas-are-placed)")}
}

// space tracks the room for new replicas on the brokers that report their disk sizes. Replicas that leave a broker free no room, because
// they may move last.
type space struct {
	disks map[int32]adminapi.Disk
	loads map[int32]*load
}

func newSpace(disks map[int32]adminapi.Disk) space {
	s := space{disks, map[int32]*load{}}
	for id, d := range disks {
		if b := loadOf(d, requestedRoom); len(b.dirs) > 0 {
			s.loads[id] = b
		}
	}
	return s
}

func (s space) size(p *part) int64 { return s.disks[p.Leader].Partitions[p.Key()].Bytes }

func (s space) fits(p *part, id int32) bool {
	return s.loads[id] == nil || s.loads[id].fits(float64(s.size(p)))
}

func (s space) take(p *part, id int32) {
	if b := s.loads[id]; b != nil {
		b.add(float64(s.size(p)))
	}
}

// check returns an error if the new replicas do not fit.
func (s space) check(parts []*part) error {
	for _, p := range parts {
		for _, id := range (Move{From: p.from, To: p.to}).Added() {
			if !s.fits(p, id) {
				return noRoom(fmt.Errorf("broker %d has too little free disk space for a replica of %s (%s)", id, p, phrase.Bytes(s.size(p))))
			}
			s.take(p, id)
		}
	}
	return nil
}
