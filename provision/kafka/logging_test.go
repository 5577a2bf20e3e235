package kafka_test

import (
	"maps"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/testenv/golden"
)

func mustStates(t *testing.T, s kafka.Spec) map[string]machine.State {
	t.Helper()
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	return states
}

// readBack returns the spec that is read from a machine's files.
func readBack(t *testing.T, version string, state machine.State) kafka.Spec {
	t.Helper()
	texts := map[string]string{}
	for _, f := range state.Files {
		texts[f.Path] = f.Content
	}
	read, err := kafka.Read(texts, version, "")
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func TestLogLevels_RenderedAndReadBack(t *testing.T) {
	for name, s := range map[string]kafka.Spec{"log4j.properties": kafkatest.Spec(), "log4j2.properties": kafkatest.Dedicated()} {
		t.Run(name, func(t *testing.T) {
			s.LogLevels = map[string]string{"root": "warn", "kafka.request.logger": "DEBUG", "org.apache.kafka.raft": "TRACE", "kafka.log.LogManager$": "ERROR"}
			states := mustStates(t, s)
			text := kafkatest.File(t, states["m1"], name).Content
			golden.Compare(t, "levels/"+name, text)
			for machine, state := range states {
				if got := kafkatest.File(t, state, name).Content; got != text {
					t.Errorf("%s has a different file:\n%s", machine, got)
				}
			}
			s.LogLevels["root"] = "WARN"
			if got := readBack(t, s.WithDefaults().Version, states["m2"]).LogLevels; !maps.Equal(got, s.LogLevels) {
				t.Errorf("read back %v, want %v", got, s.LogLevels)
			}
		})
	}
}

func TestLogLevels_LiveOnlyIfKafkaSupportsIt(t *testing.T) {
	old := kafkatest.Spec()
	old.Version = "0.8.2.1"
	if live, nodes := kafkatest.File(t, mustStates(t, old)["m1"], "log4j.properties").Live, old.LoggingNodes(); live != nil || nodes != nil {
		t.Errorf("Kafka 0.8 has the live keys %q and the nodes %v, want none", live, nodes)
	}
	nodes := kafkatest.Dedicated().LoggingNodes()
	if len(nodes) != 6 || nodes[0].Address != "192.168.1.1:9092" || nodes[3].Address != "192.168.1.1:9093" || nodes[3].String() != "controller 3001" {
		t.Errorf("got %#v, want three brokers and three controllers", nodes)
	}
}

func TestLogLevels_Invalid(t *testing.T) {
	for _, c := range []struct{ logger, level, want string }{
		{"kafka", "OFF", `logLevels["kafka"]: invalid log level "OFF"`},
		{"kafka", "DEBUG, file", "invalid log level"},
		{"rootLogger", "DEBUG", "the root logger is named root"},
		{"a=b\nlog4j.x", "DEBUG", "must be root, or a Java package or class"},
		{"${env:HOME}", "DEBUG", "must be root, or a Java package or class"},
	} {
		s := kafkatest.Spec()
		s.LogLevels = map[string]string{c.logger: c.level}
		if err := kafka.Validate(s).Err(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %q: got %v, want %q", c.logger, c.level, err, c.want)
		}
	}
}

func TestLoggingNodes_OmitsNodesWithOwnLoggingFile(t *testing.T) {
	s := kafkatest.Dedicated()
	s.JVMOptions = "-Dlog4j2.configurationFile=/etc/custom/log4j2.yaml"
	s.Overrides = []kafka.Override{{Machines: []string{"m2"}, JVMOptions: "-XX:+UseG1GC"}}
	if nodes := s.LoggingNodes(); len(nodes) != 1 || nodes[0].Machine != "m2" {
		t.Errorf("got %v, want only the broker on m2", nodes)
	}
}
