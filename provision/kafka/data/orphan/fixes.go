package orphan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Manual explains the fixes.
const Manual = "docs/disaster-recovery.md#a-topic-is-missing-from-zookeeper"

// Fixes returns the ways forward: restoring the znodes, and setting the directories aside.
func (t Topic) Fixes() []string {
	if t.listing.err != nil {
		return []string{"once all brokers' machines are reachable, run `ops verify` for the fixes (" + Manual + ")"}
	}
	const stop, start = "systemctl stop " + kafka.Unit, "`ops repair`"
	all := t.listing.machines
	restore := "its directories do not form one complete topic, so copy any records that you need from their segments (" + Manual + ")"
	if script := t.restoreScript(); script != "" {
		restore = fmt.Sprintf("to keep the records (%s), stop all brokers with %s, restore the znodes with %s, and run %s", Manual, opsExec(all, stop), opsExec(all[:1], script), start)
	}
	if !t.Served() {
		all = t.Machines()
	}
	return []string{restore, fmt.Sprintf("to continue without the records, stop the brokers and set the directories aside with %s, and run %s", opsExec(all, stop+" && "+t.setAsideScript()), start)}
}

// opsExec allows for a broker's shutdown, and for a move to another file system.
func opsExec(machines []string, script string) string {
	return "`ops exec --machine " + remote.Quote(strings.Join(machines, ",")) + " --root --timeout 30m -- " + remote.Quote(script) + "`"
}

// restoreScript returns the command that recreates the znodes, or "" unless the directories have every partition of one topic.
//
// It also writes the partitions' states. A controller would begin again at leader epoch 0, and count every replica as in sync. The
// brokers must be stopped, because a running one ignores a state with a lower znode version than it knows (Partition.makeLeader).
func (t Topic) restoreScript() string {
	a, epoch := registry.Assignment{Version: 1, Partitions: map[int32][]int32{}}, int64(0)
	for _, r := range slices.SortedStableFunc(slices.Values(t.listing.byTopic[t.Name]), mostCompleteFirst) {
		if a.TopicID = cmp.Or(a.TopicID, r.topicID); r.topicID != "" && r.topicID != a.TopicID {
			return ""
		}
		a.Partitions[r.partition], epoch = append(a.Partitions[r.partition], r.broker), max(epoch, r.epoch)
	}
	leaders := make([]int32, len(a.Partitions))
	for p, brokers := range a.Partitions {
		if int(p) >= len(leaders) {
			return ""
		}
		leaders[p] = brokers[0]
		slices.Sort(brokers) // the directories do not record the order, so spread the preferred leaders
		first := int(p) % len(brokers)
		a.Partitions[p] = slices.Concat(brokers[first:], brokers[:first])
	}
	for _, p := range t.served {
		if t.newID == "" && slices.Contains(a.Partitions[p.ID], p.Leader) {
			a.Partitions[p.ID], leaders[p.ID] = p.Replicas, p.Leader
		}
	}
	if a.TopicID != "" {
		a.Version = 3
	}
	assignment, _ := json.Marshal(a) // numbers and strings cannot fail
	state := fmt.Sprintf(`{"version":1,"controller_epoch":1,"leader_epoch":%d,"leader":$b,"isr":[$b]}`, epoch+1)
	ensemble, replace := t.listing.ensemble, ""
	if t.newID != "" {
		replace = "echo deleteall $t; "
	}
	return fmt.Sprintf(`t=%s p=0; { %secho create $t %q; echo create $t/partitions -; for b in %s; do echo create $t/partitions/$p -; echo create $t/partitions/$p/state %q; p=$((p+1)); done; } | %s/zookeeper-shell.sh %q`,
		ensemble.Path("brokers", "topics", t.Name), replace, assignment, strings.Trim(fmt.Sprint(leaders), "[]"), state, registry.ToolDir, strings.Join(ensemble.ZooKeeper, ","))
}

func mostCompleteFirst(a, b replica) int {
	return cmp.Or(cmp.Compare(b.epoch, a.epoch), cmp.Compare(b.offset, a.offset), cmp.Compare(b.bytes, a.bytes))
}

// setAsideScript returns the command that moves the orphaned directories out of the log directories.
func (t Topic) setAsideScript() string {
	var dirs []string
	for _, r := range t.replicas {
		dirs = append(dirs, r.logDir)
	}
	slices.Sort(dirs)
	keep := ""
	if t.newID != "" {
		keep = fmt.Sprintf(` ! -exec grep -qse %s {}/partition.metadata \;`, t.newID)
	}
	return fmt.Sprintf(`mkdir -p %s && find -H %s -maxdepth 1 -regex ".*/%s-[0-9]+"%s -exec mv -t "$(mktemp -d -p %[1]s)" {} +`,
		machine.AsideDir, remote.QuoteAll(slices.Compact(dirs)...), regexp.QuoteMeta(t.Name), keep)
}
