package zookeeper

import (
	"cmp"
	"fmt"
	"slices"
)

// A zxid has the epoch in its upper half, and a counter in its lower half. The first transaction of an epoch has the counter 1.
const epochShift = 32

// damage predicts the member's next start, as in FileTxnSnapLog.restore and QuorumPeer.loadDataBase. applied is the last zxid
// in the member's memory, or 0 if it is not serving. committed lists zxids that are known to exist.
func (d storedData) damage(applied uint64, committed []uint64) Damage {
	all := d.found
	if d.snapshotDir != "" {
		all.Data = cmp.Or(all.Data, d.checkSnapshot(applied), d.checkLogs(cmp.Or(applied, d.last()), committed), d.checkEpochs())
	}
	return all
}

// ends returns the zxids at which the snapshot and the later runs of transactions end. Earlier ones may never have been committed.
func (d storedData) ends() []uint64 {
	all := []uint64{zxidOf(d.snapshot)}
	for _, s := range d.spans {
		if s.last > all[0] {
			all = append(all, s.last)
		}
	}
	return all
}

func (d storedData) last() uint64 { return slices.Max(d.ends()) }

func (d storedData) checkSnapshot(applied uint64) string {
	switch {
	case d.snapshot != "" || d.legacy || len(d.spans) == 0 && applied == 0:
		return ""
	case d.incomplete != "":
		return d.snapshotDir + "/" + d.incomplete + " is incomplete"
	}
	return d.snapshotDir + "/snapshot.* is missing"
}

// checkLogs looks for a gap between the snapshot and the zxid upTo. ZooKeeper replays across a gap without an error, and the leader
// then sends only the later transactions. The files do not show where an epoch ended, so a gap there needs a zxid in committed.
func (d storedData) checkLogs(upTo uint64, committed []uint64) string {
	required, start := append(slices.Clone(committed), upTo), zxidOf(d.snapshot)
	for _, s := range d.spans {
		required = append(required, s.first-1)
	}
	slices.Sort(required)
	spans := slices.SortedFunc(slices.Values(d.spans), func(a, b span) int { return cmp.Compare(a.first, b.first) })
	before := span{last: start}
	for _, zxid := range required {
		for ; len(spans) > 0 && spans[0].first <= zxid; spans = spans[1:] {
			if spans[0].last > before.last {
				before = spans[0]
			}
		}
		if zxid > before.last && zxid <= upTo && uint32(zxid) != 0 {
			return d.describeGap(before.file, max(before.last, zxid>>epochShift<<epochShift)+1)
		}
	}
	return ""
}

// describeGap names the files that could have held the first missing transaction. previous is the log before it, if any.
func (d storedData) describeGap(previous string, zxid uint64) string {
	switch {
	case zxidOf(d.incomplete) >= zxid:
		return d.snapshotDir + "/" + d.incomplete + " is incomplete"
	case previous != "":
		return fmt.Sprintf("%s/log.%x is missing, or %s was truncated", d.logDir, zxid, previous)
	}
	return fmt.Sprintf("%s/log.%x, or a snapshot that replaces it, is missing", d.logDir, zxid)
}

// checkEpochs accepts a missing file if the epoch of the last transaction, which ZooKeeper uses instead, is high enough.
func (d storedData) checkEpochs() string {
	logged := d.last() >> epochShift
	required := logged
	for _, name := range []string{currentEpoch, acceptedEpoch} {
		switch epoch, exists := d.epochs[name]; {
		case !exists && logged < required:
			return d.snapshotDir + "/" + name + " is missing"
		case exists && epoch < required:
			return fmt.Sprintf("%s/%s contains %d instead of at least %d", d.snapshotDir, name, epoch, required)
		case exists:
			required = epoch
		}
	}
	return ""
}
