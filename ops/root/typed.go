package root

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"weir/ops/app"
	"weir/ops/ui"
	"weir/provision/programs"
)

// mentioned matches a command of ops in a text, up to the end of its clause.
var mentioned = regexp.MustCompile(`(?:\bbin/)?\bops ([a-z][a-z -]*[a-z])(?:[^;:,\n]|,[^ ])*`)

// Commands that take a stack. Those of the first list take an inventory file too.
var (
	aboutMachines = []string{"status", "verify", "topic", "balance", "group", "config", "acl", "describe", "console", "roll", "logs", "ssh", "exec", "job", "bench", "top", "open", "fault", "quorum"}
	aboutStacks   = []string{"up", "preview", "drift", "refresh", "down", "user", "migrate", "runs", "env", "secret", "adopt", "recover", "preflight", "doctor", "support-bundle", "inventory", "certificate", "state"}
)

// completed adds the stack to the commands of ops in a text, so that they work as printed.
func expandCommands(a *app.App, text string) string {
	if !mentioned.MatchString(text) { // what follows reads files
		return text
	}
	option, root := a.StackOption(), New(&app.App{Console: &ui.Console{}})
	text = mentioned.ReplaceAllStringFunc(text, func(clause string) string {
		words := strings.Fields(mentioned.FindStringSubmatch(clause)[1])
		command, rest, err := root.Find(words)
		ours := slices.Contains(aboutMachines, words[0]) || a.Inventory == "" && slices.Contains(aboutStacks, words[0])
		if err != nil || !ours || command.HasSubCommands() && command.Name() != "runs" || strings.Contains(clause, "--stack") || strings.Contains(clause, "--inventory") {
			return clause
		}
		verb := strings.Join(words[:len(words)-len(rest)], " ")
		_, args, _ := strings.Cut(clause, "ops "+verb)
		return inCheckout + verb + option + args
	})
	if installed() {
		return strings.ReplaceAll(text, inCheckout, "ops ")
	}
	return text
}

// inCheckout begins a command if ops was built in the project's directory.
const inCheckout = "bin/ops "

// installed reports whether ops runs from the directory of an installed package.
func installed() bool {
	root, err := filepath.Abs(app.ProjectDir())
	return err == nil && programs.Dir(root) != filepath.Join(root, "bin")
}
