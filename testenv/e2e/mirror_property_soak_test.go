//go:build soak

package e2e

import (
	"context"
	"math/rand/v2"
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
}

const modelGroup = "g-model"

// Whenever the status is safe, no record is missing from the copies and the group would skip none. The printed commands always
// lead back to that state. WEIR_SOAK_SEED reproduces the faults.
func TestMirror_SafeIsTrue_Soak(t *testing.T) {
	rounds, seed := envInt(t, "WEIR_SOAK_ROUNDS", 12), uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))
	t.Logf("WEIR_SOAK_SEED=%d", seed)
	m := &mirrorModel{mirrorLab: newMirrorLab(t), random: rand.New(rand.NewPCG(seed, 0)), acknowledged: map[string][]string{}, accepted: map[string]bool{}}
	topics := []string{"m-plain", "m-transactional"}
	for _, topic := range topics {
		m.source.create(t, topic, 1)
		m.produce(t, topic)
		m.source.commit(t, modelGroup, topic, 0, 0)
	}
	m.source.create(t, "m-idle", 1) // keeps the group alive when both other topics are deleted
	m.source.commit(t, modelGroup, "m-idle", 0, 0)
	m.next.up(t, 0, m.with(m.all()))
	m.repair(t)
	for round := range rounds {
		for range 2 + m.random.IntN(4) {
			topic := topics[m.random.IntN(len(topics))]
			t.Logf("round %d, %s: %s", round, topic, m.disturb(t, topic))
		}
		m.observe(t)
		m.next.run(t, 0, "connector", "resume", "mirror.old.topics")
		m.repair(t)
	}
	t.Logf("%d safe verdicts were confirmed, and %d were unsafe", m.safe, m.unsafe)
}

func (m *mirrorModel) produce(t *testing.T, topic string) {
	first := m.last + 1
	m.last += 1 + m.random.IntN(400)
	if records := numbers(topic, first, m.last); topic == "m-plain" {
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
	fault, fraction, hasCopy := m.random.IntN(11), m.random.Float64(), m.target.exists(t, topic)
	switch {
	case fault == 0:
		m.target.delete(t, topic)
		return "delete the copy"
	case fault == 1:
		m.source.delete(t, topic)
		m.source.create(t, topic, 1)
		m.acknowledged[topic], m.accepted[topic] = nil, false
		m.produce(t, topic)
		m.produce(t, topic)
		return "recreate the source"
	case fault == 2:
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		_, _ = m.next.ops(ctx, "connector", "pause", "mirror.old.topics", "--stack", m.next.name) // a task cannot pause while it writes to a deleted copy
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
		m.next.run(t, 0, "connector", "reset", "mirror.old.topics", "--yes")
		return "reset the connector"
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
	}
	m.produce(t, topic)
	return "produce"
}

// observe returns the status, and confirms it if it is safe.
func (m *mirrorModel) observe(t *testing.T) mirror.Status {
	s := m.next.awaitMirror(t, "the status", func(mirror.Status) bool { return true })
	if !s.Safe {
		m.unsafe++
		return s
	}
	m.safe++
	for topic, acknowledged := range m.acknowledged {
		sourceStart, _ := m.source.bounds(t, topic)
		copyStart, _ := m.target.bounds(t, topic)
		copied := m.copied(t, topic, copyStart)
		wantSubset(t, "records of "+topic, m.original(t, topic, sourceStart), copied)
		if len(copied) > 0 && !m.accepted[topic] { // the copy has no hole, even where the source has deleted its records
			wantSubset(t, "acknowledged records of "+topic, acknowledged[slices.Index(acknowledged, copied[0]):], copied)
		}
		if there := m.source.committed(t, modelGroup, topic); there >= sourceStart {
			here := m.target.committed(t, modelGroup, topic)
			if here < 0 {
				t.Fatalf("safe, but the group has no offset in %s", topic)
			}
			wantSubset(t, "unread records of "+topic, m.original(t, topic, there), m.copied(t, topic, here))
		}
	}
	return s
}

func wantSubset(t *testing.T, what string, wanted, found []string) {
	t.Helper()
	has := map[string]bool{}
	for _, value := range found {
		has[value] = true
	}
	if i := slices.IndexFunc(wanted, func(value string) bool { return !has[value] }); i >= 0 {
		t.Fatalf("safe, but %s is missing from the %s", wanted[i], what)
	}
}

var suggestion = regexp.MustCompile(`run \S*ops (.+)$`)

// repair runs the commands that the status prints twice in a row, until it is safe.
func (m *mirrorModel) repair(t *testing.T) {
	var previous []string
	eventuallyWithin(t, 5*time.Minute, "a safe cutover by following the hints", func() bool {
		s := m.observe(t)
		for _, blocker := range s.Blockers {
			if command := suggestion.FindStringSubmatch(blocker); command != nil && slices.Contains(previous, blocker) {
				args := strings.Fields(command[1])
				r, _ := m.next.ops(t.Context(), append(args, "--yes")...) // the next status shows the result
				t.Logf("ops %s: exit %d %s", command[1], r.code, r.stderr)
				if topic := args[len(args)-1]; r.code == 0 && args[0] == "mirror" {
					m.accepted[topic] = args[1] == "accept-gap"
				} else if strings.Contains(r.stderr, "ops topic delete") {
					m.next.run(t, 0, "topic", "delete", topic, "--yes")
				}
				previous = nil
				return false
			}
		}
		previous = s.Blockers
		return s.Safe
	})
}
