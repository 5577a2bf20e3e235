package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/testenv/internal/distance"
)

// articleStack is the stack that reproduces the article's cluster exactly.
const articleStack = "e2e-article"

// articleCluster is the three-machine cluster from the article. Each machine has a user fams with sudo access.
type articleCluster struct {
	project
	existing existingCluster
}

// newArticleCluster creates the machines and runs ops init for them. The machines are removed when the test
// ends.
func newArticleCluster(t *testing.T) articleCluster {
	t.Helper()
	f := articleCluster{project: newProject(t, articleStack).withBareMachines(t, 31, 32, 33)}
	f.existing.machines = f.machines
	for _, m := range f.machines {
		f.existing.brokers = append(f.existing.brokers, m.Address+":9092")
		addFams(t, m)
	}
	f.mustOps(t, 0, append([]string{"init", articleStack, "--article"}, f.existing.flags(t)...)...)
	// Shrink the JVMs, but leave everything else as in the article.
	small := func(heap string) string {
		return "plain: true\n      heap: " + heap + "\n      jvmOptions: \"" + quickJVM + "\"\n"
	}
	f.editFile(t, "plain: true\n    kafka:", small("256m")+"    kafka:")
	f.editFile(t, "plain: true\n    topics:", small("512m")+"    topics:")
	return f
}

// addresses replaces the article's IP addresses in text with the test machines' addresses.
func (f articleCluster) addresses(text string) string {
	for i, m := range f.machines {
		text = strings.ReplaceAll(text, fmt.Sprintf("192.168.1.%d", i+1), m.Address)
	}
	return text
}

func testArticle_ClusterMatchesToTheLetter(t *testing.T) {
	f := newArticleCluster(t)
	isRoot := os.Geteuid() == 0 // only root can install and restart from behind a firewall
	step(t, "install", func(t *testing.T) {
		installer := f.project
		if isRoot && f.link == nil {
			installer = f.atDistance(t, 0)
		}
		r := installer.mustOps(t, 0, "up", "--yes")
		wantAll(t, r.stdout, "cluster "+articleStack+" is healthy")
		wantAll(t, f.mustOps(t, 0, "up", "--no-verify").stdout, "no changes, checked in")
		f.wantConfigFiles(t)
		f.wantUserAndDataDir(t)
	})
	t.Run("errata", f.errata)

	step(t, "drift", func(t *testing.T) {
		// A manual change is detected and reverted, which restarts only the affected broker.
		before := f.mainPIDs(t, kafkaUnit)
		on(t, f.machines[2], "echo num.io.threads=3 >>"+articleConfig+"/server.properties")
		wantAll(t, f.mustOps(t, 10, "drift").stdout, f.machines[2].Name, "num.io.threads=3")
		f.mustOps(t, 0, "up", "--yes")
		for i, now := range f.mainPIDs(t, kafkaUnit) {
			if (now != before[i]) != (i == 2) {
				t.Errorf("%s: got PID %s after %s, want a restart only on %s", f.machines[i].Name, now, before[i], f.machines[2].Name)
			}
		}
	})
	step(t, "status", func(t *testing.T) {
		status := f.mustOps(t, 0, "status")
		wantAll(t, status.stdout, "0.8.2.1", "3.4.6", "leader", "controller", "user-behavior-topic")
	})

	step(t, "console", f.wantConsole)
	step(t, "unsupported command", func(t *testing.T) {
		wantAll(t, f.mustOps(t, 1, "topic", "list").stderr, "this operation is not supported on Kafka 0.8.2.1", "/opt/weir/kafka/current/bin")
	})
	t.Run("distance", func(t *testing.T) {
		if !isRoot {
			t.Skip(distance.ErrNotRoot)
		}
		f.restartFromAfar(t)
		f.atDistance(t, acrossOcean).wantOneLoginForEachCommand(t)
	})
}

// createTopic creates a topic with Kafka's tool, and returns its name.
func (f articleCluster) createTopic(t *testing.T, name string) string {
	t.Helper()
	m := f.machines[0]
	on(t, m, "KAFKA_JVM_PERFORMANCE_OPTS='"+quickJVM+"' "+tools+"kafka-topics.sh --zookeeper "+m.Address+":2181"+
		" --create --replication-factor 3 --partitions 3 --topic "+name)
	return name
}

// articleClientConfig is like loadConfig, but for the protocol of Kafka 0.8.2.
func articleClientConfig() *sarama.Config {
	config := loadConfig()
	config.Version = sarama.V0_8_2_1
	config.ApiVersionsRequest = false
	config.Producer.Idempotent = false
	config.Metadata.AllowAutoTopicCreation = true // this version's request cannot forbid it
	return config
}

// wantConsole produces one record with the built-in client and one with Kafka's console producer, then reads
// both back with each consumer. The records have keys because the topic is compacted.
func (f articleCluster) wantConsole(t *testing.T) {
	topic := []string{"user-behavior-topic.dead-letter"}
	tool := append(slices.Clone(topic), "--jvm")
	for line, way := range map[string][]string{"by ops": topic, "by the tool": tool} {
		cmd := f.command(t.Context(), append([]string{"console", "producer", "--key"}, way...)...)
		cmd.Stdin = strings.NewReader("key\t" + line + "\n")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("write %q: %v\n%s", line, err, out)
		}
	}
	for _, way := range [][]string{topic, tool} {
		read := f.mustOps(t, 0, append([]string{"console", "consumer", "--from-beginning", "--count", "2"}, way...)...).stdout
		wantAll(t, read, "by ops\n", "by the tool\n")
	}
}

// articleConfig is the directory that holds the article's configuration files.
const articleConfig = famsHome + "/kafka_2.10-0.8.2.1/config"

// wantConfigFiles compares the properties files and myid with the article's, byte for byte.
func (f articleCluster) wantConfigFiles(t *testing.T) {
	t.Helper()
	for _, name := range []string{"zookeeper", "server", "producer", "consumer"} {
		golden, err := os.ReadFile(filepath.Join("testdata", "article", name+".properties"))
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range f.machines {
			want := f.addresses(string(golden))
			if name == "server" { // step 6 of the article edits broker.id and host.name
				want = strings.Replace(want, "broker.id=0", fmt.Sprintf("broker.id=%d", i), 1)
				want = strings.Replace(want, "host.name="+f.machines[0].Address, "host.name="+m.Address, 1)
			}
			if got := on(t, m, "cat "+articleConfig+"/"+name+".properties"); got != want {
				t.Errorf("%s.properties on %s: got\n%s\nwant\n%s", name, m.Name, got, want)
			}
		}
	}
	for i, m := range f.machines {
		if got, want := on(t, m, "cat "+famsHome+"/zk_data/myid"), fmt.Sprintln(i+1); got != want {
			t.Errorf("myid on %s: got %q, want %q", m.Name, got, want)
		}
	}
}

// wantUserAndDataDir checks that the servers run as fams and that the data is in the article's directory.
func (f articleCluster) wantUserAndDataDir(t *testing.T) {
	t.Helper()
	const want = "fams kafka.Kafka\nfams org.apache.zookeeper.server.quorum.QuorumPeerMain\n"
	for _, m := range f.machines {
		got := on(t, m, `ps -C java -o user:32=,args= | sed -E 's/^([^ ]+) .* ([^ ]+) [^ ]+$/\1 \2/' | sort`)
		if got != want {
			t.Errorf("servers on %s: got\n%swant\n%s", m.Name, got, want)
		}
		wantAll(t, on(t, m, "ls "+famsHome+"/kafka-logs"), "user-behavior-topic-0", "user-behavior-topic-1", "user-behavior-topic-2")
	}
}
