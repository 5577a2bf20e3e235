// Package connectcmd defines ops connector and ops mirror.
package connectcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/connect/rest"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

type commands struct{ *app.App }

// ConnectorCommand returns ops connector.
func ConnectorCommand(application *app.App) *cobra.Command {
	a := commands{application}
	return app.Subcommands(&cobra.Command{Use: "connector", Short: "List, inspect, pause and restart Kafka Connect connectors"},
		a.listCommand(), a.describeCommand(), a.pauseCommand(), a.resumeCommand(), a.restartCommand(), a.resetCommand(), a.deleteCommand())
}

// MirrorCommand returns ops mirror.
func MirrorCommand(application *app.App) *cobra.Command {
	a := commands{application}
	return app.Subcommands(&cobra.Command{Use: "mirror", Short: "Inspect, verify and repair the mirrors from other clusters"},
		a.mirrorStatusCommand(), a.mirrorVerifyCommand(), a.recopyCommand(), a.acceptGapCommand())
}

// workers is a Connect cluster that has at least one healthy worker.
type workers struct {
	session *opsconn.Session
	client  *rest.Client
	view    rest.View
}

var errNoConnect = hint.Wrap(errors.New("the cluster has no Kafka Connect workers"), "add a connect section and run `ops up` (docs/connect.md)")

func (a commands) withWorkers(ctx context.Context, limit time.Duration, do func(context.Context, workers) error) error {
	return a.WithSession(ctx, limit, func(ctx context.Context, s *opsconn.Session) error {
		if s.Cluster.Connect == nil {
			return exit.Usage(errNoConnect)
		}
		w := workers{session: s, client: connect.Client(s)}
		if w.view = w.client.View(ctx); w.view.Err != nil {
			return hint.Wrap(w.view.Err, "see `ops logs --service connect`")
		}
		return do(ctx, w)
	})
}

// connector returns the named connector, or an error that suggests another name.
func (w workers) connector(name string) (rest.Connector, error) {
	c, exists := w.view.Connector(name)
	if exists {
		return c, nil
	}
	err := fmt.Errorf("connector %q does not exist", name)
	if near := problem.Nearest(name, namesOf(w.view)); near != "" {
		return c, hint.Wrap(err, "did you mean %s?", near)
	}
	return c, hint.Wrap(err, "list the connectors with `ops connector list`")
}

func namesOf(v rest.View) (names []string) {
	for _, c := range v.Connectors {
		names = append(names, c.Name)
	}
	return names
}

func (a commands) completeConnector(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.Complete(c.Context(), func(ctx context.Context, s *opsconn.Session) ([]string, error) {
		if s.Cluster.Connect == nil {
			return nil, errNoConnect
		}
		return namesOf(connect.Client(s).View(ctx)), nil
	})
}
