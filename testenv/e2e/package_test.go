package e2e

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv"
)

// workstation is an operator's machine. It has the weir package installed, but neither Go nor a checkout.
type workstation struct {
	testenv.Machine
	client *remote.Client
}

// A workstation needs only the weir package and the Pulumi CLI. The cluster is created from the user's own Git
// repository with pre-fetched software, and keeps running after the package is removed.
func testPackage_WorksWithoutCheckout(t *testing.T) {
	d := newWorkstation(t, tempMachine(t, 41))
	brokers := []testenv.Machine{tempMachine(t, 42), tempMachine(t, 43), tempMachine(t, 44)}
	first := buildPackages(t, "", "tar.gz deb rpm")
	const in = "cd /root/our/kafka && export NO_COLOR=1 WEIR_FETCHED=/srv/fetched WEIR_SLOW=" + busyHost + " && "
	step(t, "install the package", func(t *testing.T) {
		d.install(t, first)
		built := newProject(t, "").mustOps(t, 0, "version", "--short").stdout
		wantAll(t, d.run(t, "! command -v go; ops version; weir version --short"), built)
		// ops must not query the terminal, because reading the reply would consume the user's typeahead.
		wantNone(t, d.run(t, "TERM=xterm script -qec 'ops version --short' /dev/null | cat -v"), "^[")
	})

	step(t, "create a cluster", func(t *testing.T) {
		d.upload(t, "/usr/local/bin", filepath.Dir(findPulumi(t)), "pulumi")
		d.upload(t, "/srv/fetched", fetchedSoftware(t, d.Machine), ".")
		d.run(t, "mkdir -p /root/our/kafka")
		d.login(t, append(brokers, d.Machine))
		machines := ""
		for _, m := range brokers {
			machines += " --machine " + m.Address
		}
		d.run(t, in+"ops init shop --user root --key /root/.ssh/machines --known-hosts /root/.ssh/known_hosts"+machines)
		d.limitHeap(t, "/root/our/kafka/Pulumi.shop.yaml")
		wantAll(t, d.run(t, in+"ops preview"), "create Kafka")
		output := d.run(t, in+"ops up --yes")
		wantAll(t, output, "ops status")
		wantNone(t, output, "bin/ops", "$PATH")
		d.run(t, in+"ops verify")
	})
	step(t, "shared run history", func(t *testing.T) { wantSharedRunHistory(t, d) })
	step(t, "CI pipeline", func(t *testing.T) { wantPipeline(t, d) })

	step(t, "tracked files", func(t *testing.T) {
		wantTracked(t, d, "/root/our/kafka", "Pulumi.shop.yaml", "Pulumi.yaml", "weir.schema.json")
	})
	step(t, "up without a machine", func(t *testing.T) { wantUpWithoutMachine(t, d, in) })

	step(t, "upgrade the package", func(t *testing.T) {
		d.install(t, buildPackages(t, "0.2.0", "deb"))
		wantAll(t, d.run(t, "ops version --short"), "0.2.0")
		wantAll(t, d.run(t, in+"ops up --yes --no-verify"), "no changes, checked in")
	})

	step(t, "remove the package", func(t *testing.T) {
		d.run(t, "dpkg --purge weir && ! command -v ops")
		wantAll(t, on(t, brokers[0], "systemctl is-active weir-kafka"), "active")
		d.install(t, first)
		d.run(t, in+"ops status")
		d.run(t, in+"ops down --yes --yes-delete-data")
		wantAll(t, on(t, brokers[0], "find /var/lib/weir/manifest -type f 2>/dev/null | wc -l"), "0\n")
	})
}

func newWorkstation(t *testing.T, m testenv.Machine) workstation {
	t.Helper()
	client, err := remote.Dial(t.Context(), sshHost(m))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return workstation{m, client}
}

// run runs a script on the workstation and returns its output.
func (d workstation) run(t *testing.T, script string) string {
	t.Helper()
	return d.runWithInput(t, script, nil)
}

func (d workstation) runWithInput(t *testing.T, script string, input io.Reader) string {
	t.Helper()
	text := "(\nset -e\n" + script + "\n) 2>&1\necho \"exit $?\"\n"
	r, err := d.client.Run(t.Context(), remote.Script{Step: "type", Text: text, Stdin: input})
	output, succeeded := strings.CutSuffix(string(r.Stdout), "exit 0\n")
	if err != nil || !succeeded {
		t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return output
}

// upload copies the file or directory name, relative to dir, into a directory on the workstation.
func (d workstation) upload(t *testing.T, to, dir, name string) {
	t.Helper()
	tar := exec.CommandContext(t.Context(), "tar", "-C", dir, "-ch", name)
	out, err := tar.StdoutPipe()
	if err == nil {
		err = tar.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	d.runWithInput(t, "mkdir -p "+remote.Quote(to)+" && tar -C "+remote.Quote(to)+" -x", out)
	if err := tar.Wait(); err != nil {
		t.Fatal(err)
	}
}

// buildPackages builds weir's packages and returns their directory. An empty version means the version of the
// checkout.
func buildPackages(t *testing.T, version, formats string) string {
	t.Helper()
	repo, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c := exec.CommandContext(t.Context(), filepath.Join(repo, ".ci/tools/package/package.sh"), dir, "linux-"+runtime.GOARCH)
	c.Env = append(os.Environ(), "WEIR_VERSION="+version, "WEIR_FORMATS="+formats, "CGO_ENABLED=0", "GOFLAGS=-trimpath "+os.Getenv("GOFLAGS"))
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// install uploads the packages, verifies their checksums and installs the .deb.
func (d workstation) install(t *testing.T, packages string) {
	t.Helper()
	d.upload(t, "/root/package", packages, ".")
	d.run(t, "cd /root/package && sha256sum --check --quiet SHA256SUMS && dpkg --install *.deb && rm -r /root/package")
}

// limitHeap edits a new stack file, whose brokers would each take a quarter of the host's memory.
func (d workstation) limitHeap(t *testing.T, stackFile string) {
	t.Helper()
	const options = quickJVM + " -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
	d.run(t, `sed -i 's|^      version: .*|&\n      heap: 384m\n      jvmOptions: "`+options+`"|' `+stackFile)
}

// login installs the machines' SSH private key and host keys on the workstation.
func (d workstation) login(t *testing.T, machines []testenv.Machine) {
	t.Helper()
	key, err := os.ReadFile(machines[0].PrivateKeyFile)
	if err != nil {
		t.Fatal(err)
	}
	d.runWithInput(t, "umask 077; mkdir -p /root/.ssh; cat >/root/.ssh/machines", bytes.NewReader(key))
	known := ""
	for _, m := range machines {
		known += fmt.Sprintf("%s %s\n", m.Address, m.HostKey)
	}
	d.runWithInput(t, "cat >/root/.ssh/known_hosts", strings.NewReader(known))
}

// wantUpWithoutMachine adds a topic and a machine that fails preflight, and checks that --without creates the
// topic anyway.
func wantUpWithoutMachine(t *testing.T, d workstation, in string) {
	t.Helper()
	d.run(t, "mv /usr/bin/flock /usr/bin/flock.away; cd /root/our/kafka; cp Pulumi.shop.yaml /root/shop.yaml\n"+
		"sed -i 's/^    ssh:/      - {name: new, address: "+d.Address+"}\\n    topics: [{name: orders, replicationFactor: 3}]\\n&/' Pulumi.shop.yaml")
	output := d.run(t, in+"! ops up --yes --no-verify")
	wantAll(t, output, "missing commands: flock", "new can join later", "ops up --stack shop --without new")
	d.run(t, in+"ops up --yes --without new")
	wantAll(t, d.run(t, in+"ops topic list"), "orders")
	wantAll(t, d.run(t, in+"! ops up --yes --without new,shop-3"), "shop-3 is already part of the cluster")
	d.run(t, "mv /usr/bin/flock.away /usr/bin/flock; mv /root/shop.yaml /root/our/kafka/Pulumi.shop.yaml; "+in+"ops up --yes --no-verify")
}

// findPulumi returns the path of the Pulumi CLI, preferring the one that setup.sh installed in bin.
func findPulumi(t *testing.T) string {
	t.Helper()
	repo, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	if path := filepath.Join(repo, "bin", "pulumi"); exec.Command(path, "version").Run() == nil {
		return path
	}
	path, err := exec.LookPath("pulumi")
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// fetchedSoftware runs ops stack fetch for a new stack of SSH machines and returns the download directory.
func fetchedSoftware(t *testing.T, m testenv.Machine) string {
	t.Helper()
	p, dir := newProject(t, "fetched"), t.TempDir()
	known := newFile(t, "known_hosts", m.Address+" "+m.HostKey+"\n")
	p.mustOps(t, 0, "init", "fetched", "--machine", m.Address, "--user", "root", "--known-hosts", known, "--key", m.PrivateKeyFile)
	p.mustOps(t, 0, "stack", "fetch", "--to", dir)
	return dir
}

// wantSharedRunHistory checks that a second project with the same state lists the first project's runs.
func wantSharedRunHistory(t *testing.T, d workstation) {
	t.Helper()
	output := d.run(t, "cp -r /root/our /root/theirs && cd /root/theirs/kafka && rm -r .weir/shop/runs && NO_COLOR=1 ops runs; rm -r /root/theirs")
	wantAll(t, output, "up --yes", "done")
}

// wantPipeline runs the steps of the manual's GitHub Actions workflows the way a runner would: in a checkout with no
// local state, and without a terminal. Only the steps of the protected branch get the passphrase. The workstation has no
// Git, so it omits the comparison.
func wantPipeline(t *testing.T, d workstation) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repositoryOf(t), "docs", "teams.md"))
	if err != nil {
		t.Fatal(err)
	}
	var steps []string
	for _, step := range regexp.MustCompile("(?m)^        run: (ops .* --stack )prod(.*)$").FindAllStringSubmatch(string(text), -1) {
		steps = append(steps, step[1]+"shop"+strings.Replace(step[2], " --against HEAD^ --require-harmless", "", 1))
	}
	if len(steps) != 3 {
		t.Fatalf("got %d ops steps in the manual's workflows, want validate, preview and up", len(steps))
	}
	const checkout = `rm -rf /root/runner && mkdir /root/runner && cd /root/runner && cp /root/our/kafka/Pulumi*.yaml . && export GITHUB_STEP_SUMMARY=summary.md && `
	const protected = checkout + `export PULUMI_CONFIG_PASSPHRASE="$(cat /root/our/kafka/.weir/passphrase)" && `
	d.run(t, "install -d /srv/states; cd /root/our/kafka && ops stack state move file:///srv/states")
	wantAll(t, d.run(t, checkout+steps[0]+" && cat summary.md"), "Pulumi.shop.yaml is valid")
	wantAll(t, d.run(t, protected+steps[1]+" && cat summary.md"), "### Stack shop", ": no changes")
	wantAll(t, d.run(t, protected+"WEIR_FETCHED=/srv/fetched "+steps[2]), "no changes, checked in")
	refused := d.run(t, checkout+"sed -i 's/^    ssh:/    unheard: of\\n&/' Pulumi.shop.yaml; ! "+steps[0]+"; cat summary.md; rm -r /root/runner")
	wantAll(t, refused, "Validation failed", "unheard")
}

// wantTracked checks which files Git would track in a directory on the workstation.
func wantTracked(t *testing.T, d workstation, dir string, want ...string) {
	t.Helper()
	here := t.TempDir()
	tar := exec.CommandContext(t.Context(), "tar", "-C", here, "-x")
	tar.Stdin = strings.NewReader(d.run(t, "tar -C "+remote.Quote(dir)+" -c ."))
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c := exec.CommandContext(t.Context(), "sh", "-ec", "git init -q . && git ls-files --others --exclude-standard")
	c.Dir = here
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if got := strings.Fields(string(out)); strings.Join(got, " ") != strings.Join(want, " ") {
		t.Errorf("files that Git would track: got %v, want %v", got, want)
	}
}
