package parse_test

import (
	"maps"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

// settingsTemplate is a stack file with a placeholder in each settings map.
const settingsTemplate = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1, hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ1Ch8H0KzGZCr0Wq0Yx3z8dHqfQ8N3hTjAQgqkHk4Vv}]
    ssh: {agent: true}
    zookeeper: {config: {ZOOKEEPER}}
    kafka: {config: {KAFKA}}
    topics: [{name: t, replicationFactor: 1, config: {TOPIC}}]
    jobs: [{name: p, kind: producer, machine: a, topic: t, args: {ARGS}}]
`

func TestParseFile_RejectsSettingsThatPulumiAlters(t *testing.T) {
	for _, c := range []struct{ name, place, setting, want string }{
		{"a version that Pulumi shortens", "KAFKA", "inter.broker.protocol.version: 3.0",
			`kafka.config["inter.broker.protocol.version"]: Pulumi would convert 3.0 to 3; quote it: "3.0"`},
		{"the same in quotes", "KAFKA", `inter.broker.protocol.version: "3.0"`, ""},
		{"a version that Pulumi preserves", "KAFKA", "inter.broker.protocol.version: 3.9", ""},
		{"a rack that YAML parses as octal", "KAFKA", "broker.rack: 010",
			`Pulumi would convert 010 to 8; quote it: "010"`},
		{"a rack with digit separators", "KAFKA", "broker.rack: 1_0",
			`kafka.config["broker.rack"]: YAML parses 1_0 as the number 10; quote it: "1_0"`},
		{"the same in quotes", "KAFKA", `broker.rack: "1_0"`, ""},
		{"a date", "ARGS", "from: 2026-01-02", `jobs[0].args["from"]: Pulumi would convert 2026-01-02 to 2026-01-02 00:00:00 +0000 UTC; quote it`},
		{"a number in non-canonical form", "KAFKA", "log.cleaner.min.cleanable.ratio: 0.50", ""},
		{"a boolean in non-canonical form", "TOPIC", "preallocate: True", ""},
		{"a number with digit separators", "TOPIC", "retention.ms: 604_800_000", ""},
		{"a ZooKeeper setting", "ZOOKEEPER", "snapCount: 100000", ""},
		{"an invalid ZooKeeper value", "ZOOKEEPER", "maxClientCnxns: many", `zookeeper.config["maxClientCnxns"]: "many" is not a valid value for this ZooKeeper setting: must be an integer`},
		{"an uppercase boolean for Kafka 0.8", "KAFKA", "delete.topic.enable: TRUE}, version: 0.8.2.1, brokers: {a: 0", ""},
		{"the same in quotes", "KAFKA", `delete.topic.enable: "TRUE"}, version: 0.8.2.1, brokers: {a: 0`,
			`"TRUE" is not a valid value for this Kafka setting: must be true or false`},
		{"a date for ZooKeeper", "ZOOKEEPER", "x: 2026-01-02", `zookeeper.config["x"]: Pulumi would convert 2026-01-02`},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := strings.NewReplacer(c.place, c.setting, "ZOOKEEPER", "", "KAFKA", "", "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
			_, err := parse.File(parsetest.Source("demo"), []byte(file))
			if err == nil && c.want != "" || err != nil && (c.want == "" || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

// ParseFile must see the same values as the program. Otherwise the cluster would always appear out of date.
func TestParseFile_NormalizesSettingsLikePulumi(t *testing.T) {
	const settings = "min.cleanable.dirty.ratio: 0.50, preallocate: TRUE, retention.ms: 604_800_000"
	file := strings.NewReplacer("ZOOKEEPER", "", "KAFKA", "", "TOPIC", settings, "ARGS", "").Replace(settingsTemplate)
	c, err := parse.File(parsetest.Source("demo"), []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	want := config.Settings{"min.cleanable.dirty.ratio": "0.5", "preallocate": "true", "retention.ms": "604800000"}
	if got := c.Topics[0].Config; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWarnings_IneffectiveBrokerSetting(t *testing.T) {
	for setting, want := range map[string]string{
		"log.retention.huors: 48":                                            `kafka.config["log.retention.huors"]: unknown broker setting for Kafka 3.9.2; did you mean log.retention.hours?`,
		"leader.replication.throttled.rate: 1000000":                         "",
		"leader.replication.throttled.rate: 1MB":                             "has no effect unless it is a positive number of bytes per second",
		"ssl.keystore.location: /etc/keys.p12":                               "has no effect because weir does not configure TLS listeners in ZooKeeper mode",
		"broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000": "can expire the sessions",
		"my.own.metrics.reporter.address: here":                              "",
	} {
		file := strings.NewReplacer("ZOOKEEPER", "", "KAFKA", setting, "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
		c, err := parse.File(parsetest.Source("demo"), []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		var warnings []string
		for _, w := range catalog.Warnings(c) {
			if strings.HasPrefix(w.Path, "kafka.config") {
				warnings = append(warnings, w.String())
			}
		}
		if got := strings.Join(warnings, "; "); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", setting, got, want)
		}
	}
}

func TestWarnings_TooManyReplicasForBrokerCount(t *testing.T) {
	for setting, want := range map[string]string{
		"min.insync.replicas: 3":        `kafka.config["min.insync.replicas"]: a value of 3 with 3 brokers makes writes with acks=all fail whenever a broker restarts; use 2`,
		"min.insync.replicas: 2":        "",
		"default.replication.factor: 5": `kafka.config["default.replication.factor"]: 5 exceeds the number of brokers (3), so topics cannot be created with the default; use 3`,
		"default.replication.factor: 3": "",
	} {
		c, err := parse.File(parsetest.Source("demo"), []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}, {name: b, address: 172.30.77.12, container: true}, {name: c, address: 172.30.77.13, container: true}]
    kafka: {mode: kraft, config: {`+setting+`}}
`))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if warned := catalog.Warnings(c); len(warned) > 0 {
			got = warned.Err().Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", setting, got, want)
		}
	}
}

func TestWarnings_UnknownZooKeeperSetting(t *testing.T) {
	for setting, want := range map[string]string{
		"log.retention.hours: 48":      `zookeeper.config["log.retention.hours"]: is a Kafka setting; move it to kafka.config`,
		"maxSessionTimeout: 5000":      `zookeeper.config["maxSessionTimeout"]: limits broker sessions to 5000 ms`,
		"autopurge.purgeIntervall: 24": `zookeeper.config["autopurge.purgeIntervall"]: unknown ZooKeeper setting; did you mean autopurge.purgeInterval?`,
	} {
		file := strings.NewReplacer("ZOOKEEPER", setting+", maxClientCnxns: 90", "KAFKA", "", "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
		c, err := parse.File(parsetest.Source("demo"), []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		got := catalog.Warnings(c).Err()
		if got == nil || !strings.Contains(got.Error(), want) || strings.Contains(got.Error(), "maxClientCnxns") {
			t.Errorf("got %v, want %s alone", got, want)
		}
	}
}

func TestWarnings_TwoNodeKRaftQuorum(t *testing.T) {
	file := "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n    kafka: {mode: kraft}\n"
	config, err := parse.File(config.Source{Stack: "prod"}, []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	if got := catalog.Warnings(config).Err(); got == nil || !strings.Contains(got.Error(), "the quorum is lost whenever one is down") {
		t.Errorf("got %v, want a warning about losing the quorum", got)
	}
}
