package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/machine"
)

// booted returns a machine whose sysctl.d directories contain files, as read by the real probe script. files
// maps each path to its content, or to "-> TARGET" for a symlink.
func booted(t *testing.T, files map[string]string) observation {
	t.Helper()
	root := t.TempDir()
	for name, content := range files {
		file := filepath.Join(root, name)
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if target, link := strings.CutPrefix(content, "-> "); err == nil && link {
			err = os.Symlink(target, file)
		} else if err == nil {
			err = os.WriteFile(file, []byte(content), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	s := fit("db-1", "10.0.0.1")
	out, err := exec.Command("sh", "-c", probePrelude+`boot "$0" "$1"; echo end`, bootKeys(s.combinedState()), root).Output()
	if err != nil {
		t.Fatal(err)
	}
	a, err := parseLines(strings.ReplaceAll(string(out), root, ""))
	if err != nil {
		t.Fatal(err)
	}
	s.probe.boot = a.boot
	return s
}

func TestCheckKernel_ReportsOverridingFile(t *testing.T) {
	const ours = "vm.max_map_count = 262144\nvm.swappiness = 1\n"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"only weir's file", map[string]string{"etc/sysctl.d/60-weir-host.conf": ours}, ""},
		{"Debian's link to sysctl.conf", map[string]string{
			"etc/sysctl.d/60-weir-host.conf": ours, "etc/sysctl.d/99-sysctl.conf": "-> ../sysctl.conf",
			"etc/sysctl.conf": "# /etc/sysctl.conf\n#vm.swappiness=7\nvm.swappiness = 60\n",
		}, "vm.swappiness will be reset to 60 at the next boot, because line 3 of /etc/sysctl.conf"},
		{"before the first up, too", map[string]string{"run/sysctl.d/70-x.conf": "\t-vm/swappiness\t=\t60\n"}, "line 1 of /run/sysctl.d/70-x.conf"},
		{"a sysctl.conf that is not read at boot", map[string]string{"etc/sysctl.conf": "vm.swappiness=60\n"}, ""},
		{"a file that is read before ours", map[string]string{"usr/lib/sysctl.d/50-x.conf": "vm.swappiness=60\n"}, ""},
		{"the same value", map[string]string{"etc/sysctl.d/99-x.conf": "vm.swappiness=1\n"}, ""},
		{"the last value wins", map[string]string{
			"etc/sysctl.d/70-x.conf": "vm.swappiness=60\n", "usr/lib/sysctl.d/80-x.conf": "vm.swappiness=60\nvm.swappiness=1\n",
		}, ""},
		{"a file masked by one with the same name", map[string]string{
			"usr/lib/sysctl.d/99-x.conf": "vm.swappiness=60\n", "etc/sysctl.d/99-x.conf": "-> /dev/null",
		}, ""},
		{"similar keys", map[string]string{"etc/sysctl.d/99-x.conf": "vm.swappiness_x=60\nvmxswappiness=60\nnet.vm.swappiness=60\n"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := booted(t, c.files)
			found := evaluateAll([]observation{s}).Findings(Advise)
			if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || !strings.Contains(found[0].Found, c.want)) {
				t.Errorf("got %+v, want one that says %q", found, c.want)
			}
			s.observed.Facts.Container = true
			if found := evaluateAll([]observation{s}).Findings(Advise); len(found) > 0 {
				t.Errorf("a container, whose kernel is the computer's: got %+v", found)
			}
		})
	}
}

func TestBootKeys_IgnoresSysfsSettings(t *testing.T) {
	s := machine.State{Sysctls: []machine.Sysctl{{Key: "/sys/kernel/mm/x", Value: "1"}}}
	if got := bootKeys(s); got != "" {
		t.Errorf("got %q, want nothing", got)
	}
	s.Sysctls = append(s.Sysctls, machine.Sysctl{Key: "vm.a", Value: "1"})
	if got := bootKeys(s); !strings.Contains(got, "(vm[./]a)") {
		t.Errorf("got %q, want vm.a alone", got)
	}
}
