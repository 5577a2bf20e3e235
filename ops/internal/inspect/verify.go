package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/remote/timeout"
)

const (
	// healthyTimeout is the default timeout for --exit-when-healthy. It exceeds the longest startup of a killed
	// broker on a busy host.
	healthyTimeout = 5 * time.Minute
	// minInterval and maxInterval bound the pause between runs. Each run writes a few messages, so runs should
	// not be too frequent, but someone who is watching expects regular output.
	minInterval = time.Second
	maxInterval = time.Hour
)

// verifyFlags holds the flags of the verify command.
type verifyFlags struct {
	options  verify.Options
	format   reportFormat
	watch    bool
	interval time.Duration
	until    bool
	webhook  webhook
}

func (f verifyFlags) validate() error {
	if err := errors.Join(f.options.Validate(), f.webhook.validate()); err != nil {
		return exit.Usage(err)
	}
	if f.interval < minInterval || f.interval > maxInterval {
		return exit.Usage(fmt.Errorf("invalid --interval %s: must be between %s and %s", f.interval, minInterval, maxInterval))
	}
	return nil
}

func (a commands) verifyCommand() *cobra.Command {
	f := verifyFlags{format: "table", options: verify.Options{Archives: true}}
	c := &cobra.Command{
		Use:   "verify",
		Short: "Run end-to-end health checks on the cluster",
		Long: `Compare the running cluster with the last completed update, produce messages through every broker
and read them back from every replica, and recount the results that the calculator published. A
failed check reports what was found, what was expected and what to run next.

Exits with 0 if every selected check completed and passed, 10 if the cluster is unhealthy, and 1 if
it could not be checked or some checks did not complete. With --exit-when-healthy, the timeouts
double after each run in which some checks did not complete and none failed.

Available checks: ` + strings.Join(verify.Names(), ", ") + `.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := f.validate(); err != nil {
				return err
			}
			cluster, err := a.Cluster(c.Context())
			if err != nil {
				return err
			}
			a.NoteRunInProgress()
			if p, err := a.Project(); err == nil && a.Inventory == "" {
				for _, m := range a.ReturnedMachines(c.Context(), p.State(a.Stack).Lost()) {
					a.Console.Warn(m)
				}
			}
			code, err := a.runVerify(c.Context(), cluster, f)
			if err != nil {
				return err
			}
			return code.Err()
		},
	}
	c.Flags().VarP(&f.format, "output", "o", "output format: "+strings.Join(reportFormats, ", "))
	c.Flags().StringSliceVar(&f.options.Only, "only", nil, "run only these checks")
	c.Flags().StringSliceVar(&f.options.Skip, "skip", nil, "skip these checks")
	c.Flags().DurationVar(&f.options.Timeout, "timeout", 0,
		fmt.Sprintf("timeout for one run (default %s; a higher value also extends each request's timeout), or for --exit-when-healthy (default %s)", verify.RunLimit, healthyTimeout))
	c.Flags().BoolVar(&f.options.RecountAll, "recount-all", false, "recount all visits that a calculator's topic retains, even if that exceeds the timeout of a run")
	c.Flags().BoolVarP(&f.watch, "watch", "w", false, "repeat the checks until interrupted; the last report determines the exit code")
	c.Flags().DurationVar(&f.interval, "interval", 5*time.Second, "delay between runs with --watch or --exit-when-healthy")
	c.Flags().StringVar((*string)(&f.webhook), "webhook", "", "post the report as JSON to this `URL` when the cluster is unhealthy and, with --watch, when it recovers")
	c.Flags().BoolVarP(&f.until, "exit-when-healthy", "e", false, "repeat the checks until the cluster is healthy, then exit with 0 (10 on timeout)")
	return c
}

func (a commands) runVerify(ctx context.Context, cluster inventory.Cluster, f verifyFlags) (exit.Code, error) {
	session, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return exit.Failed, err
	}
	defer session.Close()
	if err := a.Guard(ctx, session); err != nil {
		return exit.Failed, err
	}
	f.options = f.options.With(a.RecordedFacts(cluster))
	f.options.Progress = func(text string) { a.Console.Note(text) }
	observed := make(chan procedure.Observation, 1)
	go func() { observed <- a.Unfinished(ctx, session) }() // concurrently, because it is slow without a quorum
	if f.until || f.watch {
		a.NoteUnfinished(<-observed)
	}
	switch {
	case f.until:
		return a.verifyUntil(ctx, session, f)
	case f.watch:
		return a.watchVerify(ctx, session, f)
	}
	found := verify.Run(ctx, session, f.options)
	a.NoteUnfinished(<-observed)
	if !found.Healthy {
		a.send(ctx, f.webhook, found)
	}
	return a.report(found, f.format)
}

// watchVerify runs the checks repeatedly and prints each report until ctx is done. An interrupted run is not
// reported.
func (a commands) watchVerify(ctx context.Context, session *opsconn.Session, f verifyFlags) (code exit.Code, err error) {
	healthy := true
	for {
		found := verify.Run(ctx, session, f.options)
		if ctx.Err() != nil {
			return code, nil
		}
		if found.Healthy != healthy && a.send(ctx, f.webhook, found) {
			healthy = found.Healthy
		}
		a.BeginDocument(f.format.String())
		if code, err = a.report(found, f.format); err != nil {
			return code, err
		}
		_ = timeout.Pause(ctx, f.interval)
	}
}

// verifyUntil repeats the checks until the cluster is healthy, and prints the last report. After an incomplete run, it doubles the
// timeouts, because the checks would time out again on a busy machine.
func (a commands) verifyUntil(ctx context.Context, session *opsconn.Session, f verifyFlags) (exit.Code, error) {
	wait := timeout.Scaled(ctx, healthyTimeout)
	if f.options.Timeout > 0 {
		wait, f.options.Timeout = f.options.Timeout, 0
	}
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	f.options.Crashes = &verify.CrashHistory{}
	last := verify.Run(limited, session, f.options)
	for !last.Healthy && limited.Err() == nil {
		if f.watch {
			a.BeginDocument(f.format.String())
			if _, err := a.report(last, f.format); err != nil {
				return exit.Failed, err
			}
		} else {
			a.Console.Note("not healthy yet: " + last.Reasons())
		}
		if last.Incomplete() {
			f.options.Timeout = min(2*cmp.Or(f.options.Timeout, timeout.Scaled(ctx, verify.RunLimit)), wait)
		}
		_ = timeout.Pause(limited, f.interval)
		if found := verify.Run(limited, session, f.options); limited.Err() == nil {
			last = found // keep only complete runs; an interrupted one is less informative
		}
	}
	if !last.Healthy && ctx.Err() == nil {
		a.send(ctx, f.webhook, last)
	}
	if f.watch {
		a.BeginDocument(f.format.String())
	}
	code, err := a.report(last, f.format)
	if code == exit.Failed && ctx.Err() == nil {
		code = exit.Unhealthy
	}
	return code, err
}

// reportFormat is the value of --output.
type reportFormat string

var reportFormats = []string{"table", "wide", "json", "yaml", "junit"}

func (f *reportFormat) String() string { return string(*f) }

// Type returns the type name shown in help output.
func (f *reportFormat) Type() string { return "format" }

// Set implements pflag.Value and rejects unknown formats.
func (f *reportFormat) Set(s string) error {
	for _, known := range reportFormats {
		if s == known {
			*f = reportFormat(s)
			return nil
		}
	}
	return fmt.Errorf("must be one of %s", strings.Join(reportFormats, ", "))
}

func (a commands) report(found report.Report, f reportFormat) (exit.Code, error) {
	return found.ExitCode(), a.Show(app.Format(f), found, func(w io.Writer, style table.Style) error {
		switch f {
		case "junit":
			return report.WriteJUnit(w, found)
		case "wide":
			return report.WriteWide(w, found, style)
		}
		return report.WriteTable(w, found, style)
	})
}
