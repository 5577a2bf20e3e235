package leftover

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/startcheck"
	"weir/provision/machine"
	"weir/provision/remote"
)

// HoldTime is how long a held broker postpones retention and compaction. The odd millisecond lets [IsHold] recognize it.
const HoldTime = 10*time.Minute + time.Millisecond

// holdKeys delay the first retention check, which is after 30 s by default, and the log cleaner's second pass. Its first pass
// begins before the broker has loaded the high watermarks, below which it may compact.
var holdKeys = []string{"log.initial.task.delay.ms", "log.cleaner.backoff.ms"}

// IsHold reports whether a running broker has a static setting because of [Hold].
func IsHold(name, value string) bool {
	return slices.Contains(holdKeys, name) && value == fmt.Sprint(HoldTime.Milliseconds())
}

//go:embed hold.sh
var holdScript string

// Hold makes the machine's broker postpone retention and compaction at each start, until [Release] or a reboot.
func Hold(ctx context.Context, on remote.Runner) error {
	return runHold(ctx, on, "postpone log cleanup", HoldTime)
}

// Release undoes [Hold] for later starts.
func Release(ctx context.Context, on remote.Runner) error {
	return runHold(ctx, on, "stop postponing log cleanup", 0)
}

func runHold(ctx context.Context, on remote.Runner, step string, hold time.Duration) error {
	text := fmt.Sprintf("variable="+startcheck.ArgumentsVariable+" unit_file=%s drop_ins=%s config=%s millis=%d\nset -- %s\n%s", remote.Quote(machine.UnitDir+"/"+kafka.Unit),
		remote.Quote("/run/systemd/system/"+kafka.Unit+".d"), remote.Quote(kafka.Spec{}.ConfigFile()), hold.Milliseconds(), remote.QuoteAll(holdKeys...), holdScript)
	_, err := on.Run(ctx, remote.Script{Step: step, Text: text, Root: true})
	return err
}
