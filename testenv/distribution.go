package testenv

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// distribution describes how to build a machine image for one Linux distribution.
type distribution struct {
	// name is the display name. suffix is appended to the image repository name.
	name, suffix string
	// base is the base image to pull from a registry.
	base string
	// suite and options are passed to mmdebstrap if no registry is reachable. mmdebstrap derives the mirror
	// from the suite.
	suite   string
	options []string
	// packages lists required packages that the minimal installation lacks.
	packages []string
	// java replaces the Java package of the package list with one or more lines.
	java string
	// configure is a script that runs after configure.sh.
	configure string
	// user is the user that can log in, if root cannot.
	user string
}

//go:embed uutils.sh
var uutilsScript string

// debian is the default distribution.
var debian = distribution{name: "Debian", base: "debian:bookworm-slim", suite: "bookworm"}

// distributions holds the other supported distributions. Ubuntu packages are verified with the Ubuntu keyring,
// which is preinstalled on Ubuntu and provided by the ubuntu-keyring package elsewhere.
var distributions = map[string]distribution{
	"debian13": {name: "Debian 13", suffix: "-debian13", base: "debian:trixie-slim", suite: "trixie", java: "openjdk-21-jre-headless"},
	// The tools of Ubuntu 26.04, on a system that can be built from Debian's packages.
	"uutils": {
		name: "Debian 13", suffix: "-uutils", base: "debian:trixie-slim", suite: "trixie",
		java: "openjdk-25-jre-headless\nrust-coreutils\nsudo-rs", configure: uutilsScript, user: "ops",
	},
	"ubuntu": {
		name: "Ubuntu", suffix: "-ubuntu", base: "ubuntu:24.04",
		suite: "noble", packages: []string{"apt"},
		options: []string{"--components=main,universe", "--keyring=/usr/share/keyrings/ubuntu-archive-keyring.gpg"},
	},
}

func distributionOf(id string) (distribution, error) {
	if id == "" {
		return debian, nil
	}
	d, ok := distributions[id]
	if !ok {
		return d, fmt.Errorf("unsupported distribution %q: expected %s, or an empty value for Debian 12", id, strings.Join(slices.Sorted(maps.Keys(distributions)), ", "))
	}
	return d, nil
}

// javaPackage matches the Java runtime in the package list.
var javaPackage = regexp.MustCompile(`(?m)^openjdk-.*$`)

// recipeFile returns one of the image's source files, adapted to the distribution.
func (d distribution) recipeFile(name string) []byte {
	if name == "packages" && d.java != "" {
		return javaPackage.ReplaceAllLiteral(recipeFile(name), []byte(d.java))
	}
	if name == "configure.sh" {
		return append(recipeFile(name), d.configure...)
	}
	return recipeFile(name)
}

// arguments returns the mmdebstrap arguments that write the root filesystem to stdout.
func (d distribution) arguments() []string {
	packages := append(strings.Fields(string(d.recipeFile("packages"))), d.packages...)
	return slices.Concat([]string{
		"--variant=minbase", "--include=" + strings.Join(packages, ","),
		// Exclude the same paths as the registry's slim image.
		"--dpkgopt=path-exclude=/usr/share/man/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
		"--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-include=/usr/share/doc/*/copyright",
		`--setup-hook=mkdir -p "$1/usr/share/man/man1"`,
		`--customize-hook=printf %s "$WEIR_CONFIGURE" | chroot "$1" sh -e`,
	}, d.options, []string{d.suite, "-"})
}
