//go:build soak

package e2e

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// The last release's SDK and provider create a cluster, which the current ones then manage without a replacement or a restart.
func TestProgram_UpgradesFromRelease_Soak(t *testing.T) {
	logs := section{"name": "logs", "partitions": 1, "replicationFactor": 2, "config": section{"min.insync.replicas": "1"}}
	s := newProgramStack(t, 3, logs)
	s.Topic = "invoices"
	released := releasedPrograms(t)
	oldProgram, newProgram := buildProgramIn(t, filepath.Dir(released)), buildProgramIn(t, repositoryOf(t))
	s.save(t, "Pulumi.yaml", programProject(oldProgram, released))
	s.saveProgram(t)
	s.shell(t, 0, pulumiUp)
	brokers := func(t *testing.T) (invocations string) {
		for n := 1; n <= s.Machines; n++ {
			invocations += on(t, s.machine(n), "systemctl show --property InvocationID weir-kafka")
		}
		return invocations
	}
	records, started := s.fill(t, "logs")[0], brokers(t)
	step(t, "the provider is upgraded", func(t *testing.T) {
		s.save(t, "Pulumi.yaml", programProject(oldProgram, installedProvider))
		wantNone(t, s.run(t, 0, "pulumi preview"), "to replace", "to delete")
		wantNone(t, s.run(t, 0, pulumiUp), "replaced", "deleted", "moved")
	})
	step(t, "the SDK is upgraded", func(t *testing.T) {
		s.save(t, "Pulumi.yaml", programProject(newProgram, installedProvider))
		s.run(t, 0, "pulumi preview --expect-no-changes")
	})
	step(t, "a rename also changes a replication factor", func(t *testing.T) {
		s.Resource, logs["replicationFactor"] = "renamed", 3
		wantAll(t, s.run(t, 0, pulumiUp), "moved 1 of 1 partition")
		wantAll(t, s.run(t, 0, "ops topic describe logs"), "3 replicas")
	})
	if now := brokers(t); now != started {
		t.Errorf("a broker restarted: got %s, want %s", now, started)
	}
	records.check(t)
}

// buildProgramIn builds testdata/program with the SDK of a checkout, without the parts that need a newer SDK.
func buildProgramIn(t *testing.T, checkout string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "program")
	source := filepath.Join(repositoryOf(t), "testenv/e2e/testdata/program")
	build := exec.CommandContext(t.Context(), "go", "build", "-C", checkout, "-ldflags", "-s -w", "-o", binary,
		filepath.Join(source, "main.go"), filepath.Join(source, "released.go"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the program in %s: %v\n%s", checkout, err, out)
	}
	return binary
}
