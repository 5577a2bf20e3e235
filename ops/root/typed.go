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

// mentioned matches an ops command in a message, up to the end of its clause.
var mentioned = regexp.MustCompile(`(?:\bbin/)?\bops ([a-z][a-z -]*[a-z])(?:[^;:,\n]|,[^ ])*`)

// Commands that accept --stack. The commands in the first list also accept --inventory.
var (
	aboutMachines = []string{"status", "verify", "topic", "balance", "group", "config", "acl", "describe", "console", "roll", "logs", "ssh", "exec", "job", "bench", "top", "open", "fault", "quorum"}
	aboutStacks   = []string{"up", "preview", "drift", "refresh", "down", "user", "migrate", "runs", "env", "secret", "adopt", "recover", "preflight", "doctor", "support-bundle", "inventory", "certificate", "state"}
)

// expandCommands adds the stack flag to the ops commands mentioned in text, so that they can be run as printed.
func expandCommands(a *app.App, text string) string {
	if !mentioned.MatchString(text) { // fast path: the code below reads files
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

// inCheckout is the command prefix if ops was built in the project directory.
const inCheckout = "bin/ops "

// installed reports whether ops is running from an installed package rather than a checkout.
func installed() bool {
	root, err := filepath.Abs(app.ProjectDir())
	return err == nil && programs.Dir(root) != filepath.Join(root, "bin")
}
