// Package process uses /proc to find the Java servers running on a machine, regardless of how they were
// started.
//
// [Script] collects the data and is read-only. [Parse] treats its output as untrusted input.
//
// The script requires Linux with GNU grep, GNU findutils and setpriv from util-linux. It must run as root to
// see the open files of other users' processes. Servers in containers are found but flagged, because their
// paths are not valid on the host.
//
// This package is not part of weir's public API.
package process

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/machine/properties"
)

// Java is a running Java virtual machine.
type Java struct {
	PID int
	// Started is the process start time, in clock ticks since boot. Together with PID it identifies the process
	// even if the PID is reused.
	Started uint64
	// User is the name of the user that runs the process, or the numeric UID if the user has no name.
	User string
	// Program is the path of the java executable. Dir is the working directory.
	Program, Dir string
	// Options are the JVM options from the command line and the environment, without the class path.
	// A later option overrides an earlier one.
	Options []string
	// Main is the main class, and Args are the arguments that follow it.
	Main string
	Args []string
	// Jars is the sorted list of Kafka and ZooKeeper JAR files that the process has open or on its class path.
	Jars []string
	// Ports is the sorted list of TCP ports that the process listens on.
	Ports []int
	// OpenFiles is the soft limit on open files, or 0 if it is unknown.
	OpenFiles int
	// Unit is the systemd unit that started the process and would restart it. It is empty for a process started
	// from a login session.
	Unit string
	// Dependents are the running services that require Unit or are part of it. systemd stops them when Unit is
	// stopped explicitly, but not when it exits on its own. Bound are the services that stop in both cases
	// (BindsTo=). Both lists are sorted.
	Dependents, Bound []string
	// RelatedProcesses lists related processes that stop with Unit, such as the shell that started the server. Others
	// lists the unit's processes that are unrelated to the server. Entries have the form "sleep (412)".
	RelatedProcesses, OtherProcesses []string
	// Supervisor is set if a supervisor other than systemd manages the process. In that case Unit is empty.
	Supervisor Supervisor
	// UsersUnit is true if Unit belongs to a per-user service manager and is therefore invisible to the system
	// manager.
	UsersUnit bool
	// InContainer is true if the process runs in a container, so that its paths are not valid on the host.
	InContainer bool
	// Config is the content of ConfigFile, as far as it could be read. JAAS is the content of the JAAS
	// configuration file named in the JVM options.
	Config, JAAS string
	// ConfigModified and JAASModified report that the file was modified after the process started.
	ConfigModified, JAASModified bool
	// Truncated reports that one of the two files is too large to be read completely.
	Truncated bool
	// JAASOverride is a property in java.security that changes how Java loads JAAS files, if any.
	JAASOverride string
}

// ConfigFile returns the absolute path of the server's properties file, which is the first argument after the
// main class. It returns "" if there is no such argument.
func (j Java) ConfigFile() string {
	if len(j.Args) == 0 || j.Args[0] == "" {
		return ""
	}
	return absolute(j.Dir, j.Args[0])
}

// Absolute resolves p against the process's working directory and cleans the result.
func (j Java) Absolute(p string) string { return absolute(j.Dir, p) }

func absolute(dir, p string) string {
	if path.IsAbs(p) {
		return path.Clean(p)
	}
	return path.Join(dir, p)
}

// Settings returns the settings from the properties file, with surrounding whitespace trimmed from the values.
// As in Kafka, --override KEY=VALUE arguments take precedence over the file.
func (j Java) Settings() (map[string]string, error) {
	settings, err := properties.Parse(j.Config)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", j.ConfigFile(), err)
	}
	for i := 1; i < len(j.Args); i++ {
		override, found := strings.CutPrefix(j.Args[i], "--override=")
		if j.Args[i-1] == "--override" || found {
			if key, value, ok := strings.Cut(override, "="); ok {
				settings[key] = value
			}
		}
	}
	for key, value := range settings {
		settings[key] = strings.TrimFunc(value, func(c rune) bool { return c <= ' ' }) // String.trim
	}
	return settings, nil
}

// Listens reports whether the process listens on the given TCP port.
func (j Java) Listens(port int) bool { return slices.Contains(j.Ports, port) }

// String describes the process for use in messages.
func (j Java) String() string {
	s := fmt.Sprintf("process %d (%s)", j.PID, strings.TrimSpace(j.Main+" "+j.ConfigFile()))
	if holder := cmp.Or(j.Unit, j.Supervisor.Program); holder != "" {
		s += " under " + holder
	}
	return s
}

// UnbindHint returns instructions for letting the units in Bound keep running without Unit.
func (j Java) UnbindHint() string {
	return "replace BindsTo=" + j.Unit + " with Requires=" + j.Unit + " in " + strings.Join(j.Bound, ", ") + " and run systemctl daemon-reload"
}

// StopBlocker explains why the server cannot be stopped without affecting other programs, or cannot be kept
// from restarting, and suggests a next step. Both results are empty if there is no obstacle.
func (j Java) StopBlocker() (found, next string) {
	switch {
	case len(j.OtherProcesses) > 0:
		return fmt.Sprintf("stopping %s would also stop %s, running in the same unit", j.Unit, strings.Join(j.OtherProcesses, ", ")),
			"run the server in a dedicated systemd unit"
	case j.Supervisor.Program == "supervisord" && !j.Supervisor.Controllable():
		return fmt.Sprintf("%s is not defined in a separate supervisord config file, or is unknown to supervisorctl", j),
			"move its [program:...] section to a file in the [include] directory and run supervisorctl reread"
	case j.Supervisor.Program != "" && !j.Supervisor.Controllable():
		return fmt.Sprintf("%s would be restarted by %s", j, j.Supervisor.Program), "remove the server from the " + j.Supervisor.Program + " configuration and start it manually"
	}
	return "", ""
}
