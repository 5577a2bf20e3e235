package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeHost is a directory that serves as the script's entire PATH. The stub programs in it record their
// invocations.
type fakeHost struct {
	t   *testing.T
	bin string
}

// newFakeHost returns a fakeHost with only the standard Linux tools, Git, a supported Go version and a non-root
// user.
func newFakeHost(t *testing.T) fakeHost {
	t.Helper()
	c := fakeHost{t, t.TempDir()}
	c.link("cat", "cut", "date", "dirname", "expr", "flock", "mkdir", "mv", "printf", "rm", "rmdir", "sed", "sha256sum", "tail", "tar", "timeout", "true")
	c.stub("sleep", "PATH=/usr/bin:/bin; exec sleep 0.1")
	c.stub("go", "echo go1.27.5")
	c.stub("git", "")
	c.stub("make", "")
	c.stub("uname", "echo Linux")
	c.stub("id", `[ "$1" = -u ] && echo 1000 || echo somebody`)
	return c
}

// link makes real tools available, replacing any stubs.
func (c fakeHost) link(tools ...string) {
	c.t.Helper()
	for _, tool := range tools {
		path, err := exec.LookPath(tool)
		if err != nil {
			c.t.Fatal(err)
		}
		_ = os.Remove(filepath.Join(c.bin, tool)) // usually there is no stub
		if err := os.Symlink(path, filepath.Join(c.bin, tool)); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c fakeHost) stub(program, body string) {
	c.t.Helper()
	script := "#!/bin/sh\necho " + program + ` "$@" >>` + c.bin + "/calls\n" + body + "\n"
	if err := os.WriteFile(filepath.Join(c.bin, program), []byte(script), 0o755); err != nil {
		c.t.Fatal(err)
	}
}

// setup runs setup.sh in a copy of the source tree and returns its output, whether it succeeded, and the stub
// programs it called.
func (c fakeHost) setup(arguments ...string) (output string, ok bool, calls string) {
	c.t.Helper()
	return c.run("testenv/setup.sh", arguments...)
}

// run is like setup, but runs any program in the copy of the source tree.
func (c fakeHost) run(program string, arguments ...string) (output string, ok bool, calls string) {
	c.t.Helper()
	root := filepath.Join(c.bin, "tree")
	for _, path := range []string{"Makefile", ".ci/suites.mk", "testenv/setup.sh", "testenv/progress.sh", "testenv/image", "ops/internal/drive/cli/installer/pulumi.mod"} {
		from, to := filepath.Join("..", path), filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			c.t.Fatal(err)
		}
		if out, err := exec.Command("cp", "-r", from, filepath.Dir(to)).CombinedOutput(); err != nil {
			c.t.Fatalf("copy %s: %v %s", from, err, out)
		}
	}
	// The script must neither see nor change this host's engine.
	if out, err := exec.Command("sed", "-Ei", `s#([= ])/(var/log|var/run|run)/#\1`+c.bin+"/#", root+"/testenv/setup.sh").CombinedOutput(); err != nil {
		c.t.Fatalf("%v: %s", err, out)
	}
	cmd := exec.Command(program, arguments...)
	cmd.Dir = root
	cmd.Env = []string{"PATH=" + c.bin, "HOME=" + c.bin}
	out, err := cmd.CombinedOutput()
	noted, _ := os.ReadFile(filepath.Join(c.bin, "calls"))
	if _, err := os.Stat(filepath.Join(root, ".weir")); err == nil {
		noted = append(noted, "changed the tree\n"...)
	}
	return string(out), err == nil, string(noted)
}

// mutatingCalls lists the calls that would modify the host.
var mutatingCalls = []string{"apt-get", "sudo env", "sudo sh", "sudo apt-get", "systemctl", "dockerd", "make", "changed the tree"}

func TestSetup_FailsBeforeChangingHost(t *testing.T) {
	for _, test := range []struct {
		name  string
		make  func(c fakeHost)
		wants []string
	}{
		{"no Go", func(c fakeHost) { _ = os.Remove(filepath.Join(c.bin, "go")) }, []string{"Go is not installed"}},
		{"an old Go", func(c fakeHost) { c.stub("go", "echo go1.19.8") }, []string{"Go is too old: found go1.19.8"}},
		{"a Go one version too old", func(c fakeHost) { c.stub("go", "echo go1.26.8") }, []string{"Go is too old"}},
		{"an old Go on macOS is reported first", func(c fakeHost) { c.stub("go", "echo go1.19"); c.stub("uname", "echo Darwin") }, []string{"Go is too old"}},
		{"macOS", func(c fakeHost) { c.stub("uname", "echo Darwin") }, []string{"require Linux", "virtual machine"}},
		{"unsupported operating system", func(c fakeHost) { c.stub("uname", "echo FreeBSD") }, []string{"this host runs FreeBSD"}},
		{"no Git", func(c fakeHost) { _ = os.Remove(filepath.Join(c.bin, "git")) }, []string{"Git is not installed", "apt-get install git"}},
		{"no apt-get", func(fakeHost) {}, []string{"apt-get is not available", "docker.io iptables"}},
		{"neither root nor sudo", func(c fakeHost) { c.stub("apt-get", "") }, []string{"root or sudo", "docker.io iptables", "apt-get install -y docker.io iptables", "usermod -aG docker somebody"}},
		{"sudo requires a password without a terminal", func(c fakeHost) { c.stub("apt-get", ""); c.stub("sudo", "exit 1") }, []string{"sudo requires a password"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newFakeHost(t)
			test.make(c)
			output, ok, calls := c.setup()
			if ok || strings.Count(output, "weir:") != 1 {
				t.Errorf("got success %t and %q, want a failure with one message", ok, output)
			}
			for _, want := range test.wants {
				if !strings.Contains(output, want) {
					t.Errorf("got %q, want it to say %q", output, want)
				}
			}
			for _, change := range mutatingCalls {
				for call := range strings.Lines(calls) {
					if strings.HasPrefix(call, change) {
						t.Errorf("it called %q", call)
					}
				}
			}
		})
	}
}

func TestSetup_CheckListsMissingPackages(t *testing.T) {
	c := newFakeHost(t)
	c.stub("apt-get", "")
	c.stub("sudo", "")
	output, ok, calls := c.setup("--check")
	want := `weir would install these missing prerequisites:
  docker.io iptables: the distribution's Docker engine
  start the Docker engine; with systemd, also at every boot
  add somebody to the group docker and make that user the owner of ` + c.bin + `/docker.sock, which is equivalent to root access
  mmdebstrap debian-archive-keyring uidmap: to build the machine image from Debian packages, if no container registry is reachable
`
	if !ok || output != want {
		t.Errorf("got %t, %q, want %q", ok, output, want)
	}
	if strings.Contains(calls, "apt-get") || strings.Contains(calls, "changed the tree") {
		t.Errorf("--check called %q", calls)
	}
}

func TestSetup_InstallsPulumiAndChromiumOnlyOnRequest(t *testing.T) {
	for flags, want := range map[string]struct{ pulumi, chromium bool }{
		"--tests":           {},
		"--tests --pulumi":  {pulumi: true},
		"--tests --browser": {chromium: true},
		"--all":             {pulumi: true, chromium: true},
	} {
		c := newFakeHost(t)
		c.stub("apt-get", "")
		c.stub("sudo", "")
		output, ok, _ := c.setup(strings.Fields("--check " + flags)...)
		if !ok || strings.Contains(output, "bin/pulumi:") != want.pulumi || strings.Contains(output, "chromium") != want.chromium {
			t.Errorf("%s: got %t, %q, want a plan with %+v", flags, ok, output, want)
		}
	}
}

func TestSetup_InstallsTestToolsOnlyOnRequest(t *testing.T) {
	for tool, flags := range map[string]struct{ without, with string }{
		"maven":                       {"--unit", "--own"},
		"jdk-headless":                {"--unit", "--spark"},
		"postgresql":                  {"--own", "--unit"},
		"openssh-client":              {"--own", "--tests"},
		"bin/python: confluent-kafka": {"--tests", "--clients"},
		"python3-venv":                {"--tests", "--s3"},
		"qemu-system-x86":             {"--tests", "--vm"},
	} {
		for flag, want := range map[string]bool{flags.without: false, flags.with: true, "--all": true} {
			c := newFakeHost(t)
			c.stub("apt-get", "")
			c.stub("sudo", "")
			if output, ok, _ := c.setup("--check", flag); !ok || strings.Contains(output, tool) != want {
				t.Errorf("%s: got %t, %q, want %s in the plan: %t", flag, ok, output, tool, want)
			}
		}
	}
}

func TestSetup_OwnFlagDoesNotRequireDocker(t *testing.T) {
	for _, system := range []string{"Linux", "Darwin"} {
		c := newFakeHost(t)
		c.stub("uname", "echo "+system)
		c.stub("mvn", "")
		if output, ok, calls := c.setup("--own"); !ok || !strings.Contains(output, "all prerequisites for weir are installed") || strings.Contains(calls, "docker") {
			t.Errorf("%s: succeeded %v, said %q and called\n%s", system, ok, output, calls)
		}
	}
}

func TestSetup_RaceFlagInstallsOnlyCompiler(t *testing.T) {
	const plan = "weir would install these missing prerequisites:\n  gcc libc6-dev: to build the tests with the race detector\n"
	for _, test := range []struct{ name, gcc, want string }{
		{"no compiler", "", plan},
		{"no headers", "exit 1", plan},
		{"working compiler", "exit 0", "all prerequisites for weir are installed\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newFakeHost(t)
			c.stub("apt-get", "")
			c.stub("sudo", "")
			if test.gcc != "" {
				c.stub("gcc", test.gcc)
			}
			if output, ok, _ := c.setup("--check", "--race"); !ok || output != test.want {
				t.Errorf("got %t, %q, want %q", ok, output, test.want)
			}
		})
	}
}

func TestSetup_InstallsMissingPackagesOnce(t *testing.T) {
	c := newFakeHost(t)
	// The apt-get stub installs a stub for each package. The Docker stub responds to `docker info`, but has no
	// image and cannot reach a registry.
	c.stub("sudo", `[ "$1" != -n ] || shift
exec "$@"`)
	c.stub("env", `shift; exec "$@"`)
	c.stub("apt-get", `PATH=/usr/bin:/bin
case "$*" in *install*) for p in "$@"; do
	case $p in docker.io) p=docker ;; mmdebstrap) ;; *) continue ;; esac
	printf '#!/bin/sh\n[ "$1" = info ]\n' >`+c.bin+`/$p; chmod +x `+c.bin+`/$p
done;; esac`)
	output, ok, calls := c.setup()
	if !ok {
		t.Fatalf("got %q after %q", output, calls)
	}
	for _, want := range []string{"install -y --no-install-recommends --no-remove docker.io iptables\n", "install -y --no-install-recommends --no-remove mmdebstrap"} {
		if !strings.Contains(calls, want) {
			t.Errorf("calls %q, want %q among them", calls, want)
		}
	}
	if output, ok, _ := c.setup(); !ok || output != "all prerequisites for weir are installed\n" {
		t.Errorf("second run: got %t, %q, want one line", ok, output)
	}
}

func TestSetup_ExtractsPromtoolFromItsPackage(t *testing.T) {
	for want, versions := range map[string]string{"promtool": "echo 'promtool | 2.53.3'", "prometheus": ""} {
		c := newFakeHost(t)
		c.stubUnitTools()
		c.stub("apt-get", "")
		c.stub("apt-cache", versions)
		c.stub("dpkg-deb", "mkdir -p usr/bin; : >usr/bin/promtool")
		if output, ok, calls := c.setup("--unit"); !ok || !strings.Contains(calls, "apt-get download "+want) {
			t.Errorf("got %t, %q after %q; want a download of %s without sudo or Docker", ok, output, calls, want)
		}
	}
}

// stubUnitTools provides the tools of the unit tests, except promtool.
func (c fakeHost) stubUnitTools() {
	for _, tool := range []string{"initdb", "python3", "age", "ssh", "openssl", "pgrep", "ss"} {
		c.stub(tool, "")
	}
}

// whenCalled returns a shell command that waits up to 10s for another stub to be called.
func (c fakeHost) whenCalled(call string) string {
	return `PATH=/usr/bin:/bin; i=0; until grep -q "` + call + `" ` + c.bin + `/calls; do i=$((i + 1)); [ $i -lt 100 ] || exit 1; sleep 0.1; done; `
}

func TestSetup_BuildsWhileInstallingPackages(t *testing.T) {
	for _, test := range []struct {
		name, build string
		ok          bool
		wants       string
	}{
		{"build succeeds", "", true, "all prerequisites for weir are installed"},
		{"build fails", "echo no such package >&2; exit 1", false, "no such package"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newFakeHost(t)
			c.stub("sudo", `[ "$1" != -n ] || shift
exec "$@"`)
			c.stub("docker", "")
			c.stub("env", `shift; exec "$@"`)
			// Each stub blocks until the other has started.
			c.stub("apt-get", c.whenCalled("^make .*build"))
			c.stub("make", c.whenCalled("^apt-get .*install")+test.build)
			if output, ok, calls := c.setup("--debian"); ok != test.ok || !strings.Contains(output, test.wants) {
				t.Errorf("got %t, %q after %q; want %t, %q", ok, output, calls, test.ok, test.wants)
			}
		})
	}
}

// secondTick returns a shell command that waits until progress.sh has printed its first line.
func (c fakeHost) secondTick() string {
	return `PATH=/usr/bin:/bin; i=0; until [ "$(grep -c "^sleep 10" ` + c.bin + `/calls)" -ge 2 ]; do i=$((i + 1)); [ $i -lt 100 ] || exit 1; sleep 0.1; done; `
}

func TestSetup_ReportsProgress(t *testing.T) {
	c := newFakeHost(t)
	c.stub("id", "echo 0")
	c.stub("docker", "")
	c.stub("env", `shift; exec "$@"`)
	c.stub("apt-get", c.secondTick())
	if output, ok, calls := c.setup("--debian"); !ok || !strings.Contains(output, "still installing and compiling (10 s)\n") {
		t.Errorf("got %t, %q after %q; want a progress line", ok, output, calls)
	}
}

func TestMakeUp_PrefetchesWhileCompiling(t *testing.T) {
	for _, test := range []struct {
		name, stack, compile string
		prefetches, ok       bool
	}{
		{"local stack", "local", "", true, true},
		{"another stack", "prod", "", false, true},
		{"build fails", "local", "exit 1", true, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newFakeHost(t)
			c.link("make", "grep", "ln", "ls")
			c.stub("docker", "")
			c.stub("ops", "")
			// The compiler and prefetch each block until the other has started.
			c.stub("prefetch", c.whenCalled("^go build .*/ops$"))
			compile := c.secondTick()
			if test.prefetches {
				compile += c.whenCalled("^prefetch")
			}
			c.stub("go", `case "$*" in
"env GOVERSION") echo go1.27.5 ;;
"env GOHOSTARCH") echo amd64 ;;
build*/prefetch) mkdir -p bin; ln -s ../../prefetch bin/ ;;
build*/ops) `+compile+`ln -s ../../ops bin/; `+test.compile+` ;;
esac`)
			output, ok, calls := c.run("make", "up", "STACK="+test.stack)
			if ok != test.ok || strings.Contains(calls, "\nops up --stack "+test.stack) != test.ok || strings.Contains(calls, "\nprefetch") != test.prefetches {
				t.Errorf("got success %t after\n%s\nwant success %t and prefetch %t; output:\n%s", ok, calls, test.ok, test.prefetches, output)
			}
			if !strings.Contains(output, "still building (10 s)\n") {
				t.Errorf("got %q, want a progress line", output)
			}
		})
	}
}
