package machine

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// Package is an operating system package. It is installed unless the Provides command already exists, and is
// never removed.
type Package struct {
	// Name is the Debian package name. Names for other distributions are looked up in packageNames.
	Name string
	// Provides is a command whose presence makes the package unnecessary, such as "java". Use an absolute path
	// if only that location is acceptable.
	Provides string
	// Unit is a service that the package would start. It is kept from running, because one of weir's own units
	// runs the program.
	Unit string
	// Optional lets a machine continue without the package, and without the services that need it, if it cannot
	// be installed.
	Optional bool
}

// manager describes how to detect a package manager, and holds the bodies of the shell functions that drive it.
// None of them prompt. If $elsewhere is set, they leave the machine's package lists untouched. $soon makes apt
// fail fast.
type manager struct {
	name string
	// command is the executable whose presence on the PATH indicates this manager.
	command string
	// likes are the values of ID and ID_LIKE in os-release that select this manager.
	likes []string
	// refresh updates the package lists. has checks whether package $1 is available. get installs it, waiting
	// up to lockSeconds for another installation to finish.
	refresh, has, get string
	// repair recovers from an interrupted installation. It is empty if the manager recovers on its own.
	repair string
	// elsewhere holds the options that redirect the package lists to the directory $lists.
	elsewhere string
}

// lockSeconds is how long to wait for another installation. Nightly automatic updates take a minute or two.
const lockSeconds = "120"

// aptFailFast disables retries and shortens apt's timeouts.
const aptFailFast = `-o Acquire::Retries=0 -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10`

// aptTempLists keeps apt's package lists in $lists. It also fails fast, because a user is waiting for the
// result.
const aptTempLists = `-o Dir::State::Lists=$lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= ` +
	`-o APT::Sandbox::User=root -o Acquire::Languages=none ` + aptFailFast

// aptKeepConfig makes dpkg keep locally created or modified configuration files. Otherwise dpkg would prompt,
// and fail because there is no terminal.
const aptKeepConfig = `-o DPkg::Options::=--force-confold`

// managers lists the supported package managers in the fallback order that applies if os-release is
// inconclusive.
var managers = []manager{
	{
		name: "apt", command: "apt-get", likes: []string{"debian", "ubuntu"}, elsewhere: aptTempLists,
		refresh: aptWaits(`apt-get -qq $soon $elsewhere update`) + ` || true`,
		// Every simulation fails while there are broken dependencies, so fall back to apt-cache in that case.
		has: `  apt-get -qq $elsewhere --simulate install --no-install-recommends -- "$1" >/dev/null ||
    { ! apt-get -qq check 2>/dev/null && apt-cache $elsewhere show -- "$1" >/dev/null; }`,
		get: aptWaits(`apt-get -qq $soon ` + aptKeepConfig + ` install --yes --no-install-recommends -- "$1"`),
		repair: `  dpkg --force-confold --configure -a ||
    apt-get -qq $soon ` + aptKeepConfig + ` install --fix-broken --no-remove --yes --no-install-recommends`,
	},
	rpm("dnf", `[ -n "$(dnf --quiet --cacheonly $elsewhere repoquery "$1")" ]`),
	rpm("yum", `yum --quiet --cacheonly $elsewhere list available "$1" >/dev/null`),
	{
		name: "zypper", command: "zypper", likes: []string{"suse", "opensuse", "sles"}, elsewhere: `--cache-dir $lists`,
		refresh: `  ZYPP_LOCK_TIMEOUT=` + lockSeconds + ` zypper --quiet --non-interactive $elsewhere refresh >&2`,
		has:     `  ZYPP_LOCK_TIMEOUT=` + lockSeconds + ` zypper --quiet --non-interactive --no-refresh $elsewhere search --match-exact -- "$1" >/dev/null`,
		get:     `  ZYPP_LOCK_TIMEOUT=` + lockSeconds + ` zypper --quiet --non-interactive install --no-recommends --auto-agree-with-licenses -- "$1"`,
	},
	{
		// Refresh the lists only if the existing ones are insufficient, because on Arch new lists with old
		// packages amount to a partial upgrade.
		name: "pacman", command: "pacman", likes: []string{"arch"}, elsewhere: `--dbpath $lists --logfile /dev/null`,
		refresh: pacmanWaits + `
  if [ -n "$elsewhere" ]; then ln -sfn /var/lib/pacman/local "$lists/local"; fi
  pacman $elsewhere --sync --refresh --quiet >&2`,
		has: `  pacman $elsewhere --sync --info -- "$1" >/dev/null`,
		get: pacmanWaits + `
  pacman --sync --needed --noconfirm -- "$1"`,
		// A killed pacman leaves its lock file behind. A running one keeps the file open.
		repair: `  find /proc/[0-9]*/fd -lname ` + pacmanLock + ` 2>/dev/null | grep -q . || rm -f ` + pacmanLock,
	},
}

// aptWaits repeats an apt command while another process holds one of its locks. With DPkg::Lock::Timeout, apt would
// wait silently, and not for the lock on its lists.
func aptWaits(command string) string {
	return `  i=0
  while code=0; said=$(` + command + ` 2>&1) || code=$?
    [ "$code" != 0 ] && held=$(printf '%s\n' "$said" | grep -m 1 'Could not get lock') && [ "$i" -lt ` + lockSeconds + ` ]
  do i=$((i + 2)); pause "$held"; done
  printf '%s\n' "$said" >&2
  [ "$code" = 0 ]`
}

// pauseFunction is a shell function that waits before the next attempt to get a lock, and reports that on descriptor 4.
// Its argument is the package manager's error if that names the lock, and otherwise empty.
const pauseFunction = `pause() { printf 'locked %s\n' "$1" >&4; sleep 2; echo unlocked >&4; }` + "\n"

// lockHolder matches the holder of a lock in apt's error, as in "It is held by process 512 (unattended-upgr)".
var lockHolder = regexp.MustCompile(`held by process \d{1,10}(?: \([^)]{1,32}\))?`)

// describeLock names the lock in a line of pauseFunction, and its holder if the line has it.
func describeLock(line string) string {
	lock := "the package manager's lock"
	if strings.Contains(line, "/var/lib/dpkg/") {
		lock = "the dpkg lock"
	}
	if holder := lockHolder.FindString(line); holder != "" {
		return lock + ", " + remote.Plain(holder)
	}
	return lock
}

const pacmanLock = "/var/lib/pacman/db.lck"

// pacmanWaits waits for pacman's lock file to disappear, which pacman does not do on its own.
const pacmanWaits = `  i=0
  while [ -e ` + pacmanLock + ` ] && [ "$i" -lt ` + lockSeconds + ` ]; do i=$((i + 2)); pause ''; done`

// rpm returns the manager for dnf or yum. By default both wait indefinitely for another installation. With
// exit_on_lock they exit with code 200 instead.
func rpm(command, has string) manager {
	return manager{
		name: command, command: command, likes: []string{"fedora", "rhel", "centos", "amzn"}, elsewhere: `--setopt=cachedir=$lists`,
		refresh: `  ` + command + ` --quiet $elsewhere makecache >&2`,
		has:     `  ` + has,
		get: `  i=0
  while code=0; ` + command + ` --quiet --assumeyes --setopt=exit_on_lock=True install "$1" || code=$?
    [ "$code" = 200 ] && [ "$i" -lt ` + lockSeconds + ` ]; do i=$((i + 2)); pause ''; done
  return "$code"`,
	}
}

// packageNames maps a Debian package name to the candidate names for each manager, in order of preference. No
// single Java version is available in every release of every distribution. Packages that are not listed have
// the same name everywhere.
var packageNames = map[string]map[string][]string{
	"openjdk-17-jre-headless": {
		"apt":    {"openjdk-17-jre-headless", "openjdk-21-jre-headless", "default-jre-headless"},
		"dnf":    {"java-17-openjdk-headless", "java-21-openjdk-headless", "java-17-amazon-corretto-headless"},
		"yum":    {"java-17-openjdk-headless", "java-17-amazon-corretto-headless", "java-11-openjdk-headless"},
		"zypper": {"java-17-openjdk-headless", "java-21-openjdk-headless"},
		"pacman": {"jre17-openjdk-headless", "jre21-openjdk-headless", "jre-openjdk-headless"},
	},
}

// names returns the candidate names of the package for a manager.
func (p Package) names(manager string) []string {
	if names := packageNames[p.Name][manager]; len(names) > 0 {
		return names
	}
	return []string{p.Name}
}

// alternatives lists the candidate names of the package for a plan, or returns "" if p.Name is the only one.
func (p Package) alternatives(manager string) string {
	names := p.names(manager)
	if slices.Equal(names, []string{p.Name}) {
		return ""
	}
	return "the first available of " + strings.Join(names, ", ")
}

// allNames returns the sorted candidate names of the package across all managers.
func (p Package) allNames() []string {
	var all []string
	for _, m := range managers {
		all = append(all, p.names(m.name)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// managerOf returns the package manager of a machine's distribution. ids holds ID and ID_LIKE from os-release,
// most specific first, and commands lists the installed managers. ids take precedence, because a machine can
// have another distribution's manager installed as an ordinary program. If they do not match, managerOf returns
// the first installed manager, or "" if there is none.
func managerOf(ids, commands []string) string {
	installed := slices.DeleteFunc(slices.Clone(managers), func(m manager) bool { return !slices.Contains(commands, m.command) })
	for _, word := range ids {
		family, _, _ := strings.Cut(word, "-") // for example, "opensuse-leap"
		for _, m := range installed {
			if slices.Contains(m.likes, family) {
				return m.name
			}
		}
	}
	if len(installed) == 0 {
		return ""
	}
	return installed[0].name
}

// managerCommands returns the executables of all supported package managers.
func managerCommands() []string {
	commands := make([]string, len(managers))
	for i, m := range managers {
		commands[i] = m.command
	}
	return commands
}

// functions returns the manager's shell functions, plus pick, which sets $name to the first of its arguments
// that is available.
func (m manager) functions() string {
	return pauseFunction + fmt.Sprintf("elsewhere= soon=\nrefresh() {\n%s\n}\nhas() {\n%s\n}\nget() {\n%s\n}\n"+
		`pick() { for name do if has "$name" >/dev/null 2>&1; then return; fi; done; return 1; }`+"\n", m.refresh, m.has, m.get)
}

// command returns a shell command that installs the first available name of the package. It uses the existing
// package lists, and refreshes them once if they lack the package or refer to files that no longer exist.
//
// The package's unit is masked during the installation. If the run is interrupted, the unit stays masked and
// does not start at the next boot. A unit file written by an administrator cannot be masked and is left
// unchanged.
func (p Package) command(by string) string {
	install := p.install(by)
	if p.Optional {
		install = p.orSkip(install)
	}
	install = "{\n" + install + "\n} 4>&1" // the installation redirects its standard output
	if p.Unit == "" {
		return install
	}
	unit := remote.Quote(p.Unit)
	return "masked=yes\nsystemctl mask --quiet " + unit + " 2>/dev/null || masked=\n" + install +
		"\nif [ -n \"$masked\" ]; then systemctl unmask --quiet " + unit + "; systemctl disable --quiet " + unit + " 2>/dev/null || true; fi"
}

func (p Package) install(by string) string {
	i := slices.IndexFunc(managers, func(m manager) bool { return m.name == by })
	if i < 0 {
		return "echo " + remote.Quote("no supported package manager found ("+strings.Join(managerCommands(), ", ")+"); "+p.Advice()) + " >&2; false"
	}
	names := p.names(by)
	soon := ""
	if p.Optional {
		soon = "soon=" + remote.Quote(aptFailFast) + "\n"
	}
	return managers[i].functions() + soon +
		"repair() {\n" + cmp.Or(managers[i].repair, "  :") + "\n}\nattempt() { pick " + remote.QuoteAll(names...) + ` && get "$name"; }
if ! { attempt || { repair; refresh; attempt; }; } >&2; then
  echo ` + remote.Quote(managers[i].command+" could not install "+strings.Join(names, " or ")+"; "+p.Advice()) + ` >&2
  false
fi`
}

// Advice returns a hint for when the package cannot be installed.
func (p Package) Advice() string {
	if p.Provides == "" {
		return "configure a package repository that provides it"
	}
	return "configure a package repository that provides it, or install " + p.Provides + " manually"
}

func observePackages(b *strings.Builder, s State) {
	if len(s.Packages) == 0 {
		return
	}
	b.WriteString("echo @packages\nlacking=\n")
	names := make([]string, 0, len(s.Packages))
	for _, p := range s.Packages {
		names = append(names, p.allNames()...)
		if p.Provides == "" {
			b.WriteString("lacking=yes\n")
			continue
		}
		// Include /usr/local/bin, which is on the PATH of systemd units.
		fmt.Fprintf(b, "if PATH=/usr/local/bin:$PATH command -v %s >/dev/null; then row %s provided; else lacking=yes; fi\n", remote.Quote(p.Provides), remote.Quote(p.Name))
	}
	fmt.Fprintf(b, "if [ -z \"$lacking\" ]; then :; elif command -v dpkg-query >/dev/null; then dpkg-query -W -f='${Package}\\t${Version}\\t${db:Status-Status}\\n' %s 2>/dev/null\n"+
		"elif command -v rpm >/dev/null; then rpm -q --qf '%%{NAME}\\t%%{VERSION}\\tinstalled\\n' %s 2>/dev/null; fi\n",
		remote.QuoteAll(names...), remote.QuoteAll(names...))
}

func readPackages(s State, a scriptOutput, o *Observed) error {
	wanted := map[string]string{}
	for _, p := range s.Packages {
		for _, name := range append(p.allNames(), p.Name) {
			wanted[name] = p.Name
		}
	}
	for _, f := range a.rows("packages", 2) {
		name, ok := wanted[f[0]]
		if !ok || len(f) > 2 && f[2] != "installed" {
			continue
		}
		if o.Packages[name] == "" || f[1] != "provided" {
			o.Packages[name] = f[1]
		}
	}
	return nil
}

func (d *differ) packages() {
	manager := d.is.Facts.PackageManager
	for _, p := range d.want.Packages {
		if d.is.Packages[p.Name] == "" {
			d.add(Step{Phase: Stage, Action: Create, Kind: "package", Target: p.Name, Detail: p.alternatives(manager), pack: &p, manager: manager})
		}
	}
}

// maxManagerBytes is the number of bytes of a package manager's output that are kept.
const maxManagerBytes = "4096"

// maxManagerLines is the number of lines of that output that are kept. It exceeds what a package manager prints
// for one unknown package.
const maxManagerLines = 40

// Installable checks, without changing the machine, whether the named package manager can install p. why is
// empty if it can. Otherwise the first line of why is the reason, and the rest is the manager's output.
// Download failures are not detected until the actual installation.
func Installable(ctx context.Context, r remote.Runner, p Package, by string) (why string, err error) {
	i := slices.IndexFunc(managers, func(m manager) bool { return m.name == by })
	if i < 0 {
		return "no supported package manager found; tried " + strings.Join(managerCommands(), ", "), nil
	}
	res, err := r.Run(ctx, remote.Script{Step: "package lookup", Text: p.checkScript(managers[i]), Root: true})
	details, cannot := strings.CutPrefix(string(res.Stdout), "cannot\n")
	if err != nil || !cannot {
		return "", err
	}
	why = managers[i].command + " cannot find " + strings.Join(p.names(by), " or ")
	lines := strings.Split(strings.TrimSpace(details), "\n")
	for i, line := range lines[:min(len(lines), maxManagerLines)] {
		lines[i] = remote.Plain(line)
	}
	if lines[0] != "" {
		why += ": " + strings.Join(lines[:min(len(lines), maxManagerLines)], "\n")
	}
	return why, nil
}

// checkScript returns a script that prints nothing if the package is available, and "cannot" followed by the
// manager's output if it is not. If the existing lists lack the package, it fetches new ones into a temporary
// directory, leaving the machine's lists unchanged.
func (p Package) checkScript(m manager) string {
	names := remote.QuoteAll(p.names(m.name)...)
	return "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive\nexec 4>/dev/null\n" + m.functions() +
		"pick " + names + ` && exit 0
lists=$(mktemp -d -p /var/tmp) || exit 0
trap 'rm -rf "$lists"' EXIT
mkdir "$lists/partial"
elsewhere="` + m.elsewhere + `"
fetched=$(refresh 2>&1) || true
pick ` + names + ` && exit 0
echo cannot
{ has ` + remote.Quote(p.names(m.name)[0]) + ` 2>&1; printf '%s\n' "$fetched"; } | grep -v '^ *$' | head -c ` + maxManagerBytes + `
`
}

// skippedDir records the optional packages that could not be installed, for the later steps of the same run. The next
// run tries again.
const skippedDir = "/run/weir/without"

// SkippedPackage reports whether a completed step could not install its optional package.
func (s Step) SkippedPackage() bool { return s.skipped }

// orSkip wraps install so that a failure marks the package as skipped instead of failing the script.
func (p Package) orSkip(install string) string {
	mark := remote.Quote(skippedDir + "/" + p.Name)
	return "rm -f " + mark + "\nif ! why=$( (\n" + install + "\n) 2>&1 ); then\n" +
		"  mkdir -p " + skippedDir + "\n  : >" + mark + "\n" +
		`  printf 'without %s %s\n' "$step" "$(printf '%s\n' "$why" | tail -n 1)"` + "\nfi"
}

// unlessSkipped guards a service's command so that it does not run if the service's package was skipped.
func (v *Service) unlessSkipped(command string) string {
	if v == nil || v.Package == "" {
		return command
	}
	return "[ -e " + remote.Quote(skippedDir+"/"+v.Package) + " ] || " + command
}

// Java describes a machine's Java runtime. A field is empty if there is no runtime or its version cannot be
// determined.
type Java struct {
	Path, Version string
}

// NewerJava is the advice for a Java version that is too old.
const NewerJava = "install a newer Java version and put it first on the PATH"

// JavaFunction is a shell function that sets $java and $version for the command in its argument.
// It reads the release file that most runtimes include, to avoid starting a JVM.
const JavaFunction = `find_java() {
  version=
  java=$(command -v "$1") || return 0
  home=$(readlink -f "$java")
  home=${home%/bin/java}
  version=$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$home/release" "${home%/jre}/release" 2>/dev/null | head -n 1)
}
`

// observeJava looks up the Java runtime using the PATH of systemd services.
func observeJava(b *strings.Builder, s State) {
	if s.Requires.Java > 0 {
		b.WriteString("echo @java\n" + JavaFunction)
		b.WriteString(`(PATH=/usr/local/sbin:/usr/local/bin:$PATH; find_java java; row java "$java" "$version")` + "\n")
	}
}

func readJava(_ State, a scriptOutput, o *Observed) error {
	for _, f := range a.rows("java", 3) {
		o.Java = Java{Path: reply.Clip(f[1]), Version: reply.Clip(f[2])}
	}
	return nil
}

// Release returns the feature release, such as 8 for "1.8.0_402" or 17 for "17.0.10". It returns 0 if Version
// is invalid.
func (j Java) Release() int {
	first, rest, _ := strings.Cut(j.Version, ".")
	if first == "1" {
		first, _, _ = strings.Cut(rest, ".")
	}
	first, _, _ = strings.Cut(first, "-") // strip an early-access suffix such as "-ea"
	n, err := strconv.Atoi(first)
	if err != nil || n < 1 || n > 1000 {
		return 0
	}
	return n
}
