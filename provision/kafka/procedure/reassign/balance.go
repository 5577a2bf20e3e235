package reassign

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// DiskMove moves a replica to another log directory on the same broker.
type DiskMove struct {
	Broker int32  `json:"broker"`
	Topic  string `json:"topic"`
	ID     int32  `json:"partition"`
	From   string `json:"from"`
	To     string `json:"to"`
	Bytes  int64  `json:"bytes"`
}

func (m DiskMove) String() string { return fmt.Sprintf("%s-%d on broker %d", m.Topic, m.ID, m.Broker) }

func (m DiskMove) partition() rawrequest.Partition {
	return rawrequest.Partition{Topic: m.Topic, ID: m.ID}
}

// tolerance allows two disks to differ by up to 1/tolerance of the mean usage. Balancing further would copy a
// lot of data for little gain.
const tolerance = 10

// Balance plans the moves that even out the usage of each broker's log directories.
func Balance(disks map[int32]adminapi.Disk) []DiskMove {
	var all []DiskMove
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		all = append(all, balance(id, disks[id])...)
	}
	return all
}

// Empty plans the moves that drain the given log directories. Each replica goes to the least used remaining
// directory on its broker.
func Empty(disks map[int32]adminapi.Disk, paths []string) ([]DiskMove, error) {
	var all []DiskMove
	known := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		var draining []string
		for _, dir := range disks[id].Dirs {
			if slices.ContainsFunc(paths, func(typed string) bool { return path.Clean(typed) == dir.Path }) {
				draining, known[dir.Path] = append(draining, dir.Path), true
			}
		}
		moves, err := empty(id, disks[id], draining)
		if err != nil {
			return nil, err
		}
		all = append(all, moves...)
	}
	for _, typed := range paths {
		if !known[path.Clean(typed)] {
			return nil, hint.Wrap(fmt.Errorf("%s is not a log directory of any broker", typed),
				"to list a broker's log directories, run `ops describe broker ID`")
		}
	}
	return all, nil
}

func empty(id int32, d adminapi.Disk, draining []string) (moves []DiskMove, err error) {
	s := newDiskPlan(d, requestedRoom)
	from := slices.DeleteFunc(slices.Clone(s.replicas), func(p rawrequest.Partition) bool { return !slices.Contains(draining, s.at[p]) })
	slices.SortStableFunc(from, func(a, b rawrequest.Partition) int { return cmp.Compare(d.Partitions[b].Bytes, d.Partitions[a].Bytes) })
	s.dirs = slices.DeleteFunc(s.dirs, func(dir string) bool { return slices.Contains(draining, dir) })
	for _, p := range from {
		fitting := slices.DeleteFunc(slices.Clone(s.dirs), func(dir string) bool { return !s.fits(d.Partitions[p].Bytes, dir) })
		if len(fitting) == 0 {
			return nil, noRoom(fmt.Errorf("broker %d has no other log directory with enough free space for %s-%d (%s)", id, p.Topic, p.ID, phrase.Bytes(d.Partitions[p].Bytes)))
		}
		s.move(p, d.Partitions[p].Bytes, slices.MinFunc(fitting, s.byBytes))
	}
	return s.moves(id, d), nil
}

// diskPlan tracks the usage of a broker's log directories during planning.
type diskPlan struct {
	// dirs are the log directories that accept replicas.
	dirs []string
	// used and free hold the bytes per log directory. free excludes the headroom, and is -1 if the broker does not report it.
	used, free map[string]int64
	total      int64
	replicas   []rawrequest.Partition
	at         map[rawrequest.Partition]string
}

func newDiskPlan(d adminapi.Disk, room func(adminapi.Dir) int64) diskPlan {
	s := diskPlan{used: map[string]int64{}, free: map[string]int64{}, at: map[rawrequest.Partition]string{}}
	for _, dir := range d.Dirs {
		if dir.Error == "" {
			s.used[dir.Path], s.free[dir.Path] = 0, room(dir)
		}
		if dir.Error == "" && !dir.Cordoned {
			s.dirs = append(s.dirs, dir.Path)
		}
	}
	slices.Sort(s.dirs)
	s.replicas = slices.SortedFunc(maps.Keys(d.Partitions), rawrequest.Partition.Compare)
	for _, p := range s.replicas {
		r := d.Partitions[p]
		if strings.HasPrefix(p.Topic, cluster.ReceiptPrefix) {
			continue // a temporary canary topic, which is deleted after its change
		}
		if _, usable := s.used[r.Dir]; usable {
			s.used[r.Dir] += r.Bytes
			s.total += r.Bytes
			s.at[p] = r.Dir
		}
	}
	return s
}

func (s diskPlan) byBytes(a, b string) int { return cmp.Compare(s.used[a], s.used[b]) }

func (s diskPlan) fits(bytes int64, dir string) bool { return s.free[dir] < 0 || bytes <= s.free[dir] }

func (s diskPlan) move(p rawrequest.Partition, bytes int64, to string) {
	s.used[s.at[p]] -= bytes
	s.used[to] += bytes
	if s.free[to] >= 0 {
		s.free[to] -= bytes
	}
	s.at[p] = to
}

// moves returns a move for each replica whose planned directory differs from its current one.
func (s diskPlan) moves(id int32, d adminapi.Disk) (moves []DiskMove) {
	for _, p := range s.replicas {
		if r := d.Partitions[p]; s.at[p] != "" && s.at[p] != r.Dir {
			moves = append(moves, DiskMove{Broker: id, Topic: p.Topic, ID: p.ID, From: r.Dir, To: s.at[p], Bytes: r.Bytes})
		}
	}
	return moves
}

// balance repeatedly moves the replica that best closes the gap between the fullest and the emptiest disk,
// until the gap is within tolerance. It terminates because every step reduces the largest gap.
func balance(id int32, d adminapi.Disk) []DiskMove {
	s := newDiskPlan(d, adminapi.Dir.Room)
	for len(s.dirs) > 1 {
		from, to := slices.MaxFunc(s.dirs, s.byBytes), slices.MinFunc(s.dirs, s.byBytes)
		gap := s.used[from] - s.used[to]
		best, off := -1, gap
		for i, p := range s.replicas {
			size := d.Partitions[p].Bytes
			if left := max(gap-2*size, 2*size-gap); s.at[p] == from && size > 0 && s.fits(size, to) && left < off {
				best, off = i, left
			}
		}
		if gap*tolerance <= s.total/int64(len(s.dirs)) || best < 0 {
			break
		}
		s.move(s.replicas[best], d.Partitions[s.replicas[best]].Bytes, to)
	}
	return s.moves(id, d)
}
