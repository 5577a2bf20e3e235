package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// ReplacementHint explains how to continue without an unreachable machine that will not come back.
func ReplacementHint(name string) string {
	return "if it is lost, declare a new one with `replaces: " + name + "` and run `ops up` " +
		"(docs/machines.md#add-replace-or-decommission-a-machine)"
}

// ExplainUnreachable adds the next step to err if it is caused by an unreachable machine.
func ExplainUnreachable(err error) error {
	if _, unreachable := errors.AsType[*remote.UnreachableError](err); !unreachable {
		return err
	}
	return hint.Wrap(err, "start the machine or its SSH server; %s", ReplacementHint("OLD-NAME"))
}

// reachability returns a probe that reports the unreachable hosts. The cluster itself only reports that their servers
// are missing.
func (f *Fleet) reachability(hosts map[string]remote.Host) progress.Probe {
	return func(ctx context.Context) (report progress.Report, _ error) {
		names := slices.Sorted(maps.Keys(hosts))
		for i, err := range parallel.Map(names, func(name string) error { return f.ping(ctx, hosts[name]) }) {
			cause, unreachable := errors.AsType[*remote.UnreachableError](err)
			if !unreachable && errors.Is(err, context.DeadlineExceeded) {
				cause, unreachable = &remote.UnreachableError{Err: errors.New("no response")}, true
			}
			if unreachable {
				report.Obstacles = append(report.Obstacles, ExplainUnreachable(fmt.Errorf("machine %s is %w", names[i], cause)))
			}
		}
		return report, nil
	}
}

// pingTimeout allows a busy machine to start a shell.
const pingTimeout = 4 * time.Second

// ping returns an error unless a host responds. The connection to a machine that has lost power stays open for 30 s.
func (f *Fleet) ping(ctx context.Context, h remote.Host) error {
	if err := f.Pool.Connect(ctx, h); err != nil {
		return err
	}
	ctx, cancel := timeout.Within(ctx, pingTimeout)
	defer cancel()
	_, err := f.Pool.On(h).Run(ctx, remote.Script{Step: "check the connection", Text: "true\n"})
	return errors.Join(err, ctx.Err())
}

// hostsOf returns the hosts of targets.
func hostsOf(targets map[string]Target) map[string]remote.Host {
	hosts := make(map[string]remote.Host, len(targets))
	for name, t := range targets {
		hosts[name] = t.Host
	}
	return hosts
}
