package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/jobs/popularity/web"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/top"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/remote/timeout"
)

// asCSV selects CSV output.
const asCSV app.Format = "csv"

// topFormats extends app.Format to accept CSV.
type topFormats struct{ *app.Format }

// Set implements pflag.Value and rejects unknown formats.
func (f topFormats) Set(s string) error {
	if s == string(asCSV) {
		*f.Format = asCSV
		return nil
	}
	if f.Format.Set(s) != nil {
		return fmt.Errorf("must be %s, %s or %s", app.Table, app.JSON, asCSV)
	}
	return nil
}

// topInterval matches the interval at which a calculator normally publishes results.
const topInterval = 2 * time.Second

func (a commands) topCommand() *cobra.Command {
	var job, view string
	n, f := 10, app.Table
	c := &cobra.Command{
		Use:   "top",
		Short: "Show a live ranking of the most popular pages",
		Long: `Show the most popular pages as ranked by a calculator job, with the contribution of clicks, stay
time and likes to each score.

On a terminal, the ranking refreshes until you press Ctrl-C. Otherwise, or with -o json or -o csv,
it is printed once. Numbers in JSON and CSV output are not rounded.

In CSV, page IDs are quoted, control characters are escaped as in \u009b, and an ID that starts
with =, +, - or @ gets a leading apostrophe. JSON has the exact IDs.`,
		Example: `  ops top
  ops top --view today -o csv >today.csv`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withCalculator(c.Context(), job, func(ctx context.Context, s *opsconn.Session, calculator top.Calculator) error {
				query := func() (web.Top, error) { return calculator.Query(ctx, view, n) }
				if calculator.Job.MetricsAddress == "" {
					client, err := s.Client(ctx)
					if err != nil {
						return err
					}
					query = func() (web.Top, error) { return top.Published{Job: calculator.Job, Client: client}.Query(ctx, view, n) }
				}
				if f == app.Table && app.IsTerminal(a.Console.Out) {
					return a.watchTop(ctx, query)
				}
				found, err := query()
				if err != nil {
					return err
				}
				return a.showTop(f, found)
			})
		},
	}
	c.Flags().StringVar(&view, "view", "", "ranking to show: "+strings.Join(top.Views(), ", ")+" (default all-time)")
	_ = c.RegisterFlagCompletionFunc("view", cobra.FixedCompletions(top.Views(), cobra.ShellCompDirectiveNoFileComp))
	c.Flags().IntVarP(&n, "pages", "n", n, "number of pages to show (at most 100)")
	c.Flags().StringVar(&job, "job", "", "name of the calculator job, if there are several")
	c.Flags().VarP(topFormats{&f}, "output", "o", "output format: table, json or csv")
	return c
}

// withCalculator opens a session and calls do with the named calculator.
func (a commands) withCalculator(ctx context.Context, name string, do func(context.Context, *opsconn.Session, top.Calculator) error) error {
	s, err := a.UnverifiedSession(ctx) // a calculator can be queried even while brokers are down
	if err != nil {
		return err
	}
	defer s.Close()
	job, err := top.Find(s.Cluster, config.Popularity, name)
	if err != nil {
		return exit.Usage(err)
	}
	machine, err := s.Machine(ctx, job.Machine)
	if err != nil {
		return err
	}
	return do(ctx, s, top.Calculator{Job: job, Machine: machine})
}

func (a commands) showTop(f app.Format, found web.Top) error {
	if f == asCSV {
		return top.WriteCSV(a.Console.Out, found)
	}
	return a.Show(f, found, func(w io.Writer, style table.Style) error { return top.Write(w, found, style) })
}

// watchTop redraws the ranking in place until ctx is done. It prints errors and keeps polling, because they may
// be transient.
func (a commands) watchTop(ctx context.Context, query func() (web.Top, error)) error {
	for ctx.Err() == nil {
		found, err := query()
		if ctx.Err() != nil || errors.Is(err, top.ErrOld) {
			return err
		}
		fmt.Fprint(a.Console.Out, clearScreen)
		if err != nil {
			fmt.Fprintln(a.Console.Out, a.Console.OutStyle.Bad(table.Clean(err.Error())))
		} else if err := a.showTop(app.Table, found); err != nil {
			return err
		}
		_ = timeout.Pause(ctx, topInterval)
	}
	return nil
}
