package root

import (
	"path/filepath"
	"slices"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/workstation/programs"
)

// Commands that act on a cluster, by their [subject]. All accept --stack, and the first list also accepts --inventory.
var (
	clusterCommands = []string{"connector", "mirror", "backup", "status", "verify", "topic", "balance", "drain", "group", "transaction", "config", "acl", "describe", "console", "roll", "maintenance", "disk", "logs", "ssh", "exec", "job", "bench", "top", "open", "fault", "quorum"}
	stackCommands   = []string{"up", "repair", "validate", "preview", "drift", "refresh", "down", "user", "quota", "migrate", "runs", "env", "secret", "adopt", "export", "recover", "preflight", "doctor", "support-bundle", "inventory", "certificate", "state"}
)

// subject returns the word that determines a command's target, given its words after "ops". That is the first word,
// except under ops stack, whose subcommands differ in that respect.
func subject(words []string) string {
	if words[0] == "stack" && len(words) > 1 {
		return words[1]
	}
	return words[0]
}

// selectsCluster reports whether the commands with a subject accept --cluster.
func selectsCluster(command string) bool {
	others := []string{
		"user", "env", "doctor", "support-bundle", "inventory", "certificate", "repair", "preflight", "fetch",
	}
	return slices.Contains(clusterCommands, command) || slices.Contains(others, command)
}

// Messages name the stack file as the place of a declaration. For a Cluster resource, that place is the program.
const (
	stackFileTerm = "the stack file"
	programTerm   = "the program"
)

// renderCommands rewrites the commands in a message so that they can be run as printed, and act on the same cluster.
func renderCommands(a *app.App, text string) string {
	if a.IsClient() {
		text = markStackCommands(text)
	}
	if strings.Contains(text, stackFileTerm) && !a.Offline && a.SelectsClusterResource() {
		text = strings.ReplaceAll(text, stackFileTerm, programTerm)
	}
	return hint.Render(text, func(c hint.Command) string {
		if a.IsClient() { // outside a checkout
			return "ops " + withTarget(a, c)
		}
		if pulumiCommand(c, hint.Target{Stack: a.Stack}) != "" && a.ManagedByProgram() && (c.Words()[0] != "repair" || !a.SelectsClusterResource()) { // ops cannot run this update
			return pulumiCommand(c, a.Target())
		}
		return programPath() + " " + withTarget(a, c)
	})
}

// withTarget inserts the flags that select the current cluster after the name of a command, if the command needs them.
func withTarget(a *app.App, c hint.Command) string {
	words := c.Words()
	flags := words
	if i := slices.Index(words, "--"); i >= 0 {
		flags = words[:i]
	}
	needed := slices.Contains(clusterCommands, subject(words)) || a.Inventory == "" && slices.Contains(stackCommands, subject(words))
	if a.IsClient() {
		needed = worksAsClient(words)
	}
	option := ""
	if needed && !slices.Contains(flags, "--stack") {
		option = a.StackOption()
	}
	if a.ClusterName != "" && selectsCluster(subject(words)) && !slices.Contains(flags, "--cluster") {
		option += " --cluster " + remote.Quote(a.ClusterName)
	}
	if option == "" || slices.Contains(flags, "--inventory") || slices.Contains(flags, "--client-config") || slices.Contains(flags, "--bootstrap-server") {
		return strings.Join(words, " ")
	}
	command, _, err := New(&app.App{Console: &ui.Console{}}).Find(words)
	if err != nil || command.HasSubCommands() && command.Name() != "runs" {
		return strings.Join(words, " ") // a group of commands, as in `ops topic --help`
	}
	n := strings.Count(command.CommandPath(), " ")
	return strings.Join(slices.Concat([]string{strings.Join(words[:n], " ") + option}, words[n:]), " ")
}

// programPath returns the command that runs this program: bin/ops in a checkout, and ops if it is installed.
func programPath() string {
	root, err := filepath.Abs(app.ProjectDir())
	if err == nil && programs.Dir(root) != filepath.Join(root, "bin") {
		return "ops"
	}
	return "bin/ops"
}
