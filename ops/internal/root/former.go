package root

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// formerFlags maps the flag names of earlier releases to the current ones. Existing scripts use them, so they
// keep working, but the help does not list them.
var formerFlags = map[string]string{
	"although-declared": "allow-declared",
	"anew":              "no-resume",
	"end-old":           "revoke-old",
	"give-up":           "accept-data-loss",
	"patience":          "timeout",
	"yes-close":         "yes-disconnect-clients",
	"yes-finish":        "yes-finalize",
}

// acceptFormerFlags makes all commands under root accept the names in formerFlags.
func acceptFormerFlags(root *cobra.Command) {
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if current, ok := formerFlags[name]; ok {
			name = current
		}
		return pflag.NormalizedName(name)
	})
}

// formerCommands maps the paths of commands in earlier releases to the current ones, which end with the same word. Like
// formerFlags, they keep working, but the help, the completion and the reference omit them.
var formerCommands = map[string]string{
	"env":           "stack env",
	"export":        "stack export",
	"fetch":         "stack fetch",
	"inventory":     "stack inventory",
	"recover":       "stack recover",
	"refresh":       "stack refresh",
	"schema":        "stack schema",
	"state":         "stack state",
	"topic balance": "disk balance",
}

// acceptFormerCommands adds the commands in formerCommands to root. Rewriting the arguments instead would change the
// command line in the run log.
func acceptFormerCommands(root *cobra.Command) {
	for former, current := range formerCommands {
		c := find(root, current)
		find(root, strings.TrimSuffix(former, c.Name())).AddCommand(hiddenCopy(c))
	}
}

// hiddenCopy returns a hidden command that shares the flags and functions of c, with copies of its subcommands.
func hiddenCopy(c *cobra.Command) *cobra.Command {
	alias := *c
	alias.ResetCommands()
	alias.Long = "This is the former name of " + c.CommandPath() + ".\n\n" + cmp.Or(c.Long, c.Short+".")
	alias.Hidden = true
	for _, sub := range c.Commands() {
		copied := hiddenCopy(sub)
		copied.Hidden = sub.Hidden // the help of alias lists it
		alias.AddCommand(copied)
	}
	return &alias
}

// find returns the command at a path below c, which must exist.
func find(c *cobra.Command, path string) *cobra.Command {
	for name := range strings.FieldsSeq(path) {
		all := c.Commands()
		c = all[slices.IndexFunc(all, func(sub *cobra.Command) bool { return sub.Name() == name })]
	}
	return c
}
