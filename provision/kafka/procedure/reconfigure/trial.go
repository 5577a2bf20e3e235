// Package reconfigure tries dynamic broker settings on one broker before the others get them, and restores the earlier values if that
// broker fails. No list of rules covers every harmful value, and a broker applies its dynamic settings again at each start.
//
// This package is not part of weir's public API.
package reconfigure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/configdef"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// Manual explains how to recover from a harmful setting.
	Manual = "docs/troubleshooting.md#a-dynamic-setting-stops-a-broker"
	// AdvertisedKey is dynamic only in ZooKeeper mode (DynamicListenerConfig).
	AdvertisedKey = "advertised.listeners"
	// Period is how long the first broker must stay healthy. It exceeds the default session timeout in KRaft mode.
	Period = 10 * time.Second
	// probeInterval is well below the 5 s after which systemd restarts a broker, so no crash goes unnoticed.
	probeInterval = 500 * time.Millisecond
	// applyTimeout allows for a controller failover, and for thread counts that change in several steps.
	applyTimeout = time.Minute
)

// NeedsTrial reports whether a setting goes to one broker first. A trial could not undo an expiry or read an earlier secret, and
// a broker's own throttles and cordons belong to reassignments.
func NeedsTrial(name string) bool {
	deletion, _ := configdef.DeletionOf(name)
	return deletion.Effect&(configdef.Bounds|configdef.Uncountable) == 0 && kafka.MustBeShared(name) == "" &&
		!configdef.Of(kafka.Newest).Secret(configdef.Broker, name) && !slices.Contains(adminapi.BrokerThrottles, name) && name != adminapi.Cordoned
}

// Brokers changes the dynamic settings of a cluster's brokers.
type Brokers struct {
	Admin *cluster.Admin
	Store Store
}

// FailedError reports that a broker did not stay healthy with new settings.
type FailedError struct {
	Broker int32
	Names  []string
	// Symptom is the failed check. Unrestored is the reason why the broker still has the new values, or nil.
	Symptom, Unrestored error
}

func (e *FailedError) Error() string {
	text := fmt.Sprintf("broker %d failed after the change of %s (%v)", e.Broker, phrase.List(e.Names), e.Symptom)
	if e.Unrestored != nil {
		return fmt.Sprintf("%s, and its earlier dynamic settings could not be restored: %v", text, e.Unrestored)
	}
	return text + "; its earlier dynamic settings were restored, and no further broker was changed"
}

// Try calls apply, which changes the named settings on one broker, until it succeeds, and then watches that broker for a period. If
// the broker fails, it restores the settings and returns a *[FailedError].
func (b Brokers) Try(ctx context.Context, id int32, names []string, period time.Duration, apply func(context.Context) error) error {
	before, err := b.Admin.View(ctx)
	if err != nil {
		return err
	}
	earlier, err := b.Admin.SettingSources(ctx, id, names)
	if err != nil {
		return err
	}
	var symptom, unapplied error
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, applyTimeout), func(context.Context) error {
		if unapplied = apply(ctx); unapplied != nil { // the broker can fail before it responds
			symptom = b.probe(ctx, id, before.Brokers[id])
		}
		return cmp.Or(backoff.Permanent(symptom), unapplied)
	}, nil)
	if unapplied == nil {
		symptom = b.watch(ctx, before, id, period)
	}
	if symptom == nil || ctx.Err() != nil {
		return cmp.Or(context.Cause(ctx), unapplied)
	}
	undo := adminapi.Change{Set: map[string]string{}}
	for _, name := range names {
		if value, had := earlier.PerBroker[name]; had {
			undo.Set[name] = value
		} else {
			undo.Unset = append(undo.Unset, name)
		}
	}
	return &FailedError{id, names, symptom, b.Store.Alter(ctx, adminapi.OneBroker(id), undo)}
}

// probe opens a new connection, because a connection limit spares the existing ones. It also probes a newly advertised address.
func (b Brokers) probe(ctx context.Context, id int32, address string) error {
	access := b.Admin.Access().WithoutReuse()
	metadata, err := adminapi.WithConn(ctx, access.Config(ctx), address, func(broker *sarama.Broker) (*sarama.MetadataResponse, error) {
		return broker.GetMetadata(adminapi.MetadataWithoutTopics(access.Version))
	})
	if err != nil {
		return err
	}
	return b.probeAdvertised(ctx, id, address, cluster.ViewOf(metadata))
}

// probeAdvertised returns an error if a view has a new address for the broker that does not lead to it. No other broker describes its settings.
func (b Brokers) probeAdvertised(ctx context.Context, id int32, earlier string, v cluster.View) error {
	address := cmp.Or(v.Brokers[id], earlier)
	if address == earlier {
		return nil
	}
	config := b.Admin.Access().WithoutReuse().Config(ctx)
	_, err := adminapi.WithConn(ctx, config, address, func(broker *sarama.Broker) ([]*sarama.ConfigEntry, error) {
		return adminapi.SettingsOf(broker, adminapi.OneBroker(id), AdvertisedKey)
	})
	if err != nil {
		return fmt.Errorf("it is unreachable at its newly advertised address %s: %w", address, err)
	}
	return nil
}

// watch returns an error unless a broker responds throughout a period, and is still registered afterwards.
func (b Brokers) watch(ctx context.Context, before cluster.View, id int32, period time.Duration) error {
	for end := time.Now().Add(period); time.Now().Before(end); {
		if err := cmp.Or(timeout.Pause(ctx, probeInterval), b.probe(ctx, id, before.Brokers[id])); err != nil {
			return err
		}
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, applyTimeout), func(ctx context.Context) error {
		v, err := b.Admin.View(ctx)
		if err != nil {
			return err
		}
		if !v.Registered(id) {
			return backoff.Permanent(errors.New("it is no longer registered"))
		}
		return backoff.Permanent(b.probeAdvertised(ctx, id, before.Brokers[id], v))
	}, nil)
}
