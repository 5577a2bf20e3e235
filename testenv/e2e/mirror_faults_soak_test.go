//go:build soak

package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/mirror"
)

// Each subtest starts and ends with a mirror that is safe to cut over, so it depends only on the first.
func TestMirror_Faults_Soak(t *testing.T) {
	m := newMirrorLab(t)
	step(t, "ordinary data", m.ordinaryData)
	t.Run("false verdicts", m.falseVerdicts)
	t.Run("two writers", m.twoWriters)
	t.Run("deleted copy", m.deletedCopy)
	t.Run("source gap", m.sourceGap)
	t.Run("expired markers", m.expiredMarkers)
	t.Run("compressed backlog", m.compressedBacklog)
	t.Run("verify speed", m.verifySpeed)
}

func (m *mirrorLab) all() string { return m.mirrorOf("old", `topics: ["m-.*"], groups: ["g-.*"]`) }

func at(when time.Time, records []*sarama.ProducerMessage) []*sarama.ProducerMessage {
	for _, r := range records {
		r.Timestamp = when
	}
	return records
}

func (m *mirrorLab) ordinaryData(t *testing.T) {
	for _, topic := range []string{"m-ledger", "m-scans", "m-bookings", "m-device-heartbeats", "m-declared"} {
		m.source.create(t, topic, 1)
	}
	m.source.create(t, "m-segments", 1, "segment.bytes=100000")
	m.source.create(t, "m-table", 1, "cleanup.policy=compact")
	m.source.send(t, at(time.Now().AddDate(0, 0, -30), numbers("m-ledger", 1, 1000)))
	m.source.send(t, at(time.Now().AddDate(0, 0, 1), numbers("m-bookings", 1, 1)))
	m.source.send(t, append(numbers("m-device-heartbeats", 1, 10), numbers("m-segments", 1, 10)...))
	var large strings.Builder
	for large.Len() < 2_700_000 {
		large.WriteString(rand.Text())
	}
	m.source.send(t, []*sarama.ProducerMessage{{Topic: "m-scans", Value: sarama.StringEncoder(large.String())}})
	rows := numbers("m-table", 1, 100)
	for i, r := range rows {
		r.Key = sarama.StringEncoder(strconv.Itoa(i % 7))
	}
	m.source.send(t, rows)
	m.source.commit(t, "g-audit", "m-ledger", 0, 500)
	m.source.commit(t, "g-devices", "m-device-heartbeats", 0, 10)
	m.base = "topics: [{name: m-declared, partitions: 1, config: {retention.ms: \"17280000000\"}}]\n" + m.base

	wantAll(t, m.next.up(t, 1, m.with(m.all(), m.mirrorOf("twin", "topics: [m-ledger]"))), "the mirrors old and twin would both write to topic m-ledger")
	m.next.declare(t, m.with(m.all()))
	wantAll(t, m.next.mustOps(t, 0, "preview").all(), "does not copy segment.bytes=100000 of m-segments")
	m.next.up(t, 0, m.with(m.all()))
	m.awaitSafe(t)
	m.next.mustOps(t, 0, "topic", "alter", "m-segments", "--config", "retention.ms=-1", "--yes")
	m.source.alter(t, "m-bookings", "retention.ms", "8640000000")
	m.next.mustOps(t, 0, "connector", "restart", "mirror.old.topics")
	m.awaitSafe(t)
	for topic, want := range map[string]string{"m-ledger": "7776000000", "m-segments": "-1", "m-declared": "17280000000", "m-bookings": "8640000000"} {
		if got := m.target.setting(t, topic, "retention.ms"); got != want {
			t.Errorf("%s: got retention.ms=%s, want %s", topic, got, want)
		}
	}
	for topic, count := range map[string]int{"m-ledger": 1000, "m-scans": 1, "m-bookings": 1, "m-device-heartbeats": 10, "m-segments": 10, "m-table": 100} {
		m.wantEqual(t, topic, count)
	}
	m.source.send(t, numbers("m-declared", 1, 10))
	m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-declared", "--yes")
	wantNone(t, m.next.mustOps(t, 0, "preview").all(), "recreated outside this stack")
	if got := m.target.setting(t, "m-declared", "retention.ms"); got != "17280000000" {
		t.Errorf("declared topic after another copy: got retention.ms=%s, want 17280000000", got)
	}
	m.awaitSafe(t)
	wantAll(t, m.next.mustOps(t, 0, "mirror", "verify").stdout, "equal by key", "the copies equal their source")
}

func (m *mirrorLab) falseVerdicts(t *testing.T) {
	m.target.create(t, "m-keyed", 6)
	m.source.create(t, "m-keyed", 3)
	m.source.create(t, "m-sparse", 2)
	m.source.send(t, numbers("m-sparse", 1, 10))
	m.source.commit(t, "g-reader", "m-sparse", 0, 0)
	m.source.commit(t, "g-reader", "m-sparse", 1, 0)
	m.next.up(t, 0, m.with(m.mirrorOf("old", `topics: ["m-.*", paymnts], groups: ["g-.*"]`)))
	m.awaitBlockers(t, "matches paymnts", "3 partitions in the source and 6 in this cluster", "offsets of g-reader have not been translated in m-sparse-1")
	m.next.mustOps(t, 0, "group", "reset", "g-reader", "--topic", "m-sparse", "--to-earliest", "--yes")
	m.target.delete(t, "m-keyed")
	m.next.up(t, 0, m.with(m.all()))
	m.awaitSafe(t)
}

func (m *mirrorLab) twoWriters(t *testing.T) {
	m.target.create(t, "m-stock", 1, "retention.ms=-1")
	m.target.send(t, numbers("m-stock", 1, 1000))
	m.source.create(t, "m-stock", 1)
	m.source.send(t, numbers("m-stock", 2001, 2010))
	m.awaitBlockers(t, "m-stock is not copied: this cluster has a topic with that name and other records")
	m.next.mustOps(t, 0, "connector", "restart", "mirror.old.topics")
	wantAll(t, m.next.mustOps(t, 1, "mirror", "recopy", "old", "m-stock", "--yes").all(), "may have records that mirror old did not write")
	if n, retention := len(m.copied(t, "m-stock", 0)), m.target.setting(t, "m-stock", "retention.ms"); n != 1000 || retention != "-1" {
		t.Errorf("local topic: got %d records and retention.ms=%s, want 1000 and -1", n, retention)
	}
	m.target.delete(t, "m-stock")
	m.awaitSafe(t)
	m.wantEqual(t, "m-stock", 10)

	m.target.send(t, numbers("m-stock", 1, 1))
	m.awaitBlockers(t, "of m-stock-0 in this cluster is a duplicate, or was not written by the mirror")
	m.source.send(t, numbers("m-stock", 2011, 2020)) // the local record is no longer the last one
	wantAll(t, m.next.mustOps(t, 10, "mirror", "verify", "--topic", "m-stock").stdout, "was not written by the mirror")
	wantAll(t, m.next.mustOps(t, 1, "mirror", "recopy", "old", "m-stock", "--yes").all(), "may have records that mirror old did not write")
	m.source.delete(t, "m-stock")
	m.awaitBlockers(t, "m-stock was deleted in the source")
	m.target.delete(t, "m-stock")
	m.awaitSafe(t)
}

func (m *mirrorLab) deletedCopy(t *testing.T) {
	m.source.create(t, "m-visits", 1)
	m.awaitSafe(t)
	m.target.transact(t, numbers("m-visits", 1, 10000), false) // the copy's offsets are now higher than the source's
	m.source.send(t, numbers("m-visits", 1, 10000))
	m.source.commit(t, "g-stats", "m-visits", 0, 9000)
	m.awaitSafe(t)
	m.target.delete(t, "m-visits")
	m.source.send(t, numbers("m-visits", 10001, 10001))
	m.awaitBlockers(t, "the copy of m-visits was deleted")
	m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-visits", "--yes")
	m.awaitSafe(t)
	m.wantEqual(t, "m-visits", 10001)
	if unread := m.copied(t, "m-visits", m.target.committed(t, "g-stats", "m-visits")); len(unread) < 1001 {
		t.Errorf("got %d unread records, want at least 1001", len(unread))
	}
}

func (m *mirrorLab) sourceGap(t *testing.T) {
	for _, topic := range []string{"m-recreated", "m-trimmed"} {
		m.source.create(t, topic, 1)
		m.source.send(t, numbers(topic, 1, 1000))
	}
	m.awaitSafe(t)
	m.next.mustOps(t, 0, "connector", "pause", "mirror.old.topics")
	m.source.delete(t, "m-recreated")
	m.source.create(t, "m-recreated", 1)
	m.source.send(t, append(numbers("m-recreated", 5001, 6500), numbers("m-trimmed", 7001, 8000)...))
	check(t, m.source.admin.DeleteRecords("m-trimmed", map[int32]int64{0: 1500}))
	m.next.mustOps(t, 0, "connector", "resume", "mirror.old.topics")
	m.awaitBlockers(t, "m-recreated was recreated in the source", "the copy of m-trimmed-0 has a gap, because the source deleted the offsets 1000 to 1499")
	m.next.mustOps(t, 10, "mirror", "verify", "--topic", "m-trimmed")
	wantAll(t, m.next.mustOps(t, 10, "verify", "--only", "connect").all(), "m-trimmed-0 has a gap")
	eventuallyWithin(t, 2*time.Minute, "two blocked topics in the metrics", func() bool {
		return strings.Contains(on(t, m.next.machines[0], "cat /run/weir-connect.prom"), `weir_connect_mirror_blocked_topics{mirror="old"} 2`)
	})
	m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-recreated", "--yes")
	m.next.mustOps(t, 0, "mirror", "accept-gap", "old", "m-trimmed", "--yes")
	m.awaitSafe(t)
	m.wantEqual(t, "m-recreated", 1500)
}

// Offsets that hold only transaction markers and aborted records are no gap when they expire.
func (m *mirrorLab) expiredMarkers(t *testing.T) {
	m.source.create(t, "m-payments", 1)
	m.source.transact(t, numbers("m-payments", 1, 10), true)
	m.source.transact(t, numbers("m-payments", 11, 20), false)
	m.awaitSafe(t)
	eventuallyWithin(t, time.Minute, "the mirror to pass the markers", func() bool {
		return strings.Contains(m.next.mustOps(t, 0, "console", "consumer", "__weir_mirror_copies", "--from-beginning", "--to-end").stdout, `"passed":{"0":22}`)
	})
	check(t, m.source.admin.DeleteRecords("m-payments", map[int32]int64{0: 22}))
	m.source.transact(t, numbers("m-payments", 21, 30), true)
	m.awaitSafe(t)
}

func (m *mirrorLab) compressedBacklog(t *testing.T) {
	const orders, partitions = 80_000, 24
	m.next.mustOps(t, 0, "connector", "pause", "mirror.old.topics")
	m.source.create(t, "m-baskets", partitions)
	lines := strings.Repeat(`{"sku":"SKU-00042","title":"Article 42 of the spring catalogue","category":"garden","currency":"EUR","status":"reserved"},`, 80)
	for first := 0; first < orders; first += 8000 {
		records := numbers("m-baskets", 1, 8000)
		for i, r := range records {
			r.Partition, r.Value = int32(i%partitions), sarama.StringEncoder(fmt.Sprintf(`{"order":%d,"customer":%q,"lines":[%s]}`, first+i, rand.Text(), lines))
		}
		m.source.send(t, records, func(c *sarama.Config) {
			c.Producer.Compression, c.Producer.MaxMessageBytes = sarama.CompressionZSTD, 1<<20
		})
	}
	worker := m.next.pids(t, "weir-connect.service")
	m.next.mustOps(t, 0, "connector", "resume", "mirror.old.topics")
	m.awaitSafe(t)
	if now := m.next.pids(t, "weir-connect.service"); now != worker {
		t.Errorf("got worker PID %s, want %s", now, worker)
	}
	if v := m.measuredVerify(t, "m-baskets"); v.Topics[0].Records != orders {
		t.Errorf("got %d compared records, want %d", v.Topics[0].Records, orders)
	}
}

// measuredVerify compares a topic, and limits the memory of ops.
func (m *mirrorLab) measuredVerify(t *testing.T, topic string) mirror.Verification {
	t.Helper()
	cmd := m.next.command(t.Context(), "mirror", "verify", "--topic", topic, "-o", "json", "--stack", m.next.stack)
	var out bytes.Buffer
	cmd.Stdout = &out
	megabytes := peakKilobytes(t, cmd) * 1024 / 1_000_000
	var all []mirror.Verification
	check(t, json.Unmarshal(out.Bytes(), &all))
	if t.Logf("%s: %d records in %.2f s with %d MB", topic, all[0].Topics[0].Records, all[0].Seconds, megabytes); megabytes > 200 {
		t.Errorf("memory of ops: got %d MB, want at most 200", megabytes)
	}
	return all[0]
}

var peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+)`)

// peakKilobytes runs a command and polls its peak memory, because its rusage would include the test's own.
func peakKilobytes(t *testing.T, cmd *exec.Cmd) (peak int) {
	check(t, cmd.Start())
	for pace(t.Context(), 20*time.Millisecond) {
		found := peakMemory.FindSubmatch(must(os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)))(t))
		if found == nil { // the process has exited
			break
		}
		peak = must(strconv.Atoi(string(found[1])))(t)
	}
	check(t, cmd.Wait())
	return peak
}

// verifySpeed logs the rates of ops mirror verify and ops bench consumer for records of the same size. It asserts no speed.
func (m *mirrorLab) verifySpeed(t *testing.T) {
	const records, partitions = 2_000_000, 3
	m.source.create(t, "m-clicks", partitions)
	for range 20 {
		some := numbers("m-clicks", 1, records/20)
		for i, r := range some {
			r.Partition, r.Value = int32(i%partitions), sarama.StringEncoder((rand.Text() + rand.Text() + rand.Text() + rand.Text())[:100])
		}
		m.source.send(t, some)
	}
	m.awaitSafe(t)
	for range 3 {
		var bench struct{ RecordsPerSecond float64 }
		check(t, json.Unmarshal([]byte(m.next.mustOps(t, 0, "bench", "consumer", "--records", strconv.Itoa(records), "--yes", "-o", "json").stdout), &bench))
		compared := records / m.measuredVerify(t, "m-clicks").Seconds
		t.Logf("ops mirror verify compares %.0f records/s from each cluster; ops bench consumer reads %.0f from one", compared, bench.RecordsPerSecond)
	}
}
