package descriptor

import (
	"context"
	"time"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
)

// Check is a component's check in ops verify. It has the component's name.
type Check struct {
	Title string
	// Limit is the check's timeout.
	Limit time.Duration
	Layer Layer
	// InStatus lets ops status and ops doctor run the check too. It must change nothing if [Checker.Passive] is true.
	InStatus bool
	// Run runs the check on a cluster that has the component. The reference quotes its doc comment, which must
	// continue with "passes if" after the function's name.
	Run func(context.Context, Checker)
}

// Layer is a check's position in the report, which puts causes before their consequences.
type Layer int

const (
	// Storage checks follow Kafka's checks.
	Storage Layer = iota
	// Processing checks come directly before the check of the jobs.
	Processing
)

// Checker gives a running check access to the cluster, and records its result.
type Checker interface {
	Cluster() inventory.Cluster
	// Session returns the connections that all checks share.
	Session() *opsconn.Session
	// Connect returns the shared connection to a machine.
	Connect(ctx context.Context, machine string) (opsconn.Connection, error)
	// Passive reports whether the check runs for ops status or ops doctor. It must then neither write nor wait for
	// progress, and Settle may poll only once.
	Passive() bool
	// Settle calls poll until it returns no findings or limit elapses, and returns the last findings.
	Settle(ctx context.Context, limit time.Duration, poll func() []report.Finding) []report.Finding
	// Stopped returns the findings about a job whose unit was stopped cleanly. It returns nil for any other job,
	// and if the unit's state is unknown.
	Stopped(ctx context.Context, job inventory.Job) []report.Finding

	// Fail adds findings, and Warn adds warnings, which do not fail the check. Pass [report.Unchecked] to Fail for any
	// part of the check that could not run.
	Fail(...report.Finding)
	Warn(...string)
	// Note records evidence, and Summarize sets the summary that is shown if the check passes.
	Note(format string, args ...any)
	Summarize(format string, args ...any)
	// AddMachines records the machines that the check involves.
	AddMachines(...string)
	// SetActivity records what the check is waiting for, which is reported if it times out.
	SetActivity(format string, args ...any)
}
