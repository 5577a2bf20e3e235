package verify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// jobStartGrace is the time in which a newly started calculator opens its state, or exits.
const jobStartGrace = 8 * time.Second

// checkJobFiles checks that a job can start again with its files. It reports whether it found a problem that has a fix, which makes
// the job's other checks redundant.
func (c *checker) checkJobFiles(ctx context.Context, job inventory.Job, r *recorder) (diagnosed bool) {
	var problem jobprobe.Problem
	var crashed bool
	r.fail(c.settle(ctx, c.scaled(jobStartGrace), func(from time.Time) []report.Finding {
		states, _ := c.states(ctx, from)
		u := serviceOf(job, states)
		if u.Load != "loaded" || u.Frozen() {
			return nil // evalJob reports these
		}
		var err error
		crashed = u.Down() || u.CrashLooping()
		var state pending[stateResponse]
		if u.Running() && job.Kind == kindCalculator && job.MetricsAddress != "" {
			state = inBackground(func() (stateResponse, error) { return c.queryState(ctx, job) })
		}
		problem, err = jobprobe.Run(ctx, c.On(job.Machine), job, crashed)
		if err == nil && problem.Fix == "" && state != nil {
			problem, err = evalState(job, state, r)
			crashed = false
		}
		switch what := "the files of job " + job.Name; {
		case remote.ForwardingDenied(err):
			r.fail(report.Unsupported(job.Machine, what, "sshd refuses the tunnel", remote.AllowForwarding))
		case err != nil:
			return []report.Finding{report.Unchecked(job.Machine, what, err)}
		}
		return nil
	})...)
	if problem.Found == "" {
		return false
	}
	f := c.jobFinding(job, "a job that can start with its files", "%s", problem.Found)
	if problem.Fix != "" { // ops doctor reports the cause of a crash itself
		f.Next, f.Cause, f.Persistent = problem.Fix, !crashed, !crashed
	}
	r.fail(f)
	return problem.Fix != ""
}

// stateResponse is a calculator's response to queryState.
type stateResponse struct {
	code int
	text string
	// breaks describes the recent breaks in the input, if code is http.StatusOK.
	breaks []string
}

// queryState has a running calculator compare its files with the data that it has written.
func (c *checker) queryState(ctx context.Context, job inventory.Job) (stateResponse, error) {
	const maxTextBytes = 1000
	code, body, err := c.Get(ctx, job.Machine, job.MetricsAddress, request.StatePath)
	text := remote.Plain(strings.TrimSpace(string(body[:min(len(body), maxTextBytes)])))
	response := stateResponse{code: code, text: text}
	for _, line := range strings.Split(strings.TrimSpace(string(body)), "\n")[1:] {
		response.breaks = append(response.breaks, remote.Plain(line[:min(len(line), maxTextBytes)]))
	}
	return response, err
}

func warnOfBreaks(job inventory.Job, breaks []string, r *recorder) {
	const shown = 6
	if len(breaks) == 0 {
		return
	}
	text := strings.Join(breaks[:min(len(breaks), shown)], "; ")
	if len(breaks) > shown {
		text += "; and " + phrase.Count(len(breaks)-shown, "more break") +
			", which `ops verify --only jobs --recount-all -o wide` lists"
	}
	r.warn(fmt.Sprintf("job %s kept its totals after a break in topic %s: %s; this warning lasts %.0f hours (%s)",
		job.Name, job.Topic, text, snapshot.WarningPeriod.Hours(), "docs/your-site.md#breaks-in-the-input"))
}

// evalState returns the problem that a calculator has found with its files.
func evalState(job inventory.Job, state pending[stateResponse], r *recorder) (jobprobe.Problem, error) {
	response, err := state()
	code, text := response.code, response.text
	switch {
	case err != nil:
	case code == http.StatusOK:
		warnOfBreaks(job, response.breaks, r)
	case code == request.StatusDamaged:
		return jobprobe.Problem{Found: "its state is damaged, and the totals are only in memory: " + text, Fix: jobprobe.FromSnapshots(job)}, nil
	case code == http.StatusNotFound:
		r.warn("the state of job " + job.Name + " was not checked, because its program is too old; `ops up` upgrades it")
	default:
		err = errors.New(text)
	}
	return jobprobe.Problem{}, err
}

// serviceOf returns the state of a job's unit, or the zero value if it is unknown.
func serviceOf(job inventory.Job, states []status.Machine) status.Service {
	for _, s := range states {
		if u, ok := s.Service(job.Name); ok && s.Name == job.Machine {
			return u
		}
	}
	return status.Service{}
}
