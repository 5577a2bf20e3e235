package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/review"
	"weir/ops/internal/ui/markdown"
	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
)

// caveat ends every summary.
const caveat = "Only files were compared. `ops preview` shows the plan for the running cluster."

// section is one heading of a summary. A difference appears under every heading that applies.
type section struct {
	title string
	lines []string
}

// sections returns the headings that have entries, the most serious first.
func sections(s review.Summary) (all []section) {
	for _, heading := range []struct {
		title    string
		includes func(d review.Difference) bool
		first    []string
	}{
		{"Unknown effect", func(d review.Difference) bool { return d.Unknown }, nil},
		{"Refused on a running cluster", func(d review.Difference) bool { return d.Effect == config.Refused }, nil},
		{"Can delete or expire data", func(d review.Difference) bool { return !d.Unknown && d.Data }, nil},
		{"Access", func(d review.Difference) bool { return !d.Unknown && d.Access }, nil},
		{"Restarts", func(d review.Difference) bool { return d.Effect != "unknown" && d.Restarts }, serviceLines(s)},
		{"Other changes", func(d review.Difference) bool { return !d.NeedsReview() && !d.Restarts }, nil},
	} {
		included := slices.DeleteFunc(slices.Clone(s.Differences), func(d review.Difference) bool {
			return !heading.includes(d)
		})
		if lines := append(heading.first, differenceLines(included)...); len(lines) > 0 {
			all = append(all, section{heading.title, lines})
		}
	}
	return all
}

func serviceLines(s review.Summary) (lines []string) {
	for _, v := range s.Services {
		lines = append(lines, fmt.Sprintf("%s %s on %s", v.Action, v.Unit, strings.Join(v.Machines, ", ")))
		for _, step := range v.Pacing {
			lines = append(lines, "  "+table.Clean(step))
		}
	}
	return lines
}

// differenceLines returns a line for each difference. Consecutive differences that share a note are followed by it once.
func differenceLines(all []review.Difference) (lines []string) {
	for i, d := range all {
		line := d.Action + " " + table.Clean(d.Key)
		switch {
		case d.From+d.To == "":
		case d.Action == "change":
			line += ": " + value(d.From) + " -> " + value(d.To)
		default:
			line += ": " + value(d.From+d.To)
		}
		lines = append(lines, line)
		if d.Note != "" && (i+1 == len(all) || all[i+1].Note != d.Note) {
			lines = append(lines, "  note: "+table.Clean(d.Note))
		}
	}
	return lines
}

// value is never shortened, because the change may be at its end.
func value(text string) string { return cmp.Or(table.Clean(text), "(unset)") }

// headline describes a document that has no error. It contains no text from the files or from the ref.
func headline(d Document) string {
	text := "Pulumi." + d.Stack + ".yaml is valid"
	if d.Summary == nil {
		return text + "."
	}
	changes := "no changes"
	if n := len(d.Summary.Differences); n > 0 {
		changes = phrase.Count(n, "change")
	}
	return fmt.Sprintf("%s, and has %s since commit %.8s.", text, changes, d.Commit)
}

// Text returns the document for a terminal, without its error and warnings.
func Text(d Document, style table.Style) string {
	if d.Error != "" {
		return ""
	}
	text := headline(d) + "\n"
	if d.Summary == nil {
		return text
	}
	for _, s := range sections(*d.Summary) {
		text += "\n" + s.title + ":\n  " + strings.Join(s.lines, "\n  ") + "\n"
	}
	return text + "\n" + style.Faint(caveat) + "\n"
}

// Markdown returns the document as a pull request comment. All text from the files is in code blocks.
func Markdown(d Document) string {
	var all []section
	text := "### Stack `" + strings.ReplaceAll(table.Clean(d.Stack), "`", "") + "`\n\n"
	if d.Error != "" {
		all = append(all, section{title: "Validation failed", lines: strings.Split(d.Error, "\n")})
	} else {
		text += headline(d) + "\n\n"
	}
	if d.Summary != nil {
		all = append(all, sections(*d.Summary)...)
	}
	if len(d.Warnings) > 0 {
		warnings := section{title: "Warnings"}
		for _, w := range d.Warnings {
			warnings.lines = append(warnings.lines, w.String())
		}
		all = append(all, warnings)
	}
	for _, s := range all { // each section gets a share of the limit, so that a long one cannot hide another
		text += "**" + s.title + "**\n\n" + markdown.Fenced(truncated(s.lines, markdown.Limit/len(all)))
	}
	if d.Summary != nil {
		text += caveat + "\n"
	}
	return text
}

// truncated joins the lines that fit into limit bytes, followed by the number of omitted lines. It never shortens a line,
// and a long one does not hide those after it.
func truncated(lines []string, limit int) string {
	var text strings.Builder
	omitted := 0
	for _, line := range lines {
		if text.Len()+len(line) >= limit {
			omitted++
		} else {
			text.WriteString(table.Printable(line) + "\n")
		}
	}
	if omitted > 0 {
		fmt.Fprintf(&text, "... %s omitted; run `ops validate` to see all", phrase.Count(omitted, "line"))
	}
	return text.String()
}
