//go:build soak

package e2e

import (
	"archive/tar"
	"cmp"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	backuparchive "weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	backupclient "weir/jobs/backup/client"
	"weir/jobs/backup/restore"
)

var (
	ledgerRestores = flag.Int("restores", 0, "minimum number of random restores in TestBackup_Ledger*; by default, 200 on one broker and 40 on three")
	ledgerSeed     = flag.Uint64("restore-seed", 0, "seed of their workload; by default, a random one")
)

func TestBackup_Ledger_Soak(t *testing.T) {
	c := newLedgerCluster(t, 1, "4.4.0")
	runLedger(t, c, 200)
}

func TestBackup_LedgerOnThreeBrokers_Soak(t *testing.T) {
	c := newLedgerCluster(t, 3, "4.4.0")
	t.Run("restores", func(t *testing.T) { runLedger(t, c, 40) })
	// The workload can delete records of ledgerPurged while the service is paused, and such a gap fails a drill.
	t.Run("drill", func(t *testing.T) { c.drill(t, ledgerLog, ledgerTable, ledgerCopy) })
	t.Run("old records", func(t *testing.T) { restoreOldRecords(t, c, "message.timestamp.before.max.ms") })
}

func TestBackup_LedgerOnOldestKafka_Soak(t *testing.T) {
	c := newLedgerCluster(t, 1, "3.9.2")
	t.Run("restores", func(t *testing.T) { runLedger(t, c, 200) })
	t.Run("old records", func(t *testing.T) { restoreOldRecords(t, c, "message.timestamp.difference.max.ms") })
}

func newLedgerCluster(t *testing.T, brokers int, version string) backupCluster {
	c := newBackupCluster(t, stackName, "172.30.216", brokers)
	c.version = version
	c.up(t, `backups: [{name: main, topics: ["ledger.*"], to: /srv/backup, interval: 1s}]`)
	return c
}

// ledgerPoint is the state of a topic at a time.
type ledgerPoint struct {
	topic string
	at    time.Time
	want  ledgerTopic
	// log is the ledger of the same log, which continues after that time.
	log *ledgerTopic
	// settled is true if the backup had everything just before that time, and nothing was written until it had that time too.
	settled bool
}

// ledgerTest restores random points of a workload, and compares them with its ledger.
type ledgerTest struct {
	ledgerWorkload
	backup  backuparchive.Archive
	head    *backuparchive.Checkpoint
	points  []ledgerPoint
	settled bool
	// resume is the command that ends the service's pause.
	resume   string
	restores int
	outcomes map[string]int
}

func runLedger(t *testing.T, c backupCluster, restores int) {
	seed, client := cmp.Or(*ledgerSeed, rand.Uint64()), c.client(t, "app", func(config *sarama.Config) { config.Admin.Timeout = 25 * time.Second })
	t.Logf("-restore-seed %d", seed)
	pool := backupclient.NewPool(client.Config())
	defer pool.Close()
	l := &ledgerTest{outcomes: map[string]int{}, ledgerWorkload: ledgerWorkload{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, cluster: c, client: client, topics: map[string]*ledgerTopic{}, logs: map[*ledgerTopic]ledgerLogID{},
		kafka: backupclient.New(pool, []string{client.Brokers()[0].Addr()}),
	}}
	defer l.endPause()
	l.create(ledgerTable, map[string]string{"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1000"})
	for _, name := range []string{ledgerLog, ledgerPurged, ledgerRecreated} {
		l.create(name, nil)
	}
	l.commitOffset()
	l.settle()
	for round := 0; l.restores+len(l.points) < cmp.Or(*ledgerRestores, restores); round++ {
		l.round(round)
		l.checkPoints(len(l.points) * 2 / 3) // the others are restored after more has happened
	}
	l.checkPoints(len(l.points))
	l.closeProducers()
}

// round ends with points at which no refusal is justified.
func (l *ledgerTest) round(n int) {
	l.settled = false
	for range 100 {
		if l.step(); l.IntN(3) == 0 {
			l.mark(l.randomTopic())
		}
	}
	l.settle()
	if n%3 == 0 {
		l.restoreCopy()
		l.settle()
	}
	l.settled = true
	l.mark(ledgerTable)
	l.mark(l.randomTopic())
	l.settle()
	newest := l.randomTopic()
	l.check(ledgerPoint{topic: newest, want: *l.topics[newest], settled: true})
}

func (l *ledgerTest) step() {
	time.Sleep(time.Duration(l.IntN(100)) * time.Millisecond) // spreads the steps over checkpoints and runs of the cleaner
	switch n := l.IntN(100); {
	case n < 68:
		l.produce(l.producer(), l.randomTopic())
	case n < 82:
		l.endTransaction(l.producer())
	case n < 93:
		l.commitOffset()
	case n < 96:
		l.deleteRecords()
	case n < 97:
		l.remove(ledgerRecreated)
		l.create(ledgerRecreated, nil)
	default:
		l.togglePause()
	}
}

// togglePause freezes, stops or kills the service, or lets it continue.
func (l *ledgerTest) togglePause() {
	const signal, start = "systemctl kill --kill-whom=main $unit --signal ", "systemctl reset-failed; systemctl start $unit"
	script := l.resume
	if l.resume = ""; script == "" {
		pause := [][2]string{{signal + "STOP", signal + "CONT"}, {"systemctl stop $unit", start}, {signal + "KILL; systemctl stop $unit", start}}[l.IntN(3)]
		script, l.resume = pause[0], pause[1]
	}
	on(l.t, l.cluster.machine(1), "unit=weir-job-backup-main; "+script)
}

func (l *ledgerTest) endPause() {
	if l.resume != "" {
		l.togglePause()
	}
}

// restoreCopy restores the copy from its own backup, or at first from the log's. The workload then continues in it.
func (l *ledgerTest) restoreCopy() {
	source := ledgerLog
	if l.topics[ledgerCopy] != nil {
		source = ledgerCopy
		l.remove(ledgerCopy)
	}
	l.t.Log(l.cluster.run(l.t, 0, fmt.Sprintf("backup restore main --topic %s --rename %[1]s=%s --yes", source, ledgerCopy)))
	got := l.read(ledgerCopy)
	l.must(ledgerPoint{topic: source, want: *l.topics[source]}.compare(got))
	l.register(ledgerCopy, got)
}

func (l *ledgerTest) mark(topic string) {
	l.points = append(l.points, ledgerPoint{topic, time.Now(), l.topics[topic].clone(), l.topics[topic], l.settled})
	time.Sleep(2 * time.Millisecond) // the next record must have a later timestamp
}

// settle ends all transactions and pauses, and waits until the backup has everything.
func (l *ledgerTest) settle() {
	for _, p := range l.producers {
		l.endTransaction(p)
	}
	l.endPause()
	now, names := time.Now(), slices.AppendSeq([]string{backuparchive.OffsetsTopic}, maps.Keys(l.topics))
	eventually(l.t, "the backup catches up", func() bool {
		return l.download() == nil && !slices.ContainsFunc(names, func(name string) bool {
			t := l.head.In(backuparchive.Active, name)
			return t == nil || t.ObservedAt.Before(now) || t.CompleteAt.Before(now) || len(t.LostTombstones) > 0
		})
	})
	for p, log := range l.topics[ledgerPurged] {
		l.topics[ledgerPurged][p].settledStart = log.start
	}
}

func (l *ledgerTest) download() (err error) {
	text := on(l.t, l.cluster.machine(1), "tar -cC /srv/backup checkpoints topics 2>/dev/null | base64 -w0")
	files, objects := tar.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text))), map[string][]byte{}
	for file, err := files.Next(); !errors.Is(err, io.EOF); file, err = files.Next() {
		l.must(err)
		objects[file.Name], err = io.ReadAll(files)
		l.must(err)
	}
	l.backup.Store = &backuptest.Store{Objects: objects}
	l.head, _, err = l.backup.Head(l.t.Context())
	return err
}

func (l *ledgerTest) checkPoints(n int) {
	l.Shuffle(len(l.points), func(i, j int) { l.points[i], l.points[j] = l.points[j], l.points[i] })
	for _, p := range l.points[:n] {
		l.check(p)
	}
	l.points = l.points[n:]
	l.t.Logf("%s: %d restores: %v", time.Now().Format(time.TimeOnly), l.restores, l.outcomes)
}

// check also runs a refused restore, to find out whether records were really lost.
func (l *ledgerTest) check(p ledgerPoint) {
	l.restores++
	ctx, target := l.t.Context(), fmt.Sprint("restored", l.restores)
	r := restore.Request{Archive: l.backup, Head: l.head, Client: l.kafka, Topics: []string{p.topic}, Rename: map[string]string{p.topic: target}, At: p.at, Now: time.Now}
	if p.at.IsZero() && l.head.In(backuparchive.Active, p.topic).Bytes == 0 { // an empty, recreated topic needs a time
		r.At = l.head.In(backuparchive.Active, p.topic).ObservedAt
	}
	plan, err := r.Plan(ctx)
	l.must(err)
	refusal := r.Check(plan)
	r.AcceptDataLoss = true
	l.must(r.Run(ctx, plan, func(*restore.Topic, float64) {}))
	difference, outcome := p.compare(l.read(target)), "equal"
	var doubt backuptest.Doubt
	if refusal != nil && !p.settled {
		doubt, err = l.ledger(p).Doubt(ctx, l.backup, l.head)
		l.must(err)
	}
	switch {
	case refusal == nil && difference != nil, refusal != nil && doubt == "", !p.at.IsZero() && refusal == nil && len(plan[0].Warnings) > 0:
		outcome = "wrong"
		l.t.Errorf("%s at %s: refusal: %v; difference: %v; warnings: %q", p.topic, restore.FormatTime(p.at), refusal, difference, plan[0].Warnings)
	case refusal != nil:
		outcome = fmt.Sprintf("refused (%s, lost records: %t)", doubt, difference != nil)
		l.t.Logf("at %s, %s: %v", restore.FormatTime(p.at), outcome, refusal)
	}
	l.outcomes[outcome]++
	l.must(l.kafka.Delete(ctx, target))
}

func (l *ledgerTest) ledger(p ledgerPoint) backuptest.Ledger {
	ledger := backuptest.Ledger{
		Topic: p.topic, ID: l.logs[p.log].id, At: p.at.Truncate(time.Millisecond),
		Successor: l.logs[p.log].successor, Deleted: l.topics[p.topic] != p.log, TombstonesExpire: true,
	}
	for i, final := range p.log {
		ledger.Partitions = append(ledger.Partitions, backuptest.LedgerPartition{
			End: p.want[i].end, FinalStart: final.start, Compactable: func(offset int64) bool { return p.topic == ledgerTable && !final.isLastValue(offset) },
		})
	}
	return ledger
}

func (p ledgerPoint) compare(got *ledgerTopic) error {
	for i, want := range p.want {
		if err := want.compare(got[i], p.topic == ledgerTable); err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
	}
	return nil
}

// compare lets a restored partition omit only the records that Kafka had deleted, or that do not affect a key's last value.
func (want ledgerPartition) compare(got ledgerPartition, compacted bool) error {
	left, wantValues, gotValues := slices.Sorted(maps.Keys(got.records)), map[string]string{}, map[string]string{}
	for _, offset := range slices.Sorted(maps.Keys(want.records)) {
		r := want.records[offset]
		if wantValues[r.key] = r.value; len(left) == 0 || got.records[left[0]] != r || offset < want.settledStart {
			if !compacted && offset >= want.start {
				return fmt.Errorf("the record at offset %d is missing: %v", offset, r)
			}
			continue
		}
		for group, position := range want.groups {
			if (offset < position) != (left[0] < got.groups[group]) {
				return fmt.Errorf("%s was at %d and is at %d, but offset %d became %d", group, position, got.groups[group], offset, left[0])
			}
		}
		gotValues[r.key], left = r.value, left[1:]
	}
	if len(left) > 0 {
		return fmt.Errorf("the record %v is unexpected", got.records[left[0]])
	}
	for key, value := range wantValues {
		if compacted && gotValues[key] != value {
			return fmt.Errorf("%s has the value %q, want %q", key, gotValues[key], value)
		}
	}
	if !maps.EqualFunc(got.groups, want.groups, func(position, _ int64) bool { return position <= got.end }) {
		return fmt.Errorf("the groups are at %v, and were at %v", got.groups, want.groups)
	}
	return nil
}
