package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// engine is a program that consumes a topic from the beginning and computes totals.
type engine struct {
	name string
	// results is the suffix of the engine's snapshot topic, or empty if it publishes nothing.
	results string
	// warm is the percentage of messages that is excluded from the measurement as JIT warm-up.
	warm int64
	// unpinned lets the engine use all cores. It is only set when nothing is being compared.
	unpinned bool
	// command returns the command line for consuming a topic. dir is an empty directory for the engine's state.
	command func(in *input, dir string) []string
	// counted extracts the number of messages counted so far from a line of output. It returns false if the
	// line does not report progress.
	counted func(line string) (int64, bool)
	// finish stops the program after it has counted everything, and returns its totals.
	finish func(c *engineProcess) (map[string]string, error)
}

// engineProcess is a running engine.
type engineProcess struct {
	*exec.Cmd
	dir       string
	in        *input
	lines     *bufio.Scanner
	reports   []report
	errOutput bytes.Buffer
}

// report is a progress sample: the messages counted and the CPU time used up to a point in time.
type report struct {
	counted int64
	at      time.Time
	cpu     time.Duration
}

// countTimeout allows for one run of the slowest engine on the largest topic.
const countTimeout = 15 * time.Minute

// count runs an engine once over a whole topic, pinned to one core unless it is unpinned, and verifies its
// totals against the producer's manifest.
func (l *lab) count(ctx context.Context, e engine, in *input) ([]report, error) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	dir, err := os.MkdirTemp(l.dir, "engine-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	start := l.start
	if e.unpinned {
		start = l.startUnpinned
	}
	c, err := start(ctx, e.command(in, dir), in, dir)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", e.name, err)
	}
	defer c.kill()
	sums, err := c.follow(e)
	if err == nil {
		err = compareTotals(sums, in.sums)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", e.name, err, c.errOutput.String())
	}
	return c.reports, nil
}

// lastCore pins a command to the last core, leaving the others to the brokers.
func lastCore(command []string) []string {
	if _, err := exec.LookPath("taskset"); err != nil || runtime.NumCPU() == 1 {
		return command
	}
	return append([]string{"taskset", "-c", strconv.Itoa(runtime.NumCPU() - 1)}, command...)
}

func (l *lab) start(ctx context.Context, command []string, in *input, dir string) (*engineProcess, error) {
	return l.startUnpinned(ctx, lastCore(command), in, dir)
}

func (l *lab) startUnpinned(ctx context.Context, command []string, in *input, dir string) (*engineProcess, error) {
	c := &engineProcess{Cmd: exec.CommandContext(ctx, command[0], command[1:]...), in: in, dir: dir}
	c.Stderr = &c.errOutput
	out, err := c.StdoutPipe()
	if err != nil {
		return nil, err
	}
	c.lines = bufio.NewScanner(out)
	c.reports = []report{{at: time.Now()}}
	return c, c.Start()
}

// kill kills the process unless it has already exited.
func (c *engineProcess) kill() {
	if c.ProcessState == nil {
		_ = c.Process.Kill()
		_ = c.Wait()
	}
}

// follow reads the program's output until it has counted everything.
func (c *engineProcess) follow(e engine) (map[string]string, error) {
	for c.lines.Scan() {
		n, ok := e.counted(c.lines.Text())
		if !ok {
			continue
		}
		r := report{counted: n, at: time.Now()}
		var err error
		if r.cpu, err = cpuTime(c.Process.Pid); err != nil {
			return nil, err
		}
		if c.reports = append(c.reports, r); n >= c.in.messages {
			return e.finish(c)
		}
	}
	return nil, fmt.Errorf("exited before counting %d messages: %v", c.in.messages, c.Wait())
}

// cpuTime returns the CPU time used by all threads of a process; see proc(5).
func cpuTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	const user, system = 11, 12 // indexes relative to the state, which is the third field
	if len(fields) <= system {
		return 0, fmt.Errorf("/proc/%d/stat has %d fields: %s", pid, len(fields), stat)
	}
	const tick = time.Second / 100 // USER_HZ on every Linux platform that Go supports
	return time.Duration(number(fields[user])+number(fields[system])) * tick, nil
}

// window returns the message count, wall time and CPU time for the steady part of a run. That part extends from
// the first report after the warm-up to the last report before the end, because the final messages may just be
// waiting for the next commit interval. If the run is too short, all of it is used.
func window(reports []report, warm, messages int64) (counted int64, wall, cpu time.Duration) {
	first, last := reports[0], reports[len(reports)-1]
	for _, r := range reports {
		if r.counted >= max(1, warm) {
			first = r
			break
		}
	}
	for _, r := range reports {
		if r.counted < messages {
			last = r
		}
	}
	if last.counted <= first.counted {
		first, last = reports[0], reports[len(reports)-1]
	}
	return last.counted - first.counted, last.at.Sub(first.at), last.cpu - first.cpu
}

// compareTotals returns an error if two sets of totals differ.
func compareTotals(got, want map[string]string) error {
	if len(got) != len(want) {
		return fmt.Errorf("got totals for %d pages, but the producer reported %d", len(got), len(want))
	}
	for page, sums := range want {
		if got[page] != sums {
			return fmt.Errorf("%s: got totals %q, but the producer reported %q", page, got[page], sums)
		}
	}
	return nil
}

// parseCounted parses a line of the form "counted N".
func parseCounted(line string) (int64, bool) {
	text, ok := strings.CutPrefix(line, "counted ")
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil
}

// readTotals parses lines of the form "sum PAGE N CLICKS STAY LIKE" until the program exits.
func readTotals(c *engineProcess) (map[string]string, error) {
	sums := map[string]string{}
	for c.lines.Scan() {
		if text, ok := strings.CutPrefix(c.lines.Text(), "sum "); ok {
			page, rest, _ := strings.Cut(text, " ")
			sums[page] = rest
		}
	}
	return sums, c.Wait()
}
