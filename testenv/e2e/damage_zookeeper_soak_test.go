//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
)

const memberData = "/var/lib/weir/zookeeper/version-2"

// startDefaultStack installs the stack that ops init writes, with the topic ledger, after replacing pairs of strings in its file.
func startDefaultStack(t *testing.T, edits ...string) *filesCluster {
	c := newFilesCluster(t)
	c.article = true
	c.mustOps(t, 0, "init", procedureStack, "--containers", "3")
	text, err := os.ReadFile(filepath.Join(c.dir, "Pulumi."+procedureStack+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	file := regexp.MustCompile(`weir-(\d)`).ReplaceAllString(string(text), "node-$1")
	file = regexp.MustCompile(`172\.\d+\.\d+\.`).ReplaceAllString(file, procedureSubnet)
	file = regexp.MustCompile(`(?m)^    containers:.*\n`).ReplaceAllString(file, "")
	edits = append(edits, "    topics:\n", "    containers: {subnet: "+procedureSubnet+"0/24}\n    topics:\n      - "+segmentedTopic+"\n")
	c.install(t, strings.NewReplacer(edits...).Replace(file))
	return c
}

// TestDamage_DefaultStackFiles_Soak is TestDamage_Files_Soak for the broker, the ZooKeeper member and the calculator of the default stack.
func TestDamage_DefaultStackFiles_Soak(t *testing.T) {
	c := startDefaultStack(t)
	c.addMemberFiles(t, calculatorNode)
	c.restart(t, calculatorNode, "weir-job-popularity") // writes a table file
	c.runCases(t)
	c.rollAll(t)
}

// addMemberFiles gives a member older snapshots and logs, if it has none.
func (c *filesCluster) addMemberFiles(t *testing.T, node int) {
	has := func(prefix string) bool {
		return strings.Count(on(t, c.machine(node), "ls "+memberData), prefix) > 1
	}
	if !has("snapshot.") {
		on(t, c.machine(node), "systemctl stop weir-zookeeper; rm -r "+memberData)
		c.restart(t, node, "weir-zookeeper")
	}
	if !has("log.") {
		c.restart(t, node, "weir-zookeeper")
	}
}

// restart restarts a service without any gate, and waits until the cluster is healthy without any advice.
func (c *filesCluster) restart(t *testing.T, node int, unit string) {
	on(t, c.machine(node), "systemctl daemon-reload; systemctl restart "+unit)
	checks := map[string]string{"weir-zookeeper": "zookeeper", "weir-job-popularity": "jobs"}[unit]
	c.must(t, 0, "verify --exit-when-healthy --interval 1s --timeout 90s --only machines,"+checks)
}

// must runs an ops command that has to exit with code.
func (c *filesCluster) must(t *testing.T, code int, line string) string {
	t.Helper()
	r := c.attempt(t, strings.Fields(line)...)
	if r.code != code {
		t.Fatalf("ops %s: got exit code %d, want %d", line, r.code, code)
	}
	return r.all()
}

func (c *filesCluster) rollAll(t *testing.T) {
	c.must(t, 0, "roll --yes --zookeeper")
	c.must(t, 0, "verify --exit-when-healthy --interval 1s --timeout 90s")
	c.wantAllRecords(t)
}

func (c *filesCluster) zooKeeperShell(t *testing.T, command string) {
	on(t, c.machine(1), "/opt/weir/kafka/current/bin/zookeeper-shell.sh "+c.address(1, 2181)+" "+command)
}

func (c *filesCluster) follower(t *testing.T) int {
	leader, _ := strconv.Atoi(regexp.MustCompile(`leader node-(\d)`).FindStringSubmatch(c.must(t, 0, "verify --only zookeeper"))[1])
	return leader%3 + 1
}

// wantRefused checks that ops verify and ops doctor report a fault, and that a rolling restart does not begin.
func (c *filesCluster) wantRefused(t *testing.T, roll, fault string) (refusal string) {
	wantAll(t, c.must(t, 10, "verify --only zookeeper,brokers,topics"), fault)
	wantAll(t, c.must(t, 10, "doctor"), fault)
	refusal = c.must(t, 1, roll+" --yes")
	wantAll(t, refusal, "nothing was restarted", fault)
	return refusal
}

// followHint runs the commands in the line of output that has the marker.
func (c *filesCluster) followHint(t *testing.T, output, marker string) {
	_, fix, found := strings.Cut(output, marker)
	if !found {
		t.Fatalf("got no hint with %q, want one", marker)
	}
	for _, args := range firstFix(t, fix) {
		if code := c.attempt(t, args...).code; code != 0 {
			t.Fatalf("ops %s: got exit code %d, want 0", args[0], code)
		}
	}
}

func TestDamage_DuringUpdate_Soak(t *testing.T) {
	c := startDefaultStack(t)
	c.editCluster(t, func(_, kafka section) {
		kafka["heap"], kafka["afterRestart"] = "321m", "touch paused; until [ -e resume ]; do sleep 1; done"
	})
	done := make(chan result, 1)
	go func() {
		r, _ := c.ops(t.Context(), "up", "--yes", "--no-verify") // an error leaves no refusal in the output
		done <- r
	}()
	eventuallyWithin(t, 5*time.Minute, "the first broker has restarted", func() bool {
		_, err := os.Stat(filepath.Join(c.dir, "paused"))
		return err == nil
	})
	on(t, c.machine(1), "cd "+kafkaData+"/ledger-0 && rm $(ls *.log | sed -n 2p)")
	want := c.mainPIDs(t, "weir-kafka")
	c.save(t, "resume", "")
	wantAll(t, (<-done).all(), "machine node-1: "+kafkaData+"/ledger-0/", "ops repair")
	if got := c.mainPIDs(t, "weir-kafka"); !slices.Equal(got, want) {
		t.Fatalf("got the broker PIDs %v, want %v", got, want)
	}
	wantAll(t, c.must(t, 1, "repair --yes --no-verify"), "only the damaged data was repaired", "ops up")
	c.must(t, 0, "verify --exit-when-healthy --interval 1s --timeout 90s --only partitions")
	c.mustOps(t, 0, "up", "--yes", "--no-verify")
	c.rollAll(t)
}

func TestDamage_Ensemble_Soak(t *testing.T) {
	c := startDefaultStack(t)
	step(t, "deleted replica", func(t *testing.T) {
		on(t, c.machine(1), "rm -r "+kafkaData+"/ledger-0")
		c.wantRefused(t, "roll --only node-2", kafkaData+"/ledger-0/")
		c.followAdvice(t)
	})
	step(t, "all members are damaged", func(t *testing.T) {
		for i, damage := range []string{"rm snapshot.*", ": >currentEpoch", "rm log.*"} {
			on(t, c.machine(i+1), "cd "+memberData+"; "+damage)
		}
		c.wantRefused(t, "roll --zookeeper", memberData+"/snapshot.* is missing")
		c.must(t, 0, "repair --yes --no-verify")
		c.must(t, 0, "verify --only zookeeper")
		on(t, c.machine(1), "ls "+memberData+".aside-*/log.*")
	})
	step(t, "crash loop", func(t *testing.T) {
		on(t, c.machine(c.follower(t)), "rm "+memberData+"/snapshot.*; systemctl restart weir-zookeeper")
		c.followHint(t, c.must(t, 10, "doctor"), "snapshot.* is missing")
		c.must(t, 0, "verify --only zookeeper")
	})
	step(t, "diverged member", func(t *testing.T) {
		node := c.follower(t)
		c.must(t, 0, "topic create late --yes")
		logs := strings.Fields(on(t, c.machine(node), "ls "+memberData+"/log.*"))
		c.restart(t, node, "weir-zookeeper")
		on(t, c.machine(node), "rm "+strings.Join(logs, " ")+"; systemctl restart weir-zookeeper")
		eventually(t, "the member serves", func() bool { return strings.Contains(c.attempt(t, "verify", "--only=zookeeper").all(), "differs") })
		c.wantRefused(t, "roll", "znodes instead of")
		c.followAdvice(t)
	})
	step(t, "lost quorum", func(t *testing.T) {
		for _, node := range []int{2, 3} {
			on(t, c.machine(node), ": >"+memberData+"/currentEpoch; systemctl stop weir-zookeeper")
		}
		wantAll(t, c.must(t, 10, "verify --only zookeeper"), "#restore-a-zookeeper-ensemble")
		save, restore, _ := strings.Cut(fromManual(t, "### Restore a ZooKeeper ensemble")[0], "\n\n")
		archive := on(t, c.machine(1), save+"\nbase64 -w 0 /root/ensemble.tgz")
		for _, node := range []int{2, 3} {
			on(t, c.machine(node), "echo "+archive+" | base64 -d >/root/ensemble.tgz\n"+restore)
		}
		c.must(t, 0, "repair --yes --no-verify")
		c.followAdvice(t)
	})
	step(t, "unregistered broker", func(t *testing.T) {
		c.zooKeeperShell(t, fmt.Sprint("delete /brokers/ids/", c.activeController(t)%3))
		c.followHint(t, c.must(t, 10, "doctor"), "is not registered")
	})
	step(t, "restart", c.rollAll)
}

func TestDamage_TopicZnode_Soak(t *testing.T) {
	const missing = "topic ledger is missing from ZooKeeper"
	c := startDefaultStack(t)
	forget := func(t *testing.T) (refusal string) {
		c.zooKeeperShell(t, "deleteall /brokers/topics/ledger")
		c.must(t, 0, "exec --root --timeout 3m -- systemctl restart weir-kafka")
		c.must(t, 0, "verify --only brokers,partitions --exit-when-healthy --interval 1s")
		wantAll(t, c.must(t, 10, "verify --only topics"), missing)
		wantAll(t, c.must(t, 1, "up --yes"), missing)
		return c.must(t, 1, "repair --yes")
	}
	step(t, "restored before a restart", func(t *testing.T) {
		c.zooKeeperShell(t, "deleteall /brokers/topics/ledger")
		c.followHint(t, c.wantRefused(t, "roll --zookeeper", missing), "to keep the records")
		c.wantAllRecords(t)
	})
	step(t, "restored after a restart", func(t *testing.T) {
		c.followHint(t, forget(t), "to keep the records")
		c.wantAllRecords(t)
	})
	step(t, "restored after a recreation", func(t *testing.T) {
		forget(t)
		c.zooKeeperShell(t, `create /brokers/topics/ledger '{"version":3,"partitions":{"0":[0,1,2],"1":[1,2,0],"2":[2,0,1]}}'`)
		c.followHint(t, c.wantRefused(t, "roll", "topic ledger has the id"), "to keep the records")
		c.rollAll(t)
		on(t, c.machine(1), fmt.Sprintf("test $(/opt/weir/kafka/current/bin/kafka-console-consumer.sh --bootstrap-server %s --topic ledger --from-beginning --timeout-ms 30000 --max-messages %d | sort -u | wc -l) = %[2]d", c.address(1, 9092), c.acked))
	})
	step(t, "set aside", func(t *testing.T) {
		c.followHint(t, forget(t), "to continue without the records")
		c.acked = 0
		c.wantAllRecords(t)
	})
}

func TestDamage_OnlyMember_Soak(t *testing.T) {
	c := startDefaultStack(t, "zookeeper: {", "zookeeper: {members: {node-1: 1}, ")
	const show = "systemctl show --property=MainPID weir-zookeeper"
	before := on(t, c.machine(1), "rm -r "+memberData+"; "+show)
	wantAll(t, c.must(t, 10, "verify --only zookeeper"), "#write-a-zookeeper-snapshot")
	wantAll(t, c.must(t, 1, "repair --yes"), "#write-a-zookeeper-snapshot")
	if got := on(t, c.machine(1), show); got != before {
		t.Fatalf("got %s after the repair, want %s", got, before)
	}
	on(t, c.machine(1), fromManual(t, "### Write a ZooKeeper snapshot")[0])
	c.rollAll(t)
}

// ZooKeeper writes a snapshot every few transactions, while old files are purged, topics come and go, and records are produced.
func TestVerify_BusyEnsemble_Soak(t *testing.T) {
	c := startDefaultStack(t, "zookeeper: {", "zookeeper: {config: {snapCount: 20}, ")
	admin, err := sarama.NewClusterAdmin(c.addresses(3, 9092), loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	repeat := func(what string, pause time.Duration, do func(i int) error) {
		load.Go(func() {
			i := 0
			for ; timeout.Pause(ctx, pause) == nil; i++ {
				if err := do(i); err != nil {
					t.Errorf("%s: %v", what, err)
					return
				}
			}
			t.Logf("%d %s", i, what)
		})
	}
	repeat("creations and deletions", 500*time.Millisecond, func(i int) error {
		if i%2 == 1 {
			return admin.DeleteTopic(fmt.Sprint("brief-", i/2%5))
		}
		return admin.CreateTopic(fmt.Sprint("brief-", i/2%5), &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 3}, false)
	})
	repeat("purges", time.Second, func(i int) error {
		_, err := c.machine(i%3+1).Exec(t.Context(), "/opt/weir/kafka/current/bin/kafka-run-class.sh", "org.apache.zookeeper.server.PurgeTxnLog", filepath.Dir(memberData), "-n", "3")
		return err
	})
	repeat("batches of records", 100*time.Millisecond, func(int) error { return c.send(loadConfig(), 9092, 10) })
	for range 20 {
		if r := c.attempt(t, "verify"); r.code != 0 || strings.Contains(r.all(), "from ZooKeeper") {
			t.Errorf("got exit code %d, want 0 and no orphaned topic", r.code)
		}
	}
}
