package preflight

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// check is one preflight check.
type check struct {
	name, title string
	// optional is true if the check can be disabled in the stack file. Its findings do not make any step fail,
	// and the operator may have chosen that setup deliberately.
	optional bool
	evaluate func([]observation, *Result)
}

// checks lists all checks in report order, with root causes before their consequences.
var checks = []check{
	{"ssh", "SSH access and root privileges", false, each(checkLogin)},
	{machine.CheckSystemd, "systemd is the init system", false, reasons(machine.CheckSystemd, checkDirectives)},
	{machine.CheckCluster, "not part of another cluster", false, reasons(machine.CheckCluster, nil)},
	{machine.CheckArchitecture, "CPU architecture matches the stack file", false, reasons(machine.CheckArchitecture, describeArchitecture)},
	{"tools", "required tools are installed", false, eachReachable(checkTools)},
	{machine.CheckJava, "Java is installed or available as a package", false, eachReachable(checkJava)},
	{machine.CheckPorts, "required ports are available", false, reasons(machine.CheckPorts, nil)},
	{machine.CheckMounts, "data disks are mounted", false, reasons(machine.CheckMounts, nil)},
	{machine.CheckSpace, "enough free disk space", false, reasons(machine.CheckSpace, describeSpace)},
	{StorageCheck, "file systems are suitable for data", true, eachReachable(checkStorage)},
	{"memory", "heaps fit in memory without swapping", true, checkMemory},
	{"kernel", "kernel settings", true, eachReachable(checkKernel)},
	{"limits", "open file limit is high enough", true, eachReachable(checkLimits)},
	{"clock", "clocks are synchronized", true, checkClocks},
	{"names", "addresses resolve to the right machines", true, checkNames},
	{machine.CheckReach, "machines can reach each other", false, checkReach},
	{"tunnels", "sshd allows the tunnels that this host needs", false, checkTunnels},
	{"monitoring", "monitoring can be installed and reach its targets", false, checkMonitoring},
}

// Optional returns the names of the checks that can be disabled in the stack file, in report order.
func Optional() []string {
	var names []string
	for _, c := range checks {
		if c.optional {
			names = append(names, c.name)
		}
	}
	return names
}

// refuse and advise add a finding with the corresponding severity.
func (r *Result) refuse(s observation, found, expected, next string) {
	r.add(Finding{Machine: s.name(), Severity: Refuse, Found: found, Expected: expected, Next: next})
}

func (r *Result) advise(s observation, found, expected, next string) {
	r.add(Finding{Machine: s.name(), Severity: Advise, Found: found, Expected: expected, Next: next})
}

func (r *Result) add(f Finding) { r.Findings = append(r.Findings, f) }

// note adds a line of evidence.
func (r *Result) note(s observation, format string, args ...any) {
	r.Evidence = append(r.Evidence, Note{Machine: s.name(), Text: fmt.Sprintf(format, args...)})
}

// each applies a per-machine check to every machine. eachReachable skips the machines that could not be
// inspected.
func each(evaluate func(observation, *Result)) func([]observation, *Result) {
	return func(seen []observation, r *Result) {
		for _, s := range seen {
			evaluate(s, r)
		}
	}
}

func eachReachable(evaluate func(observation, *Result)) func([]observation, *Result) {
	return func(seen []observation, r *Result) { each(evaluate)(reachable(seen), r) }
}

// reachable returns the machines that were inspected successfully.
func reachable(seen []observation) []observation {
	return slices.DeleteFunc(slices.Clone(seen), func(s observation) bool { return s.err != nil })
}

// reasons returns a check that reports package machine's refusals for the named check. describe, if not nil,
// adds evidence or further findings for the machines that pass.
func reasons(name string, describe func(observation, *Result)) func([]observation, *Result) {
	return eachReachable(func(s observation, r *Result) {
		found := false
		for _, reason := range s.reasons {
			if reason.Check == name {
				r.refuse(s, reason.Found, reason.Expected, reason.Next)
				found = true
			}
		}
		if !found && describe != nil {
			describe(s, r)
		}
	})
}

// checkLogin reports why a machine could not be inspected.
func checkLogin(s observation, r *Result) {
	var connect *remote.ConnectError
	var command *remote.CommandError
	switch {
	case s.err == nil:
		r.note(s, "%s@%s", orRoot(s.Host.User), s.Host.Address)
		if greeting := strings.TrimSpace(s.greeting); greeting != "" {
			r.advise(s, fmt.Sprintf("the login shell of %s prints %q before each command", orRoot(s.Host.User), reply.Clip(greeting)), "no output in non-interactive sessions, because it breaks scp and rsync",
				"guard the output in ~/.bashrc, or in the files it sources, with: if [ -t 1 ]; then ...; fi")
		}
		return
	case s.absent:
		r.note(s, "container is missing or stopped; `ops up` will create and start it")
		return
	case errors.As(s.err, &connect):
		r.add(Finding{
			Machine: s.name(), Severity: Refuse, Found: connect.Err.Error(), Expected: "a successful SSH login",
			Evidence: connect.Address, Next: or(connect.Hint, "ssh "+orRoot(s.Host.User)+"@"+s.Host.Address), err: s.err,
		})
	case errors.As(s.err, &command):
		found, next := causeOf(command)
		r.add(Finding{
			Machine: s.name(), Severity: Refuse, Found: found, Expected: "a user who can run any command as root",
			Evidence: reply.Clip(strings.TrimSpace(command.Stderr)), Next: next, err: s.err,
		})
	default:
		r.add(Finding{
			Machine: s.name(), Severity: Refuse, Found: s.err.Error(), Expected: "valid output from the check script",
			Next: "check what the login shell of " + orRoot(s.Host.User) + " prints at startup", err: s.err,
		})
	}
}

func causeOf(e *remote.CommandError) (found, next string) {
	var sudo *remote.SudoError
	if errors.As(e, &sudo) {
		return sudo.Cause(), sudo.Hint()
	}
	return strings.TrimPrefix(e.Error(), "machine "+e.Machine+": "), "log in manually and check that you can run a command as root"
}

func orRoot(user string) string { return or(user, "root") }

func or(text, otherwise string) string {
	if text == "" {
		return otherwise
	}
	return text
}

func describeSystem(s observation, r *Result) {
	f := s.observed.Facts
	r.note(s, "%s %s, package manager: %s", or(reply.Clip(f.OS), "unknown"), reply.Clip(f.OSVersion), or(f.PackageManager, "none"))
}

func describeArchitecture(s observation, r *Result) { r.note(s, "%s", s.observed.Facts.Architecture) }

func describeSpace(s observation, r *Result) {
	for _, path := range sortedKeys(s.observed.Free) {
		r.note(s, "%s has %s free", path, phrase.Bytes(s.observed.Free[path]))
	}
}

func checkTools(s observation, r *Result) {
	if len(s.probe.missingTools) > 0 {
		r.refuse(s, "missing commands: "+join(s.probe.missingTools), "GNU coreutils, findutils, tar, bash, util-linux, procps and the systemd tools",
			"install the packages that provide them")
	}
}

// checkLimits checks the open file limit. If a unit requests more than the kernel allows, systemd silently
// lowers the limit.
func checkLimits(s observation, r *Result) {
	want := s.maxRequired(func(q machine.Requirements) int { return q.OpenFiles })
	switch is := s.probe.files; {
	case is > 0 && is < want && s.observed.Facts.Container:
		r.note(s, "the container limits services to %d open files; %d are recommended", is, want)
	case is > 0 && is < want:
		r.advise(s, fmt.Sprintf("services are limited to %d open files", is), fmt.Sprintf("%d", want), fmt.Sprintf("raise fs.nr_open: sysctl -w fs.nr_open=%d", max(want, 1<<20)))
	case want > 0:
		r.note(s, "%d open files required, %d allowed", want, is)
	}
}

// checkKernel does not treat the current values as problems: ops up sets them, except in containers, which
// share the host's kernel. It only warns about files that would override weir's values at the next boot.
func checkKernel(s observation, r *Result) {
	var differ []string
	for _, c := range s.combinedState().Sysctls {
		if other, ok := s.overriddenAtBoot(c); ok && !s.observed.Facts.Container {
			r.advise(s, fmt.Sprintf("%s will be reset to %s at the next boot, because line %d of %s overrides weir's setting", c.Key, other.value, other.line, other.file),
				"the declared "+c.Key+" = "+c.Value, "remove that line, or set the same value under os in the stack file")
		}
		if is, ok := s.observed.Sysctls[c.Key]; ok && !c.SatisfiedBy(is) {
			differ = append(differ, fmt.Sprintf("%s is %s instead of %s", c.Key, reply.Clip(is), c.Value))
		}
	}
	switch {
	case len(differ) == 0:
	case s.observed.Facts.Container:
		r.note(s, "containers share the host's kernel, which weir does not change (%s)", join(differ))
	default:
		r.note(s, "%s (will be set by `ops up`)", join(differ))
	}
}

// checkReach checks connectivity between machines. An unreachable peer blocks only a first installation,
// because the peers of an installed component may simply be down.
func checkReach(seen []observation, r *Result) {
	for _, s := range reachable(seen) {
		var fresh, installed []string
		for _, a := range s.unreachable {
			switch {
			case isDown(seen, a):
			case s.needs(a):
				fresh = append(fresh, a)
			default:
				installed = append(installed, a)
			}
		}
		if len(fresh) > 0 {
			reason := machine.UnreachableReason(fresh)
			r.refuse(s, reason.Found, reason.Expected, reason.Next)
		}
		if len(installed) > 0 {
			reason := machine.UnreachableReason(installed)
			r.advise(s, reason.Found, reason.Expected, reason.Next)
		}
	}
}

// needs reports whether a component that is not installed yet has to connect to address.
func (s observation) needs(address string) bool {
	return slices.ContainsFunc(s.States, func(st machine.State) bool {
		return !s.installed(st.Component) && slices.Contains(st.Requires.Reach, address)
	})
}

// isDown reports whether host:port is on a machine that could not be inspected, and therefore already has a finding.
func isDown(seen []observation, address string) bool {
	return slices.ContainsFunc(seen, func(s observation) bool { return s.err != nil && slices.Contains(hosts([]string{address}), s.Address) })
}
