package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
)

func TestJobProblem(t *testing.T) {
	v := status.Service{Unit: "weir-job-top.service", Active: "active", Sub: "running", PID: 1, Restarts: 9, Age: 20 * time.Second}
	for _, c := range []struct {
		name           string
		ready          float64
		problem        jobprobe.Problem
		want, unwanted string
	}{
		{"known fix", 0, jobprobe.Problem{Found: "no state", Fix: "`ops job rebuild top`"}, "run `ops job rebuild top`", "ops repair"},
		{"another error", 0, jobprobe.Problem{Found: "port in use"}, "crash-looping: port in use", "ops repair"},
		{"recovered", 1, jobprobe.Problem{}, "working again for 20 s", "crash"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var r Report
			job := status.Job{Name: "top", Machine: "m", Service: v, Metrics: opsconn.Metrics{"weir_popularity_ready": c.ready}}
			r.jobProblem(job, c.problem)
			r.Services(status.Status{Jobs: []status.Job{job}, Machines: []status.Machine{{Name: "m", Reachable: true, Services: []status.Service{v}}}}, false)
			if got := fmt.Sprint(r.Findings); len(r.Findings) != 1 || !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
				t.Errorf("got %s, want one finding with %q and without %q", got, c.want, c.unwanted)
			}
		})
	}
}
