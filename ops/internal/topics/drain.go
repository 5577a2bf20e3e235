package topics

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/provision/kafka/procedure/reassign"
)

func (a commands) drainCommand() *cobra.Command {
	var w reassign.Request
	var f moveFlags
	c := &cobra.Command{
		Use:   "drain BROKER...",
		Short: "Move all replicas off a broker, for example before you decommission it",
		Long: `Move the replicas of all topics, including internal ones, off the brokers, which you specify by id or
by machine. The command shows the moves, prompts for confirmation, and moves the replicas in
throttled batches, like ops topic reassign. To resume after an interruption, run it again.

On Kafka 4.3 and later, the broker is cordoned during the drain, or until its maintenance ends. Any
partitions that are assigned to the broker during the drain are moved too.

The broker keeps running. To decommission it, remove its machine from the stack file and run ops up.
To move only the leadership, use ops maintenance enable.`,
		Example: `  ops drain 3 --dry-run
  ops drain db-3 db-4 --throttle 20`,
		Args: app.AtLeast(1),
		ValidArgsFunction: func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
			return a.Complete(c.Context(), BrokerIDs)
		},
	}
	k := app.ConsentFlags(c)
	k.DeclaredFlag(c)
	format := app.OutputFlag(c)
	c.Flags().IntVar(&w.Replicas, "replication-factor", 0, "new number of replicas per partition for all topics, if too few brokers would remain")
	f.add(c, reassign.DefaultThrottle, "maximum replication rate per broker", "number of partitions to move at a time")
	f.addDiskLimit(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withReassignment(c.Context(), f, *format, func(run moveRun) (err error) {
			if w.Remove, err = parseBrokers(args, run.Session.Cluster.Kafka.Brokers); err != nil {
				return exit.Usage(err)
			}
			return a.reassign(c.Context(), run, w, k, *format)
		})
	}
	return c
}

// parseBrokers converts ids and machine names, which may be separated by commas, to distinct ids. It accepts any id,
// because a broker can have replicas without being declared.
func parseBrokers(args []string, declared map[string]int32) (ids []int32, err error) {
	for word := range strings.SplitSeq(strings.Join(args, ","), ",") {
		word = strings.TrimSpace(word)
		id, found := declared[word]
		if number, err := strconv.ParseInt(word, 10, 32); err == nil {
			id = int32(number)
		} else if !found {
			return nil, fmt.Errorf("unknown broker %q: expected an id or one of %s", word, strings.Join(slices.Sorted(maps.Keys(declared)), ", "))
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}
