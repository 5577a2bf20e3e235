package machine

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// exporter is an optional package whose program runs under one of weir's units.
var exporter = Package{Name: "prometheus-node-exporter", Provides: "prometheus-node-exporter", Unit: "prometheus-node-exporter.service", Optional: true}

func TestOptionalPackage_RetriedByNextRun(t *testing.T) {
	s := State{Packages: []Package{exporter}, Services: []Service{{Unit: "weir-node-exporter.service", Package: exporter.Name}}}
	s.Packages[0].Provides = "weir-test-exporter"
	skipped := "without 0 apt-get could not install " + exporter.Name + "; " + s.Packages[0].Advice() + "\n"
	for name, repair := range map[string]map[string]string{
		"the repository is back": {"known": exporter.Name},
		"installed manually":     {s.Packages[0].Provides: "#!/bin/sh\n"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write := func(files map[string]string) {
				for name, text := range files {
					if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
						t.Fatal(err)
					}
				}
			}
			run := func(script string) string {
				cmd := exec.Command("sh", "-euc", strings.ReplaceAll(script, skippedDir, dir+"/without"))
				cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin"}
				out, err := cmd.Output()
				if err != nil {
					t.Fatalf("%v\n%s", err, script)
				}
				return string(out)
			}
			up := func() (output string) {
				var observe strings.Builder
				observePackages(&observe, s)
				o := observed(t, s, strings.TrimSpace(run("set +e\nrow() { printf '%s' \"$1\"; shift; printf '\\t%s' \"$@\"; printf '\\n'; }\n"+observe.String()+"true\n")))
				o.Facts.PackageManager = "apt"
				for _, step := range Diff("m1", s, o).Steps {
					if step.Kind == "package" || step.Action == Start {
						output += run("start() { printf start; }\n" + step.command(nil, 0, packSize{}))
					}
				}
				return output
			}
			write(aptHelpers)
			write(map[string]string{"apt-get": fakeManager, "known": "", "systemctl": "#!/bin/sh\n", "dpkg-query": "#!/bin/sh\n"})
			for range 2 {
				if got := up(); got != skipped {
					t.Errorf("while the package is unavailable: got %q, want %q", got, skipped)
				}
			}
			write(repair)
			if got := up(); got != "start" {
				t.Errorf("after the repair: got %q, want the service started", got)
			}
		})
	}
}

// The package's own unit must not start during the installation, even after a power failure.
func TestInstall_MasksPackageUnit(t *testing.T) {
	for _, c := range []struct{ name, mask, does string }{
		{"unit belongs to the package", "0", "mask install unmask disable"},
		{"user-defined unit", "1", "mask install"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			for name, text := range map[string]string{
				"systemctl": "#!/bin/sh\necho \"$*\" | grep -q runtime && exit 9\nprintf '%s ' \"$1\"\n[ \"$1\" != mask ] || exit " + c.mask + "\n",
				"apt-get":   "#!/bin/sh\ncase $* in *--simulate*) ;; *) printf 'install ' >&3 ;; esac\n",
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			p := exporter
			p.Optional = false
			cmd := exec.Command("sh", "-euc", "exec 3>&1\n"+p.command("apt"))
			cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin"}
			out, err := cmd.Output()
			if got := strings.TrimSpace(string(out)); got != c.does || err != nil {
				t.Errorf("got %q, error %v; want %q", got, err, c.does)
			}
		})
	}
}

func TestTracker_ReportsWhyPackageWasSkipped(t *testing.T) {
	var got string
	steps := []Step{{Action: Create, Kind: "package", Target: exporter.Name}}
	follow := tracker{steps: steps, observe: func(ev Event) { got = ev.Step.String() }}
	follow.watched = watch(t.Context(), "m", Stage, nil)
	for _, line := range []string{"begin 0", "without 0 apt-get could not install it", "without 7 nothing", "done 0"} {
		follow.line(line)
	}
	if want := "create package prometheus-node-exporter (skipped: apt-get could not install it)"; got != want || !follow.steps[0].SkippedPackage() {
		t.Errorf("got %q, want %q", got, want)
	}
}
