package inspect

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/connection"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/describe"
	"weir/ops/internal/topics"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/ui/table"
	"weir/provision/hint"
	"weir/provision/kafka/procedure"
)

func (a commands) describeCommand() *cobra.Command {
	c := &cobra.Command{Use: "describe", Short: "Show details of a broker, controller, topic, consumer group or job"}
	return app.Subcommands(c,
		a.pageCommand("broker ID|MACHINE", "Show a broker's service, partitions, log directories, dynamic configs and groups", topics.BrokerIDs,
			func(ctx context.Context, s *connection.Session, name string) (page, error) {
				id, machine, err := describe.FindBroker(s, name)
				if err != nil {
					return page{}, exit.Usage(err)
				}
				b, err := describe.InspectBroker(ctx, s, id, machine)
				return page{b, func(w io.Writer, style table.Style) error { return describe.WriteBroker(w, b, style) }, b.Problems}, err
			}),
		a.pageCommand("controller ID|MACHINE", "Show a dedicated controller's quorum role, service and version", controllerIDs,
			func(ctx context.Context, s *connection.Session, name string) (page, error) {
				machine, err := describe.FindController(s, name)
				if err != nil {
					if o := a.Unfinished(ctx, s); o.Has(procedure.RoleChange) {
						a.NoteUnfinished(o)
						err = hint.Wrap(fmt.Errorf("controller %q is not part of the last finished update", name), "to see the current voters, run `ops status`")
					}
					return page{}, exit.Usage(err)
				}
				c := describe.InspectController(ctx, s, machine)
				return page{c, func(w io.Writer, style table.Style) error { return describe.WriteController(w, c, style) }, c.Problems}, nil
			}),
		a.pageCommand("topic TOPIC", "Show a topic and the jobs and consumer groups that use it", topics.Names,
			func(ctx context.Context, s *connection.Session, name string) (page, error) {
				t, err := describe.InspectTopic(ctx, s, name)
				return page{t, func(w io.Writer, style table.Style) error { return describe.WriteTopic(w, t, style) }, t.Problems}, err
			}),
		a.pageCommand("group GROUP", "Show a consumer group's members, committed offsets and lag", topics.GroupNames,
			func(ctx context.Context, s *connection.Session, name string) (page, error) {
				d, err := group.Describe(ctx, s, name)
				return page{d, func(w io.Writer, style table.Style) error { return group.Write(w, d, style) }, d.Problems}, err
			}),
		a.pageCommand("job JOB", "Show a job's service, topics and metrics", jobNames,
			func(ctx context.Context, s *connection.Session, name string) (page, error) {
				j, err := describe.InspectJob(ctx, s, name)
				return page{j, func(w io.Writer, style table.Style) error { return describe.WriteJob(w, j, style) }, j.Problems}, err
			}),
	)
}

// page is the output of a describe subcommand.
type page struct {
	data      any
	writeText func(io.Writer, table.Style) error
	problems  []string
}

func (a commands) pageCommand(use, short string, names func(context.Context, *connection.Session) ([]string, error),
	load func(context.Context, *connection.Session, string) (page, error)) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: app.ExactlyOne}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.Complete(c.Context(), names)
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connection.Session) error {
			p, err := load(ctx, s, args[0])
			if err != nil {
				return err
			}
			if err := a.Show(*format, p.data, p.writeText); err != nil {
				return err
			}
			return app.Incomplete(p.problems)
		})
	}
	return c
}

func controllerIDs(_ context.Context, s *connection.Session) (ids []string, _ error) {
	if k := s.Cluster.Kafka; k != nil && k.Controllers != nil {
		for _, id := range slices.Sorted(maps.Values(k.Controllers.Members)) {
			ids = append(ids, strconv.Itoa(int(id)))
		}
	}
	return ids, nil
}

func jobNames(_ context.Context, s *connection.Session) (names []string, _ error) {
	for _, j := range s.Cluster.Jobs {
		names = append(names, j.Name)
	}
	return names, nil
}
