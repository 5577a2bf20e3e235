package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store/disk"
	"weir/testenv/child"
)

// tenMillion is the message count to which counting times are normalized.
const tenMillion = 10_000_000

// compareEngines measures the calculator and another engine on the same topic, alternating in ABBA order.
// minCPURatio is the target ratio of their CPU times.
func (l *lab) compareEngines(ctx context.Context, other engine, what string, minCPURatio float64) (findings, error) {
	in, err := l.input(ctx, articlePages, millions*million)
	if err != nil {
		return findings{}, err
	}
	ours := timing("Aggregate 10M messages (1 core, 2 s commits): `weir-popularity`", 0)
	theirs := slower("… "+what, ours, 0)
	oursCPU := timing("… CPU time, `weir-popularity`", 0)
	theirsCPU := slower("… CPU time, "+what, oursCPU, minCPURatio)
	calculator, err := newCalculator()
	if err != nil {
		return findings{}, err
	}
	for i := range 2 * numRuns {
		e, wall, cpu := calculator, ours, oursCPU
		if i%4 == 1 || i%4 == 2 {
			e, wall, cpu = other, theirs, theirsCPU
		}
		if err := l.measureCount(ctx, e, in, wall, cpu); err != nil {
			return findings{}, err
		}
	}
	note := fmt.Sprintf("Input: %d messages for %d pages in three partitions. Both engines' totals matched the producer's in every run.", in.messages, articlePages)
	note += fmt.Sprintf(" The first %d%% of the messages are excluded as JVM warm-up.", other.warm)
	return findings{rows: []*measurement{ours, theirs, oursCPU, theirsCPU}, notes: []string{note}}, nil
}

// measureCount runs an engine once and records its wall time and CPU time.
func (l *lab) measureCount(ctx context.Context, e engine, in *input, wall, cpu *measurement) error {
	reports, err := l.count(ctx, e, in)
	if err != nil {
		return err
	}
	counted, took, used := window(reports, in.messages*e.warm/100, in.messages)
	per := func(d time.Duration) time.Duration { return time.Duration(float64(d) / float64(counted) * tenMillion) }
	l.record(wall, per(took))
	l.record(cpu, per(used))
	return nil
}

// newCalculator returns the calculator with its default settings, except for a free metrics address.
func newCalculator(args ...string) (engine, error) {
	metrics, err := freeAddress()
	if err != nil {
		return engine{}, err
	}
	return calculatorAt(metrics, args...), nil
}

// calculatorAt returns a calculator that serves its metrics and web page on the given address.
func calculatorAt(metrics string, args ...string) engine {
	return engine{
		name: "weir-popularity", results: goResults,
		command: func(in *input, dir string) []string {
			return append([]string{job("popularity"), "--bootstrap-server", in.brokers, "--topic", in.topic, "--state-dir", dir,
				"--rebuild", "--metrics-address", metrics}, args...) // a previous run may have committed offsets for the group
		},
		counted: func(line string) (int64, bool) {
			if !strings.HasPrefix(line, "Time: ") { // this line is printed after each commit
				return 0, false
			}
			n, err := records(metrics)
			return n, err == nil
		},
		finish: func(c *engineProcess) (map[string]string, error) {
			c.kill() // committed totals survive a kill
			return stored(c.dir)
		},
	}
}

// freeAddress returns a loopback address with a currently unused port.
func freeAddress() (string, error) {
	port, reservation, err := child.ReservePort()
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("127.0.0.1:%d", port), reservation.Close()
}

var recordsTotal = regexp.MustCompile(`(?m)^weir_popularity_records_total (\S+)$`)

// records returns the number of records that a calculator has counted and committed.
func records(metrics string) (int64, error) {
	response, err := http.Get("http://" + metrics + "/metrics")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	const maxResponseBytes = 1 << 20
	page, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	found := recordsTotal.FindStringSubmatch(string(page))
	if err != nil || found == nil {
		return 0, errors.Join(err, errors.New("metric weir_popularity_records_total not found"))
	}
	return int64(number(found[1])), nil // formatted as a float, which is exact up to 2^53
}

// stored returns the per-page totals of the state in dir, across all partitions.
func stored(dir string) (sums map[string]string, err error) {
	ctx := context.Background()
	s, err := disk.Open(dir, false, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close(ctx)) }()
	positions, err := s.Positions(ctx)
	if err != nil {
		return nil, err
	}
	totals := map[string]*behavior.Sums{}
	for partition := range positions {
		err := s.Pages(ctx, partition, func(page []byte, more behavior.Sums, _ int64) error {
			total := totals[string(page)]
			if total == nil {
				total = &behavior.Sums{}
				totals[string(page)] = total
			}
			return total.Add(more)
		})
		if err != nil {
			return nil, err
		}
	}
	sums = make(map[string]string, len(totals))
	for page, total := range totals {
		sums[page] = formatTotals(*total)
	}
	return sums, nil
}
