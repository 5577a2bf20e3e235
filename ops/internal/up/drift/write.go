package drift

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/connect/connector"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/message/phrase"
)

// WriteText writes the report in human-readable form: one line per difference, followed by its diff if there is
// one, and a summary at the end.
func WriteText(w io.Writer, r Report, style table.Style) error {
	var out strings.Builder
	for _, m := range r.Machines {
		if m.Unreachable != "" {
			fmt.Fprintf(&out, "%s  %s\n", table.Clean(m.Name), style.Bad("could not be inspected: "+table.Clean(m.Unreachable)))
		}
		for _, d := range m.Differences {
			write(&out, m.Name, d, style)
		}
	}
	for _, d := range r.Cluster {
		write(&out, "cluster", d, style)
	}
	if out.Len() > 0 {
		out.WriteString("\n")
	}
	out.WriteString(summaryLine(r, style) + "\n")
	_, err := io.WriteString(w, out.String())
	return err
}

func write(out *strings.Builder, name string, d Difference, style table.Style) {
	fmt.Fprintf(out, "%s  %s %s: %s%s\n", table.Clean(name), table.Clean(machine.Noun(d.Kind)), table.Clean(d.Target),
		style.Bad(table.Clean(d.Found)), style.Faint("; expected "+table.Clean(d.Expected)))
	for line := range strings.Lines(d.Diff) {
		out.WriteString("    " + diffLine(strings.TrimSuffix(line, "\n"), style) + "\n")
	}
}

// diffLine colors added and removed lines. It sanitizes the text, which comes from a machine, but preserves its
// indentation.
func diffLine(line string, style table.Style) string {
	if line == "" {
		return ""
	}
	sign, text := line[:1], line[1:]
	indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]
	text = sign + indent + table.Clean(text)
	switch sign {
	case "+":
		return style.Good(text)
	case "-":
		return style.Bad(text)
	}
	return style.Faint(text)
}

// summaryLine returns the last line of the report.
func summaryLine(r Report, style table.Style) string {
	unreachable := 0
	for _, m := range r.Machines {
		if m.Unreachable != "" {
			unreachable++
		}
	}
	name := "stack " + table.Clean(r.Stack)
	hint := "to correct the drift, run `ops repair --stack " + table.Clean(r.Stack) + "`"
	if slices.ContainsFunc(r.Cluster, func(d Difference) bool { return d.needsRevert }) {
		hint = "to correct the drift, run `ops repair --revert-topics --stack " + table.Clean(r.Stack) + "`"
	}
	if r.hasWrongMount() {
		hint = "mount the data disks first (" + mount.Manual + "); then, " + hint
	}
	for _, topic := range r.grown {
		hint += fmt.Sprintf("; first declare %d partitions for topic %s in the stack file and run `ops up`, because Kafka cannot remove partitions",
			topic.partitions, table.Clean(topic.name))
	}
	undeclared, stay := 0, []string{}
	for _, one := range []struct{ expected, text string }{
		{Undeclared, "remove undeclared ACLs with `ops acl delete --stack " + table.Clean(r.Stack) + "`"},
		{Unknown, "remove undeclared users with `ops user delete NAME --stack " + table.Clean(r.Stack) + "`"},
		{Unlimited, "remove undeclared quotas with `ops quota delete --stack " + table.Clean(r.Stack) + "`"},
		{connector.Undeclared, "declare undeclared connectors, or remove them with `ops connector delete NAME --stack " + table.Clean(r.Stack) + "`"},
		{UndeclaredSetting, "remove undeclared settings with `ops config set broker ID --unset SETTING --stack " + table.Clean(r.Stack) + "`"},
	} {
		n := len(slices.DeleteFunc(slices.Clone(r.Cluster), func(d Difference) bool { return d.Expected != one.expected }))
		if undeclared += n; n > 0 {
			stay = append(stay, one.text)
		}
	}
	if undeclared > 0 && undeclared == r.Count() {
		hint = strings.Join(stay, "; ")
	} else {
		hint = strings.Join(append([]string{hint}, stay...), "; ")
	}
	switch n := r.Count(); {
	case !r.Drifted:
		return fmt.Sprintf("%s: %s on %s", name, style.Good("no drift"), phrase.Count(len(r.Machines), "machine"))
	case n == 0:
		return fmt.Sprintf("%s: %s", name, style.Bad(phrase.Count(unreachable, "machine")+" could not be inspected"))
	case unreachable > 0:
		return fmt.Sprintf("%s: %s, and %s could not be inspected; %s", name, style.Bad(phrase.Count(n, "difference")), phrase.Count(unreachable, "machine"), hint)
	default:
		return fmt.Sprintf("%s: %s; %s", name, style.Bad(phrase.Count(n, "difference")), hint)
	}
}

func (r Report) hasWrongMount() bool {
	return slices.ContainsFunc(r.Machines, func(m Machine) bool {
		return slices.ContainsFunc(m.Differences, func(d Difference) bool { return mount.IsExpectation(d.Expected) })
	})
}
