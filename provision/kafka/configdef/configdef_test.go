package configdef

import (
	"strings"
	"testing"

	"weir/provision/problem"
)

var release = Of("3.9.2")

func TestEqual_MatchesKafkaParsing(t *testing.T) {
	for _, c := range []struct {
		scope      Scope
		name, a, b string
		equal      bool
	}{
		{Topic, "cleanup.policy", "compact, delete", "compact,delete", true},
		{Topic, "cleanup.policy", "compact,delete", "delete,compact", false},
		{Topic, "cleanup.policy", "delete,delete", "delete", true},
		{Topic, "min.cleanable.dirty.ratio", "0.50", "0.5", true},
		{Topic, "preallocate", "False", "false", true},
		{Topic, "preallocate", "false", "true", false},
		{Topic, "retention.ms", " 0100 ", "100", true},
		{Topic, "retention.ms", "-1", "1", false},
		{Broker, "inter.broker.protocol.version", "3.0", "3", false},
		{Broker, "a.plugin's", "0.50", "0.5", false},
	} {
		if got := release.Equal(c.scope, c.name, c.a, c.b); got != c.equal {
			t.Errorf("%s: %q and %q: equal %t, want %t", c.name, c.a, c.b, got, c.equal)
		}
	}
	if (Release{}).Equal(Topic, "preallocate", "False", "false") {
		t.Error("a release without a table knows types")
	}
}

func TestCheck_RejectsInvalidValues(t *testing.T) {
	for _, c := range []struct {
		scope                Scope
		name, value, message string
	}{
		{Broker, "log.preallocate", "no", "must be true or false"},
		{Broker, "log.preallocate", " TRUE ", ""},
		{Broker, "num.io.threads", "0", "must be at least 1"},
		{Broker, "num.io.threads", "eight", "must be an integer"},
		{Broker, "num.io.threads", "2147483648", "must be an integer between -2147483648 and 2147483647"},
		{Broker, "log.cleaner.min.cleanable.ratio", "1.5", "must be at most 1"},
		{Broker, "compression.type", "zip", "must be one of uncompressed, zstd"},
		{Broker, "inter.broker.protocol.version", "3", `must be a quoted Kafka version, such as "3.0"`},
		{Broker, "inter.broker.protocol.version", "3.9-IV0", ""},
		{Topic, "cleanup.policy", "compact, delete", ""},
		{Topic, "cleanup.policy", "compact, keep", "must be one of compact, delete"},
		{Broker, "a.plugin's", "anything", ""},
	} {
		message := ""
		if err := release.Check(c.scope, c.name, c.value); err != nil {
			message = err.Error()
		}
		if !strings.HasPrefix(message, c.message) || c.message == "" && message != "" {
			t.Errorf("%s=%q: got %q, want %q", c.name, c.value, message, c.message)
		}
	}
}

func TestValidate_RejectsUnknownTopicSetting(t *testing.T) {
	for name, near := range map[string]string{
		"retention.sm":        "did you mean retention.ms?",
		"log.retention.bytes": "did you mean retention.bytes?",
		"retention.hours":     "the topic-level equivalent is retention.ms, in milliseconds",
		"log.retention.hours": "the topic-level equivalent is retention.ms, in milliseconds",
	} {
		var problems problem.List
		release.Validate(Topic, "config", map[string]string{name: "1", "retention.ms": "1"}, &problems)
		if want := `config["` + name + `"]: unknown topic setting; ` + near; len(problems) != 1 || problems[0].String() != want {
			t.Errorf("got %v, want %s", problems, want)
		}
	}
	var problems problem.List
	release.Validate(Broker, "config", map[string]string{"retention.sm": "1"}, &problems)
	if len(problems) > 0 {
		t.Errorf("a broker's plugin has no settings of its own: %v", problems)
	}
}

func TestValidate_LeavesNewSettingsToAnotherPatchRelease(t *testing.T) {
	for _, c := range []struct {
		version, name, value string
		valid                bool
	}{
		{"4.4.0", "added.by.a.security.fix", "1", false},
		{"4.4.1", "added.by.a.security.fix", "1", true},
		{"4.4.1", "retention.msec", "1", false},
		{"4.4.1", "retention.ms", "soon", false},
	} {
		var problems problem.List
		Of(c.version).Validate(Topic, "config", map[string]string{c.name: c.value}, &problems)
		if (len(problems) == 0) != c.valid {
			t.Errorf("Kafka %s, %s=%s: got %v, want it valid: %t", c.version, c.name, c.value, problems, c.valid)
		}
	}
}
