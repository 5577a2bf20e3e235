package restore_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/writer"
	"weir/jobs/fetch/fetchtest"
)

const tombstoneRetention = 2 * time.Second

// removals is a random workload in which Kafka compacts, purges or recreates a topic while the service pauses.
type removals struct {
	*backuptest.Backup
	*rand.Rand
	t *testing.T
	// kind is "compacted", "tombstones", "purged" or "recreated".
	kind    string
	log     *incarnation
	pausing int
}

// incarnation is one log with the topic's name.
type incarnation struct {
	*backuptest.Topic
	id        string
	successor bool
	entries   [2][]*entry
}

type entry struct {
	offset, producer                  int64
	key                               byte
	tombstone, open, aborted, removed bool
	cleanedAt                         time.Time
}

type moment struct {
	log     *incarnation
	at      time.Time
	ends    [2]int64
	records [2][]string
}

func TestRestore_IsRefusedOnlyInDoubtAtAnyTime(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range *seeds / 2 {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			h := &removals{Backup: backuptest.New(), Rand: rand.New(rand.NewPCG(seed, 1)), t: t, kind: []string{"compacted", "tombstones", "purged", "tombstones", "recreated"}[seed%5]}
			h.create()
			h.Checkpoint(t)
			var moments []moment
			for i := range 80 {
				if h.step(); i%5 == 4 {
					h.Sleep(5 * time.Millisecond)
					a, b := h.log.Partitions[0], h.log.Partitions[1]
					moments = append(moments, moment{h.log, h.Now, [2]int64{a.End, b.End}, [2][]string{a.Read(0), b.Read(0)}})
				}
			}
			h.Sleep(time.Second)
			for i := range 4 {
				h.endTransaction(i%2, int64(i/2))
			}
			for range 3 {
				h.Checkpoint(t)
			}
			for _, m := range moments {
				outcomes[h.check(m)]++
			}
		})
	}
	t.Log(outcomes)
}

func (h *removals) create() {
	settings := map[string]map[string]string{
		"compacted":  {"cleanup.policy": "compact"},
		"tombstones": {"cleanup.policy": "compact", "delete.retention.ms": fmt.Sprint(tombstoneRetention.Milliseconds())},
	}
	h.log = &incarnation{Topic: h.Create("orders", 2, settings[h.kind]), successor: h.log != nil}
	topic, err := h.Client().Topic(h.t.Context(), "orders")
	h.must(err)
	h.log.id = topic.ID()
}

func (h *removals) must(err error) {
	if h.t.Helper(); err != nil {
		h.t.Fatal(err)
	}
}

func (h *removals) step() {
	h.Sleep(time.Duration(10+h.IntN(400)) * time.Millisecond)
	p := h.IntN(4) / 3
	switch h.pausing--; h.IntN(10) {
	case 0, 1, 2, 3:
		h.produce(p)
	case 4:
		h.endTransaction(p, 0)
		h.endTransaction(p, h.Int64N(2))
	case 5, 6:
		h.remove(p)
	default:
		if h.pausing <= 0 {
			h.runService()
		}
	}
}

func (h *removals) produce(p int) {
	log := h.log.Partitions[p]
	e := &entry{offset: log.End, producer: h.Int64N(2), key: 'a' + byte(h.IntN(3)), tombstone: h.IntN(4) == 0, open: h.IntN(6) == 0}
	b := fetchtest.Values(e.offset, h.Now.UnixMilli(), fmt.Sprint("v", e.offset))
	if b.Records[0].Key = []byte{e.key}; e.tombstone {
		b.Records[0].Value = nil
	}
	if e.open {
		b.Attributes, b.Producer = fetchtest.Transactional, e.producer
	}
	log.Write(b)
	h.log.entries[p] = append(h.log.entries[p], e)
}

func (h *removals) endTransaction(p int, producer int64) {
	abort, found := h.IntN(3) == 0, false
	for _, e := range h.log.entries[p] {
		if e.open && e.producer == producer {
			e.open, e.aborted, found = false, abort, true
		}
	}
	if found {
		h.log.Partitions[p].EndTransaction(producer, h.Now.UnixMilli(), abort)
	}
}

func (h *removals) remove(p int) {
	switch log := h.log.Partitions[p]; {
	case h.kind == "purged":
		log.Start += h.Int64N(log.End - log.Start + 1) // DeleteRecords can pass an open transaction
	case h.kind != "recreated":
		h.compact(log, h.log.entries[p])
	case h.IntN(6) == 0:
		h.Delete("orders")
		h.create()
	}
}

// compact keeps the last stable batch, as Kafka does. It removes a tombstone only some time after it first saw it.
func (h *removals) compact(log *backuptest.Log, entries []*entry) {
	seen := map[byte]bool{}
	for _, e := range slices.Backward(entries) {
		if e.offset >= log.Stable()-1 || e.removed {
			continue
		}
		e.cleanedAt = cmp.Or(e.cleanedAt, h.Now)
		if e.removed = e.aborted || seen[e.key] || e.tombstone && h.kind == "tombstones" && h.Now.Sub(e.cleanedAt) > tombstoneRetention; e.removed {
			log.Remove(e.offset, e.offset+1)
		}
		seen[e.key] = seen[e.key] || !e.aborted
	}
}

// runService fetches or writes a checkpoint, and can then be frozen, stopped or killed.
func (h *removals) runService() {
	ctx := h.t.Context()
	var err error
	if h.Writer == nil {
		h.Writer, err = writer.Open(ctx, h.Options)
		h.must(err)
	}
	if h.IntN(2) == 0 {
		_, err = h.Writer.Copy(ctx)
	} else {
		err = h.Writer.Checkpoint(ctx)
	}
	h.must(err)
	fault := h.IntN(12)
	if fault == 0 {
		h.must(h.Writer.Close(ctx))
	}
	if fault < 2 {
		h.Writer = nil
	}
	if fault < 3 {
		h.pausing = h.IntN(30)
	}
}

// check returns the doubt that justifies a refusal, or "equal".
func (h *removals) check(m moment) string {
	ctx, target := h.t.Context(), backuptest.NewCluster("target")
	r := restore.Request{Archive: h.Archive, Head: h.Head(h.t), Client: target.Client(), Topics: []string{"orders"}, At: m.at, Now: h.Clock}
	if _, refusal := run(ctx, r); refusal != nil {
		ledger := backuptest.Ledger{Topic: "orders", ID: m.log.id, At: m.at, Successor: m.log.successor, Deleted: m.log != h.log, TombstonesExpire: h.kind == "tombstones"}
		for p, log := range m.log.Partitions {
			ledger.Partitions = append(ledger.Partitions, backuptest.LedgerPartition{End: m.ends[p], FinalStart: log.Start, Compactable: func(offset int64) bool {
				return slices.ContainsFunc(m.log.entries[p], func(e *entry) bool { return e.offset == offset && e.removed })
			}})
		}
		doubt, err := ledger.Doubt(ctx, h.Archive, r.Head)
		if h.must(err); doubt == "" {
			h.t.Errorf("at %s, needlessly refused: %v", restore.FormatTime(m.at), refusal)
		}
		return string(doubt)
	}
	for p, want := range m.records {
		got := target.Topics["orders"].Partitions[p].Read(0)
		equal := maps.Equal(lastValues(got), lastValues(want))
		if h.kind == "purged" { // it can also have the records that were deleted since the last checkpoint
			equal = slices.Equal(got[max(0, len(got)-len(want)):], want)
		} else if h.kind == "recreated" {
			equal = slices.Equal(got, want)
		}
		if !equal {
			h.t.Errorf("partition %d at %s:\ngot  %q\nwant %q", p, restore.FormatTime(m.at), got, want)
		}
	}
	return "equal"
}

func lastValues(records []string) map[string]string {
	values := map[string]string{}
	for _, record := range records {
		fields := strings.Split(record, " ")
		if values[fields[2]] = fields[0]; fields[0] == "" {
			delete(values, fields[2])
		}
	}
	return values
}
