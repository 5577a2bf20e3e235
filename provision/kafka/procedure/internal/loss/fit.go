package loss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// checkFit returns an error if a broker would have to replicate more data than its disks can hold. It would run until they
// are full, and then crash-loop.
func (c Check) checkFit(ctx context.Context, v cluster.View, starts ...map[int32]rollout.Start) error {
	var errs []error
	for _, group := range starts {
		for _, id := range slices.Sorted(maps.Keys(group)) {
			errs = append(errs, c.checkBrokerFit(ctx, v, id, group[id]))
		}
	}
	return errors.Join(errs...)
}

// checkBrokerFit refuses only if the replicas certainly do not fit: it pools the broker's disks, and counts nothing for a
// partition whose leader does not report a size.
func (c Check) checkBrokerFit(ctx context.Context, v cluster.View, id int32, start rollout.Start) error {
	disk, known := c.Disks[start.Machine]
	assigned := v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })
	if !known || start.New || len(assigned) == 0 {
		return nil
	}
	sizes := c.Admin.LeaderSizes(ctx, v, assigned)
	if len(sizes) == 0 {
		return nil
	}
	held, err := disk.Partitions(ctx)
	if err != nil {
		return err
	}
	systems, err := disk.FileSystems(ctx)
	if err != nil {
		return err
	}
	var needed, free int64
	maps.DeleteFunc(sizes, func(partition string, _ int64) bool { return held.Kept[partition] })
	for _, size := range sizes {
		needed += size
	}
	for _, fs := range systems {
		free += fs.Free
	}
	if needed <= free {
		return nil
	}
	return backoff.Permanent(hint.Wrap(fmt.Errorf("broker %d on %s must replicate %s in %s, but only %s is free in %s",
		id, start.Machine, phrase.Bytes(needed), phrase.Count(len(sizes), "partition"), phrase.Bytes(free), strings.Join(disk.Dirs(), ", ")),
		"mount a larger disk, or reduce the retention of the largest topics in `ops topic list` (docs/data.md#a-lost-disk)"))
}
