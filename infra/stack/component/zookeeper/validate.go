package zookeeper

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
	"weir/provision/problem"
	"weir/provision/zookeeper"
)

const (
	defaultClientPort = 2181
	// maxMyID is ZooKeeper's limit, because the myid takes up one byte of a session ID.
	maxMyID = 255
)

// managedSettings maps each setting that weir manages to the stack file key to use instead.
var managedSettings = map[string]string{
	"clientPort": "zookeeper.clientPort", "dataDir": "zookeeper.dataDir",
	"tickTime": "zookeeper.tickTime", "initLimit": "zookeeper.initLimit", "syncLimit": "zookeeper.syncLimit",
	"dynamicConfigFile": "zookeeper.members", "4lw.commands.whitelist": "leave it unset, because the health checks depend on these commands",
}

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	z := c.Config.ZooKeeper
	c.Port("zookeeper.clientPort", &z.ClientPort, defaultClientPort)
	checkTiming(c, z)
	c.Service("zookeeper", config.ZooKeeperService(*z), managedSettings)
	configdef.Ensemble.Validate(configdef.ZooKeeper, "zookeeper.config", z.Config, &c.Problems)
	if len(z.Members) == 0 {
		z.Members = config.Numbered(c.Config.Machines, 1)
	}
	validate.IDs(c, "zookeeper.members", z.Members, 1, maxMyID)
}

// checkTiming applies defaults to the ports and timeouts that all ensemble members must agree on.
func checkTiming(c *validate.Checker, z *config.ZooKeeper) {
	defaults := zookeeper.Spec{}.WithDefaults()
	c.Port("zookeeper.peerPort", &z.PeerPort, defaults.PeerPort)
	c.Port("zookeeper.electionPort", &z.ElectionPort, defaults.ElectionPort)
	for _, f := range []struct {
		path         string
		value        *int
		defaultValue int
	}{
		{"zookeeper.tickTime", &z.TickTime, defaults.TickTime}, {"zookeeper.initLimit", &z.InitLimit, defaults.InitLimit},
		{"zookeeper.syncLimit", &z.SyncLimit, defaults.SyncLimit},
	} {
		if *f.value == 0 && !c.Undecodable[f.path] {
			*f.value = f.defaultValue
		}
		if *f.value < 0 {
			c.Add(f.path, "must be greater than 0, got %d; omit it to use the default of %d", *f.value, f.defaultValue)
		}
	}
}

// ValidateSpec implements [component.Server].
func (Component) ValidateSpec(c *validate.Checker) {
	spec, servers := c.Config.ZooKeeperSpec(), map[string][]string{}
	for _, m := range spec.Members {
		servers["members"] = append(servers["members"], m.Machine)
	}
	c.AddSpecProblems(validate.Section{Key: "zookeeper", Servers: servers}, zookeeper.Validate(spec))
}

// Warn warns about an even number of members, and about settings that would harm the brokers.
func (Component) Warn(c config.Config, w *component.Warnings) {
	z := c.ZooKeeper
	if len(z.Members)%2 == 0 {
		w.Quorum.Add("zookeeper.members", "%s", validate.EvenVotersWarning(len(z.Members), "members"))
	}
	if c.Kafka != nil {
		w.Ensemble = slices.Concat(w.Ensemble, settingWarnings(z, c.Kafka.Version), sessionTimeoutWarnings(z), validate.PlaintextSecrets("zookeeper", z.JVMOptions))
	}
}

// minSessionMillis is the shortest default ZooKeeper session timeout of any broker version: 6 s before Kafka
// 2.5, and 18 s since.
const minSessionMillis = 6000

// sessionTimeoutWarnings warns if ZooKeeper's maximum session timeout is too short for a broker to survive a
// pause. The maximum defaults to 20 ticks.
func sessionTimeoutWarnings(z *config.ZooKeeper) problem.List {
	var warnings problem.List
	maxTimeout, at := 20*z.TickTime, "zookeeper.tickTime"
	if n, err := strconv.Atoi(strings.TrimSpace(z.Config["maxSessionTimeout"])); err == nil {
		maxTimeout, at = n, `zookeeper.config["maxSessionTimeout"]`
	}
	if maxTimeout < minSessionMillis {
		warnings.Add(at, "limits broker sessions to %d ms, so a brief pause drops a broker from the cluster and writes fail; remove it to use the default", maxTimeout)
	}
	return warnings
}

// settingWarnings warns about ZooKeeper settings that are misspelled or belong to Kafka.
func settingWarnings(z *config.ZooKeeper, version string) problem.List {
	var warnings problem.List
	release := configdef.Of(version)
	for _, name := range slices.Sorted(maps.Keys(z.Config)) {
		at := fmt.Sprintf("zookeeper.config[%q]", name)
		near := configdef.Ensemble.Suggestion(configdef.ZooKeeper, name)
		switch {
		case configdef.Ensemble.Defines(configdef.ZooKeeper, name):
		case strings.Contains(name, ".") && !listener.IsSecuritySetting(name) && release.Defines(configdef.Broker, name):
			warnings.Add(at, "is a Kafka setting; move it to kafka.config")
		case near != "":
			warnings.Add(at, "unknown ZooKeeper setting%s", near)
		}
	}
	return warnings
}
