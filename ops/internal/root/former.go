package root

import (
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
