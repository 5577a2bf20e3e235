package stacks

import (
	"io"

	"github.com/spf13/cobra"

	"weir/infra/stack/schema"
	"weir/ops/internal/draft"
)

func (a commands) schemaCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "schema",
		Short: "Print the JSON Schema of the stack file",
		Long: `Print the JSON Schema with which editors complete and check a stack file. ops init writes it to the
project; use this command to update that copy after upgrading weir.`,
		Example: "  ops stack schema > " + draft.SchemaFile,
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := io.WriteString(a.Console.Out, schema.JSON)
			return err
		},
	}
}
