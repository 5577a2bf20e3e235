package e2e

import (
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv"
)

// The manual's commands take a new user from the package to a record that is written and read back. They run at a terminal on
// Debian 12, against one machine instead of three.
func testGettingStarted_RoundTrip(t *testing.T) {
	guide := fromManual(t, "## On your own machines")
	create, declare, install, roundTrip := guide[0], guide[1], guide[2], guide[3]
	d, server := newWorkstation(t, tempMachine(t, 45)), tempMachine(t, 46)

	step(t, "prepare the workstation", func(t *testing.T) {
		d.install(t, buildPackages(t, "", "deb"))
		d.upload(t, "/srv/fetched", fetchedSoftware(t, server), ".")
		d.upload(t, "/srv/wheels", downloadWheel(t, "confluent-kafka"), ".")
		d.login(t, []testenv.Machine{server})
		d.run(t, `cd /root/.ssh && mv machines id_ed25519 && rm known_hosts
echo 'APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/unattended
apt-get update -qq && apt-get install -qq kcat`)
	})
	step(t, "create the cluster", func(t *testing.T) {
		create = replaceOnce(t, create, `--user admin`, "--user ops")
		create = replaceOnce(t, create, `--machine .*`, "--machine db-1="+server.Address)
		create = replaceOnce(t, create, `.*# only if sudo requires a password`, "")
		d.atTerminal(t, create, "yes\n")
		d.limitHeap(t, "/root/kafka/Pulumi.prod.yaml")
		wantAll(t, d.atTerminal(t, inGuideProject+declare+install, "yes\n"), "cluster prod is healthy")
	})
	step(t, "write and read with Python", func(t *testing.T) {
		output := d.atTerminal(t, inGuideProject+roundTrip, "")
		wantAll(t, output, "written: orders-", "read: hello")
		wantNone(t, output, "the examples use topic", "could not check")
	})
	step(t, "old kcat names the cause", func(t *testing.T) {
		wantAll(t, d.run(t, inGuideProject+"! sh client-shop/example.sh"),
			"invalid credentials", "kcat uses librdkafka 2.0.2", "2.6.1 or newer", "docs/clients.md#kcat-and-older-librdkafka-clients")
	})
	step(t, "old kcat works with a certificate", func(t *testing.T) {
		// The next step needs these users, and shares this step's ops up.
		d.run(t, inGuideProject+"ops user add audit --read orders --stack prod; ops user add billing --read orders --group billing --stack prod\n"+
			"ops user add web --write clicks --stack prod")
		commands := fromManual(t, "### kcat and older librdkafka clients")[0]
		wantAll(t, d.atTerminal(t, inGuideProject+commands, "yes\n"), "written: orders-0", "read: hello")
		if got := d.run(t, inGuideProject+"ops console consumer orders --from-beginning --to-end --stack prod 2>/dev/null"); got != "hello\nhello\n" {
			t.Errorf("the topic contains %q, want one record from each example that succeeded", got)
		}
	})
	step(t, "users with one permission", func(t *testing.T) {
		export := func(user string) string { return inGuideProject + "ops user credentials --stack prod " + user + "\n" }
		python := func(user string) string { return "~/kafka-venv/bin/python client-" + user + "/example.py" }
		for _, reader := range []string{"audit", "billing"} {
			wantAll(t, d.run(t, export(reader)+python(reader)), "read: hello")
		}
		wantAll(t, d.run(t, export("web")), "topic clicks, which does not exist")
		d.run(t, inGuideProject+"ops topic create clicks --yes --stack prod")
		output := d.run(t, export("web")+python("web"))
		wantAll(t, output, "written: clicks-")
		wantNone(t, output, "topic clicks")
	})
}

// inGuideProject starts a script in the directory that the guide creates.
const inGuideProject = "cd /root/kafka\n"

// atTerminal runs commands at a terminal, on which typed is entered, and stops at the first one that fails. Kafka and Python
// packages come from the uploaded directories.
func (d workstation) atTerminal(t *testing.T, commands, typed string) string {
	t.Helper()
	const environment = "export TERM=dumb NO_COLOR=1 WEIR_FETCHED=/srv/fetched PIP_NO_INDEX=1 PIP_FIND_LINKS=/srv/wheels WEIR_SLOW=" + busyHost
	output := d.runWithInput(t, environment+"\nscript -qec "+remote.Quote("set -e\n"+commands)+" /dev/null", strings.NewReader(typed))
	t.Logf("%s\n%s", commands, output)
	return output
}

// downloadWheel returns a directory with a Python package for Debian 12. It uses the host's pip, which knows the site's index and CA.
func downloadWheel(t *testing.T, name string) string {
	t.Helper()
	dir, arch := t.TempDir(), map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]
	out, err := exec.CommandContext(t.Context(), "python3", "-m", "pip", "download", "--dest", dir,
		"--python-version", "3.11", "--platform", "manylinux_2_28_"+arch, "--only-binary", ":all:", name).CombinedOutput()
	if err != nil {
		t.Fatalf("pip download %s: %v; `make setup SETUP=--clients` installs pip\n%s", name, err, out)
	}
	return dir
}

// replaceOnce replaces the only match of a regular expression in the manual's commands.
func replaceOnce(t *testing.T, commands, pattern, with string) string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	if n := len(re.FindAllString(commands, -1)); n != 1 {
		t.Fatalf("%q matches %d times, want once, in:\n%s", pattern, n, commands)
	}
	return re.ReplaceAllLiteralString(commands, with)
}
