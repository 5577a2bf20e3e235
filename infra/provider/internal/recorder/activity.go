package recorder

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/machine"
	"weir/provision/remote/timeout"
)

const (
	// activityInterval is the interval between two statuses of a slow step.
	activityInterval = time.Second
	// activityLineInterval is the interval between the lines of an upload or of a wait for a lock.
	activityLineInterval = 10 * time.Second
)

// WatchSteps shows the slow steps of the changes that use the returned context, until stop is called.
func WatchSteps(ctx context.Context) (_ context.Context, stop func()) {
	log := p.GetLogger(ctx)
	display := activityDisplay{status: log.InfoStatus, line: log.Info, phases: progressOf(ctx)}
	watched, watcher := machine.Watch(ctx)
	polling, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for timeout.Pause(polling, activityInterval) == nil {
			if activity, slow := watcher.Current(); slow {
				display.show(activity)
			}
		}
	})
	return watched, func() {
		cancel()
		wg.Wait()
	}
}

// activityDisplay sends activities to ops, or to phases under the Pulumi CLI. A log of ops repeats the latest status,
// but a terminal shows only lines.
type activityDisplay struct {
	status, line func(string)
	phases       *progress
	lastLine     time.Time
}

func (d *activityDisplay) show(a machine.Activity) {
	text := cmp.Or(a.Machine, clusterLabel) + ": " + a.Text
	if d.phases != nil {
		d.phases.activity(a.Kind, text)
		return
	}
	text = fmt.Sprintf("%s (%s elapsed)", text, a.Took.Round(time.Second))
	if a.Kind == machine.Working || time.Since(d.lastLine) < activityLineInterval {
		d.status(text)
		return
	}
	d.lastLine = time.Now()
	d.line(text)
}
