package stack_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"weir/infra/internal/catalog"
	"weir/infra/stack"
	"weir/infra/stack/stacktest"
	"weir/provision/kafka"
	"weir/provision/machine"
)

// keysOf adds the YAML keys of t and of its nested types to found, as Type.key.
func keysOf(t reflect.Type, found map[string]bool) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for _, f := range reflect.VisibleFields(t) {
		key := f.Tag.Get("yaml")
		name := t.Name() + "." + key
		if key == "" || key == "-" || found[name] {
			continue
		}
		found[name] = true
		keysOf(f.Type, found)
	}
}

func TestChanges_CoversEveryKey(t *testing.T) {
	keys, rows := map[string]bool{}, stack.Changes()
	keysOf(reflect.TypeFor[stack.Config](), keys)
	for key := range keys {
		if rows[key].How == "" {
			t.Errorf("%s has no row; add one to keys.go of its component", key)
		}
	}
	if got, want := len(catalog.Keys()), len(rows); got != want {
		t.Errorf("got %d rows for %d keys, want one row for each key", got, want)
	}
	for key, row := range rows {
		if !keys[key] {
			t.Errorf("stack.Changes has a row for %s, which is no key", key)
		}
		if row.How == stack.Refused && row.Note == "" {
			t.Errorf("%s is refused, and nobody says how it is done by hand", key)
		}
	}
	for _, section := range []string{"ZooKeeper.", "Kafka."} {
		for key := range keys {
			// Node IDs, release archives and plugins have separate tests. The mode cannot be changed in isolation, and
			// dedicated controllers, TLS, security and custom listeners all need a different mode than this
			// cluster's.
			if strings.HasPrefix(key, section) && stacktest.Others()[key] == "" && !strings.HasPrefix(key, "Kafka.controller") && !slices.Contains([]string{"ZooKeeper.members", "Kafka.brokers", "Kafka.voters", "Kafka.release", "Kafka.plugins", "Kafka.mode", "Kafka.tls", "Kafka.security", "Kafka.listeners", "Kafka.secrets"}, key) {
				t.Errorf("%s has no other value in stacktest.Others: no test changes it", key)
			}
		}
	}
}

const threeServers = `config:
  weir:cluster:
    name: test
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
`

// statesOf returns the desired states for a stack file, keyed by machine and component.
func statesOf(t *testing.T, file string) map[string]machine.State {
	t.Helper()
	var doc map[string]map[string]yaml.Node
	if err := yaml.Unmarshal([]byte(file), &doc); err != nil {
		t.Fatal(err)
	}
	node := doc["config"]["weir:cluster"]
	cluster, err := yaml.Marshal(&node)
	if err != nil {
		t.Fatal(err)
	}
	config, err := stack.Parse(stack.Source{Stack: "test", Root: t.TempDir(), Cluster: cluster})
	if err != nil {
		t.Fatal(err)
	}
	subjects, err := config.Subjects("")
	if err != nil {
		t.Fatal(err)
	}
	states := map[string]machine.State{}
	for _, s := range subjects {
		for _, state := range s.States {
			states[state.Machine+" "+state.Component] = state
		}
	}
	return states
}

// Brokers restarted in a different mode would come up without any topics.
func TestModeChange_IsRefused(t *testing.T) {
	with := statesOf(t, threeServers)
	without := statesOf(t, strings.Replace(strings.Replace(threeServers, "    zookeeper: {}\n", "", 1), "kafka: {}", "kafka: {mode: kraft}", 1))
	for _, c := range []struct {
		name     string
		was, now machine.State
		key      string
	}{
		{"from ZooKeeper to KRaft without a migration", with["a kafka"], without["a kafka"], "zookeeper.connect"},
		{"from KRaft to ZooKeeper", without["a kafka"], with["a kafka"], "kafka.mode"},
	} {
		for _, running := range []bool{true, false} {
			is := c.was.Applied()
			if !running {
				is.Services[kafka.Unit] = machine.ObservedService{Load: "loaded", Active: "inactive", Sub: "dead", Enabled: true}
			}
			moves := machine.Moves(c.now, is)
			if !slices.ContainsFunc(moves, func(m machine.Move) bool { return m.Key == c.key }) {
				t.Errorf("%s, running %t: got moves %v, want %s among them", c.name, running, moves, c.key)
			}
		}
	}
}

// The Changes table must agree with the components' behavior for every key.
func TestChanges_MatchesComponentBehavior(t *testing.T) {
	was := statesOf(t, threeServers)
	for key, value := range stacktest.Others() {
		got := stack.Live
		now := statesOf(t, stacktest.Change(t, threeServers, map[string]string{key: value}))
		for _, at := range slices.Sorted(maps.Keys(was)) {
			is := was[at].Applied()
			switch {
			case len(machine.Moves(now[at], is)) > 0:
				got = stack.Refused
			case got == stack.Live && machine.Diff("m", now[at], is).Interrupts():
				got = stack.Rolls
			}
		}
		want := stack.Changes()[key].How
		if key == "Kafka.version" { // allowed version changes come from a separate table; this downgrade has no path
			want = stack.Refused
		}
		if got != want {
			t.Errorf("%s: another value is %s, its row says %s", key, got, want)
		}
	}
}
