package connect

import (
	"fmt"
	"slices"

	"weir/provision/connect/workerplugin"
	"weir/provision/kafka"
	"weir/provision/problem"
	"weir/provision/release"
	"weir/provision/release/plugin"
)

//go:generate go run ./generate

// mirrorPlugin is the name of the built-in plugin with the connectors of MirrorMaker 2. It is always installed, so
// that adding or removing a mirror restarts no worker.
const mirrorPlugin = "mirror"

func (s Spec) ownPlugin() workerplugin.Plugin {
	return workerplugin.Plugin{Home: s.Release.Link(), KafkaVersion: s.KafkaVersion, Layout: dirs()}
}

// Release returns the workers' release: a Kafka release with MirrorMaker 2 and the plugins. The brokers' release is
// not affected. See [plugin.Add] for root and the errors.
func Release(base release.Lock, plugins []plugin.Plugin, root string) (release.Lock, error) {
	fromArchive := slices.ContainsFunc(base.Items, func(i release.Item) bool { return i.Unpack != nil })
	if !fromArchive { // an Apache archive includes MirrorMaker
		mirror, err := MirrorCoordinates(kafka.VersionOrDefault(base.Version)).Lock(root)
		if err != nil {
			return release.Lock{}, err
		}
		base = base.With(mirror.Items...)
	}
	return plugin.Add(base, plugin.Isolate(plugins), root)
}

// MirrorCoordinates returns the Maven artifacts of MirrorMaker's connectors for the series of a Kafka version.
//
// Where the artifacts of a series were not available when its lock was written, an older release is used. That
// release needs its own kafka-clients, from which the plugin's class loader takes the classes that have since moved.
func MirrorCoordinates(v kafka.Version) release.Coordinates {
	version, older := v.Name, false
	switch v.Series {
	case "3.9", "4.0", "4.1", "4.3":
		version = v.Series + ".2"
	case "4.2":
		version, older = "4.1.2", true
	case "4.4":
		version, older = "4.3.2", true
	}
	artifacts := []string{"connect-mirror", "connect-mirror-client"}
	if older {
		artifacts = append(artifacts, "kafka-clients")
	}
	c := release.Coordinates{Name: mirrorPlugin, Version: v.Series, Dir: plugin.Plugin{Name: mirrorPlugin}.Dir(), Exclude: []string{"*:*"}}
	for _, name := range artifacts {
		c.Roots = append(c.Roots, "org.apache.kafka:"+name+":"+version)
	}
	return c
}

func validatePlugins(plugins []plugin.Plugin, p *problem.List) {
	plugin.Validate("plugins", plugins, p)
	for i, one := range plugins {
		if one.Name == mirrorPlugin {
			p.Add(fmt.Sprintf("plugins[%d].name", i), "the name %s is reserved for MirrorMaker 2, which is always installed; choose another name", mirrorPlugin)
		}
	}
}
