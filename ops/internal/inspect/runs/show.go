package runs

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/workstation/runlog"
)

// Write writes a run's summary, followed by its entries with their time since the start of the run. If lines is
// true, it includes the diffs of changed files.
func Write(to io.Writer, d Detail, lines bool, zone *time.Location, style table.Style) error {
	var out strings.Builder
	fmt.Fprintf(&out, "run %s of stack %s: %s\n", d.ID, table.Clean(d.Stack), table.Clean(d.Command))
	fmt.Fprintf(&out, "by %s on %s (pid %d), weir %s, started %s\n", table.Clean(d.Who), table.Clean(d.On), d.PID, table.Clean(d.Version), d.Started.In(zone).Format(timeLayout))
	end := string(d.Outcome)
	if Unsuccessful(d.Outcome) {
		end = style.Bad(end)
	}
	fmt.Fprintf(&out, "%s after %s: %s\n\n", end, table.Seconds(d.Seconds), Changed(d.Changed))
	s := printer{out: &out, began: d.Started, lines: lines, style: style}
	for _, e := range d.Entries {
		s.entry(e)
	}
	for _, text := range d.Errors {
		s.error(text)
	}
	_, err := io.WriteString(to, out.String())
	return err
}

type printer struct {
	out   *strings.Builder
	began time.Time
	lines bool
	style table.Style
}

// line writes one entry. The columns are wide enough for a run of several hours and for "ZooKeeper zookeeper",
// as in the progress output of ops up.
func (s printer) line(at time.Time, who, what string) {
	fmt.Fprintf(s.out, "%s %-20s %s\n", s.style.Faint(fmt.Sprintf("%8.1fs", at.Sub(s.began).Seconds())), table.Clean(who), what)
}

func (s printer) entry(e runlog.Entry) {
	switch {
	case e.Work != nil && e.Work.Error != "":
		s.line(e.At, e.Resource, s.style.Bad(string(e.Work.Action)+" failed")+s.took(e.Work.Seconds))
	case e.Work != nil && e.Work.Ended:
		s.line(e.At, e.Resource, string(e.Work.Action)+" done"+s.took(e.Work.Seconds))
	case e.Work != nil:
		s.line(e.At, e.Resource, string(e.Work.Action))
	case e.Step != nil:
		s.line(e.At, cmp.Or(e.Step.Machine, cluster), table.Clean(e.Step.String())+s.took(e.Step.Seconds))
		s.diff(e.Step.Diff)
	case e.Gate != nil:
		s.gate(e)
	case e.Failure != nil:
		s.failure(e)
	case e.Receipt != nil:
		s.line(e.At, e.Resource, "receipt: "+e.Receipt.String())
	case e.Warning != "":
		s.line(e.At, e.Resource, "warning: "+table.Clean(e.Warning))
	}
}

// cluster is the label for steps that do not belong to a particular machine.
const cluster = "cluster"

func (s printer) took(seconds float64) string {
	return s.style.Faint(" [" + table.Seconds(seconds) + "]")
}

func (s printer) gate(e runlog.Entry) {
	g := e.Gate
	text := string(g.Gate)
	if len(g.Batch) > 0 {
		text += fmt.Sprintf(" (batch of %d)", len(g.Batch))
	}
	switch g.Phase {
	case rollout.Started:
		if g.Gate == rollout.Switch {
			text += ": started to change or restart services"
		}
		s.line(e.At, cmp.Or(g.Machine, cluster), text)
		return
	case rollout.Waiting:
		text += ": " + table.Clean(g.Reason)
	case rollout.Failed:
		text = s.style.Bad(text+" failed: ") + table.Clean(g.Reason)
	}
	s.line(e.At, cmp.Or(g.Machine, cluster), text+s.took(g.Seconds))
}

// trial is the name of the step that validates new files before a service is stopped.
const trial = "try"

func (s printer) failure(e runlog.Entry) {
	f := e.Failure
	text := s.style.Bad("failed")
	if f.Interrupted {
		text = "interrupted"
	}
	switch {
	case f.Step == trial && f.Interrupted:
		text += " while validating the new files, before any service was changed"
	case f.Step != "":
		text += ": " + table.Clean(f.Step)
	}
	if f.ExitCode != nil {
		text += fmt.Sprintf(", exit code %d", *f.ExitCode)
	}
	s.line(e.At, cmp.Or(f.Machine, e.Resource), text)
	if f.Interrupted {
		return
	}
	for line := range strings.Lines(cmp.Or(f.Stderr, f.Error)) {
		fmt.Fprintf(s.out, "%31s%s\n", "", table.Clean(line))
	}
}

func (s printer) error(text string) {
	for line := range strings.Lines(text) {
		fmt.Fprintf(s.out, "%s%s\n", s.style.Bad("error: "), table.Clean(line))
	}
}

func (s printer) diff(text string) {
	if !s.lines {
		return
	}
	for line := range strings.Lines(text) {
		fmt.Fprintf(s.out, "%31s%s\n", "", table.Printable(line))
	}
}
