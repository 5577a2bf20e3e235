package process

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Supervisor is a process supervisor other than systemd that keeps a server running.
type Supervisor struct {
	// Program is "supervisord", "runit", or the name of a supervisor that weir cannot control.
	Program string
	// Name is the supervisor's identifier for the server, such as "kafka:kafka" or a runit service directory.
	Name string
	// File is the path of the file that stops the supervisor from starting the server at boot. It is empty if
	// no such file can be used.
	File string
}

// Controllable reports whether weir can tell the supervisor to stop managing the server.
func (k Supervisor) Controllable() bool { return k.File != "" }

var supervisorName = regexp.MustCompile(`^[A-Za-z0-9/:_.@ -]{1,200}$`)

// parseSupervisor parses a line of tab-separated fields: program, name and file.
func parseSupervisor(line string) (Supervisor, error) {
	if line == "" {
		return Supervisor{}, nil
	}
	f := strings.Split(line, "\t")
	if len(f) != 3 || !supervisorName.MatchString(f[0]) || f[2] != "" && (!supervisorName.MatchString(f[1]) || !path.IsAbs(f[2])) {
		return Supervisor{}, fmt.Errorf("malformed supervisor information %.80q", line)
	}
	return Supervisor{Program: f[0], Name: f[1], File: f[2]}, nil
}

// launcherUnits are services that start arbitrary programs on behalf of users. A process in the cgroup of one
// of them is not managed by that unit.
var launcherUnits = []string{"ssh", "sshd", "cron", "crond", "atd", "dropbear", "monit", "rc-local", "cloud-init-local", "cloud-init", "cloud-config", "cloud-final"}

// owningUnit returns the unit that manages a process, meaning that stopping the unit stops the process and
// starting the unit starts it again. That is the case if the process is the unit's main process or a descendant
// of it, or if the unit has no main process, as with a script that starts the server and exits. The cgroup is
// not sufficient evidence, because a process stays in the cgroup of sshd or cron if login sessions do not get
// their own.
func owningUnit(pid int, facts map[string]string) (unit string, userUnit bool, err error) {
	line := func(key string) string { return strings.TrimSuffix(facts[key], "\n") }
	for part := range strings.SplitSeq(line("group"), "/") {
		switch {
		case strings.HasPrefix(part, "user@") && strings.HasSuffix(part, ".service"):
			userUnit = true
		case strings.HasSuffix(part, ".service"):
			unit = part
		}
	}
	if unit == "" {
		return "", false, nil
	}
	if !unitName.MatchString(unit) {
		return "", false, fmt.Errorf("invalid service name %.80q", unit)
	}
	if userUnit {
		return unit, true, nil // the system manager does not know the main PID of a user unit
	}
	main, err := strconv.Atoi(cmp.Or(line("mainpid"), "0"))
	if err != nil || main < 0 {
		return "", false, fmt.Errorf("invalid main PID for %s: %.20q is not a number", unit, line("mainpid"))
	}
	// A unit with a launcher's name is still the owner if its ExecStart starts a server.
	if base, _, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@"); slices.Contains(launcherUnits, base) && line("starts") != "yes" {
		return "", false, nil
	}
	if main == 0 || main == pid || slices.Contains(strings.Fields(facts["ancestors"]), strconv.Itoa(main)) {
		return unit, false, nil
	}
	return "", false, nil
}

// logPipes are programs that consume a server's output and exit when it does.
var logPipes = []string{"tee", "cat", "logger", "rotatelogs", "cronolog", "multilog", "svlogd", "systemd-cat"}

// classifyMembers splits the other processes of a unit into those that exit with the server, such as the shell
// that started it, and unrelated ones. Each line of members holds a PID, a parent PID and a process name.
func classifyMembers(pid int, ancestors []string, members string) (along, others []string, err error) {
	parents := map[string]string{}
	var lines [][]string
	for line := range strings.Lines(members) {
		f := strings.Fields(line)
		if len(f) != 3 {
			return nil, nil, fmt.Errorf("malformed line in the unit's process list: %.80q", line)
		}
		parents[f[0]] = f[1]
		lines = append(lines, f)
	}
	server := strconv.Itoa(pid)
	for _, f := range lines {
		text := fmt.Sprintf("%s (%s)", f[2], f[0])
		below := f[0]
		for steps := 0; below != "" && below != server && steps < len(lines); steps++ {
			below = parents[below]
		}
		switch {
		case f[0] == server:
		case below == server, slices.Contains(ancestors, f[0]), slices.Contains(logPipes, f[2]):
			along = append(along, text)
		default:
			others = append(others, text)
		}
	}
	return along, others, nil
}
