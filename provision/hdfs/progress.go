package hdfs

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"weir/provision/fleet/progress"
)

// reportedBlocks matches the NameNode's explanation of its safe mode (BlockManagerSafeMode.getSafeModeTip).
var reportedBlocks = regexp.MustCompile(`The reported blocks (\d{1,18}) needs additional (\d{1,18}) blocks`)

// deadAfter is the heartbeat age, in seconds, at which the NameNode considers a DataNode dead: twice
// dfs.namenode.heartbeat.recheck-interval plus ten heartbeats.
const deadAfter = 630

// measure is the probe of the file system's gates.
func (f FileSystem) measure(ctx context.Context) (progress.Report, error) {
	v, err := f.Ask(ctx, f.On(f.NameNode.Machine))
	return progress.Report{Work: v.work()}, err
}

// work returns the block reports and the replication that the NameNode is waiting for. The blocks of a DataNode that
// is being decommissioned count as under-replicated.
func (v View) work() (all []progress.Work) {
	add := func(name, unit string, done, total int64) {
		all = append(all, progress.Work{
			Name: name, Unit: unit, Items: map[string]progress.Item{"": {Done: done, Total: total}},
			Hint: "check the DataNodes and their free space with `ops verify --only hdfs`",
		})
	}
	if found := reportedBlocks.FindStringSubmatch(v.SafeMode); found != nil {
		reported, _ := strconv.ParseInt(found[1], 10, 64) // the pattern limits the digits
		missing, _ := strconv.ParseInt(found[2], 10, 64)
		add("block reports of the DataNodes", "block", reported, reported+missing)
	}
	if v.UnderReplicated > 0 {
		add("replication of HDFS blocks", "block", v.Blocks-v.UnderReplicated, v.Blocks)
	}
	for _, address := range slices.Sorted(maps.Keys(v.DataNodes)) {
		// Until a lost DataNode counts as dead, the NameNode may keep choosing it as the source of a copy.
		if d := v.DataNodes[address]; d.State != inService && d.State != decommissioned && d.Silent >= staleAfter {
			add("expiry of the removed DataNode at "+address, "second", min(int64(d.Silent), deadAfter), deadAfter)
		}
	}
	return all
}
