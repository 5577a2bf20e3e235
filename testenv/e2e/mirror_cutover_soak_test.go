//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/startcheck"
)

// Both clusters are created by the last version whose release digests covered the tool scripts.
func TestMirror_ToolsAndCutover_Soak(t *testing.T) {
	m := &mirrorLab{old: newSSHStack(t, "old", 4), next: newSSHStack(t, "next", 5)}
	released := programsAt(t, "d5d3e1b4")
	step(t, "create with the released version", func(t *testing.T) {
		m.old.usePrograms(t, released)
		m.next.usePrograms(t, released)
		m.old.up(t, 0, strings.Replace(oldSections, "  allowAnonymous: true\n", "", 1))
		m.base = strings.NewReplacer("4.4.0", "4.3.2", "  tls: {}\n  security: {}\n", "").Replace(fmt.Sprintf(securedBroker, m.next.machines[0].Name)) + workerSection
		m.source.brokers = []string{m.old.machines[0].Address + ":9092"}
		m.next.up(t, 0, m.with(m.all()))
		m.base = strings.Replace(m.base, "kafka:\n", "kafka:\n  allowAnonymous: true\n", 1)
		m.old.setFile(t, m.old.stackFile(t, oldSections))
		m.next.setFile(t, m.next.stackFile(t, m.with(m.all())))
	})
	m.source, m.target = newKafkaEnd(t, m.source.brokers[0], nil), newKafkaEnd(t, m.next.machines[0].Address+":9092", nil)
	for _, topic := range []string{"m-first", "m-second"} {
		m.source.create(t, topic, 1)
		m.source.send(t, keyed(numbers(topic, 1, 500)))
	}
	m.source.commit(t, "g-app", "m-first", 0, 500)
	t.Run("tools", m.replaceTools)
	step(t, "healthy", m.awaitSafe)
	t.Run("offset only in the target", m.offsetOnlyInTarget)
	t.Run("assigned consumer", m.assignedConsumer)
	t.Run("resume file", m.harmfulSettingInvalidatesResumeFile)
	t.Run("overwritten timestamps", m.overwrittenTimestamps)
	t.Run("tools after an upload", func(t *testing.T) {
		on(t, m.next.machines[0], ": >/opt/weir/connect/current/stray")
		m.next.mustOps(t, 0, "up", "--yes", "--no-verify")
		on(t, m.next.machines[0], "cd /opt/weir/connect/current; test ! -e stray; bin/kafka-configs.sh --version; bin/kafka-share-groups.sh --version")
	})
	t.Run("roll", func(t *testing.T) {
		m.next.mustOps(t, 0, "roll", "--yes")
		m.next.mustOps(t, 0, "drift")
	})
}

func (m *mirrorLab) replaceTools(t *testing.T) {
	const units = "weir-kafka weir-zookeeper weir-connect"
	// An older version of weir uploads a release again, and restarts its servers, if the fingerprint differs.
	const checkFingerprints = `export LC_ALL=C; for tree in /opt/weir/releases/*.tree; do
  find "${tree%.tree}" -mindepth 1 -printf '%P\t%y\t%m\t%U\t%G\t%s\t%T@\n' | sort | cmp - "$tree"
done`
	old, next, bootstrap := m.old.machines[0], m.next.machines[0], " --bootstrap-server "+m.target.brokers[0]
	before := m.old.pids(t, units) + m.next.pids(t, units)
	wantAll(t, on(t, next, tools+"kafka-configs.sh --version 2>&1 || true"), "Could not find or load main class")
	for _, s := range []sshStack{m.old, m.next} {
		s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
	}
	m.old.wantOnlyAdditionsMissing(t)
	m.next.wantOnlyAdditionsMissing(t, "-share.coordinator.state.topic.replication.factor=1", "-share.coordinator.state.topic.min.isr=1")
	on(t, old, "echo exit >>"+tools+"kafka-topics.sh; rm "+tools+"zookeeper-shell.sh") // ZooKeeper and the broker share this release
	wantAll(t, m.old.mustOps(t, 10, "drift").stdout, "kafka-topics.sh", "zookeeper-shell.sh")
	for _, s := range []sshStack{m.old, m.next} {
		t.Log(s.mustOps(t, 0, "up", "--yes", "--no-verify").all())
		s.mustOps(t, 0, "drift")
		on(t, s.machines[0], checkFingerprints)
	}
	wantAll(t, on(t, old, tools+"zookeeper-shell.sh "+old.Address+":2181 ls /"), "brokers")
	wantAll(t, on(t, next, tools+"kafka-configs.sh --describe --all --broker 0"+bootstrap), "log.cleaner.dedupe.buffer.size=4194304")
	on(t, next, tools+"kafka-share-groups.sh --list"+bootstrap+"; test -x /opt/weir/connect/current/bin/kafka-share-groups.sh")
	if after := m.old.pids(t, units) + m.next.pids(t, units); after != before {
		t.Errorf("got PIDs %q, want %q", strings.Fields(after), strings.Fields(before))
	}
	t.Logf("the servers' processes are still %q", strings.Fields(before))
}

// wantOnlyAdditionsMissing checks that the only drift is the missing start check and the given diff lines of server.properties.
func (s sshStack) wantOnlyAdditionsMissing(t *testing.T, wantLines ...string) {
	t.Helper()
	type item struct{ Kind, Target, Found, Diff string }
	var report struct {
		Machines []struct{ Differences []item }
		Cluster  []item
	}
	out, dropIn := s.mustOps(t, 10, "drift", "-o", "json").stdout, startcheck.DropIn(kafka.Unit)
	wantAll(t, out, dropIn)
	wantNone(t, out, `"unreachable"`)
	check(t, json.Unmarshal([]byte(out), &report))
	want := []string{dropIn, filepath.Dir(dropIn), "/etc/weir/kafka/start-check.sh", "/etc/weir/kafka/StartCheck.java", "/var/lib/weir/manifest/kafka.json"}
	var lines []string
	for _, d := range slices.Concat(report.Cluster, report.Machines[0].Differences) {
		if d.Target == "/etc/weir/kafka/server.properties" && d.Diff != "" {
			lines = regexp.MustCompile(`(?m)^[-+].*`).FindAllString(d.Diff, -1)
		} else if !slices.Contains(want, d.Target) {
			t.Errorf("stack %s: got the drift %+v, want only %q", s.stack, d, want)
		}
	}
	if !slices.Equal(lines, wantLines) {
		t.Errorf("stack %s: got the diff lines %q in server.properties, want %q", s.stack, lines, wantLines)
	}
}

func (m *mirrorLab) status(t *testing.T, code int, flags ...string) string {
	t.Helper()
	out := m.next.mustOps(t, code, append([]string{"mirror", "status", "--require-safe"}, flags...)...).stdout
	t.Log(out)
	return out
}

func (m *mirrorLab) offsetOnlyInTarget(t *testing.T) {
	_, end := m.target.bounds(t, "m-second")
	groups := []string{"g-app", "g-trial"} // the source does not know the second one
	for _, group := range groups {
		m.target.commit(t, group, "m-second", 0, end)
	}
	out := m.status(t, 10)
	for _, group := range groups {
		wantAll(t, out, "offsets of "+group+" in this cluster are ahead of the source in m-second", group+" --topic m-second --to-earliest")
		m.next.mustOps(t, 0, "group", "reset", group, "--topic", "m-second", "--to-earliest", "--yes")
		if unread := kcatValues(t, "m-second", m.target.committed(t, group, "m-second"), "-b", m.target.brokers[0]); len(unread) != 500 {
			t.Errorf("group %s after the reset: got %d unread records, want 500", group, len(unread))
		}
	}
	m.status(t, 0)
}

// assignedConsumer commits without joining a group, at the default interval of a Java consumer.
func (m *mirrorLab) assignedConsumer(t *testing.T) {
	m.source.commit(t, "g-app", "m-second", 0, 1)
	outputs := make(chan result, 2)
	go func() {
		defer close(outputs)
		for range cap(outputs) {
			r, _ := m.next.ops(t.Context(), "mirror", "status", "--require-safe", "--stack", m.next.stack) // a failure leaves no output
			outputs <- r
		}
	}()
	for offset, tick := int64(2), time.Tick(5*time.Second); ; {
		select {
		case <-tick:
			m.source.commit(t, "g-app", "m-second", 0, offset)
			offset++
		case r, more := <-outputs:
			if !more {
				m.status(t, 0)
				return
			}
			t.Log(r.stdout)
			wantAll(t, r.all(), "not safe to cut over", "consumers of g-app are still running in the source")
		}
	}
}

func (m *mirrorLab) harmfulSettingInvalidatesResumeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "compared.json")
	m.next.mustOps(t, 0, "mirror", "verify", "--resume-file", path)
	wantAll(t, string(must(os.ReadFile(path))(t)), "m-first-0", "m-second-0")
	m.target.alter(t, "m-first", "cleanup.policy", "compact")
	defer m.target.alter(t, "m-first", "cleanup.policy", "delete")
	wantAll(t, m.status(t, 10, "--resume-file", path), "m-first has cleanup.policy=compact")
	saved := string(must(os.ReadFile(path))(t))
	wantAll(t, saved, "m-second-0")
	wantNone(t, saved, "m-first-0")
}

func (m *mirrorLab) overwrittenTimestamps(t *testing.T) {
	const changed = "offset 0 of m-time-0 in the source has another timestamp"
	m.target.create(t, "m-time", 1, "message.timestamp.type=LogAppendTime")
	m.source.create(t, "m-time", 1)
	m.source.send(t, at(time.Now().Add(-72*time.Hour), keyed(numbers("m-time", 1, 1000))))
	m.awaitBlockers(t, "topic m-time has message.timestamp.type=LogAppendTime")
	wantAll(t, m.next.mustOps(t, 10, "mirror", "verify", "--topic", "m-time").stdout, changed)
	m.next.mustOps(t, 0, "topic", "alter", "m-time", "--config", "message.timestamp.type=CreateTime", "--yes")
	wantAll(t, m.status(t, 10), changed, "mirror recopy")
	m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-time", "--yes")
	m.awaitSafe(t)
	there, here := m.original(t, "m-time", 0, "-f", "%k:%T\n"), kcatValues(t, "m-time", 0, "-f", "%k:%T\n", "-b", m.target.brokers[0])
	if len(there) != 1000 || !slices.Equal(there, here) {
		t.Errorf("got %d records in the source and %d in the copy, want 1000 with equal keys and timestamps", len(there), len(here))
	}
}
