// Package temporary creates and removes the clusters of ops test and package testcluster. It runs in the process that package
// keeper starts.
package temporary

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"weir/infra/stack/containers"
	"weir/ops/internal/subnet"
	"weir/ops/internal/tests/keeper"
	"weir/ops/internal/tests/reusable"
	"weir/provision/message/hint"
	"weir/provision/network"
	"weir/provision/remote/timeout"
)

// actionTimeout bounds a fault or a report, which may have to wait for a machine that is cut off.
const actionTimeout = time.Minute

// errCallerExited is the cause of a cancellation by the end of the input.
var errCallerExited = errors.New("the caller has exited")

// Serve responds to the requests for one cluster.
func Serve(
	process context.Context, in io.Reader, out io.Writer, n *network.Network, routes func() (subnet.Routing, error),
) error {
	decoder, respond := json.NewDecoder(in), responder(out)
	decoder.DisallowUnknownFields() // ignoring a newer option would start the wrong cluster
	var first keeper.Request
	if err := decoder.Decode(&first); err != nil {
		return err
	}
	first.Options.Say = func(line string) {
		if line != "" {
			respond(keeper.Response{Note: line}, nil)
		}
	}
	ctx, requests := receive(process, decoder)
	c, err := start(ctx, first.Options, n, routes)
	if respond(keeper.Response{Cluster: c.Cluster}, err); err != nil {
		return nil
	}
	for ctx.Err() == nil {
		select {
		case r := <-requests:
			report, err := c.perform(ctx, r)
			respond(keeper.Response{Report: report}, err)
		case <-ctx.Done():
		}
	}
	if errors.Is(context.Cause(ctx), errCallerExited) {
		killCommand(c.command)
	}
	respond(keeper.Response{}, c.remove(ctx))
	return nil
}

// responder returns a function that is safe for concurrent use.
func responder(out io.Writer) func(keeper.Response, error) {
	var mu sync.Mutex
	return func(r keeper.Response, err error) {
		if err != nil {
			r = keeper.Response{Error: hint.Message(err)}
		}
		mu.Lock()
		defer mu.Unlock()
		_ = json.NewEncoder(out).Encode(r) // the input also ends if the caller has exited
	}
}

// receive returns the requests, and a context that Close or the end of the input cancels.
func receive(ctx context.Context, decoder *json.Decoder) (context.Context, <-chan keeper.Request) {
	ctx, cancel := context.WithCancelCause(ctx)
	requests := make(chan keeper.Request) // unbuffered, so that the end of the input cannot overtake a request
	go func() {
		for ctx.Err() == nil {
			var r keeper.Request
			if err := decoder.Decode(&r); err != nil {
				cancel(errCallerExited)
			} else if r.Action == keeper.Close {
				cancel(nil)
			} else {
				requests <- r
			}
		}
	}()
	return ctx, requests
}

func (c *cluster) perform(ctx context.Context, r keeper.Request) (string, error) {
	ctx, cancel := timeout.Limit(ctx, actionTimeout)
	defer cancel()
	switch r.Action {
	case keeper.Fault:
		return "", c.fault(ctx, r.Machine, r.Fault)
	case keeper.Create:
		return "", c.createTopic(ctx, *cmp.Or(r.Topic, new(keeper.Topic)))
	case keeper.Supervise:
		c.command = r.PID
		return "", nil
	case keeper.Logs:
		return c.report(ctx, c.brokerLogs(cmp.Or(r.Lines, logLines)))
	case keeper.Denials:
		return c.report(ctx, c.deniedRequests)
	}
	return "", fmt.Errorf("unknown action %q", r.Action)
}

func (c *cluster) fault(ctx context.Context, machine, fault string) error {
	if fault != containers.Heal {
		if err := reusable.Dir(c.Dir).PrepareFault(ctx); err != nil {
			return err
		}
	}
	return containers.Fault(ctx, c.Name, machine, fault)
}
