package up

import (
	"context"
	"slices"

	"weir/infra/stack/catalog"
	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/up/plan"
)

// warnAboutJobs prints and returns the components' warnings about a plan that changes or removes a job.
func (a commands) warnAboutJobs(ctx context.Context, s *app.OpenedStack, d plan.Document) (warnings []string) {
	if !slices.ContainsFunc(d.Resources, func(r plan.Resource) bool { return r.Type == "Job" && r.Action != plan.Create }) {
		return nil
	}
	session, err := a.UnverifiedSession(ctx)
	if err != nil {
		return nil // the update reports an unreadable state
	}
	defer session.Close()
	for _, warning := range components.JobWarnings(ctx, session, catalog.Inventory(s.Config, s.Project.Root)) {
		warning = a.ExpandCommands(warning)
		a.Console.Warn(warning)
		warnings = append(warnings, warning)
	}
	return warnings
}
