package app

import (
	"context"

	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/client/clientconfig"
	"weir/provision/remote"
)

// Client selects a cluster by an application's own settings instead of a stack. The zero value selects none.
type Client struct {
	// Config and Bootstrap are the values of --client-config and --bootstrap-server.
	Config, Bootstrap string
}

// IsClient reports whether the command runs without a stack, with the permissions of an application.
func (a *App) IsClient() bool { return a.Client != Client{} }

// option returns the flags that select the same cluster.
func (c Client) option() (flags string) {
	if c.Config != "" {
		flags = " --client-config " + remote.Quote(c.Config)
	}
	if c.Bootstrap != "" {
		flags += " --bootstrap-server " + remote.Quote(c.Bootstrap)
	}
	return flags
}

func (a *App) clientSession(ctx context.Context) (*opsconn.Session, error) {
	c, err := clientconfig.Load(a.Client.Config, a.Client.Bootstrap)
	for _, warning := range c.Warnings {
		a.Console.Warn(table.Clean(a.Client.Config + ": " + warning))
	}
	if err != nil {
		return nil, exit.Usage(err)
	}
	return opsconn.OpenClient(ctx, a.Network, c.Bootstrap, c.Identity)
}

// uncheckedWithoutStack precedes every change by a client.
const uncheckedWithoutStack = "without the stack, weir cannot check the stack file's declarations, its jobs, connectors and backups, " +
	"or the runs in progress, and does not log the change"
