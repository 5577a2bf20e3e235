package root

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/access"
	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/connectors"
	"weir/ops/internal/inspect"
	"weir/ops/internal/machines"
	"weir/ops/internal/quorum"
	"weir/ops/internal/stacks"
	"weir/ops/internal/tests"
	"weir/ops/internal/topics"
	"weir/ops/internal/up"
)

// List commands by group in the order in which users need them, rather than alphabetically.
func init() { cobra.EnableCommandSorting = false }

// aboutOps is the group of commands about ops itself, including the ones that cobra adds.
const aboutOps = "Other commands"

// addCommands adds all commands to root, in groups.
func addCommands(root *cobra.Command, a *app.App) {
	for _, subject := range []struct {
		title    string
		commands []*cobra.Command
	}{
		{"Stack configuration", stacks.Commands(a)},
		{"Cluster changes", append(up.Commands(a), quorum.Commands(a)...)},
		{"Cluster status and diagnostics", inspect.Commands(a)},
		{"Topics, consumer groups, records and configs", append(topics.Commands(a), componentCommands(a)...)},
		{"Connectors and mirrors", connectors.Commands(a)},
		{"Users and ACLs", access.Commands(a)},
		{"Machines and services", machines.Commands(a)},
		{"Test clusters", tests.Commands(a)},
		{aboutOps, []*cobra.Command{versionCommand(a), manCommand()}},
	} {
		root.AddGroup(&cobra.Group{ID: subject.title, Title: subject.title + ":"})
		for _, c := range subject.commands {
			c.GroupID = subject.title
		}
		root.AddCommand(subject.commands...)
	}
	root.SetHelpCommandGroupID(aboutOps)
	root.SetCompletionCommandGroupID(aboutOps)
	root.InitDefaultCompletionCmd()
	root.ValidArgsFunction = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return nil, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
}

func componentCommands(a *app.App) (all []*cobra.Command) {
	for _, c := range components.WithCommand() {
		all = append(all, c.Command(a))
	}
	return all
}

func componentCommandNames() (all []string) {
	for _, c := range components.WithCommand() {
		all = append(all, c.Name)
	}
	return all
}

// commandList returns the grouped list of commands as Markdown, for the ops man page.
func commandList(root *cobra.Command) string {
	var text strings.Builder
	for _, g := range root.Groups() {
		fmt.Fprintf(&text, "\n\n# %s\n", strings.ToUpper(g.ID))
		for _, c := range root.Commands() {
			if c.GroupID == g.ID {
				fmt.Fprintf(&text, "\n**%s**\n: %s\n", strings.ReplaceAll(c.CommandPath(), " ", "-"), c.Short)
			}
		}
	}
	return text.String()
}
