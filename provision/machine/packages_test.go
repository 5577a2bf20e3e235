package machine

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/testenv/golden"
)

var jre = Package{Name: "openjdk-17-jre-headless", Provides: "java"}

func TestPackageManager_MatchesDistribution(t *testing.T) {
	for _, c := range []struct {
		name, release string
		there         string
		want          string
	}{
		{"Debian", "ID=debian", "apt-get", "apt"},
		{"Ubuntu", "ID=ubuntu\nID_LIKE=debian", "apt-get", "apt"},
		{"a derivative of a derivative", "ID=linuxmint\nID_LIKE=\"ubuntu debian\"", "apt-get", "apt"},
		{"Fedora", "ID=fedora", "dnf yum", "dnf"},
		{"Red Hat, in quotes", `ID="rhel"` + "\n" + `ID_LIKE="fedora"`, "dnf yum", "dnf"},
		{"Rocky", `ID="rocky"` + "\n" + `ID_LIKE="rhel centos fedora"`, "dnf yum", "dnf"},
		{"CentOS 7, which has no dnf", `ID="centos"` + "\n" + `ID_LIKE="rhel fedora"`, "yum", "yum"},
		{"Amazon Linux", `ID="amzn"` + "\n" + `ID_LIKE="fedora"`, "dnf yum", "dnf"},
		{"openSUSE Leap, in single quotes", "ID='opensuse-leap'\nID_LIKE='suse opensuse'", "zypper", "zypper"},
		{"SLES", `ID="sles"` + "\n" + `ID_LIKE="suse"`, "zypper", "zypper"},
		{"Arch", "ID=arch", "pacman", "pacman"},
		{"Manjaro", "ID=manjaro\nID_LIKE=arch", "pacman", "pacman"},
		{"Debian with dnf installed", "ID=debian", "dnf apt-get", "apt"},
		{"Fedora with apt-get installed", "ID=fedora", "apt-get dnf yum", "dnf"},
		{"openSUSE with dnf instead of zypper", "ID=opensuse-tumbleweed\nID_LIKE=\"opensuse suse\"", "dnf", "dnf"},
		{"unknown distribution", "ID=novel", "zypper", "zypper"},
		{"no os-release at all", "", "pacman", "pacman"},
		{"no supported package manager", "ID=nixos", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var answer strings.Builder
			answer.WriteString("@facts\n")
			for line := range strings.Lines(c.release) {
				answer.WriteString(strings.Replace(strings.TrimSpace(line), "=", "\t", 1) + "\n")
			}
			for command := range strings.FieldsSeq(c.there) {
				answer.WriteString("packages\t" + command + "\n")
			}
			o, err := parseObserved(State{}, []byte(answer.String()+"@end\n"))
			if got := o.Facts.PackageManager; err != nil || got != c.want {
				t.Errorf("got %q, error %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestReadPackages_AcceptsAlternativeNames(t *testing.T) {
	s := State{Packages: []Package{jre}}
	for line, want := range map[string]string{
		"java-21-openjdk-headless\t21.0.5\tinstalled":      "21.0.5",
		"openjdk-17-jre-headless\t17.0.13\tinstalled":      "17.0.13",
		"openjdk-17-jre-headless\t17.0.13\tconfig-files":   "",
		"openjdk-17-jre-headless\tprovided":                "provided",
		"some-other-package\t1\tinstalled":                 "",
		"default-jre-headless\t2:1.17\thalf-installed\t\t": "",
	} {
		o, err := parseObserved(s, []byte("@packages\n"+line+"\n@end\n"))
		if got := o.Packages[jre.Name]; err != nil || got != want {
			t.Errorf("%q: got %q, error %v; want %q", line, got, err, want)
		}
	}
}

func TestPackageScripts(t *testing.T) {
	for _, m := range managers {
		for name, script := range map[string]string{"install": jre.command(m.name), "ask": jre.checkScript(m)} {
			golden.Compare(t, "package-"+m.name+"-"+name+".sh", script)
			if out, err := exec.Command("sh", "-n", "-c", script).CombinedOutput(); err != nil {
				t.Errorf("%s with %s is no script: %v\n%s", name, m.name, err, out)
			}
		}
	}
	golden.Compare(t, "package-unknown-install.sh", jre.command("portage"))
}

func TestPackageScripts_QuoteNames(t *testing.T) {
	p := Package{Name: "it's; touch pwned", Provides: "$(pwned)"}
	for _, m := range managers {
		for _, script := range []string{p.command(m.name), p.checkScript(m), p.command("none")} {
			out, err := exec.Command("sh", "-n", "-c", script).CombinedOutput()
			if err != nil || strings.Contains(script, p.Name) { // quoting escapes the apostrophe
				t.Errorf("%s: %v\n%s\n%s", m.name, err, out, script)
			}
		}
	}
}

// fakeManager is a script that simulates every package manager and logs its calls. Files in its directory
// control which packages are available before and after a refresh, and the exit codes of failed installations.
const fakeManager = `#!/bin/sh
cd "${0%/*}" || exit
self=${0##*/} package=
for word do package=$word; done
case " $* " in
*' update '*|*' makecache '*|*' refresh '*|*' --refresh '*) echo refresh >>log; mv -f later known 2>/dev/null; exit 0 ;;
*' check '*) [ ! -e interrupted ] ;;
*' --simulate '*|*' repoquery '*|*' list '*|*' search '*|*' --info '*) [ ! -e interrupted ] && grep -sqx -- "$package" known && echo "$package" ;;
*' install '*|*' add '*|*' --needed '*)
  echo "get $package" >>log
  if [ -e interrupted ]; then exit 100; fi
  if [ -s failures ]; then
    read -r code <failures
    sed -i 1d failures
    if [ -e error ]; then cat error >&2; fi
    exit "$code"
  fi ;;
*) echo "not understood: $*" >>log; exit 9 ;;
esac
`

// aptHelpers are fakes of the other programs that the apt commands use.
var aptHelpers = map[string]string{
	"dpkg":      "#!/bin/sh\ncd \"${0%/*}\" && if [ -e interrupted ]; then rm interrupted; echo \"dpkg $*\" >>log; fi\n",
	"apt-cache": "#!/bin/sh\nfor package do :; done\ngrep -sqx -- \"$package\" \"${0%/*}/known\"\n",
}

// runInstall runs the install command with the fakes on its PATH. It returns their log as a single line,
// and its output.
func runInstall(t *testing.T, m manager, files map[string]string) (calls string, stderr string, err error) {
	t.Helper()
	dir := t.TempDir()
	files["log"], files["sleep"], files[m.command] = "", "#!/bin/sh\necho wait >>"+dir+"/log\n", fakeManager
	maps.Copy(files, aptHelpers)
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command("sh", "-euc", jre.command(m.name)+"\n")
	cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin"}
	var errOut strings.Builder
	cmd.Stderr = &errOut
	cmd.Stdout = &errOut
	err = cmd.Run()
	log, _ := os.ReadFile(filepath.Join(dir, "log"))
	return strings.Join(strings.Fields(string(log)), " "), errOut.String(), err
}

func TestInstall_PicksFirstAvailableName(t *testing.T) {
	for _, m := range managers {
		first, second := jre.names(m.name)[0], jre.names(m.name)[1]
		for _, c := range []struct {
			name  string
			files map[string]string
			calls string
			fails bool
		}{
			{"existing package lists suffice", map[string]string{"known": first + "\n" + second}, "get " + first, false},
			{"only the second name is known", map[string]string{"known": second}, "get " + second, false},
			{"available after a refresh", map[string]string{"later": first}, "refresh get " + first, false},
			{"stale package lists", map[string]string{"known": first, "later": first, "failures": "1\n"}, "get " + first + " refresh get " + first, false},
			{"unavailable", map[string]string{}, "refresh", true},
			{"download fails", map[string]string{"known": first, "later": first, "failures": "1\n1\n"}, "get " + first + " refresh get " + first, true},
		} {
			t.Run(m.name+": "+c.name, func(t *testing.T) {
				calls, stderr, err := runInstall(t, m, c.files)
				if calls != c.calls || (err != nil) != c.fails {
					t.Errorf("told to %q, error %v; want %q, failing %v\n%s", calls, err, c.calls, c.fails, stderr)
				}
				if says := strings.Contains(stderr, m.command+" could not install "+first+" or "+second) && strings.Contains(stderr, jre.Advice()); says != c.fails {
					t.Errorf("standard error: %s", stderr)
				}
			})
		}
	}
}

func TestInstall_RepairsCutOffInstallation(t *testing.T) {
	name := jre.names("apt")[0]
	calls, stderr, err := runInstall(t, managers[0], map[string]string{"known": name, "interrupted": ""})
	if want := "get " + name + " dpkg --force-confold --configure -a refresh get " + name; calls != want || err != nil {
		t.Errorf("told to %q, error %v; want %q\n%s", calls, err, want, stderr)
	}
}

func TestInstall_WaitsForConcurrentInstallation(t *testing.T) {
	// zypper waits internally, and only root can create the lock file of pacman.
	dnf := managers[slices.IndexFunc(managers, func(m manager) bool { return m.name == "dnf" })]
	name := jre.names(dnf.name)[0]
	calls, stderr, err := runInstall(t, dnf, map[string]string{"known": name, "failures": "200\n200\n"})
	if want := strings.TrimSpace(strings.Repeat("get "+name+" wait ", 2) + "get " + name); calls != want || err != nil {
		t.Errorf("told to %q, error %v; want %q\n%s", calls, err, want, stderr)
	}
	calls, _, err = runInstall(t, dnf, map[string]string{"known": name, "failures": strings.Repeat("200\n", 200)})
	if waits := strings.Count(calls, "wait"); waits != 120 || err == nil { // 60 waits before the refresh and 60 after it
		t.Errorf("waited %d times, error %v; want an end", waits, err)
	}
}

func TestInstall_ReportsDpkgLock(t *testing.T) {
	const locked = "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 512 (python3)"
	name := jre.names("apt")[0]
	files := map[string]string{"known": name, "failures": "100\n", "error": locked + "\nE: Unable to acquire the lock\n"}
	calls, output, err := runInstall(t, managers[0], files)
	if want := "get " + name + " wait get " + name; calls != want || err != nil {
		t.Errorf("got the calls %q and %v, want %q", calls, err, want)
	}
	if want := "locked " + locked + "\nunlocked\n"; !strings.HasPrefix(output, want) {
		t.Errorf("got the output %q, want it to start with %q", output, want)
	}
	files["failures"] = strings.Repeat("100\n", 200)
	calls, output, err = runInstall(t, managers[0], files)
	if waits := strings.Count(calls, "wait"); waits != 120 || err == nil || !strings.Contains(output, "\n"+locked) {
		t.Errorf("got %d waits and %v, want 120 and apt's error", waits, err)
	}
}

func TestEveryManagerHasNamesForJava(t *testing.T) {
	for _, m := range managers {
		if names := jre.names(m.name); len(names) < 2 || slices.Contains(names, "") {
			t.Errorf("%s: got %q, want at least two", m.name, names)
		}
	}
	if got := (Package{Name: "zstd"}).names("apt"); !slices.Equal(got, []string{"zstd"}) {
		t.Errorf("a package with one name everywhere: got %q", got)
	}
}

// Debian 13 has no openjdk-17-jre-headless, and other distributions name it differently.
func TestDiff_NamesThePackagesThatMayBeInstalled(t *testing.T) {
	for manager, want := range map[string]string{
		"apt":    "the first available of openjdk-17-jre-headless, openjdk-21-jre-headless, default-jre-headless",
		"zypper": "the first available of java-17-openjdk-headless, java-21-openjdk-headless",
	} {
		s := State{Cluster: "c", Component: "host", Packages: []Package{jre, {Name: "prometheus"}}}
		steps := Diff("m", s, Observed{Facts: Facts{Systemd: true, PackageManager: manager}}).Steps
		if steps[0].Detail != want || steps[1].Target != "prometheus" || steps[1].Detail != "" {
			t.Errorf("%s: got the steps %q and %q, want only the first with the detail %q", manager, steps[0], steps[1], want)
		}
	}
}
