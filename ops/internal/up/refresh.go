package up

import (
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/up/drift"
)

// RefreshCommand returns the command ops stack refresh.
func RefreshCommand(shared *app.App) *cobra.Command {
	a := commands{shared}
	return &cobra.Command{
		Use:   "refresh",
		Short: "Inspect every machine and update the state",
		Long: `Inspect every machine, list the differences from the last applied configuration as ops drift does,
and save them in the stack's state. The machines are not changed; run ops repair to correct the drift.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Open(c.Context())
			if err != nil {
				return err
			}
			return a.LogEngineRun(c.Context(), s.Stack, func(s *drive.Stack) error {
				found, err := a.printDrift(c.Context(), s, s.Refresh, app.Table)
				if err == nil && slices.ContainsFunc(found.Machines, func(m drift.Machine) bool { return m.Unreachable != "" }) {
					err = exit.Failed
				}
				return err
			})
		},
	}
}
