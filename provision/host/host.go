// Package host defines the desired state that all machines of a cluster share, regardless of role: a Java
// runtime, weir's directories, and the operating system settings recommended for Kafka and ZooKeeper.
//
// This package is not part of weir's public API.
package host

import (
	"regexp"
	"slices"

	"weir/provision/machine"
)

// Spec describes the base configuration of a machine, which is applied before any other component is installed.
type Spec struct {
	Cluster string
	// Machine is the machine's name in the stack file.
	Machine string
	// Architecture is the expected CPU architecture, as a GOARCH value. A machine with a different architecture
	// is rejected.
	Architecture string
	// Java installs a Java runtime if there is no `java` on the machine's PATH.
	Java bool
	// OS holds the operating system settings.
	OS OS
}

// Component is the name of this component in a machine's manifest.
const Component = "host"

// JavaPackage is the Debian 12 package of the Java runtime, the oldest LTS release that runs Kafka 0.8 through 4.
// Package machine substitutes another name or a newer release on other distributions.
const JavaPackage = "openjdk-17-jre-headless"

// State returns the desired state of the machine.
func State(s Spec) machine.State {
	st := machine.State{
		Cluster: s.Cluster, Component: Component, Machine: s.Machine,
		Directories: []machine.Directory{
			{Path: "/etc/weir", Owner: "root", Group: "root", Mode: 0o755, Exclusive: true},
			{Path: "/opt/weir", Owner: "root", Group: "root", Mode: 0o755},
			{Path: machine.ReleaseDir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true},
			{Path: "/var/lib/weir", Owner: "root", Group: "root", Mode: 0o755},
		},
		Requires: machine.Requirements{Architecture: s.Architecture},
		Sysctls:  s.OS.Sysctls(),
	}
	if s.Java {
		st.Packages = []machine.Package{{Name: JavaPackage, Provides: "java"}}
	}
	unit, services := s.OS.atBoot()
	st.Files = slices.Concat(s.OS.limits(), unit, []machine.File{needrestartExclusion()})
	st.Services = services
	return st
}

// Patterns that extract settings from the files that State generates.
var (
	openFilesLine = regexp.MustCompile(`(?m) - nofile (\d+)$`)
	hugePagesLine = regexp.MustCompile(`(?m)^ExecStart=/bin/sh -c 'echo (\w+) >`)
)

// Read is the inverse of [State]: it recovers the operating system settings from a machine's files. texts maps
// each path to the file's content. Every setting in the result has either a value or Keep.
func Read(texts map[string]string) OS {
	sysctls := texts[machine.Sysctl{Minimum: true}.Path(Component)] + texts[machine.Sysctl{}.Path(Component)]
	return OS{
		OpenFiles:            settingIn(openFilesLine, texts[limitsPath]),
		MaxMapCount:          settingIn(regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(maxMapCount)+` = (\S+)$`), sysctls),
		Swappiness:           settingIn(regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(swappiness)+` = (\S+)$`), sysctls),
		TransparentHugePages: settingIn(hugePagesLine, texts[machine.UnitDir+"/"+HugePagesUnit]),
	}
}

// settingIn returns the value that line captures in text, or Keep if there is no match.
func settingIn(line *regexp.Regexp, text string) string {
	if found := line.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return Keep
}
