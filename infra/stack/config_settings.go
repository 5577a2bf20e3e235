package stack

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/encoding"
	pulumi "github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/workspace"

	"weir/provision/configdef"
	"weir/provision/kafka"
	"weir/provision/problem"
)

// ineffectiveSettingWarnings warns about broker settings that have no effect in server.properties.
func ineffectiveSettingWarnings(k *Kafka) problem.List {
	var warnings problem.List
	release := configdef.Of(k.Version)
	for _, name := range slices.Sorted(maps.Keys(k.Config)) {
		at := fmt.Sprintf("kafka.config[%q]", name)
		near := release.Near(configdef.Broker, name)
		own := len(k.Listeners) > 0
		switch secures := !own && kafka.IsSecuritySetting(name); {
		case !own && strings.Contains(name, "sasl."):
			warnings.Add(at, "has no effect because no listener uses SASL")
		case secures && k.TLS == nil && k.Mode == string(kafka.KRaft):
			warnings.Add(at, "has no effect because no listener uses TLS; enable TLS with kafka.tls: {}")
		case secures && k.TLS == nil:
			warnings.Add(at, "has no effect because weir does not configure TLS listeners in ZooKeeper mode")
		case release.Knows(configdef.Broker, name):
		case strings.HasSuffix(name, ".replication.throttled.rate"):
			warnings.Add(at, "has no effect in server.properties; to throttle a reassignment, use `ops topic reassign --throttle`")
		case near != "":
			warnings.Add(at, "unknown broker setting for Kafka %s%s", k.Version, near)
		}
	}
	return warnings
}

// minSessionMillis is the shortest default ZooKeeper session timeout of any broker version: 6 s before Kafka
// 2.5, and 18 s since.
const minSessionMillis = 6000

// sessionTimeoutWarnings warns if ZooKeeper's maximum session timeout is too short for a broker to survive a
// pause. The maximum defaults to 20 ticks.
func sessionTimeoutWarnings(z *ZooKeeper) problem.List {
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

// replicaCountWarnings warns about replica settings that exceed the number of brokers or leave no room for a
// restart.
func replicaCountWarnings(k *Kafka) problem.List {
	var warnings problem.List
	number := func(name string) int {
		n, _ := strconv.Atoi(strings.TrimSpace(k.Config[name])) // non-numeric values are rejected elsewhere
		return n
	}
	brokers := len(k.Brokers)
	if n := number("min.insync.replicas"); n >= brokers && brokers > 1 {
		warnings.Add(`kafka.config["min.insync.replicas"]`, "a value of %d with %d brokers makes writes with acks=all fail whenever a broker restarts; use %d", n, brokers, brokers-1)
	}
	if n := number("default.replication.factor"); n > brokers {
		warnings.Add(`kafka.config["default.replication.factor"]`, "%d exceeds the number of brokers (%d), so topics cannot be created with the default; use %d", n, brokers, brokers)
	}
	return warnings
}

// zookeeperSettingWarnings warns about ZooKeeper settings that are misspelled or belong to Kafka.
func zookeeperSettingWarnings(z *ZooKeeper, version string) problem.List {
	var warnings problem.List
	release := configdef.Of(version)
	for _, name := range slices.Sorted(maps.Keys(z.Config)) {
		at := fmt.Sprintf("zookeeper.config[%q]", name)
		near := configdef.Ensemble.Near(configdef.ZooKeeper, name)
		switch {
		case configdef.Ensemble.Knows(configdef.ZooKeeper, name):
		case strings.Contains(name, ".") && !kafka.IsSecuritySetting(name) && release.Knows(configdef.Broker, name):
			warnings.Add(at, "is a Kafka setting; move it to kafka.config")
		case near != "":
			warnings.Add(at, "unknown ZooKeeper setting%s", near)
		}
	}
	return warnings
}

// roundTrip returns the config as the program will receive it. Pulumi normalizes YAML numbers and dates, for
// example 3.0 to 3, so the file is passed through Pulumi's own parser. Settings whose meaning would change are
// reported as problems.
func roundTrip(src Source, written Config, file []byte) (Config, problem.List) {
	var problems problem.List
	const name = "weir"
	project := &workspace.Project{Name: name}
	read, err := workspace.LoadProjectStackBytes(nil, project, file, src.Stack, encoding.YAML)
	if err != nil {
		problems.Add("", "Pulumi cannot parse Pulumi.%s.yaml: %v", src.Stack, err)
		return written, problems
	}
	text, err := read.Config[pulumi.MustMakeKey(name, keyCluster)].Value(pulumi.NopDecrypter)
	if err != nil {
		problems.Add(namespace+keyCluster, "cannot be parsed by Pulumi: %v", err)
		return written, problems
	}
	src.Cluster = []byte(text)
	passed, found := parse(src)
	arrives := passed.settings()
	for at, settings := range written.settings() {
		for _, name := range slices.Sorted(maps.Keys(settings.values)) {
			value, now := settings.values[name], arrives[at].values[name]
			if value != now && !settings.same(name, value, now) {
				problems.Add(fmt.Sprintf("%s[%q]", at, name), "Pulumi would convert %s to %s; quote it: %q", value, now, value)
			}
		}
	}
	if len(problems) == 0 {
		return passed, found
	}
	slices.SortFunc(problems, func(a, b problem.Problem) int { return strings.Compare(a.Path, b.Path) })
	return written, problems
}

// grouped rejects digit separators in string settings. YAML parses them as numbers, so a rack named 1_0 would
// become 10.
func (c *checker) grouped(written map[string]string) {
	all := c.config.settings()
	for _, at := range slices.Sorted(maps.Keys(all)) {
		settings := all[at]
		for _, name := range slices.Sorted(maps.Keys(settings.values)) {
			was, ok := written[join(at, name)]
			if ok && settings.textual != nil && settings.textual(name) {
				c.add(join(at, name), "YAML parses %s as the number %s; quote it: %q", was, settings.values[name], was)
			}
		}
	}
}

// settingsSection is one settings map in the config.
type settingsSection struct {
	values Settings
	// textual reports whether a setting is a string. It is nil if the types are unknown.
	textual func(name string) bool
}

// settings returns all pass-through settings maps, keyed by config path.
func (c Config) settings() map[string]settingsSection {
	all := map[string]settingsSection{}
	if c.ZooKeeper != nil {
		all["zookeeper.config"] = settingsSection{values: c.ZooKeeper.Config}
	}
	if c.Spark != nil {
		all["spark.config"] = settingsSection{values: c.Spark.Config}
	}
	if c.Kafka != nil {
		release := configdef.Of(c.Kafka.Version)
		textual := func(name string) bool { return release.Textual(configdef.Broker, name) }
		all["kafka.config"], all["kafka.controllerConfig"] = settingsSection{c.Kafka.Config, textual}, settingsSection{c.Kafka.ControllerConfig, textual}
		for i, t := range c.Topics {
			all[fmt.Sprintf("topics[%d].config", i)] = settingsSection{t.Config, func(name string) bool { return release.Textual(configdef.Topic, name) }}
		}
	}
	for i, j := range c.Jobs {
		all[fmt.Sprintf("jobs[%d].args", i)] = settingsSection{values: j.Args}
		all[fmt.Sprintf("jobs[%d].config", i)] = settingsSection{values: j.Config}
		arguments := Settings{}
		for n, text := range j.Arguments {
			arguments[strconv.Itoa(n)] = text
		}
		all[fmt.Sprintf("jobs[%d].arguments", i)] = settingsSection{arguments, func(string) bool { return true }}
	}
	return all
}

// same reports whether two spellings of a number or boolean are equivalent. It is always false for string
// settings.
func (s settingsSection) same(name, a, b string) bool {
	if s.textual != nil && s.textual(name) {
		return false
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return strings.EqualFold(a, b) || errX == nil && errY == nil && x == y
}
