//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

const versionsConfig = `config:
  weir:cluster:
    machines: [%s]
    containers: {subnet: %s.0/24}
    kafka:
      {mode: kraft, version: %s, heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-%s.jsa",
       config: {broker.heartbeat.interval.ms: 500, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}}
`

// finalized is part of the output of a run that finalizes an upgrade.
const finalized = "raised a feature level (irreversible): metadata.version"

// versioned is a cluster whose Kafka version changes.
type versioned struct {
	kraft
	network string
}

func newVersioned(t *testing.T, name, network string, brokers int) versioned {
	t.Helper()
	v := versioned{kraft: kraft{project: newProject(t, stackName+"-"+name)}, network: network}
	for i := range brokers {
		v.machines = append(v.machines, testenv.Machine{Stack: v.stack, Name: fmt.Sprintf("v%d", i+1), Address: fmt.Sprintf("%s.%d", network, 11+i)})
		v.brokers = append(v.brokers, v.machines[i].Address+":9092")
	}
	if _, err := testenv.Sweep(t.Context(), v.stack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := v.machines[0].Exec(cleanupContext(t), "journalctl", "--unit=weir-kafka", "--output=cat", "--lines=40") // best effort
			t.Logf("journal of %s:\n%s", v.machines[0].Name, journal)
		}
		if _, err := testenv.Sweep(cleanupContext(t), v.stack); err != nil {
			t.Error(err)
		}
	})
	return v
}

// run declares a version, which may be followed by other keys of the kafka section, and returns the output of a command.
func (v versioned) run(t *testing.T, version string, code int, args ...string) string {
	t.Helper()
	name, _, _ := strings.Cut(version, ",")
	var machines []string
	for _, m := range v.machines {
		machines = append(machines, fmt.Sprintf("{name: %s, address: %s, container: true}", m.Name, m.Address))
	}
	if err := v.write(v.stack, fmt.Sprintf(versionsConfig, strings.Join(machines, ", "), v.network, version, name)); err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	out := v.mustOps(t, code, append(args, "--stack", v.stack)...).all()
	t.Logf("%s: ops %s took %s", version, strings.Join(args, " "), time.Since(started).Round(time.Second))
	return out
}

// install moves the cluster to a version, checks that every node runs it, and returns the output of ops up.
func (v versioned) install(t *testing.T, version string) string {
	t.Helper()
	out := v.run(t, version, 0, "up", "--yes", "--no-verify")
	name, _, _ := strings.Cut(version, ",")
	status := v.run(t, version, 0, "status")
	wantAll(t, status, "Kafka "+name+", cluster id")
	wantNone(t, status, "the declared version is")
	return out
}

// A cluster is upgraded across several series, rolled back to a patch release without a built-in lock file, upgraded
// again and finalized.
func TestVersions_UpgradeUnderLoad_Soak(t *testing.T) {
	v := newVersioned(t, "upgrade", "172.30.186", 3)
	wantNone(t, v.install(t, "4.1.2"), "feature levels")
	v.wantFeatureTable(t, "4.1.2")
	l := startLoad(t, "versions", v.brokers)
	leader := v.leader(t, v.stack)
	wantAll(t, v.install(t, "4.4.0"), "metadata.version 27 of 33", "downgrade by setting kafka.version to 4.1.2, 4.2.2 or 4.3.2.")
	if order := v.startOrder(t); order[2] != leader {
		t.Errorf("got the restart order %v, want the quorum leader, %s, last", order, leader)
	}
	l.finish(t)

	l = startLoad(t, "rollback", v.brokers)
	out := v.install(t, "4.1.1")
	wantAll(t, out, "wrote locks/kafka-4.1.1.yaml")
	wantNone(t, out, "feature levels")
	l.finish(t)

	l = startLoad(t, "finalize", v.brokers)
	wantAll(t, v.run(t, "4.4.0", 0, "up", "--yes-finalize", "--no-verify"), "metadata.version 27 of 33", "an upgrade is never finalized in the run that installs it")
	before := v.mainPIDs(t, kafkaUnit)
	out = v.run(t, "4.4.0, raiseLevels: true", 0, "up", "--yes") // the way to finalize in a Pulumi program
	wantAll(t, out, finalized)
	v.wantFinalized(t, result{stderr: out})
	v.wantFeatureTable(t, "4.4.0")
	wantAll(t, v.run(t, "4.1.1", 1, "up", "--yes"), "metadata.version: level 33 is finalized, but Kafka 4.1.1 supports at most 27")
	wantAll(t, v.run(t, "4.4.99", 1, "up", "--yes"), "cannot resolve kafka 4.4.99")
	if err := os.WriteFile(filepath.Join(v.dir, "locks", "kafka-4.4.98.yaml"), []byte("<<<<<<< HEAD\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	wantAll(t, v.run(t, "4.4.98", 1, "up", "--yes"), "locks/kafka-4.4.98.yaml is damaged")
	if after := v.mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
		t.Errorf("after finalizing and the refusals: got PIDs %v, want %v", after, before)
	}
	l.finish(t)
}

// missingToolsScript prints the scripts of the installed release whose main class is in none of its jars.
const missingToolsScript = `cd /opt/weir/kafka/current
for script in bin/kafka-*.sh; do
  class=$(sed -nE 's/^tool ((org|kafka)\.[A-Za-z.]+) .*/\1/p' "$script" | tr . /)
  [ -z "$class" ] || grep -qF "$class.class" libs/kafka[_-]*.jar || echo "$script"
done`

// A secured node passes through the series that no other test starts.
func TestVersions_SecuredNode_Soak(t *testing.T) {
	v := newVersioned(t, "node", "172.30.187", 1)
	for i, name := range []string{"4.0.2", "4.2.2", "4.3.1"} {
		step(t, name, func(t *testing.T) {
			version := name + ", tls: {}, security: {}"
			if out := v.install(t, version); i == 0 {
				wantNone(t, out, "feature levels")
			} else {
				wantAll(t, v.run(t, version, 0, "up", "--yes-finalize", "--no-verify"), finalized)
			}
			wantAll(t, v.run(t, version, 0, "verify", "--timeout", "90s"), "Kafka "+name)
			if missing := on(t, v.machines[0], missingToolsScript); missing != "" {
				t.Errorf("Kafka %s: got scripts that name a missing class, want none:\n%s", name, missing)
			}
		})
	}
}

// startOrder returns the machines ordered by the most recent start time of their brokers.
func (k kraft) startOrder(t *testing.T) []string {
	t.Helper()
	var all []string
	for _, m := range k.machines {
		at := strings.TrimSpace(on(t, m, "systemctl show --property=ExecMainStartTimestampMonotonic --value weir-kafka.service"))
		all = append(all, fmt.Sprintf("%020s %s", at, m.Name))
	}
	slices.Sort(all)
	for i, line := range all {
		_, all[i], _ = strings.Cut(line, " ")
	}
	return all
}

// leader returns the machine that hosts the active controller.
func (k kraft) leader(t *testing.T, stack string) string {
	t.Helper()
	var status struct {
		Kafka struct {
			Controller int `json:"controller"`
		} `json:"kafka"`
	}
	r := k.mustOps(t, 0, "status", "--stack", stack, "-o", "json")
	if err := json.Unmarshal([]byte(r.stdout), &status); err != nil {
		t.Fatal(err)
	}
	if id := status.Kafka.Controller; id >= 0 && id < len(k.machines) {
		return k.machines[id].Name
	}
	t.Fatalf("got quorum leader %d, want one of the three nodes", status.Kafka.Controller)
	return ""
}
