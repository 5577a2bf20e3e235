package draft

import (
	"fmt"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/testenv/golden"
)

func TestInit_MatchesManualsExamples(t *testing.T) {
	local, _ := Builtin(app.LocalStack)
	forum := Draft{Article: true, SSH: config.SSH{User: "fams", PrivateKeyFile: "~/.ssh/id_ed25519", KnownHosts: "~/.ssh/known_hosts"}}
	for n := 1; n <= 3; n++ {
		forum.Machines = append(forum.Machines, config.Machine{Name: fmt.Sprint("forum-", n), Address: fmt.Sprint("192.168.1.", n)})
	}
	for name, d := range map[string]Draft{app.LocalStack: local, "forum": forum} {
		text, err := d.withSafeguards(name).YAML(name)
		if err != nil {
			t.Fatal(err)
		}
		golden.File(t, "../../../docs/examples/Pulumi."+name+".yaml", string(text))
	}
}
