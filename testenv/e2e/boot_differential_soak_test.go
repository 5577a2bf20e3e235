//go:build soak

package e2e

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

// These tests boot copies of the same damaged disks with and without the start check. -run selects the outages, as in
// Differential_ZooKeeper_Soak/seed_3.
func TestBootDifferential_ZooKeeper_Soak(t *testing.T) {
	compareWithPlainKafka(t, layout{keys: quickKafka3}, false)
}

func TestBootDifferential_Combined_Soak(t *testing.T) {
	compareWithPlainKafka(t, layout{keys: newestKafka}, true)
}

func TestBootDifferential_Dedicated_Soak(t *testing.T) {
	compareWithPlainKafka(t, layout{keys: newestKafka}.with(dedicatedControllers), false)
}

const (
	differentialOutages = 10
	// lateBoot outlasts the bounded wait of every broker that has one.
	lateBoot    = 75 * time.Second
	checkScript = "/etc/weir/kafka/start-check.sh"
	// serverDirs lists the data directories of the servers, relative to /var/lib/weir.
	serverDirs = "kafka* $(ls -d zookeeper 2>/dev/null)"
	// killUnits asks for a stop first, or systemd would restart the killed units.
	killUnits = `systemctl stop --no-block %[1]s; systemctl kill --signal=KILL %[1]s || true; systemctl stop %[1]s`
	allUnits  = "'weir-kafka*.service' 'weir-zookeeper*.service'"
)

func compareWithPlainKafka(t *testing.T, l layout, combined bool) {
	c := newBootClusterFrom(t, l.with("startWaitSeconds: 30"), "")
	checked, plain, fates := 0, 0, map[fate]int{}
	for seed := range uint64(differentialOutages) {
		optionalStep(t, fmt.Sprint("seed_", seed), func(t *testing.T) {
			o := &plannedOutage{bootCluster: c, plan: newOutagePlan(seed, combined), topic: fmt.Sprint("outage", seed)}
			withCheck, withoutCheck := o.compare(t)
			for fate, records := range o.countFates(t) {
				fates[fate] += records
			}
			o.mustOps(t, 0, "topic", "delete", o.topic, "--yes")
			checked += withCheck
			plain += withoutCheck
		})
	}
	t.Logf("in all outages, %d records were kept with the check, and %d without it", checked, plain)
	logFates(t, "in all outages", fates)
	if checked < plain {
		t.Errorf("got %d records with the check, want at least the %d of plain Kafka", checked, plain)
	}
	c.roll(t)
}

// plannedOutage carries out an outagePlan.
type plannedOutage struct {
	bootCluster
	plan  outagePlan
	topic string
	// acked holds the value at each acknowledged offset, by partition.
	acked  [outagePartitions]map[int64]string
	rounds int
	// checkpoints holds the highest high watermark that any broker has saved, by partition.
	checkpoints [outagePartitions]int64
	// held has the offsets below its checkpoint that each machine's disk had after the damage.
	held map[int]keptOffsets
	// led is when each partition first had a running leader with the check. kept holds the readable offsets.
	led  [outagePartitions]time.Time
	kept keptOffsets
}

// keptOffsets holds the acknowledged offsets that a consumer can read, by partition.
type keptOffsets [outagePartitions]map[int64]bool

func (k keptOffsets) counts() (all []int, total int) {
	for _, offsets := range k {
		all = append(all, len(offsets))
		total += len(offsets)
	}
	return all, total
}

// compare returns the number of records that survive with and without the check.
func (o *plannedOutage) compare(t *testing.T) (checked, plain int) {
	t.Logf("%+v", o.plan)
	o.createTopic(t)
	o.stopAndDamage(t)
	o.held = o.readDisks(t)
	o.onAll(t, "rm -rf /root/disks; mkdir /root/disks; cd /var/lib/weir; cp -a "+serverDirs+" /root/disks")

	o.onAll(t, "sed -i '1i exit 0' "+checkScript)
	plainTime := o.boot(t)
	plainCounts, plain := o.read(t).counts()
	o.cutPower(t)
	o.onAll(t, "sed -i 1d "+checkScript+"; cd /var/lib/weir; rm -r "+serverDirs+"; cp -a /root/disks/* .")

	stopWatching := o.watchLeaders(t)
	checkedTime := o.boot(t)
	stopWatching()
	o.kept = o.read(t)
	counts, checked := o.kept.counts()
	elected := o.electedPartitions(t)
	t.Logf("plain Kafka kept %d records, and was in sync after %s: %v", plain, plainTime, plainCounts)
	t.Logf("the check kept %d records, and was in sync after %s: %v; elections: %v", checked, checkedTime, counts, elected)
	o.logChecks(t)
	for _, p := range elected {
		if counts[p] < plainCounts[p] {
			t.Errorf("partition %d: got %d records after the election, want at least %d", p, counts[p], plainCounts[p])
		}
	}
	o.wantExactReport(t, o.kept)
	return checked, plain
}

func (o *plannedOutage) onAll(t *testing.T, script string) {
	t.Helper()
	existingCluster{machines: o.machines}.each(func(_ int, m testenv.Machine) {
		if _, err := m.Exec(t.Context(), "sh", "-ec", script); err != nil {
			t.Errorf("%s: %v", m.Name, err)
		}
	})
}

// createTopic gives every round of writes its own segment, so that damage can remove whole segments.
func (o *plannedOutage) createTopic(t *testing.T) {
	admin, err := sarama.NewClusterAdmin(o.brokers, o.config)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	detail := &sarama.TopicDetail{
		NumPartitions: outagePartitions, ReplicationFactor: 3,
		ConfigEntries: map[string]*string{"segment.ms": new("1"), "segment.index.bytes": new("4096")},
	}
	if err := admin.CreateTopic(o.topic, detail, false); err != nil {
		t.Fatal(err)
	}
	for p := range o.acked {
		o.acked[p] = map[int64]string{}
	}
	o.awaitInSync(t)
}

// write adds records, and waits until the given brokers have saved their high watermarks.
func (o *plannedOutage) write(t *testing.T, running []int) {
	config := *o.config
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Metadata.Retry.Max = leaderRetries
	producer, err := sarama.NewSyncProducer(o.brokers, &config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for range 10 {
		o.rounds++
		var batch []*sarama.ProducerMessage
		for i := range 10 * outagePartitions {
			value := sarama.StringEncoder(fmt.Sprint(o.rounds, "-", i))
			batch = append(batch, &sarama.ProducerMessage{Topic: o.topic, Partition: int32(i / 10), Value: value})
		}
		if err := producer.SendMessages(batch); err != nil {
			t.Fatal(err)
		}
		for _, m := range batch {
			o.acked[m.Partition][m.Offset] = string(m.Value.(sarama.StringEncoder))
		}
	}
	for p, values := range o.acked {
		o.checkpoints[p] = slices.Max(slices.Collect(maps.Keys(values))) + 1
	}
	for _, machine := range running {
		eventually(t, "the checkpoint has every record", func() bool {
			pace(t.Context(), 500*time.Millisecond)
			return o.hasCheckpoints(t, machine)
		})
	}
}

func (o *plannedOutage) hasCheckpoints(t *testing.T, machine int) bool {
	saved := on(t, o.machine(machine), "cat "+brokerDir+"/replication-offset-checkpoint")
	for p, end := range o.checkpoints {
		if !strings.Contains(saved, fmt.Sprintf("\n%s %d %d\n", o.topic, p, end)) {
			return false
		}
	}
	return true
}

func (o *plannedOutage) stopAndDamage(t *testing.T) {
	o.write(t, o.plan.stops)
	for i, machine := range o.plan.stops[:o.plan.earlyStops] {
		stop := fmt.Sprintf(killUnits, kafkaUnit)
		if o.plan.clean {
			stop = "systemctl stop " + kafkaUnit
		}
		on(t, o.machine(machine), stop)
		if i == 0 {
			// A killed broker remains the leader until its session expires, which outlasts the producer's retries.
			eventuallyWithin(t, bootTimeout, "the other brokers lead", func() bool {
				pace(t.Context(), time.Second)
				return hasReplicasInSync(o.brokers, o.config, o.topic, 2)
			})
			o.write(t, o.plan.stops[1:])
		}
	}
	o.cutPower(t)
	for _, machine := range o.plan.stops {
		// The check compares the times of the checkpoints, so the edited one keeps its own.
		script := "cd " + brokerDir + "; touch -r recovery-point-offset-checkpoint /root/checkpoint-time"
		for _, d := range o.plan.damage {
			if d.machine == machine {
				script += "\n" + d.script(o.topic, o.plan.stopsCleanly(machine))
			}
		}
		on(t, o.machine(machine), script+"\ntouch -r /root/checkpoint-time recovery-point-offset-checkpoint")
	}
}

// cutPower freezes all servers first, so that none sees another one end.
func (o *plannedOutage) cutPower(t *testing.T) {
	o.onAll(t, "systemctl kill --signal=STOP "+allUnits+" || true")
	o.onAll(t, fmt.Sprintf(killUnits, allUnits)+"; systemctl reset-failed")
}

// boot starts the machines' servers, and returns the time until every partition is in sync.
func (o *plannedOutage) boot(t *testing.T) time.Duration {
	began := time.Now()
	for i, machine := range o.plan.starts {
		if i > 0 {
			pace(t.Context(), o.plan.gap)
		}
		if i == 2 && o.plan.lastIsLate {
			o.awaitEarlyBrokers(t)
		}
		on(t, o.machine(machine), "cd /etc/systemd/system/multi-user.target.wants; systemctl start weir-*.service")
	}
	o.awaitInSync(t)
	return time.Since(began).Round(time.Second)
}

// awaitEarlyBrokers returns once the first two brokers serve. One that has lost a replica may never do so.
func (o *plannedOutage) awaitEarlyBrokers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), lateBoot)
	defer cancel()
	for _, machine := range o.plan.starts[:2] {
		for pace(ctx, time.Second) {
			if _, err := o.machine(machine).Exec(ctx, "sh", "-c", brokerJournal+" | grep -qE '"+brokerStarted+"'"); err == nil {
				break
			}
		}
	}
}

func (o *plannedOutage) awaitInSync(t *testing.T) {
	t.Helper()
	eventuallyWithin(t, bootTimeout, "every partition of "+o.topic+" is in sync", func() bool {
		pace(t.Context(), time.Second)
		return o.allRun(t) && hasReplicasInSync(o.brokers, o.config, o.topic, 3)
	})
}

// allRun reports whether all brokers have started. Until then, the metadata can be from before the outage.
func (o *plannedOutage) allRun(t *testing.T) bool {
	return !slices.ContainsFunc(o.machines, func(m testenv.Machine) bool {
		_, err := m.Exec(t.Context(), "sh", "-c", brokerJournal+" | grep -qE '"+brokerStarted+"'")
		return err != nil
	})
}

// read fetches every partition from its leader. A consumer would hang at the end of a log that ends with a hole.
func (o *plannedOutage) read(t *testing.T) (kept keptOffsets) {
	eventually(t, "every partition can be read", func() bool {
		client, err := sarama.NewClient(o.brokers, o.config)
		if err != nil {
			return false
		}
		defer client.Close()
		for p := range kept {
			if kept[p], err = o.readPartition(client, int32(p)); err != nil {
				t.Logf("reading partition %d: %v", p, err)
				pace(t.Context(), time.Second)
				return false
			}
		}
		return true
	})
	return kept
}

func (o *plannedOutage) readPartition(client sarama.Client, partition int32) (map[int64]bool, error) {
	end, err := client.GetOffset(o.topic, partition, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	leader, err := client.Leader(o.topic, partition)
	if err != nil {
		return nil, err
	}
	kept := map[int64]bool{}
	for next := int64(0); next < end; {
		request := &sarama.FetchRequest{Version: 4, MaxBytes: 1 << 20}
		request.AddBlock(o.topic, partition, next, 1<<20, -1)
		response, err := leader.Fetch(request)
		if err != nil {
			return nil, err
		}
		block := response.GetBlock(o.topic, partition)
		if block.Err != sarama.ErrNoError {
			return nil, block.Err
		}
		next++ // an empty response skips one offset of a hole
		for _, set := range block.RecordsSet {
			for _, record := range set.RecordBatch.Records {
				offset := set.RecordBatch.FirstOffset + record.OffsetDelta
				next = max(next, offset+1)
				if o.acked[partition][offset] == string(record.Value) {
					kept[offset] = true
				}
			}
		}
	}
	return kept, nil
}

func (o *plannedOutage) electedPartitions(t *testing.T) (all []int) {
	election := regexp.MustCompile(`elected the best other replica of ` + o.topic + `-(\d+)`)
	for _, m := range o.machines {
		journal := on(t, m, "journalctl --output=cat --unit "+kafkaUnit+" | grep '^elected' || true")
		for _, match := range election.FindAllStringSubmatch(journal, -1) {
			partition, _ := strconv.Atoi(match[1])
			all = append(all, partition)
		}
	}
	return all
}

// wantExactReport compares the offsets that ops verify reports as lost with the offsets that a consumer misses.
func (o *plannedOutage) wantExactReport(t *testing.T, kept keptOffsets) {
	out, err := o.ops(t.Context(), "verify", "--only", "partitions", "-o", "json")
	if err != nil {
		t.Fatal(err)
	}
	reported := map[string]bool{}
	lostRange := regexp.MustCompile(o.topic + `-(\d+) \((?:offsets (\d+) to (\d+)|all earlier offsets)\)`)
	for _, match := range lostRange.FindAllStringSubmatch(out.stdout, -1) {
		first, _ := strconv.Atoi(match[2])
		last, _ := strconv.Atoi(match[3])
		for offset := first; offset <= last; offset++ {
			reported[fmt.Sprint(match[1], "@", offset)] = true
		}
	}
	for _, m := range o.machines {
		wantAll(t, out.stdout, strings.Fields(on(t, m, listSavedRecords))...)
	}
	for p, end := range o.checkpoints {
		var silent, invented []int64
		for offset := range end {
			isReported := reported[fmt.Sprint(p, "@", offset)]
			if !kept[p][offset] && !isReported {
				silent = append(silent, offset)
			} else if kept[p][offset] && isReported {
				invented = append(invented, offset)
			}
		}
		if len(silent) > 0 {
			t.Errorf("partition %d: got no report of the lost offsets %v", p, silent)
		}
		if len(invented) > 0 && !o.keepsHole(t, p) {
			t.Errorf("partition %d: got a report of the offsets %v, which are not lost", p, invented)
		}
	}
}

// keepsHole reports whether a replica still has an empty segment before its last one. It loses those records whenever
// it leads.
func (o *plannedOutage) keepsHole(t *testing.T, partition int) bool {
	script := fmt.Sprintf("stat -c %%s %s/%s-%d/*.log | sed '$d' | grep -x 0 || true", brokerDir, o.topic, partition)
	return slices.ContainsFunc(o.machines, func(m testenv.Machine) bool { return on(t, m, script) != "" })
}
