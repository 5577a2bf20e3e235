package status

import (
	"context"
	"strings"

	"weir/ops/internal/inspect/top"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote/parallel"
)

// counterPrefix selects the jobs' own metrics and excludes Go runtime metrics.
const counterPrefix = "weir_"

// Job is the status of a declared job.
type Job struct {
	Name    string  `json:"name"`
	Kind    string  `json:"kind"`
	Machine string  `json:"machine"`
	Service Service `json:"service"`
	// Metrics holds the job's own metrics by name, each summed over its labels.
	Metrics opsconn.Metrics `json:"metrics,omitempty"`
	// Page is the URL at which other hosts can reach a calculator's web page.
	Page  string `json:"page,omitempty"`
	Error string `json:"error,omitempty"`
}

func collectJobs(ctx context.Context, s *opsconn.Session) []Job {
	return parallel.Map(s.Cluster.Jobs, func(declared inventory.Job) Job { return collectJob(ctx, s, declared) })
}

func collectJob(ctx context.Context, s *opsconn.Session, declared inventory.Job) Job {
	job := Job{
		Name: declared.Name, Kind: declared.Kind, Machine: declared.Machine,
		Service: Service{Component: declared.Name, Unit: declared.Unit},
	}
	if declared.MetricsAddress == "" {
		return job
	}
	metrics, err := s.Metrics(ctx, declared.Machine, declared.MetricsAddress)
	if err != nil {
		job.Error = err.Error()
		return job
	}
	job.Metrics = opsconn.Metrics{}
	for name, value := range metrics {
		if strings.HasPrefix(name, counterPrefix) {
			job.Metrics[name] = value
		}
	}
	job.findPage(ctx, s, declared.Page)
	return job
}

// findPage probes the web page from the job's own machine, because a firewall may block all other hosts.
func (j *Job) findPage(ctx context.Context, s *opsconn.Session, declared *inventory.Page) {
	if declared == nil {
		return
	}
	j.Page = "http://" + declared.Address + "/"
	if conn, err := s.Machine(ctx, j.Machine); err != nil || !top.Reachable(ctx, conn, declared.Address) {
		j.Error = "web UI is not responding at " + j.Page
	}
}

// fillService copies the state of the job's unit from its machine's status.
func (j *Job) fillService(machines []Machine) {
	for _, m := range machines {
		if s, found := m.Service(j.Name); found && m.Name == j.Machine && s.Unit == j.Service.Unit {
			j.Service = s
		}
	}
}
