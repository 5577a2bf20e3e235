package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// recountRatio is the target for the time of a full recount, relative to the calculator's.
const recountRatio = 3

// recountStack continues the list of topics with an input's topics, and adds its calculator.
const recountStack = `      - {name: %[1]s, partitions: 3, replicationFactor: 1}
      - {name: %[1]s.popularity, partitions: 1, replicationFactor: 3, config: {cleanup.policy: compact}}
      - {name: %[1]s.dead-letter, partitions: 1, replicationFactor: 3, config: {cleanup.policy: compact}}
    jobs:
      - {name: popularity, kind: popularity, machine: %[2]s, topic: %[1]s}
`

// measureRecount times the calculator and ops verify on the same input. The job that ops checks resumes from the last timed run.
func measureRecount(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureServing(ctx)
	if err != nil {
		return findings{}, err
	}
	in, err := l.input(ctx, articlePages, millions*million)
	if err != nil {
		return findings{}, err
	}
	calculator, err := newCalculator("--interval", "100ms")
	if err != nil {
		return findings{}, err
	}
	calculator.unpinned = true
	count := timing(fmt.Sprintf("Count %dM messages (all cores, including startup): `weir-popularity`", millions), 0)
	verify := timing("… `ops verify --only jobs --recount-all`", 0)
	verify.ratio = &ratio{of: verify, to: count, maxRatio: recountRatio}
	for range numRuns {
		began := time.Now()
		if _, err := l.count(ctx, calculator, in); err != nil {
			return findings{}, err
		}
		l.record(count, time.Since(began))
	}
	if _, err := s.apply(ctx, s.config()+fmt.Sprintf(recountStack, in.topic, s.machines[0].Name), true); err != nil {
		return findings{}, err
	}
	if _, _, err := s.ops(ctx, "verify", "--only", "jobs", "--exit-when-healthy"); err != nil {
		return findings{}, err
	}
	var memory float64
	for range numRuns {
		output, used, err := s.opsCost(ctx, "verify", "--only", "jobs", "--recount-all")
		if err != nil || !strings.Contains(output, fmt.Sprintf("%d visits recounted, totals match", in.messages)) {
			return findings{}, errors.Join(err, fmt.Errorf("the recount is incomplete:\n%s", output))
		}
		l.record(verify, used.took)
		memory = max(memory, float64(used.memory))
	}
	l.inputs = nil // the reset removes their topics
	note := fmt.Sprintf("The input has %d pages, and the recount's peak RSS was %.0f MiB.", articlePages, memory/(1<<20))
	return findings{rows: []*measurement{count, verify}, notes: []string{note}}, s.reset(ctx)
}
