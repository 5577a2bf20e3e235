// Package preflight formats the results of the preflight checks.
package preflight

import (
	"fmt"
	"io"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
	"weir/provision/preflight"
)

// WriteTable writes the report in human-readable form. Each check gets one line, followed by its findings, with
// the expected value and a suggested fix, and then its evidence.
func WriteTable(w io.Writer, r preflight.Report, style table.Style) error {
	var out strings.Builder
	for _, c := range r.Checks {
		fmt.Fprintf(&out, "%s  %-14s%s\n", sign(c.Outcome, style), c.Name, c.Title)
		for _, f := range mergeFindings(c.Findings) {
			writeFinding(&out, f, style)
		}
		for _, line := range grouped(c.Evidence) {
			out.WriteString("         " + style.Faint(table.Clean(line)) + "\n")
		}
	}
	out.WriteString("\n" + summaryLine(r, style) + "\n")
	_, err := io.WriteString(w, out.String())
	return err
}

// grouped formats the notes, combining identical notes from several machines into one line.
func grouped(notes []preflight.Note) []string {
	var lines []string
	for _, same := range table.Group(notes, func(n preflight.Note) string { return n.Text }) {
		line := same[0].Text
		if who := machines(same, func(n preflight.Note) string { return n.Machine }); who != "" {
			line = who + ": " + line
		}
		lines = append(lines, line)
	}
	return lines
}

func machines[T any](of []T, name func(T) string) string {
	var names []string
	for _, one := range of {
		names = append(names, name(one))
	}
	return strings.Join(names, ", ")
}

// mergeFindings combines identical findings from several machines into one finding that names all of them.
func mergeFindings(findings []preflight.Finding) []preflight.Finding {
	var all []preflight.Finding
	for _, same := range table.Group(findings, func(f preflight.Finding) string {
		return strings.Join([]string{string(f.Severity), f.Found, f.Expected, f.Evidence, f.Next}, "\n")
	}) {
		f := same[0]
		f.Machine = machines(same, func(f preflight.Finding) string { return f.Machine })
		all = append(all, f)
	}
	return all
}

// Advice returns one line per recommendation, with the machines, the finding and the suggested fix.
func Advice(r preflight.Report) []string {
	var lines []string
	for _, f := range mergeFindings(r.Findings(preflight.Advise)) {
		lines = append(lines, table.Clean(f.Machine+": "+f.Found+"; "+f.Next))
	}
	return lines
}

func writeFinding(out *strings.Builder, f preflight.Finding, style table.Style) {
	found := table.Clean(f.Machine + ": " + f.Found)
	if f.Severity == preflight.Refuse {
		found = style.Bad(found)
	}
	fmt.Fprintf(out, "         %s\n", found)
	for _, line := range []struct{ label, text string }{{"expected", f.Expected}, {"evidence", f.Evidence}, {"next", f.Next}} {
		if line.text != "" {
			fmt.Fprintf(out, "           %-9s %s\n", line.label, table.Clean(line.text))
		}
	}
}

func sign(o preflight.Outcome, style table.Style) string {
	plain := map[preflight.Outcome]string{
		preflight.OK: "ok     ", preflight.Advised: "advice ", preflight.Refused: "FAILED ", preflight.Skipped: "skipped",
	}[o]
	if style.Unicode {
		plain = map[preflight.Outcome]string{
			preflight.OK: "✓      ", preflight.Advised: "!      ", preflight.Refused: "✗      ", preflight.Skipped: "-      ",
		}[o]
	}
	switch o {
	case preflight.OK:
		return style.Good(plain)
	case preflight.Refused:
		return style.Bad(plain)
	}
	return style.Faint(plain)
}

// summaryLine returns the last line of the report.
func summaryLine(r preflight.Report, style table.Style) string {
	refused, advised := len(mergeFindings(r.Findings(preflight.Refuse))), len(mergeFindings(r.Findings(preflight.Advise)))
	counts := fmt.Sprintf("%s, %s, %d checks in %s", phrase.Count(refused, "error"), phrase.Count(advised, "recommendation", "recommendations"), len(r.Checks), table.Seconds(r.Seconds))
	word := style.Good("ready")
	if !r.Fit {
		word = style.Bad("NOT ready")
	}
	return fmt.Sprintf("the machines of cluster %s are %s: %s", table.Clean(r.Cluster), word, counts)
}
