package verify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/ops/internal/components"
	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/message/phrase"
)

// jobsLimit allows for probing the machines, then checking a job and recounting its results.
const jobsLimit = status.MachineTimeout + 25*time.Second

// Job kinds for which verify checks more than the systemd unit.
const (
	kindProducer   = "producer"
	kindCalculator = "popularity"
)

// checkJobs passes if all job units are running, producers receive acknowledgements, calculators serve their
// web pages, and the published totals match an independent recount. The recount is exact for each partition and
// page. It covers all retained records if time permits or with --recount-all, and otherwise only the
// latest increments. Visits that have expired cannot be proved. The summary states how many records the totals omit.
// A calculator that is catching up, or that waits for its `snapshot-interval`, passes.
// It fails if most recent page ids begin with a space or a syslog header.
// It warns if most recent records are rejected, and for 24 hours after a break in the input.
// Spark and Go jobs that count the same topic must have equal totals at
// equal offsets. The files of producers and Go calculators must also allow a restart.
func checkJobs(whole context.Context, c *checker, r *recorder) {
	ctx, cancel := context.WithTimeout(whole, c.scaled(jobsLimit)) // only the recount may take longer
	defer cancel()
	r.setActivity("waiting for jobs to make progress")
	reads := make([]jobReads, len(c.cluster.Jobs))
	for i, job := range c.cluster.Jobs {
		reads[i] = c.startReads(ctx, job)
	}
	states, _ := c.states(ctx, time.Time{}) // fails only if the check has timed out
	var wg sync.WaitGroup
	watches := make([]*recount.Watch, len(c.cluster.Jobs))
	for i, job := range c.cluster.Jobs {
		r.fail(evalJob(c.cluster, job, states)...)
		if stopped(serviceOf(job, states)) {
			continue // further checks would only report the same failure
		}
		r.addMachines(job.Machine)
		wg.Go(func() {
			watches[i] = c.checkJob(ctx, job, reads[i].watch, r)
			if reads[i].recent != nil {
				checkFormat(job, reads[i].recent, r)
			}
		})
	}
	wg.Wait()
	watches = distinctResults(watches)
	c.compareEngines(ctx, watches, r)
	for _, w := range watches {
		wg.Go(func() { c.recountAll(whole, w, r) })
	}
	wg.Wait()
	summary := phrase.Count(len(c.cluster.Jobs), "job") + " running"
	if !c.passive {
		var all recount.Evidence
		for _, w := range watches {
			all.Add(w.Evidence())
		}
		summary += "; " + all.Summary(time.Now())
	}
	r.summarize("%s", summary)
}

// jobReads holds the reads from Kafka that overlap the inspection of a job's unit and files. They are nil if the job
// does not need them, and their results are unused if it turns out to be stopped.
type jobReads struct {
	watch  pending[*recount.Watch]
	recent pending[[]recentRecord]
}

func (c *checker) startReads(ctx context.Context, job inventory.Job) (reads jobReads) {
	switch {
	case job.SnapshotTopic == "":
	case c.passive:
		reads.recent = c.startRecent(ctx, job.Topic)
	case job.Kind == kindCalculator || components.JobsOf(job.Kind) != nil:
		reads.watch = inBackground(func() (*recount.Watch, error) { return c.newWatch(ctx, job) })
	}
	return reads
}

// distinctResults returns one watch for each snapshot topic, which the instances of a calculator share.
func distinctResults(watches []*recount.Watch) (all []*recount.Watch) {
	for _, w := range watches {
		if w != nil && !slices.ContainsFunc(all, func(other *recount.Watch) bool { return other.Job.SnapshotTopic == w.Job.SnapshotTopic }) {
			all = append(all, w)
		}
	}
	return all
}

// checkJob checks a job that was not stopped. It returns the observed snapshots, or nil if there are none.
func (c *checker) checkJob(
	ctx context.Context, job inventory.Job, watch pending[*recount.Watch], r *recorder,
) *recount.Watch {
	if jobprobe.Supports(job) && c.checkJobFiles(ctx, job, r) || c.passive {
		return nil
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	switch {
	case job.Kind == kindProducer:
		checkProducer(ctx, c, job, r)
	case job.Kind == kindCalculator:
		wg.Go(func() { checkPage(ctx, c, job, r) })
		return checkCalculator(ctx, c, job, watch, r)
	case components.JobsOf(job.Kind) != nil && job.SnapshotTopic != "": // weir's own calculator rather than a user's program
		return checkCalculator(ctx, c, job, watch, r)
	}
	return nil
}

// evalJob checks the job's systemd unit.
func evalJob(c inventory.Cluster, job inventory.Job, states []status.Machine) []report.Finding {
	declared, _ := c.Machine(job.Machine)
	for _, s := range states {
		if s.Name != job.Machine {
			continue
		}
		if s.Err != nil {
			return []report.Finding{report.Finding{
				Machine: s.Name, Found: fmt.Sprintf("cannot inspect job %s: %v", job.Name, s.Err),
				Expected: "a response over SSH", Next: report.SSHTo(declared, ""),
			}.WithCause(s.Err, report.SomeMachine)}
		}
		if u, ok := s.Service(job.Name); ok && stopped(u) {
			found := fmt.Sprintf("job %s is stopped", job.Name)
			if components.JobsOf(job.Kind) != nil { // a user's program may exit on its own
				found += " or has exited on its own"
			}
			return []report.Finding{{Machine: s.Name, Found: found, Expected: "a running job", Next: "`ops job start " + job.Name + "`"}}
		} else if ok {
			f := evalUnit(declared, u)
			for i := range f {
				f[i].Found = fmt.Sprintf("job %s: %s", job.Name, f[i].Found)
			}
			return f
		}
	}
	return nil
}

// jobFinding returns a finding about a job on its machine.
func (c *checker) jobFinding(job inventory.Job, expected, found string, args ...any) report.Finding {
	return report.JobFinding(c.cluster, job, expected, found, args...)
}

// seconds converts a declared interval to a duration, or returns fallback if none is declared.
func seconds(declared float64, fallback time.Duration) time.Duration {
	if declared <= 0 {
		return fallback
	}
	return time.Duration(declared * float64(time.Second))
}
