package config

import (
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

func TestSettingOf_ReportsSource(t *testing.T) {
	synonym := func(value string) []*sarama.ConfigSynonym {
		return []*sarama.ConfigSynonym{{ConfigName: "k", ConfigValue: value, Source: sarama.SourceStaticBroker}}
	}
	for name, c := range map[string]struct {
		entry sarama.ConfigEntry
		want  Setting
	}{
		"from the file": {
			sarama.ConfigEntry{Name: "k", Value: "1", ReadOnly: true, Source: sarama.SourceStaticBroker, Synonyms: synonym("1")},
			Setting{Name: "k", Value: "1", Source: "file", ReadOnly: true},
		},
		"dynamic override of the file": {
			sarama.ConfigEntry{Name: "k", Value: "2", Source: sarama.SourceDynamicBroker, Synonyms: synonym("1")},
			Setting{Name: "k", Value: "2", Source: "broker", File: "1"},
		},
		"topic override ignores the broker's file": {
			sarama.ConfigEntry{Name: "k", Value: "2", Source: sarama.SourceTopic, Synonyms: synonym("1")},
			Setting{Name: "k", Value: "2", Source: "topic"},
		},
		"a throttle, which Kafka reports as read-only": {
			sarama.ConfigEntry{Name: "leader.replication.throttled.rate", Value: "5", ReadOnly: true, Source: sarama.SourceDynamicBroker},
			Setting{Name: "leader.replication.throttled.rate", Value: "5", Source: "broker"},
		},
		"a secret": {
			sarama.ConfigEntry{Name: "k", Sensitive: true, Source: sarama.SourceDefault},
			Setting{Name: "k", Secret: true, Source: "default"},
		},
	} {
		if got := settingOf(&c.entry); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestCheckReadOnly(t *testing.T) {
	now := []Setting{{Name: "broker.id", ReadOnly: true}, {Name: "log.cleaner.threads"}, {Name: "log.dirs", ReadOnly: true}}
	change := Change{Set: map[string]string{"broker.id": "9", "log.cleaner.threads": "2"}, Unset: []string{"log.dirs"}}
	err := change.CheckReadOnly(now)
	if err == nil || !strings.Contains(err.Error(), "broker.id is read-only") || !strings.Contains(err.Error(), "log.dirs is read-only") ||
		strings.Contains(err.Error(), "log.cleaner.threads") {
		t.Errorf("of %+v: got %v, want broker.id and log.dirs refused", change, err)
	}
	if err := (Change{Set: map[string]string{"log.cleaner.threads": "2"}}).CheckReadOnly(now); err != nil {
		t.Errorf("what a running broker takes: %v", err)
	}
}

func TestChange_Applied(t *testing.T) {
	file, live := Setting{Name: "k", Value: "1", Source: "file"}, Setting{Name: "k", Value: "2", Source: "broker"}
	set, unset := Change{Set: map[string]string{"k": "3"}}, Change{Unset: []string{"k"}}
	for name, c := range map[string]struct {
		change      Change
		before, now Setting
		applied     bool
	}{
		"not yet set":                      {set, file, file, false},
		"still the old value":              {set, live, live, false},
		"set":                              {set, live, Setting{Name: "k", Value: "3", Source: "broker"}, true},
		"set and normalized by the broker": {set, live, Setting{Name: "k", Value: "3.0", Source: "broker"}, true},
		"set to the same value":            {Change{Set: map[string]string{"k": "2"}}, live, live, true},
		"not yet unset":                    {unset, live, live, false},
		"unset":                            {unset, live, file, true},
	} {
		if got := c.change.DynamicSetting([]Setting{c.before}, []Setting{c.now}); got != c.applied {
			t.Errorf("%s: told %t, want %t", name, got, c.applied)
		}
	}
}

func TestUndeclaredOf(t *testing.T) {
	declared := map[string]string{"background.threads": "8"}
	file := []*sarama.ConfigSynonym{{Source: sarama.SourceDynamicBroker}, {Source: sarama.SourceStaticBroker}}
	for name, c := range map[string]struct {
		entry      sarama.ConfigEntry
		undeclared bool
	}{
		"set manually":                      {sarama.ConfigEntry{Name: "num.io.threads", Source: sarama.SourceDynamicBroker}, true},
		"set manually for all brokers":      {sarama.ConfigEntry{Name: "num.io.threads", Source: sarama.SourceDynamicDefaultBroker}, true},
		"declared since the broker started": {sarama.ConfigEntry{Name: "background.threads", Source: sarama.SourceDynamicBroker}, false},
		"declared before":                   {sarama.ConfigEntry{Name: "num.io.threads", Source: sarama.SourceDynamicBroker, Synonyms: file}, false},
		"a default":                         {sarama.ConfigEntry{Name: "num.io.threads", Source: sarama.SourceDefault}, false},
		"a reassignment throttle":           {sarama.ConfigEntry{Name: "leader.replication.throttled.rate", Source: sarama.SourceDynamicBroker}, false},
	} {
		if got := undeclaredOf(1, []*sarama.ConfigEntry{&c.entry}, declared); len(got) > 0 != c.undeclared {
			t.Errorf("%s: got %+v, want it listed: %t", name, got, c.undeclared)
		}
	}
}
