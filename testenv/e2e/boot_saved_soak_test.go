//go:build soak

package e2e

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka/startcheck"
)

const (
	savedRecordFiles = brokerDir + "/weir-saved.*"
	listSavedRecords = "find " + brokerDir + " -maxdepth 1 -name 'weir-saved.*' | sort -V"
	// fillLogDir moves the log directory to a small file system, and leaves no room on it.
	fillLogDir = `cp -a ` + brokerDir + ` /root/logs; mount -t tmpfs -o size=128m,mode=750 none ` + brokerDir + `
cp -a /root/logs/. ` + brokerDir + `; ! cat /dev/zero >` + brokerDir + `/ballast`
	// skipWait follows a damage, and hides it from the start check, as if its wait had timed out.
	skipWait = `; sed -i -E "s/^($topic [0-9]+) [0-9]+$/\1 0/" replication-offset-checkpoint`
)

func TestBoot_SavesRecords_ZooKeeper_Soak(t *testing.T) {
	newBootClusterFrom(t, layout{keys: quickKafka3}, "").savesRecords(t)
}

func TestBoot_SavesRecords_Secured_Soak(t *testing.T) {
	l := securedLayout
	l.users = strings.Replace(l.users, "acls: [", `acls: [{allow: [All], transactionalIds: [aborts]}, `, 1)
	newBootClusterFrom(t, l, "").savesRecords(t)
}

// The partitions wait for the last broker, which is their only eligible replica. Unless it has stopped cleanly, Kafka
// then elects the last known leader, whose log is short.
func TestBoot_SavesRecords_OfflinePartition_Soak(t *testing.T) {
	const stop, unclean = "systemctl stop " + kafkaUnit, "; rm .kafka_cleanshutdown"
	c := newBootClusterFrom(t, layout{keys: newestKafka}.with(dedicatedControllers), "")
	for _, shutdown := range []struct {
		name, script string
		files        int
	}{{"clean", stop, 0}, {"unclean", stop + unclean, 3}} {
		step(t, shutdown.name, func(t *testing.T) {
			o, late := c.newOutage(t, 3), c.machine(3)
			o.in(t, c.machine(1), stop+unclean+"; "+shortSegments+skipWait)
			o.in(t, late, shutdown.script)
			o.in(t, c.machine(2), stop+unclean+"; "+shortSegments+skipWait)
			for _, m := range c.machines[:2] {
				on(t, m, "systemctl start "+kafkaUnit)
				awaitJournal(t, m, brokerStarted)
			}
			if hasReplicasInSync(c.brokers, c.config, o.topic, 1) {
				t.Fatal("got leaders without the last broker, want offline partitions")
			}
			on(t, late, "systemctl start "+kafkaUnit)
			o.awaitISR(t, 3)
			files := strings.Fields(on(t, late, listSavedRecords))
			if len(files) != shutdown.files {
				t.Fatalf("got the saved files %q, want %d", files, shutdown.files)
			}
			if len(files) > 0 {
				c.produceSaved(t, o.topic, "node-3", files)
			}
			o.check(t)
		})
	}
}

// The last broker has every record, and returns with a full disk after the others have lost some and reused their
// offsets.
func (c bootCluster) savesRecords(t *testing.T) {
	c.config.Producer.Compression = sarama.CompressionZSTD // its library is unpacked inside the unit's sandbox
	o, late := c.newOutage(t, 3), c.machine(3)
	o.abortTransaction(t)
	o.mustWrite(t)
	o.awaitCheckpoints(t, 3, c.machines...)
	on(t, late, "systemctl stop "+kafkaUnit)
	early := outage{o.ledger, c.machines[:2]}
	early.cut(t, map[int]string{0: shortSegments + skipWait, 1: shortSegments + skipWait})
	o.awaitISR(t, 2)
	for range 3 {
		o.mustWrite(t)
	}

	on(t, late, fillLogDir+"; systemctl start "+kafkaUnit)
	reason := "waiting: cannot save the committed records of " + o.topic + "-0"
	awaitJournal(t, late, reason+".*No space left on device")
	wantAll(t, c.mustOps(t, 10, "status").all(), reason)
	on(t, late, `kill -KILL "$(`+brokerJournal+` --output-fields=_PID --grep '^saving the committed')"`)
	awaitJournal(t, late, "waiting: cannot save .* exit code 137")
	on(t, late, "rm "+brokerDir+"/ballast")
	o.awaitISR(t, 3)

	files := strings.Fields(on(t, late, listSavedRecords))
	report := c.awaitOps(t, 10, "committed records were lost", "verify", "--only", "partitions").all()
	wantAll(t, report, append(files, "node-3 has saved 600 records that the leader had lost")...)
	if got := on(t, late, "stat -c %a "+savedRecordFiles+" | sort -u"); strings.TrimSpace(got) != "600" {
		t.Errorf("got the modes %q, want 600", got)
	}
	c.produceSaved(t, o.topic, "node-3", files)
	o.check(t)
	wantNone(t, on(t, late, "gzip -dc "+savedRecordFiles), "aborted")
	c.mustOps(t, 0, "exec", "--root", "--", "rm -f "+startcheck.CommittedFile()+" "+savedRecordFiles)
	wantNone(t, c.awaitOps(t, 0, "ok", "verify", "--only", "partitions").all(), "has saved")
}

func (o outage) abortTransaction(t *testing.T) {
	config := *o.config
	config.Producer.Idempotent, config.Producer.Transaction.ID, config.Net.MaxOpenRequests = true, "aborts", 1
	producer, err := sarama.NewSyncProducer(o.brokers, &config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.BeginTxn(); err != nil {
		t.Fatal(err)
	}
	record := &sarama.ProducerMessage{Topic: o.topic, Value: sarama.StringEncoder("aborted")}
	if _, _, err := producer.SendMessage(record); err != nil {
		t.Fatal(err)
	}
	if err := producer.AbortTxn(); err != nil {
		t.Fatal(err)
	}
}

// produceSaved runs the manual's command.
func (c bootCluster) produceSaved(t *testing.T, topic, machine string, files []string) {
	manual, err := os.ReadFile(repositoryOf(t) + "/" + startcheck.Manual)
	command := regexp.MustCompile(`(?m)^ops ssh db-2 -- sudo gzip -dc (\S+) .*`).FindStringSubmatch(string(manual))
	if err != nil || command == nil {
		t.Fatalf("got no command that produces saved records in the manual: %v", err)
	}
	names := strings.NewReplacer(command[1], strings.Join(files, " "), "ops ", "bin/ops ", "db-2", machine,
		"orders", topic)
	c.shell(t, 0, names.Replace(command[0]))
}
