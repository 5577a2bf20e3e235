package plugin

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"weir/provision/message/hint"
	"weir/provision/release"
)

const jarSuffix = ".jar"

// provided lists the artifacts that a plugin must share with Kafka, even in its own class loader: the APIs that
// it implements, the logging facade, and the codecs, whose native libraries a JVM can load only once. The list
// is part of the name of each lock file, so changing it resolves all plugins again.
func provided() []string {
	return []string{
		"kafka-clients", "kafka_2.12", "kafka_2.13", "kafka-server", "kafka-server-common", "kafka-metadata", "kafka-raft",
		"kafka-storage", "kafka-storage-api", "kafka-group-coordinator-api", "connect-api", "connect-runtime",
		"slf4j-api", "slf4j-simple", "slf4j-log4j12", "slf4j-reload4j", "log4j-slf4j-impl", "log4j-slf4j2-impl", "logback-classic",
		"lz4-java", "snappy-java", "zstd-jni",
	}
}

// Add returns base with the JARs of valid plugins added. The paths of local archives are relative to the project at
// root, and Maven artifacts come from its lock files; if one is missing, the error wraps a *release.UnlockedError.
func Add(base release.Lock, plugins []Plugin, root string) (release.Lock, error) {
	shared := classPath{}
	for _, i := range base.Items {
		shared.add(i, "")
	}
	for _, p := range plugins {
		items, err := p.items(root)
		if err == nil && !p.Isolated {
			items, err = shared.join(p, items)
		}
		if err != nil {
			return release.Lock{}, fmt.Errorf("plugin %s: %w", p.Name, err)
		}
		base = base.With(items...)
	}
	return base, nil
}

// Coordinates returns the Maven artifacts of a plugin. Exclusions do not apply to the listed artifacts themselves.
func (p Plugin) Coordinates() release.Coordinates {
	c := release.Coordinates{Name: "plugin-" + p.Name, Dir: p.Dir(), Roots: p.Maven}
	for _, name := range p.omitted() {
		c.Exclude = append(c.Exclude, "*:"+name)
	}
	return c
}

func (p Plugin) omitted() []string {
	return slices.Compact(slices.Sorted(slices.Values(append(provided(), p.Exclude...))))
}

func (p Plugin) items(root string) ([]release.Item, error) {
	if len(p.Maven) > 0 {
		l, err := p.Coordinates().Lock(root)
		return slices.DeleteFunc(l.Items, func(i release.Item) bool { return !strings.HasSuffix(i.Place, jarSuffix) }), err
	}
	item := release.Item{Place: p.Dir(), SHA256: strings.ToLower(p.SHA256), Unpack: &release.Unpack{Select: p.selectJAR}}
	location := p.Archive
	if p.Remote() {
		item.URL = p.Archive
		location, _, _ = strings.Cut(location, "?")
	} else {
		file, err := p.localPath(root)
		if err != nil {
			return nil, err
		}
		local, err := release.FromFiles("plugin", "", release.File{Place: "archive", Path: file})
		if err != nil {
			return nil, hint.Wrap(fmt.Errorf("cannot read the archive: %w", cmp.Or(errors.Unwrap(err), err)), "restore the file, or correct the plugin's archive")
		}
		if actual := local.Items[0].SHA256; actual != item.SHA256 {
			return nil, hint.Wrap(fmt.Errorf("%s has the checksum %s, expected %s", p.Archive, actual, item.SHA256), "if you changed the file, update the plugin's sha256")
		}
		item.File = local.Items[0].File
	}
	if name := jarName(location); name != "" {
		item.Place, item.Unpack = p.Dir()+"/"+name, nil
	}
	return []release.Item{item}, nil
}

// localPath returns the location of a local archive on this host. The declaration keeps the path as the user wrote
// it, because it is recorded in the state and on the machines, and must be the same for every checkout.
func (p Plugin) localPath(root string) (string, error) {
	if rest, ok := strings.CutPrefix(p.Archive, "~/"); ok {
		home, err := os.UserHomeDir()
		return filepath.Join(home, rest), err
	}
	if filepath.IsAbs(p.Archive) {
		return p.Archive, nil
	}
	return filepath.Join(root, p.Archive), nil
}

// jarName returns the name under which a file is installed, or "" if it is not a JAR. Hidden files are metadata,
// such as the resource forks that macOS adds to archives.
func jarName(file string) string {
	name, extension := path.Base(file), path.Ext(file)
	if !strings.EqualFold(extension, jarSuffix) || strings.HasPrefix(name, ".") {
		return ""
	}
	return strings.TrimSuffix(name, extension) + jarSuffix
}

// versionSuffix matches the end of a JAR's name, starting with the version.
var versionSuffix = regexp.MustCompile(`(-\d+(\..*)?)?\.jar$`)

// selectJAR moves the JARs of an archive into one directory, because a class path wildcard is not recursive.
func (p Plugin) selectJAR(file string) string {
	name := jarName(file)
	if slices.Contains(p.omitted(), versionSuffix.ReplaceAllString(name, "")) {
		return ""
	}
	return name
}

// classPath holds the Maven artifacts on the JVM's class path, keyed by group, name and classifier.
type classPath map[string]artifact

type artifact struct {
	coordinate string
	// plugin is empty for an artifact of the release.
	plugin string
}

func withoutVersion(coordinate string) string {
	parts := strings.Split(coordinate, ":")
	return strings.Join(slices.Delete(parts, 2, 3), ":")
}

func (c classPath) add(i release.Item, plugin string) {
	if i.Maven != "" {
		c[withoutVersion(i.Maven)] = artifact{i.Maven, plugin}
	}
}

// join adds a plugin to the class path, and returns the items that are not there yet. Two versions of a library
// on one class path would yield a mix of their classes.
func (c classPath) join(p Plugin, items []release.Item) (added []release.Item, err error) {
	for _, i := range items {
		var first artifact
		if i.Maven != "" {
			first = c[withoutVersion(i.Maven)]
		}
		switch {
		case first == artifact{}:
			c.add(i, p.Name)
			added = append(added, i)
		case first.plugin == "" && slices.Contains(p.Maven, i.Maven):
			return nil, hint.Wrap(fmt.Errorf("%s cannot replace %s, which is part of Kafka", i.Maven, first.coordinate),
				"remove it from the plugin's maven list (docs/plugins.md#class-path)")
		case first.plugin != "" && first.coordinate != i.Maven:
			return nil, hint.Wrap(fmt.Errorf("%s conflicts with %s of plugin %s", i.Maven, first.coordinate, first.plugin),
				"add %s to exclude in the plugin that has the older version (docs/plugins.md#class-path)", strings.Split(i.Maven, ":")[1])
		}
	}
	return added, nil
}
