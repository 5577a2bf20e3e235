package e2e

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/stacktest"
)

// changedAs returns an alternative value for each server setting whose change is applied as how specifies.
func changedAs(how config.How) map[string]string {
	others := stacktest.Others()
	maps.DeleteFunc(others, func(key, _ string) bool { return catalog.Changes()[key].How != how })
	return others
}

// serverPIDs returns the PIDs of all ZooKeeper members and brokers.
func serverPIDs(t *testing.T) [2][3]string {
	t.Helper()
	return [2][3]string{pids(t, "weir-zookeeper.service"), pids(t, "weir-kafka.service")}
}

func testUp_RejectsSettingsThatWouldSplitCluster(t *testing.T) {
	p := cluster(t)
	t.Cleanup(func() { p.setFile(t, stackConfig) })
	const files = "cat /etc/weir/*/*.properties /etc/systemd/system/weir-*.service /var/lib/weir/manifest/*; stat -c '%n %U %a' /var/lib/weir/*"
	before, filesBefore := serverPIDs(t), inside(t, "weir-1", "sh", "-c", files)
	for _, c := range []struct{ verb, section string }{{"preview", "Kafka."}, {"up", "ZooKeeper."}} {
		refused := changedAs(config.Refused)
		// A change of Kafka version is rejected by the ZooKeeper resource, which is processed first.
		maps.DeleteFunc(refused, func(key, _ string) bool { return !strings.HasPrefix(key, c.section) || key == "Kafka.version" })
		if c.verb == "up" {
			refused["Kafka.version"] = stacktest.Others()["Kafka.version"]
		}
		p.setFile(t, stacktest.Change(t, stackConfig, refused))
		output := p.mustOps(t, 1, c.verb).all()
		for _, key := range slices.Sorted(maps.Keys(refused)) {
			section, name, _ := strings.Cut(key, ".")
			wantAll(t, output, strings.ToLower(section)+"."+name+" is currently ")
		}
	}
	if now := serverPIDs(t); now != before {
		t.Errorf("after the refusals: got PIDs %v, want %v", now, before)
	}
	if filesAfter := inside(t, "weir-1", "sh", "-c", files); filesAfter != filesBefore {
		t.Errorf("got these changes on the machine, want none:\n%s", difference(filesBefore, filesAfter))
	}
}
