package catalog_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse/parsetest"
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
		if f.Anonymous || key == "" || key == "-" || found[name] {
			continue
		}
		found[name] = true
		keysOf(f.Type, found)
	}
}

func TestChanges_CoversEveryKey(t *testing.T) {
	keys, rows := map[string]bool{}, catalog.Changes()
	keysOf(reflect.TypeFor[config.Config](), keys)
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
		if row.How == config.Refused && row.Note == "" {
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

// Brokers restarted in a different mode would come up without any topics.
func TestModeChange_IsRefused(t *testing.T) {
	with := parsetest.StatesOf(t, parsetest.ThreeServers)
	without := parsetest.StatesOf(t, strings.Replace(strings.Replace(parsetest.ThreeServers, "    zookeeper: {}\n", "", 1), "kafka: {}", "kafka: {mode: kraft}", 1))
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
	was := parsetest.StatesOf(t, parsetest.ThreeServers)
	for key, value := range stacktest.Others() {
		got := config.Live
		now := parsetest.StatesOf(t, stacktest.Change(t, parsetest.ThreeServers, map[string]string{key: value}))
		for _, at := range slices.Sorted(maps.Keys(was)) {
			is := was[at].Applied()
			switch {
			case len(machine.Moves(now[at], is)) > 0:
				got = config.Refused
			case got == config.Live && machine.Diff("m", now[at], is).Interrupts():
				got = config.Rolls
			}
		}
		want := catalog.Changes()[key].How
		if key == "Kafka.version" { // allowed version changes come from a separate table; this downgrade has no path
			want = config.Refused
		}
		if got != want {
			t.Errorf("%s: another value is %s, its row says %s", key, got, want)
		}
	}
}
