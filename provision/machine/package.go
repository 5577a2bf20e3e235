package machine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
	"weir/provision/reply"
)

// Package is a package of the machine's own package manager. It is installed
// where none of Provides is there, and never removed.
type Package struct {
	// Name is the Debian name; Names of other families are looked up in packages.go.
	Name string
	// Provides is a command that makes the package unnecessary: "java", or its path where no other will do.
	Provides string
	// Unit is a service that the package would start. It is kept from running: a unit of weir's
	// runs the program.
	Unit string
	// Optional has a machine that cannot get the package go on without it, and without the
	// services that need it.
	Optional bool
}

// manager is a package manager: by what it is recognised, and the bodies of
// shell functions. None of them asks a question, and $elsewhere, where it
// is set, has them leave the machine's own lists of packages alone; $soon has apt
// give up early.
type manager struct {
	name string
	// command is on the PATH of a machine that has it.
	command string
	// likes are the words of os-release's ID and ID_LIKE that speak for it.
	likes []string
	// refresh fetches the lists of packages, has says whether the lists know the package
	// $1, get installs it and waits up to lockSeconds for another installation.
	refresh, has, get string
	// repair makes up for an installation that was cut off; empty where the manager goes on by itself.
	repair string
	// elsewhere are options that keep lists in the directory $lists.
	elsewhere string
}

// lockSeconds is the time to wait for another installation: a distribution's nightly
// updates take a minute or two.
const lockSeconds = "120"

// aptSoon has apt give up early.
const aptFailFast = `-o Acquire::Retries=0 -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10`

// aptElsewhere also gives up early: who asks for a package waits at a screen.
const aptTempLists = `-o Dir::State::Lists=$lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= ` +
	`-o APT::Sandbox::User=root -o Acquire::Languages=none ` + aptFailFast

// aptKeeps has dpkg keep configuration files that a person has written or changed. It asks
// otherwise, and fails as nobody answers.
const aptKeepConfig = `-o DPkg::Options::=--force-confold`

// managers in the order in which they are taken where os-release does not help.
var managers = []manager{
	{
		name: "apt", command: "apt-get", likes: []string{"debian", "ubuntu"}, elsewhere: aptTempLists,
		// apt waits for dpkg's lock by itself, but not for that of its lists.
		refresh: `  i=0
  until said=$(apt-get -qq $soon $elsewhere update 2>&1); do
    case $said in *'Could not get lock'*) ;; *) break ;; esac
    [ "$i" -lt ` + lockSeconds + ` ] || break
    i=$((i + 2)); sleep 2
  done
  printf '%s\n' "$said" >&2`,
		// Until packages that lack others are repaired, no simulation succeeds.
		has: `  apt-get -qq $elsewhere --simulate install --no-install-recommends -- "$1" >/dev/null ||
    { ! apt-get -qq check 2>/dev/null && apt-cache $elsewhere show -- "$1" >/dev/null; }`,
		get: `  apt-get -qq $soon -o DPkg::Lock::Timeout=` + lockSeconds + ` ` + aptKeepConfig + ` install --yes --no-install-recommends -- "$1"`,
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
		// Lists are fetched only where those that are there do not do: on Arch, new
		// lists beside old packages are half of an upgrade.
		name: "pacman", command: "pacman", likes: []string{"arch"}, elsewhere: `--dbpath $lists --logfile /dev/null`,
		refresh: pacmanWaits + `
  if [ -n "$elsewhere" ]; then ln -sfn /var/lib/pacman/local "$lists/local"; fi
  pacman $elsewhere --sync --refresh --quiet >&2`,
		has: `  pacman $elsewhere --sync --info -- "$1" >/dev/null`,
		get: pacmanWaits + `
  pacman --sync --needed --noconfirm -- "$1"`,
		// A pacman that was killed leaves its lock, which a living one keeps open.
		repair: `  find /proc/[0-9]*/fd -lname ` + pacmanLock + ` 2>/dev/null | grep -q . || rm -f ` + pacmanLock,
	},
}

const pacmanLock = "/var/lib/pacman/db.lck"

// pacmanWaits is for pacman's lock, a file for which it does not wait itself.
const pacmanWaits = `  i=0
  while [ -e ` + pacmanLock + ` ] && [ "$i" -lt ` + lockSeconds + ` ]; do i=$((i + 2)); sleep 2; done`

// rpm returns the manager for dnf or yum. By default both wait for another installation
// without a limit; with exit_on_lock they end with exit code 200 instead.
func rpm(command, has string) manager {
	return manager{
		name: command, command: command, likes: []string{"fedora", "rhel", "centos", "amzn"}, elsewhere: `--setopt=cachedir=$lists`,
		refresh: `  ` + command + ` --quiet $elsewhere makecache >&2`,
		has:     `  ` + has,
		get: `  i=0
  while code=0; ` + command + ` --quiet --assumeyes --setopt=exit_on_lock=True install "$1" || code=$?
    [ "$code" = 200 ] && [ "$i" -lt ` + lockSeconds + ` ]; do i=$((i + 2)); sleep 2; done
  return "$code"`,
	}
}

// packageNames are, for Debian's name of a package, those by which each manager
// may have it, the preferred first: no version of Java is in every release of
// every distribution. A package that is missing here has one name everywhere.
var packageNames = map[string]map[string][]string{
	"openjdk-17-jre-headless": {
		"apt":    {"openjdk-17-jre-headless", "openjdk-21-jre-headless", "default-jre-headless"},
		"dnf":    {"java-17-openjdk-headless", "java-21-openjdk-headless", "java-17-amazon-corretto-headless"},
		"yum":    {"java-17-openjdk-headless", "java-17-amazon-corretto-headless", "java-11-openjdk-headless"},
		"zypper": {"java-17-openjdk-headless", "java-21-openjdk-headless"},
		"pacman": {"jre17-openjdk-headless", "jre21-openjdk-headless", "jre-openjdk-headless"},
	},
}

// names returns the names that the manager may have for the package.
func (p Package) names(manager string) []string {
	if names := packageNames[p.Name][manager]; len(names) > 0 {
		return names
	}
	return []string{p.Name}
}

// allNames returns the names of the package with every manager, sorted.
func (p Package) allNames() []string {
	var all []string
	for _, m := range managers {
		all = append(all, p.names(m.name)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// managerOf picks the package manager of a machine's distribution: words are
// os-release's ID and ID_LIKE, the nearest first, commands what is there. It is
// the first of commands where the words are of no help, as a machine may have
// other families' managers as mere programs; and "" where none is there.
func managerOf(ids, commands []string) string {
	installed := slices.DeleteFunc(slices.Clone(managers), func(m manager) bool { return !slices.Contains(commands, m.command) })
	for _, word := range ids {
		family, _, _ := strings.Cut(word, "-") // opensuse-leap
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

// managerCommands are the programs that a machine is asked for.
func managerCommands() []string {
	commands := make([]string, len(managers))
	for i, m := range managers {
		commands[i] = m.command
	}
	return commands
}

// functions are the manager's, and pick, which sets name to the first of its
// arguments that can be had.
func (m manager) functions() string {
	return fmt.Sprintf("elsewhere= soon=\nrefresh() {\n%s\n}\nhas() {\n%s\n}\nget() {\n%s\n}\n"+
		`pick() { for name do if has "$name" >/dev/null 2>&1; then return; fi; done; return 1; }`+"\n", m.refresh, m.has, m.get)
}

// command installs the first of the package's names that can be had. Lists that
// are there are used; where they do not do, or are so old that they name files
// which are gone, they are fetched once.
//
// The package's unit is masked meanwhile: where the run is cut off, it stays so, and does not
// start at the next boot. One that a person has written cannot be masked, and is left alone.
func (p Package) command(by string) string {
	install := p.install(by)
	if p.Optional {
		install = p.orSkip(install)
	}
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
		return "echo " + remote.Quote("there is no package manager that weir knows ("+strings.Join(managerCommands(), ", ")+"): "+p.Advice()) + " >&2; false"
	}
	names := p.names(by)
	soon := ""
	if p.Optional {
		soon = "soon=" + remote.Quote(aptFailFast) + "\n"
	}
	return managers[i].functions() + soon +
		"repair() {\n" + cmp.Or(managers[i].repair, "  :") + "\n}\nattempt() { pick " + remote.QuoteAll(names...) + ` && get "$name"; }
if ! { attempt || { repair; refresh; attempt; }; } >&2; then
  echo ` + remote.Quote(managers[i].command+" could not install "+strings.Join(names, " or ")+": "+p.Advice()) + ` >&2
  false
fi`
}

// Advice says what to do where the package cannot be had.
func (p Package) Advice() string {
	if p.Provides == "" {
		return "give the machine a package source that has it"
	}
	return "give the machine a package source that has it, or install the command " + p.Provides + " yourself"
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
		// Units also look into /usr/local/bin: what is there does.
		fmt.Fprintf(b, "if PATH=/usr/local/bin:$PATH command -v %s >/dev/null; then row %s provided; else lacking=yes%s; fi\n", remote.Quote(p.Provides), remote.Quote(p.Name), p.checkSkipped())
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
	for _, p := range d.want.Packages {
		if d.is.Packages[p.Name] == "" {
			d.add(Step{Phase: Stage, Action: Create, Kind: "package", Target: p.Name, pack: &p, manager: d.is.Facts.PackageManager})
		}
	}
}

// saidLimit is the number of bytes that are kept of a package manager's output.
const maxManagerBytes = "4096"

// saidLines is the number of lines that are kept of it: more than a package manager prints
// for one package that it does not know.
const maxManagerLines = 40

// Installable asks the machine, without changing it, whether the package manager
// of that name can get the package. why is empty where it can; else its first
// line is the reason, and those after it are what else the manager said. Whether
// the files can be fetched shows only when they are.
func Installable(ctx context.Context, r remote.Runner, p Package, by string) (why string, err error) {
	i := slices.IndexFunc(managers, func(m manager) bool { return m.name == by })
	if i < 0 {
		return "none of the package managers that weir supports was found: " + strings.Join(managerCommands(), ", "), nil
	}
	res, err := r.Run(ctx, remote.Script{Step: "look for packages", Text: p.checkScript(managers[i]), Root: true})
	details, cannot := strings.CutPrefix(string(res.Stdout), "cannot\n")
	if err != nil || !cannot {
		return "", err
	}
	why = managers[i].command + " knows none of " + strings.Join(p.names(by), ", ")
	lines := strings.Split(strings.TrimSpace(details), "\n")
	for i, line := range lines[:min(len(lines), maxManagerLines)] {
		lines[i] = remote.Plain(line)
	}
	if lines[0] != "" {
		why += ": " + strings.Join(lines[:min(len(lines), maxManagerLines)], "\n")
	}
	return why, nil
}

// question prints nothing where the package can be had, else "cannot" and what
// the manager says. Lists that do not know it are fetched to a directory that is
// removed again: the machine's own stay as they are.
func (p Package) checkScript(m manager) string {
	names := remote.QuoteAll(p.names(m.name)...)
	return "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive\n" + m.functions() +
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

// withoutDir notes, until the next boot, the optional packages that the machine could not get: they
// are not asked for again until then.
const skippedDir = "/run/weir/without"

// without is the version of such a package.
const versionSkipped = "without"

// leftOut says what becomes of an optional package that cannot be had.
const leftOut = "left out"

// orWithout returns a command that notes that the package cannot be had, and goes on.
func (p Package) orSkip(install string) string {
	return "if ! why=$( (\n" + install + "\n) 2>&1 ); then\n" +
		"  mkdir -p " + skippedDir + "\n  : >" + remote.Quote(skippedDir+"/"+p.Name) + "\n" +
		`  printf 'without %s %s\n' "$step" "$(printf '%s\n' "$why" | tail -n 1)"` + "\nfi"
}

// askWithout returns what is done in addition where the program of an optional package is missing.
func (p Package) checkSkipped() string {
	if !p.Optional {
		return ""
	}
	return fmt.Sprintf("; [ ! -e %s ] || row %s %s", remote.Quote(skippedDir+"/"+p.Name), remote.Quote(p.Name), versionSkipped)
}

// readWithout takes services of packages that cannot be had to be as they should.
func readSkipped(s State, _ scriptOutput, o *Observed) error {
	for _, v := range s.Services {
		if v.Package != "" && o.Packages[v.Package] == versionSkipped {
			o.Services[v.Unit] = ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
		}
	}
	return nil
}

// unlessWithout returns a service's command, for a machine that may lack its package.
func (v *Service) unlessSkipped(command string) string {
	if v == nil || v.Package == "" {
		return command
	}
	return "[ -e " + remote.Quote(skippedDir+"/"+v.Package) + " ] || " + command
}

// Java is the runtime that a machine has; its fields are empty where there is none, or
// where it does not say its version.
type Java struct {
	Path, Version string
}

// NewerJava says what to do about a version of Java that is too old.
const NewerJava = "install a newer one, and have the PATH lead to it"

// JavaFunction is a shell function that sets java and version to what the PATH leads to,
// without starting it: most runtimes say their version in a file.
const JavaFunction = `find_java() {
  version=
  java=$(command -v java) || return 0
  home=$(readlink -f "$java")
  home=${home%/bin/java}
  version=$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$home/release" "${home%/jre}/release" 2>/dev/null | head -n 1)
}
`

// observeJava asks for the runtime by the PATH that services have.
func observeJava(b *strings.Builder, s State) {
	if s.Requires.Java > 0 {
		b.WriteString("echo @java\n" + JavaFunction + `(PATH=/usr/local/sbin:/usr/local/bin:$PATH; find_java; row java "$java" "$version")` + "\n")
	}
}

func readJava(_ State, a scriptOutput, o *Observed) error {
	for _, f := range a.rows("java", 3) {
		o.Java = Java{Path: reply.Clip(f[1]), Version: reply.Clip(f[2])}
	}
	return nil
}

// Release is the feature release: 8 of "1.8.0_402", 17 of "17.0.10"; 0 where Version is
// not one.
func (j Java) Release() int {
	first, rest, _ := strings.Cut(j.Version, ".")
	if first == "1" {
		first, _, _ = strings.Cut(rest, ".")
	}
	first, _, _ = strings.Cut(first, "-") // early access
	n, err := strconv.Atoi(first)
	if err != nil || n < 1 || n > 1000 {
		return 0
	}
	return n
}
