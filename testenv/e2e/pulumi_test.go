package e2e

import (
	"os"
	"strings"
	"testing"

	"weir/testenv"
)

// pulumiCLIStack is a single-machine stack with no services, used to test a stack's whole lifecycle with the
// pulumi CLI.
const (
	pulumiCLIStack  = "e2e-typed"
	pulumiCLIConfig = `config:
  weir:cluster:
    machines:
      - {name: typed-1, address: 172.30.80.11, container: true}
    containers: {subnet: 172.30.80.0/24}
`
)

func testPulumiCLI_StackLifecycle(t *testing.T) {
	p := newProject(t, pulumiCLIStack).withContainers(t, "typed-", 1)
	p.setFile(t, pulumiCLIConfig)
	p.shell(t, 0, "pulumi stack init "+pulumiCLIStack)

	wantAll(t, p.shell(t, 0, "pulumi preview").stdout, "3 to create")
	if pulumiCLIMachineExists(t) {
		t.Fatal("got a container after pulumi preview, want none")
	}
	wantAll(t, p.shell(t, 0, "pulumi up --yes").stdout, "3 created")
	if !pulumiCLIMachineExists(t) {
		t.Fatal("got no container after pulumi up, want one")
	}
	wantPulumiRun(t, p, func(r runJSON) bool { return r.Changed.Created == 2 && r.Changed.Steps > 2 })
	wantAll(t, p.mustOps(t, 0, "up", "--no-verify").stdout, "no changes, checked in")
	p.shell(t, 0, "pulumi up --yes --expect-no-changes")

	typed := p.machine(1)
	on(t, typed, "chmod 700 /etc/weir")
	p.shell(t, expectedNoChanges, "pulumi preview --expect-no-changes")
	shown := p.shell(t, 0, "pulumi preview --diff").stdout
	wantAll(t, shown, "typed-1", `/etc/weir: "0700 root:root" => "0755 root:root"`, "1 to update")
	wantAll(t, p.shell(t, 0, "pulumi refresh --yes").stdout, "1 updated")
	if mode := on(t, typed, "stat -c %a /etc/weir"); strings.TrimSpace(mode) != "700" {
		t.Errorf("after pulumi refresh: got mode %s, want 700", mode)
	}
	wantAll(t, p.shell(t, 0, "pulumi up --yes").stdout, "1 updated")
	if mode := on(t, typed, "stat -c %a /etc/weir"); strings.TrimSpace(mode) != "755" {
		t.Errorf("after pulumi up: got mode %s, want 755", mode)
	}
	p.shell(t, 0, "pulumi refresh --yes --expect-no-changes")

	wantAll(t, p.shell(t, 0, "pulumi destroy --preview-only").stdout, "3 to delete")
	if !pulumiCLIMachineExists(t) {
		t.Fatal("got no container after the preview of pulumi destroy, want it kept")
	}
	wantAll(t, p.shell(t, 0, "pulumi destroy --yes").stdout, "3 deleted")
	wantPulumiRun(t, p, func(r runJSON) bool { return r.Changed.Removed > 0 })
	if left := removeContainers(t, pulumiCLIStack); len(left) > 0 {
		t.Errorf("after pulumi destroy: got %v, want no containers or networks", left)
	}
	p.shell(t, 0, "pulumi stack rm --yes --preserve-config")
	if _, err := os.Stat(p.filePath()); err != nil {
		t.Error(err)
	}
}

// wantPulumiRun waits until the latest run is a completed pulumi CLI run that satisfies did. It has to poll
// because the run log is not finished until the provider exits.
func wantPulumiRun(t *testing.T, p project, did func(runJSON) bool) {
	t.Helper()
	var list []runJSON
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("ops runs: %+v", list)
		}
	})
	eventually(t, "ops runs lists the run of the Pulumi CLI", func() bool {
		list = nil
		p.decode(t, &list, "runs")
		return len(list) > 0 && list[0].Command == "pulumi" && list[0].Outcome == "done" && did(list[0])
	})
}

func testPulumiCLI_SharesStackWithOps(t *testing.T) {
	p := cluster(t)
	p.shell(t, 0, "pulumi preview --expect-no-changes")
	p.shell(t, 0, "pulumi up --yes --expect-no-changes")

	const unit = "weir-kafka.service"
	others := mainPID(t, "weir-1", unit)
	inside(t, "weir-3", "systemctl", "stop", unit)
	shown := p.shell(t, 0, "pulumi preview --diff").stdout
	wantAll(t, shown, "weir-3", unit, `=> "enabled, running"`, "1 to update")
	p.shell(t, 0, "pulumi up --yes")
	if state := inside(t, "weir-3", "systemctl", "is-active", unit); strings.TrimSpace(state) != "active" {
		t.Errorf("%s after pulumi up: got %s, want active", unit, state)
	}
	if now := mainPID(t, "weir-1", unit); now != others {
		t.Errorf("broker on weir-1: got PID %s, want %s, because only weir-3 changed", now, others)
	}
	p.shell(t, 0, "pulumi refresh --yes --expect-no-changes")
	wantAll(t, p.mustOps(t, 0, "up").stdout, "no changes, checked in")

	wantAll(t, p.shell(t, 0, "pulumi destroy --preview-only").stdout, "to delete")
	if now := mainPID(t, "weir-1", unit); now != others {
		t.Errorf("broker on weir-1 after the preview of pulumi destroy: got PID %s, want %s", now, others)
	}
}

// expectedNoChanges is the pulumi CLI's exit code when --expect-no-changes finds changes.
const expectedNoChanges = 7

func pulumiCLIMachineExists(t *testing.T) bool {
	t.Helper()
	status, err := testenv.Inspect(t.Context(), pulumiCLIStack, "typed-1")
	if err != nil {
		t.Fatal(err)
	}
	return status.Exists
}
