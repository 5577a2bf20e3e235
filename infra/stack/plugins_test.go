package stack_test

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/recovery"
	"weir/infra/stack/stacktest"
	"weir/provision/machine"
)

// withPlugin adds a plugin whose digest is known without a download.
func withPlugin(t *testing.T, file, host, digit string) string {
	return stacktest.Change(t, file, map[string]string{
		"Kafka.plugins": `[{name: audit, archive: "https://` + host + `/audit.jar", sha256: ` + strings.Repeat(digit, 64) + `, isolated: true, exclude: [gson]}]`,
	})
}

func TestPlugins_RestartOnlyBrokers(t *testing.T) {
	first := withPlugin(t, parsetest.ThreeServers, "example.com", "a")
	for _, c := range []struct {
		name, was, now string
		restarts       bool
	}{
		{"added", parsetest.ThreeServers, first, true},
		{"changed", first, withPlugin(t, parsetest.ThreeServers, "example.com", "b"), true},
		{"removed", first, parsetest.ThreeServers, true},
		{"same file from a mirror", first, withPlugin(t, parsetest.ThreeServers, "mirror.example.com", "a"), false},
	} {
		was, now := parsetest.StatesOf(t, c.was), parsetest.StatesOf(t, c.now)
		for at, want := range map[string]bool{"a kafka": c.restarts, "a zookeeper": false} {
			is := was[at].Applied()
			if moves, got := machine.Moves(now[at], is), machine.Diff("a", now[at], is).Interrupts(); got != want || len(moves) > 0 {
				t.Errorf("%s: %s restarts: %t, want %t; refused: %v", c.name, at, got, want, moves)
			}
		}
	}
}

func TestRecover_Plugins(t *testing.T) {
	root, cluster := projectWithJobs(t), recoverableCluster(t, withPlugin(t, parsetest.ThreeServers, "example.com", "a"))
	before, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(cluster)})
	if err != nil {
		t.Fatal(err)
	}
	made := rendered(t, root, cluster)
	found, problems := recovery.Recover(installed(t, before, made), nil)
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	_, text := recovered(t, found, nil)
	for token, machines := range rendered(t, root, recoverableCluster(t, text)) {
		if withoutCertificates(machines) != withoutCertificates(made[token]) || !strings.Contains(text, "name: audit") {
			t.Errorf("%s differs after the recovery of\n%s", token, text)
		}
	}
}
