package testenv

import (
	"os/exec"
	"testing"
)

func TestLease_ReconnectsComposeContainers(t *testing.T) {
	const name = "weir-testenv-compose"
	ctx, dir := testContext(t), t.TempDir()
	t.Cleanup(func() { _ = exec.Command("docker", "rm", "--force", name).Run() })
	for i, c := range []struct {
		name, stack, dir, project string
		starts                    bool
	}{
		{"first run", "testenv-lease", dir, "", true},
		{"same network name", "testenv-lease", dir, "shop", true},
		{"another network name", "testenv-lease2", dir + "/tests", "", true},
		{"another directory", "testenv-lease", dir + "2", "", false},
		{"another project", "testenv-lease", dir, "billing", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			spec := testLeaseSpec()
			spec.Stack = c.stack
			l, err := AcquireLease(ctx, spec, nil)
			if err != nil {
				t.Fatal(err)
			}
			releaseAtEnd(t, l)
			if err := l.Reconnect(ctx, ComposeProjects{Dir: c.dir, Name: c.project, StackPrefix: "testenv-"}); err != nil {
				t.Fatal(err)
			}
			args := []string{"start", "--attach", name}
			if i == 0 {
				args = []string{"run", "--name", name, "--label", labelComposeDir + "=" + dir, "--label", labelComposeProject + "=shop",
					"--network", l.Network, "--network-alias", "db", debian.imageRef(), "getent", "ahostsv4", "db"}
			}
			if out, err := exec.CommandContext(ctx, "docker", args...).CombinedOutput(); (err == nil) != c.starts {
				t.Errorf("got %q, %v; want a start with the alias: %t", out, err, c.starts)
			}
		})
	}
}
