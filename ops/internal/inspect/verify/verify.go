package verify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/ops/internal/components"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/remote/timeout"
)

// RunLimit bounds a whole run, so that the command finishes within 30 s. An operator is waiting, and a server
// that takes longer to respond is too slow for its clients as well. The remaining seconds are for checking the
// cluster ID before the run and closing connections afterwards.
const RunLimit = 26 * time.Second

// Options select what to check. The zero value checks everything.
type Options struct {
	// Only and Skip list check names; see Names. An empty Only selects all checks.
	Only, Skip []string
	// Timeout bounds the whole run. Zero means RunLimit. A longer timeout scales the timeout of every check and
	// request by the same factor.
	Timeout time.Duration
	// Archives lets Kafka's tools write a class archive. This delays their exit by two or three seconds once,
	// and halves their startup time afterwards. See opsconn.ToolArchive.
	Archives bool
	// Crashes must be shared by the runs of a retry loop. If it is nil, the run keeps a separate history.
	Crashes *CrashHistory
	// ZooKeeperData, if not nil, must be shared by the runs of a watch, which then inspect the members' data only once in five minutes.
	ZooKeeperData *RecentInspection
	// Watch is true if [Assess] is called repeatedly, which omits the expensive checks.
	Watch bool
	// Unfinished explains the nodes that the last finished update did not declare.
	Unfinished procedure.Observation
	// Updating is true if the last update has not finished, so that only ops up can repair the cluster.
	Updating bool
	// AfterChange turns the findings that a successful update can leave into warnings; see [report.Finding.Tolerated].
	AfterChange bool
	// RemovedJobs lists the units of undeclared jobs that the current update deletes after these checks.
	RemovedJobs []string
	// RecountAll exempts the recount of a calculator's input from all timeouts. Progress, if set, receives its progress.
	RecountAll bool
	Progress   func(string)

	// runLimit replaces RunLimit if it is not zero.
	runLimit time.Duration
}

// With returns the options with the stack's unfinished procedures.
func (o Options) With(f procedure.Facts) Options {
	o.Unfinished, o.Updating = procedure.Observe(f), f.Update != nil && !f.Update.Repair
	return o
}

// UsageError is returned when the options name an unknown check or exclude all checks.
type UsageError struct{ Problem string }

func (e *UsageError) Error() string { return e.Problem }

// Validate returns a *UsageError if the options are invalid.
func (o Options) Validate() error {
	for _, name := range slices.Concat(o.Only, o.Skip) {
		if !slices.Contains(Names(), name) {
			return &UsageError{fmt.Sprintf("unknown check %q (available: %s)", name, strings.Join(Names(), ", "))}
		}
	}
	if o.RecountAll && !o.chosen("jobs") {
		return &UsageError{"--recount-all requires the check jobs"}
	}
	if o.Timeout < 0 {
		return &UsageError{fmt.Sprintf("invalid --timeout %s: must be positive", o.Timeout)}
	}
	for _, name := range Names() {
		if o.chosen(name) {
			return nil
		}
	}
	return &UsageError{"--only and --skip exclude all checks"}
}

func (o Options) chosen(name string) bool {
	return (len(o.Only) == 0 || slices.Contains(o.Only, name)) && !slices.Contains(o.Skip, name)
}

// declared identifies an optional part of a cluster. It is one of the constants, or the title of a component.
type declared string

const (
	ofMachines  declared = "machine"
	ofZooKeeper declared = "ZooKeeper"
	ofKafka     declared = "Kafka"
	ofCleaner   declared = "Kafka newer than 0.8"
	ofSecurity  declared = "secured Kafka cluster"
	ofTLS       declared = "TLS listener"
	ofJobs      declared = "job"
)

func (d declared) in(c inventory.Cluster) bool {
	switch d {
	case ofZooKeeper:
		return c.ZooKeeper != nil
	case ofKafka:
		return c.Kafka != nil
	case ofCleaner:
		return c.Kafka != nil && has(c, kafka.Compaction)
	case ofSecurity:
		return c.Kafka != nil && c.Kafka.Closed()
	case ofTLS:
		return c.Kafka != nil && c.Kafka.UsesTLS()
	case ofJobs:
		return len(c.Jobs) > 0
	}
	for _, one := range components.All() {
		if d == declared(one.Title) {
			return one.Declared(c)
		}
	}
	return true // every cluster has machines
}

// Topics is the name of the check that reports non-preferred leaders. Callers that change a cluster can fix
// those with a leader election.
const Topics = "topics"

// Machines is the check that detects crash loops.
const Machines = "machines"

// Names returns the names of all checks in report order.
func Names() []string {
	var names []string
	for _, c := range checks() {
		names = append(names, c.name)
	}
	return names
}

// checker holds the cluster under test and the state that the checks share.
type checker struct {
	*opsconn.Session
	cluster inventory.Cluster
	// ctx is the context of the whole run. It bounds the queries that checks share.
	ctx context.Context
	// unlimited is like ctx, but without the timeout. It is nil unless Options.RecountAll is set.
	unlimited context.Context
	progress  func(string)
	// run is the run ID, which distinguishes this run's messages from those of other runs.
	run string
	// timeoutFactor multiplies all timeouts. Values below 1 are treated as 1.
	timeoutFactor float64
	// anyResponded is set once anything has responded, and responders records what did.
	anyResponded atomic.Bool
	responders   responders
	// passive is true if the checks must not write, and maxGrace then limits their grace periods; see [Assess].
	passive  bool
	maxGrace time.Duration
	// afterChange is Options.AfterChange.
	afterChange bool
	// removedJobs is Options.RemovedJobs.
	removedJobs []string
	// archives is Options.Archives.
	archives bool
	// crashes is the history of Options.
	crashes *CrashHistory
	// zooKeeperData comes from Options.
	zooKeeperData *RecentInspection
	// unfinished is Options.Unfinished.
	unfinished procedure.Observation
	// stopped reports whether the run was canceled. It may be nil.
	stopped func() bool

	machines     sharedQuery[[]status.Machine]
	brokers      sharedQuery[clusterMetadata]
	configs      sharedQuery[settings]
	probe        sharedQuery[probeTopic]
	probeResults sharedQuery[probeResult]
}

// Run checks a cluster. If Options.Timeout elapses or ctx is done first, it returns the findings collected so
// far.
func Run(ctx context.Context, s *opsconn.Session, o Options) report.Report {
	if err := o.Validate(); err != nil {
		return report.Report{Cluster: s.Cluster.Name, Started: time.Now().UTC(), Checks: []report.Result{}, Error: err.Error(), Usage: true}
	}
	c, cancel := newChecker(ctx, s, o)
	defer cancel()
	found := c.evaluate(ctx, o)
	if found.Healthy {
		c.placeProbeTopic(c.ctx)
	}
	return found
}

// limit returns the context of a whole run.
func (o Options) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if o.Timeout > 0 {
		return context.WithTimeout(ctx, o.Timeout)
	}
	return timeout.Within(ctx, cmp.Or(o.runLimit, RunLimit))
}

// newChecker starts the timeout of a run.
func newChecker(ctx context.Context, s *opsconn.Session, o Options) (*checker, context.CancelFunc) {
	timeoutFactor := max(timeout.Factor(ctx), o.Timeout.Seconds()/RunLimit.Seconds())
	limited, cancel := o.limit(timeout.With(ctx, timeoutFactor))
	var unlimited context.Context
	if o.RecountAll {
		unlimited = timeout.With(ctx, timeoutFactor)
	}
	return &checker{
		Session: s, cluster: s.Cluster, ctx: limited, run: newRunID(time.Now()), timeoutFactor: timeoutFactor,
		archives: o.Archives, unfinished: o.Unfinished, afterChange: o.AfterChange, crashes: cmp.Or(o.Crashes, &CrashHistory{}),
		zooKeeperData: o.ZooKeeperData, removedJobs: o.RemovedJobs,
		stopped: func() bool { return ctx.Err() != nil }, unlimited: unlimited, progress: o.Progress,
	}, cancel
}

// evaluate runs the chosen checks. ctx is the caller's context, without the timeout of the run.
func (c *checker) evaluate(ctx context.Context, o Options) report.Report {
	started := time.Now()
	found := report.Report{Cluster: c.cluster.Name, Started: started.UTC(), Checks: runAll(c.ctx, c, checks(), o.chosen)}
	c.pingBrokers(found.Checks)
	c.markUnknown(found.Checks)
	c.attributeCauses(found.Checks)
	found.Seconds = time.Since(started).Seconds()
	switch {
	case ctx.Err() != nil:
		found.Error = "interrupted: " + context.Cause(ctx).Error()
	case !c.anyResponded.Load():
		found.Error = report.NothingResponded
	}
	if found.Conclude(); o.Updating {
		return found.DuringUpdate()
	}
	return found
}

// scaled multiplies a timeout by this run's factor. A user who asks for a longer run has slow machines, so
// every request needs more time.
func (c *checker) scaled(limit time.Duration) time.Duration {
	return timeout.Scaled(c.withFactor(cmp.Or(c.ctx, context.Background())), limit)
}

// withFactor returns a context with this run's factor, which a greater distance can still increase.
func (c *checker) withFactor(ctx context.Context) context.Context {
	return timeout.With(ctx, max(1, c.timeoutFactor))
}

// bounded returns a context that expires after the scaled limit. Its error message is the given prefix followed
// by the duration.
func (c *checker) bounded(ctx context.Context, limit time.Duration, prefix string) (context.Context, context.CancelFunc) {
	return timeout.LimitTo(c.withFactor(ctx), limit, prefix)
}

func runAll(ctx context.Context, c *checker, all []check, chosen func(string) bool) []report.Result {
	results := make([]report.Result, len(all))
	var wg sync.WaitGroup
	for i, one := range all {
		switch {
		case !chosen(one.name):
			results[i] = one.skipped("not selected")
		case !one.of.in(c.cluster):
			results[i] = one.skipped("no " + string(one.of) + " is declared")
			results[i].Undeclared = true
		default:
			wg.Go(func() { results[i] = one.do(ctx, c) })
		}
	}
	wg.Wait()
	return results
}

func (one check) skipped(why string) report.Result {
	return report.Result{
		Name: one.name, Title: one.title, Outcome: report.Skipped, Reason: why,
		Machines: []string{}, Findings: []report.Finding{}, Evidence: []string{},
	}
}

// do runs the check with its timeout.
func (one check) do(ctx context.Context, c *checker) report.Result {
	started := time.Now()
	limit := one.limit
	if one.of == ofJobs && c.unlimited != nil {
		ctx, limit = c.unlimited, recountAllLimit
	}
	ctx, cancel := timeout.Within(c.withFactor(ctx), limit)
	defer cancel()
	r := &recorder{stopped: c.stopped, afterChange: c.afterChange}
	done := make(chan struct{})
	go func() {
		defer close(done)
		one.run(ctx, c, r)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		// Give the check a moment to report a more specific error than a generic timeout.
		select {
		case <-done:
		case <-time.After(reportGrace):
		}
	}
	if ctx.Err() != nil && !r.failed() { // an incomplete check must not pass
		r.keep(one.timeoutFinding(c, c.scaled(limit), r.waitingFor(), time.Since(started)))
	}
	result := r.seal()
	result.Name, result.Title = one.name, one.title
	result.Persistent, result.Symptom = one.persistent, one.symptom
	result.Seconds = time.Since(started).Seconds()
	return result
}

// reportGrace is how long a check has to report its findings after it times out.
const reportGrace = 300 * time.Millisecond

func (one check) timeoutFinding(c *checker, limit time.Duration, waiting string, after time.Duration) report.Finding {
	var machines []string
	for _, m := range c.cluster.Machines {
		machines = append(machines, m.Name)
	}
	f := report.Finding{
		Machine:  strings.Join(machines, ", "),
		Found:    fmt.Sprintf("timed out after %.0f s while %s", after.Seconds(), cmp.Or(waiting, "waiting for a response")),
		Expected: fmt.Sprintf("the check to finish within %.0f s", limit.Seconds()),
		Next:     "`ops status`",
		Late:     report.SomeMachine,
	}
	switch {
	case c.stopped != nil && c.stopped():
		f.Late = report.Nobody
	case one.of == ofKafka || one.of == ofJobs && c.cluster.Kafka != nil:
		f.Late = report.AllBrokers
	}
	return f
}

// settle calls poll twice a second until it returns no findings or limit elapses, because a leader change or a
// replica that is catching up is not a failure. poll may reuse any shared query that started at or after from.
// settle returns the findings of the last poll.
func (c *checker) settle(ctx context.Context, limit time.Duration, poll func(from time.Time) []report.Finding) []report.Finding {
	const pause = 500 * time.Millisecond
	if c.passive {
		limit = min(limit, c.maxGrace)
	}
	deadline := time.Now().Add(limit)
	var findings []report.Finding
	for from := (time.Time{}); ; from = time.Now() {
		now := poll(from)
		if ctx.Err() != nil && len(findings) > 0 {
			return findings // keep the real findings instead of the timeout
		}
		findings = now
		if len(findings) == 0 || time.Now().Add(pause).After(deadline) {
			return findings
		}
		if timeout.Pause(ctx, pause) != nil {
			return findings
		}
	}
}
