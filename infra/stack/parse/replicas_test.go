package parse_test

import (
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
	"weir/provision/problem"
)

func TestWarnings_TopicNeedsAllReplicas(t *testing.T) {
	for _, c := range []struct{ name, config, topic, jobs, line, want string }{
		{"three replicas", "{}", "{name: clicks}", "", "", ""},
		{"two replicas, both required", "{}", "{name: clicks, replicationFactor: 2}", "", "line 6: topics[0]: ",
			"requires every replica to be in sync for acks=all writes (it has 2 replicas), so those writes fail whenever one of its brokers is down or restarting; set min.insync.replicas=1 in the topic's config, or set needsAllReplicas: true"},
		{"two replicas, one required", "{}", `{name: clicks, replicationFactor: 2, config: {min.insync.replicas: 1}}`, "", "", ""},
		{"three required", "{}", `{name: clicks, config: {min.insync.replicas: 3}}`, "", "line 6: topics[0]: ", "set min.insync.replicas=2"},
		{"three required on purpose", "{}", `{name: clicks, config: {min.insync.replicas: 3}, needsAllReplicas: true}`, "", "", ""},
		{"job output inherits the replication factor", "{}", `{name: clicks, replicationFactor: 2, config: {min.insync.replicas: 1}}`,
			"{name: popular, kind: popularity, topic: clicks, machine: a}", "line 7: jobs[0]: ", "topic clicks.popularity requires every replica to be in sync for acks=all writes (it has 2 replicas)"},
		{"offsets", "{offsets.topic.replication.factor: 2}", "{name: clicks}", "", `line 5: kafka.config["offsets.topic.replication.factor"]: `, "consumers cannot commit offsets"},
		{"transactions", "{transaction.state.log.min.isr: 3}", "{name: clicks}", "", `line 5: kafka.config["transaction.state.log.min.isr"]: `, "transactions cannot start or complete"},
	} {
		file := []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}, {name: b, address: 172.30.77.12, container: true}, {name: c, address: 172.30.77.13, container: true}]
    # the brokers
    kafka: {mode: kraft, config: ` + c.config + `}
    topics: [` + c.topic + `]
    jobs: [` + c.jobs + `]
`)
		config, err := parse.File(parsetest.Source("demo"), file)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		got := ""
		if warned := stackfile.Located(file, catalog.Warnings(config)); len(warned) > 0 {
			got = warned[0].String()
		}
		if !strings.HasPrefix(got, c.line) || !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q with %q", c.name, got, c.line, c.want)
		}
	}
}

func TestWarnings_ProducerOnCompactedTopic(t *testing.T) {
	for _, c := range []struct{ brokers, topic, want string }{
		{"", "", ""},
		{"", "{cleanup.policy: delete}", ""},
		{"", `{cleanup.policy: "delete, compact"}`, `line 5: topics[0].config["cleanup.policy"]: with the cleanup policy delete, compact, topic clicks rejects records without a key, so job writer (jobs[0]) will fail because its records have no key; set the policy to delete`},
		{"{log.cleanup.policy: compact}", "", `line 4: kafka.config["log.cleanup.policy"]: with the cleanup policy compact`},
		{"{log.cleanup.policy: compact}", "{cleanup.policy: delete}", ""},
	} {
		file := []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {mode: kraft, config: ` + c.brokers + `}
    topics: [{name: clicks, config: ` + c.topic + `}]
    jobs: [{name: writer, kind: producer, topic: clicks, machine: a}]
`)
		config, err := parse.File(parsetest.Source("demo"), file)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if warned := stackfile.Located(file, catalog.Warnings(config)); len(warned) > 0 {
			got = warned.Err().Error()
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("brokers %s, topic %s: got %q, want %q", c.brokers, c.topic, got, c.want)
		}
	}
}

func TestUnsafe_InternalTopicWithFewReplicas(t *testing.T) {
	const path = `kafka.config["offsets.topic.replication.factor"]`
	for name, c := range map[string]struct {
		kafka           string
		unsafe, warning bool
	}{
		"three of three": {"config: {offsets.topic.replication.factor: 3}", false, false},
		"one of three":   {"config: {offsets.topic.replication.factor: 1}", true, false},
		"one of one":     {"brokers: {a: 0}, config: {offsets.topic.replication.factor: 1}", false, false},
		"adopted":        {"adopt: true, config: {offsets.topic.replication.factor: 1}", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			src := parsetest.Source("test")
			src.Cluster = []byte(`{ssh: {agent: true, insecureIgnoreHostKey: true}, zookeeper: {},
machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}],
kafka: {allowAnonymous: true, ` + c.kafka + `}}`)
			config, err := parse.Cluster(src)
			if err != nil {
				t.Fatal(err)
			}
			matches := func(p problem.Problem) bool { return p.Path == path && strings.Contains(p.Message, "ops verify") }
			if got := slices.ContainsFunc(catalog.Unsafe(config), matches); got != c.unsafe {
				t.Errorf("got the problems %v, want a rejection: %t", catalog.Unsafe(config), c.unsafe)
			}
			if got := slices.ContainsFunc(catalog.Warnings(config), matches); got != c.warning {
				t.Errorf("got the warnings %v, want one: %t", catalog.Warnings(config), c.warning)
			}
		})
	}
}
