package e2e

import (
	"maps"
	"testing"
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
	p.editCluster(t, change)
	wantAll(t, p.mustOps(t, 0, append([]string{"up"}, flags...)...).all(), want)
}

func merged(all ...map[string]any) map[string]any {
	one := map[string]any{}
	for _, m := range all {
		maps.Copy(one, m)
	}
	return one
}
