package stacks

import (
	"fmt"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
)

// TestSSHFlags_DefaultsToLocalUser checks that a new stack file names the SSH user explicitly, so that the user is
// the same no matter who deploys the stack. A stack file that omits the user still defaults to root.
func TestSSHFlags_DefaultsToLocalUser(t *testing.T) {
	for flag, want := range map[string]string{"": "anna", "fams": "fams"} {
		if got := sshFlags(initFlags{user: flag}, "anna").User; got != want {
			t.Errorf("--user %q: got %s, want %s", flag, got, want)
		}
	}
}

// For every flag combination, init must either report an error or write a stack file that passes validation.
func TestInit_AllDraftsAreValid(t *testing.T) {
	tried := 0
	try := func(f initFlags) {
		d, err := commands{&app.App{Stack: "demo"}}.draft(t.Context(), drive.Project{Root: "/p"}, f)
		if err != nil {
			if !f.article || len(f.with.Names()) == 0 && !f.noZooKeeper {
				t.Errorf("%+v: got %v", f, err)
			}
			return
		}
		text, err := d.YAML("demo")
		if err != nil {
			t.Fatal(err)
		}
		tried++
		config, err := parse.File(config.Source{Stack: "demo", Home: "/home/anna"}, text)
		machines := max(f.containers, len(f.machines))
		if err != nil || len(config.Kafka.Brokers) != machines {
			t.Errorf("%+v: %v, for\n%s", f, err, text)
		} else if own := len(config.Kafka.Controllers); config.ZooKeeper == nil && machines > 5 && own != 3 {
			t.Errorf("%+v: %d controllers for %d brokers, want 3", f, own, machines)
		} else if d.KRaft && !d.Article && f.containers == 0 && config.Kafka.Security == nil {
			t.Errorf("%+v: the cluster is not secured:\n%s", f, text)
		}
	}
	for machines := 1; machines <= 9; machines++ {
		var own []string
		for i := range machines {
			own = append(own, fmt.Sprintf("172.30.206.%d", 11+i))
		}
		for options := range 1 << 5 {
			has := func(n int) bool { return options>>n&1 == 1 }
			f := initFlags{article: has(0), with: app.ComponentFlags{"spark": new(has(1))}, demo: has(2), zookeeper: has(3), noZooKeeper: has(4) && !has(3)}
			f.containers = machines
			try(f)
			f.containers, f.machines, f.known, f.key = 0, own, "~/.ssh/known_hosts", "~/.ssh/id_ed25519"
			try(f)
		}
	}
	if tried < 9*2*20 {
		t.Errorf("only %d drafts were tried", tried)
	}
}
