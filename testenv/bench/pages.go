package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	// pagesTarget is the target time for ten million messages with many pages, or 1.5 million per second.
	pagesTarget = 20 * time.Second / 3
	// restartTarget is the target time for a restart with a large state.
	restartTarget = 5 * time.Second
)

// measurePages counts a million distinct pages, and then measures repeated restarts with that state after kill
// -9.
func measurePages(ctx context.Context, l *lab) (findings, error) {
	in, err := l.input(ctx, manyPages, millions*million/2) // twenty messages per page
	if err != nil {
		return findings{}, err
	}
	took := timing("Aggregate 10M messages for 1M pages (all-time totals, 1 core, 2 s commits): `weir-popularity`", pagesTarget)
	cpu := timing("… CPU time", 0)
	// Publish once a minute, as recommended for this many pages.
	calculator, err := newCalculator("--keep-minutes", "0", "--keep-hours", "0", "--snapshot-interval", "1m")
	if err != nil {
		return findings{}, err
	}
	kept := ""
	calculator.finish = withStateCopy(calculator.finish, &kept, l.dir)
	for range numRuns {
		if err := l.measureCount(ctx, calculator, in, took, cpu); err != nil {
			return findings{}, err
		}
	}
	restart, memory, err := l.measureRestarts(ctx, in, kept)
	if err != nil {
		return findings{}, err
	}
	note := fmt.Sprintf("Input for 1M pages: %d messages in three partitions, with `--keep-minutes 0 --keep-hours 0 --snapshot-interval 1m`. "+
		"The totals matched the producer's in every run.", in.messages)
	return findings{rows: []*measurement{took, cpu, restart, memory}, notes: []string{note}}, nil
}

// withStateCopy wraps finish so that it saves a copy of the first run's state directory.
func withStateCopy(finish func(*engineProcess) (map[string]string, error), kept *string, dir string) func(*engineProcess) (map[string]string, error) {
	return func(c *engineProcess) (map[string]string, error) {
		sums, err := finish(c)
		if err == nil && *kept == "" {
			*kept = filepath.Join(dir, "kept")
			err = os.CopyFS(*kept, os.DirFS(c.dir))
		}
		return sums, err
	}
}

// measureRestarts repeatedly kills and restarts a calculator, and measures the time until it prints its first
// ranking.
func (l *lab) measureRestarts(ctx context.Context, in *input, state string) (restart, memory *measurement, err error) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	restart = timing("Time to first result after `kill -9` (1M pages)", restartTarget)
	memory = &measurement{work: "… peak RSS", unit: mebibytes}
	for range numRuns {
		command := []string{job("popularity"), "--bootstrap-server", in.brokers, "--topic", in.topic, "--state-dir", state,
			"--keep-minutes", "0", "--keep-hours", "0", "--snapshot-interval", "1m", "--metrics-address", "127.0.0.1:0"}
		c, err := l.startUnpinned(ctx, command, in, state)
		if err != nil {
			return nil, nil, err
		}
		for c.lines.Scan() && !strings.HasPrefix(c.lines.Text(), "(page") {
		}
		took := time.Since(c.reports[0].at)
		resident, err := peakRSS(c.Process.Pid)
		c.kill()
		if err != nil {
			return nil, nil, fmt.Errorf("%w\n%s", err, c.errOutput.String())
		}
		if signal := c.ProcessState.Sys().(syscall.WaitStatus).Signal(); signal != syscall.SIGKILL {
			return nil, nil, fmt.Errorf("the calculator exited unexpectedly:\n%s", c.errOutput.String())
		}
		l.record(restart, took)
		memory.values = append(memory.values, float64(resident)/(1<<20))
	}
	return restart, memory, nil
}

// peakRSS returns the peak resident set size of a process in bytes.
func peakRSS(pid int) (int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	return int64(number(field(string(status), "VmHWM"))) << 10, nil
}
