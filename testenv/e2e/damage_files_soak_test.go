//go:build soak

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
)

const (
	segmentedTopic = "{name: ledger, partitions: 3, config: {segment.bytes: 1048576}}"
	// calculatorNode is the machine of the default stack's calculator.
	calculatorNode = 2
	// savedFiles is an archive of a node's installed files.
	savedFiles = "/root/installed.tar"
	kafkaData  = "/var/lib/weir/kafka"
)

// filesCluster is a secured cluster of three combined nodes, or the default stack if article is true. Each replica of its topic ledger has several segments.
type filesCluster struct {
	procedureCluster
	article bool
	seed    uint64
	// acked is the number of acknowledged records.
	acked int
	// verdict is the output of the last ops verify that passed.
	verdict string
}

// TestDamage_Files_Soak damages one kind of a running node's files at a time. Either ops verify fails and the printed advice restores
// the cluster's health, or it passes and a rolling restart succeeds. Every replica must then have every acknowledged record.
//
// WEIR_SOAK_ROUNDS limits the number of cases, and -run selects them. With WEIR_SOAK_BATCH=1, the cases for Kafka that ops verify accepts are
// repeated together at the end, with one rolling restart for each action. WEIR_SOAK_COMMIT tests the programs of another commit.
func TestDamage_Files_Soak(t *testing.T) {
	c := newFilesCluster(t)
	c.create(t)
	c.runCases(t)
	c.run(t, "repair", "--yes")
}

func newFilesCluster(t *testing.T) *filesCluster {
	c := &filesCluster{procedureCluster: newProcedureCluster(t), seed: uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))}
	t.Logf("WEIR_SOAK_SEED=%d", c.seed)
	if commit := os.Getenv("WEIR_SOAK_COMMIT"); commit != "" {
		c.usePrograms(t, programsAt(t, commit))
	}
	return c
}

// components returns the components whose files are damaged on a node.
func (c *filesCluster) components(node int) []string {
	if !c.article {
		return []string{"kafka"}
	} else if node != calculatorNode {
		return []string{"kafka", "zookeeper"}
	}
	return []string{"kafka", "zookeeper", "job-popularity"}
}

func (c *filesCluster) runCases(t *testing.T) {
	rounds, ran, reported, batches := envInt(t, "WEIR_SOAK_ROUNDS", 20), 0, 0, map[string][]damageCase{}
	for _, d := range damageCases(t, c.machine(calculatorNode), c.components(calculatorNode), c.seed) {
		if ran == rounds {
			break
		}
		c.try(t, d.String(), d, func(t *testing.T, node int) {
			ran++
			if c.damage(t, node, d); c.followAdvice(t) {
				reported++
			} else if c.wantAllRecords(t); d.unit() != "weir-kafka" { // a restart can hide the loss by copying the replica again
				c.restart(t, node, d.unit())
			} else if os.Getenv("WEIR_SOAK_BATCH") != "" {
				batches[d.action] = append(batches[d.action], d)
			} else {
				c.roll(t, node)
			}
		})
	}
	for _, action := range slices.Sorted(maps.Keys(batches)) {
		c.try(t, "batch-"+action, damageCase{action: action}, func(t *testing.T, node int) {
			c.damage(t, node, batches[action]...)
			if c.followAdvice(t) { // the broker may have rewritten a file before the first check
				t.Log("ops verify reported a file of the batch")
			}
			c.roll(t, node)
		})
	}
	t.Logf("%d cases ran, and ops verify reported %d", ran, reported)
}

func (c *filesCluster) create(t *testing.T) {
	file := procedureStackFile(3, securedLayout.keys, securedLayout.users, "topics: ["+segmentedTopic+"]")
	if c.seed%2 == 1 { // frequent snapshots add kinds of files, but can hide the deletion of the metadata log
		file = strings.Replace(file, "config: {", "config: {metadata.log.max.record.bytes.between.snapshots: 4096, ", 1)
	}
	c.install(t, file)
}

func (c *filesCluster) install(t *testing.T, file string) {
	if err := c.write(procedureStack, file); err != nil {
		t.Fatal(err)
	}
	c.must(t, 0, "up --yes --no-verify")
	c.produce(t, 1000)
	c.followAdvice(t)
}

// try runs a case on the node that the seed chooses. It then restores the installed files, and after a failure rebuilds the node.
func (c *filesCluster) try(t *testing.T, name string, d damageCase, run func(t *testing.T, node int)) {
	node := 0
	passed := t.Run(name, func(t *testing.T) {
		distance := d.random(c.seed + 1).IntN(3)
		node = (c.activeController(t)-1+distance)%3 + 1
		if d.unit() == "weir-job-popularity" {
			if node = calculatorNode; !strings.Contains(on(t, c.machine(node), "ls /var/lib/weir/jobs/popularity/state/db"), ".sst") && regexp.MustCompile(`OLDER|sst$`).MatchString(d.kind) {
				c.must(t, 0, "verify --only jobs --exit-when-healthy")
				c.restart(t, node, d.unit())
			}
		} else if strings.HasPrefix(d.kind, memberData) && strings.Contains(d.kind, "OLDER") {
			c.addMemberFiles(t, node)
		}
		t.Logf("node-%d, active controller: node-%d", node, c.activeController(t))
		on(t, c.machine(node), "tar -cPf "+savedFiles+" --format=posix /etc/weir /var/lib/weir/manifest --exclude=/opt/weir/releases /opt/weir /etc/systemd/system/weir-* /etc/systemd/system/*.wants/weir-*")
		run(t, node)
		c.wantAllRecords(t)
	})
	if node == 0 {
		return
	}
	on(t, c.machine(node), "tar -dPf "+savedFiles+" || { tar -xPf "+savedFiles+" && systemctl daemon-reload; }")
	if !passed {
		t.Log(on(t, c.machine(node), "journalctl -u "+d.unit()+" -o cat --since=-3min | grep -E 'ERROR|Exception' | tail -n 15 | cut -c 1-300"))
		if data := map[string]string{"weir-kafka": kafkaData, "weir-zookeeper": memberData}[d.unit()]; data != "" {
			on(t, c.machine(node), "systemctl stop "+d.unit()+"; rm -rf "+data)
		} else {
			c.attempt(t, "job", "rebuild", "popularity", "--yes")
		}
		c.run(t, "repair", "--yes", "--no-verify")
		c.followAdvice(t)
	}
}

// activeController returns the number of its machine.
func (c *filesCluster) activeController(t *testing.T) int {
	leader := regexp.MustCompile(`controller (\d),`).FindStringSubmatch(c.verdict)
	if leader == nil {
		t.Fatal("no active controller is reported")
	}
	id, _ := strconv.Atoi(leader[1])
	return id + 1
}

// damage applies each case to one file of its kind.
func (c *filesCluster) damage(t *testing.T, node int, cases ...damageCase) {
	kinds, _ := nodeFiles(t, c.machine(node), c.components(node))
	for _, d := range cases {
		files := kinds[d.kind]
		if len(files) == 0 {
			t.Logf("not applicable: the service has not written %s again since an earlier case", d.kind)
			continue
		}
		command := damageCommands[d.action] + " " + files[d.random(c.seed+2).IntN(len(files))]
		t.Log(command)
		on(t, c.machine(node), command)
	}
}

// attempt runs an ops command that may fail.
func (c *filesCluster) attempt(t *testing.T, args ...string) result {
	ctx, cancel := context.WithTimeout(t.Context(), adviceTimeout)
	defer cancel()
	began := time.Now()
	r, err := c.ops(ctx, append([]string{"--stack", procedureStack, "--slow", busyHost}, args...)...)
	t.Logf("ops %s: exit code %d after %s\n%s", strings.Join(args, " "), r.code, time.Since(began).Round(time.Second), regexp.MustCompile(`(?m)^(ok|skipped) .*\n`).ReplaceAllString(r.all(), ""))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// roll restarts the active controller, because the damaged node must survive an election, and then that node. If they are
// the same, another node goes first, so that the damaged one has to handle a change of leaders.
func (c *filesCluster) roll(t *testing.T, node int) {
	const show = "systemctl show --property=MainPID weir-kafka"
	process := on(t, c.machine(node), show)
	first := c.activeController(t)
	if first == node {
		first = node%3 + 1
	}
	for _, n := range []int{first, node} {
		if on(t, c.machine(node), show) != process {
			t.Fatal("ops verify passed, but the node crashed while another one restarted")
		}
		if c.attempt(t, "roll", "--yes", "--only", c.machine(n).Name).code != 0 {
			t.Fatal("ops verify passed, but the rolling restart failed")
		}
	}
	c.followAdvice(t)
}

func (c *filesCluster) produce(t *testing.T, records int) {
	config, port := loadConfig(), 9092
	if !c.article {
		config, port = c.clientConfig(t, procedureUser), kafka.DefaultTLSPort
	}
	if err := c.send(config, port, records); err != nil {
		t.Fatal(err)
	}
}

func (c *filesCluster) send(config *sarama.Config, port, records int) error {
	config.Producer.Idempotent, config.Producer.Flush.MaxMessages = false, 30
	producer, err := sarama.NewSyncProducer(c.addresses(3, port), config)
	if err != nil {
		return err
	}
	defer producer.Close()
	var batch []*sarama.ProducerMessage
	for i := range records {
		batch = append(batch, &sarama.ProducerMessage{Topic: "ledger", Value: sarama.StringEncoder(fmt.Sprintf("record-%-10000d", c.acked+i))})
	}
	if err := producer.SendMessages(batch); err != nil {
		return err
	}
	c.acked += records
	return nil
}

// wantAllRecords reads the segments on the disks, because a broker also serves files that have been deleted.
func (c *filesCluster) wantAllRecords(t *testing.T) {
	c.produce(t, 3)
	for n := 1; n <= 3; n++ {
		got := strings.TrimSpace(on(t, c.machine(n), "LC_ALL=C grep -ahso 'record-[0-9]*' "+kafkaData+"/ledger-?/*.log | sort -u | wc -l"))
		if got != strconv.Itoa(c.acked) {
			t.Errorf("got %s records on node-%d, want %d", got, n, c.acked)
		}
	}
}
