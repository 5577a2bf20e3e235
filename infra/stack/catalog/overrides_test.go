package catalog_test

import (
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stacktest"
	"weir/provision/machine"
)

func withOverrides(t *testing.T, overrides string) string {
	t.Helper()
	return stacktest.Change(t, parsetest.ThreeServers, map[string]string{"Kafka.overrides": overrides})
}

func TestOverrides_RestartOnlyTheirMachines(t *testing.T) {
	const group = "[{machines: [a, c], heap: 400m, config: {num.io.threads: 4}}]"
	for _, c := range []struct {
		name, from, to string
		want           []string
	}{
		{"new group", "[]", group, []string{"a kafka", "c kafka"}},
		{"heap", group, strings.Replace(group, "400m", "500m", 1), []string{"a kafka", "c kafka"}},
		{"machine joins", group, strings.Replace(group, "a, c", "a, b, c", 1), []string{"b kafka"}},
		{"dynamic setting", group, strings.Replace(group, "threads: 4", "threads: 6", 1), nil},
		{"group split", group, "[{machines: [a, c], heap: 400m}, {machines: [c, a], config: {num.io.threads: 4}}]", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := restarted(t, withOverrides(t, c.from), withOverrides(t, c.to)); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// restarted returns the machines and components whose services a change of the stack file restarts.
func restarted(t *testing.T, from, to string) (all []string) {
	t.Helper()
	was := parsetest.StatesOf(t, from)
	for at, state := range parsetest.StatesOf(t, to) {
		if machine.Diff("m", state, was[at].Applied()).Interrupts() {
			all = append(all, at)
		}
	}
	slices.Sort(all)
	return all
}

func TestLogLevels_AddedAndRemovedWithoutRestart(t *testing.T) {
	kraft := strings.NewReplacer("    zookeeper: {}\n", "", "kafka: {}", "kafka: {mode: kraft, version: 4.4.0, controllers: {a: 3001}}").Replace(parsetest.ThreeServers)
	for _, file := range []string{parsetest.ThreeServers, kraft} {
		with := stacktest.Change(t, file, map[string]string{"Kafka.logLevels": "{root: warn, kafka.log: DEBUG}"})
		if got := slices.Concat(restarted(t, file, with), restarted(t, with, file)); len(got) > 0 {
			t.Errorf("%q would restart with\n%s", got, with)
		}
	}
}

func TestOverrides_ProblemsNameTheKey(t *testing.T) {
	for overrides, want := range map[string]string{
		"[{machines: [aa], heap: 1g}]":                        `kafka.overrides[0].machines[0]: machine "aa" is not listed under machines`,
		"[{heap: 1g}]":                                        "kafka.overrides[0].machines: is required",
		"[{machines: [a]}, {machines: [b], heap: 1}]":         "kafka.overrides[1].heap: ",
		"[{machines: [a], dataDirs: [disk]}]":                 "kafka.overrides[0].dataDirs: invalid path",
		"[{machines: [a], config: {log.dirs: /a}}]":           `kafka.overrides[0].config["log.dirs"]: is managed by weir; use dataDirs instead`,
		"[{machines: [a], config: {min.insync.replicas: 1}}]": `kafka.overrides[0].config["min.insync.replicas"]: must be the same on all nodes`,
		"[{machines: [a], config: {num.io.threads: 0.5}}]":    `kafka.overrides[0].config["num.io.threads"]`,
	} {
		_, err := parse.File(parsetest.Source("test"), []byte(withOverrides(t, overrides)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", overrides, err, want)
		}
	}
}

func TestOverrides_InventoryAndExclusion(t *testing.T) {
	file := []byte(withOverrides(t, "[{machines: [b, c], dataDirs: [/disk1/kafka]}, {machines: [c], heap: 1g}]"))
	c, err := parse.File(parsetest.Source("test"), file)
	if err != nil {
		t.Fatal(err)
	}
	k := catalog.Inventory(c, "").Kafka
	if !slices.Equal(k.LogDirs("a"), []string{"/var/lib/weir/kafka"}) || !slices.Equal(k.LogDirs("b"), []string{"/disk1/kafka"}) {
		t.Errorf("got the log directories %q on a and %q on b", k.LogDirs("a"), k.LogDirs("b"))
	}
	rest, err := parse.Without(c, parsetest.Source("test"), file, []string{"c"})
	if err != nil || len(rest.Kafka.Overrides) != 1 || !slices.Equal(rest.Kafka.Overrides[0].Machines, []string{"b"}) {
		t.Errorf("without c: got %+v, %v, want one override for b", rest.Kafka, err)
	}
}
