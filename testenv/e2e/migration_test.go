package e2e

import (
	"maps"
	"os"
	"testing"

	"gopkg.in/yaml.v3"
)

// migrateToKRaft migrates the adopted cluster to KRaft and removes ZooKeeper.
func migrateToKRaft(t *testing.T, p project) {
	t.Helper()
	editAndUp(t, p, "can stay unfinalized indefinitely", func(_, kafka map[string]any) {
		settings, _ := kafka["config"].(map[string]any)
		kafka["mode"], kafka["config"] = "kraft", merged(settings, map[string]any{"broker.heartbeat.interval.ms": 500, "broker.session.timeout.ms": 5000})
	}, "--yes", "--no-verify")
	editAndUp(t, p, "", func(cluster, _ map[string]any) { delete(cluster, "zookeeper") }, "--yes-finalize", "--no-verify")
}

// editAndUp edits the adopted stack's file, runs ops up, and checks that the output contains want.
func editAndUp(t *testing.T, p project, want string, change func(cluster, kafka map[string]any), flags ...string) {
	t.Helper()
	editStackFile(t, p, adoptStack, change)
	wantAll(t, p.mustOps(t, 0, append([]string{"up", "--stack", adoptStack}, flags...)...).all(), want)
}

func merged(all ...map[string]any) map[string]any {
	one := map[string]any{}
	for _, m := range all {
		maps.Copy(one, m)
	}
	return one
}

// editStackFile parses a stack file, applies change and writes it back.
func editStackFile(t *testing.T, p project, stack string, change func(cluster, kafka map[string]any)) {
	t.Helper()
	file := p.dir + "/Pulumi." + stack + ".yaml"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]any
	if err := yaml.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	cluster := all["config"].(map[string]any)["weir:cluster"].(map[string]any)
	change(cluster, cluster["kafka"].(map[string]any))
	if text, err = yaml.Marshal(all); err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
