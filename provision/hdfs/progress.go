package hdfs

import (
	"context"
	"regexp"
	"strconv"

	"weir/provision/progress"
)

// reportedBlocks matches the NameNode's explanation of its safe mode (BlockManagerSafeMode.getSafeModeTip).
var reportedBlocks = regexp.MustCompile(`The reported blocks (\d{1,18}) needs additional (\d{1,18}) blocks`)

// measure is the probe of the file system's gates.
func (f FileSystem) measure(ctx context.Context) (progress.Report, error) {
	v, err := f.Ask(ctx, f.On(f.NameNode.Machine))
	return progress.Report{Work: v.work()}, err
}

// work returns the block reports and the replication that the NameNode is waiting for. The blocks of a DataNode that
// is being decommissioned count as under-replicated.
func (v View) work() (all []progress.Work) {
	add := func(name string, done, total int64) {
		all = append(all, progress.Work{
			Name: name, Unit: "block", Items: map[string]progress.Item{"blocks": {Done: done, Total: total}},
			Hint: "check the DataNodes and their free space with `ops verify --only hdfs`",
		})
	}
	if found := reportedBlocks.FindStringSubmatch(v.SafeMode); found != nil {
		reported, _ := strconv.ParseInt(found[1], 10, 64) // the pattern limits the digits
		missing, _ := strconv.ParseInt(found[2], 10, 64)
		add("block reports of the DataNodes", reported, reported+missing)
	}
	if v.UnderReplicated > 0 {
		add("replication of HDFS blocks", v.Blocks-v.UnderReplicated, v.Blocks)
	}
	return all
}
