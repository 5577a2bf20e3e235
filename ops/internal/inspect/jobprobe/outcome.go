package jobprobe

import (
	"context"
	_ "embed"
	"fmt"
	"strings"

	"weir/jobs/popularity/request"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

//go:embed outcome.sh
var outcomeScript string

// Outcome is the result of a calculator's start. The zero value means that it is still starting.
type Outcome struct {
	Running bool
	// Exit is the reason why the calculator has exited, as untrusted text.
	Exit string
}

// OutcomeAfter returns the outcome of a calculator's first start after a cursor of the journal.
func OutcomeAfter(ctx context.Context, on remote.Runner, job inventory.Job, cursor string) (Outcome, error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	text := fmt.Sprintf("unit=%s cursor=%s\n", remote.Quote(job.Unit), remote.Quote(cursor)) + outcomeScript
	step := "wait for job " + job.Name
	out, err := on.Run(ctx, remote.Script{Step: step, Text: text, Root: true, Limit: maxOutputBytes})
	if err != nil {
		return Outcome{}, err
	}
	outcome := outcomeOf(remoteLines(out.Stdout))
	outcome.Exit = named(outcome.Exit, job)
	return outcome, nil
}

func remoteLines(output []byte) (lines []string) {
	for line := range strings.Lines(string(output)) {
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines
}

// outcomeOf ignores the lines before the first start, which the previous process has logged while it was stopping.
func outcomeOf(journal []string) Outcome {
	started, earlyExits := false, 0
	for i, line := range journal {
		switch {
		case strings.HasPrefix(line, "weir-popularity "):
			started = true
		case strings.Contains(line, ": Main process exited"):
			earlyExits++
			if !started && earlyExits == 1 {
				continue
			}
			if message := exitMessage(journal[:i+1]); message != "" {
				return Outcome{Exit: remote.Plain(message)}
			}
			return Outcome{Exit: remote.Plain(line)}
		case !started:
		case strings.Contains(line, ` msg="state loaded" `), strings.Contains(line, " msg="+request.Running+" "):
			return Outcome{Running: true}
		}
	}
	return Outcome{}
}
