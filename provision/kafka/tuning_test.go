package kafka_test

import (
	"strings"
	"testing"

	"weir/provision/kafka"
)

func TestTuning_AppliesUnlessPlainOrAdopted(t *testing.T) {
	for name, c := range map[string]struct {
		change        func(*kafka.Spec)
		backoff, wait string
	}{
		"default":    {func(*kafka.Spec) {}, "50", "100"},
		"overridden": {func(s *kafka.Spec) { s.Config = map[string]string{"replica.fetch.backoff.ms": "900"} }, "900", "100"},
		"plain":      {func(s *kafka.Spec) { s.Plain = true }, "", ""},
		"adopted":    {func(s *kafka.Spec) { s.Adopt = true }, "", ""},
	} {
		for _, state := range mustStates(t, readable(c.change)) {
			got := serverSettings(t, state)
			if got["replica.fetch.backoff.ms"] != c.backoff || got["replica.fetch.wait.max.ms"] != c.wait {
				t.Errorf("%s: got %v, want the backoff %q and the wait %q", name, got, c.backoff, c.wait)
			}
		}
	}
}

func TestTuning_RestartsOnlyForUsersValue(t *testing.T) {
	backoff := func(value string) func(*kafka.Spec) {
		return func(s *kafka.Spec) { s.Config = map[string]string{"replica.fetch.backoff.ms": value} }
	}
	unset, adopt := func(*kafka.Spec) {}, func(s *kafka.Spec) { s.Adopt = true }
	for name, c := range map[string]struct {
		was, want func(*kafka.Spec)
		restarts  bool
	}{
		"removing adopt":               {adopt, unset, false},
		"adding adopt":                 {unset, adopt, false},
		"removing the default's value": {backoff("50"), unset, false},
		"removing another value":       {backoff("1000"), unset, true},
		"adding another value":         {unset, backoff("1000"), true},
	} {
		was := mustStates(t, readable(c.was))
		for machine, want := range mustStates(t, readable(c.want)) {
			if got := restarted(was[machine], want); len(got) > 0 != c.restarts {
				t.Errorf("%s: got restarts of %q on %s, want a restart: %t", name, got, machine, c.restarts)
			}
		}
	}
}

func TestArchive_YieldsToUsersOptions(t *testing.T) {
	for options, hasDefault := range map[string]bool{
		"": true, "-XX:+UseSerialGC": true, "-XX:SharedArchiveFile=/own.jsa": false, "-XX:AOTCache=/own.aot": false,
	} {
		for path, text := range filesOf(t, readable(func(s *kafka.Spec) { s.JVMOptions = options })) {
			if strings.HasSuffix(path, "/"+kafka.Unit) && strings.Contains(text, "/var/cache/weir/") != hasDefault {
				t.Errorf("with %q: got\n%s\nwant the default archive: %t", options, text, hasDefault)
			}
		}
	}
}
