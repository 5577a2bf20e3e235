// Package process finds the Java servers that run on a machine, whoever started
// them, from what the kernel says of its processes.
//
// [Script] asks, and changes nothing; [Parse] reads the answer and distrusts it.
//
// Limits: Linux with GNU grep and findutils, and setpriv of util-linux; asked as
// root, since other users' processes do not show what they have open. What runs in a container of its
// own is found, and marked: its paths mean nothing outside.
package process

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/properties"
)

// Java is a running Java virtual machine.
type Java struct {
	PID int
	// Started is when the kernel started it, in clock ticks since it booted:
	// with PID it names this process and no later one.
	Started uint64
	// User runs it; a number where it has no name.
	User string
	// Program is the java that runs; Dir is its working directory.
	Program, Dir string
	// Options are the JVM options from the command line and the environment, without the class path.
	// A later option overrides an earlier one.
	Options []string
	// Main is the main class, Args what follows it.
	Main string
	Args []string
	// Jars are the JAR files of Kafka and ZooKeeper that it has open, or has on its class
	// path; sorted.
	Jars []string
	// Ports are the TCP ports it listens on; sorted.
	Ports []int
	// Unit is the systemd unit that started it and would do so again; empty
	// for a process of a login session.
	Unit string
	// Dependents are the running services that systemd stops where somebody stops
	// Unit, and not where it ends by itself: those that require it or are part of
	// it. Bound are those that end with it however it ends (BindsTo=). Both sorted.
	Dependents, Bound []string
	// Along are further processes that end with Unit, as the shell that started the server;
	// Others are programs in it that have nothing to do with the server: "sleep (412)".
	Along, Others []string
	// Keeper keeps it running where that is not systemd; Unit is empty then.
	Keeper Supervisor
	// UsersUnit says that Unit belongs to a user's own service manager, of which
	// root's knows nothing.
	UsersUnit bool
	// Elsewhere says that it runs in a container: its paths are not the machine's.
	Elsewhere bool
	// Config is the text of ConfigFile, as far as it could be read, and JAAS that of the file that its options name for
	// logins.
	Config, JAAS string
	// ConfigModified and JAASModified report that the file was modified after the process started.
	ConfigModified, JAASModified bool
	// Truncated reports that one of the two files is too large to be read completely.
	Truncated bool
	// JAASOverride is a property in java.security that changes how Java loads JAAS files, if any.
	JAASOverride string
}

// ConfigFile returns the absolute path of the properties file that it was started with, the
// first argument after the main class; empty where there is none.
func (j Java) ConfigFile() string {
	if len(j.Args) == 0 || j.Args[0] == "" {
		return ""
	}
	return absolute(j.Dir, j.Args[0])
}

// Absolute is a path as the process means it, clean.
func (j Java) Absolute(p string) string { return absolute(j.Dir, p) }

func absolute(dir, p string) string {
	if path.IsAbs(p) {
		return path.Clean(p)
	}
	return path.Join(dir, p)
}

// Settings returns the settings of its properties file, without blanks around them, and of
// the arguments --override KEY=VALUE after it, which win, as with Kafka.
func (j Java) Settings() (map[string]string, error) {
	settings, err := properties.ParseLatin1(j.Config)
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

// Listens says that the process listens on a TCP port.
func (j Java) Listens(port int) bool { return slices.Contains(j.Ports, port) }

// String names the process as a person would look for it.
func (j Java) String() string {
	s := fmt.Sprintf("process %d (%s)", j.PID, strings.TrimSpace(j.Main+" "+j.ConfigFile()))
	if holder := cmp.Or(j.Unit, j.Keeper.Program); holder != "" {
		s += " of " + holder
	}
	return s
}

// Unbind says how to let the units in Bound run on without Unit.
func (j Java) UnbindHint() string {
	return "write Requires=" + j.Unit + " instead of BindsTo=" + j.Unit + " in " + strings.Join(j.Bound, ", ") + ", run systemctl daemon-reload"
}

// Entangled says why the server cannot be ended alone, or kept from being started again, and
// what to do; both are empty where it can.
func (j Java) StopBlocker() (found, next string) {
	switch {
	case len(j.Others) > 0:
		return fmt.Sprintf("%s also runs %s, which would end with it", j.Unit, strings.Join(j.Others, ", ")),
			"start the server from a unit of its own"
	case j.Keeper.Program == "supervisord" && !j.Keeper.Controllable():
		return fmt.Sprintf("%s runs below supervisord, and its section is in no file of its own, or supervisorctl does not know it", j),
			"move its section [program:...] to a file in the directory that [include] names, and run supervisorctl reread"
	case j.Keeper.Program != "" && !j.Keeper.Controllable():
		return fmt.Sprintf("%s would be started again by %s", j, j.Keeper.Program), "take it out of the files of " + j.Keeper.Program + ", and start it by hand"
	}
	return "", ""
}
