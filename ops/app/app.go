// Package app holds what the commands of ops share: which cluster is meant, the connection to it,
// questions, output and the log of runs.
package app

import (
	"errors"
	"io"
	"os"
	"runtime/debug"
	"time"

	"golang.org/x/term"

	"weir/ops/internal/subnet"
	"weir/ops/ui"
	"weir/ops/ui/table"
	"weir/provision/runlog"
)

// App is shared by all commands.
type App struct {
	Console *ui.Console
	Stack   string
	// Inventory is a file that describes the cluster, in the place of the stack.
	Inventory string
	// Without are machines that are left out of the stack file, as if they were not in it.
	Without []string
	// Via is the machine that all connections go through; empty for none.
	Via string
	// Slow is the value of --slow: the factor by which waits for answers are longer than usual.
	Slow string
	// Args holds the arguments after "ops".
	Args []string
	// Routes tells which networks this computer has a way to.
	Routes func() (subnet.Routing, error)
	// run is the name of the run that is logged; empty where none is.
	run string
	// log is that of the run; nil where none is logged.
	log *runlog.Log
	// asking stops the limit of a command until the function that it returns is called; nil where there is none.
	pauseTimeout func() (resume func())
	// Ran is set when a command begins: errors before that are about its usage.
	Ran bool
}

// NewConsole returns a console on these streams, with colours on terminals.
func NewConsole(in io.Reader, out, errOut io.Writer) *ui.Console {
	return &ui.Console{
		In: in, Interactive: IsTerminal(in), Out: out, Err: errOut,
		OutStyle: table.StyleOf(out, os.Getenv), ErrStyle: table.StyleOf(errOut, os.Getenv),
		Live: IsTerminal(errOut), Now: time.Now,
	}
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Revision returns the commit that ops was built from.
func Revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value[:min(12, len(s.Value))]
		}
	}
	return info.Main.Version
}

// ErrOwnPasswords says that weir neither knows nor makes the passwords of a cluster whose listeners are somebody's own.
var ErrOwnPasswords = errors.New("the passwords of this cluster are not weir's, as kafka.listeners are your own: " +
	"give SCRAM passwords with kafka-configs.sh on a broker's machine, as docs/adopt.md shows, and those of PLAIN in kafka.secrets")
