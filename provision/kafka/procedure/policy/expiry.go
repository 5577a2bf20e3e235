package policy

import (
	"context"
	"maps"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/procedure/restartgate"
)

// retentionChange describes how the brokers' files and dynamic settings change; see [restartgate.Settings].
func (c Change) retentionChange(s restartgate.Settings) expiry.BrokerChange {
	files, applied := kafka.BrokerFiles(c.Spec), map[int32]map[string]string{}
	for _, d := range c.Previous { // newest first, so that the last finished change wins
		maps.Copy(applied, kafka.BrokerFiles(d.Spec))
	}
	return expiry.BrokerChange{
		Brokers: slices.Sorted(maps.Keys(files)), Applied: applied, Strict: c.RequireConfirmation, Planned: c.Planned,
		Edit: func(id int32, next *cluster.SettingSources) {
			next.File = files[id]
			maps.Copy(next.PerBroker, s.Dynamic[id])
			for _, name := range s.Removed[id] {
				if delete(next.PerBroker, name); kafka.ShadowsClusterWide(name) {
					delete(next.ClusterWide, name)
				}
			}
		},
	}
}

// expiries predicts the records that the change expires. A new cluster has no records.
func (c Change) expiries(ctx context.Context, roll restartgate.Roll) []expiry.Expiry {
	if len(c.Previous) == 0 && !c.Spec.Adopt {
		return nil
	}
	return c.retentionChange(roll.Settings).Predict(ctx, roll.Admin)
}

// keepRetention stops the change from setting or deleting any setting of a running broker that can delete records.
func (c Change) keepRetention(s restartgate.Settings, skipped []expiry.Expiry) {
	deleting := expiry.BrokerSettings()
	canDelete := func(name string) bool { return slices.Contains(deleting, name) }
	for _, settings := range s.Dynamic {
		maps.DeleteFunc(settings, func(name, _ string) bool { return canDelete(name) })
	}
	for id, names := range s.Removed {
		s.Removed[id] = slices.DeleteFunc(names, canDelete)
	}
	c.Warn("the repair keeps the brokers' manual retention settings, because the revert " + skipped[0].String() +
		"; declare them in the stack file, or let the records expire with " + expiry.Consent{}.Command(skipped))
}

// expiryGate repeats the check before a broker's dynamic settings change. The broker may have been down when the change
// began, and a rolling restart can take hours.
func (c Change) expiryGate(roll restartgate.Roll) func(context.Context, int32) error {
	change := c.retentionChange(roll.Settings)
	return func(ctx context.Context, id int32) error {
		all, err := change.PredictOn(ctx, roll.Admin, id)
		if err != nil {
			return err
		}
		err = c.ExpireRecords.Check(all)
		if err != nil && c.Repair {
			c.keepRetention(roll.Settings, all)
			return nil
		}
		if expiry.Refusal(all) != nil || slices.ContainsFunc(c.ExpireRecords.Missing(all), func(e expiry.Expiry) bool { return e.Unknown == "" || e.Uncountable }) {
			return backoff.Permanent(err)
		}
		return err // a partition may get a leader
	}
}
