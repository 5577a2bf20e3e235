package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// hostInfo describes the benchmark host and its background load.
type hostInfo struct {
	cpuModel string
	cores    int
	memory   int64 // in bytes
	kernel   string
	// load is the one-minute load average. busy is the fraction of CPU time, from 0 to 1, that other processes
	// used just before the start. It is measured separately because the load average still reflects a build
	// that has already finished.
	load, busy float64
}

// loadSampleTime is how long the background load is sampled.
const loadSampleTime = 3 * time.Second

// inspectHost describes this host. It blocks for loadSampleTime.
func inspectHost(ctx context.Context) (hostInfo, error) {
	before, err := os.ReadFile("/proc/stat")
	if err != nil {
		return hostInfo{}, fmt.Errorf("the benchmark requires Linux: %w", err)
	}
	select {
	case <-time.After(loadSampleTime):
	case <-ctx.Done():
		return hostInfo{}, ctx.Err()
	}
	after, err1 := os.ReadFile("/proc/stat")
	model, err2 := os.ReadFile("/proc/cpuinfo")
	memory, err3 := os.ReadFile("/proc/meminfo")
	kernel, err4 := os.ReadFile("/proc/sys/kernel/osrelease")
	load, err5 := os.ReadFile("/proc/loadavg")
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		return hostInfo{}, err
	}
	return hostInfo{
		cpuModel: field(string(model), "model name"),
		cores:    runtime.NumCPU(),
		memory:   int64(number(field(string(memory), "MemTotal"))) << 10,
		kernel:   strings.TrimSpace(string(kernel)),
		load:     number(string(load)),
		busy:     busy(string(before), string(after)),
	}, nil
}

// field returns the first value for name in text that consists of "name : value" lines.
func field(text, name string) string {
	for line := range strings.Lines(text) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// number parses the first word of text as a number, and returns 0 if that fails.
func number(text string) float64 {
	word, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	n, err := strconv.ParseFloat(word, 64)
	if err != nil {
		return 0
	}
	return n
}

// busy returns the fraction of CPU time used between two readings of /proc/stat; see proc(5).
func busy(before, after string) float64 {
	allBefore, idleBefore := ticks(before)
	allAfter, idleAfter := ticks(after)
	if allAfter <= allBefore {
		return 0
	}
	return 1 - (idleAfter-idleBefore)/(allAfter-allBefore)
}

// ticks sums the aggregate CPU line: user, nice, system, idle, iowait, irq, softirq and steal. iowait counts as
// idle, and guest time is already included in user.
func ticks(stat string) (all, idle float64) {
	line, _, _ := strings.Cut(stat, "\n")
	for i, word := range strings.Fields(line) {
		if i == 0 || i > 8 {
			continue
		}
		n := number(word)
		all += n
		if i == 4 || i == 5 {
			idle += n
		}
	}
	return all, idle
}

func (c hostInfo) String() string {
	return fmt.Sprintf("%s, %d GiB RAM, Linux %s, initial load average %.2f", c.hardware(), (c.memory+1<<29)>>30, c.kernel, c.load)
}

func (c hostInfo) hardware() string {
	return fmt.Sprintf("%d cores (%s)", c.cores, cmp.Or(c.cpuModel, runtime.GOARCH)) // /proc/cpuinfo has no model name on arm64
}

// maxBackgroundLoad is the fraction of CPU time that other programs, such as a desktop clock, may use.
const maxBackgroundLoad = 0.05

// warning explains why the results are unreliable, or returns "" if the host was idle.
func (c hostInfo) warning() string {
	if c.busy <= maxBackgroundLoad {
		return ""
	}
	return fmt.Sprintf("The host was not idle: other processes used %.0f%% of the CPU before the run, so the timings are inflated.", 100*c.busy)
}
