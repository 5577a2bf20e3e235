package config

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/loglevel"
)

func levels() (declared, running loglevel.Levels) {
	return loglevel.Levels{"root": "INFO", "kafka.request.logger": "WARN"},
		loglevel.Levels{"root": "INFO", "kafka.request.logger": "WARN", "kafka.log": "DEBUG", "kafka.log.Cleaner": "DEBUG", "org.raft.Client": "INFO"}
}

func TestLoggers_ReportsSource(t *testing.T) {
	declared, running := levels()
	want := []Setting{
		{Name: "root", Value: "INFO", Source: "file"},
		{Name: "kafka.log", Value: "DEBUG", Source: "temporary", File: "INFO"},
		{Name: "kafka.request.logger", Value: "WARN", Source: "file"},
	}
	if got := NotInherited(Loggers(declared, running)); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := Loggers(declared, running, "org.raft"), []Setting{{Name: "org.raft.Client", Value: "INFO", Source: "inherited"}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestDescribeLevels(t *testing.T) {
	declared, running := levels()
	change := Change{Set: map[string]string{"org.raft": "TRACE", "only.elsewhere": "DEBUG"}, Unset: []string{"root"}}
	want := []string{"controller 3001: kafka.log: DEBUG -> INFO (declared)", "controller 3001: org.raft: INFO -> TRACE"}
	if got := DescribeLevels(loglevel.Node{ID: 3001, Dedicated: true}, declared, running, change); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCheckLoggers_SuggestsName(t *testing.T) {
	_, running := levels()
	err := CheckLoggers([]loglevel.Node{{ID: 1}}, []loglevel.Levels{running}, []string{"org.raft", "kafka.lag"})
	if err == nil || !strings.Contains(err.Error(), `logger "kafka.lag" does not exist on the running node; did you mean kafka.log?`) {
		t.Errorf("got %v, want the misspelled logger to be rejected", err)
	}
}
