//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"

	"weir/provision/kafka/procedure/remedy"
	"weir/testenv"
)

// dedicatedStack is the stack of a cluster with dedicated controllers.
var dedicatedStack = stackName + "-apart"

const dedicatedConfig = `config:
  weir:cluster:
    machines:
      - {name: apart-1, address: 172.30.102.11, container: true}
      - {name: apart-2, address: 172.30.102.12, container: true}
      - {name: apart-3, address: 172.30.102.13, container: true}
      - {name: apart-4, address: 172.30.102.14, container: true}
      - {name: apart-5, address: 172.30.102.15, container: true}
    containers: {subnet: 172.30.102.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 384m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      brokers: {apart-1: 1, apart-2: 2, apart-3: 3}
      controllers: {CONTROLLERS}
`

// dedicatedCluster is the project of dedicatedStack.
type dedicatedCluster struct {
	project
	version string
}

// The cluster starts with threeControllers, and ends with remainingControllers.
const (
	threeControllers     = "apart-1: 3001, apart-4: 3004, apart-5: 3005"
	remainingControllers = "apart-2: 3002, apart-3: 3003, apart-5: 3005"
)

// newDedicatedCluster brings up dedicatedStack. Its machines are removed when the test ends.
func newDedicatedCluster(t *testing.T, version string) dedicatedCluster {
	t.Helper()
	a := dedicatedCluster{newTestProject(t), version}
	if _, err := testenv.Sweep(t.Context(), dedicatedStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), dedicatedStack); err != nil {
			t.Error(err)
		}
	})
	a.up(t, threeControllers, "--no-verify")
	return a
}

// up declares the given controllers, runs ops up, and checks that exactly those controllers are voters. It
// returns the output of ops up.
func (a dedicatedCluster) up(t *testing.T, controllers string, args ...string) string {
	t.Helper()
	if err := a.write(dedicatedStack, strings.NewReplacer("CONTROLLERS", controllers, "4.4.0", a.version).Replace(dedicatedConfig)); err != nil {
		t.Fatal(err)
	}
	upResult := a.mustOps(t, 0, append([]string{"up", "--stack", dedicatedStack}, args...)...)
	var status struct {
		Kafka struct {
			Controllers []struct {
				Machine string
				ID      int
				Works   bool
			}
		}
		Away []string
	}
	var r result
	eventually(t, "all services run for long enough to count on them", func() bool { // a service may have exited during the repair
		var err error
		r, err = a.ops(t.Context(), "status", "--stack", dedicatedStack, "-o", "json")
		return err == nil && r.code == 0
	})
	if err := json.Unmarshal([]byte(r.stdout), &status); err != nil {
		t.Fatal(err)
	}
	var works []string
	for _, c := range status.Kafka.Controllers {
		if c.Works {
			works = append(works, fmt.Sprintf("%s: %d", c.Machine, c.ID))
		}
	}
	if got := strings.Join(works, ", "); got != controllers || len(status.Away) > 0 {
		t.Errorf("the controllers at work are %q, want %q; away are %v", got, controllers, status.Away)
	}
	return upResult.all()
}

// brokers returns the brokers' PIDs, keyed by machine.
func (a dedicatedCluster) brokers(t *testing.T) map[string]string {
	t.Helper()
	return a.processes(t, "weir-kafka.service", "apart-1", "apart-2", "apart-3")
}

func (a dedicatedCluster) processes(t *testing.T, unit string, machines ...string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, name := range machines {
		all[name] = strings.TrimSpace(on(t, testenv.Machine{Stack: dedicatedStack, Name: name}, "systemctl show --property=MainPID --value "+unit))
	}
	return all
}

func TestDedicatedControllers_Lifecycle_Soak(t *testing.T) {
	a := newDedicatedCluster(t, "4.4.0")
	step(t, "admin commands", a.testAdminCommands)
	step(t, "rolling restart", a.testRollingRestart)
	step(t, "disk loss", a.testDiskLoss)
	step(t, "data deleted while running", a.testDeletedData)
	step(t, "suggested start", a.testSuggestedStart)
	step(t, "add, remove and replace", a.testAddRemoveAndReplace)
	step(t, "broker setting", a.testBrokerSetting)
}

// Replacing controllers is not a role change, so it does not require Kafka 4.3, even if the brokers must restart.
func TestDedicatedControllers_ReplacedOnOldestVersion_Soak(t *testing.T) {
	a := newDedicatedCluster(t, "3.9.2")
	l := startLoad(t, "replaced", []string{"172.30.102.11:9092", "172.30.102.12:9092", "172.30.102.13:9092"})
	wantAll(t, a.up(t, remainingControllers, "--no-verify"), "with the addresses of the new controllers")
	a.mustOps(t, 0, "roll", "--stack", dedicatedStack, "--controllers", "--yes")
	wantAll(t, a.mustOps(t, 0, "verify", "--stack", dedicatedStack).stdout, "is healthy")
	l.finish(t)
}

// Controllers are added and removed under load, and one is lost along with its disk. The brokers do not need a
// restart until they would know too few of the remaining controllers.
func (a dedicatedCluster) testAddRemoveAndReplace(t *testing.T) {
	wantAll(t, a.up(t, threeControllers, "--no-verify"), "no changes, checked in")
	l := startLoad(t, "apart", []string{"172.30.102.11:9092", "172.30.102.12:9092", "172.30.102.13:9092"})
	before := a.brokers(t)

	a.up(t, "apart-1: 3001, apart-2: 3002, apart-3: 3003, apart-4: 3004, apart-5: 3005", "--no-verify")
	if err := testenv.Remove(t.Context(), dedicatedStack, "apart-5"); err != nil { // also deletes its disk
		t.Fatal(err)
	}
	if after := a.brokers(t); !maps.Equal(after, before) {
		t.Errorf("the brokers' processes are %v, were %v; want the same", after, before)
	}
	wantAll(t, a.up(t, remainingControllers, "--no-verify"), "with the addresses of the new controllers")

	wantAll(t, a.mustOps(t, 0, "verify", "--stack", dedicatedStack).stdout, "is healthy")
	a.mustOps(t, 0, "drift", "--stack", dedicatedStack)
	l.finish(t)
}

func (a dedicatedCluster) testRollingRestart(t *testing.T) {
	wantAll(t, a.mustOps(t, 0, "describe", "controller", "apart-4", "--stack", dedicatedStack).stdout, "3004 on apart-4", "172.30.102.14:9093", "version", "4.4.0")
	l := startLoad(t, "rolled", []string{"172.30.102.11:9092", "172.30.102.12:9092", "172.30.102.13:9092"})
	wantAll(t, a.mustOps(t, 0, "roll", "--stack", dedicatedStack, "--controllers", "--yes").all(), "its controller is the quorum leader", "6 servers restarted")
	before := a.brokers(t)
	wantAll(t, a.mustOps(t, 0, "roll", "--stack", dedicatedStack, "--only", "3001,apart-4", "--yes").all(), "2 servers restarted", "all controllers are voters")
	if after := a.brokers(t); !maps.Equal(after, before) {
		t.Errorf("the brokers' processes are %v, were %v; want the same", after, before)
	}
	l.finish(t)
}

// A controller that has lost its disk waits in its start check. A single up must repair it.
func (a dedicatedCluster) testDiskLoss(t *testing.T) {
	before := a.brokers(t)
	on(t, testenv.Machine{Stack: dedicatedStack, Name: "apart-4"}, `unit=weir-kafka-controller.service
find /var/lib/weir/kafka-controller -mindepth 1 -delete
systemctl kill --signal=KILL $unit
until systemctl show --property=StatusText $unit | grep -q waiting:; do sleep 1; done`)
	a.up(t, threeControllers, "--no-verify")
	wantAll(t, a.mustOps(t, 0, "verify", "--stack", dedicatedStack).stdout, "is healthy")
	if after := a.brokers(t); !maps.Equal(after, before) {
		t.Errorf("the brokers' processes are %v, were %v; want the same", after, before)
	}
}

// A controller whose files are deleted follows the leader until the next election.
func (a dedicatedCluster) testDeletedData(t *testing.T) {
	controllers := func() map[string]string {
		return a.processes(t, "weir-kafka-controller.service", "apart-1", "apart-4", "apart-5")
	}
	before := controllers()
	on(t, testenv.Machine{Stack: dedicatedStack, Name: "apart-5"}, "find /var/lib/weir/kafka-controller -mindepth 1 -delete")
	wantAll(t, a.mustOps(t, 10, "doctor", "--stack", dedicatedStack).all(), "is running without its data", "apart-5 --root -- systemctl stop weir-kafka-controller")
	wantAll(t, a.mustOps(t, 1, "roll", "--stack", dedicatedStack, "--only", "3004", "--yes", "--timeout", "5s").all(), "controller 3005 on apart-5 is running without its data")
	if after := controllers(); !maps.Equal(after, before) {
		t.Errorf("the controllers' processes are %v, were %v; want the same", after, before)
	}
	a.mustOps(t, 0, "exec", "--stack", dedicatedStack, "apart-5", "--root", "--", "systemctl", "stop", "weir-kafka-controller")
	a.mustOps(t, 0, "repair", "--stack", dedicatedStack, "--yes")
	a.mustOps(t, 0, "roll", "--stack", dedicatedStack, "--only", "3004,3005", "--yes")
}

// The suggested command must start units that systemd has unloaded.
func (a dedicatedCluster) testSuggestedStart(t *testing.T) {
	script := regexp.MustCompile("`ops exec --root -- sh -c '([^']*)'`").FindStringSubmatch(remedy.For(remedy.StartNodes).String())
	if script == nil {
		t.Fatal("the remedy has no script")
	}
	a.mustOps(t, 0, "exec", "--stack", dedicatedStack, "--root", "--", "sh", "-c",
		"systemctl stop --no-block 'weir-kafka*'; systemctl kill --signal=KILL 'weir-kafka*'; systemctl stop 'weir-kafka*'; systemctl reset-failed")
	a.mustOps(t, 0, "exec", "--stack", dedicatedStack, "--root", "--", "sh", "-c", script[1])
	eventually(t, "the cluster is healthy", func() bool {
		r, err := a.ops(t.Context(), "status", "--stack", dedicatedStack)
		return err == nil && r.code == 0
	})
}

// Broker-only settings are also written to the controllers' files, but must not restart the controllers.
func (a dedicatedCluster) testBrokerSetting(t *testing.T) {
	controllers := func() map[string]string {
		return a.processes(t, "weir-kafka-controller.service", "apart-2", "apart-3", "apart-5")
	}
	before, brokers := controllers(), a.brokers(t)
	set := strings.NewReplacer("CONTROLLERS", remainingControllers, "heap: 384m", "heap: 384m\n      config: {replica.fetch.wait.max.ms: 400}").Replace(dedicatedConfig)
	if err := a.write(dedicatedStack, set); err != nil {
		t.Fatal(err)
	}
	a.mustOps(t, 0, "up", "--stack", dedicatedStack, "--yes")
	if after := controllers(); !maps.Equal(after, before) {
		t.Errorf("the controllers' processes are %v, were %v; want the same", after, before)
	}
	if maps.Equal(a.brokers(t), brokers) {
		t.Error("no broker was restarted, and each reads the setting when it starts")
	}
	wantAll(t, a.mustOps(t, 0, "up", "--stack", dedicatedStack, "--yes", "--no-verify").all(), "no changes, checked in")
}
