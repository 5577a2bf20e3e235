package root

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/access"
	"weir/ops/internal/app"
	"weir/ops/internal/components/backup/backupcmd"
	"weir/ops/internal/components/connect/connectcmd"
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

// otherCommands is the group whose commands the help lists by name only. It includes the ones that cobra adds.
const otherCommands = "Other commands"

// task is a group of commands in the help.
type task struct {
	title    string
	commands []string
}

// tasks places every top-level command. To keep the help short, put a rare command under its noun instead of here.
func tasks() []task {
	return []task{
		{"In an incident, run status, then doctor, and verify after the fix", strings.Fields("status doctor verify logs repair quorum")},
		{"Create and change a cluster", strings.Fields("init adopt validate preview up drift runs down secret stack")},
		{"Operate brokers and machines", strings.Fields("describe config roll maintenance drain balance disk ssh exec")},
		{"Work with topics and clients", strings.Fields("topic group console user acl certificate connector mirror backup test")},
		{otherCommands, strings.Fields("preflight migrate transaction quota support-bundle bench fault version man")},
		{"Run jobs and the demo", strings.Fields("job open top")},
	}
}

// topLevelCommands returns the commands that tasks places.
func topLevelCommands(a *app.App) []*cobra.Command {
	return slices.Concat(stacks.Commands(a), up.Commands(a), quorum.Commands(a), inspect.Commands(a), topics.Commands(a),
		access.Commands(a), machines.Commands(a), tests.Commands(a), []*cobra.Command{
			connectcmd.ConnectorCommand(a), connectcmd.MirrorCommand(a), backupcmd.Command(a), versionCommand(a), manCommand(),
		})
}

// addCommands adds all commands to root, in groups.
func addCommands(root *cobra.Command, a *app.App) {
	byName := map[string]*cobra.Command{}
	for _, c := range topLevelCommands(a) {
		byName[c.Name()] = c
	}
	for _, t := range tasks() {
		root.AddGroup(&cobra.Group{ID: t.title, Title: t.title + ":"})
		for _, name := range t.commands {
			byName[name].GroupID = t.title
			root.AddCommand(byName[name])
		}
	}
	root.SetHelpCommandGroupID(otherCommands)
	root.SetCompletionCommandGroupID(otherCommands)
	root.InitDefaultCompletionCmd()
	root.ValidArgsFunction = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return nil, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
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
