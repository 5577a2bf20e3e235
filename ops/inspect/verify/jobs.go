package verify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/ops/inspect/verify/observe"
	"weir/ops/inspect/verify/recount"
	"weir/ops/inspect/verify/report"
	"weir/ops/ui/table"
	"weir/provision/inventory"
)

// jobsLimit is above the longest wait of a look at the machines, and of a job's check and the recount after it.
const jobsLimit = stateTimeout + 25*time.Second

// The kinds of jobs that verify knows how to check beyond their units.
const (
	kindProducer   = "producer"
	kindCalculator = "popularity"
)

// checkJobs passes if the jobs' units run, producers get acknowledgements, calculators' pages
// answer, and published sums equal a recount by separate code. The recount is exact, by partition
// and page: of what the last publications added, and of everything since counting began if that
// is at most 100,000 records a partition. Jobs on Spark and in Go that count one topic have equal
// sums at equal offsets.
func checkJobs(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for the jobs to be seen at work")
	states, err := c.states(ctx, time.Time{})
	var wg sync.WaitGroup
	watches := make([]*recount.Watch, len(c.cluster.Jobs))
	for i, job := range c.cluster.Jobs {
		if err == nil {
			r.fail(evalJob(c.cluster, job, states)...)
		}
		if isStopped(job, states) {
			continue // all else would only repeat it
		}
		r.addMachines(job.Machine)
		switch job.Kind {
		case kindProducer:
			wg.Go(func() { checkProducer(ctx, c, job, r) })
		case kindCalculator:
			wg.Go(func() { watches[i] = checkCalculator(ctx, c, job, r) })
			wg.Go(func() { checkPage(ctx, c, job, r) })
		case kindSpark:
			if job.SnapshotTopic != "" { // one of ours
				wg.Go(func() { watches[i] = checkCalculator(ctx, c, job, r) })
			}
		}
	}
	wg.Wait()
	c.compareEngines(ctx, watches, r)
	r.summarize("%s at work", table.Count(len(c.cluster.Jobs), "job"))
}

// judgeJob looks at the job's unit on its machine.
func evalJob(c inventory.Cluster, job inventory.Job, states []observe.State) []report.Finding {
	declared, _ := c.Machine(job.Machine)
	for _, s := range states {
		if s.Machine != job.Machine {
			continue
		}
		if s.Err != nil {
			return []report.Finding{report.Finding{
				Machine: s.Machine, Found: fmt.Sprintf("job %s cannot be asked: %v", job.Name, s.Err),
				Expected: "an answer over SSH", Next: sshTo(declared, ""),
			}.WithCause(s.Err, report.SomeMachine)}
		}
		if u, ok := s.Unit(job.Name); ok && stopped(u) {
			found := fmt.Sprintf("job %s is stopped", job.Name)
			if job.Kind == kindSpark { // the programs of others may end
				found += ", or has ended by itself"
			}
			return []report.Finding{{Machine: s.Machine, Found: found, Expected: "a job at work", Next: "ops job start " + job.Name}}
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

// isStopped says that somebody has stopped a job.
func isStopped(job inventory.Job, states []observe.State) bool {
	return slices.ContainsFunc(states, func(s observe.State) bool {
		u, ok := s.Unit(job.Name)
		return ok && s.Machine == job.Machine && stopped(u)
	})
}

// jobFinding returns a finding about a job on its machine.
func (c *checker) jobFinding(job inventory.Job, expected, found string, args ...any) report.Finding {
	return report.Finding{
		Machine: job.Machine, Found: fmt.Sprintf("job %s: ", job.Name) + fmt.Sprintf(found, args...),
		Expected: expected, Next: logOf(c.machine(job.Machine), job.Unit),
	}
}

// seconds returns a declared interval, or a default where none is declared.
func seconds(declared float64, fallback time.Duration) time.Duration {
	if declared <= 0 {
		return fallback
	}
	return time.Duration(declared * float64(time.Second))
}
