package topics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/loglevel"
	"weir/provision/remote/parallel"
)

// loggersKind is the resource type with which ops config selects a node's log levels.
const loggersKind = "loggers"

// selectNodes returns the broker or dedicated controller with the given ID, or all of them.
func selectNodes(c inventory.Cluster, name string) ([]loglevel.Node, error) {
	nodes := config.Nodes(c)
	if name == allBrokers {
		return nodes, nil
	}
	var ids []string
	for _, n := range nodes {
		ids = append(ids, strconv.Itoa(int(n.ID)))
	}
	i := slices.Index(ids, name)
	if i < 0 {
		return nil, exit.Usage(fmt.Errorf("invalid node %q: expected the id of a broker or controller (%s)", name, strings.Join(ids, ", ")))
	}
	return nodes[i : i+1], nil
}

func (a commands) getLoggers(ctx context.Context, f app.Format, node string, names []string, all bool) error {
	if node == allBrokers {
		return exit.Usage(errors.New("each node has its own loggers; specify the id of a broker or controller"))
	}
	return a.WithSession(ctx, app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
		nodes, err := selectNodes(s.Cluster, node)
		if err != nil {
			return err
		}
		running, err := config.RunningLevels(ctx, s, nodes[0])
		if err != nil {
			return err
		}
		if err := config.CheckLoggers(nodes, []loglevel.Levels{running}, names); err != nil {
			return err
		}
		found := config.Loggers(config.DeclaredLevels(s.Cluster), running, names...)
		if !all && len(names) == 0 {
			found = config.NotInherited(found)
		}
		return a.Show(f, found, func(w io.Writer, style table.Style) error { return config.WriteLoggers(w, found, style) })
	})
}

// normalizeLevels validates the loggers and levels of a change, and converts the levels to upper case.
func normalizeLevels(change config.Change) (err error) {
	for _, logger := range change.Names() {
		if err := loglevel.CheckName(logger); err != nil {
			return err
		}
		if level, set := change.Set[logger]; set {
			if change.Set[logger], err = loglevel.Parse(level); err != nil {
				return err
			}
		}
	}
	return nil
}

// setLoggers changes the log levels of the nodes that respond, and returns an error for the others.
func (a commands) setLoggers(ctx context.Context, k *app.Consent, node string, change config.Change) error {
	if err := normalizeLevels(change); err != nil {
		return exit.Usage(err)
	}
	return a.WithSession(ctx, app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
		selected, err := selectNodes(s.Cluster, node)
		if err != nil {
			return err
		}
		nodes, running, unreachable := runningLevels(ctx, s, selected)
		if len(nodes) == 0 {
			return unreachable
		}
		if err := config.CheckLoggers(nodes, running, change.Names()); err != nil {
			return errors.Join(unreachable, err)
		}
		for i, n := range nodes {
			for _, line := range config.DescribeLevels(n, config.DeclaredLevels(s.Cluster), running[i], change) {
				a.Println(line)
			}
		}
		if len(change.Set) > 0 {
			a.Console.Note("the levels last until the node restarts or `ops up` runs; to keep them, add them to kafka.logLevels in the stack file")
		}
		return errors.Join(unreachable, a.changeLevels(ctx, s, k, nodes, change))
	})
}

// runningLevels returns the nodes that respond, their log levels, and the errors of the other nodes.
func runningLevels(ctx context.Context, s *opsconn.Session, nodes []loglevel.Node) (responsive []loglevel.Node, running []loglevel.Levels, err error) {
	levels, errs := parallel.Try(nodes, func(n loglevel.Node) (loglevel.Levels, error) { return config.RunningLevels(ctx, s, n) })
	for i, n := range nodes {
		if errs[i] == nil {
			responsive, running = append(responsive, n), append(running, levels[i])
		}
	}
	return responsive, running, errors.Join(errs...)
}

func (a commands) changeLevels(ctx context.Context, s *opsconn.Session, k *app.Consent, nodes []loglevel.Node, change config.Change) error {
	target := nodes[0].String()
	if len(nodes) > 1 {
		target = fmt.Sprintf("%d nodes", len(nodes))
	}
	return a.Change(ctx, k, "change the log levels of "+target, func() error {
		if err := parallel.Each(nodes, func(n loglevel.Node) error { return config.ChangeLevels(ctx, s, n, change) }); err != nil {
			return err
		}
		_, err := fmt.Fprintf(a.Console.Out, "updated the log levels of %s\n", target)
		return err
	})
}
