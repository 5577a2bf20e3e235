package root

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/provision/message/hint"
)

// clientVariable holds the default of --client-config.
const clientVariable = "WEIR_CLIENT_CONFIG"

// worksAsClient reports whether a command, given as its words after "ops", needs only Kafka. Moving replicas or leaders needs the
// declared brokers and the record of runs.
func worksAsClient(words []string) bool {
	stackOnly := []string{"reassign", "balance", "elect", "recover"}
	return len(words) > 0 && slices.Contains([]string{"topic", "group", "console", "transaction"}, words[0]) &&
		(len(words) < 2 || words[0] != "topic" || !slices.Contains(stackOnly, words[1]))
}

func addClientFlags(root *cobra.Command, a *app.App) {
	f := root.PersistentFlags()
	f.StringVar(&a.Client.Config, "client-config", "", "connect with a client's properties `file`, or the directory from ops user credentials, instead of a stack; "+
		"for the topic, group, console and transaction commands; defaults to $"+clientVariable)
	f.StringVar(&a.Client.Bootstrap, "bootstrap-server", "", "connect to these `host:port` addresses instead of a stack; replaces bootstrap.servers of --client-config")
	app.Selects(f, "client-config", "bootstrap-server")
}

// selectClient applies clientVariable, and rejects a client's settings wherever they would be ignored.
func selectClient(a *app.App, c *cobra.Command) error {
	words, variable := strings.Fields(c.CommandPath())[1:], os.Getenv(clientVariable)
	stackFlags := slices.DeleteFunc([]string{"stack", "cluster", "inventory", "via", "jvm", "machine"}, func(name string) bool { return !c.Flags().Changed(name) })
	_, noProject := drive.Find(app.ProjectDir())
	selectsStack := slices.ContainsFunc([]string{"stack", "cluster", "inventory"}, c.Flags().Changed)
	if noProject != nil && !selectsStack && len(words) > 0 && worksAsClient(words[:1]) { // so that the errors below apply
		a.Client.Config = cmp.Or(a.Client.Config, variable)
	}
	switch {
	case a.IsClient() && !worksAsClient(words):
		return hint.Wrap(fmt.Errorf("%s requires the stack, and does not support --client-config or --bootstrap-server", c.CommandPath()),
			"ask the cluster's operator to run it (docs/applications.md#use-ops-with-the-clients-files)")
	case a.IsClient() && len(stackFlags) > 0:
		return fmt.Errorf("--%s requires the stack, and cannot be used with --client-config or --bootstrap-server", stackFlags[0])
	case a.IsClient(), noProject != nil && len(stackFlags) == 0 && (worksAsClient(words) || c.Name() == cobra.ShellCompRequestCmd):
		a.Client.Config, a.AcceptsClient = cmp.Or(a.Client.Config, variable), true
	case variable != "" && len(stackFlags) == 0 && worksAsClient(words): // a guess could change the wrong cluster
		return hint.Wrap(errors.New("both $"+clientVariable+" and the current project select a cluster"), "choose one with --client-config or --stack")
	}
	return nil
}

const stackMark = " (requires the stack)"

// suggestion matches a command in a message (see package hint), and its mark from an earlier pass.
var suggestion = regexp.MustCompile("`ops[ ]([^`\n]+)`(?:" + regexp.QuoteMeta(stackMark) + ")?")

// markStackCommands points out the commands in a message that a client cannot run.
func markStackCommands(text string) string {
	return suggestion.ReplaceAllStringFunc(text, func(command string) string {
		words := strings.Split(suggestion.FindStringSubmatch(command)[1], " ")
		if worksAsClient(words) || !slices.Contains(clusterCommands, subject(words)) && !slices.Contains(stackCommands, subject(words)) {
			return command
		}
		return strings.TrimSuffix(command, stackMark) + stackMark
	})
}
