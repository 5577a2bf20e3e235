package doctor

import (
	"context"
	_ "embed"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed crashes.sh
var crashesScript string

// CrashLoops records a problem, with its cause, for each service that is in a crash loop. That includes a broker that has crashed
// for a known cause and does not respond yet, because a slow start can look stable.
func (r *Report) CrashLoops(ctx context.Context, s *opsconn.Session, found status.Status) {
	for _, m := range found.Machines {
		for _, v := range m.Services {
			var dirs []string
			suspect := v.CrashLooping()
			if v.Component == inventory.KafkaService && found.Kafka != nil {
				dirs, suspect = s.Cluster.Kafka.LogDirs(m.Name), suspect || v.Restarts > 0 && found.Kafka.Unresponsive(s.Cluster.Kafka.Brokers[m.Name])
			}
			if v.Active == "inactive" { // it was stopped, and systemd keeps the count of its restarts
				continue
			}
			if !m.Reachable || !suspect || slices.Contains(r.wrongMounts, m.Name) || r.crashedJob(ctx, s, found, v) {
				continue
			}
			cause := knownCause(ctx, s.On(m.Name), v.Unit)
			is, err := unit.Inspect(ctx, s.On(m.Name), v.Unit)
			if cause == "" && !is.Exit.Killed() && !v.CrashLooping() {
				continue
			}
			why := fmt.Sprintf("restarted %d times by systemd", v.Restarts)
			if err == nil {
				why = is.DescribeState()
			}
			switch {
			case cause != "" && r.ensembleLost: // the log would only bury the ensemble's problem
				why = cause
			case cause != "":
				why = cause + "; " + why
			}
			fix := r.crashFix(m.Name, dirs, cause, is.Exit) + "; if it still crashes, check " + logsCommand(m, v)
			r.add("machine", m.Name, Bad, v.Unit+" is crash-looping: "+table.Clean(why), fix)
			r.crashing = append(r.crashing, m.Name)
		}
	}
}

// recentCrashAge is how long a crash is reported after the service has recovered.
const recentCrashAge = time.Hour

// RecentCrashes records how the servers ended that systemd has recently restarted, unless their machine has a crash
// loop. Nothing else would show that a broker was killed under load.
func (r *Report) RecentCrashes(ctx context.Context, s *opsconn.Session, found status.Status) {
	advice := parallel.Map(found.Machines, func(m status.Machine) (own Report) {
		for _, v := range m.Services {
			_, notJob := s.Cluster.Job(v.Component)
			recovered := v.Running() && v.Restarts > 0 && v.Age < recentCrashAge
			if recovered && notJob != nil && !slices.Contains(r.crashing, m.Name) {
				is, _ := unit.Inspect(ctx, s.On(m.Name), v.Unit) // the restart is worth reporting without its cause
				own.recentCrash(m, v, is.Exit)
			}
		}
		return own
	})
	for _, own := range advice {
		r.Findings = append(r.Findings, own.Findings...)
	}
}

func (r *Report) recentCrash(m status.Machine, v status.Service, exit unit.Exit) {
	text := v.Unit + " " + unit.DescribeRestarts(v.Restarts, v.Age)
	if exit != (unit.Exit{}) {
		text += "; " + exit.String()
	}
	fix := "find the cause with " + logsCommand(m, v)
	if exit.Killed() {
		fix = memoryFix(m.Name)
	}
	r.Advise("machine", m.Name, text, fix)
}

func logsCommand(m status.Machine, v status.Service) string {
	return "`ops logs --service " + v.Component + " " + m.Name + "`"
}

// memoryFix returns the next step for a service that SIGKILL has ended.
func memoryFix(name string) string {
	kernelLog := report.SSHTo(inventory.Machine{Name: name}, "journalctl -k | grep -i oom")
	return "add memory or lower the service's heap, if " + kernelLog + " or the log of the container's host shows a kill"
}

// knownCause returns a line of the unit's journal, or "". Later errors of the shutdown usually follow that line.
func knownCause(ctx context.Context, on remote.Runner, name string) string {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	out, _ := on.Run(ctx, remote.Script{Step: "find the cause of the crash", Text: "unit=" + remote.Quote(name) + "\n" + crashesScript, Root: true, Limit: 4 << 10})
	return strings.TrimSpace(string(out.Stdout))
}

// crashFix returns the next step for a crash. The journal is untrusted, so a command names only a replica in one of the log directories.
func (r *Report) crashFix(name string, dirs []string, cause string, exit unit.Exit) string {
	if slices.Contains(r.fullDisks, name) {
		return freeDiskFirst
	}
	if slices.Contains(r.damaged, name) {
		return "repair the damaged files first, as described above"
	}
	if r.isUnfit(name) {
		return fixMachineFirst
	}
	if r.ensembleLost && len(dirs) > 0 {
		return ensembleFirst
	}
	if slices.Contains(r.drifted, name) {
		return "restore the changed files first, as described above"
	}
	on := inventory.Machine{Name: name}
	for _, dir := range dirs {
		replica := regexp.MustCompile(` (` + regexp.QuoteMeta(path.Clean(dir)) + `/[\w.-]+-\d+)(?:/([\w.-]+))?(?: |$)`).FindStringSubmatch(cause)
		if replica != nil && replica[2] == "leader-epoch-checkpoint" && !strings.Contains(replica[1], "/__cluster_metadata-") {
			file := replica[1] + "/" + replica[2]
			return "the file holds no records, and Kafka writes a new one; move it aside with " + report.SSHTo(on, "mv "+remote.QuoteAll(file, file+".corrupt"))
		}
	}
	switch {
	case exit.Killed():
		return memoryFix(name)
	case r.failed("cluster", "settings"):
		return "correct the setting first, as described above"
	case r.needsUpdate && len(r.UnappliedEdits) > 0:
		return "if the unfinished update caused this, correct or revert its edits (" + phrase.List(r.UnappliedEdits) + "), then run `ops up`"
	case slices.ContainsFunc(dirs, func(dir string) bool { return failedToOpen(cause, dir) }):
		return "no damaged file was found, so wait until the broker has started, and check again"
	case strings.Contains(cause, "OutOfMemoryError"):
		return "raise the service's heap, or the limit in its jvmOptions, and run `ops up`"
	case strings.Contains(cause, "UnsupportedClassVersionError"):
		return machine.NewerJava
	case strings.Contains(cause, "BindException"):
		return "give the machine its address, or stop the process that uses the service's port"
	case exit.Signal != "":
		return "find out what sent the signal, or why the process aborted"
	}
	return "run `ops repair` to restore the service's files and data directory"
}

// failedToOpen reports whether a crash was caused by a missing or inaccessible checkpoint in a log directory, which a repair does not restore.
func failedToOpen(cause, dir string) bool {
	return regexp.MustCompile(`(AccessDeniedException:|NoSuchFileException:|reading checkpoint file) ` + regexp.QuoteMeta(path.Clean(dir)) + `/[\w-]+( |$)`).MatchString(cause)
}
