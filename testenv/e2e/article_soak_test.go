//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

// These steps take several ZooKeeper elections, or restart every broker.
func TestArticle_SlowOperations_Soak(t *testing.T) {
	f := newArticleCluster(t)
	f.mustOps(t, 0, "up", "--yes", "--stack", articleStack, "--no-verify")
	t.Run("server.2 with the address of server.3: member 2 never leads", f.testDuplicateAddress)
	step(t, "rolling restart", func(t *testing.T) {
		before := f.mainPIDs(t, kafkaUnit)
		f.mustOps(t, 0, "verify", "--stack", articleStack, "--exit-when-healthy", "--timeout", "90s")
		f.mustOps(t, 0, "roll", "--stack", articleStack, "--yes", "--zookeeper")
		f.mustOps(t, 0, "verify", "--stack", articleStack, "--exit-when-healthy", "--timeout", "90s")
		for i, now := range f.mainPIDs(t, kafkaUnit) {
			if now == before[i] {
				t.Errorf("broker on %s: got the same PID %s, want a restart", f.machines[i].Name, now)
			}
		}
	})
	step(t, "topic deletion", f.wantDeletion)
	step(t, "machine replacement", f.wantReplacement)
}

// wantReplacement replaces the machine that hosts the ZooKeeper member with the lowest ID. The replacement must
// reuse the old address, because the other members keep connecting to it.
func (f articleCluster) wantReplacement(t *testing.T) {
	lost, replacement := f.machines[0], tempMachine(t, 34)
	addFams(t, replacement)
	if err := testenv.Remove(t.Context(), bareStack, lost.Name); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(f.dir, "Pulumi."+articleStack+".yaml")
	was, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := strings.NewReplacer("machine: "+lost.Name, "machine: "+replacement.Name, "{name: "+lost.Name+", address: "+lost.Address,
		fmt.Sprintf("{name: %s, replaces: %s, hostKey: %s, address: %s", replacement.Name, lost.Name, replacement.HostKey, replacement.Address)).Replace(string(was))
	if err := f.write(articleStack, elsewhere); err != nil {
		t.Fatal(err)
	}
	wantAll(t, f.mustOps(t, 1, "up", "--yes", "--stack", articleStack, "--no-verify").all(), "give the new machine the address "+lost.Address)

	addFams(t, bareMachine(t, 31))
	if err := f.write(articleStack, string(was)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, f.mustOps(t, 0, "up", "--yes", "--stack", articleStack).stdout, "cluster "+articleStack+" is healthy")
}

// wantDeletion tries to remove a topic while topic deletion is disabled on the brokers, then checks that it is
// removed once deletion is enabled.
func (f articleCluster) wantDeletion(t *testing.T) {
	file := filepath.Join(f.dir, "Pulumi."+articleStack+".yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	with, without := strings.Replace(string(text), "    topics:\n", "    topics:\n      - {name: scratch.1, partitions: 1, deleteData: true}\n", 1), string(text)
	up := func(code int, config string) result {
		t.Helper()
		if err := f.write(articleStack, config); err != nil {
			t.Fatal(err)
		}
		return f.mustOps(t, code, "up", "--stack", articleStack, "--no-verify", "--yes-delete-data")
	}
	shell := func(command string) string {
		return on(t, f.machines[0], "echo '"+command+"' | "+tools+"zookeeper-shell.sh "+f.machines[0].Address+":2181 2>&1")
	}
	marks := func() string { return shell("ls /admin/delete_topics") }

	up(0, with)
	wantAll(t, up(1, without).all(), "topic scratch.1 was not deleted", "delete.topic.enable: true")
	if output := marks(); strings.Contains(output, "scratch") {
		t.Errorf("got the deletion marks %s, want none for scratch", output)
	}
	// Simulate a deletion marker left over from a time when the topic was undeclared.
	shell("create /admin/delete_topics/user-behavior-topic x")
	output := f.mustOps(t, 0, "preview", "--stack", articleStack).all()
	_, advice, found := strings.Cut(output, "first remove the marker by running this on a cluster machine: ")
	if !found {
		t.Fatalf("got this preview, want it to report the deletion mark:\n%s", output)
	}
	advice, _, _ = strings.Cut(advice, "\n")
	on(t, f.machines[0], advice+" 2>&1")
	if output := marks(); strings.Contains(output, "user-behavior") {
		t.Errorf("after %q: got the deletion marks %s, want none for the topic", advice, output)
	}
	up(0, strings.Replace(without, "    topics:\n", "      config: {delete.topic.enable: \"true\"}\n    topics:\n", 1))
	eventually(t, "the topic's files are gone", func() bool {
		return !strings.Contains(on(t, f.machines[0], "ls "+famsHome+"/kafka-logs"), "scratch")
	})
}

// testDuplicateAddress runs a second ensemble with the article's misprint, which gives member 2 the address of
// member 3. Member 2 cannot bind to that address, so no member can follow it and it can never be the leader.
// Whether it joins as a follower, and whether members 1 and 2 keep serving without member 3, depends on the
// outcome of the election and is not checked.
func (f articleCluster) testDuplicateAddress(t *testing.T) {
	file := f.addresses("tickTime=2000\ndataDir=/tmp/two\nclientPort=2191\ninitLimit=5\nsyncLimit=2\n" +
		"server.1=192.168.1.1:2898:3898\nserver.2=192.168.1.3:2898:3898\nserver.3=192.168.1.3:2898:3898\n")
	f.existing.each(func(i int, m testenv.Machine) {
		on(t, m, fmt.Sprintf("mkdir -p /tmp/two; echo %d >/tmp/two/myid\ncat >/tmp/two.properties <<'END'\n%sEND\n", i+1, file)+
			"export KAFKA_HEAP_OPTS=-Xmx128m KAFKA_JVM_PERFORMANCE_OPTS='"+quickJVM+"'\n"+
			"setsid nohup timeout 180 "+tools+"zookeeper-server-start.sh /tmp/two.properties >/tmp/two.log 2>&1 </dev/null &")
	})
	t.Cleanup(func() {
		for _, m := range f.machines {
			if out, err := m.Exec(cleanupContext(t), "sh", "-c", "pkill -9 -f '[t]wo.properties'; rm -rf /tmp/two*"); err != nil {
				t.Errorf("on %s: %v\n%s", m.Name, err, out)
			}
		}
	})
	mode := func(i int) string {
		output := on(t, f.machines[i], `timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2191 && echo srvr >&3 && cat <&3' 2>&1 || true`)
		_, after, _ := strings.Cut(output, "Mode: ")
		word, _, _ := strings.Cut(after, "\n")
		return word
	}
	eventually(t, "members 1 and 3 serve", func() bool { return mode(0) != "" && mode(2) != "" })
	wantAll(t, on(t, f.machines[1], "grep -h 'Cannot assign requested address' /tmp/two.log | head -n 1"), "Cannot assign requested address")
	on(t, f.machines[2], "pkill -9 -f '[t]wo.properties'")
	for range 5 { // a healthy ensemble elects a leader within one iteration
		time.Sleep(2 * time.Second)
		first, second := mode(0), mode(1)
		t.Logf("without member 3, members 1 and 2 are: %q, %q", first, second)
		if second == "leader" {
			t.Error("got member 2 as the leader, want a follower, because the misprint affects only followers")
		}
	}
}
