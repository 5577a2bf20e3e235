//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/startcheck"
)

const breaksNet = "172.30.151."

// breaksConfig has one calculator for each topic. There is a single broker, so that a crash keeps the leader epochs.
const breaksConfig = `config:
  weir:cluster:
    machines:
      - {name: calc-1, address: ` + breaksNet + `11, container: true}
      - {name: calc-2, address: ` + breaksNet + `12, container: true}
    containers: {subnet: ` + breaksNet + `0/24}
    zookeeper: {members: {calc-1: 1}, heap: 256m, jvmOptions: "` + quickJVM + `"}
    kafka:
      brokers: {calc-1: 0}
      heap: 512m
      jvmOptions: "` + quickJVM + `"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1}
    monitoring: {machines: [calc-2]}
    backups: [{name: local, topics: [restored], to: /var/backups/kafka, interval: 10s}]
    topics:
      - {name: cut, partitions: 1, replicationFactor: 1}
      - {name: healed, partitions: 1, replicationFactor: 1}
      - {name: reused, partitions: 1, replicationFactor: 1}
      - {name: restored, partitions: 1, replicationFactor: 1}
      - {name: visits, partitions: 1, replicationFactor: 1}
    jobs:
      - {name: cut, kind: popularity, machine: calc-1, topic: cut}
      - {name: healed, kind: popularity, machine: calc-2, topic: healed}
      - {name: reused, kind: popularity, machine: calc-2, topic: reused}
      - {name: restored, kind: popularity, machine: calc-2, topic: restored}
      - {name: visits, kind: popularity, machine: calc-2, topic: visits}
`

type breaks struct{ project }

// The calculators start with the states and the snapshot topics of the last release.
func TestCalculator_KeepsTotalsAcrossBreaks_Soak(t *testing.T) {
	b := breaks{newProject(t, "calculator-breaks").withContainers(t, "calc-", 2)}
	step(t, "upgrade", b.upgrade)
	t.Run("power failure", b.powerFailure)
	t.Run("a visit expires uncounted", b.expiry)
	t.Run("restored topic", b.restore)
	t.Run("recreated topic", b.recreate)
	t.Run("start again", b.startAgain)
	t.Run("fenced calculator", b.fence)
}

func (b breaks) run(t *testing.T, code int, command string) string {
	t.Helper()
	return b.mustOps(t, code, strings.Fields(command)...).all()
}

func (breaks) topic(name string) visitTopic { return visitTopic{[]string{breaksNet + "11:9092"}, name} }

func (b breaks) awaitLog(t *testing.T, job, text string) {
	t.Helper()
	b.awaitOps(t, 0, text, "job", "logs", job, "-n", "40")
}

func (b breaks) upgrade(t *testing.T) {
	current, err := os.Readlink(filepath.Join(b.dir, "bin"))
	if err != nil {
		t.Fatal(err)
	}
	b.usePrograms(t, programsAt(t, "ed8e3c83")) // the last release that recorded no breaks
	b.apply(t, 0, breaksConfig)
	names, states := []string{"cut", "healed", "reused", "restored", "visits"}, map[string]string{}
	for _, name := range names {
		states[name] = b.topic(name).count(t, 0, "old").markers.State()
	}
	b.usePrograms(t, current)
	b.run(t, 0, "up --yes")
	for _, name := range names {
		b.topic(name).send(t, 0, "a")
	}
	for _, name := range names {
		if got := b.topic(name).awaitPages(t, "old a").markers.State(); got != states[name] {
			t.Errorf("%s: got state %s, want %s", name, got, states[name])
		}
	}
}

// The calculator of topic cut loses power too, and the others keep running.
func (b breaks) powerFailure(t *testing.T) {
	cut, healed, reused := b.topic("cut"), b.topic("healed"), b.topic("reused")
	o := outage{newLedger("cut", cut.brokers, loadConfig()), b.machines[:1]}
	damage := o.shortenLater(t, "cut-0") + o.shortenLater(t, "reused-0") + o.shortenLater(t, "healed.popularity-0")
	cut.count(t, 0, "lost")
	damage += o.shortenLater(t, "cut.popularity-0")
	cut.count(t, 0, "later")
	healed.count(t, 0, "rare")
	reused.count(t, 0, "lost")
	eventually(t, "the checkpoint has the lost visits", func() bool {
		return strings.Contains(o.in(t, b.machine(1), "cat replication-offset-checkpoint"), "cut 0 4")
	})
	on(t, b.machine(2), "systemctl kill --signal=STOP weir-job-reused") // until the offsets have been reused
	o.cut(t, map[int]string{0: damage})
	reused.send(t, 0, "new1", "new2")
	on(t, b.machine(2), "systemctl kill --signal=CONT weir-job-reused")
	if got := o.in(t, b.machine(1), "tail -n 1 reused-0/leader-epoch-checkpoint"); got != "0 0" {
		t.Logf("NOT TESTED: an unchanged leader epoch; the last epoch and its offset are %s", got)
	}
	reused.awaitPages(t, "old a lost new1 new2")
	cut.awaitPages(t, "old a lost later")
	cut.count(t, 0, "new")
	healed.awaitPages(t, "old a rare")

	const warning = "partition 0 was truncated, and counting continued at offset 2"
	wantAll(t, b.run(t, 0, "top --job cut"), warning)
	wantAll(t, b.run(t, 10, "verify"), warning, "would count twice", "3 expired or were affected by a break")
	wantAll(t, b.run(t, 10, "doctor"), warning)
	b.alerts(t, time.Minute, "CalculatorInputBreak")
	on(t, b.machine(1), "rm "+startcheck.CommittedFile())

	b.run(t, 0, "topic delete-records healed --before-offset 3 --yes-delete-data")
	b.editFile(t, "name: healed, kind: popularity, machine: calc-2", "name: healed, kind: popularity, machine: calc-1")
	b.run(t, 0, "up --yes")
	healed.send(t, 0, "moved")
	healed.awaitPages(t, "old a rare moved")
}

func (b breaks) expiry(t *testing.T) {
	v := b.topic("visits")
	b.run(t, 0, "job stop visits --yes")
	wantAll(t, b.run(t, 1, "top --job visits"), "job visits on calc-2 is down")
	wantAll(t, b.run(t, 10, "doctor"), "visits on calc-2")
	v.send(t, 0, "gap")
	b.run(t, 0, "topic delete-records visits --before-offset 3 --yes-delete-data")
	b.run(t, 0, "job start visits --yes")
	v.count(t, 0, "b")
	b.run(t, 0, "job rebuild visits --from-snapshots --yes")
	v.awaitPages(t, "old a b")
	b.run(t, 0, "job stop visits --yes")
	v.send(t, 0, "another-gap")
	b.run(t, 0, "topic delete-records visits --before-offset 5 --yes-delete-data")
	b.run(t, 0, "job start visits --yes")
	b.awaitOps(t, 0, "offset 4 of partition 0 expired uncounted", "verify", "--only", "jobs")
	wantAll(t, b.run(t, 0, "verify --only jobs"), "offset 2 of partition 0 expired uncounted")
}

func (b breaks) restore(t *testing.T) {
	v := b.topic("restored")
	b.run(t, 0, "topic delete-records restored --before-offset 1 --yes-delete-data")
	b.run(t, 0, "job stop restored --yes")
	b.run(t, 0, "topic delete restored --allow-declared --yes-delete-data")
	wantAll(t, b.run(t, 0, "backup restore --topic restored --yes"), "--keep-totals --from")
	wantAll(t, b.run(t, 1, "job rebuild restored --from-snapshots --yes"), "a deleted topic", "--keep-totals --from")
	b.awaitOps(t, 10, "--keep-totals --from", "doctor")
	wantAll(t, b.run(t, 2, "job rebuild restored --yes"), "loses 2 of 2", "--keep-totals")
	b.run(t, 0, "job rebuild restored --keep-totals --from latest --yes")
	v.send(t, 0, "b")
	v.awaitPages(t, "old a b")
	wantAll(t, b.run(t, 0, "verify --only jobs"), "partition 0 was replaced")
}

func (b breaks) recreate(t *testing.T) {
	v := b.topic("visits")
	b.run(t, 0, "job stop visits --yes")
	b.run(t, 0, "topic delete visits --allow-declared --yes-delete-data")
	b.editFile(t, "machine: calc-2, topic: visits", "machine: calc-1, topic: visits")
	wantAll(t, b.run(t, 0, "up --yes --no-verify"), "belong to a deleted topic", "--keep-totals --from")
	wantAll(t, b.run(t, 10, "verify --only jobs"), "belong to a deleted topic named visits", "--keep-totals --from")
	v.send(t, 0, "c")
	b.awaitLog(t, "visits", "--keep-totals --from")
	v.awaitPages(t, "old a b")
	b.run(t, 0, "job rebuild visits --keep-totals --from earliest --yes")
	v.awaitPages(t, "old a b c")
}

func (b breaks) startAgain(t *testing.T) {
	b.run(t, 2, "job rebuild visits --from latest --yes")
	b.run(t, 0, "job rebuild visits --from latest --yes-delete-data")
	b.topic("visits").awaitPages(t, "")
	b.run(t, 0, "verify --only jobs")

	b.editFile(t, "topic: visits}", "topic: other}")
	b.editFile(t, "    jobs:", "      - {name: other, partitions: 1, replicationFactor: 1}\n    jobs:")
	wantAll(t, b.run(t, 0, "up --yes --no-verify"), "totals belong to topic visits", "--keep-totals --from")
	b.run(t, 0, "job rebuild visits --yes")
	b.topic("other").awaitPages(t, "")
	b.run(t, 0, "verify")
}

// A process with a copy of the state represents the job's previous machine.
func (b breaks) fence(t *testing.T) {
	const state = "/var/lib/weir/jobs/reused/state"
	v, m := b.topic("reused"), b.machine(2)
	b.run(t, 0, "job stop reused --yes")
	on(t, m, "cp -a "+state+" /var/tmp/old")
	b.run(t, 0, "job rebuild reused --from-snapshots --yes")
	before := v.count(t, 0, "successor").markers[0]
	b.run(t, 0, "job stop reused --yes")
	old := fmt.Sprintf("/opt/weir/jobs/reused/current/bin/weir-popularity --bootstrap-server %s --topic reused "+
		"--state-dir /var/tmp/old --metrics-address 127.0.0.1:19402", v.brokers[0])
	for range 2 {
		wantAll(t, on(t, m, "cd /var/tmp; ! timeout 60 "+old+" 2>&1"), "is fenced")
	}
	b.run(t, 0, "job start reused --yes")
	if after := v.count(t, 0, "again").markers[0]; after.State != before.State || after.Writer != before.Writer {
		t.Errorf("got the marker %+v, want the state and the writer of %+v", after, before)
	}

	t.Log("an update of the job makes a fenced state the job again")
	b.run(t, 0, "job stop reused --yes")
	on(t, m, fmt.Sprintf("rm -r %s && mv /var/tmp/old %[1]s && chown -R weir-job: %[1]s", state))
	b.run(t, 0, "job start reused --yes")
	b.awaitOps(t, 10, "is fenced", "doctor")
	b.editFile(t, "topic: reused}", "topic: reused, args: {top: 5}}")
	b.run(t, 0, "up --yes")
	v.count(t, 0, "last")
	v.awaitPages(t, "old a lost new1 new2 successor again last")
}
