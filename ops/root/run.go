package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"weir/ops/internal/subnet"
)

// repeated is the time within which a second signal counts as the first: a terminal signals a whole
// process group, whose leader may pass the signal on, and coreutils' timeout signals its child and
// then the group.
const signalDebounce = 500 * time.Millisecond

// endings returns the signals that stop a run in good order. SIGHUP is one unless nohup ignores it.
func shutdownSignals() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

// Main runs the command line of this process, and returns its exit code. routes returns the routes
// of this computer.
func Main(routes func() (subnet.Routing, error)) int {
	ctx, stop := signal.NotifyContext(context.Background(), shutdownSignals()...)
	// The first signal ends the run in good order; a second one at once. Nothing else stops the
	// handling: what is repeated of the first would kill a run that has just ended well.
	context.AfterFunc(ctx, func() { time.AfterFunc(signalDebounce, stop) })
	return int(Execute(ctx, os.Args[1:], routes, os.Stdin, os.Stdout, os.Stderr))
}
