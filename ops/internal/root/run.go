package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"weir/ops/internal/subnet"
)

// signalDebounce is the window in which a second signal is treated as a duplicate of the first. A terminal
// signals the whole process group, whose leader may forward the signal, and coreutils' timeout signals first
// its child and then the group.
const signalDebounce = 500 * time.Millisecond

// shutdownSignals returns the signals that stop a run gracefully. SIGHUP is included unless it is ignored, as
// under nohup.
func shutdownSignals() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

// Main runs the process's command line and returns its exit code. routes returns the local host's routing
// information.
func Main(routes func() (subnet.Routing, error)) int {
	ctx, stop := signal.NotifyContext(context.Background(), shutdownSignals()...)
	// The first signal stops the run gracefully, and a second one kills it. Signal handling is deliberately not
	// stopped on return, because a duplicate of the first signal would kill a run that has just finished
	// cleanly.
	context.AfterFunc(ctx, func() { time.AfterFunc(signalDebounce, stop) })
	return int(Execute(ctx, os.Args[1:], routes, os.Stdin, os.Stdout, os.Stderr))
}
