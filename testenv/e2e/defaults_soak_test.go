//go:build soak

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
)

const (
	// agedRecords is the number of records that [project.writeAged] writes.
	agedRecords = 1000
	// keptTopics declares topics that keep their records, which are older than the brokers' default retention.
	keptTopics = "topics: [{name: orders, config: {retention.ms: -1}}, {name: audit, config: {retention.ms: -1}}]\n"
	// anonymousLine is the line that a stack file without security needs.
	anonymousLine = "  allowAnonymous: true\n"
	// expiringBroker has none of the guards' keys, and applies the retention every second.
	expiringBroker = `kafka:
  mode: kraft
  version: 4.4.0
  heap: 320m
  jvmOptions: "` + quickJVM + `"
  config: {log.retention.check.interval.ms: 1000, log.initial.task.delay.ms: 1000, offsets.topic.num.partitions: 1}
`
)

// writeAged writes records that are 30 days old.
func (p project) writeAged(t *testing.T, topic string) {
	t.Helper()
	record := fmt.Sprintf(`{"value": "v", "time": %d}`+"\n", time.Now().AddDate(0, 0, -30).UnixMilli())
	producer := p.command(t.Context(), "console", "producer", topic, "-f", "json")
	producer.Stdin = strings.NewReader(strings.Repeat(record, agedRecords))
	if output, err := producer.CombinedOutput(); err != nil {
		t.Fatalf("write to %s: %v\n%s", topic, err, output)
	}
}

// wantAged counts the records of a topic with kcat.
func wantAged(t *testing.T, address, topic string) {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "kcat", "-b", address+":9092", "-C", "-e", "-q", "-t", topic).Output()
	if got := len(strings.Fields(string(output))); err != nil || got != agedRecords {
		t.Errorf("topic %s: got %d records and %v, want %d", topic, got, err, agedRecords)
	}
}

// wantExpiryRefused fails unless ops topic alter needs consent to expire the records of the topic audit.
func (p project) wantExpiryRefused(t *testing.T) {
	t.Helper()
	refused := p.mustOps(t, 1, "topic", "alter", "audit", "--config", "retention.ms=1000", "--allow-declared", "--yes")
	wantAll(t, refused.stderr, "up to 1000 of 1000 records", "--yes-delete-data")
}

// A hand-written stack file has every guard, also after it is lost and recovered.
func TestDefaults_StackFile_Soak(t *testing.T) {
	s := newSSHStack(t, "defaults", 1)
	address := s.machines[0].Address
	step(t, "an open cluster is a choice", func(t *testing.T) {
		s.declare(t, expiringBroker+keptTopics)
		wantAll(t, s.mustOps(t, 2, "up", "--yes").stderr, "allowAnonymous: true")
		s.initPulumiStack(t)
		wantAll(t, s.shell(t, pulumiFailed, "pulumi preview").all(), "allowAnonymous: true")
	})
	step(t, "a script needs --yes", func(t *testing.T) {
		s.declare(t, expiringBroker+anonymousLine+keptTopics)
		wantAll(t, s.mustOps(t, 2, "up").stderr, "pass --yes")
		s.mustOps(t, 0, "up", "--yes", "--no-verify")
		s.writeAged(t, "orders")
		s.writeAged(t, "audit")
	})
	step(t, "an expiry needs consent", func(t *testing.T) {
		s.declare(t, expiringBroker+anonymousLine+strings.Replace(keptTopics, ", config: {retention.ms: -1}", "", 1))
		wantAll(t, s.mustOps(t, 1, "up").stderr, "up to 1000 of 1000 records")
		wantAll(t, s.mustOps(t, 1, "up", "--yes").stderr, "--yes-delete-data")
		wantAll(t, s.shell(t, pulumiFailed, "pulumi up --yes").all(), "WEIR_EXPIRE_RECORDS=orders")
		s.wantExpiryRefused(t)
	})
	step(t, "a recovered stack has the guards", func(t *testing.T) {
		p := newProject(t, s.stack)
		p.mustOps(t, 0, slices.Concat([]string{"stack", "recover", p.stack}, authorizeNewKey(t, s.machines))...)
		wantAll(t, p.file(t), "allowAnonymous: true")
		p.mustOps(t, 0, "up", "--yes", "--no-verify")
		p.editFile(t, "retention.ms: -1", "retention.ms: 1000")
		wantAll(t, p.mustOps(t, 1, "up", "--yes").stderr, "up to 1000 of 1000 records")
	})
	wantAged(t, address, "orders")
	wantAged(t, address, "audit")
}

// A Cluster resource that sets no optional input has every guard.
func TestDefaults_Cluster_Soak(t *testing.T) {
	s := newProgramStack(t, 1)
	orders := section{"name": "orders", "config": section{"retention.ms": "-1"}}
	s.kafka = section{}
	s.Cluster = section{"zookeeper": section{}, "kafka": s.kafka, "topics": []section{orders}}
	step(t, "the errors name the required inputs", func(t *testing.T) {
		s.OmitInstanceIDs = true
		wantAll(t, s.run(t, pulumiFailed, "pulumi preview"), "machines[0].instanceId", "allowAnonymous: true")
		s.OmitInstanceIDs = false
		s.kafka["allowAnonymous"] = true
	})
	step(t, "a failed preflight check stops the update", func(t *testing.T) {
		s.kafka["dataDir"] = "/dev/shm/kafka"
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), "the preflight checks failed", "tmpfs")
		on(t, s.machine(1), "test ! -e /dev/shm/kafka")
		delete(s.kafka, "dataDir")
	})
	step(t, "the update is verified", func(t *testing.T) {
		wantAll(t, s.run(t, 0, pulumiUp), "the checks passed")
		record := `{"value": "v", "time": 1000000000000}`
		s.run(t, 0, fmt.Sprintf("yes '%s' | head -n %d | ops console producer orders -f json", record, agedRecords))
	})
	step(t, "an expiry needs consent", func(t *testing.T) {
		delete(orders, "config")
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), "WEIR_EXPIRE_RECORDS=orders")
		orders["config"] = section{"retention.ms": "-1"}
	})
	step(t, "a replacement is refused", func(t *testing.T) {
		const replace = "pulumi up --yes --replace '**::weir:index:Machine::**'"
		wantAll(t, s.run(t, pulumiFailed, replace), "cannot replace machine k-1")
		s.OmitInstanceIDs = true
		wantAll(t, s.run(t, pulumiFailed, replace), "machines[0].instanceId")
	})
	wantAged(t, programNetwork+".11", "orders")
	step(t, "a repair and a removal need neither input", func(t *testing.T) {
		delete(s.kafka, "allowAnonymous")
		on(t, s.machine(1), "systemctl stop "+kafka.Unit)
		s.run(t, 0, "ops repair --yes --no-verify")
		wantAged(t, programNetwork+".11", "orders")
		s.run(t, 0, "pulumi destroy --yes")
	})
}

// A stack of the last release gets the guards at once, and the other defaults without a broker restart.
func TestDefaults_UpgradeFromRelease_Soak(t *testing.T) {
	released := releasedPrograms(t)
	open := strings.Replace(oldSections, anonymousLine, "", 1) + keptTopics
	secured := expiringBroker + "  tls: {}\n  security: {}\nmonitoring: {}\n" + keptTopics
	for name, c := range map[string]struct {
		machines      []int
		before, after string
	}{
		"zookeeper": {[]int{1, 2, 3}, open, oldSections + keptTopics},
		"secured":   {[]int{1}, secured, secured},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSSHStack(t, "defaults-"+name, c.machines...)
			s.usePrograms(t, released)
			s.up(t, 0, c.before)
			s.writeAged(t, "audit")
			brokers := s.mainPIDs(t, kafka.Unit)

			s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
			s.wantExpiryRefused(t)
			s.mustOps(t, 0, "status")
			s.mustOps(t, 0, "repair", "--dry-run")
			if c.before != c.after {
				wantAll(t, s.mustOps(t, 2, "preview").stderr, "allowAnonymous: true")
			}
			s.declare(t, c.after)
			s.mustOps(t, 0, "up", "--yes")
			s.shell(t, 0, "pulumi preview --expect-no-changes")
			if got := s.mainPIDs(t, kafka.Unit); !slices.Equal(got, brokers) {
				t.Errorf("got the broker PIDs %q, want %q", got, brokers)
			}
		})
	}
}
