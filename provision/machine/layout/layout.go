// Package layout defines the directories that a service uses on a machine and the user that it runs as.
//
// This package is not part of weir's public API.
package layout

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// Layout specifies the user and directories of a service. Empty fields take the component's defaults, so only
// the differences need to be set.
type Layout struct {
	// User is the system user that runs the service. Its group has the same name.
	User string `json:"user,omitempty"`
	// Home is the user's home directory.
	Home string `json:"home,omitempty"`
	// ConfigDir holds the generated configuration files, which are owned by root.
	ConfigDir string `json:"configDir,omitempty"`
	// DataDir holds the service's persistent data. It is removed only if data deletion is explicitly requested.
	DataDir string `json:"dataDir,omitempty"`
	// MoreDataDirs lists additional data directories, typically on other disks.
	MoreDataDirs []string `json:"moreDataDirs,omitempty"`
	// LogDir holds logs that are not sent to the journal, such as garbage collection logs.
	LogDir string `json:"logDir,omitempty"`
	// TempDir is used as java.io.tmpdir. Native compression libraries are extracted to it and loaded from it,
	// so it must not be on a file system that is mounted noexec, as /tmp often is.
	TempDir string `json:"tempDir,omitempty"`
}

// Default returns the default layout of a component.
func Default(component string) Layout {
	return Layout{
		User:      "weir-" + component,
		Home:      "/var/lib/weir/" + component,
		ConfigDir: "/etc/weir/" + component,
		DataDir:   "/var/lib/weir/" + component,
		LogDir:    "/var/log/weir/" + component,
		TempDir:   "/var/lib/weir/tmp/" + component,
	}
}

// Or returns l with its empty fields taken from other.
func (l Layout) Or(other Layout) Layout {
	for _, f := range []struct {
		mine  *string
		other string
	}{
		{&l.User, other.User}, {&l.Home, other.Home}, {&l.ConfigDir, other.ConfigDir},
		{&l.DataDir, other.DataDir}, {&l.LogDir, other.LogDir}, {&l.TempDir, other.TempDir},
	} {
		if *f.mine == "" {
			*f.mine = f.other
		}
	}
	return l
}

var (
	// userPattern matches the names that useradd accepts by default.
	userPattern = regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,31}$`)
	// pathPattern excludes all characters that are special to a shell, to systemd or in a properties file.
	pathPattern = regexp.MustCompile(`^/[A-Za-z0-9._+-]+(/[A-Za-z0-9._+-]+)*$`)
	// volatileDir matches paths that PrivateTmp hides from a unit and that systemd-tmpfiles cleans up.
	volatileDir = regexp.MustCompile(`^(/tmp|/var/tmp)/`)
)

// Validate checks a layout whose defaults have been applied. at is the path prefix for the problems.
func (l Layout) Validate(at string, problems *problem.List) {
	CheckUser(at+".user", l.User, problems)
	for _, d := range []struct{ field, value string }{
		{"home", l.Home}, {"configDir", l.ConfigDir}, {"dataDir", l.DataDir},
		{"logDir", l.LogDir}, {"tempDir", l.TempDir},
	} {
		CheckPath(at+"."+d.field, d.value, problems)
	}
	for _, dir := range l.DataDirs() {
		if top := volatileDir.FindStringSubmatch(dir); top != nil {
			problems.Add(at+".dataDir", "%s is under %s, which systemd hides from services and cleans up periodically; use another directory, such as /srv/weir", dir, top[1])
		}
	}
	for i, dir := range l.MoreDataDirs {
		path := fmt.Sprintf("%s.moreDataDirs[%d]", at, i)
		CheckPath(path, dir, problems)
		for _, other := range append([]string{l.ConfigDir, l.LogDir, l.TempDir}, l.DataDirs()[:i+1]...) {
			if Overlap(dir, other) {
				problems.Add(path, "%s overlaps with %s; use a separate directory for each disk", dir, other)
			}
		}
	}
	if l.DataDir == l.ConfigDir || l.DataDir == l.LogDir || l.DataDir == l.TempDir {
		problems.Add(at+".dataDir", "%s is also used for configuration, logs or temporary files; use a dedicated data directory", l.DataDir)
	}
}

// DataDirs returns DataDir followed by MoreDataDirs.
func (l Layout) DataDirs() []string { return append([]string{l.DataDir}, l.MoreDataDirs...) }

// On returns l with the given data directories. If dirs is empty, l is returned unchanged.
func (l Layout) On(dirs ...string) Layout {
	if len(dirs) > 0 {
		l.DataDir, l.MoreDataDirs = dirs[0], nil
	}
	if len(dirs) > 1 {
		l.MoreDataDirs = dirs[1:]
	}
	return l
}

// Overlap reports whether two directories are the same or one contains the other.
func Overlap(a, b string) bool { return within(a, b) || within(b, a) }

func within(dir, other string) bool { return strings.HasPrefix(dir+"/", other+"/") }

// CheckUser adds a problem if useradd would reject the user name.
func CheckUser(at, user string, problems *problem.List) {
	if !userPattern.MatchString(user) {
		problems.Add(at, "invalid user name %q; must be at most 32 lowercase letters, digits, _ or -", user)
	}
}

// CheckPath adds a problem if dir is not a clean, absolute path without special characters, or if it is a
// top-level system directory.
func CheckPath(at, dir string, problems *problem.List) {
	if !pathPattern.MatchString(dir) || path.Clean(dir) != dir || machine.OfSystem(dir) {
		problems.Add(at, "invalid path %q; must be an absolute path such as /srv/weir, not a top-level system directory, and contain only letters, digits and . _ + -", dir)
	}
}

// Users returns the user that runs the service.
func (l Layout) Users() []machine.User {
	return []machine.User{{Name: l.User, Home: l.Home}}
}

// Directory modes. The configuration is world-readable; the other directories are restricted to the service's
// user and group.
const (
	configMode  fs.FileMode = 0o755
	privateMode fs.FileMode = 0o750
)

// Directories returns the service's directories, with Data set on the data directories.
func (l Layout) Directories() []machine.Directory {
	ours := strings.HasPrefix(l.ConfigDir, "/etc/weir/") // a directory outside /etc/weir may contain unmanaged files
	all := []machine.Directory{{Path: l.ConfigDir, Owner: "root", Group: "root", Mode: configMode, Exclusive: ours}}
	for _, dir := range l.DataDirs() {
		all = append(all, machine.Directory{Path: dir, Owner: l.User, Group: l.User, Mode: privateMode, Data: true})
	}
	return append(all,
		machine.Directory{Path: l.LogDir, Owner: l.User, Group: l.User, Mode: privateMode},
		machine.Directory{Path: l.TempDir, Owner: l.User, Group: l.User, Mode: privateMode})
}

// Custom returns a partial layout from user-supplied values. If user is set, the home directory is /home/USER.
func Custom(user, configDir, dataDir string) Layout {
	l := Layout{User: user, ConfigDir: configDir, DataDir: dataDir}
	if user != "" {
		l.Home = "/home/" + user
	}
	return l
}

// LoggingFile returns the component's logging configuration file, such as "log4j.properties". If ConfigDir is
// shared by several components, the file name is prefixed with the component's name.
func (l Layout) LoggingFile(component, name, content string) machine.File {
	if path.Base(l.ConfigDir) != component {
		name = component + "-" + name
	}
	return l.ConfigFile(name, content)
}

// ConfigFile returns a generated file in ConfigDir. The file is world-readable, because the console tools need
// to read it, unless it contains a secret.
func (l Layout) ConfigFile(name, content string) machine.File {
	file := machine.File{Path: l.ConfigDir + "/" + name, Owner: "root", Group: "root", Mode: 0o644, Content: content}
	if properties.HasSecret(content) {
		file.Group, file.Mode = l.User, 0o640
	}
	return file
}
