package doctor

import (
	"context"
	"fmt"
	"slices"

	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/machine/unit"
	"weir/provision/message/phrase"
)

// crashedJob diagnoses a crashed service if it is one of the demo's jobs. It reports whether it recorded a problem.
func (r *Report) crashedJob(ctx context.Context, s *opsconn.Session, found status.Status, v status.Service) bool {
	declared, err := s.Cluster.Job(v.Component)
	i := slices.IndexFunc(found.Jobs, func(j status.Job) bool { return j.Service.Unit == v.Unit })
	if err != nil || i < 0 || !jobprobe.Supports(declared) {
		return false
	}
	problem, err := jobprobe.Run(ctx, s.On(declared.Machine), declared, true)
	if err != nil {
		problem.Found = "cannot find the cause: " + err.Error()
	}
	return r.jobProblem(found.Jobs[i], problem)
}

func (r *Report) jobProblem(job status.Job, problem jobprobe.Problem) bool {
	v, logs := job.Service, "`ops job logs "+job.Name+"`"
	text, fix := v.Unit+" is crash-looping: "+table.Clean(problem.Found), "run "+problem.Fix
	switch {
	case problem.Fix == "" && isWorking(job):
		text = fmt.Sprintf("%s has been working again for %.0f s after %s, but does not count as stable yet", v.Unit, v.Age.Seconds(), phrase.Count(v.Restarts, "restart"))
		fix = "check again in two minutes; to find out why it exited, run " + logs
	case problem.Found == "":
		return false
	case slices.Contains(r.fullDisks, job.Machine), problem.Fix == "" && r.needsUpdate:
		fix = r.crashFix(job.Machine, nil, "", unit.Exit{})
	case problem.Fix == "":
		fix = "correct that cause, and the job restarts automatically; for details, run " + logs
	}
	r.add("machine", job.Machine, Bad, text, fix)
	r.diagnosedJobs = append(r.diagnosedJobs, v.Unit)
	return true
}

// isWorking reports whether the job's current process has committed totals or delivered a message.
func isWorking(job status.Job) bool {
	return job.Service.Running() && (job.Metrics["weir_popularity_ready"] > 0 || job.Metrics["weir_producer_messages_acknowledged_total"] > 0)
}

// withoutDiagnosedJobs omits the jobs that already have a finding, because ops repair would only start them again.
func (r *Report) withoutDiagnosedJobs(found status.Status) status.Status {
	diagnosed := func(v status.Service) bool { return slices.Contains(r.diagnosedJobs, v.Unit) }
	found.Jobs = slices.DeleteFunc(slices.Clone(found.Jobs), func(j status.Job) bool { return diagnosed(j.Service) })
	found.Machines = slices.Clone(found.Machines)
	for i, m := range found.Machines {
		found.Machines[i].Services = slices.DeleteFunc(slices.Clone(m.Services), diagnosed)
	}
	return found
}
