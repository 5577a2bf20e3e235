//go:build soak

package e2e

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	kafkacluster "weir/provision/kafka/cluster"
)

// deleteRecords waits in the background for the next run's canary topic, and deletes records from one partition
// as soon as it has some.
func deleteRecords(t *testing.T, brokers []string) (deleted <-chan struct{}) {
	t.Helper()
	done := make(chan struct{})
	ctx, stop := context.WithCancel(t.Context())
	t.Cleanup(func() {
		stop()
		<-done
	})
	go func() {
		defer close(done)
		for ctx.Err() == nil && !tryDeleteRecords(brokers) {
			time.Sleep(50 * time.Millisecond)
		}
	}()
	return done
}

// tryDeleteRecords makes a single attempt and reports whether it succeeded. It uses a new client for fresh
// metadata, because the previous leader may be restarting.
func tryDeleteRecords(brokers []string) bool {
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		return false
	}
	defer admin.Close()
	topics, _ := admin.ListTopics()
	for name := range topics {
		const some = 3
		if strings.HasPrefix(name, kafkacluster.ReceiptPrefix) && admin.DeleteRecords(name, map[int32]int64{0: some}) == nil {
			return true
		}
	}
	return false
}

func TestRollingRestart_StopsWhenCanaryRecordsAreLost_Soak(t *testing.T) {
	p := cluster(t)
	order := dryRoll(t, p)
	began := pids(t, "weir-kafka.service")
	deleted := deleteRecords(t, brokers)
	r := p.mustOps(t, 1, "roll", "--stack", stackName, "--yes")
	<-deleted
	lost := regexp.MustCompile(`\b3 of \d+ acknowledged canary records are missing from partition ` + kafkacluster.ReceiptPrefix + `\S*-0 \(offsets 0 to 2\); `)
	if !lost.MatchString(r.all()) {
		t.Errorf("got this output, want it to match %s:\n%s", lost, r.all())
	}
	wantAll(t, r.all(), "stopped with changes still pending on ")
	stopped := pids(t, "weir-kafka.service")
	if forMachine(stopped, order[1]) != forMachine(began, order[1]) || forMachine(stopped, order[2]) != forMachine(began, order[2]) {
		t.Errorf("got PIDs %v after %v, want a restart only on %s", stopped, began, order[0])
	}
	wantAll(t, p.mustOps(t, 0, "roll", "--stack", stackName, "--yes").stdout, "2 servers restarted in", "receipt: ")
	p.wantReceipt(t)
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	topics, err := admin.ListTopics()
	for name := range topics {
		if strings.HasPrefix(name, kafkacluster.ReceiptPrefix) {
			t.Errorf("got topic %s, want it deleted", name)
		}
	}
	if err != nil {
		t.Error(err)
	}
}
