package doctor

import (
	"slices"
	"strings"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/message/hint"
)

// ensembleFirst is the fix for the consequences of an ensemble that has lost its data.
const ensembleFirst = "fix ZooKeeper's data first, as described above"

// Causes records the findings of the health checks that must be fixed before any service is started: broken connections,
// frozen processes, damaged files, harmful settings, and deleted topics, which a repair would recreate empty.
func (r *Report) Causes(checks report.Report) {
	for _, c := range checks.Checks {
		for _, f := range rebuildsLast(ownFindings(c)) {
			switch f.Kind {
			case report.Frozen:
				r.add("machine", f.Machine, Bad, f.Found, "resume it with "+f.Next)
				r.blocked = "resume the frozen process first, as described above"
			case report.Disconnected:
				r.add("cluster", "connections", Bad, f.Found, f.Next)
				r.blocked = "restore the connections first, as described above"
			case report.DamagedFile:
				r.add("machine", f.Machine, Bad, f.Found, fixOf(f))
				r.damaged = append(r.damaged, strings.Split(f.Machine, ", ")...)
			case report.UnusableJava:
				r.add("machine", f.Machine, Bad, f.Found, fixOf(f))
				r.unfit = append(r.unfit, strings.Split(f.Machine, ", ")...)
			case report.StaleAddress:
				r.add("machine", f.Machine, Bad, f.Found, fixOf(f))
				r.blocked = "restart the node first, as described above"
			case report.WaitingNode:
				r.add("machine", f.Machine, Bad, f.Found, fixOf(f))
				r.blocked = "end the wait first, as described above"
			case report.HarmfulSetting:
				r.add("cluster", "settings", Bad, describe(f), fixOf(f))
			case report.LostEnsemble:
				r.add("cluster", "zookeeper", Bad, f.Found, f.Next)
				r.blocked = ensembleFirst
				r.ensembleLost = true
			case report.MissingTopic:
				r.add("cluster", c.Name, Bad, f.Found, fixOf(f))
			}
		}
	}
}

// rebuildsLast moves the findings that need a rebuild behind the others, which can block it.
func rebuildsLast(all []report.Finding) []report.Finding {
	var others, rebuilds []report.Finding
	for _, f := range all {
		if f.NeedsRebuild {
			rebuilds = append(rebuilds, f)
		} else {
			others = append(others, f)
		}
	}
	return append(others, rebuilds...)
}

// Remaining records the cluster's health, and the findings that no recorded problem explains. Unless the cluster is healthy,
// the report has a problem afterwards. A report without problems also gets all checks' warnings.
func (r *Report) Remaining(checks report.Report, health *report.Health) {
	if r.failed("cluster", "id") { // the checks describe another cluster
		return
	}
	r.Health = health
	diagnosed := *r
	for _, c := range checks.Checks {
		for _, f := range ownFindings(c) {
			if diagnosed.explains(f) {
				continue
			}
			fix := fixOf(f)
			if r.blocked != "" && c.Symptom {
				fix = r.blocked
			}
			r.add("cluster", c.Name, Bad, describe(f), fix)
		}
	}
	if health.State != report.Healthy && r.Conclude().Well {
		r.add("cluster", "health", Bad, health.Summary, "for the details, run `ops verify`")
	}
	well := r.Conclude().Well
	for _, c := range checks.Checks {
		// Other warnings would distract from the problems. An outage is when a job's input has a break.
		if well || c.Name == "jobs" {
			for _, warning := range c.MergedWarnings() {
				r.Advise("cluster", c.Name, warning, "")
			}
		}
	}
}

// ownFindings omits the consequences of a machine or broker that is down.
func ownFindings(c report.Result) []report.Finding {
	findings, _ := report.WithoutConsequences(c.Findings)
	return report.Merge(findings)
}

// explains reports whether a recorded problem is the same as a finding, or its likely cause.
func (r *Report) explains(f report.Finding) bool {
	switch f.Kind {
	case report.Frozen, report.WaitingNode, report.Disconnected, report.DamagedFile, report.HarmfulSetting, report.MissingTopic, report.OfflinePartition, report.UnfinishedRestore:
		return true
	case report.UnusableJava, report.StaleAddress, report.LostEnsemble:
		return true
	}
	if f.Cause {
		return false
	}
	undiagnosed := func(machine string) bool {
		return !r.failed("machine", machine) && !slices.Contains(r.inactive, machine)
	}
	return r.failed("cluster", "quorum", "brokers", "controllers") || !slices.ContainsFunc(strings.Split(f.Machine, ", "), undiagnosed)
}

// describe adds the machine to a finding that is about one machine and does not name it.
func describe(f report.Finding) string {
	if strings.Contains(f.Machine, ", ") || f.Machine == "" || f.NamesMachine {
		return f.Found
	}
	return f.Machine + ": " + f.Found
}

// fixOf returns the next step of a finding as an instruction, and never refers back to ops doctor.
func fixOf(f report.Finding) string {
	switch {
	case f.Late != "":
		return "if the machines are busy, retry with `ops doctor --slow 3`; otherwise, look for errors with `ops logs`"
	case f.Next == report.Doctor:
		return "look for errors with `ops logs`"
	}
	return hint.Instruction(f.Next)
}
