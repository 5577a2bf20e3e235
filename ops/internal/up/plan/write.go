package plan

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"weir/ops/internal/ui/markdown"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/message/hint"
)

// Write writes the document in human-readable form: a summary, followed by each resource in execution order
// with its machines, steps and file diffs. For a newly installed component, it only shows the length of each
// file unless all is true, because a first installation has about 800 lines.
func Write(to io.Writer, d Document, style table.Style, all bool) error {
	w := writer{style: style, seen: map[string]string{}, all: all}
	w.out.WriteString(drainText(d.Drain, style))
	w.summary(d)
	w.out.WriteString(movesText(d.Drain, style))
	for _, r := range d.Resources {
		w.out.WriteString("\n")
		w.resource(r)
	}
	w.out.WriteString(rebalanceText(d.Rebalance, style))
	if w.short {
		w.out.WriteString("\n" + style.Faint("use --diff to show the contents of new files") + "\n")
	}
	_, err := io.WriteString(to, w.out.String())
	return err
}

// WriteMarkdown writes the document as a pull request comment, with any error, the summary, and the full plan
// in a collapsed section.
func WriteMarkdown(to io.Writer, d Document, all bool) error {
	var short, long strings.Builder
	if err := errors.Join(WriteSummary(&short, d, table.Style{}), Write(&long, d, table.Style{}, all)); err != nil {
		return err
	}
	var out strings.Builder
	fmt.Fprintf(&out, "### Stack %s\n\n", d.Stack)
	if d.Error != "" {
		out.WriteString("`ops up` would fail without making any changes:\n\n" + markdown.Fenced(d.Error))
	}
	if d.Error == "" || len(d.Resources) > 0 {
		out.WriteString(markdown.Fenced(drainText(d.Drain, table.Style{}) + short.String()))
	}
	for _, w := range d.Warnings {
		out.WriteString(markdown.Fenced("warning: " + w))
	}
	if len(d.Resources) > 0 {
		text := long.String()
		if runes := []rune(text); len(runes) > markdown.Limit-out.Len() {
			text = string(runes[:max(0, markdown.Limit-out.Len())]) + "\n... truncated; run `ops preview` to see the full plan\n"
		}
		out.WriteString("<details><summary>Full plan</summary>\n\n" + markdown.Fenced(text) + "</details>\n")
	}
	_, err := io.WriteString(to, out.String())
	return err
}

type writer struct {
	out   strings.Builder
	style table.Style
	// seen maps each diff and error that has been shown to the machine that it was shown for.
	seen map[string]string
	// all shows the contents of every file. short is set once any file's contents have been omitted.
	all, short bool
}

func (w *writer) line(depth int, text string) {
	fmt.Fprintf(&w.out, "%s%s\n", strings.Repeat("  ", depth), text)
}

// action colors the verb at the start of a step or resource line.
func (w *writer) action(word string) string {
	switch word {
	case "create", "start", "enable":
		return w.style.Good(word)
	case "remove", "restart", "stop", "replace":
		return w.style.Bad(word)
	}
	return word
}

func (w *writer) resource(r Resource) {
	w.line(0, fmt.Sprintf("%s %s %s", w.action(string(r.Action)), r.Type, table.Clean(r.Name)))
	for _, note := range []string{r.Unknown, r.Note} {
		if note != "" {
			w.line(1, "note: "+table.Clean(note))
		}
	}
	if r.Unknown+r.Note == "" && len(r.Machines) > 0 && r.Plan.Empty() && !stepsUnknown(r.Machines) {
		w.line(1, w.style.Faint("state update only; no changes on the machines"))
	}
	for _, m := range r.Machines {
		w.machine(m)
	}
	w.order(r.Order)
}

// stepsUnknown reports whether the steps of any machine could not be determined.
func stepsUnknown(machines []fleet.MachinePlan) bool {
	for _, m := range machines {
		if m.Unreachable+m.Refused+m.Later != "" {
			return true
		}
	}
	return false
}

func (w *writer) machine(m fleet.MachinePlan) {
	if len(m.Steps) == 0 && m.Unreachable+m.Refused+m.Later == "" {
		return
	}
	depth := 1
	if m.Machine != "" {
		w.line(1, table.Clean(m.Machine))
		depth = 2
	}
	switch {
	case m.Unreachable != "" && w.seen[m.Unreachable] != "":
		w.line(depth, w.style.Bad("not inspected")+" (see above)")
	case m.Unreachable != "":
		w.seen[m.Unreachable] = m.Machine
		w.line(depth, w.style.Bad("not inspected: ")+table.Clean(m.Unreachable))
	case m.Later != "":
		w.line(depth, "deferred: "+table.Clean(m.Later))
	case m.Refused != "":
		w.line(depth, w.style.Bad("refused: ")+table.Clean(m.Refused))
	case m.Assumed != "":
		w.line(depth, w.style.Faint(table.Clean(m.Assumed)))
	}
	first := m.IsNew()
	for _, s := range m.Steps {
		if first && !w.all && s.Action == machine.Create && s.Diff != "" {
			s.Diff, w.short = "", w.short || s.Kind == "file"
		}
		w.step(depth, m.Machine, s)
	}
}

func (w *writer) step(depth int, on string, s machine.Step) {
	text := w.action(string(s.Action)) + " " + machine.Noun(s.Kind) + " " + table.Clean(s.Target)
	if s.Detail != "" {
		text += " (" + table.Clean(s.Detail) + ")"
	}
	if s.Secret {
		text += " (secret, contents hidden)"
	}
	if s.Kind == "mark" || s.Kind == "manifest" { // bookkeeping for later runs
		w.line(depth, w.style.Faint(table.Clean(s.String())))
		return
	}
	w.line(depth, text)
	w.difference(depth+1, on, s)
}

// difference writes a file's diff. A diff that was already shown for another machine is referenced instead of
// repeated.
func (w *writer) difference(depth int, on string, s machine.Step) {
	if s.Diff == "" {
		return
	}
	if before, ok := w.seen[s.Diff]; ok {
		w.line(depth, w.style.Faint("same diff as on "+before))
		return
	}
	w.seen[s.Diff] = on
	for line := range strings.Lines(s.Diff) {
		switch line = table.Printable(line); {
		case strings.HasPrefix(line, "--- "), strings.HasPrefix(line, "+++ "), strings.HasPrefix(line, "@@"):
			line = w.style.Faint(line)
		case strings.HasPrefix(line, "+"):
			line = w.style.Good(line)
		case strings.HasPrefix(line, "-"):
			line = w.style.Bad(line)
		}
		w.line(depth, line)
	}
}

func (w *writer) order(o fleet.Order) {
	if len(o.OneByOne)+len(o.Replaced) == 0 {
		return
	}
	w.line(1, "order")
	if len(o.Steps) > 0 {
		w.line(2, "applies to the last step")
	}
	if len(o.Replaced) > 0 {
		w.line(2, "stop first: "+table.Clean(strings.Join(o.Replaced, ", "))+" (being replaced)")
	}
	if len(o.AtOnce) > 0 {
		w.line(2, "first, in parallel: "+table.Clean(strings.Join(o.AtOnce, ", ")))
	}
	for i, batch := range rollout.Batches(o.OneByOne) {
		machines, remark := batch.Describe()
		text := fmt.Sprintf("%d. %s", i+1, table.Clean(machines))
		if remark != "" {
			text += "  (" + table.Clean(remark) + ")"
		}
		w.line(2, text)
	}
	if o.Unknown != "" {
		cause, hints := hint.Split(o.Unknown)
		w.line(2, w.style.Bad("cannot determine the order yet: ")+table.Clean(cause))
		for _, next := range hints {
			w.line(2, hint.Line(table.Clean(next)))
		}
	}
	for _, line := range o.Gates.Lines(table.Clean) {
		w.line(2, line)
	}
}
