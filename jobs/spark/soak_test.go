//go:build soak

package spark

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// The job is killed at random moments. After the first kill, its snapshot topic is deleted and recreated.
func TestSoak_SparkJobSurvivesRepeatedKills(t *testing.T) {
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("WEIR_SOAK_ROUNDS"), "5"))
	if err != nil {
		t.Fatal(err)
	}
	tr := newFixture(t)
	for round := range rounds {
		tr.send(t, 2000+tr.random.IntN(6000))
		before := tr.published(t, 0)
		p := tr.start(t, fmt.Sprint("round-", round))
		waitFor(t, "another batch is published", func() bool { return tr.published(t, 0) > before })
		time.Sleep(time.Duration(tr.random.IntN(5000)) * time.Millisecond)
		p.kill()
		if round == 0 {
			recreateSnapshotTopic(t, tr.client)
		}
	}
	tr.start(t, "last")
	tr.compare(t, "last")
}

func TestSoak_SparkJobReportsMissingTopic(t *testing.T) {
	tr := newFixture(t)
	code := tr.start(t, "missing", "--dead-letter-topic", "nowhere").exitCode(t)
	stderr, err := os.ReadFile(tr.dir + "/missing.stderr")
	if err != nil || code != 1 || !strings.Contains(string(stderr), "topic nowhere does not exist") {
		t.Errorf("exit code %d, %v; want 1, and the topic named in: %s", code, err, stderr)
	}
}

func recreateSnapshotTopic(t *testing.T, client sarama.Client) {
	t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	if err := admin.DeleteTopic("spark.popularity"); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the topic is made anew", func() bool { return admin.CreateTopic("spark.popularity", &compacted, false) == nil })
}
