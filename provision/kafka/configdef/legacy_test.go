package configdef

import (
	"strings"
	"testing"

	"weir/provision/problem"
)

func TestCheck_Kafka08AndZooKeeper(t *testing.T) {
	for _, c := range []struct {
		version, name, value, message string
		scope                         Scope
	}{
		{"0.8.2.1", "log.cleaner.enable", "true", "", Broker},
		{"0.8.2.1", "log.cleaner.enable", "TRUE", "must be true or false", Broker}, // case-sensitive in VerifiableProperties.getBoolean
		{"0.8.2.1", "num.io.threads", "0", "must be at least 1", Broker},
		{"0.8.2.1", "num.io.threads", "4294967296", "must be an integer between", Broker},
		{"0.8.2.1", "unclean.leader.election.enable", "False", "", Topic},
		{"0.8.2.1", "retention.ms", "a week", "must be an integer", Topic},
		{"zookeeper", "maxClientCnxns", "many", "must be an integer", ZooKeeper},
		{"zookeeper", "syncEnabled", "TRUE", "", ZooKeeper},
		{"zookeeper", "syncEnabled", "on", "must be true or false", ZooKeeper},
		{"zookeeper", "snapCount", "100000", "", ZooKeeper},
	} {
		message := ""
		if err := Of(c.version).Check(c.scope, c.name, c.value); err != nil {
			message = err.Error()
		}
		if !strings.HasPrefix(message, c.message) || c.message == "" && message != "" {
			t.Errorf("%s: %s=%q: got %q, want %q", c.version, c.name, c.value, message, c.message)
		}
	}
}

func TestNear_SuggestsZooKeeperSetting(t *testing.T) {
	for name, near := range map[string]string{
		"autopurge.purgeIntervall": "; did you mean autopurge.purgeInterval?",
		"maxclientcnxns":           "; did you mean maxClientCnxns?",
		"zookeeper.snapCount":      "; did you mean snapCount?",
		"snapCount":                "",
		"authProvider.1":           "",
		"a.plugins.own":            "",
	} {
		if got := Ensemble.Suggestion(ZooKeeper, name); got != near {
			t.Errorf("%s: got %q, want %q", name, got, near)
		}
	}
}

func TestValidate_TopicSettingsDependOnVersion(t *testing.T) {
	for _, c := range []struct {
		version, name, value string
		refused              bool
	}{
		{"0.8.2.1", "message.timestamp.type", "CreateTime", true},
		{"3.9.2", "message.timestamp.type", "CreateTime", false},
		{"3.9.2", "max.decompressed.message.bytes", "1000000", true},
		{"4.4.0", "max.decompressed.message.bytes", "1000000", false},
		{"3.9.2", "segment.bytes", "65536", false},
		{"4.4.0", "segment.bytes", "65536", true},
	} {
		var problems problem.List
		Of(c.version).Validate(Topic, "config", map[string]string{c.name: c.value}, &problems)
		if refused := len(problems) > 0; refused != c.refused {
			t.Errorf("Kafka %s: %s=%s: refused %t, want %t: %v", c.version, c.name, c.value, refused, c.refused, problems)
		}
	}
}
