package inspect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/inspect/top"
	"weir/provision/remote"
	"weir/provision/spark"
)

func (a commands) openCommand() *cobra.Command {
	var job string
	var port int
	var noBrowser bool
	c := &cobra.Command{
		Use:   "open [spark]",
		Short: "Open the page with the most popular pages, or Spark's console",
		Long: `open prints the address of a calculator's page, and opens it where this computer has a
desktop. Where the page wants a token, the address is a link that works once, within ten
minutes: give it to somebody, or open it yourself.

A page that only its own machine reaches, or that is out of reach from here, comes
through SSH: its address is then one of this computer, until Ctrl-C.

ops open spark brings the console of Spark's master here in the same way, from which links
lead to those of workers and jobs. With --job, it begins with a job: its batches, executors
and queries.`,
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{sparkConsole},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				return a.openSpark(c.Context(), job, port, !noBrowser)
			}
			return a.withCalculator(c.Context(), job, func(ctx context.Context, _ *connect.Session, calculator top.Calculator) error {
				if calculator.Job.MetricsAddress == "" {
					return fmt.Errorf("job %s has no page; `ops top` shows its most popular pages", calculator.Job.Name)
				}
				page := calculator.Job.Page
				if page == nil || a.Via != "" || !top.Reachable(ctx, &net.Dialer{}, page.Address) {
					return a.forwardPage(ctx, calculator, port, !noBrowser)
				}
				if page.Access == stack.Public {
					a.browse("http://"+page.Address+"/", !noBrowser)
					return nil
				}
				link, err := calculator.Invite(ctx)
				if err != nil {
					return err
				}
				a.browse("http://"+page.Address+link.Path, false) // don't start a browser: other users could read the link from its arguments
				return nil
			})
		},
	}
	c.Flags().StringVar(&job, "job", "", "the calculator, where there are several, or the job on Spark")
	c.Flags().IntVar(&port, "port", 0, "the `port` of this computer for a page that comes through SSH (default: a free one)")
	c.Flags().BoolVar(&noBrowser, "no-browser", false, "only print the address")
	return c
}

// sparkConsole is the argument to ops open that selects the Spark UI.
const sparkConsole = "spark"

// openSpark forwards the web UI of Spark's master or of a job's driver. These UIs have no authentication, so
// they listen only on their machine's loopback interface.
func (a commands) openSpark(ctx context.Context, job string, port int, browser bool) error {
	s, err := a.Unguarded(ctx)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // best-effort cleanup
	if s.Cluster.Spark == nil {
		return exit.Usage(fmt.Errorf("cluster %s has no Spark", s.Cluster.Name))
	}
	pages, path := &consoles{cluster: s.Cluster, on: func(machine string) remote.Dialer { return s.On(machine) }}, "/"
	if job != "" {
		found, err := s.Cluster.Job(job)
		if err != nil {
			return exit.Usage(err)
		}
		if found.Console == "" {
			return exit.Usage(fmt.Errorf("job %s does not run on Spark", job))
		}
		id, err := spark.AppOf(ctx, s.On(found.Machine), found.Console)
		if err != nil {
			return err
		}
		path = pathOf(id)
	}
	listener, err := a.listen(port)
	if err != nil {
		return err
	}
	a.Console.Note("the pages come through SSH, until Ctrl-C")
	a.browse("http://"+listener.Addr().String()+path, browser)
	server := &http.Server{Handler: pages.handler(), ReadHeaderTimeout: readHeaderTimeout}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// readHeaderTimeout bounds how long a browser may take to send its request headers.
const readHeaderTimeout = 10 * time.Second

func (a commands) listen(port int) (net.Listener, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("listen for a browser: %w; choose another --port", err)
	}
	return listener, nil
}

// forwardPage forwards a local port to the calculator's web page until ctx is done.
func (a commands) forwardPage(ctx context.Context, calculator top.Calculator, port int, browser bool) error {
	listener, err := a.listen(port)
	if err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("the page comes through SSH from %s, until Ctrl-C", calculator.Job.Machine))
	a.browse("http://"+listener.Addr().String()+"/", browser)
	return calculator.Forward(ctx, listener)
}

// browse prints address and opens it in a browser if a desktop is available.
func (a commands) browse(address string, browser bool) {
	fmt.Fprintln(a.Console.Out, address)
	opener := "xdg-open"
	if runtime.GOOS == "darwin" {
		opener = "open"
	} else if os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "" {
		return
	}
	if _, err := exec.LookPath(opener); err != nil || !browser || !a.Console.Interactive {
		return
	}
	if err := exec.Command(opener, address).Run(); err != nil {
		a.Console.Warn(fmt.Sprintf("%s did not open a browser: %v", opener, err))
	}
}
