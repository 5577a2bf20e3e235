package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/testenv"
)

// articleStack is the stack that reproduces the article's cluster exactly.
const articleStack = "e2e-article"

// articleCluster is the three-machine cluster from the article. Each machine has a user fams with sudo access.
type articleCluster struct {
	project
	existingCluster
}

// newArticleCluster creates the machines and runs ops init for them. The machines are removed when the test
// ends.
func newArticleCluster(t *testing.T) articleCluster {
	t.Helper()
	numbers := []int{31, 32, 33}
	t.Cleanup(func() {
		for _, n := range numbers {
			if err := testenv.Remove(cleanupContext(t), bareStack, fmt.Sprintf("bare-%d", n)); err != nil {
				t.Error(err)
			}
		}
	})
	f := articleCluster{project: newTestProject(t), existingCluster: existingCluster{machines: bareMachines(t, numbers...)}}
	for _, m := range f.machines {
		f.brokers = append(f.brokers, m.Address+":9092")
		addFams(t, m)
	}
	f.mustOps(t, 0, append([]string{"init", articleStack, "--article"}, f.flags(t)...)...)
	file := filepath.Join(f.dir, "Pulumi."+articleStack+".yaml")
	config, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// Shrink the JVMs, but leave everything else as in the article.
	small := func(heap string) string {
		return "plain: true\n      heap: " + heap + "\n      jvmOptions: \"" + quickJVM + "\"\n"
	}
	text := strings.Replace(string(config), "plain: true\n    kafka:", small("256m")+"    kafka:", 1)
	text = strings.Replace(text, "plain: true\n    topics:", small("512m")+"    topics:", 1)
	if err := f.write(articleStack, text); err != nil {
		t.Fatal(err)
	}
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
	step(t, "install", func(t *testing.T) {
		r := f.mustOps(t, 0, "up", "--yes", "--stack", articleStack)
		wantAll(t, r.stdout, "cluster "+articleStack+" is healthy")
		wantAll(t, f.mustOps(t, 0, "up", "--stack", articleStack, "--no-verify").stdout, "no changes, checked in")
		f.wantConfigFiles(t)
		f.wantUserAndDataDir(t)
	})
	t.Run("errata", f.errata)

	step(t, "drift", func(t *testing.T) {
		// A manual change is detected and reverted, which restarts only the affected broker.
		before := f.processes(t)
		on(t, f.machines[2], "echo num.io.threads=3 >>"+articleConfig+"/server.properties")
		wantAll(t, f.mustOps(t, 10, "drift", "--stack", articleStack).stdout, f.machines[2].Name, "num.io.threads=3")
		f.mustOps(t, 0, "up", "--yes", "--stack", articleStack)
		for i, now := range f.processes(t) {
			if (now != before[i]) != (i == 2) {
				t.Errorf("the broker of %s is process %s, was %s; want that of %s alone to be another", f.machines[i].Name, now, before[i], f.machines[2].Name)
			}
		}
	})
	step(t, "status", func(t *testing.T) {
		status := f.mustOps(t, 0, "status", "--stack", articleStack)
		wantAll(t, status.stdout, "0.8.2.1", "3.4.6", "leader", "controller", "user-behavior-topic")
	})

	step(t, "console", f.wantConsole)
	step(t, "unsupported command", func(t *testing.T) {
		wantAll(t, f.mustOps(t, 1, "topic", "list", "--stack", articleStack).stderr, "this operation is not supported on Kafka 0.8.2.1", "/opt/weir/kafka/current/bin")
	})
}

// wantConsole produces one record with the built-in client and one with Kafka's console producer, then reads
// both back with each consumer. The records have keys because the topic is compacted.
func (f articleCluster) wantConsole(t *testing.T) {
	topic := []string{"user-behavior-topic.dead-letter", "--stack", articleStack}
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
				t.Errorf("%s.properties of %s is\n%s\nwant\n%s", name, m.Name, got, want)
			}
		}
	}
	for i, m := range f.machines {
		if got, want := on(t, m, "cat "+famsHome+"/zk_data/myid"), fmt.Sprintln(i+1); got != want {
			t.Errorf("myid of %s is %q, want %q", m.Name, got, want)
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
			t.Errorf("on %s there run\n%swant\n%s", m.Name, got, want)
		}
		wantAll(t, on(t, m, "ls "+famsHome+"/kafka-logs"), "user-behavior-topic-0", "user-behavior-topic-1", "user-behavior-topic-2")
	}
}

// processes returns the brokers' PIDs.
func (f articleCluster) processes(t *testing.T) (all []string) {
	t.Helper()
	for _, m := range f.machines {
		all = append(all, strings.TrimSpace(on(t, m, "systemctl show --property=MainPID --value weir-kafka.service")))
	}
	return all
}
