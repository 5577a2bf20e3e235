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
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/describe"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
)

func (a commands) describeCommand() *cobra.Command {
	c := &cobra.Command{Use: "describe", Short: "Show details of a broker, controller, topic, consumer group or job"}
	return app.Subcommands(c,
		pageCommand(a, "broker ID|MACHINE", "Show a broker's service, partitions, log directories, dynamic configs and groups", topics.BrokerIDs, describe.WriteBroker,
			func(ctx context.Context, s *opsconn.Session, args []string) (describe.Broker, []string, error) {
				id, machine, err := describe.FindBroker(s, args[0])
				if err != nil {
					return describe.Broker{}, nil, exit.Usage(err)
				}
				b, err := describe.InspectBroker(ctx, s, id, machine)
				return b, b.Problems, err
			}),
		pageCommand(a, "controller ID|MACHINE", "Show a dedicated controller's quorum role, service and version", controllerIDs, describe.WriteController,
			func(ctx context.Context, s *opsconn.Session, args []string) (describe.Controller, []string, error) {
				machine, err := describe.FindController(s, args[0])
				if err != nil {
					if o := a.Unfinished(ctx, s); o.Has(procedure.RoleChange) {
						a.NoteUnfinished(o)
						err = hint.Wrap(fmt.Errorf("controller %q is not part of the last finished update", args[0]), "to see the current voters, run `ops status`")
					}
					return describe.Controller{}, nil, exit.Usage(err)
				}
				c := describe.InspectController(ctx, s, machine)
				return c, c.Problems, nil
			}),
		pageCommand(a, "topic TOPIC", "Show a topic and the jobs and consumer groups that use it", topics.Names, describe.WriteTopic,
			func(ctx context.Context, s *opsconn.Session, args []string) (describe.Topic, []string, error) {
				t, err := describe.InspectTopic(ctx, s, args[0])
				return t, t.Problems, err
			}),
		topics.DescribeGroupCommand(a.App, "group GROUP"),
		pageCommand(a, "job JOB", "Show a job's service, topics and metrics", jobNames, describe.WriteJob,
			func(ctx context.Context, s *opsconn.Session, args []string) (describe.Job, []string, error) {
				j, err := describe.InspectJob(ctx, s, args[0])
				return j, j.Problems, err
			}),
	)
}

// pageCommand returns a describe subcommand, whose argument is one of names.
func pageCommand[T any](a commands, use, short string, names func(context.Context, *opsconn.Session) ([]string, error),
	write func(io.Writer, T, table.Style) error, read func(context.Context, *opsconn.Session, []string) (T, []string, error),
) *cobra.Command {
	return app.Query(a.App, &cobra.Command{Use: use, Short: short, Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(names)}, write, read)
}

func controllerIDs(_ context.Context, s *opsconn.Session) (ids []string, _ error) {
	if k := s.Cluster.Kafka; k != nil && k.Controllers != nil {
		for _, id := range slices.Sorted(maps.Values(k.Controllers.Members)) {
			ids = append(ids, strconv.Itoa(int(id)))
		}
	}
	return ids, nil
}

func jobNames(_ context.Context, s *opsconn.Session) (names []string, _ error) {
	for _, j := range s.Cluster.Jobs {
		names = append(names, j.Name)
	}
	return names, nil
}
