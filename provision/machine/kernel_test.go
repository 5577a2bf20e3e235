package machine

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

func writeBelow(t *testing.T, root, name, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(root+name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+name, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// The script runs in a real shell, against the files of a Debian machine in a temporary directory.
func TestRebootRequired_Debian(t *testing.T) {
	for _, c := range []struct {
		name, running, installed string
		replaced                 bool
		want                     string
	}{
		{"newest kernel is running", "6.1.0-18-amd64", "6.1.0-9-amd64 6.1.0-18-amd64", false, "no"},
		{"newer kernel is installed", "6.1.0-9-amd64", "6.1.0-9-amd64 6.1.0-18-amd64", false, "yes"},
		{"Debian 13 release names", "6.12.43+deb13-amd64", "6.12.43+deb13-amd64 6.12.48+deb13-amd64", false, "yes"},
		{"running kernel was removed", "6.1.0-18-amd64", "6.1.0-17-amd64", false, "yes"},
		{"running kernel was updated in place", "6.1.0-18-amd64", "6.1.0-18-amd64", true, "yes"},
		{"another flavor of the same version", "6.1.0-18-amd64", "6.1.0-18-amd64 6.1.0-18-cloud-amd64", false, "no"},
		{"container without a kernel", "6.1.0-18-amd64", "", false, "no"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root, booted := t.TempDir(), time.Now().Add(time.Hour)
			if c.replaced {
				booted = time.Now().Add(-time.Hour)
			}
			writeBelow(t, root, "/proc/stat", fmt.Sprintf("ctxt 1\nbtime %d\n", booted.Unix()))
			for release := range strings.FieldsSeq(c.installed) {
				writeBelow(t, root, "/boot/vmlinuz-"+release, "")
			}
			script := "set -eu\nboot=id\ndpkg() { :; }\nuname() { echo " + c.running + "; }\n" +
				strings.NewReplacer(" /boot/", " ./boot/", " /run/", " ./run/", " /proc/", " ./proc/").Replace(requiredText)
			cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
			cmd.Dir = root
			if out, err := cmd.CombinedOutput(); err != nil || string(out) != "id "+c.want+"\n" {
				t.Errorf("got %q, %v; want %s", out, err, c.want)
			}
		})
	}
}

// A new kernel is a new package that the metapackage depends on, which a plain upgrade holds back.
// apt-get simulates the manual's command against a private package index.
func TestManualUpgradeCommand_InstallsNewKernel(t *testing.T) {
	manual, err := os.ReadFile("../../docs/machines.md")
	if err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile(`apt-get (-y .*upgrade)'`).FindSubmatch(manual)
	if command == nil {
		t.Fatal("docs/machines.md has no upgrade command")
	}
	const stanza = "Package: %s\nVersion: %d\nArchitecture: all\n%s\n\n"
	root := t.TempDir()
	writeBelow(t, root, "/status", fmt.Sprintf(stanza, "linux-image", 1, "Status: install ok installed"))
	writeBelow(t, root, "/Packages", fmt.Sprintf(stanza, "linux-image", 2, "Depends: linux-image-2\nFilename: a.deb\nSize: 1")+
		fmt.Sprintf(stanza, "linux-image-2", 2, "Filename: b.deb\nSize: 1"))
	writeBelow(t, root, "/apt.conf", fmt.Sprintf("Dir %q;\nDir::State::status %q;\nDir::Cache \"\";\n", root, root+"/status"))
	cmd := exec.CommandContext(t.Context(), "apt-get", append([]string{"--simulate", "--with-source", root + "/Packages"}, strings.Fields(string(command[1]))...)...)
	cmd.Env = append(os.Environ(), "APT_CONFIG="+root+"/apt.conf", "LC_ALL=C")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "Inst linux-image-2 ") {
		t.Errorf("apt-get %s does not install the new kernel: %v\n%s", command[1], err, out)
	}
}
