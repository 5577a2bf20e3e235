package restartgate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/health"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/loglevel"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Logging holds the log levels that the running nodes should have.
type Logging struct {
	Declared loglevel.Levels
	Nodes    []loglevel.Node
	// Applied, if set, is called with the steps that were applied to a machine's node.
	Applied func(machine string, steps []machine.Step)
}

// without returns a copy that omits the nodes on the given machines.
func (l Logging) without(machines []string) Logging {
	l.Nodes = slices.DeleteFunc(slices.Clone(l.Nodes), func(n loglevel.Node) bool { return slices.Contains(machines, n.Machine) })
	return l
}

// logLevelKind is the kind of the steps and differences that concern log levels.
const logLevelKind = "log level"

// loggersTimeout bounds the requests to one node, which responds from memory.
const loggersTimeout = 6 * time.Second

// nodeLevels is the result of comparing or correcting one node's log levels.
type nodeLevels struct {
	loglevel.Node
	differences []loglevel.Difference
	err         error
}

// onNodes calls do concurrently with a connection to each node, except those on the skipped machines.
func (r Roll) onNodes(ctx context.Context, skipped []string, do func(loglevel.Node, *sarama.Broker) ([]loglevel.Difference, error)) []nodeLevels {
	ctx, cancel := timeout.Limit(ctx, loggersTimeout)
	defer cancel()
	return parallel.Map(r.Logging.without(skipped).Nodes, func(n loglevel.Node) nodeLevels {
		found, err := adminapi.WithConn(ctx, r.Admin.Access().Config(ctx), n.Address, func(b *sarama.Broker) ([]loglevel.Difference, error) { return do(n, b) })
		return nodeLevels{n, found, err}
	})
}

// compareLogLevels returns the differences of each node. A node that is down is skipped, because it reads the
// logging file at startup.
func (r Roll) compareLogLevels(ctx context.Context, skipped []string) []nodeLevels {
	return r.onNodes(ctx, skipped, func(n loglevel.Node, b *sarama.Broker) ([]loglevel.Difference, error) {
		running, err := n.Running(b)
		return loglevel.Differences(r.Logging.Declared, running), err
	})
}

// applyLogLevels sets the declared log levels on the running nodes, which also reverts temporary ones. A failure
// is only a warning, because log levels do not affect the cluster's health.
func (r Roll) applyLogLevels(ctx context.Context) {
	results := r.onNodes(ctx, nil, func(n loglevel.Node, b *sarama.Broker) ([]loglevel.Difference, error) {
		return n.Restore(b, r.Logging.Declared, loglevel.Root)
	})
	for _, n := range results {
		if len(n.differences) > 0 && r.Logging.Applied != nil {
			r.Logging.Applied(n.Machine, n.steps())
		}
		if n.err != nil && !remote.NotListening(n.err) && ctx.Err() == nil && r.Warn != nil {
			var f health.Findings
			f.Add("log levels of "+n.String(), "", "could not be checked, so a change may take effect only at its next restart: %v", n.err)
			r.Warn(n.Machine, f)
		}
	}
}

func (n nodeLevels) steps() (all []machine.Step) {
	for _, d := range n.differences {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: logLevelKind, Target: machine.Printable(d.Logger),
			Detail: fmt.Sprintf("from %s to %s on %s, without a restart", machine.Printable(d.Running), d.Declared, n.Node),
		})
	}
	return all
}

// LogLevelDrift lists, by machine, the log levels of running nodes that a change would revert. It skips the given
// machines, and returns an error for each node that rejects the request.
func (r Roll) LogLevelDrift(ctx context.Context, skipped []string) (all map[string][]machine.Difference, err error) {
	all = map[string][]machine.Difference{}
	for _, n := range r.compareLogLevels(ctx, skipped) {
		if _, refused := errors.AsType[*adminapi.RefusedError](n.err); refused {
			err = errors.Join(err, n.err)
		}
		for _, d := range n.differences {
			all[n.Machine] = append(all[n.Machine], machine.Difference{
				Kind: logLevelKind, Target: machine.Printable(d.Logger), Expected: d.Declared,
				Found: fmt.Sprintf("%s on %s until it restarts", machine.Printable(d.Running), n.Node),
			})
		}
	}
	return all, err
}
