package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"
)

// opsRows holds the durations of the ops commands, in display order.
type opsRows struct {
	firstUp, healthy, secondUp, status, verify *measurement
}

func newOpsRows() opsRows {
	return opsRows{
		firstUp:  timing("First `ops up` (3 running machines, warm caches)", 20*time.Second),
		healthy:  timing("… time until `ops verify` passes", 0),
		secondUp: timing("`ops up` with no changes", 4*time.Second),
		status:   timing("`ops status`", time.Second),
		verify:   timing("`ops verify`", 10*time.Second),
	}
}

func (m opsRows) all() []*measurement {
	return []*measurement{m.firstUp, m.healthy, m.secondUp, m.status, m.verify}
}

// measureOps runs one unmeasured round to warm the caches, followed by the measured rounds.
func measureOps(ctx context.Context, l *lab) (findings, error) {
	p, err := newProject(filepath.Join(l.dir, "ops"))
	if err != nil {
		return findings{}, err
	}
	if err := p.configure(ctx); err != nil {
		return findings{}, err
	}
	fmt.Fprintln(l.progress, "  warm-up round (not measured)")
	if err := (round{lab: &lab{progress: io.Discard}, project: p, rows: newOpsRows()}).run(ctx, once); err != nil {
		return findings{}, err
	}
	rows := newOpsRows()
	for i := range numRuns {
		fmt.Fprintf(l.progress, "  round %d of %d\n", i+1, numRuns)
		if err := (round{lab: l, project: p, rows: rows}).run(ctx, often); err != nil {
			return findings{}, err
		}
	}
	return findings{rows: rows.all()}, nil
}

// round is the full lifecycle of a cluster with all of its jobs, from bare machines to teardown.
type round struct {
	project
	lab  *lab
	rows opsRows
}

// repeats is the number of times that a round runs each repeatable command.
type repeats struct{ up, status, verify int }

var (
	once  = repeats{1, 1, 1}
	often = repeats{up: 2, status: 2, verify: 1}
)

// noChanges is the message that `ops up` prints if it changed nothing.
const noChanges = ": no changes"

// run creates a cluster on fresh machines, measures it, and destroys it.
func (r round) run(ctx context.Context, n repeats) error {
	// Create the machines in advance; the stack adopts them.
	if _, err := makeMachines(ctx, defaultMachines, r.dir, filepath.Join(r.dir, ".weir", stack)); err != nil {
		return err
	}
	output, took, err := r.ops(ctx, "up", "--yes", "--no-verify")
	if err != nil {
		return err
	}
	if strings.Contains(output, noChanges) {
		return fmt.Errorf("the first `ops up` on new machines made no changes:\n%s", output)
	}
	r.lab.record(r.rows.firstUp, took)
	if took, err = r.untilHealthy(ctx); err != nil {
		return err
	}
	r.lab.record(r.rows.healthy, took)
	for _, measure := range []func(context.Context, repeats) error{r.repeatUp, r.repeatRest} {
		if err := measure(ctx, n); err != nil {
			return err
		}
	}
	_, _, err = r.ops(ctx, "down", "--yes")
	return err
}

// healthTimeout is how long to wait for a new cluster to become healthy. Its jobs must have published twice,
// which takes about 15 seconds.
const healthTimeout = 3 * time.Minute

// untilHealthy repeats `ops verify` until it succeeds, and returns the elapsed time.
func (p project) untilHealthy(ctx context.Context, flags ...string) (time.Duration, error) {
	start := time.Now()
	for {
		_, _, err := p.ops(ctx, append([]string{"verify"}, flags...)...)
		unhealthy := (*exitError)(nil)
		if err == nil || !errors.As(err, &unhealthy) || time.Since(start) > healthTimeout {
			return time.Since(start), err
		}
	}
}

func (r round) repeatUp(ctx context.Context, n repeats) error {
	for range n.up {
		output, took, err := r.ops(ctx, "up", "--yes", "--no-verify")
		if err != nil {
			return err
		}
		if !strings.Contains(output, noChanges) {
			return fmt.Errorf("expected `ops up` to make no changes, got:\n%s", output)
		}
		r.lab.record(r.rows.secondUp, took)
	}
	return nil
}

func (r round) repeatRest(ctx context.Context, n repeats) error {
	for range n.status {
		_, took, err := r.ops(ctx, "status")
		if err != nil {
			return err
		}
		r.lab.record(r.rows.status, took)
	}
	for range n.verify {
		_, took, err := r.ops(ctx, "verify")
		if err != nil {
			return err
		}
		r.lab.record(r.rows.verify, took)
	}
	return nil
}
