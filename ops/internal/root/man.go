package root

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"weir/ops/internal/app"
)

func manCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "man DIR",
		Short: "Generate man pages for all commands",
		Long: `Generate a man page for each command (ops.1, ops-roll.1 and so on) in DIR, with the same content as
--help. The directory is created if it does not exist.`,
		Example: `  ops man ~/.local/share/man/man1 && man ops-roll`,
		Args:    app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			root := c.Root()
			root.DisableAutoGenTag = true // the tag would contain today's date
			escape(root)
			root.Long += commandList(root)
			// Use a fixed date, so that the pages are reproducible.
			day := time.Unix(0, 0)
			if err := doc.GenManTree(root, &doc.GenManHeader{Section: "1", Source: "weir " + app.Version(), Manual: "weir", Date: &day}, args[0]); err != nil {
				return fmt.Errorf("write the man pages: %w", err)
			}
			return nil
		},
	}
}

// escape prevents placeholders such as <stack> from being interpreted as HTML.
func escape(c *cobra.Command) {
	c.Long = strings.ReplaceAll(c.Long, "<", `\<`)
	for _, sub := range c.Commands() {
		escape(sub)
	}
}
