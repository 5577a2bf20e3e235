//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// All brokers stop at once and one loses its disk. The cluster metadata still lists that broker in the ISR, so
// it must not start first and become leader.
func TestUp_StartsEmptyBrokerLastAfterFullOutage_Soak(t *testing.T) {
	p := cluster(t)
	// Both surviving brokers need a replica, because the first to start can remove the other from the ISR.
	seedTopicOn(t, "kept-while-down", 2, 0, 1)
	for _, name := range []string{"weir-1", "weir-2", "weir-3"} {
		inside(t, name, "systemctl", "kill", "--signal", "KILL", "weir-kafka.service")
		inside(t, name, "systemctl", "stop", "weir-kafka.service")
	}
	inside(t, "weir-3", "rm", "-r", "/var/lib/weir/kafka")
	p.mustOps(t, 0, "up", "--stack", stackName)
	existingCluster{brokers: brokers}.wantMessages(t, "kept-while-down", countedMessages)
}

// Kafka's own unclean election would pick a surviving replica that does not have the most records.
func TestUncleanElection_PicksReplicaWithMostRecords_Soak(t *testing.T) {
	p := cluster(t)
	const topic = "kept-unequally"
	seedTopicOn(t, topic, 2, 0, 1)
	const stop, start = "stop", "start"
	do := func(what string, machines ...string) {
		t.Helper()
		for _, m := range machines {
			inside(t, m, "systemctl", what, "weir-kafka.service")
		}
	}
	do(stop, "weir-1")
	produceNumbered(t, brokers[1:], topic, countedMessages)
	do(stop, "weir-2", "weir-3")
	do(start, "weir-1", "weir-2")
	t.Cleanup(func() { _, _ = machine("weir-3").Exec(cleanupContext(t), "systemctl", start, "weir-kafka.service") })
	var r result
	eventually(t, "both copies are counted", func() bool {
		r, _ = p.ops(t.Context(), "topic", "elect", "--unclean", topic, "--dry-run", "--stack", stackName) // may fail while the brokers are starting
		return strings.Contains(r.stdout, "broker 1 would become the leader, with 2000 records")
	})
	wantAll(t, r.stdout, "broker 2 still has its data")
	p.mustOps(t, 0, "topic", "elect", "--unclean", topic, "--yes", "--stack", stackName)
	wantAll(t, described(topic, t), "Leader: 1", "Replicas: 2,0,1")
	do(start, "weir-3")
}

// When dataDir changes, each broker must replicate its data into the new directory before the next broker is
// restarted.
func TestDataDir_ChangedUnderLoad_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "moving-house", brokers)
	if err := p.write(stackName, strings.Replace(stackConfig, "kafka: {", "kafka: {dataDir: /srv/kafka, ", 1)); err != nil {
		t.Fatal(err)
	}
	p.mustOps(t, 0, "up", "--stack", stackName)
	l.finish(t)
	wantAll(t, inside(t, "weir-2", "ls", "/srv/kafka"), "moving-house-0")
}

var (
	copyHint    = regexp.MustCompile(`as root on \S+: (.*/)`)
	discardHint = regexp.MustCompile(`bin/ops (up --accept-data-loss \S+ --stack [\w-]+)`)
)

// With a single broker, changing dataDir is rejected until the data has been copied with the suggested command.
// The same applies when changing back to the original directory.
func TestDataDir_SingleBrokerRequiresManualCopy_Soak(t *testing.T) {
	g := newSmall(t, 31)
	g.mustOps(t, 0, "up", "--yes", "--stack", smallName, "--no-verify")
	h := existingCluster{machines: g.machines, brokers: []string{g.machines[0].Address + ":9092"}}
	h.seedTopic(t, "taken-along", countedMessages)
	here := fill(t, smallStack, map[string]any{"machine": g.machines[0], "queued": 500})
	for _, config := range []string{strings.Replace(here, "kafka: {", "kafka: {dataDir: /srv/kafka, ", 1), here} {
		if err := g.write(g.stack, config); err != nil {
			t.Fatal(err)
		}
		r := g.mustOps(t, 1, "up", "--yes", "--stack", smallName, "--no-verify")
		command := copyHint.FindStringSubmatch(r.all())
		if command == nil {
			t.Fatalf("it does not say how to take the data along:\n%s", r.all())
		}
		on(t, g.machines[0], "rm -rf "+strings.Fields(command[1])[6]+"; "+command[1])
		g.mustOps(t, 0, "up", "--yes", "--stack", smallName)
		h.wantMessages(t, "taken-along", countedMessages)
	}

	on(t, g.machines[0], "systemctl stop weir-kafka.service; rm -r /var/lib/weir/kafka")
	r := g.mustOps(t, 1, "up", "--yes", "--stack", smallName, "--no-verify")
	command := discardHint.FindStringSubmatch(r.all())
	if command == nil {
		t.Fatalf("it does not say how to begin anew:\n%s", r.all())
	}
	wantAll(t, command[1], "taken-along", "--stack "+smallName)
	g.mustOps(t, 0, append(strings.Fields(command[1]), "--no-verify")...)
}

// laggingTopic is a topic with two replicas, one of which is out of the ISR.
type laggingTopic struct {
	topic, machine string
	lagging        int32
}

// newLaggingTopic creates a topic on two brokers and stops the second, so that only the first remains in the
// ISR.
func newLaggingTopic(t *testing.T, ahead, lagging int32) laggingTopic {
	t.Helper()
	b := laggingTopic{topic: "kept-by-one", machine: fmt.Sprintf("weir-%d", lagging+1), lagging: lagging}
	seedTopicOn(t, b.topic, ahead, lagging)
	inside(t, b.machine, "systemctl", "stop", "weir-kafka.service")
	return b
}

var electHint = regexp.MustCompile("`bin/ops (topic elect --unclean [^`]*)`")

// lead starts the out-of-sync broker and makes it the leader, using the command that ops up suggests when it
// refuses to continue.
func (b laggingTopic) lead(t *testing.T, p project) {
	t.Helper()
	inside(t, b.machine, "systemctl", "start", "weir-kafka.service")
	var r result
	eventually(t, "the copy that was left behind is counted", func() bool {
		r = p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
		return strings.Contains(r.all(), fmt.Sprintf("%s-0 (broker %d has %d records)", b.topic, b.lagging, countedMessages))
	})
	t.Logf("ops up said:\n%s", r.all())
	wantAll(t, r.all(), "no changes were made", "would start on weir-3 without its data")
	command := electHint.FindStringSubmatch(r.all())
	if command == nil {
		t.Fatal("it advises no election")
	}
	r = p.mustOps(t, 0, append(strings.Fields(command[1]), "--yes")...)
	t.Logf("ops %s said:\n%s", command[1], r.all())
}

func (b laggingTopic) wantKept(t *testing.T) {
	t.Helper()
	existingCluster{brokers: brokers}.wantMessages(t, b.topic, countedMessages)
}
