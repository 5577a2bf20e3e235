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

// Keeper is a program other than systemd that keeps a server running.
type Supervisor struct {
	// Program is "supervisord", "runit", or the name of one that weir cannot ask.
	Program string
	// Name identifies the server to it: "kafka:kafka", or the directory of a service.
	Name string
	// File is the file that keeps it from starting the server again at boot. It is empty
	// where there can be none.
	File string
}

// Asks reports whether weir can ask the keeper to let the server go.
func (k Supervisor) Controllable() bool { return k.File != "" }

var supervisorName = regexp.MustCompile(`^[A-Za-z0-9/:_.@ -]{1,200}$`)

// keeper reads program, name and file, apart by tabs.
func parseSupervisor(line string) (Supervisor, error) {
	if line == "" {
		return Supervisor{}, nil
	}
	f := strings.Split(line, "\t")
	if len(f) != 3 || !supervisorName.MatchString(f[0]) || f[2] != "" && (!supervisorName.MatchString(f[1]) || !path.IsAbs(f[2])) {
		return Supervisor{}, fmt.Errorf("%.80q does not say what keeps it running", line)
	}
	return Supervisor{Program: f[0], Name: f[1], File: f[2]}, nil
}

// doors are services below which people's and others' programs run: what was
// started through one is not its own.
var launcherUnits = []string{"ssh", "sshd", "cron", "crond", "atd", "dropbear", "monit", "rc-local", "cloud-init-local", "cloud-init", "cloud-config", "cloud-final"}

// holder is the unit that a process belongs to in the sense that a stop of the
// unit ends it and a start brings it back: the one whose main process it is, or
// descends from, or that has none, as a script that starts and ends. A process
// also stays in the group of sshd or cron where logins have none of their own.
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
		return "", false, fmt.Errorf("%.80q is not the name of a service", unit)
	}
	if userUnit {
		return unit, true, nil // of which root's manager knows no main process
	}
	main, err := strconv.Atoi(cmp.Or(line("mainpid"), "0"))
	if err != nil || main < 0 {
		return "", false, fmt.Errorf("the main process of %s is %.20q, which is not a number", unit, line("mainpid"))
	}
	// A unit of such a name whose file starts a server is a person's own.
	if base, _, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@"); slices.Contains(launcherUnits, base) && line("starts") != "yes" {
		return "", false, nil
	}
	if main == 0 || main == pid || slices.Contains(strings.Fields(facts["ancestors"]), strconv.Itoa(main)) {
		return unit, false, nil
	}
	return "", false, nil
}

// pipes are programs that read what a server prints, and end with it.
var logPipes = []string{"tee", "cat", "logger", "rotatelogs", "cronolog", "multilog", "svlogd", "systemd-cat"}

// companions sorts the processes of a unit: those that end with the server, as the shell that
// started it, and all others. A line has a process's number, its parent's, and its name.
func classifyMembers(pid int, ancestors []string, members string) (along, others []string, err error) {
	parents := map[string]string{}
	var lines [][]string
	for line := range strings.Lines(members) {
		f := strings.Fields(line)
		if len(f) != 3 {
			return nil, nil, fmt.Errorf("%.80q is not a process of its unit", line)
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
