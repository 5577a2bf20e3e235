package config

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/loglevel"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// Nodes returns the cluster's brokers and dedicated controllers, sorted by ID.
func Nodes(c inventory.Cluster) (all []loglevel.Node) {
	k := c.Kafka
	for _, m := range c.Machines {
		if id, ok := k.Brokers[m.Name]; ok {
			all = append(all, loglevel.Node{Machine: m.Name, ID: id, Address: address.WithPort(m.Address, k.Port)})
		}
		if q := k.Controllers; q.Has(m.Name) {
			all = append(all, loglevel.Node{Machine: m.Name, ID: q.Members[m.Name], Address: address.WithPort(m.Address, q.Port), Dedicated: true})
		}
	}
	slices.SortFunc(all, func(a, b loglevel.Node) int { return int(a.ID - b.ID) })
	return all
}

// DeclaredLevels returns the log levels that the cluster's nodes start with.
func DeclaredLevels(c inventory.Cluster) loglevel.Levels {
	return kafka.VersionOrDefault(c.Kafka.Version).LogLevels(c.Kafka.LogLevels)
}

// RunningLevels returns the levels of the loggers that exist on a node.
func RunningLevels(ctx context.Context, s *opsconn.Session, n loglevel.Node) (loglevel.Levels, error) {
	running, err := opsconn.Query(ctx, s, n.Address, n.Running)
	if err != nil {
		return nil, fmt.Errorf("read the log levels of %s: %w", n, err)
	}
	return running, nil
}

// ChangeLevels applies a change to a node. The loggers in Unset return to their declared levels.
func ChangeLevels(ctx context.Context, s *opsconn.Session, n loglevel.Node, c Change) error {
	declared := DeclaredLevels(s.Cluster)
	_, err := opsconn.Query(ctx, s, n.Address, func(b *sarama.Broker) (struct{}, error) {
		if _, err := n.Restore(b, declared, c.Unset...); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, n.Set(b, declared, c.Set)
	})
	if err != nil {
		return fmt.Errorf("change the log levels of %s: %w", n, err)
	}
	return nil
}

// CheckLoggers returns an error unless each name is a logger, or a package with loggers, on one of the nodes.
func CheckLoggers(nodes []loglevel.Node, running []loglevel.Levels, names []string) error {
	known := loglevel.Levels{}
	for _, levels := range running {
		maps.Copy(known, levels)
	}
	for _, name := range names {
		if len(known.Topmost(name)) > 0 {
			continue
		}
		err := fmt.Errorf("logger %q does not exist on the running node", name)
		if near := problem.Nearest(name, slices.Sorted(maps.Keys(known))); near != "" {
			err = fmt.Errorf("%w; did you mean %s?", err, table.Clean(near))
		}
		return hint.Wrap(err, "to list the loggers, run `ops config get loggers %d --all`", nodes[0].ID)
	}
	return nil
}

// The sources of a log level.
const (
	fromFile      = "file"
	fromTemporary = "temporary"
	fromParent    = "inherited"
)

// Loggers returns a node's loggers as settings, with the root logger first. If names are given, it returns only
// those loggers and their descendants.
func Loggers(declared, running loglevel.Levels, names ...string) []Setting {
	all := []Setting{}
	for _, logger := range slices.Sorted(maps.Keys(running)) {
		if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool {
			return logger == name || name != loglevel.Root && loglevel.Within(logger, name)
		}) {
			continue
		}
		one := Setting{Name: logger, Value: running[logger], Source: fromFile}
		if want := declared.Of(logger); want != one.Value {
			one.Source, one.File = fromTemporary, want
		}
		if declared[logger] == "" && running.Inherits(logger) {
			one.Source = fromParent
		}
		if logger == loglevel.Root {
			all = slices.Insert(all, 0, one)
		} else {
			all = append(all, one)
		}
	}
	return all
}

// NotInherited returns the loggers that have their own level.
func NotInherited(all []Setting) []Setting {
	return slices.DeleteFunc(slices.Clone(all), func(s Setting) bool { return s.Source == fromParent })
}

// WriteLoggers writes the result of [Loggers] as a table.
func WriteLoggers(w io.Writer, all []Setting, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("LOGGER", "LEVEL", "SOURCE")
	for _, s := range all {
		source := s.Source
		if s.File != "" {
			source += ", declared " + s.File
		}
		t.Row(s.Name, s.Value, source)
	}
	_, err := t.WriteTo(w)
	return err
}

// DescribeLevels returns one line for each level that a change affects on a node, with its value before and after.
func DescribeLevels(n loglevel.Node, declared, running loglevel.Levels, c Change) (lines []string) {
	for _, d := range loglevel.Differences(declared, running) {
		if slices.ContainsFunc(c.Unset, func(name string) bool { return loglevel.Within(d.Logger, name) }) {
			lines = append(lines, table.Clean(fmt.Sprintf("%s: %s: %s -> %s (declared)", n, d.Logger, d.Running, d.Declared)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Set)) {
		var before []string
		for _, logger := range running.Affected(declared, name) {
			before = append(before, table.Clean(running[logger]))
		}
		if len(before) > 0 {
			slices.Sort(before)
			lines = append(lines, fmt.Sprintf("%s: %s: %s -> %s", n, name, strings.Join(slices.Compact(before), ", "), c.Set[name]))
		}
	}
	return lines
}
