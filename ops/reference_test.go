package main

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/internal/app"
	"weir/ops/internal/root"
	"weir/testenv/golden"
)

// reference is the path of the command reference.
const reference = "../docs/reference/ops.md"

// The reference is generated from the commands' help text, so that it stays up to date.
func TestCommandReferenceIsUpToDate(t *testing.T) {
	t.Setenv("PULUMI_STACK", "") // keep the local default out of the page
	t.Setenv("PULUMI_HOME", t.TempDir())
	root := root.New(&app.App{Console: app.NewConsole(strings.NewReader(""), io.Discard, io.Discard)})
	var page bytes.Buffer
	writeReference(&page, root)
	golden.File(t, reference, page.String())
}

// markdownEscaper escapes characters that Markdown would interpret.
var markdownEscaper = strings.NewReplacer("<", `\<`, "|", `\|`)

// helpMarkdown converts help text to Markdown. Indented paragraphs become code blocks, which keeps their columns aligned.
func helpMarkdown(text string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		if strings.HasPrefix(p, "  ") {
			paragraphs[i] = "```\n" + p + "\n```"
		} else {
			paragraphs[i] = markdownEscaper.Replace(p)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

func writeReference(to io.Writer, root *cobra.Command) {
	fmt.Fprintf(to, "<!-- Generated from the commands' help text. To regenerate it, run: go test ./ops -run Reference -update -->\n\n")
	fmt.Fprintf(to, "# ops\n\n%s\n\n", helpMarkdown(root.Long))
	for _, g := range root.Groups() {
		fmt.Fprintf(to, "| %s | Description |\n|---|---|\n", g.ID)
		for _, c := range descendants(root) {
			if groupOf(c) == g.ID {
				fmt.Fprintf(to, "| [%s](#%s) | %s |\n", c.CommandPath(), strings.ReplaceAll(c.CommandPath(), " ", "-"), c.Short)
			}
		}
		fmt.Fprintln(to)
	}
	fmt.Fprint(to, "All commands accept these flags:\n\n")
	writeFlags(to, root.PersistentFlags())
	for _, c := range descendants(root) {
		writeCommand(to, c)
	}
}

// descendants returns the subcommands of c in depth-first order, without former names and help topics.
func descendants(c *cobra.Command) (all []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			all = append(append(all, sub), descendants(sub)...)
		}
	}
	return all
}

// groupOf returns the group of a command, or of its nearest ancestor that has one.
func groupOf(c *cobra.Command) string {
	for c.GroupID == "" && c.HasParent() {
		c = c.Parent()
	}
	return c.GroupID
}

func writeCommand(to io.Writer, c *cobra.Command) {
	c.InitDefaultHelpFlag()
	text := c.Long
	if text == "" {
		text = c.Short + "."
	}
	fmt.Fprintf(to, "\n## %s\n\n%s\n\n```\n%s\n```\n", c.CommandPath(), helpMarkdown(text), c.UseLine())
	if c.Example != "" {
		fmt.Fprintf(to, "\nExamples:\n\n```\n%s\n```\n", c.Example)
	}
	if own := c.NonInheritedFlags(); hasVisibleFlags(own) {
		fmt.Fprintln(to)
		writeFlags(to, own)
	}
}

func writeFlags(to io.Writer, flags *pflag.FlagSet) {
	fmt.Fprint(to, "| Flag | Default | Description |\n|---|---|---|\n")
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		kind, usage := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + kind)
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		fmt.Fprintf(to, "| `%s` | %s | %s |\n", name, shownDefault(f), markdownEscaper.Replace(usage))
	})
}

// shownDefault formats a flag's default value, omitting zero values.
func shownDefault(f *pflag.Flag) string {
	switch f.DefValue {
	case "", "[]", "0", "0s", "false":
		return ""
	}
	return "`" + f.DefValue + "`"
}

// hasVisibleFlags reports whether there are any visible flags besides --help.
func hasVisibleFlags(flags *pflag.FlagSet) (own bool) {
	flags.VisitAll(func(f *pflag.Flag) { own = own || !f.Hidden && f.Name != "help" })
	return own
}
