package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// An invalid config is rejected before any machine is contacted, so it does not matter that these addresses are
// unreachable.
func testUp_ReportsAllConfigErrorsBeforeConnecting(t *testing.T) {
	for _, c := range []struct {
		name, config string
		want         []string
	}{
		{
			"duplicate machine name and address, and unknown keys", `
    machines:
      - {name: a, address: 192.0.2.1}
      - {name: a, address: 192.0.2.1, colour: green}
    ssh: {agent: true, usr: root, insecureIgnoreHostKey: true}
    tropics: []`,
			[]string{
				"machines[1].name: duplicate value a, already used by machines[0]",
				"machines[1].address: duplicate value 192.0.2.1, already used by machines[0]",
				"machines[1].colour: ", "ssh.usr: ", "did you mean user?", "tropics: ", "did you mean topics?",
			},
		},
		{
			"duplicate IDs, invalid port and unknown machine", `
    machines:
      - {name: a, address: 192.0.2.1}
      - {name: b, address: 192.0.2.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {members: {a: 7, b: 7, c: 8}}
    kafka: {brokers: {a: 3, b: 3}, port: 70000}`,
			[]string{
				"zookeeper.members.b: duplicate id 7, already used by a", "zookeeper.members.c: machine \"c\" is not listed under machines",
				"kafka.brokers.b: duplicate id 3, already used by a", "kafka.port: must be between 1 and 65535, got 70000",
			},
		},
		{
			"no SSH credentials, no host key and an unencrypted secret", `
    machines: [{name: a, address: 192.0.2.1}]
  weir:sudoPassword: in-plain-sight`,
			[]string{
				"machines[0].hostKey: is required", "ssh.knownHosts", "ssh: no authentication method is configured",
				"weir:sudoPassword: is not encrypted", "bin/ops secret set --stack refused sudoPassword",
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newProject(t, "refused")
			if err := os.RemoveAll(filepath.Join(p.dir, ".weir")); err != nil {
				t.Fatal(err)
			}
			p.setFile(t, "config:\n  weir:cluster:"+c.config+"\n")
			r := p.mustOps(t, 2, "up")
			wantAll(t, r.stderr, append(c.want, "Pulumi.refused.yaml")...)
			wantCleanOutput(t, r, map[string]string{"sudoPassword": "in-plain-sight"})
			if _, err := os.Stat(filepath.Join(p.dir, ".weir")); !os.IsNotExist(err) {
				t.Errorf("stat .weir: got %v, want no such directory", err)
			}
		})
	}
}
