package jobprobe

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"

	"weir/jobs/popularity/request"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

//go:embed outcome.sh
var outcomeScript string

// Outcome returns the outcome of a calculator's start. The zero value means that it is still starting. The unit's
// count of restarts must have been reset before the start.
func Outcome(ctx context.Context, on remote.Runner, job inventory.Job) (request.Outcome, error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	text := fmt.Sprintf("unit=%s outcome=%s\n", remote.Quote(job.Unit), request.OutcomeFile) + outcomeScript
	step := "wait for job " + job.Name
	out, err := on.Run(ctx, remote.Script{Step: step, Text: text, Root: true, Limit: maxOutputBytes})
	if err != nil {
		return request.Outcome{}, err
	}
	state, rest, _ := strings.Cut(string(out.Stdout), "\n")
	restarts, reported, _ := strings.Cut(rest, "\n")
	var outcome request.Outcome
	if reported != "" {
		if err := json.Unmarshal([]byte(reported), &outcome); err != nil {
			return request.Outcome{}, fmt.Errorf("machine %s: invalid %s: %w", on.Machine(), request.OutcomeFile, err)
		}
	} else if restarts != "0" || state == "inactive" || state == "failed" {
		outcome.Error = "it exited without reporting an outcome"
	}
	outcome.Error = named(remote.Plain(strings.Join(strings.Fields(outcome.Error), " ")), job)
	return outcome, nil
}
