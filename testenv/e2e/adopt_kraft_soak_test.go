//go:build soak

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/testenv"
)

// newCombinedNodes starts an unmanaged KRaft cluster as in the Kafka 3.9 quickstart, in combined mode with a
// static quorum.
func newCombinedNodes(t *testing.T, tree release.Pack, numbers ...int) existingCluster {
	t.Helper()
	return newExistingKRaft(t, tree, numbers, len(numbers), func(i int, m testenv.Machine, at func(i int) string) []string {
		var voters []string
		for i := range numbers {
			voters = append(voters, fmt.Sprintf("%d@%s:9093", i+1, at(i)))
		}
		return []string{fmt.Sprintf(`process.roles=broker,controller
node.id=%d
controller.quorum.voters=%s
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://%s:9092
log.dirs=%s/kafka-logs
log.retention.hours=48
`, i+1, strings.Join(voters, ","), m.Address, famsHome)}
	})
}

// newDedicatedNodes starts an unmanaged KRaft cluster with dedicated controllers. Every machine except the last
// runs a broker, and every machine except the first runs a controller.
func newDedicatedNodes(t *testing.T, numbers ...int) existingCluster {
	t.Helper()
	return newExistingKRaft(t, kafkaTree(t), numbers, len(numbers)-1, func(i int, m testenv.Machine, at func(i int) string) (files []string) {
		var voters []string
		for i := range numbers[1:] {
			voters = append(voters, fmt.Sprintf("%d@%s:9093", 101+i, at(i+1)))
		}
		list := strings.Join(voters, ",")
		if i > 0 {
			files = append(files, fmt.Sprintf(`process.roles=controller
node.id=%d
controller.quorum.voters=%s
listeners=CONTROLLER://:9093
log.dirs=%s/metadata
`, 100+i, list, famsHome))
		}
		if i < len(numbers)-1 {
			files = append(files, fmt.Sprintf(`process.roles=broker
node.id=%d
controller.quorum.voters=%s
listeners=PLAINTEXT://:9092
advertised.listeners=PLAINTEXT://%s:9092
log.dirs=%s/kafka-logs
log.retention.hours=48
`, i+1, list, m.Address, famsHome))
		}
		return files
	})
}

// newExistingKRaft creates machines and starts one server for each properties file that files returns. brokers
// is the number of leading machines that run a broker, and at returns the address of machine i.
func newExistingKRaft(t *testing.T, tree release.Pack, numbers []int, brokers int, files func(i int, m testenv.Machine, at func(i int) string) []string) existingCluster {
	t.Helper()
	h := existingCluster{machines: bareMachines(t, numbers...)}
	t.Cleanup(func() {
		for _, m := range h.machines {
			if err := testenv.Remove(cleanupContext(t), bareStack, m.Name); err != nil {
				t.Error(err)
			}
		}
	})
	t.Cleanup(func() { h.dumpLogs(t) })
	for _, m := range h.machines[:brokers] {
		h.brokers = append(h.brokers, m.Address+":9092")
	}
	at := func(i int) string { return h.machines[i].Address }
	h.each(func(i int, m testenv.Machine) { h.installNodes(t, m, tree, files(i, m, at)) })
	return h
}

// installNodes unpacks Kafka, then formats storage and starts a server for each properties file.
func (h existingCluster) installNodes(t *testing.T, m testenv.Machine, tree release.Pack, files []string) {
	addFams(t, m)
	software, err := tree.Open()
	if err != nil {
		t.Error(err)
		return
	}
	defer software.Close()
	text := "set -e\ncd ~\nmkdir kafka\ntar -xf - -C kafka\ncd kafka\nmkdir -p config\nexport KAFKA_HEAP_OPTS='-Xmx256m -Xms256m' KAFKA_JVM_PERFORMANCE_OPTS=" + remote.Quote(quickJVM) + "\n"
	for n, file := range files {
		file += "controller.listener.names=CONTROLLER\nlistener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"
		if strings.Contains(file, "EXTERNAL://") {
			file += ",EXTERNAL:PLAINTEXT"
		}
		text += fmt.Sprintf(`printf %%s %s >config/node-%d.properties
bin/kafka-storage.sh format -t %s -c config/node-%[2]d.properties
nohup bin/kafka-server-start.sh config/node-%[2]d.properties >kafka-%[2]d.log 2>&1 </dev/null &
`, remote.Quote(file+"\n"), n, kraftID)
	}
	if _, err := h.login(t, m).Run(t.Context(), remote.Script{Step: "start nodes", Stdin: software, Text: text}); err != nil {
		t.Error(err)
	}
}

// Kafka 3.3 is the first release in which KRaft is production-ready.
func TestAdopt_OlderKRaftCluster_Soak(t *testing.T) {
	newCombinedNodes(t, olderTree(t, "3.3.2"), 21, 22, 23).wantNodesAdopted(t, "3.3.2", "3 brokers, KRaft in combined mode")
}

func TestAdopt_DedicatedControllers_Soak(t *testing.T) {
	h := newDedicatedNodes(t, 21, 22, 23, 24)
	p := h.wantNodesAdopted(t, kafka.DefaultVersion, "3 brokers, 3 dedicated controllers")
	wantAll(t, p.mustOps(t, 0, "describe", "controller", "103", "--stack", adoptStack).stdout, famsHome+"/metadata")
	wantLogLevelsApplied(t, h.adoptedBy(p), "103")
}

// The stack file is edited between the discovery and the first change, as by a user who declines the prompt.
func TestAdopt_RefusesOmittedVoters_Soak(t *testing.T) {
	h, p := newCombinedNodes(t, kafkaTree(t), 21, 22, 23), newTestProject(t)
	h.seedTopic(t, "kept", keptMessages)
	processes := func() (all []string) {
		for _, m := range h.machines {
			all = append(all, on(t, m, "pgrep -f ' [k]afka[.]Kafka '"))
		}
		return all
	}
	before, file := processes(), filepath.Join(p.dir, "Pulumi."+adoptStack+".yaml")
	var found []byte
	if err := killOpsWhen(t, p, func(context.Context) bool {
		found, _ = os.ReadFile(file)
		return bytes.Contains(found, []byte("weir:cluster"))
	}, slices.Concat([]string{"adopt", adoptStack, "--yes"}, h.flags(t))...); err != nil {
		t.Fatal(err)
	}
	p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) {
		first := h.machines[0]
		k["voters"], k["config"].(map[string]any)[kafka.VotersKey] = []string{first.Name}, "1@"+first.Address+":9093"
	})
	wantAll(t, p.mustOps(t, 1, "up", "--stack", adoptStack, "--yes").all(), "nodes [2 3] are voters", "declare its current roles")
	if after := processes(); !slices.Equal(after, before) {
		t.Errorf("got PIDs %v, want %v", after, before)
	}
	if err := os.WriteFile(file, found, 0o600); err != nil {
		t.Fatal(err)
	}
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes").all(), "is healthy")
	p.mustOps(t, 0, "roll", "--stack", adoptStack, "--yes")
	h.wantMessages(t, "kept", keptMessages)
}

// wantNodesAdopted adopts the cluster, upgrades it and converts its static quorum to a dynamic one, all under
// load.
func (h existingCluster) wantNodesAdopted(t *testing.T, version, found string) project {
	t.Helper()
	h.seedTopic(t, "kept", keptMessages)
	l := startLoad(t, "meanwhile", h.brokers)

	p := newTestProject(t)
	r := p.mustOps(t, 0, slices.Concat([]string{"adopt", adoptStack, "--yes"}, h.flags(t))...)
	t.Logf("ops adopt said:\n%s", r.stdout)
	wantAll(t, r.stdout, "found Kafka "+version+", cluster "+kraftID+": "+found, "is healthy")
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--no-verify").stdout, "no changes, checked in")

	p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) { k["version"] = kafka.Newest })
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes-finalize").all(), "is healthy")

	// Without the static voter list, a broker could not find the controllers, so its removal must be rejected.
	before := on(t, h.machines[0], "cat /etc/weir/kafka/server.properties")
	p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) { delete(k["config"].(map[string]any), kafka.VotersKey) })
	wantAll(t, p.mustOps(t, 1, "preview", "--stack", adoptStack).all(), "add "+kafka.VotersKey+" back to kafka.config")
	wantAll(t, p.mustOps(t, 1, "up", "--stack", adoptStack, "--yes").all(), "add "+kafka.VotersKey+" back to kafka.config, or switch to a dynamic quorum",
		"bin/ops up --stack "+adoptStack+" --yes-finalize")
	if after := on(t, h.machines[0], "cat /etc/weir/kafka/server.properties"); after != before {
		t.Errorf("got these changes in server.properties, want none:\n%s", difference(before, after))
	}
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes-finalize").all(), "is healthy")
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--no-verify").stdout, "no changes, checked in")

	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)
	return p
}
