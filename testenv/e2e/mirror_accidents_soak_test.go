//go:build soak

package e2e

import (
	"crypto/rand"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// Each accident leaves a mirror without lag. The status names it, and the printed command repairs it.
func TestMirror_Accidents_Soak(t *testing.T) { newMirrorLab(t).accidents(t) }

func (m *mirrorLab) accidents(t *testing.T) {
	written, resumeFile := time.Now(), filepath.Join(t.TempDir(), "compared.json")
	status := func(t *testing.T, code int) string {
		out := m.next.mustOps(t, code, "mirror", "status", "--require-safe", "--resume-file", resumeFile).stdout
		t.Log(out)
		return out
	}
	step(t, "healthy", func(t *testing.T) {
		m.createAccidentTopics(t, written)
		m.next.up(t, 0, m.with(m.all()))
		m.awaitSafe(t)
		// The group falls behind only now. While MirrorMaker copies a backlog, it can drop all but a partition's last offset
		// sync, and cannot translate an offset before that (OffsetSyncWriter.maybeQueueOffsetSyncs).
		m.source.send(t, at(written, keyed(numbers("m-accounts", 2001, 3000))))
		m.awaitSafe(t)
		wantAll(t, m.next.mustOps(t, 1, "connector", "reset", "mirror.old.topics", "--yes").all(), "mirror recopy")
		status(t, 0)
		wantAll(t, m.next.mustOps(t, 0, "mirror", "verify", "--resume-file", resumeFile).stdout, "equal (resumed)")
	})
	t.Run("settings and members", func(t *testing.T) {
		defer m.source.join(t, "g-new", "m-doubled")()
		defer m.target.alter(t, "m-doubled", "retention.bytes", "-1")
		defer m.target.alter(t, "m-doubled", "retention.ms", "-1")
		m.target.alter(t, "m-doubled", "retention.bytes", "1000000")
		m.target.alter(t, "m-doubled", "retention.ms", "3600000")
		wantAll(t, status(t, 10), "consumers of g-new are still running", "m-doubled has retention.bytes=1000000", "m-doubled has retention.ms=3600000")
	})
	step(t, "damaged copies", func(t *testing.T) {
		m.damageCopies(t, written)
		m.awaitBlockers(t, "m-accounts-0 in this cluster has a key that was deleted in the source by a tombstone that expired")
		out := status(t, 10)
		wantAll(t, out, "offset 0 of m-prices-0 in the source is missing", "offset 10 of m-limited-0 in the source is missing",
			"m-doubled-0 in this cluster is a duplicate", "m-local-0 in this cluster was not written by the mirror")
		wantNone(t, out, "m-full-0")
		wantAll(t, m.next.mustOps(t, 0, "mirror", "status", "--no-compare").stdout, "caught up; the records were not compared")
		wantAll(t, m.next.mustOps(t, 10, "mirror", "verify", "--topic", "m-accounts").stdout, "a tombstone that expired")
	})
	step(t, "repair", func(t *testing.T) {
		wantAll(t, m.next.mustOps(t, 1, "mirror", "recopy", "old", "m-local", "--yes").all(), "may have records that mirror old did not write")
		for _, topic := range []string{"m-local", "m-doubled", "m-limited", "m-full"} {
			m.source.delete(t, topic)
			m.target.delete(t, topic)
		}
		m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-accounts", "--yes")
		m.next.mustOps(t, 0, "mirror", "recopy", "old", "m-prices", "--yes")
		m.awaitSafe(t)
		m.wantEqual(t, "m-prices", 30_000)
		if slices.Contains(m.copied(t, "m-accounts", 0), "1500") {
			t.Error("got the deleted key in the copy, want it removed")
		}
	})
}

func (m *mirrorLab) createAccidentTopics(t *testing.T, written time.Time) {
	m.createTable(t, "m-accounts", "compact")
	m.source.create(t, "m-local", 1, "cleanup.policy=compact")
	m.source.create(t, "m-doubled", 1)
	m.source.create(t, "m-limited", 1, "retention.bytes=1000000000")
	m.source.create(t, "m-full", 1, "retention.bytes=1000")
	m.source.send(t, at(written, keyed(numbers("m-accounts", 1, 2000))))
	for _, topic := range []string{"m-local", "m-doubled", "m-limited", "m-full"} {
		m.source.send(t, at(written, keyed(numbers(topic, 1, 3000))))
	}
	m.source.create(t, "m-prices", 1, "cleanup.policy=compact")
	prices := keyed(numbers("m-prices", 1, 30_000))
	for _, r := range prices {
		r.Value = sarama.StringEncoder(strings.Repeat(rand.Text(), 40))
	}
	m.source.send(t, prices, func(c *sarama.Config) { c.Producer.MaxMessageBytes = 1 << 20 })
	m.source.commit(t, "g-billing", "m-accounts", 0, 2000)
}

func (m *mirrorLab) damageCopies(t *testing.T, written time.Time) {
	m.next.mustOps(t, 0, "connector", "pause", "mirror.old.topics")
	m.target.send(t, at(written, keyed(numbers("m-doubled", 1, 3000))))
	m.target.transact(t, keyed(numbers("m-local", -1, -1)), true)
	m.source.send(t, keyed(numbers("m-local", 3001, 3100)))
	m.target.alter(t, "m-prices", "cleanup.policy", "compact,delete")
	check(t, m.target.admin.DeleteRecords("m-prices", map[int32]int64{0: 5000}))
	m.target.alter(t, "m-prices", "cleanup.policy", "compact")
	for _, topic := range []string{"m-limited", "m-full"} { // retention.bytes explains this only in m-full
		check(t, m.source.admin.DeleteRecords(topic, map[int32]int64{0: 10}))
		check(t, m.target.admin.DeleteRecords(topic, map[int32]int64{0: 500}))
	}
	m.expireTombstone(t, "m-accounts", "1500", func() { m.source.send(t, keyed(numbers("m-accounts", 3001, 3001))) })
	m.next.mustOps(t, 0, "connector", "resume", "mirror.old.topics")
}
