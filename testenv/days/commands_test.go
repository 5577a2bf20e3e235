package days

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// excluded lists the commands that no action draws, by reason. A group of commands is listed by its members, so that a new
// member needs a decision.
var excluded = map[string][]string{
	"does not change the cluster": {
		"stack schema", "stack fetch", "stack inventory", "stack env", "stack state show",
		"validate", "certificate", "preflight", "preview", "drift", "migrate status", "status",
		"describe broker", "describe controller", "describe topic", "describe group", "describe job", "doctor", "runs show", "top", "open",
		"support-bundle", "topic list", "topic describe", "group list", "group describe", "group lag", "config get", "console consumer",
		"backup list", "backup keygen", "connector list", "connector describe", "mirror status", "mirror verify", "user list",
		"user certificates", "acl list", "logs", "job logs", "version", "man", "transaction list", "transaction describe",
		"completion bash", "completion zsh", "completion fish", "completion powershell",
	},
	"changes only the project's files or its state": {"init", "stack export", "stack recover", "secret set", "secret reset", "stack state move", "stack state unlock"},
	"runs after every step":                         {"verify"},
	"is a rare procedure with tests of its own":     {"adopt", "down", "migrate rollback", "quorum recover", "topic recover", "disk accept-mount", "transaction abort"},
	"only adds records":                             {"console producer", "bench producer", "bench consumer", "bench end-to-end"},
	"runs what the user types, or injects faults":   {"ssh", "exec", "fault", "test"},
	"needs authentication, which this cluster lacks": {
		"user credentials", "user add", "user password", "user delete", "acl delete", "quota delete",
	},
	"needs a component that this cluster lacks": {
		"backup verify", "backup restore", "backup drill", "connector pause", "connector resume", "connector restart", "connector reset",
		"connector delete", "mirror recopy", "mirror accept-gap", "job start", "job stop", "job restart", "job rebuild",
	},
}

// The reference is generated from the command tree, and its own test fails if it is stale.
func TestCommands_AreDrawnOrExcluded(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/ops.md")
	if err != nil {
		t.Fatal(err)
	}
	var tree, decided []string
	for _, heading := range regexp.MustCompile(`(?m)^## (ops .+)$`).FindAllStringSubmatch(string(reference), -1) {
		tree = append(tree, heading[1])
	}
	for _, a := range actions() {
		if a.command != "" {
			decided = append(decided, a.command)
		}
	}
	for _, commands := range excluded {
		for _, command := range commands {
			decided = append(decided, "ops "+command)
		}
	}
	for _, command := range tree {
		isGroup := slices.ContainsFunc(tree, func(other string) bool { return strings.HasPrefix(other, command+" ") })
		if !isGroup && !slices.Contains(decided, command) {
			t.Errorf("no action draws `%s`; add one to actions, or list the command in excluded", command)
		}
	}
	for _, command := range decided {
		if !slices.Contains(tree, command) {
			t.Errorf("`%s` is not a command", command)
		}
	}
}
