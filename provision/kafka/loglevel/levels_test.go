package loglevel

import (
	"maps"
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

// process imitates the loggers of a node. A logger with an empty level inherits one.
type process Levels

func newProcess(own Levels) process {
	p := process{Root: "INFO", "kafka.request.logger": "WARN", "kafka.log": "", "kafka.log.Cleaner": "", "org.raft.Client": "", "org.raft.Log": "", "org.rafter": ""}
	maps.Copy(p, own)
	return p
}

func (p process) running() Levels {
	all := Levels{}
	for logger := range p {
		all[logger] = Levels(p).Of(logger)
	}
	return all
}

func (p process) apply(c adminapi.Change) {
	maps.Copy(p, c.Set)
	for _, logger := range c.Unset {
		p[logger] = ""
	}
}

func TestDifferences(t *testing.T) {
	for _, c := range []struct {
		name          string
		declared, own Levels
		want          []Difference
	}{
		{"none", nil, nil, nil},
		{"inherited from the root", nil, Levels{Root: "DEBUG"}, []Difference{{Root, "DEBUG", "INFO"}}},
		{"parent and child", nil, Levels{"kafka.log": "DEBUG", "kafka.log.Cleaner": "TRACE"}, []Difference{{"kafka.log", "DEBUG", "INFO"}, {"kafka.log.Cleaner", "TRACE", "INFO"}}},
		{"child set to the level of its parent", nil, Levels{"kafka.log": "DEBUG", "kafka.log.Cleaner": "DEBUG"}, []Difference{{"kafka.log", "DEBUG", "INFO"}}},
		{"default logger set to the level of the root", nil, Levels{"kafka.request.logger": "INFO"}, []Difference{{"kafka.request.logger", "INFO", "WARN"}}},
		{"newly declared logger", Levels{"kafka.log": "DEBUG"}, nil, []Difference{{"kafka.log", "INFO", "DEBUG"}}},
		{"newly declared package", Levels{"org.raft": "DEBUG"}, nil, []Difference{{"org.raft", "INFO", "DEBUG"}}},
		{"temporary level in a declared package", Levels{"org.raft": "DEBUG"}, Levels{"org.raft.Client": "DEBUG", "org.raft.Log": "TRACE"}, []Difference{{"org.raft.Log", "TRACE", "DEBUG"}}},
		{"declared logger that does not exist", Levels{"com.plugin": "DEBUG"}, nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			declared := Levels{Root: "INFO", "kafka.request.logger": "WARN"}
			maps.Copy(declared, c.declared)
			p := newProcess(c.own)
			if got := Differences(declared, p.running()); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
			for range maxRounds {
				p.apply(correction(declared, p.running(), differing(declared, p.running())))
			}
			for logger, level := range p.running() {
				if level != declared.Of(logger) {
					t.Errorf("after the corrections, %s is at %s, want %s", logger, level, declared.Of(logger))
				}
			}
		})
	}
}

func TestCorrection_RestoresInheritance(t *testing.T) {
	declared, p := Levels{Root: "INFO", "kafka.request.logger": "WARN"}, newProcess(Levels{"kafka.log": "DEBUG"})
	p.apply(correction(declared, p.running(), differing(declared, p.running())))
	if p["kafka.log"] != "" {
		t.Errorf("kafka.log has its own level %s, want it to follow the root logger", p["kafka.log"])
	}
}

func TestAffected(t *testing.T) {
	declared, running := Levels{Root: "INFO", "kafka.request.logger": "WARN"}, newProcess(nil).running()
	for name, want := range map[string][]string{
		Root:                   {Root},
		"kafka.log":            {"kafka.log"},
		"org.raft":             {"org.raft.Client", "org.raft.Log"},
		"kafka":                {"kafka.log"},
		"kafka.request.logger": {"kafka.request.logger"},
		"com":                  nil,
	} {
		if got := running.Affected(declared, name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
