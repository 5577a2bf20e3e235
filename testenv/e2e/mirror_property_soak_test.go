//go:build soak

package e2e

import (
	"context"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/provision/connect/mirror"
)

// mirrorModel applies random faults to a mirror, and remembers the acknowledged records.
type mirrorModel struct {
	*mirrorLab
	random *rand.Rand
	// acknowledged holds the committed values of each topic since it was created. accepted marks the topics whose gaps
	// the operator has accepted.
	acknowledged map[string][]string
	accepted     map[string]bool
	last         int
	safe, unsafe int
	// leave stops the source's running consumer, if there is one.
	leave      func()
	resumeFile string
}

const modelGroup, modelTable = "g-model", "m-table"

// shortRetention is below the source's retention, in milliseconds and in bytes, but deletes nothing during the test.
const shortRetention = "86400000"

var modelTopics = []string{"m-plain", "m-transactional", modelTable}

// Whenever the status is safe, the copies have and keep the source's records and no others, no consumer is running, and the group
// would skip no record. The printed commands always lead back to that state. WEIR_SOAK_SEED reproduces the faults.
func TestMirror_SafeIsTrue_Soak(t *testing.T) {
	rounds, seed := envInt(t, "WEIR_SOAK_ROUNDS", 12), uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))
	t.Logf("WEIR_SOAK_SEED=%d", seed)
	m := newMirrorModel(t, newMirrorLab(t), seed)
	for round := range rounds {
		m.round(t, round)
	}
	t.Logf("%d safe verdicts were confirmed, and %d were unsafe", m.safe, m.unsafe)
}

func newMirrorModel(t *testing.T, lab *mirrorLab, seed uint64) *mirrorModel {
	m := &mirrorModel{
		mirrorLab: lab, random: rand.New(rand.NewPCG(seed, 0)), acknowledged: map[string][]string{}, accepted: map[string]bool{},
		resumeFile: filepath.Join(t.TempDir(), "compared.json"),
	}
	for _, topic := range modelTopics {
		m.create(t, topic)
		m.source.commit(t, modelGroup, topic, 0, 0)
	}
	m.source.create(t, "m-idle", 1) // keeps the group alive when the other topics are deleted
	m.source.commit(t, modelGroup, "m-idle", 0, 0)
	m.next.up(t, 0, m.with(m.all()))
	m.repair(t)
	return m
}

func (m *mirrorModel) round(t *testing.T, number int) {
	for range 2 + m.random.IntN(4) {
		topic := modelTopics[m.random.IntN(len(modelTopics))]
		t.Logf("round %d, %s: %s", number, topic, m.disturb(t, topic))
	}
	m.observe(t)
	m.next.mustOps(t, 0, "connector", "resume", "mirror.old.topics")
	m.repair(t)
}

func (m *mirrorModel) create(t *testing.T, topic string) {
	if topic == modelTable {
		m.createTable(t, topic, "compact,delete") // DeleteRecords needs the second policy
	} else {
		m.source.create(t, topic, 1)
	}
	m.acknowledged[topic], m.accepted[topic] = nil, false
	m.produce(t, topic)
}

func (m *mirrorModel) pause(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	_, _ = m.next.ops(ctx, "connector", "pause", "mirror.old.topics", "--stack", m.next.stack) // a task cannot pause while it writes to a deleted copy
}

func (m *mirrorModel) produce(t *testing.T, topic string) {
	first := m.last + 1
	m.last += 1 + m.random.IntN(400)
	if records := keyed(numbers(topic, first, m.last)); topic != "m-transactional" {
		m.source.send(t, records)
	} else {
		m.source.transact(t, records, true)
		m.source.transact(t, numbers(topic, -m.random.IntN(5)-1, -1), false)
	}
	for n := first; n <= m.last; n++ {
		m.acknowledged[topic] = append(m.acknowledged[topic], strconv.Itoa(n))
	}
}

// offsetIn returns an offset of partition 0 at a fraction of its log. The fraction keeps the random sequence
// independent of timing.
func offsetIn(t *testing.T, e kafkaEnd, topic string, fraction float64) int64 {
	start, end := e.bounds(t, topic)
	return start + int64(fraction*float64(end-start+1))
}

func (m *mirrorModel) disturb(t *testing.T, topic string) string {
	fault, fraction, hasCopy := m.random.IntN(16), m.random.Float64(), m.target.exists(t, topic)
	switch {
	case fault == 0:
		m.target.delete(t, topic)
		return "delete the copy"
	case fault == 1:
		m.source.delete(t, topic)
		m.create(t, topic)
		m.produce(t, topic)
		return "recreate the source"
	case fault == 2:
		m.pause(t)
		m.produce(t, topic)
		m.produce(t, topic)
		check(t, m.source.admin.DeleteRecords(topic, map[int32]int64{0: offsetIn(t, m.source, topic, 0.5+fraction/2)}))
		return "pause, produce and trim the source"
	case fault == 3:
		check(t, m.source.admin.DeleteRecords(topic, map[int32]int64{0: offsetIn(t, m.source, topic, fraction)}))
		return "trim the source"
	case fault == 4 && hasCopy:
		check(t, m.target.admin.DeleteRecords(topic, map[int32]int64{0: offsetIn(t, m.target, topic, fraction)}))
		return "trim the copy"
	case fault == 5:
		m.next.mustOps(t, 1, "connector", "reset", "mirror.old.topics", "--yes")
		return "try to reset the connector"
	case fault == 6 && hasCopy:
		m.target.commit(t, modelGroup, topic, 0, offsetIn(t, m.target, topic, fraction))
		return "move the group here"
	case fault == 7 || fault == 8:
		m.source.commit(t, modelGroup, topic, 0, offsetIn(t, m.source, topic, fraction))
		return "move the group in the source"
	case fault == 9:
		m.target.delete(t, topic)
		m.target.create(t, topic, 1)
		return "recreate the copy"
	case fault == 10 || fault == 11:
		keys := m.acknowledged[modelTable]
		m.pause(t)
		m.expireTombstone(t, modelTable, keys[int(fraction*float64(len(keys)))], func() { m.source.send(t, keyed(numbers(modelTable, 0, 0))) })
		return "pause, and let a tombstone expire in " + modelTable
	case fault == 12 && hasCopy:
		m.target.send(t, keyed(numbers(topic, m.last, m.last)))
		m.produce(t, topic)
		return "write to the copy, and produce"
	case fault == 13 && hasCopy:
		key := []string{"retention.ms", "retention.bytes"}[int(2*fraction)]
		m.target.alter(t, topic, key, shortRetention)
		return "lower " + key + " of the copy"
	case fault == 14 && m.leave == nil:
		m.leave = m.source.join(t, "g-new", "m-idle")
		return "start a consumer that commits nothing"
	}
	m.produce(t, topic)
	return "produce"
}

// observe returns the status, and confirms it if it is safe.
func (m *mirrorModel) observe(t *testing.T) mirror.Status {
	s := m.next.awaitMirror(t, "the status", func(mirror.Status) bool { return true }, "--resume-file", m.resumeFile)
	if !s.Safe {
		m.unsafe++
		return s
	}
	m.safe++
	if m.leave != nil {
		t.Fatal("got safe, want unsafe: a consumer is running in the source")
	}
	for _, topic := range modelTopics {
		sourceStart, _ := m.source.bounds(t, topic)
		m.confirmRecords(t, topic, sourceStart)
		if m.target.setting(t, topic, "retention.ms") == shortRetention || m.target.setting(t, topic, "retention.bytes") == shortRetention {
			t.Fatalf("got safe, want unsafe: the copy of %s has a shorter retention", topic)
		}
		if there := m.source.committed(t, modelGroup, topic); there >= sourceStart {
			here := m.target.committed(t, modelGroup, topic)
			if here < 0 {
				t.Fatalf("got safe, want unsafe: the group has no offset in %s", topic)
			}
			wantSubset(t, "unread records of "+topic, m.original(t, topic, there), m.copied(t, topic, here))
		}
	}
	return s
}

func (m *mirrorModel) confirmRecords(t *testing.T, topic string, sourceStart int64) {
	copyStart, _ := m.target.bounds(t, topic)
	if topic == modelTable {
		there, here := lastValues(m.original(t, topic, sourceStart, "-K=")), lastValues(m.copied(t, topic, copyStart, "-K="))
		if !maps.Equal(there, here) {
			t.Fatalf("got safe, want unsafe: the %d keys of %s differ from the %d of its copy", len(there), topic, len(here))
		}
		return
	}
	original, copied, acknowledged := m.original(t, topic, sourceStart), m.copied(t, topic, copyStart), m.acknowledged[topic]
	if older := len(copied) - len(original); older < 0 || older > 0 && sourceStart == 0 || !slices.Equal(copied[older:], original) {
		t.Fatalf("got safe, want unsafe: the %d records of %s differ from the %d of its copy", len(original), topic, len(copied))
	}
	if len(copied) > 0 && !m.accepted[topic] { // the copy has no hole, even where the source has deleted its records
		if first := slices.Index(acknowledged, copied[0]); first >= 0 {
			wantSubset(t, "acknowledged records of "+topic, acknowledged[first:], copied)
		}
	}
}

// lastValues builds a table from records of the form key=value. A tombstone has no value.
func lastValues(records []string) map[string]string {
	last := map[string]string{}
	for _, record := range records {
		key, value, _ := strings.Cut(record, "=")
		if last[key] = value; value == "" {
			delete(last, key)
		}
	}
	return last
}

func wantSubset(t *testing.T, what string, wanted, found []string) {
	t.Helper()
	has := map[string]bool{}
	for _, value := range found {
		has[value] = true
	}
	if i := slices.IndexFunc(wanted, func(value string) bool { return !has[value] }); i >= 0 {
		t.Fatalf("got safe, want unsafe: %s is missing from the %s", wanted[i], what)
	}
}

var suggestion = regexp.MustCompile(`run \S*ops (.+)$`)

// repair runs the commands that the status prints twice in a row, until it is safe.
func (m *mirrorModel) repair(t *testing.T) {
	var previous []string
	eventuallyWithin(t, 10*time.Minute, "a safe cutover by following the hints", func() bool {
		s := m.observe(t)
		for _, blocker := range s.Blockers {
			if strings.Contains(blocker, "consumers of g-new") && m.leave != nil {
				m.leave()
				m.leave = nil
			}
			if command := suggestion.FindStringSubmatch(blocker); command != nil && slices.Contains(previous, blocker) {
				args := strings.Fields(command[1])
				r, _ := m.next.ops(t.Context(), append(args, "--yes")...) // the next status shows the result
				t.Logf("ops %s: exit %d %s", command[1], r.code, r.stderr)
				if topic := args[len(args)-1]; r.code == 0 && args[0] == "mirror" {
					m.accepted[topic] = args[1] == "accept-gap"
				} else if strings.Contains(r.stderr, "ops topic delete") {
					m.next.mustOps(t, 0, "topic", "delete", topic, "--yes")
				}
				previous = nil
				return false
			}
		}
		previous = s.Blockers
		return s.Safe
	})
}
