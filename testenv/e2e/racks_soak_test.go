//go:build soak

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// rackedConfig is the shared cluster's config with weir-1 in one rack, the other machines in another, and two
// log directories per broker.
var rackedConfig = strings.NewReplacer(
	"11, container: true", "11, container: true, rack: north", "12, container: true", "12, container: true, rack: south",
	"13, container: true", "13, container: true, rack: south", "kafka: {", "kafka: {dataDirs: [/var/lib/weir/kafka, "+secondDisk+"], ",
).Replace(stackConfig)

const secondDisk = "/srv/disk2/kafka"

func TestUp_AppliesRacksAndRejectsRemovingUsedDisk_Soak(t *testing.T) {
	p := cluster(t)
	t.Cleanup(func() {
		if err := p.write(stackName, stackConfig); err != nil {
			t.Error(err)
		}
		if r, err := p.ops(context.WithoutCancel(t.Context()), "up", "--stack", stackName, "--no-verify"); err != nil || r.code != 0 {
			t.Errorf("the cluster is not as it was: exit code %d, %v\n%s", r.code, err, r.all())
		}
	})
	if err := p.write(stackName, rackedConfig); err != nil {
		t.Fatal(err)
	}
	p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
	p.mustOps(t, 0, "topic", "create", "racked", "--stack", stackName, "--partitions", "6", "--replication-factor", "2", "--yes")
	disks := func() string {
		return inside(t, "weir-1", "sh", "-c", "ls -d "+secondDisk+"/racked-[0-9] 2>/dev/null || true")
	}
	defer eventually(t, "the topic is gone from the second disk", func() bool { return disks() == "" })
	defer p.mustOps(t, 0, "topic", "delete", "racked", "--stack", stackName, "--yes")

	topics, err := admin(t).DescribeTopics([]string{"racked"})
	if err != nil {
		t.Fatal(err)
	}
	for _, partition := range topics[0].Partitions {
		if !slices.Contains(partition.Replicas, 0) { // every partition needs broker 0, the only one in its rack
			t.Errorf("partition %d is on brokers %v, all in one rack", partition.ID, partition.Replicas)
		}
	}
	eventually(t, "a partition is on the second disk", func() bool { return disks() != "" })

	oneDisk := strings.Replace(rackedConfig, ", "+secondDisk, "", 1)
	if err := p.write(stackName, oneDisk); err != nil {
		t.Fatal(err)
	}
	before := serverPIDs(t)
	output := p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify").all()
	wantAll(t, output, "broker 0 on weir-1 still has racked-", fmt.Sprintf(" in log directory %s, which is being removed", secondDisk))
	if now := serverPIDs(t); now != before {
		t.Errorf("servers were restarted: %v, were %v", now, before)
	}
}
