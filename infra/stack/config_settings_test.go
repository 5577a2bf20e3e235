package stack_test

import (
	"maps"
	"strings"
	"testing"

	"weir/infra/stack"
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
			`kafka.config["inter.broker.protocol.version"]: is 3.0, which Pulumi passes on as 3; write it in quotes: "3.0"`},
		{"the same in quotes", "KAFKA", `inter.broker.protocol.version: "3.0"`, ""},
		{"a version that is a number as it stands", "KAFKA", "inter.broker.protocol.version: 3.9", ""},
		{"a rack that YAML takes for an octal number", "KAFKA", "broker.rack: 010",
			`is 010, which Pulumi passes on as 8; write it in quotes: "010"`},
		{"a rack with groups of digits", "KAFKA", "broker.rack: 1_0",
			`kafka.config["broker.rack"]: is 1_0, which YAML takes for the number 10; write it in quotes: "1_0"`},
		{"the same in quotes", "KAFKA", `broker.rack: "1_0"`, ""},
		{"a date", "ARGS", "from: 2026-01-02", `jobs[0].args["from"]: is 2026-01-02, which Pulumi passes on as 2026-01-02 00:00:00 +0000 UTC; write it in quotes`},
		{"a number in another spelling", "KAFKA", "log.cleaner.min.cleanable.ratio: 0.50", ""},
		{"a boolean in another spelling", "TOPIC", "preallocate: True", ""},
		{"a number with groups of digits", "TOPIC", "retention.ms: 604_800_000", ""},
		{"a setting of ZooKeeper", "ZOOKEEPER", "snapCount: 100000", ""},
		{"a value that ZooKeeper refuses", "ZOOKEEPER", "maxClientCnxns: many", `zookeeper.config["maxClientCnxns"]: is "many", which ZooKeeper refuses; write a whole number`},
		{"a boolean that YAML reads for the article's Kafka", "KAFKA", "delete.topic.enable: TRUE}, version: 0.8.2.1, brokers: {a: 0", ""},
		{"the same in quotes", "KAFKA", `delete.topic.enable: "TRUE"}, version: 0.8.2.1, brokers: {a: 0`,
			`is "TRUE", which Kafka refuses; write true or false`},
		{"a date for ZooKeeper", "ZOOKEEPER", "x: 2026-01-02", `zookeeper.config["x"]: is 2026-01-02`},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := strings.NewReplacer(c.place, c.setting, "ZOOKEEPER", "", "KAFKA", "", "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
			_, err := stack.ParseFile(source("demo"), []byte(file))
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
	c, err := stack.ParseFile(source("demo"), []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	want := stack.Settings{"min.cleanable.dirty.ratio": "0.5", "preallocate": "true", "retention.ms": "604800000"}
	if got := c.Topics[0].Config; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWarnings_IneffectiveBrokerSetting(t *testing.T) {
	for setting, want := range map[string]string{
		"log.retention.huors: 48":                    `kafka.config["log.retention.huors"]: is not a setting of Kafka 3.9.2; did you mean log.retention.hours?`,
		"leader.replication.throttled.rate: 1000000": "has no effect in the file; to limit a reassignment, use: ops topic reassign --throttle",
		"ssl.keystore.location: /etc/keys.p12":       "has no effect: with ZooKeeper, no listener has TLS",
		"my.own.metrics.reporter.address: here":      "",
	} {
		file := strings.NewReplacer("ZOOKEEPER", "", "KAFKA", setting, "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
		c, err := stack.ParseFile(source("demo"), []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		var warnings []string
		for _, w := range c.Warnings() {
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
		"min.insync.replicas: 3":        `kafka.config["min.insync.replicas"]: is 3, and there are 3 brokers: while one restarts, writes with acks=all are refused; write 2`,
		"min.insync.replicas: 2":        "",
		"default.replication.factor: 5": `kafka.config["default.replication.factor"]: is 5, and there are 3 brokers: no topic can be made with it; write 3`,
		"default.replication.factor: 3": "",
	} {
		c, err := stack.ParseFile(source("demo"), []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}, {name: b, address: 172.30.77.12, container: true}, {name: c, address: 172.30.77.13, container: true}]
    kafka: {mode: kraft, config: {`+setting+`}}
`))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if warned := c.Warnings(); len(warned) > 0 {
			got = warned.Err().Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", setting, got, want)
		}
	}
}

func TestWarnings_UnknownZooKeeperSetting(t *testing.T) {
	for setting, want := range map[string]string{
		"log.retention.hours: 48":      `zookeeper.config["log.retention.hours"]: is a setting of Kafka; write it under kafka.config`,
		"maxSessionTimeout: 5000":      `zookeeper.config["maxSessionTimeout"]: ends the sessions of brokers after 5000 ms`,
		"autopurge.purgeIntervall: 24": `zookeeper.config["autopurge.purgeIntervall"]: is not a setting of ZooKeeper; did you mean autopurge.purgeInterval?`,
	} {
		file := strings.NewReplacer("ZOOKEEPER", setting+", maxClientCnxns: 90", "KAFKA", "", "TOPIC", "", "ARGS", "").Replace(settingsTemplate)
		c, err := stack.ParseFile(source("demo"), []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Warnings().Err(); got == nil || !strings.Contains(got.Error(), want) || strings.Contains(got.Error(), "maxClientCnxns") {
			t.Errorf("got %v, want %s alone", got, want)
		}
	}
}

func TestWarnings_TwoNodeKRaftQuorum(t *testing.T) {
	file := "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n    kafka: {mode: kraft}\n"
	config, err := stack.ParseFile(stack.Source{Stack: "prod"}, []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	if got := config.Warnings().Err(); got == nil || !strings.Contains(got.Error(), "nobody leads the cluster while one of them is away") {
		t.Errorf("got %v, want that nobody leads while one is away", got)
	}
}
