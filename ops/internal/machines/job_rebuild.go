package machines

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/jobs/popularity/request"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

//go:embed job_request.sh
var requestScript string

const (
	// lossTimeout allows for reading about a billion records.
	lossTimeout = 10 * time.Minute
	// outcomeTimeout exceeds the calculator's own limit for reading its snapshot topic.
	outcomeTimeout = 15 * time.Minute
	outcomePoll    = time.Second
)

const rebuildHelp = `Discard a calculator's totals, and recount the records that its topic retains. With --from, count only
the records from that position.

--keep-totals discards nothing, and publishes the totals again. If the topic was recreated, restored or
changed, add --from to say where counting continues. Visits after that position count even if they were
counted before.

The command waits until the job runs. It exits with 1 if the job refuses the request.`

// rebuildFlags selects how a calculator replaces its state.
type rebuildFlags struct {
	fromSnapshots, keepTotals bool
	from                      string
}

func (f *rebuildFlags) register(c *cobra.Command, consent *app.Consent) {
	c.Long = rebuildHelp
	c.Example = `  ops job rebuild popularity --keep-totals --from 2026-11-20T08:00:00Z
  ops job rebuild popularity --from latest --yes-delete-data`
	consent.DeleteDataFlag(c, "skip the confirmation prompt, and drop the visits that are not recounted from the totals")
	flags := c.Flags()
	flags.BoolVar(&f.fromSnapshots, "from-snapshots", false,
		"replace the state with the published totals instead, which include expired visits")
	flags.BoolVar(&f.keepTotals, "keep-totals", false, "keep the totals instead, and publish them again")
	flags.StringVar(&f.from, "from", "",
		"count from this `position`: earliest, latest, or a time such as 2026-11-20T08:00:00Z")
}

func (f rebuildFlags) check() error {
	if f.fromSnapshots && (f.keepTotals || f.from != "") {
		return errors.New("--from-snapshots cannot be combined with --keep-totals or --from")
	}
	_, err := request.ParseFrom(f.from)
	return err
}

// file returns the name of the request.
func (f rebuildFlags) file() string {
	switch {
	case f.fromSnapshots:
		return request.FromSnapshots
	case f.keepTotals:
		return request.KeepTotals
	}
	return request.Rebuild
}

// checkRebuildLoss states how many counted visits a recount would lose. Any loss requires --yes-delete-data.
func (a commands) checkRebuildLoss(
	ctx context.Context, s *opsconn.Session, j inventory.Job, from string, consent *app.Consent,
) error {
	limited, cancel := timeout.Limit(ctx, lossTimeout)
	defer cancel()
	a.Console.Note("comparing the published totals with topic " + j.Topic)
	var counted, expired int64
	client, err := s.Client(limited)
	if err == nil {
		counted, expired, err = recount.Expired(limited, client, j, recount.IsCompacted(s.Cluster, j))
	}
	visits := phrase.Count(counted, "counted visit")
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		err = fmt.Errorf("cannot determine how many counted visits a rebuild loses: %w", err)
	case counted > 0 && from != "" && from != request.Earliest:
		err = fmt.Errorf("a rebuild discards %s, and recounts only from %s", visits, from)
	case expired > 0:
		err = fmt.Errorf("a rebuild loses %d of %s, which topic %s no longer has", expired, visits, j.Topic)
	default:
		a.Console.Note("a rebuild loses 0 of " + visits)
		return nil
	}
	if consent.DeleteData {
		a.Console.Warn(err.Error())
		return nil
	}
	const next = "to keep the totals, see --keep-totals and --from-snapshots in `ops job rebuild --help`; " +
		"to accept the loss, pass --yes-delete-data"
	return exit.Usage(hint.Wrap(err, next))
}

// send stops the calculator, and creates the request in its working directory.
func (f rebuildFlags) send(ctx context.Context, m remote.Runner, unit string) error {
	const tooOld = 9 // exit code
	variables := fmt.Sprintf("unit=%s request=%s from=%s outcome=%s requests=%s too_old=%d\n",
		remote.Quote(unit), remote.Quote(f.file()), remote.Quote(f.from), request.OutcomeFile,
		remote.Quote(strings.Join(request.Rebuilds(), " ")), tooOld)
	script := remote.Script{Step: "request a rebuild", Text: variables + requestScript, Root: true, Limit: 4 << 10}
	_, err := m.Run(ctx, script)
	if failed := new(remote.CommandError); errors.As(err, &failed) && failed.ExitCode == tooOld {
		return hint.Wrap(err, "run `ops up` first")
	}
	return err
}

// awaitRunning waits until the calculator's first start after a request has succeeded or failed.
func awaitRunning(ctx context.Context, m remote.Runner, j inventory.Job) error {
	limited, cancel := timeout.Limit(ctx, outcomeTimeout)
	defer cancel()
	logs := "for details, run `ops job logs " + j.Name + "`"
	for {
		outcome, err := jobprobe.Outcome(limited, m, j)
		switch {
		case outcome.Running:
			return nil
		case outcome.Error != "":
			return hint.Wrap(fmt.Errorf("job %s did not start: %s", j.Name, outcome.Error), "%s", logs)
		case err == nil:
			err = timeout.Pause(limited, outcomePoll)
		}
		if err != nil {
			err = fmt.Errorf("job %s has the request, but its outcome is unknown: %w", j.Name, err)
			return hint.Wrap(err, "%s", logs)
		}
	}
}
