package spark

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/message/phrase"
	"weir/provision/spark"
)

// checkLimit allows for GC pauses in the master and a driver.
const checkLimit = 15 * time.Second

// check passes if all workers are registered with the master, and every job is registered and has
// executors. The jobs check recounts the results that Spark jobs publish.
func check(ctx context.Context, c descriptor.Checker) {
	s := c.Cluster().Spark
	c.SetActivity("waiting for the Spark master")
	c.AddMachines(s.Master)
	master, err := c.Connect(ctx, s.Master)
	var view spark.View
	if err == nil {
		view, err = spark.FetchView(ctx, master, s.Console)
	}
	if err != nil {
		c.Fail(report.UnitFinding(c.Cluster(), s.Master, s.MasterUnit, "a response from the Spark master", "%v", err).WithCause(err, report.SomeMachine))
		return
	}
	c.Fail(evalWorkers(c.Cluster(), view)...)
	jobs := 0
	for _, job := range c.Cluster().Jobs {
		if job.Kind != spark.JobKind {
			continue
		}
		if stopped := c.Stopped(ctx, job); len(stopped) > 0 {
			c.Fail(stopped...)
			continue
		}
		jobs++
		checkDriver(ctx, c, view, job)
	}
	cores, used := 0, 0
	for _, w := range view.Workers {
		if view.Live(w.Host) {
			cores, used = cores+w.Cores, used+w.CoresUsed
		}
	}
	c.Summarize("%s, %d of %d cores used by %s", phrase.Count(len(s.Workers), "worker"), used, cores, phrase.Count(jobs, "job"))
}

func evalWorkers(c inventory.Cluster, v spark.View) (f []report.Finding) {
	s := c.Spark
	if v.Status != spark.Alive {
		f = append(f, report.UnitFinding(c, s.Master, s.MasterUnit, "master status "+spark.Alive, "the Spark master has status %s", v.Status))
	}
	for _, name := range s.Workers {
		if !v.Live(report.MachineOf(c, name).Address) {
			f = append(f, report.UnitFinding(c, name, s.WorkerUnit, "a worker registered with the master on "+s.Master, "the Spark worker is not registered"))
		}
	}
	return f
}

// checkDriver queries a job's driver and checks that it is registered with the master. It records the duration
// of the last batch if the job has a streaming query.
func checkDriver(ctx context.Context, c descriptor.Checker, v spark.View, job inventory.Job) {
	c.AddMachines(job.Machine)
	c.SetActivity("waiting for the driver of job %s", job.Name)
	conn, err := c.Connect(ctx, job.Machine)
	var id string
	if err == nil {
		id, err = spark.AppOf(ctx, conn, job.Console)
	}
	if err != nil {
		c.Fail(report.JobFinding(c.Cluster(), job, "a response from the driver", "%v", err).WithCause(err, report.SomeMachine))
		return
	}
	switch i := slices.IndexFunc(v.Apps, func(a spark.App) bool { return a.ID == id }); {
	case i < 0:
		c.Fail(report.JobFinding(c.Cluster(), job, "a driver registered with the master", "the driver is not registered"))
	case v.Apps[i].Cores == 0:
		c.Fail(report.JobFinding(c.Cluster(), job, "at least one executor", "no executor is allocated; an executor needs 1 core and %d MiB (available: %s)", v.Apps[i].Memory, free(v)))
	}
	var metrics struct {
		Gauges map[string]struct{ Value any }
	}
	if err := spark.Get(ctx, conn, "http://"+job.Console+"/metrics/json/", &metrics); err != nil {
		f := report.Unchecked(job.Machine, "the batches of job "+job.Name, err)
		f.Persistent = !report.IsTimeout(err) // a program can disable its metrics
		c.Fail(f)
		return
	}
	last := map[string]time.Duration{}
	for name, gauge := range metrics.Gauges {
		if query := latency.FindStringSubmatch(name); query != nil {
			ms, _ := gauge.Value.(float64)
			last[query[1]] = time.Duration(ms) * time.Millisecond
		}
	}
	if len(last) == 0 {
		return
	}
	running, err := spark.Running(ctx, conn, job.Console, id)
	if err != nil {
		c.Fail(report.Unchecked(job.Machine, "the running batch of job "+job.Name, err))
		return
	}
	evalQueries(c, job, last, running, time.Now())
}

const (
	// batchTimeout is the time after which a running batch counts as stuck. The first batch takes a minute on a
	// busy machine, and a batch with a backlog takes longer.
	batchTimeout = 5 * time.Minute
	// batchGrowth raises that limit to a multiple of the longest recent batch.
	batchGrowth = 10
)

// evalQueries checks a job's streaming queries. last holds the duration of each query's last batch by name, or
// 0 if no batch has finished. running is the start time of the oldest running part of a batch, or zero if no
// batch is running.
func evalQueries(c descriptor.Checker, job inventory.Job, last map[string]time.Duration, running, now time.Time) {
	unnamed, longest := 0, time.Duration(0)
	for _, query := range slices.Sorted(maps.Keys(last)) {
		took := last[query]
		longest = max(longest, took)
		if took > 0 {
			c.Note("job %s on %s: the last batch took %.1f s", job.Name, job.Machine, took.Seconds())
		}
		if unnamedQuery.MatchString(query) && job.SnapshotTopic == "" { // weir's own program sets its checkpoint location explicitly
			unnamed++
		}
	}
	if since := now.Sub(running); !running.IsZero() && since > max(batchTimeout, batchGrowth*longest) {
		c.Fail(report.JobFinding(c.Cluster(), job, "batches that complete", "the current batch has been running for %s without completing", since.Round(time.Minute)))
	}
	if unnamed > 0 {
		c.Warn(fmt.Sprintf("job %s has %s; unless checkpointLocation is set, an unnamed query starts over whenever the job "+
			"restarts; call queryName in the program (see docs/spark.md for how to keep existing state)", job.Name, phrase.Count(unnamed, "unnamed query", "unnamed queries")))
	}
}

// free describes the worker resources that are still available for executors.
func free(v spark.View) string {
	var all []string
	for _, w := range v.Workers {
		if v.Live(w.Host) {
			all = append(all, fmt.Sprintf("%s and %d MiB on %s", phrase.Count(w.Cores-w.CoresUsed, "core"), w.Memory-w.MemoryUsed, w.Host))
		}
	}
	return cmp.Or(strings.Join(all, ", "), "no workers")
}

// latency matches the metric for the duration of a query's last batch, in milliseconds. The metric name
// contains the query's name or, for an unnamed query, an ID that matches unnamedQuery.
var (
	latency      = regexp.MustCompile(`\.driver\.spark\.streaming\.(.+)\.latency$`)
	unnamedQuery = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
)
