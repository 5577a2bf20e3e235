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
	// adviceTimeout bounds following the advice. It allows for the time in which a crashed service has to stay up.
	adviceTimeout = 4 * time.Minute
	// maxAdvice is the number of commands that may be needed for one case.
	maxAdvice = 4
	// savedFiles is an archive of a node's installed files.
	savedFiles = "/root/installed.tar"
	kafkaData  = "/var/lib/weir/kafka"
)

// filesCluster is a secured cluster of three combined nodes. Each replica of its topic ledger has several segments.
type filesCluster struct {
	procedureCluster
	seed uint64
	// acked is the number of acknowledged records.
	acked int
	// verdict is the output of the last ops verify that passed.
	verdict string
}

// TestDamage_Files_Soak damages one kind of a running node's files at a time. Either ops verify fails and the printed advice restores
// the cluster's health, or it passes and a rolling restart succeeds. Every replica must then have every acknowledged record.
//
// WEIR_SOAK_ROUNDS limits the number of cases, and -run selects them. With WEIR_SOAK_BATCH=1, the cases that ops verify accepts are
// repeated together at the end, with one rolling restart for each action.
func TestDamage_Files_Soak(t *testing.T) {
	c := &filesCluster{procedureCluster: newProcedureCluster(t), seed: uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))}
	t.Logf("WEIR_SOAK_SEED=%d", c.seed)
	c.create(t)
	c.runCases(t)
	c.run(t, "repair", "--yes")
}

func (c *filesCluster) runCases(t *testing.T) {
	rounds, ran, reported, batches := envInt(t, "WEIR_SOAK_ROUNDS", 20), 0, 0, map[string][]damageCase{}
	for _, d := range damageCases(t, c.machine(1), c.seed) {
		if ran == rounds {
			break
		}
		c.try(t, d.String(), d, func(t *testing.T, node int) {
			ran++
			if c.damage(t, node, d); c.followAdvice(t) {
				reported++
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
			c.roll(t, node)
		})
	}
	t.Logf("%d cases ran, and ops verify reported %d", ran, reported)
}

func (c *filesCluster) create(t *testing.T) {
	file := procedureStackFile(3, securedLayout.keys, securedLayout.users, "topics: [{name: ledger, partitions: 3, config: {segment.bytes: 1048576}}]")
	if c.seed%2 == 1 { // frequent snapshots add kinds of files, but can hide the deletion of the metadata log
		file = strings.Replace(file, "config: {", "config: {metadata.log.max.record.bytes.between.snapshots: 4096, ", 1)
	}
	if err := c.write(procedureStack, file); err != nil {
		t.Fatal(err)
	}
	c.run(t, "up", "--yes", "--no-verify")
	c.produce(t, 1000)
	c.followAdvice(t)
}

// try runs a case on the node that the seed chooses. It then restores the installed files, and after a failure rebuilds the node.
func (c *filesCluster) try(t *testing.T, name string, d damageCase, run func(t *testing.T, node int)) {
	node := 0
	passed := t.Run(name, func(t *testing.T) {
		distance := d.random(c.seed + 1).IntN(3)
		node = (c.activeController(t)-1+distance)%3 + 1
		t.Logf("node-%d, active controller: %t", node, distance == 0)
		on(t, c.machine(node), "tar -cPf "+savedFiles+" --format=posix /etc/weir /var/lib/weir/manifest /opt/weir/kafka /etc/systemd/system/weir-* /etc/systemd/system/*.wants/weir-*")
		run(t, node)
		c.wantAllRecords(t)
	})
	if node == 0 {
		return
	}
	on(t, c.machine(node), "tar -dPf "+savedFiles+" || { tar -xPf "+savedFiles+" && systemctl daemon-reload; }")
	if !passed {
		t.Log(on(t, c.machine(node), "journalctl -u weir-kafka -o cat --since=-3min | grep -E 'ERROR|Exception' | tail -n 15 | cut -c 1-300"))
		on(t, c.machine(node), "systemctl stop weir-kafka; rm -rf "+kafkaData)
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
	kinds, _ := nodeFiles(t, c.machine(node))
	for _, d := range cases {
		files := kinds[d.kind]
		if len(files) == 0 {
			t.Logf("not applicable: Kafka has not written %s again since an earlier case", d.kind)
			continue
		}
		command := damageCommands[d.action] + " " + files[d.random(c.seed+2).IntN(len(files))]
		t.Log(command)
		on(t, c.machine(node), command)
	}
}

// printedFix matches a printed command that changes something.
var printedFix = regexp.MustCompile("ops (repair|topic elect[^`;,\n]*|exec [^`\n]*?--root[^`\n]*? -- (?:'([^'\n]*)'|([^`\n]*)))")

// followAdvice runs the first fix that ops verify prints, or otherwise ops doctor, until the cluster is healthy. It reports whether
// ops verify failed. It omits most of the slow checks, which can only make it miss more damage.
func (c *filesCluster) followAdvice(t *testing.T) (failed bool) {
	checks := "machines,brokers,partitions,disk"
	if strings.HasSuffix(t.Name(), ".pem") {
		checks += ",keystores"
	}
	for commands, deadline := 0, time.Now().Add(adviceTimeout); ; {
		verdict := c.attempt(t, "verify", "--only="+checks)
		if verdict.code == 0 {
			c.verdict = verdict.all()
			return failed
		} else if commands >= maxAdvice || time.Now().After(deadline) {
			t.Fatalf("the cluster is not healthy after %d suggested commands", commands)
		}
		failed = failed || verdict.code == 10
		fix := firstFix(verdict.all())
		if fix == nil {
			fix = firstFix(c.attempt(t, "doctor").all())
		}
		for _, args := range fix {
			if r := c.attempt(t, args...); !strings.Contains(r.all(), "no changes, checked in") {
				commands++
			}
		}
	}
}

// firstFix returns the arguments of the commands in the first line that has a fix.
func firstFix(output string) (commands [][]string) {
	for line := range strings.Lines(output) {
		for _, m := range printedFix.FindAllStringSubmatch(line, -1) {
			words, _, isExec := strings.Cut(m[1], " -- ")
			switch script := m[2] + m[3]; {
			case words == "repair":
				commands = append(commands, []string{"repair", "--yes", "--no-verify"})
			case !isExec:
				commands = append(commands, append(strings.Fields(words), "--yes"))
			case !regexp.MustCompile(`^(journalctl|df|ls) |--describe`).MatchString(script):
				commands = append(commands, append(strings.Fields(words), "--", script))
			}
		}
		if commands != nil {
			break
		}
	}
	return commands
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

// roll restarts the active controller, because the damaged node must survive an election, and then that node.
func (c *filesCluster) roll(t *testing.T, node int) {
	const show = "systemctl show --property=MainPID weir-kafka"
	process := on(t, c.machine(node), show)
	for _, n := range slices.Compact([]int{c.activeController(t), node}) {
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
	config := c.clientConfig(t, procedureUser)
	config.Producer.Idempotent, config.Producer.Flush.MaxMessages = false, 30
	producer, err := sarama.NewSyncProducer(c.addresses(3, kafka.DefaultTLSPort), config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var batch []*sarama.ProducerMessage
	for i := range records {
		batch = append(batch, &sarama.ProducerMessage{Topic: "ledger", Value: sarama.StringEncoder(fmt.Sprintf("record-%-10000d", c.acked+i))})
	}
	if err := producer.SendMessages(batch); err != nil {
		t.Fatal(err)
	}
	c.acked += records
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
