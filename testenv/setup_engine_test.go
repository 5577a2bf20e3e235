package testenv

import (
	"os"
	"strings"
	"testing"
)

const engineError = "failed to create NAT chain DOCKER"

// hostWithBrokenEngine returns a host on which Docker is installed, but dockerd exits immediately.
func hostWithBrokenEngine(t *testing.T) fakeHost {
	c := newFakeHost(t)
	c.link("sh", "setsid", "nohup", "grep")
	c.stub("id", "echo 0")
	c.stub("iptables", "")
	c.stub("docker", "exit 1")
	c.stub("dockerd", "echo "+engineError+"; exit 1")
	return c
}

func TestSetup_ShowsEngineError(t *testing.T) {
	for _, test := range []struct {
		name, want string
		change     func(fakeHost)
	}{
		{"without systemd", "failed to start", func(fakeHost) {}},
		{"with systemd", "failed to start; `journalctl", func(c fakeHost) {
			if err := os.MkdirAll(c.bin+"/systemd/system", 0o755); err != nil {
				c.t.Fatal(err)
			}
			c.stub("systemctl", "exit 1")
			c.stub("journalctl", "echo "+engineError)
		}},
		{"another engine", "cannot use the Docker engine at unix:///other.sock", func(c fakeHost) {
			c.stub("docker", `[ "$1" != context ] || { echo unix:///other.sock; exit; }; echo `+engineError+" >&2; exit 1")
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := hostWithBrokenEngine(t)
			test.change(c)
			if output, ok, _ := c.setup(); ok || !strings.Contains(output, test.want) || !strings.Contains(output, engineError) {
				t.Errorf("got %t, %q; want a failure with %q and the engine's error", ok, output, test.want)
			}
		})
	}
}

func TestSetup_KeepsDefaultGroupOfSocket(t *testing.T) {
	if _, _, calls := hostWithBrokenEngine(t).setup(); !strings.Contains(calls, "\ndockerd ") || strings.Contains(calls, "--group") {
		t.Errorf("got %q, want a start of dockerd without --group", calls)
	}
}

func TestSetup_LetsPullDecide(t *testing.T) {
	for working, want := range map[string]string{"pull": "all prerequisites for weir are installed", "manifest": "debian:bookworm-slim cannot be pulled"} {
		c := newFakeHost(t)
		c.stub("docker", `[ "$1" = info ] || [ "$1" = `+working+` ]`)
		if output, _, _ := c.setup(); !strings.Contains(output, want) {
			t.Errorf("if only docker %s works: got %q, want %q", working, output, want)
		}
	}
}

func TestMake_RunsUnitTestsWithoutEngine(t *testing.T) {
	for target, wantOK := range map[string]bool{"unit": true, "test": false} {
		c := hostWithBrokenEngine(t)
		c.link("make", "getconf")
		c.stubUnitTools()
		c.stub("promtool", "")
		output, ok, calls := c.run("make", target)
		if ok != wantOK || strings.Count(calls, "gotestsum") != 1 || strings.Contains(output, "article's cluster did not run") == wantOK {
			t.Errorf("make %s: got %t, %q after %q; want %t and one run of the unit tests", target, ok, output, calls, wantOK)
		}
	}
}

// The machine has real users, sudo and systemd. Docker cannot run in it, so a socket unit with Docker's permissions stands in.
func TestSetup_NeedsNoNewLogin(t *testing.T) {
	sweep(t)
	script, err := os.ReadFile("setup.sh")
	if err != nil {
		t.Fatal(err)
	}
	ctx := testContext(t)
	out, err := ensure(t, ctx, testSpec(t.TempDir(), 1)).Exec(ctx, "sh", "-ec", `
groupadd docker; useradd --create-home dev; echo 'dev ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dev
cd /etc/systemd/system
printf '[Socket]\nListenStream=/run/docker.sock\nSocketGroup=docker\nSocketMode=0660\n' >docker.socket
printf '[Unit]\nRequires=docker.socket\n[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >docker.service
stub() { printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }
cd /usr/local/bin
stub go 'echo go1.27.5'; stub git; stub dockerd; stub mmdebstrap; stub docker '[ -w /run/docker.sock ]'
mkdir /home/dev/testenv; cd /home/dev/testenv
stub progress.sh; stub setup.sh "$0"
su dev -c './setup.sh && docker info'
id -nG dev`, string(script))
	if err != nil || !strings.Contains(out, "dev docker") || !strings.Contains(out, "about to add dev to the group docker") {
		t.Errorf("got %q, %v; want an announcement, access in the same session, and the group docker for later ones", out, err)
	}
}
