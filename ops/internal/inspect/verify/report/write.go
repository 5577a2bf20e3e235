package report

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
)

// WriteTable writes the report as human-readable text: one line per check, followed by the findings and
// evidence of each failed check. The checks of undeclared components share the last line.
func WriteTable(w io.Writer, r Report, style table.Style) error { return write(w, r, style, false) }

// WriteWide is like WriteTable, but includes a line and the evidence for every check.
func WriteWide(w io.Writer, r Report, style table.Style) error { return write(w, r, style, true) }

func write(w io.Writer, r Report, style table.Style, wide bool) error {
	var out strings.Builder
	var undeclared []string
	for _, c := range r.Checks {
		if c.Undeclared && !wide {
			undeclared = append(undeclared, c.Name)
		} else {
			writeCheck(&out, c, style, wide)
		}
	}
	if len(undeclared) > 0 {
		fmt.Fprintf(&out, "%s  %s\n", sign(Skipped, style), style.Faint("not declared: "+strings.Join(undeclared, ", ")))
	}
	if out.Len() > 0 {
		out.WriteString("\n")
	}
	out.WriteString(summaryLine(r, style) + "\n")
	_, err := io.WriteString(w, out.String())
	return err
}

func writeCheck(out *strings.Builder, c Result, style table.Style, wide bool) {
	head := fmt.Sprintf("%s  %-10s", sign(c.tableOutcome(), style), c.Name)
	if c.Outcome == Skipped {
		fmt.Fprintf(out, "%s%9s  %s\n", head, "", style.Faint(table.Clean(c.Reason)))
		return
	}
	text := c.Summary
	if c.Outcome == Failed || text == "" {
		text = c.Title
	}
	if c.tableOutcome() == warned {
		text = "needs attention, but does not fail the update"
	}
	findings, causedBy := c.Findings, ""
	if !wide {
		findings, causedBy = WithoutConsequences(c.Findings)
	}
	if causedBy != "" && len(findings) == 0 {
		text = causedBy
	}
	fmt.Fprintf(out, "%s%9s  %s\n", head, table.Seconds(c.Seconds), table.Clean(text))
	for _, f := range Merge(findings) {
		writeFinding(out, f, style)
	}
	if causedBy != "" && len(findings) > 0 {
		out.WriteString("      " + style.Faint(table.Clean(causedBy)) + "\n")
	}
	for _, w := range c.MergedWarnings() {
		out.WriteString("      " + style.Bad("warning") + ": " + table.Clean(w) + "\n")
	}
	if !wide && (c.Outcome == OK || causedBy != "" && len(findings) == 0) {
		return
	}
	for _, e := range c.Evidence {
		out.WriteString("      " + style.Faint(table.Clean(e)) + "\n")
	}
}

// WithoutConsequences removes the findings that are caused by failed machines or brokers. It returns the
// remaining findings and a description of the causes.
func WithoutConsequences(findings []Finding) (rest []Finding, causedBy string) {
	machines := map[string][]string{}
	for _, f := range findings {
		if f.Follows != "" {
			machines[f.From] = append(machines[f.From], strings.Split(f.Follows, ", ")...)
		} else {
			rest = append(rest, f)
		}
	}
	var causes []string
	for _, from := range slices.Sorted(maps.Keys(machines)) {
		names := slices.Sorted(slices.Values(machines[from]))
		causes = append(causes, "caused by "+from+": "+strings.Join(slices.Compact(names), ", "))
	}
	return rest, strings.Join(causes, "; ")
}

// Merge merges findings that differ only by machine or topic into one finding that lists them all.
func Merge(findings []Finding) []Finding {
	var all []Finding
	for _, same := range table.Group(findings, func(f Finding) string { return f.Machine + "\n" + f.withoutTopic() }) {
		f := same[0]
		var topics []string
		for _, other := range same {
			topics = append(topics, other.Topic)
		}
		f.Found += extraTopics(topics)
		all = append(all, f)
	}
	joined := all[:0]
	for _, same := range table.Group(all, func(f Finding) string { return strings.Join([]string{f.Found, f.Expected, f.Next}, "\n") }) {
		f := same[0]
		for _, other := range same[1:] {
			f.Machine += ", " + other.Machine
		}
		joined = append(joined, f)
	}
	return joined
}

func (f Finding) withoutTopic() string { return without(f.Topic, f.Found+"\n"+f.Expected+"\n"+f.Next) }

// without masks the topic name in text, so that texts about different topics can be compared.
func without(topic, text string) string {
	if topic == "" {
		return text
	}
	return strings.ReplaceAll(text, topic, "\x00")
}

// maxExtraTopics limits how many topics are listed after the first one.
const maxExtraTopics = 3

// extraTopics returns a suffix that lists all topics except the first.
func extraTopics(topics []string) string {
	topics = slices.Compact(topics)
	if len(topics) < 2 {
		return ""
	}
	return " (also applies to " + phrase.JoinTruncated(topics[1:], maxExtraTopics) + ")"
}

// MergedWarnings returns each distinct warning once, with the topics it applies to.
func (c Result) MergedWarnings() (all []string) {
	type warning struct{ text, topic string }
	var each []warning
	for i, text := range c.Warnings {
		w := warning{text: text}
		if i < len(c.WarnedOf) {
			w.topic = c.WarnedOf[i]
		}
		each = append(each, w)
	}
	for _, same := range table.Group(each, func(w warning) string { return without(w.topic, w.text) }) {
		var topics []string
		for _, w := range same {
			topics = append(topics, w.topic)
		}
		all = append(all, same[0].text+extraTopics(topics))
	}
	return all
}

func writeFinding(out *strings.Builder, f Finding, style table.Style) {
	found := table.Clean(f.Found)
	if f.Machine != "" {
		found = table.Clean(f.Machine) + ": " + found
	}
	fmt.Fprintf(out, "      %s\n", style.Bad(found))
	fmt.Fprintf(out, "        expected  %s\n", table.Clean(f.Expected))
	fmt.Fprintf(out, "        next      %s\n", table.Clean(f.Next))
}

func (c Result) tableOutcome() Outcome {
	if c.Outcome == OK && c.Tolerated {
		return warned
	}
	return c.displayOutcome()
}

func sign(o Outcome, style table.Style) string {
	plain := map[Outcome]string{OK: "ok     ", Failed: "FAILED ", Skipped: "skipped", unknown: "unknown", warned: "warning"}[o]
	if style.Unicode {
		plain = map[Outcome]string{OK: "✓", Failed: "✗", Skipped: "-", unknown: "?", warned: "!"}[o]
	}
	switch o {
	case OK:
		return style.Good(plain)
	case Failed, warned:
		return style.Bad(plain)
	}
	return style.Faint(plain)
}

// summaryLine returns the last line of the report, which states the cluster's overall health.
func summaryLine(r Report, style table.Style) string {
	counts := map[Outcome]int{}
	for _, c := range r.Checks {
		counts[c.tableOutcome()]++
	}
	took := fmt.Sprintf("%d ok, %d failed, %d skipped in %s", counts[OK], counts[Failed], counts[Skipped], table.Seconds(r.Seconds))
	if n := counts[unknown]; n > 0 {
		took = fmt.Sprintf("%d unknown, %s", n, took)
	}
	if n := counts[warned]; n > 0 {
		took = fmt.Sprintf("%d with warnings, %s", n, took)
	}
	if r.Usage {
		return style.Bad(table.Clean(r.Error))
	}
	h := r.Health()
	if h.State != Undetermined {
		h.Summary = took
	}
	return h.Line(style)
}
