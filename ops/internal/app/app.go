// Package app contains the code shared by all ops commands: cluster selection, connections, prompts, output
// formatting and run logs.
package app

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"time"

	"golang.org/x/term"

	"weir/ops/internal/drive"
	"weir/ops/internal/subnet"
	"weir/ops/internal/ui"
	"weir/ops/internal/ui/table"
	"weir/provision/network"
	"weir/provision/workstation/programs"
	"weir/provision/workstation/runlog"
	"weir/provision/workstation/secretref"
)

// App holds the state shared by all commands.
type App struct {
	Console *ui.Console
	Stack   string
	// ClusterName selects one of the stack's clusters. It is "" for the stack's default cluster.
	ClusterName string
	// Inventory is the path of a file that describes the cluster. If set, it is used instead of the stack.
	Inventory string
	// Client is used instead of the stack if it is set. AcceptsClient is true if the command would work with it.
	Client        Client
	AcceptsClient bool
	// ExcludedMachines lists machines to exclude, as if they were not in the stack file.
	ExcludedMachines []string
	// Via is the machine to tunnel all connections through, or "" to connect directly.
	Via string
	// TimeoutFactor is the value of --slow, the factor by which timeouts are multiplied.
	TimeoutFactor string
	// Args holds the command-line arguments after "ops".
	Args []string
	// Network holds the command's connections.
	Network *network.Network
	// Dir replaces [ProjectDir], and Operate the Pulumi engine. Only tests set them.
	Dir     string
	Operate drive.Operate
	// Routes returns the networks that the local host has routes to.
	Routes func() (subnet.Routing, error)
	// Resolver reads each secret reference once for the whole command. If it is nil, each handle on the stack has its own.
	Resolver *secretref.Resolver
	// substitute replaces the stack file during a repair.
	substitute drive.Substitute
	// completing is true during shell completion, which must not run the commands of secret references.
	completing bool
	// run is the ID of the run being logged, or "" if there is no such run.
	run string
	// log is the current run's log, or nil.
	log *runlog.Log
	// shownReceipts lists the receipts in that log that the command has already printed.
	shownReceipts []string
	// pauseTimeout suspends the command's timeout until the returned function is called. It is nil if no
	// timeout is active.
	pauseTimeout func() (resume func())
	// Offline is set by a command that must not read the stack's state, even to render its messages.
	Offline bool
	// CommandStarted is set once a command starts running. Any earlier error is a usage error.
	CommandStarted bool
}

// NewConsole returns a console on the given streams. It uses color on terminals.
func NewConsole(in io.Reader, out, errOut io.Writer) *ui.Console {
	return &ui.Console{
		In: in, Interactive: IsTerminal(in), Out: out, Err: errOut,
		OutStyle: table.StyleOf(out, os.Getenv), ErrStyle: table.StyleOf(errOut, os.Getenv),
		Live: IsTerminal(errOut), Columns: func() int { return ui.ColumnsOf(errOut) }, Now: time.Now,
	}
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Version returns the version of ops, followed by the commit that it was built from if the build has recorded one.
func Version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				return fmt.Sprintf("%s, commit %.12s", programs.Version, s.Value)
			}
		}
	}
	return programs.Version
}

// ErrUnmanagedPasswords indicates that weir does not manage the cluster's passwords, because the cluster uses custom
// listeners.
var ErrUnmanagedPasswords = errors.New("passwords are not managed by weir because the cluster uses custom kafka.listeners; set SCRAM passwords " +
	"with `ops user password NAME`, and PLAIN passwords in kafka.secrets (docs/adopt.md#secured-clusters)")
