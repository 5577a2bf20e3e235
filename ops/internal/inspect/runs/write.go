// Package runs formats run logs as text and JSON.
package runs

import (
	"fmt"
	"io"
	"strings"
	"time"

	"weir/ops/internal/indent"
	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

// timeLayout formats local time to the second, so that it is easy to compare with a clock.
const timeLayout = "2006-01-02 15:04:05"

// WriteTable writes a list of runs, one per line.
func WriteTable(w io.Writer, list []runlog.Run, zone *time.Location, style table.Style) error {
	if len(list) == 0 {
		_, err := fmt.Fprintln(w, "no runs found")
		return err
	}
	t := table.Table{Style: style}
	t.Head("RUN", "STARTED", "USER", "COMMAND", "CHANGES", "RESULT", "DURATION")
	for _, r := range list {
		add := t.Row
		if Unsuccessful(r.Outcome) {
			add = t.BadRow
		}
		add(r.ID, r.Started.In(zone).Format(timeLayout), r.Who+"@"+r.On, shortened(r.Command), Changed(r.Changed), string(r.Outcome), table.Seconds(r.Seconds))
	}
	_, err := t.WriteTo(w)
	return err
}

// maxCommandLen is the maximum length of a command in the list. The detail view shows the full command.
const maxCommandLen = 60

func shortened(command string) string {
	if all := []rune(command); len(all) > maxCommandLen {
		return string(all[:maxCommandLen-1]) + "…"
	}
	return command
}

// Unsuccessful reports whether a run has ended without succeeding.
func Unsuccessful(o runlog.Outcome) bool { return o != runlog.Done && o != runlog.Running }

// Changed summarizes a run's changes, for example "2 created, 1 removed; 12 steps on 3 machines".
func Changed(c runlog.Changed) string {
	var parts []string
	for _, p := range []struct {
		n    int
		verb string
	}{{c.Created, "created"}, {c.Changed, "changed"}, {c.Removed, "removed"}} {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", p.n, p.verb))
		}
	}
	text := strings.Join(parts, ", ")
	if c.Steps > 0 {
		text += "; " + phrase.Count(c.Steps, "step")
	} else if c.Machines > 0 || c.Begun {
		text += "; changes begun"
	}
	if c.Machines > 0 {
		text += " on " + phrase.Count(c.Machines, "machine")
	}
	if text == "" {
		return "no changes"
	}
	return strings.TrimPrefix(text, "; ")
}

// Detail is a run with all of its log entries. Its JSON form is stable: fields are only ever added.
type Detail struct {
	runlog.Run
	Entries []runlog.Entry `json:"entries"`
}

// WriteJSON writes a list of runs or a Detail as indented JSON.
func WriteJSON(w io.Writer, v any) error {
	return indent.JSON(w, v)
}
