package root

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/drive"
	"weir/provision/message/hint"
)

// alternatives holds the way to achieve a command's purpose for a Cluster resource, by the command's path.
var alternatives = map[string]string{
	"preview":          "run pulumi preview --refresh --diff",
	"drift":            "run pulumi preview --refresh --diff --expect-no-changes",
	"stack refresh":    "run pulumi refresh",
	"user add":         "add the user to the resource's users, and run pulumi up",
	"stack export":     "list the topics with `ops topic list`, add them to the resource's topics, and run pulumi up",
	"stack recover":    "restore the program from version control; `ops stack inventory` shows the deployed cluster",
	"migrate status":   "run pulumi preview --refresh, which shows the remaining changes",
	"migrate rollback": "set the resource's kafka.mode to zookeeper, and run pulumi up",
	"quota delete":     "delete the quota with kafka-configs.sh --alter --delete-config",
	"certificate": "rotate the CA with `ops certificate --rotate-ca`, then `ops certificate --reissue`, " +
		"then `ops certificate --drop-old-ca`",
}

// withAlternative adds a hint to the error of a command that does not support a Cluster resource.
func withAlternative(err error, c *cobra.Command) error {
	if !errors.As(err, new(*drive.ComponentError)) {
		return err
	}
	path := strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
	alternative := cmp.Or(alternatives[path], "change the program, and run pulumi up")
	return hint.Wrap(err, "%s (docs/pulumi-cluster.md#use-ops)", alternative)
}
