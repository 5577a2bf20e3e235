package kafka

import (
	"fmt"
	"slices"
	"sync"

	"weir/provision/release"
)

//go:generate go run ./generate

// Release returns the lock for a Kafka version that is built into weir. See [ReleaseIn].
func Release(version string) (release.Lock, error) { return ReleaseIn("", version) }

// ReleaseIn returns the lock for a Kafka version: the jars from its lock file, plus weir's own bin/ and config/.
// ZooKeeper runs from the same release. The lock file is built in, or belongs to the project at root. If there is
// none, the error is a *release.UnlockedError.
func ReleaseIn(root, version string) (release.Lock, error) {
	v, ok := LookUp(version)
	if !ok {
		return release.Lock{}, fmt.Errorf("unsupported Kafka version %q", version)
	}
	jars, err := v.Coordinates().Lock(root)
	if err != nil {
		return release.Lock{}, err
	}
	last, known := completed.Load(version)
	if !known || !slices.Equal(last.(completion).jars, jars.Items) {
		l, err := withPrograms(jars)
		if err != nil {
			return release.Lock{}, err
		}
		last = completion{jars.Items, l.Items}
		completed.Store(version, last)
	}
	jars.Items = slices.Clone(last.(completion).all)
	return jars, nil
}

// completed caches the last completion of each version. Every use of a stack file needs its release, and validating
// that takes longer than parsing the file.
var completed sync.Map

// completion holds the items of a lock before and after withPrograms.
type completion struct{ jars, all []release.Item }

// Coordinates returns the Maven artifacts that make up the version: the server, the tools and a logging backend.
func (v Version) Coordinates() release.Coordinates {
	c := release.Coordinates{Name: ReleaseName, Version: v.Name, Dir: "libs"}
	if !v.Features.Has(BrokerClients) {
		c.Roots = []string{"org.apache.kafka:kafka_2.10:" + v.Name}
		return c
	}
	logging := "org.slf4j:slf4j-reload4j:1.7.36"
	if v.Features.Has(MovedTools) {
		logging = "org.apache.logging.log4j:log4j-slf4j-impl:2.25.5"
	}
	c.Roots = []string{"org.apache.kafka:kafka_2.13:" + v.Name, "org.apache.kafka:kafka-tools:" + v.Name, logging}
	return c
}

// ReleaseFrom returns the lock for an official Apache archive such as kafka_2.13-3.9.2.tgz, given as a URL or a
// local path. weir's own bin/ and config/ files override those in the archive. See [release.FromArchive] for
// the checksum argument.
func ReleaseFrom(version, from, checksum string) (release.Lock, error) {
	// Strip the archive's single top-level directory.
	l, err := release.FromArchive(ReleaseName, version, from, checksum, 1)
	if err != nil {
		return release.Lock{}, err
	}
	return withPrograms(l)
}

// WrongConfigCommand is the version whose release contains a kafka-configs.sh with a class that it does not have. [Tools]
// has the corrected script.
const WrongConfigCommand = "4.3.2"

// configCommand returns the shell command that runs Kafka's ConfigCommand on a machine. Changing it would make
// the installed renewal scripts drift.
func (s Spec) configCommand() string {
	if s.Version == WrongConfigCommand {
		return s.Release.Link() + "/bin/kafka-run-class.sh kafka.admin.ConfigCommand"
	}
	return s.Release.Link() + "/bin/kafka-configs.sh"
}

func withPrograms(l release.Lock) (release.Lock, error) {
	l = l.With(packedPrograms(l.Version)...)
	if err := l.Validate(); err != nil {
		return release.Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	return l, nil
}
