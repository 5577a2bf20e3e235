//go:build soak

package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// damageNet is shared with the tests of procedures, which never run at the same time.
var damageNet = strings.TrimSuffix(procedureSubnet, ".")

// oneMachine holds the edits that leave only k-1.
var oneMachine = []string{"      - {name: k-2", "#", "      - {name: k-3", "#", ", k-2: 2, k-3: 3", "", "replicationFactor: 3", "replicationFactor: 1"}

// startDamageCluster installs the cluster of the tests for recreated topics, after replacing pairs of strings in its stack file.
func startDamageCluster(t *testing.T, edits ...string) recreatedCluster {
	config := strings.NewReplacer("NET", damageNet, "VERSION", "4.4.0").Replace(recreatedConfig)
	c := recreatedCluster{reassignCluster{stack: stackName + "-damage", config: strings.NewReplacer(edits...).Replace(config)}, new([]string)}
	c.project = newProject(t, c.stack).withContainers(t, "k-", 3)
	for i := range strings.Count(c.config, "{name: k-") {
		c.brokers = append(c.brokers, fmt.Sprintf("%s.%d:9092", damageNet, 11+i))
	}
	if c.apply(t, c.config); t.Failed() {
		t.FailNow()
	}
	return c
}

func (c recreatedCluster) awaitInSync(t *testing.T) {
	t.Helper()
	c.run(t, 0, "verify --only brokers,partitions --exit-when-healthy --interval 1s --timeout 2m")
}

// wantRestarted checks on how many machines the broker has another process after do.
func (c recreatedCluster) wantRestarted(t *testing.T, want int, do func()) {
	t.Helper()
	const show = "systemctl show --property=MainPID weir-kafka"
	before := map[string]string{"k-1": c.on(t, "k-1", show), "k-2": c.on(t, "k-2", show), "k-3": c.on(t, "k-3", show)}
	do()
	if maps.DeleteFunc(before, func(name, pid string) bool { return c.on(t, name, show) == pid }); len(before) != want {
		t.Errorf("got new broker processes on %v, want %d", slices.Sorted(maps.Keys(before)), want)
	}
}

// followers returns the machines that do not have the active controller.
func (c recreatedCluster) followers(t *testing.T) []string {
	t.Helper()
	leader := regexp.MustCompile(`controller \d*(\d),`).FindStringSubmatch(c.run(t, 0, "verify --only brokers --exit-when-healthy --interval 1s --timeout 1m"))
	if leader == nil {
		t.Fatal("got no active controller, want one")
	}
	return slices.DeleteFunc([]string{"k-1", "k-2", "k-3"}, func(name string) bool { return name == "k-"+leader[1] })
}

func TestDamage_CombinedNodes_Soak(t *testing.T) {
	c := startDamageCluster(t)
	t.Run("time_zero", c.timeZero)
	t.Run("emptied_replica", c.emptiedReplica)
	t.Run("deleted_metadata_log", c.deletedMetadataLog)
	t.Run("partial_identity", c.partialIdentity)
	t.Run("corrupt_leader", c.corruptLeader)
	t.Run("harmful_setting", c.harmfulSetting)
	t.Run("killed_trial", c.killedTrial)
	t.Run("no_false_alarm", c.noFalseAlarm)
	t.Run("harmful_declared_setting", c.harmfulDeclaredSetting)
	t.Run("setting_of_another_tool", c.settingOfAnotherTool)
}

func TestDamage_DedicatedControllers_Soak(t *testing.T) {
	c := startDamageCluster(t, "      brokers:", "      controllers: {k-1: 3001, k-2: 3002, k-3: 3003}\n      controllerHeap: 256m\n      brokers:")
	t.Run("two_controllers_without_data", c.twoControllersWithoutData)
	t.Run("diverged_replica", c.divergedReplica)
}

func TestDamage_ZooKeeper_Soak(t *testing.T) {
	startDamageCluster(t, inZooKeeperMode...).harmfulSetting(t)
}

func TestDamage_UnfinishedSetup_Soak(t *testing.T) {
	c := startDamageCluster(t, oneMachine...)
	c.on(t, "k-1", `dpkg --purge prometheus prometheus-node-exporter && echo 'Dir::Etc::SourceList "/dev/null"; Dir::Etc::SourceParts "/dev/null";' >/etc/apt/apt.conf.d/99offline`)
	if err := c.write(c.stack, strings.Replace(c.config, "      brokers:", "      tls: {}\n      security: {}\n      brokers:", 1)+"    monitoring: {}\n"); err != nil {
		t.Fatal(err)
	}
	const missing, open = "weir-prometheus.service is declared but not running", "unauthenticated clients are still accepted"
	wantAll(t, c.run(t, 10, "up --yes"), missing, open, "warning  machines", "FAILED   access")
	wantAll(t, c.run(t, 10, "verify --only access"), open)
	wantAll(t, c.run(t, 10, "verify --only machines"), missing)
	wantAll(t, c.run(t, 10, "status"), "NOT healthy", "weir-prometheus.service on k-1")
	doctor := c.run(t, 10, "doctor")
	wantAll(t, doctor, missing, open)
	wantNone(t, doctor, "all declared services are running")
	wantAll(t, c.run(t, 10, "repair --yes"), missing, open)
}

func (c recreatedCluster) deletedMetadataLog(t *testing.T) {
	followers := c.followers(t)
	found, stop := followers[0]+" is running without its data", followers[0]+" --root -- systemctl stop weir-kafka"
	c.on(t, followers[0], "rm -r /var/lib/weir/kafka/__cluster_metadata-0")
	c.wantRestarted(t, 0, func() {
		wantAll(t, c.run(t, 10, "doctor"), found, stop)
		wantAll(t, c.run(t, 10, "verify --only brokers"), found)
		wantAll(t, c.run(t, 1, "roll --yes --only "+followers[1]), found, stop)
	})
	c.wantRestarted(t, 1, func() {
		c.on(t, followers[0], "systemctl stop weir-kafka")
		c.run(t, 0, "repair --yes --no-verify")
		c.awaitInSync(t)
	})
}

func (c recreatedCluster) partialIdentity(t *testing.T) {
	const file = kafkaData + "/meta.properties"
	c.on(t, "k-1", "cp "+file+" /root/identity && truncate -s 20 "+file)
	defer c.on(t, "k-1", "cat /root/identity >"+file)
	c.wantRestarted(t, 0, func() {
		wantAll(t, c.run(t, 0, "roll --dry-run"), "would be refused", file+" is incomplete")
		wantAll(t, c.run(t, 1, "roll --yes"), "nothing was restarted", file+" is incomplete")
	})
}

func (c recreatedCluster) twoControllersWithoutData(t *testing.T) {
	const stop = " --root -- systemctl stop weir-kafka-controller"
	followers := c.followers(t)
	for _, name := range followers {
		c.on(t, name, "find /var/lib/weir/kafka-controller -mindepth 1 -delete")
	}
	doctor := c.run(t, 10, "doctor")
	wantAll(t, doctor, followers[0]+stop)
	wantNone(t, doctor, followers[1]+stop)
	c.on(t, followers[0], "systemctl stop weir-kafka-controller")
	first := c.run(t, 1, "repair --yes --no-verify")
	wantAll(t, first, followers[1]+stop)
	wantNone(t, first, "timed out after")
	c.on(t, followers[1], "systemctl stop weir-kafka-controller")
	c.run(t, 0, "repair --yes --no-verify")
	c.awaitInSync(t)
}
