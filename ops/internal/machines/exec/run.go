// Package exec runs a command on several machines concurrently.
package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/machine/journal"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

const (
	// maxKeptBytes limits the output that is kept per machine. Larger output should be redirected to a file on
	// the machine.
	maxKeptBytes = 1 << 20
	// maxReadBytes limits the total output that is read, including what is discarded, so that a command that
	// writes forever is stopped.
	maxReadBytes = 1 << 30
)

// Outcome is the result of a command on one machine.
type Outcome struct {
	Machine string `json:"machine"`
	// Output is the command's combined standard output and standard error.
	Output string `json:"output"`
	// Dropped is the number of lines that were discarded because the output was too long.
	Dropped int `json:"droppedLines,omitempty"`
	// ExitCode is the command's exit code, or -1 if it did not start or did not exit on its own.
	ExitCode int     `json:"exitCode"`
	Error    string  `json:"error,omitempty"`
	Seconds  float64 `json:"seconds"`
}

// Options configure how the command is run.
type Options struct {
	// Line is the command line for the machine's shell.
	Line string
	// Action describes the command in the machines' journals.
	Action string
	// Root runs the command as root instead of as the SSH user.
	Root bool
	// Timeout bounds the command on each machine.
	Timeout time.Duration
}

// Run runs a command on all given machines concurrently and returns the outcomes in the same order.
func Run(ctx context.Context, s *opsconn.Session, machines []string, o Options) []Outcome {
	return parallel.Map(machines, func(m string) Outcome { return runOne(ctx, s, m, o) })
}

func runOne(ctx context.Context, s *opsconn.Session, machine string, o Options) Outcome {
	journal.Record(ctx, s.On(machine), o.Action)
	began := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, o.Timeout, fmt.Errorf("timed out after %v", o.Timeout))
	defer cancel()
	out := Outcome{Machine: machine}
	var text strings.Builder
	_, err := s.Run(ctx, machine, remote.Script{
		Step: "run the command", Root: o.Root, Limit: maxReadBytes,
		Text: "exec 2>&1 </dev/null\neval " + remote.Quote(o.Line) + "\n",
		Line: func(line string) {
			if text.Len()+len(line) > maxKeptBytes {
				out.Dropped++
				return
			}
			text.WriteString(line + "\n")
		},
	})
	out.Output, out.Seconds = text.String(), time.Since(began).Seconds()
	var failed *remote.CommandError
	switch {
	case err == nil:
	case errors.As(err, &failed) && failed.ExitCode >= 0:
		out.ExitCode = failed.ExitCode
	default:
		out.ExitCode, out.Error = -1, err.Error()
	}
	return out
}

// Failed returns the number of machines on which the command did not exit with 0.
func Failed(outcomes []Outcome) int {
	n := 0
	for _, o := range outcomes {
		if o.ExitCode != 0 {
			n++
		}
	}
	return n
}

// Write writes each machine's output under a header with its name.
func Write(w io.Writer, outcomes []Outcome, style table.Style) error {
	var out strings.Builder
	for _, o := range outcomes {
		head := o.Machine
		switch {
		case o.Error != "":
			head = style.Bad(o.Machine + ": " + table.Clean(o.Error))
		case o.ExitCode != 0:
			head = style.Bad(fmt.Sprintf("%s: exit code %d", o.Machine, o.ExitCode))
		}
		fmt.Fprintf(&out, "== %s\n", head)
		for line := range strings.Lines(o.Output) {
			out.WriteString(table.Printable(line) + "\n")
		}
		if o.Dropped > 0 {
			fmt.Fprintf(&out, "%s\n", style.Faint(fmt.Sprintf("(%s omitted)", phrase.Count(o.Dropped, "line"))))
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}
