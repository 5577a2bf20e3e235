package e2e

import "testing"

const exampleFile = `config:
  weir:cluster:
    machines:
      - {name: example-1, address: 172.30.80.11, container: true}
    containers: {subnet: 172.30.80.0/24}
`

// The package comment shows this scenario.
func testUp_RestoresDirectoryMode(t *testing.T) {
	p := newProject(t, "e2e-example").withContainers(t, "example-", 1)
	p.apply(t, 0, exampleFile)
	on(t, p.machine(1), "chmod 700 /etc/weir")
	wantAll(t, p.mustOps(t, 10, "drift").stdout, "/etc/weir")
	p.shell(t, 0, "pulumi up --yes")
	if got := on(t, p.machine(1), "stat -c %a /etc/weir"); got != "755\n" {
		t.Errorf("got mode %q, want 755", got)
	}
}
