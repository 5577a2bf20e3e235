// Package plugin adds third-party JARs to a component's release, with one directory for each plugin.
//
// A plugin is part of the release tree, so changing it yields a release with another digest. Uploads, checksums,
// drift detection, rolling restarts and rollbacks therefore need no code for plugins.
//
// This package is not part of weir's public API.
package plugin

import (
	"encoding/json"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/problem"
)

// Dir is the directory of a release that holds the plugins' directories.
const Dir = "plugins"

// Plugin is a set of JARs. Its source is either Maven or Archive.
type Plugin struct {
	// Name is the name of the plugin's directory.
	Name string `json:"name"`
	// Maven lists artifacts as group:artifact:version[:classifier]. Their runtime dependencies are included.
	Maven []string `json:"maven,omitempty"`
	// Archive is the HTTPS URL or local path of a JAR, or of a zip or tar file with JARs. SHA256 is its checksum.
	Archive string `json:"archive,omitempty"`
	SHA256  string `json:"sha256,omitempty"`
	// Exclude lists the artifact names of dependencies to omit. With Maven, * omits all of them.
	Exclude []string `json:"exclude,omitempty"`
	// Isolated means that the plugin gets its own class loader instead of a place on the JVM's class path.
	Isolated bool `json:"isolated,omitempty"`
}

// Dir returns the plugin's directory within a release.
func (p Plugin) Dir() string { return Dir + "/" + p.Name }

// Equal reports whether both declarations are the same.
func (p Plugin) Equal(other Plugin) bool {
	return p.Name == other.Name && p.Archive == other.Archive && p.SHA256 == other.SHA256 && p.Isolated == other.Isolated &&
		slices.Equal(p.Maven, other.Maven) && slices.Equal(p.Exclude, other.Exclude)
}

// Isolate returns a copy of plugins in which all are isolated.
func Isolate(plugins []Plugin) []Plugin {
	plugins = slices.Clone(plugins)
	for i := range plugins {
		plugins[i].Isolated = true
	}
	return plugins
}

var (
	namePattern       = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,39}$`)
	coordinatePattern = regexp.MustCompile(`^[\w.-]+:[\w.-]+:([\w.+-]+)(?::[\w.-]+)?$`)
	movingVersion     = regexp.MustCompile(`(?i)^(latest|release)$|-SNAPSHOT$`)
	artifactPattern   = regexp.MustCompile(`^[\w.-]+$`)
	sha256Pattern     = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)
)

// Validate adds the problems of plugins to problems. at is the path of the list.
func Validate(at string, plugins []Plugin, problems *problem.List) {
	for i, p := range plugins {
		here := fmt.Sprintf("%s[%d]", at, i)
		if !namePattern.MatchString(p.Name) {
			problems.Add(here+".name", "invalid name %q; must be 1 to 40 lowercase letters, digits, _ or -", p.Name)
		} else if slices.ContainsFunc(plugins[:i], func(other Plugin) bool { return other.Name == p.Name }) {
			problems.Add(here+".name", "duplicate plugin %s; give each plugin its own name", p.Name)
		}
		switch {
		case len(p.Maven) > 0 && p.Archive != "":
			problems.Add(here, "has both maven and archive; remove one of them, or declare two plugins")
		case len(p.Maven) > 0:
			p.validateMaven(here, problems)
		case p.Archive != "":
			p.validateArchive(here, problems)
		default:
			problems.Add(here, "has no source; set maven, or archive and sha256")
		}
		for j, name := range p.Exclude {
			if name == "*" && len(p.Maven) > 0 {
				continue
			}
			if !artifactPattern.MatchString(name) || strings.HasSuffix(name, jarSuffix) {
				problems.Add(fmt.Sprintf("%s.exclude[%d]", here, j), "must be an artifact name without group or version, such as jackson-core, got %q", name)
			}
		}
	}
}

func (p Plugin) validateMaven(at string, problems *problem.List) {
	for i, c := range p.Maven {
		here := fmt.Sprintf("%s.maven[%d]", at, i)
		switch m := coordinatePattern.FindStringSubmatch(c); {
		case m == nil:
			problems.Add(here, "must have the form group:artifact:version, got %q", c)
		case movingVersion.MatchString(m[1]):
			problems.Add(here, "version %s can change, so it cannot be locked; use a released version, or set archive to the JAR", m[1])
		}
	}
	if p.SHA256 != "" {
		problems.Add(at+".sha256", "applies only to archive; remove it, because the lock file holds the checksums of Maven artifacts")
	}
}

func (p Plugin) validateArchive(at string, problems *problem.List) {
	if u, err := url.Parse(p.Archive); p.Remote() && (err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil) {
		problems.Add(at+".archive", "must be a local path, or an HTTPS URL without credentials")
	}
	if !sha256Pattern.MatchString(p.SHA256) {
		problems.Add(at+".sha256", "must be the archive's SHA-256 checksum (64 hexadecimal digits), got %q", p.SHA256)
	}
}

// Remote reports whether Archive is a URL.
func (p Plugin) Remote() bool { return strings.Contains(p.Archive, "://") }

// recordFile is the name of the file that records the declarations on a machine.
const recordFile = "plugins.json"

// Files returns the file from which [Read] recovers the declarations, or nothing for an empty list. No
// service reads it.
func Files(l layout.Layout, plugins []Plugin) []machine.File {
	if len(plugins) == 0 {
		return nil
	}
	text, _ := json.MarshalIndent(plugins, "", "  ") // strings and booleans always marshal
	return []machine.File{l.ConfigFile(recordFile, string(text)+"\n")}
}

// Read returns the plugins that [Files] recorded in dir. texts holds a machine's files by path.
func Read(texts map[string]string, dir string) (plugins []Plugin, err error) {
	file := path.Join(dir, recordFile)
	if texts[file] == "" {
		return nil, nil
	}
	var problems problem.List
	if err = json.Unmarshal([]byte(texts[file]), &plugins); err == nil {
		Validate("plugins", plugins, &problems)
		err = problems.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not in the format that weir generates: %w", file, err)
	}
	return plugins, nil
}
