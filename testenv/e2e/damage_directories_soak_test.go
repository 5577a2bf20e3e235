//go:build soak

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	firstLogDir  = kafkaData + "/a"
	secondLogDir = kafkaData + "/b"
)

// TestDamage_LogDirectories_Soak needs real units, because their mounts hide the new name of a moved replica.
func TestDamage_LogDirectories_Soak(t *testing.T) {
	jbod := []string{
		"      brokers:", "      dataDirs: [" + firstLogDir + ", " + secondLogDir + "]\n      brokers:",
		// A deleted replica then disappears while the checkpoint still lists it.
		"config: {", "config: {log.segment.delete.delay.ms: 0, ",
	}
	for _, mode := range []struct {
		name  string
		edits []string
	}{{"zookeeper", inZooKeeperMode}, {"kraft", nil}} {
		t.Run(mode.name, func(t *testing.T) {
			c := startDamageCluster(t, slices.Concat(jbod, mode.edits)...)
			c.plainCreate(t, "kept")
			c.fill(t, "kept")
			t.Run("changing_replicas", c.changingReplicas)
			c.run(t, 0, "disk balance --empty "+secondLogDir+" --yes")
			eventually(t, "broker 2 has listed the replica in its checkpoint", func() bool {
				return c.on(t, "k-2", "grep '^kept ' "+firstLogDir+"/replication-offset-checkpoint || true") != ""
			})
			t.Run("read_only_replica", c.readOnlyReplica)
			t.Run("moved_replica", c.movedReplica)
			t.Run("removed_directory", c.removedDirectory)
			c.run(t, 0, "roll --yes")
			if got := c.count(t, "kept"); got != recreatedRecords {
				t.Errorf("got %d records, want %d", got, recreatedRecords)
			}
		})
	}
}

// scan returns the output of the check of the files, which must exit with code.
func (c recreatedCluster) scan(t *testing.T, code int) string {
	t.Helper()
	return c.run(t, code, "verify --only brokers --slow "+busyHost)
}

// changingReplicas scans while replicas are created, deleted, and moved between brokers and between log directories.
func (c recreatedCluster) changingReplicas(t *testing.T) {
	const minRounds, minScans = 15, 20
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(c.brokers...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if _, err := admin.CreateTopic(t.Context(), 2, 2, nil, "moving"); err != nil {
		t.Fatal(err)
	}
	c.kcatProduce(t, "moving", 2000)
	var rounds atomic.Int32
	var finished atomic.Bool
	var churn sync.WaitGroup
	churn.Go(func() {
		for !finished.Load() {
			if err := changeReplicas(t.Context(), admin, rounds.Add(1)); err != nil {
				t.Error(err)
				return
			}
		}
	})
	defer churn.Wait()
	defer finished.Store(true)
	scans := 0
	for ; !t.Failed() && (scans < minScans || rounds.Load() < minRounds); scans++ {
		wantNone(t, c.scan(t, 0), kafkaData)
	}
	const countMoves = "journalctl -u weir-kafka -o cat | grep -c 'successfully replaced with the future replica'"
	moves := strings.TrimSpace(c.on(t, "k-1", countMoves)) // fails if there is none
	t.Logf("%d scans in %d rounds; broker 1 moved %s replicas between its directories", scans, rounds.Load(), moves)
}

// changeReplicas moves the topic moving while another topic exists, which reaches a checkpoint only in some rounds.
func changeReplicas(ctx context.Context, admin *kadm.Client, round int32) error {
	brief := fmt.Sprint("brief-", round)
	if _, err := admin.CreateTopic(ctx, 2, 2, nil, brief); err != nil {
		return err
	}
	var assignment kadm.AlterPartitionAssignmentsReq
	assignment.Assign("moving", 0, []int32{1 + round%3, 1 + (round+1)%3})
	assignment.Assign("moving", 1, []int32{1, 2})
	if _, err := admin.AlterPartitionAssignments(ctx, assignment); err != nil {
		return err
	}
	dir := []string{firstLogDir, secondLogDir}[round/2%2]
	for broker := range int32(2) {
		move := kadm.AlterReplicaLogDirsReq{dir: {"moving": {1: {}}}}
		if _, err := admin.AlterBrokerReplicaLogDirs(ctx, broker+1, move); err != nil {
			return err
		}
	}
	time.Sleep(time.Duration(1+round%3) * time.Second) // the topic's lifetime
	_, err := admin.DeleteTopic(ctx, brief)
	return err
}

func (c recreatedCluster) readOnlyReplica(t *testing.T) {
	const replica = firstLogDir + "/kept-0"
	const found, fix = replica + " has the mode dr-xr-xr-x", "chmod -R u+rwX " + firstLogDir + "/"
	c.on(t, "k-2", "chmod 555 "+replica)
	defer c.on(t, "k-2", fix)
	c.wantRestarted(t, 0, func() {
		wantAll(t, c.scan(t, 10), found, fix)
		wantAll(t, c.run(t, 1, "maintenance enable k-3 --yes"), found)
		c.on(t, "k-2", fix)
		c.run(t, 0, "maintenance disable k-3 --yes")
		c.scan(t, 0)
	})
}

func (c recreatedCluster) movedReplica(t *testing.T) {
	const replica, away = firstLogDir + "/kept-0", "/var/lib/weir/away"
	const found = replica + " is missing"
	c.wantRestarted(t, 0, func() {
		c.on(t, "k-2", "mv "+replica+"/*.log /var/lib/weir")
		wantAll(t, c.scan(t, 10), replica+" has lost its segments")
		c.on(t, "k-2", "mv /var/lib/weir/*.log "+replica)
		c.scan(t, 0)
		c.on(t, "k-2", "mv "+replica+" "+away)
		wantAll(t, c.scan(t, 10), found, "ops repair")
		wantAll(t, c.run(t, 10, "doctor"), found)
		wantAll(t, c.run(t, 1, "roll --yes"), "nothing was restarted", found)
	})
	c.wantRestarted(t, 1, func() { c.run(t, 0, "repair --yes --no-verify") })
	c.awaitInSync(t)
	c.on(t, "k-2", "cmp "+away+"/*.log "+replica+"/*.log")
}

// removedDirectory damages each of the log directories in turn, while an update removes the second.
func (c recreatedCluster) removedDirectory(t *testing.T) {
	const replica, away = firstLogDir + "/kept-0", "/var/lib/weir/kept"
	if err := c.write(c.stack, strings.Replace(c.config, ", "+secondLogDir, "", 1)); err != nil {
		t.Fatal(err)
	}
	c.on(t, "k-1", "mv "+replica+" "+away)
	c.wantRestarted(t, 0, func() { wantAll(t, c.run(t, 1, "up --yes --no-verify"), replica+" is missing") })
	c.on(t, "k-1", "mv "+away+" "+replica+" && mkdir "+secondLogDir+"/backup")
	c.wantRestarted(t, 3, func() { c.run(t, 0, "up --yes --no-verify") })
}
