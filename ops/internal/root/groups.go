package root

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/access"
	"weir/ops/internal/app"
	"weir/ops/internal/components"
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

// subject is a group of commands in the help.
type subject struct {
	title    string
	commands []*cobra.Command
}

// addCommands adds all commands to root, in groups.
func addCommands(root *cobra.Command, a *app.App) {
	subjects := []subject{
		{"Stack configuration", stacks.Commands(a)},
		{"Cluster changes", append(up.Commands(a), quorum.Commands(a)...)},
		{"Cluster status and diagnostics", inspect.Commands(a)},
	}
	subjects = append(subjects, withComponents(a, subject{"Topics, consumer groups, records and configs", topics.Commands(a)})...)
	for _, subject := range append(subjects,
		subject{"Users and ACLs", access.Commands(a)},
		subject{"Machines and services", machines.Commands(a)},
		subject{"Test clusters", tests.Commands(a)},
		subject{aboutOps, []*cobra.Command{versionCommand(a), manCommand()}},
	) {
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

// withComponents returns general with the components' commands, followed by the groups that components have for themselves.
func withComponents(a *app.App, general subject) []subject {
	var own []subject
	for _, c := range components.All() {
		var commands []*cobra.Command
		for _, name := range slices.Sorted(maps.Keys(c.Commands)) {
			commands = append(commands, c.Commands[name](a))
		}
		if c.CommandGroup == "" {
			general.commands = append(general.commands, commands...)
		} else {
			own = append(own, subject{c.CommandGroup, commands})
		}
	}
	return append([]subject{general}, own...)
}

func componentCommandNames() (all []string) {
	for _, c := range components.All() {
		all = slices.AppendSeq(all, maps.Keys(c.Commands))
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
