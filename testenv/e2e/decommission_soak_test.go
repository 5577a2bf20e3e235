//go:build soak

package e2e

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// fourBrokers is the shared cluster's config with a fourth, broker-only machine.
var fourBrokers = strings.NewReplacer(
	"    containers:", "      - {name: weir-4, address: 172.30.78.14, container: true}\n    containers:",
	"    zookeeper: {", "    zookeeper: {members: {weir-1: 1, weir-2: 2, weir-3: 3}, ",
).Replace(stackConfig)

// restoreOnCleanup restores the shared cluster's original config when the test ends.
func restoreOnCleanup(t *testing.T, p project) {
	t.Helper()
	t.Cleanup(func() {
		err := p.write(stackName, stackConfig)
		if err == nil {
			var r result
			if r, err = p.ops(context.WithoutCancel(t.Context()), "up", "--stack", stackName, "--no-verify"); r.code != 0 {
				t.Errorf("the cluster is not as it was: exit code %d\n%s", r.code, r.all())
			}
		}
		if err != nil {
			t.Error(err)
		}
	})
}

func TestBroker_LeavesClusterOnlyAfterDrain_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	if err := p.write(stackName, fourBrokers); err != nil {
		t.Fatal(err)
	}
	wantNewBrokerFilled(t, p)
	l := startLoad(t, "moved-away", brokers)
	reassign(t, map[string][]int32{"moved-away": {3, 0, 1}})

	if err := p.write(stackName, stackConfig); err != nil {
		t.Fatal(err)
	}
	r := p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
	wantAll(t, r.all(), "cannot remove broker 3 on weir-4: it still has replicas of ", "moved-away-0", "ops drain --stack "+stackName+" 3")
	if pid := mainPID(t, "weir-4", "weir-kafka.service"); pid == "0" {
		t.Error("the broker that was refused to leave does not run any more")
	}

	reassign(t, map[string][]int32{"moved-away": {0, 1, 2}})
	p.mustOps(t, 0, "drain", "3", "--stack", stackName, "--yes")
	r = p.mustOps(t, 0, "preview", "--stack", stackName)
	wantAll(t, r.stdout, "weir-4", "stop service weir-kafka.service", "it is being removed")
	p.mustOps(t, 0, "up", "--stack", stackName)
	l.finish(t)

	taken := strings.Replace(fourBrokers, "weir-4", "weir-5", 1)
	if err := p.write(stackName, taken); err != nil {
		t.Fatal(err)
	}
	r = p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
	wantAll(t, r.all(), "id 3 previously belonged to weir-4", "replaces: weir-4")
}

// reassignHint matches the command that verify suggests for a broker with no replicas.
var reassignHint = regexp.MustCompile(`broker 3 has no replicas of .* yet; next: bin/ops (topic reassign .*)`)

// wantNewBrokerFilled adds the fourth broker, and gives it replicas with the command that verify suggests.
func wantNewBrokerFilled(t *testing.T, p project) {
	t.Helper()
	r := p.mustOps(t, 0, "up", "--stack", stackName)
	hint := reassignHint.FindStringSubmatch(r.stdout)
	if hint == nil || strings.Contains(r.all(), "retrying checks: topics") {
		t.Fatalf("want a healthy cluster without retries, and a command that moves replicas to broker 3; got\n%s", r.all())
	}
	p.mustOps(t, 0, append(strings.Fields(hint[1]), "--yes")...)
	wantNone(t, p.mustOps(t, 0, "verify", "--stack", stackName).stdout, "no replicas of")
}

// reassign moves every partition of each topic to the given brokers and waits for the reassignment to finish.
func reassign(t *testing.T, topics map[string][]int32) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for topic, to := range topics {
		described, err := admin.DescribeTopics([]string{topic})
		if err != nil {
			t.Fatal(err)
		}
		all := make([][]int32, len(described[0].Partitions))
		for i := range all {
			all[i] = to
		}
		if err := admin.AlterPartitionReassignments(topic, all); err != nil {
			t.Fatal(err)
		}
		eventually(t, topic+" is kept where it was moved to", func() bool {
			now, err := admin.DescribeTopics([]string{topic})
			return err == nil && !slices.ContainsFunc(now[0].Partitions, func(p *sarama.PartitionMetadata) bool {
				return !slices.Equal(p.Replicas, to) || len(p.Isr) < len(to)
			})
		})
	}
}
