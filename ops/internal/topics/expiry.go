package topics

import (
	"context"
	"errors"
	"maps"
	"slices"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/message/hint"
)

// changeSettings is like Change for settings that can expire records. It shows the prediction before the prompt, and checks
// it again afterwards.
func (a commands) changeSettings(ctx context.Context, k *app.Consent, what string, predict func() ([]expiry.Expiry, error), do func() error) error {
	check := func(show bool) error {
		all, err := predict()
		if refusal := expiry.Refusal(all); refusal != nil {
			return exit.Usage(refusal)
		}
		refused := !k.DryRun && len(expiry.ConsentToAll(k.DeleteData).Missing(all)) > 0
		if show || refused {
			for _, e := range all {
				a.Console.Warn("this " + table.Clean(e.String()))
			}
		}
		if refused {
			return hint.Wrap(errors.New("no changes were made: the change expires records"),
				"choose settings that keep the records, or add --yes-delete-data to let them expire")
		}
		return err
	}
	if err := check(true); err != nil {
		return err
	}
	return a.Change(ctx, k, what, func() error {
		if !k.Yes {
			if err := check(false); err != nil {
				return err
			}
		}
		return do()
	})
}

// brokerExpiries predicts the effect of a change of one broker's or the cluster-wide dynamic settings.
func brokerExpiries(ctx context.Context, s *opsconn.Session, v cluster.View, target config.Subject, change config.Change) ([]expiry.Expiry, error) {
	if !slices.ContainsFunc(change.Names(), func(name string) bool { return slices.Contains(expiry.BrokerSettings(), name) }) {
		return nil, nil
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	strict := s.Cluster.RequiresConfirmation()
	c := expiry.BrokerChange{Strict: strict, Edit: func(_ int32, next *cluster.SettingSources) {
		settings := next.PerBroker
		if target.Name == "" {
			settings = next.ClusterWide
		}
		maps.Copy(settings, change.Set)
		maps.DeleteFunc(settings, func(name, _ string) bool { return slices.Contains(change.Unset, name) })
	}}
	if target.Name != "" {
		return c.PredictOn(ctx, admin, target.Broker)
	}
	for _, p := range v.Partitions { // includes the brokers that are down
		c.Brokers = append(c.Brokers, p.Replicas...)
	}
	c.Brokers = slices.Compact(slices.Sorted(slices.Values(c.Brokers)))
	return c.Predict(ctx, admin), nil
}
