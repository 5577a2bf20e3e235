package up

import (
	"context"
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/ui/table"
	"weir/ops/internal/up/drift"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/reassign"
)

func (a commands) driftCommand() *cobra.Command {
	var format *app.Format
	c := &cobra.Command{
		Use:   "drift",
		Short: "Show differences between the cluster and the last applied configuration",
		Long: `Inspect every machine and list the differences from the last applied configuration. The command
changes neither the machines nor the state. Run ops repair to correct the drift.

The exit code is 0 if there is no drift, and 10 if there is drift or a machine could not be
inspected.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Open(c.Context())
			if err != nil {
				return err
			}
			found, err := a.printDrift(c.Context(), s.Stack, s.Inspect, *format)
			a.noteUnfinished(s.Stack)
			if err == nil && found.Drifted {
				err = exit.Unhealthy
			}
			return err
		},
	}
	format = app.OutputFlag(c)
	return c
}

// printDrift refreshes the resources and prints their drift.
func (a commands) printDrift(ctx context.Context, s *drive.Stack, refresh func(context.Context, drive.Observer) ([]event.Resource, error), f app.Format) (drift.Report, error) {
	a.avoidRefusedRepair(ctx, s)
	resources, err := refresh(ctx, nil)
	if err != nil {
		return drift.Report{}, err
	}
	found, err := drift.New(s.Name, resources, a.undeclared(ctx, s, resources)...)
	if err == nil {
		err = a.Show(f, found, func(w io.Writer, style table.Style) error { return drift.WriteText(w, found, style) })
	}
	return found, err
}

// avoidRefusedRepair makes the command's hints suggest an update instead of a repair, if an unfinished update would prevent that repair.
func (a commands) avoidRefusedRepair(ctx context.Context, s *drive.Stack) {
	partly, _ := s.PartlyApplied(ctx) // the engine reports an unreadable state
	if expand := a.Console.ExpandCommands; expand != nil && (partly || a.LastUnfinished() != "") {
		a.Console.ExpandCommands = func(text string) string { return expand(suggestedRepair.ReplaceAllString(text, "`ops up`")) }
	}
}

var suggestedRepair = regexp.MustCompile("(`ops up` or )?`ops\\srepair[^`]*`( or `ops up`)?")

// noteUnfinished prints a note if the last ops up did not finish. Its remaining changes were never applied, so
// they do not appear as drift.
func (a commands) noteUnfinished(s *drive.Stack) {
	if app.UnfinishedCommand(s.Project.Runs(s.Name)) == "up" {
		a.Console.Note("the last update did not finish, and its pending changes are not listed here; to see them, run `ops preview --stack " + s.Name + "`")
	}
}

// undeclared returns the unmanaged objects in a running cluster: dynamic broker configs, quotas and, in a
// secured cluster, ACLs and users. ops up does not remove them. resources are the stack's resources.
func (a commands) undeclared(ctx context.Context, s *drive.Stack, resources []event.Resource) (all []drift.Difference) {
	cluster, err := s.Cluster(ctx)
	if err != nil || cluster.Kafka == nil || !kafka.VersionOrDefault(cluster.Kafka.Version).Features.Has(opsconn.AdminFeatures) { // any problem already appears in the drift report
		return nil
	}
	err = a.WithSession(ctx, app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
		made, err := config.Undeclared(ctx, s, drift.Settings(resources, *cluster.Kafka))
		for _, one := range made {
			if one.Name == adminapi.Cordoned && one.Value == adminapi.AllLogDirs && reassign.OwnsCordon(ctx, a.ForMoves(s), one.Of.Broker) {
				continue
			}
			all = append(all, drift.Difference{Component: kafka.Component, Kind: drift.Setting, Target: one.Name, Found: one.Value + " on " + one.Of.String(), Expected: drift.UndeclaredSetting})
		}
		undeclaredQuotas, unknown := limits(ctx, s, drift.Quotas(resources))
		all, err = append(all, undeclaredQuotas...), errors.Join(err, unknown)
		if err != nil || !cluster.Kafka.Closed() {
			return err
		}
		undeclaredGrants, err := granted(ctx, s)
		all = append(all, undeclaredGrants...)
		return err
	})
	if err != nil {
		a.Console.Warn("the list of undeclared configs, quotas, ACLs and users may be incomplete: " + err.Error())
	}
	return all
}

func limits(ctx context.Context, s *opsconn.Session, declared map[string]map[string]float64) (all []drift.Difference, err error) {
	found, err := acl.UndeclaredQuotas(ctx, s, declared)
	for _, l := range found {
		if s.Cluster.IsExternalUser(l.User) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(l.Quotas)) {
			all = append(all, drift.Difference{Component: "users", Kind: drift.Quota, Target: l.Entity, Found: access.QuotaText(name, l.Quotas[name]), Expected: drift.Unlimited})
		}
	}
	return all, err
}

func granted(ctx context.Context, s *opsconn.Session) (all []drift.Difference, err error) {
	found, err := acl.List(ctx, s, "")
	for _, r := range acl.WithoutExternal(acl.Undeclared(found)) {
		all = append(all, drift.Difference{Component: "users", Kind: drift.ACL, Target: r.User, Found: r.String(), Expected: drift.Undeclared})
	}
	if err != nil {
		return all, err
	}
	users, err := acl.Users(ctx, s)
	for _, u := range users {
		if !u.Declared && len(u.Passwords) > 0 && !s.Cluster.IsExternalUser(u.Name) {
			all = append(all, drift.Difference{Component: "users", Kind: drift.User, Target: u.Name, Found: "has a password", Expected: drift.Unknown})
		}
	}
	return all, err
}
