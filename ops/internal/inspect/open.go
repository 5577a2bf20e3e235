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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/top"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/message/hint"
)

func (a commands) openCommand() *cobra.Command {
	var job string
	var port int
	var noBrowser bool
	withUI := slices.DeleteFunc(components.All(), func(c descriptor.Component) bool { return c.WebUI == nil })
	var names, titles []string
	help := ""
	for _, one := range withUI {
		names, help = append(names, one.Name), help+"\n\n"+one.WebUI.Help
		if one.Jobs != nil {
			titles = append(titles, one.Title)
		}
	}
	title := strings.Join(titles, " or ")
	c := &cobra.Command{
		Use:   "open [" + strings.Join(names, "|") + "]",
		Short: "Open the dashboard, or the web UI of the calculator or of " + title,
		Long: `Print the URL of a calculator's web UI, and open it in a browser if this host has a desktop. If the
UI requires a token, the URL is a single-use link that expires after ten minutes. You can open the
link yourself or share it.

If the UI listens only on its own machine or is unreachable from this host, it is forwarded to a
local port over SSH until you press Ctrl-C.` + help,
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: names,
		RunE: func(c *cobra.Command, args []string) error {
			s, err := a.UnverifiedSession(c.Context()) // the UIs work while brokers are down
			if err != nil {
				return err
			}
			defer s.Close()
			if len(args) > 0 {
				return a.openComponent(c.Context(), s, withUI[slices.Index(names, args[0])], job, port, !noBrowser)
			}
			calculator, err := top.Find(s.Cluster, config.Popularity, job)
			if err == nil {
				return a.openCalculator(c.Context(), s, calculator, port, !noBrowser)
			}
			for _, one := range withUI {
				if job == "" && one.WebUI.Default && one.Declared(s.Cluster) {
					return a.openComponent(c.Context(), s, one, "", port, !noBrowser)
				}
			}
			return exit.Usage(err)
		},
	}
	c.Flags().StringVar(&job, "job", "", "name of the calculator (if there are several) or the "+title+" job to open")
	c.Flags().IntVar(&port, "port", 0, "local `port` for a web UI that is forwarded over SSH (default: any free port)")
	c.Flags().BoolVar(&noBrowser, "no-browser", false, "print the URL without opening a browser")
	return c
}

// openCalculator prints the URL of a calculator's web page, and forwards the page if this host cannot reach it.
func (a commands) openCalculator(ctx context.Context, s *opsconn.Session, job inventory.Job, port int, browser bool) error {
	machine, err := s.Machine(ctx, job.Machine)
	if err != nil {
		return err
	}
	calculator := top.Calculator{Job: job, Machine: machine}
	if calculator.Job.MetricsAddress == "" {
		return hint.Wrap(fmt.Errorf("job %s has no web UI", calculator.Job.Name), "show the most popular pages with `ops top`")
	}
	page := calculator.Job.Page
	if page == nil || a.Via != "" || s.Cluster.Published() || !top.Reachable(ctx, a.Network.Direct(), page.Address) {
		return a.forwardPage(ctx, calculator, port, browser)
	}
	if page.Access == config.Public {
		a.browse("http://"+page.Address+"/", browser)
		return nil
	}
	link, err := calculator.LoginLink(ctx)
	if err != nil {
		return err
	}
	a.browse("http://"+page.Address+link.Path, false) // don't start a browser: other users could read the link from its arguments
	return nil
}

// openComponent forwards a component's web UI until ctx is done.
func (a commands) openComponent(ctx context.Context, s *opsconn.Session, one descriptor.Component, job string, port int, browser bool) error {
	if !one.Declared(s.Cluster) {
		return exit.Usage(fmt.Errorf("cluster %s does not include %s", s.Cluster.Name, one.Title))
	}
	handler, path, err := one.WebUI.Proxy(ctx, s, job)
	if err != nil {
		return err
	}
	listener, err := a.listen(port)
	if err != nil {
		return err
	}
	a.Console.Note("forwarding the " + one.Title + " UI to a local port; press Ctrl-C to stop")
	a.browse("http://"+listener.Addr().String()+path, browser)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: readHeaderTimeout}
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
		return nil, hint.Wrap(fmt.Errorf("cannot listen on the local port: %w", err), "choose a different port with --port")
	}
	return listener, nil
}

// forwardPage forwards a local port to the calculator's web page until ctx is done.
func (a commands) forwardPage(ctx context.Context, calculator top.Calculator, port int, browser bool) error {
	listener, err := a.listen(port)
	if err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("forwarding the web UI from %s over SSH; press Ctrl-C to stop", calculator.Job.Machine))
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
		a.Console.Warn(fmt.Sprintf("cannot open a browser with %s: %v", opener, err))
	}
}
