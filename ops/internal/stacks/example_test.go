package stacks

import (
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/draft"
	"weir/testenv/golden"
)

// The documented example for the article's three machines must match the output of ops init.
func TestInit_MatchesArticleExample(t *testing.T) {
	d := draft.Draft{
		Article: true,
		SSH:     stack.SSH{User: "fams", PrivateKeyFile: "~/.ssh/id_ed25519", KnownHosts: "~/.ssh/known_hosts"},
	}
	for i, address := range []string{"192.168.1.1", "192.168.1.2", "192.168.1.3"} {
		d.Machines = append(d.Machines, machineFlag(i, "forum", address))
	}
	text, err := d.YAML("forum")
	if err != nil {
		t.Fatal(err)
	}
	golden.File(t, "../../../docs/examples/Pulumi.forum.yaml", string(text))
}
