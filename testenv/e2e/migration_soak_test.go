//go:build soak

package e2e

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"weir/ops/opstest"
	"weir/testenv"
)

// configHasLine returns a condition that holds once a config file on migrate-2 has a line matching the pattern.
// Tests use it to track a migration's progress.
func configHasLine(file, line string) func(context.Context) bool {
	m := testenv.Machine{Stack: migrateStack, Name: "migrate-2"}
	return func(ctx context.Context) bool {
		_, err := m.Exec(ctx, "grep", "-qE", line, "/etc/weir/kafka/"+file)
		return err == nil
	}
}

// testDynamicSetting applies a setting to the running brokers and then reverts it.
func (m migratingCluster) testDynamicSetting(t *testing.T, mode string) {
	t.Helper()
	current := func() string {
		return m.mustOps(t, 0, "config", "get", "broker", "1", "log.retention.ms", "--stack", migrateStack).stdout
	}
	before := current()
	if err := m.write(migrateStack, strings.Replace(m.config(mode), "heap: 320m", "config: {log.retention.ms: 7200000}, heap: 320m", 1)); err != nil {
		t.Fatal(err)
	}
	m.up(t, "--no-verify")
	wantAll(t, current(), "7200000")
	m.declare(t, mode)
	m.up(t, "--no-verify")
	if after := current(); after != before {
		t.Errorf("log.retention.ms is %q once it was taken back, want %q", after, before)
	}
}

// phase is a migration phase, with a condition that holds once it has started.
type phase struct {
	name string
	when func(context.Context) bool
}

func phasesToKRaft() []phase {
	return []phase{
		{"brokers are configured with the controllers", configHasLine("server.properties", "^zookeeper.metadata.migration.enable=true$")},
		{"controllers start", configHasLine("controller.properties", "^process.roles=controller$")},
		{"brokers switch to KRaft", configHasLine("server.properties", "^process.roles=broker$")},
	}
}

// killInPhase starts the migration and kills the run when it reaches phase p. The kill can leave a broker stopped, but
// ZooKeeper's files and data must pass their checks in every phase.
func (m migratingCluster) killInPhase(t *testing.T, p phase) {
	t.Helper()
	m.declare(t, "kraft")
	if err := killUpWhen(t, m.project, migrateStack, p.when); err != nil {
		t.Fatalf("%s: %v", p.name, err)
	}
	t.Logf("%s:\n%s", p.name, m.mustOps(t, 0, "verify", "--only", "zookeeper", "--stack", migrateStack).all())
}

// A run is killed while the controllers start, and rolled back. A complete migration is rolled back too. Then a run is killed in
// each phase, and the next run resumes the migration. The simulator rolls back from the other steps.
func TestMigration_RollsBackAndResumesFromAnyPhase_Soak(t *testing.T) {
	m := newMigratingCluster(t)
	l := startLoad(t, "loaded", m.brokers)
	m.killInPhase(t, phasesToKRaft()[1])
	m.mustOps(t, 0, "migrate", "rollback", "--stack", migrateStack, "--yes")
	wantAll(t, m.up(t, "--no-verify"), "no changes, checked in")

	m.migrate(t)
	m.mustOps(t, 0, "verify", "--stack", migrateStack)
	m.testDynamicSetting(t, "kraft")
	m.mustOps(t, 0, "migrate", "rollback", "--stack", migrateStack, "--yes")
	wantAll(t, m.mustOps(t, 0, "migrate", "--stack", migrateStack).stdout, "  ZooKeeper\n")
	m.wantNoChanges(t)

	for _, p := range phasesToKRaft() {
		m.killInPhase(t, p)
	}
	m.wantSameController(t)
	wantAll(t, m.up(t), "can stay unfinalized indefinitely")

	m.declare(t, "finished")
	wantAll(t, m.mustOps(t, 1, "up", "--stack", migrateStack, "--yes").all(), "no changes were made", "--yes-finalize")
	for _, when := range []func(context.Context) bool{
		configHasLine("server.properties", "^process.roles=broker,controller$"),
		func(ctx context.Context) bool { return !configHasLine("controller.properties", "^process.roles=")(ctx) },
	} {
		if err := killUpWhen(t, m.project, migrateStack, when, "--yes-finalize"); err != nil {
			t.Fatal(err)
		}
	}
	wantAll(t, m.up(t, "--yes-finalize"), "cluster "+migrateStack+" is healthy")
	m.wantFinalized(t)
	m.testUpgrade(t)
	l.finish(t)
}

// wantSameController checks that ops status reports the same controller for every broker. Brokers still in
// ZooKeeper mode name a different controller in each response.
func (m migratingCluster) wantSameController(t *testing.T) {
	t.Helper()
	for range 5 {
		var current opstest.Status
		r, err := m.ops(t.Context(), "status", "--stack", migrateStack, "-o", "json") // ignore the exit code, because a broker may be down
		if err == nil {
			err = json.Unmarshal([]byte(r.stdout), &current)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range current.Kafka.Brokers {
			if b.Answers && b.Controller != current.Kafka.Controller {
				t.Errorf("broker %d is said to have controller %d, and the cluster %d", b.ID, b.Controller, current.Kafka.Controller)
			}
		}
	}
}

// testUpgrade upgrades the cluster to Kafka 4.4 and finalizes its feature levels. Kafka 3.9 keeps the
// registrations of the migration's controllers, which would otherwise block finalization.
func (m migratingCluster) testUpgrade(t *testing.T) {
	t.Helper()
	if err := m.write(migrateStack, strings.Replace(m.config("finished"), "heap: 320m", "version: 4.4.0, heap: 320m", 1)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, m.up(t, "--yes", "--no-verify"), "metadata.version 21 of 33")
	wantNone(t, m.up(t, "--yes-finalize"), "older feature levels")
	m.wantNoChanges(t)
}

// The controllers wait for every broker, so a broker that cannot find them must be restarted.
func TestMigration_RestartsBrokerThatCannotFindControllers_Soak(t *testing.T) {
	m := newMigratingCluster(t)
	l := startLoad(t, "loaded", m.brokers)
	m.declare(t, "kraft")
	const migrationEnabled = "^zookeeper.metadata.migration.enable=true$"
	if err := killUpWhen(t, m.project, migrateStack, configHasLine("server.properties", migrationEnabled)); err != nil {
		t.Fatal(err)
	}
	// Leave the broker with a correct config file that its process has not loaded. First wait for any work that
	// the killed run started on the machine.
	broker := testenv.Machine{Stack: migrateStack, Name: "migrate-2"}
	eventually(t, "the broker runs for ten seconds", func() bool {
		return strings.TrimSpace(on(t, broker, `pid=$(systemctl show --property=MainPID --value weir-kafka.service)
ps -o etimes= -p "$pid" | awk '{ print ($1 > 10) }'`)) == "1"
	})
	on(t, broker, `set -e
cd /etc/weir/kafka
cp -p server.properties told
grep -vE '^(zookeeper.metadata.migration.enable|controller\.|initial.broker.registration)' told >server.properties
systemctl restart weir-kafka.service
timeout 60 sh -c 'until ss -Hltn sport = :9092 | grep -q .; do sleep 0.2; done' # it has read its file by then
mv told server.properties
rm -f /run/weir/restart/weir-kafka.service`)
	output := m.up(t, "--yes")
	wantAll(t, output, "cluster "+migrateStack+" is healthy", "can stay unfinalized indefinitely")
	wantAll(t, m.mustOps(t, 0, "runs", "show", "last", "--stack", migrateStack).stdout, "a broker has not registered with the KRaft controllers")
	m.wantNoChanges(t)
	l.finish(t)
}

// The controllers take over once all brokers have registered. A broker that returns at that moment must still
// rejoin the ISR, even though the partition leaders' requests may have been lost in the handover.
func TestMigration_BrokerRejoinsDuringControllerHandover_Soak(t *testing.T) {
	m := newMigratingCluster(t)
	l := startLoad(t, "loaded", m.brokers)
	m.declare(t, "kraft")
	type upResult struct {
		result
		error
	}
	ended := make(chan upResult, 1)
	go func() {
		r, err := m.ops(context.WithoutCancel(t.Context()), "up", "--stack", migrateStack, "--yes")
		ended <- upResult{r, err}
	}()
	broker := testenv.Machine{Stack: migrateStack, Name: "migrate-3"}
	started := configHasLine("controller.properties", "^process.roles=controller$")
	eventuallyWithin(t, opsTimeout, "controllers start", func() bool { return started(t.Context()) })
	on(t, broker, "systemctl stop weir-kafka.service")
	time.Sleep(30 * time.Second) // the controllers wait for the broker during this time
	on(t, broker, "systemctl start weir-kafka.service")
	if a := <-ended; a.error != nil || a.code != 0 {
		t.Fatalf("%v, exit code %d\n%s", a.error, a.code, a.all())
	}
	m.wantNoChanges(t)
	l.finish(t)
}
