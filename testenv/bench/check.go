package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/remote"
)

// checkRequest is the input of the check subprocess, which verifies that machines and a topic match their
// declared state.
type checkRequest struct {
	Components []component
	// Topic is only checked if Bootstrap is not empty.
	Topic     kafka.Topic
	Bootstrap []string
}

// checkCommand is the subcommand that reads a checkRequest from standard input and runs it.
const checkCommand = "look"

// checkTimeout allows for checking up to a hundred machines.
const checkTimeout = time.Minute

// runCheck runs a check in a subprocess. This measures only the provisioner, including connection setup. Any
// drift is an error, because the measurement would then include different work.
func runCheck(ctx context.Context, q checkRequest) (cost, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	input, err := json.Marshal(q)
	if err != nil {
		return cost{}, err
	}
	self, err := os.Executable()
	if err != nil {
		return cost{}, err
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, self, checkCommand)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &output, &output
	used, err := runProcess(cmd)
	if err != nil {
		return used, fmt.Errorf("check %d components: %w\n%s", len(q.Components), err, output.String())
	}
	return used, nil
}

// serveCheck reads a checkRequest and returns any differences from the declared state as an error.
func serveCheck(ctx context.Context, stdin io.Reader) error {
	var q checkRequest
	if err := json.NewDecoder(stdin).Decode(&q); err != nil {
		return fmt.Errorf("read the check request: %w", err)
	}
	pool := remote.NewPool()
	defer pool.Close()
	f := &fleet.Fleet{Pool: pool, Holder: "bench"}
	var group errgroup.Group
	for _, targets := range q.Components {
		group.Go(func() error { return unchanged(ctx, f, targets) })
	}
	if len(q.Bootstrap) > 0 {
		group.Go(func() error { return topicUnchanged(ctx, q) })
	}
	return group.Wait()
}

// unchanged inspects a component's machines and returns an error for each difference from the declared state.
func unchanged(ctx context.Context, f *fleet.Fleet, targets component) error {
	var errs []error
	observations := f.Observe(ctx, targets)
	for _, name := range slices.Sorted(maps.Keys(targets)) {
		s := observations[name]
		if s.Err != nil {
			errs = append(errs, s.Err)
			continue
		}
		for _, step := range machine.Diff(name, targets[name].State, s.Observed).Steps {
			errs = append(errs, fmt.Errorf("unexpected drift on machine %s: %s", name, step))
		}
	}
	return errors.Join(errs...)
}

func topicUnchanged(ctx context.Context, q checkRequest) error {
	admin, err := newAdmin(q.Bootstrap)
	if err != nil {
		return err
	}
	defer admin.Close()
	actual, err := admin.Describe(ctx, q.Topic.Name)
	if err != nil {
		return err
	}
	if change := kafka.Compare(q.Topic, actual); !change.Empty() {
		return fmt.Errorf("unexpected drift in topic %s: %s", q.Topic.Name, change)
	}
	return nil
}
