package orphan

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Manual explains the fixes.
const Manual = "docs/disaster-recovery.md#a-topic-is-missing-from-zookeeper"

// Incomplete is the advice for a topic that cannot be restored.
const Incomplete = "its directories do not form one complete topic of at most 1,000 partitions, " +
	"so copy any records that you need from their segments (" + Manual + ")"

// asArgument keeps a topic's name from being taken for a flag.
func asArgument(name string) string {
	if strings.HasPrefix(name, "-") {
		return "-- " + name
	}
	return name
}

// Fixes returns the ways forward: restoring the znodes, and setting the directories aside.
func (t Topic) Fixes() []string {
	if t.listing.err != nil {
		return []string{"once all brokers' machines are reachable, run `ops verify` for the fixes (" + Manual + ")"}
	}
	const stop, start = "systemctl stop " + kafka.Unit, "`ops repair`"
	all := t.listing.machines
	restore := Incomplete
	if t.isComplete() {
		restore = fmt.Sprintf("to keep the records (%s), stop all brokers with %s, run `ops topic recover %s`, and then %s",
			Manual, opsExec(all, stop), asArgument(t.Name), start)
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

// setAsideScript returns the command that moves the orphaned directories out of the log directories.
func (t Topic) setAsideScript() string {
	var dirs []string
	for _, r := range t.replicas {
		dirs = append(dirs, remote.Plain(path.Dir(r.dir)))
	}
	slices.Sort(dirs)
	keep := ""
	if t.newID != "" {
		keep = fmt.Sprintf(` ! -exec grep -qse %s {}/partition.metadata \;`, t.newID)
	}
	return fmt.Sprintf(`mkdir -p %s && find -H %s -maxdepth 1 -regex ".*/%s-[0-9]+"%s -exec mv -t "$(mktemp -d -p %[1]s)" {} +`,
		machine.AsideDir, remote.QuoteAll(slices.Compact(dirs)...), regexp.QuoteMeta(t.Name), keep)
}
