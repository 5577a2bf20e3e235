//go:build soak

package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// outagePartitions is the number of partitions in the topic of an outagePlan.
const outagePartitions = 12

// outagePlan describes a random outage of three brokers. Machines are numbered from 1.
type outagePlan struct {
	// stops is the order in which the brokers stop. The first earlyStops of them stop before the power is cut, and the
	// cluster accepts more records after the first one.
	stops      []int
	earlyStops int
	// clean is true if a broker that stops early shuts down cleanly. With three early stops, the power is never cut.
	clean bool
	// starts is the order in which the machines return, and gap the time between two of them.
	starts []int
	gap    time.Duration
	// lastIsLate holds the last machine back until the other brokers have started.
	lastIsLate bool
	damage     []logDamage
}

type damageKind string

const (
	shortLog   damageKind = "short"
	holeInLog  damageKind = "hole"
	missingLog damageKind = "missing"
)

// logDamage is the damage of one replica. percent is the position of the first lost record in its log.
type logDamage struct {
	machine, partition int
	kind               damageKind
	percent            int
}

// newOutagePlan damages one, two or all brokers. In combined mode, only the first broker can stop early, because the
// next one takes the quorum with it.
func newOutagePlan(seed uint64, combined bool) outagePlan {
	random := rand.New(rand.NewPCG(seed, 0))
	machines := func() []int {
		order := []int{1, 2, 3}
		random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		return order
	}
	plan := outagePlan{
		stops:      machines(),
		earlyStops: []int{0, 3, 0, 1, 2}[seed%5],
		clean:      random.IntN(2) == 0,
		starts:     machines(),
		gap:        time.Duration(random.IntN(3)) * 4 * time.Second,
		lastIsLate: seed%3 == 0,
	}
	if combined {
		plan.earlyStops = min(plan.earlyStops, 1)
	}
	// The broker that stops last is always damaged, because the partitions wait for it.
	damaged := plan.stops[[]int{0, 2, 0, 1}[seed%4]:]
	for partition := range outagePartitions {
		plan.damage = append(plan.damage, plan.partitionDamage(random, partition, damaged)...)
	}
	return plan
}

// partitionDamage gives a hole or a missing replica only to a partition whose other replicas stay intact. Without a
// complete copy, a broker that has lost a replica waits for the operator, which TestBoot_ZooKeeperWaits_Soak covers.
func (p outagePlan) partitionDamage(random *rand.Rand, partition int, damaged []int) []logDamage {
	if partition < 2 && random.IntN(2) == 0 {
		kind := []damageKind{holeInLog, missingLog}[partition]
		return []logDamage{{p.stops[2], partition, kind, 50}}
	}
	var all []logDamage
	for _, machine := range damaged {
		if random.IntN(4) > 0 {
			all = append(all, logDamage{machine, partition, shortLog, 20 + random.IntN(80)})
		}
	}
	return all
}

// stopsCleanly reports whether a machine's broker leaves the marker of a clean shutdown.
func (p outagePlan) stopsCleanly(machine int) bool {
	return p.clean && slices.Contains(p.stops[:p.earlyStops], machine)
}

// script returns a script that runs in the broker's log directory. It also resets the recovery point, because a power
// cut damages only unflushed segments. Kafka cannot read a torn batch after a clean shutdown, so none is left then.
func (d logDamage) script(topic string, clean bool) string {
	log := fmt.Sprint(topic, "-", d.partition)
	if d.kind == missingLog {
		return "rm -r " + log
	}
	text := fmt.Sprintf(`sed -i 's/^%s %d .*/%[1]s %[2]d 0/' recovery-point-offset-checkpoint
set -- %s/*.log
shift $(($# * %d / 100))
`, topic, d.partition, log, d.percent)
	if d.kind == holeInLog {
		return text + `test $# -gt 1; truncate -s 0 "$1"`
	}
	kept := `$(($(stat -c %s "$1") / 2))`
	if clean {
		kept = "0"
	}
	return text + "truncate -s " + kept + ` "$1"; shift; for segment do rm "${segment%.log}".*; done`
}
