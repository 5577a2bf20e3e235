//go:build soak

package samples

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var (
	pulumiUp   = sample{"../../README.md", "pulumi"}
	demoVerify = sample{"../../README.md", "demo-verify"}
	// demoChecks matches the lines of ops verify that the README shows.
	demoChecks = regexp.MustCompile(`(?m)^(ok +(zookeeper|topics|console|jobs) |cluster ).*\n`)
)

// The test runs the README's commands on the committed code. The stack local must not be running.
func TestPulumiUp_WorksInNewClone_Soak(t *testing.T) {
	clone, home := t.TempDir(), t.TempDir()
	run := func(ctx context.Context, dir, script string) string {
		t.Helper()
		cmd := exec.CommandContext(ctx, "sh", "-ec", script, "sh", clone)
		cmd.Dir = dir
		// A nested make prints its directory, which the shell would then evaluate.
		cmd.Env = append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "WEIR_PULUMI_DOWNLOAD=off", "PULUMI_HOME="+home, "PULUMI_SKIP_CONFIRMATIONS=true", "PULUMI_SKIP_UPDATE_CHECK=true")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		t.Logf("%s\n%s", script, out)
		return string(out)
	}
	run(t.Context(), "../..", `git clone --quiet . "$1"`)
	t.Cleanup(func() { run(context.WithoutCancel(t.Context()), clone, "make down YES=1") })

	run(t.Context(), clone, pulumiUp.read(t))
	command, _, _ := strings.Cut(demoVerify.read(t), "\n")
	checks := demoChecks.FindAllString(run(t.Context(), clone, strings.TrimPrefix(command, "$ ")), -1)
	demoVerify.check(t, command+"\n...\n"+strings.Join(checks, ""))

	if out := run(t.Context(), clone, "make up"); !strings.Contains(out, "no changes") {
		t.Errorf("make up changed the cluster of pulumi up:\n%s", out)
	}
	for _, c := range []struct{ name, script, want string }{
		{"a stack without a cluster", `eval "$(make env STACK=empty)"; ! pulumi preview`, "ops init empty --containers 3"},
		{"an inherited wildcard", `sed -i 's/bind: address, //; s/^    kafka:$/&\n      bind: 0.0.0.0/' Pulumi.local.yaml
			eval "$(make env)"; pulumi preview`, "kafka.bind also opens the monitoring ports"},
		{"disabled forwarding", `bin/ops exec weir-2 --root -- 'echo DisableForwarding yes >>/etc/ssh/sshd_config; systemctl reload ssh'
			! bin/ops verify --only jobs`, "the web UI of job popularity: sshd refuses the tunnel"},
	} {
		if out := run(t.Context(), clone, c.script); !strings.Contains(out, c.want) {
			t.Errorf("%s: got\n%s\nwant %q", c.name, out, c.want)
		}
	}
}
