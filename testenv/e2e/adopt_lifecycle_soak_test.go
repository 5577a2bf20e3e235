//go:build soak

package e2e

import (
	"slices"
	"strings"
	"testing"

	"weir/testenv"
)

// An adopted override can be changed, and the original installation still works after ops down.
func TestAdopt_ThenChangeOverrideAndRollBack_Soak(t *testing.T) {
	h := existingCluster{different: "bare-22"}.create(t, kafkaTree(t), 21, 22, 23)
	h.seedTopic(t, "kept", keptMessages)
	h.requireSudoPassword(t)
	before := h.identity(t)
	l := startLoad(t, "meanwhile", h.brokers)
	p := newProject(t, adoptStack)
	p.initPulumiStack(t)
	p.setPulumiSecrets(t, map[string]string{"sudoPassword": usersPassword})
	p.mustOps(t, 0, slices.Concat([]string{"adopt", adoptStack, "--yes"}, h.flags(t))...)

	p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) { k["overrides"].([]any)[0].(map[string]any)["heap"] = "300m" })
	wantOnlyRestarted(t, h.adoptedBy(p), h.different)
	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)

	p.mustOps(t, 0, "down", "--stack", adoptStack, "--yes")
	h.each(func(i int, m testenv.Machine) { h.start(t, i, m) })
	eventuallyWithin(t, 2*settleTimeout, "the original servers serve all records again", func() bool {
		found, _, err := (&load{topic: "kept", brokers: h.brokers, config: loadConfig()}).read(t.Context())
		return err == nil && len(found) == keptMessages
	})
	if after := h.identity(t); after != before {
		t.Errorf("got changed IDs, want the original ones:\n%s", difference(before, after))
	}
}

func TestAdopt_ThenMigrateUpgradeAndReplaceMachine_Soak(t *testing.T) {
	h, replacement := existingCluster{}.create(t, kafkaTree(t), 21, 22, 23), tempMachine(t, 24)
	h.seedTopic(t, "kept", keptMessages)
	l := startLoad(t, "meanwhile", h.brokers)
	p := newProject(t, adoptStack)
	p.mustOps(t, 0, slices.Concat([]string{"adopt", adoptStack, "--yes"}, h.flags(t))...)
	h.modernize(t, p, replacement)
	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)
}

// modernize migrates an adopted cluster to KRaft, removes ZooKeeper, upgrades to Kafka 4 and finalizes the
// feature levels. It then replaces the first machine. Other soak tests cover rolling back to ZooKeeper.
func (h *existingCluster) modernize(t *testing.T, p project, replacement testenv.Machine) {
	t.Helper()
	migrateToKRaft(t, p)
	up := func(wantOutput string, change func(cluster, kafka map[string]any), flags ...string) {
		t.Helper()
		editAndUp(t, p, wantOutput, change, flags...)
	}
	up("metadata.version 21 of 33", func(_, kafka map[string]any) {
		kafka["version"], kafka["jvmOptions"] = "4.4.0", strings.Replace(quickJVMWithCDS, "3.9.2", "4.4.0", 1)
	}, "--yes", "--no-verify")
	up("is healthy", func(_, _ map[string]any) {}, "--yes-finalize")

	addFams(t, replacement)
	up("is healthy", func(cluster, kafka map[string]any) {
		first := cluster["machines"].([]any)[0].(map[string]any)
		old, ids := first["name"].(string), kafka["brokers"].(map[string]any)
		ids[replacement.Name] = ids[old]
		delete(ids, old)
		first["replaces"] = old
		first["name"], first["address"], first["hostKey"] = replacement.Name, replacement.Address, replacement.HostKey
		delete(first, "sshAddress")
	}, "--yes")
	h.brokers[0] = replacement.Address + ":9092"
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--no-verify").stdout, ": no changes")
}
