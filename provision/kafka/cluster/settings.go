package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/remote/parallel"
)

// RefusedSettingError is returned when a running broker rejects a dynamic setting.
type RefusedSettingError struct {
	Broker   int32
	Settings map[string]string
	Err      error
}

func (e *RefusedSettingError) Error() string {
	return fmt.Sprintf("broker %d rejected the dynamic update of %s: %v; choose a value that it accepts, or restart the broker to apply the value from server.properties",
		e.Broker, assignments(e.Settings), e.Err)
}

func (e *RefusedSettingError) Unwrap() error { return e.Err }

func assignments(settings map[string]string) string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(settings)) {
		parts = append(parts, k+"="+settings[k])
	}
	return strings.Join(parts, ", ")
}

// Reconfigure applies want to a running broker and returns the settings that changed. If the broker rejects a
// value, it returns a *RefusedSettingError, which is permanent.
func (a *Admin) Reconfigure(ctx context.Context, id int32, want map[string]string) (map[string]string, error) {
	changed := map[string]string{}
	err := a.do(ctx, fmt.Sprintf("updating the configuration of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, slices.Sorted(maps.Keys(want)))
		if err != nil {
			return err
		}
		if changed = outdated(want, current, false); len(changed) == 0 {
			return nil
		}
		if err := a.stepThreadCounts(ctx, client, id, current, changed); err != nil {
			return err
		}
		err = a.alter(ctx, client, id, changed)
		refused, ok := errors.AsType[*adminapi.RefusedError](err)
		if ok && (refused.Err == sarama.ErrInvalidConfig || refused.Err == sarama.ErrInvalidRequest) {
			return backoff.Permanent(&RefusedSettingError{Broker: id, Settings: changed, Err: fmt.Errorf("%w: %s", refused.Err, refused.Reason)})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return changed, nil
}

// ReloadFiles makes a running broker reload the files named by the given settings, even though their paths are
// unchanged. It leaves no dynamic settings behind.
func (a *Admin) ReloadFiles(ctx context.Context, id int32, files map[string]string) error {
	return a.change(ctx, fmt.Sprintf("reloading the certificate of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		b, err := find(client, id)
		if err != nil {
			return err
		}
		if err := adminapi.Alter(b, adminapi.OneBroker(id), adminapi.Change{Set: files}, false); err != nil {
			return err
		}
		return adminapi.Alter(b, adminapi.OneBroker(id), adminapi.Change{Unset: slices.Sorted(maps.Keys(files))}, false)
	})
}

// alter sets dynamic settings on a running broker. A setting that must be the same on all brokers is set
// cluster-wide, because an individual broker rejects it.
func (a *Admin) alter(ctx context.Context, client sarama.Client, id int32, settings map[string]string) error {
	perBroker := maps.Clone(settings)
	shared := map[string]string{}
	for name, value := range settings {
		if isReplicationRate(name) || name == kafka.MinISRKey && a.clusterWideMinISR(ctx, client, id) {
			shared[name] = value
			delete(perBroker, name)
		}
	}
	if len(shared) > 0 {
		if err := adminapi.AlterViaAnyBroker(client, adminapi.AllBrokers(), adminapi.Change{Set: shared}); err != nil || len(perBroker) == 0 {
			return err
		}
	}
	b, err := find(client, id)
	if err != nil {
		return err
	}
	return adminapi.Alter(b, adminapi.OneBroker(id), adminapi.Change{Set: perBroker}, false)
}

// clusterWideMinISR reports whether min.insync.replicas must be set for the whole cluster. In Kafka 4.0, that depends
// on whether an operator enabled ELR. If the broker does not respond, the request that follows reports the error.
func (a *Admin) clusterWideMinISR(ctx context.Context, client sarama.Client, id int32) bool {
	if always := a.version.Features.Has(kafka.ClusterMinISR); always || a.version.Levels[kafka.EligibleLeaders].Max == 0 {
		return always
	}
	b, err := find(client, id)
	if err != nil {
		return false
	}
	features, err := a.access.Features(ctx, b.Addr())
	return err == nil && features.Finalised[kafka.EligibleLeaders] > 0
}

// DynamicOverrides returns the sorted subset of names that are set dynamically for a running broker. Such
// values survive restarts and override server.properties.
func (a *Admin) DynamicOverrides(ctx context.Context, id int32, names []string) ([]string, error) {
	found, err := a.values(ctx, id, names, func(s effectiveSetting) bool { return s.overridden })
	return slices.Sorted(maps.Keys(found)), err
}

// DynamicSettings returns all settings of a running broker that were set dynamically, for this broker or
// cluster-wide.
func (a *Admin) DynamicSettings(ctx context.Context, id int32) (map[string]string, error) {
	return a.values(ctx, id, nil, func(s effectiveSetting) bool { return s.persistent })
}

// DeleteOverrides deletes a running broker's dynamic values for the given settings, so that server.properties
// or the default applies again. It returns the settings that had a dynamic value.
func (a *Admin) DeleteOverrides(ctx context.Context, id int32, names []string) ([]string, error) {
	found, err := a.DynamicOverrides(ctx, id, names)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found, a.do(ctx, fmt.Sprintf("deleting dynamic configuration from broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, found)
		if err != nil {
			return err
		}
		fallback := map[string]string{}
		for _, name := range found {
			fallback[name] = current[name].fallback
		}
		if err := a.stepThreadCounts(ctx, client, id, current, fallback); err != nil {
			return err
		}
		b, err := find(client, id)
		if err != nil {
			return err
		}
		if own := slices.DeleteFunc(slices.Clone(found), isReplicationRate); len(own) > 0 {
			if err := adminapi.Alter(b, adminapi.OneBroker(id), adminapi.Change{Unset: own}, false); err != nil {
				return err
			}
		}
		all := slices.DeleteFunc(slices.Clone(found), func(name string) bool {
			return !(current[name].clusterWide && kafka.ShadowsClusterWide(name)) && !isReplicationRate(name)
		})
		if len(all) == 0 {
			return nil
		}
		return adminapi.AlterViaAnyBroker(client, adminapi.AllBrokers(), adminapi.Change{Unset: all})
	})
}

// Settings returns the effective values of the named settings on a running broker, including dynamic ones.
// Names that the broker does not recognize are omitted.
func (a *Admin) Settings(ctx context.Context, id int32, names ...string) (map[string]string, error) {
	return a.values(ctx, id, names, func(effectiveSetting) bool { return true })
}

// values returns the values of those named settings that match.
func (a *Admin) values(ctx context.Context, id int32, names []string, match func(effectiveSetting) bool) (map[string]string, error) {
	current, err := a.effectiveSettings(ctx, id, names)
	values := map[string]string{}
	for name, setting := range current {
		if match(setting) {
			values[name] = setting.value
		}
	}
	return values, err
}

func (a *Admin) effectiveSettings(ctx context.Context, id int32, names []string) (map[string]effectiveSetting, error) {
	return query(ctx, a, fmt.Sprintf("describing the configuration of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) (map[string]effectiveSetting, error) {
		return brokerSettings(client, id, names)
	})
}

// Outdated returns the settings that Reconfigure would change, without changing them. restarts is true if the
// broker will be restarted first, and so reread server.properties.
func (a *Admin) Outdated(ctx context.Context, id int32, want map[string]string, restarts bool) (map[string]string, error) {
	current, err := a.effectiveSettings(ctx, id, slices.Sorted(maps.Keys(want)))
	return outdated(want, current, restarts), err
}

// OutdatedOnBrokers is like Outdated for several brokers, by ID. restarts lists those that will be restarted first.
// Brokers that are not registered are omitted.
func (a *Admin) OutdatedOnBrokers(
	ctx context.Context, want map[int32]map[string]string, restarts []int32,
) (map[int32]map[string]string, error) {
	names := map[int32][]string{}
	for id, settings := range want {
		names[id] = slices.Sorted(maps.Keys(settings))
	}
	current, err := a.settingsOfBrokers(ctx, names)
	all := map[int32]map[string]string{}
	for id, settings := range current {
		all[id] = outdated(want[id], settings, slices.Contains(restarts, id))
	}
	return all, err
}

// OverridesOnBrokers is like DynamicOverrides for several brokers, by ID. Brokers that are not registered are omitted.
func (a *Admin) OverridesOnBrokers(ctx context.Context, names map[int32][]string) (map[int32][]string, error) {
	current, err := a.settingsOfBrokers(ctx, names)
	all := map[int32][]string{}
	for id, settings := range current {
		maps.DeleteFunc(settings, func(_ string, s effectiveSetting) bool { return !s.overridden })
		all[id] = slices.Sorted(maps.Keys(settings))
	}
	return all, err
}

// brokersSettings holds the effective settings of several brokers, by ID and name.
type brokersSettings = map[int32]map[string]effectiveSetting

// settingsOfBrokers queries the registered brokers concurrently. It skips those for which no setting is named.
func (a *Admin) settingsOfBrokers(ctx context.Context, names map[int32][]string) (brokersSettings, error) {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(id int32) bool { return len(names[id]) == 0 })
	if len(ids) == 0 {
		return nil, nil
	}
	describe := func(client sarama.Client, _ sarama.ClusterAdmin) (brokersSettings, error) {
		brokers := map[int32]*sarama.Broker{}
		for _, id := range ids {
			b, err := find(client, id)
			if err == nil {
				brokers[id] = b
			} else if !errors.Is(err, sarama.ErrBrokerNotFound) {
				return nil, err
			}
		}
		registered := slices.Sorted(maps.Keys(brokers))
		found, errs := parallel.Try(registered, func(id int32) (map[string]effectiveSetting, error) {
			return settingsOn(brokers[id], id, names[id])
		})
		all := brokersSettings{}
		for i, id := range registered {
			if errs[i] != nil {
				return nil, fmt.Errorf("broker %d: %w", id, errs[i])
			}
			all[id] = found[i]
		}
		return all, nil
	}
	return query(ctx, a, "describing the configuration of the brokers", describe)
}

// effectiveSetting is the value of a setting on a running broker, and its origin.
type effectiveSetting struct {
	value string
	// overridden is true if the value was set dynamically, and persistent is true if it survives a restart.
	// Both can also be true for a cluster-wide value.
	overridden, persistent bool
	// clusterWide is true if there is a cluster-wide value, even one that is not in effect.
	clusterWide bool
	// fallback is the value that applies once the per-broker override is deleted.
	fallback string
}

// outdated returns the settings in want whose reported values differ. If restarts is true, it skips values that
// come from the file or a default, because the restart corrects them. The exception is min.insync.replicas,
// which a rolling restart pins until the last broker has restarted.
func outdated(want map[string]string, current map[string]effectiveSetting, restarts bool) map[string]string {
	changed, known := map[string]string{}, configdef.Of(kafka.DefaultVersion)
	for k, v := range want {
		if now, found := current[k]; found && !known.Equal(configdef.Broker, k, now.value, v) && (now.persistent || !restarts || k == kafka.MinISRKey) {
			changed[k] = v
		}
	}
	return changed
}

// find returns the broker with the given ID and opens its connection.
func find(client sarama.Client, id int32) (*sarama.Broker, error) {
	b, err := client.Broker(id)
	if errors.Is(err, sarama.ErrBrokerNotFound) { // the broker may have registered since the last metadata refresh
		if err = refresh(client); err == nil {
			b, err = client.Broker(id)
		}
	}
	if errors.Is(err, sarama.ErrBrokerNotFound) {
		return nil, unregistered{}
	}
	if err != nil {
		return nil, err
	}
	_ = b.Open(client.Config()) // no-op if already open; a failure surfaces in the next request
	return b, nil
}

// unregistered wraps sarama.ErrBrokerNotFound with a clearer message.
type unregistered struct{}

func (unregistered) Error() string { return "the broker is not registered in the cluster" }

func (unregistered) Unwrap() error { return sarama.ErrBrokerNotFound }

// brokerSettings returns the effective values that a running broker reports for the named settings.
func brokerSettings(client sarama.Client, id int32, names []string) (map[string]effectiveSetting, error) {
	b, err := find(client, id)
	if err != nil {
		return nil, err
	}
	return settingsOn(b, id, names)
}

func settingsOn(b *sarama.Broker, id int32, names []string) (map[string]effectiveSetting, error) {
	settings, err := adminapi.SettingsOf(b, adminapi.OneBroker(id), names...)
	current := map[string]effectiveSetting{}
	for _, c := range settings {
		overridden := c.Source == sarama.SourceDynamicBroker || c.Source == sarama.SourceDynamicDefaultBroker && kafka.ShadowsClusterWide(c.Name)
		if c.ReadOnly && len(c.Synonyms) > 0 && c.Synonyms[0].ConfigName != c.Name { // log.retention.hours reports the source of log.retention.ms
			overridden = false
		}
		one := effectiveSetting{value: c.Value, overridden: overridden, persistent: c.Source == sarama.SourceDynamicBroker || c.Source == sarama.SourceDynamicDefaultBroker}
		one.clusterWide = c.Source == sarama.SourceDynamicDefaultBroker
		for _, s := range c.Synonyms { // synonyms are in order of precedence
			one.clusterWide = one.clusterWide || s.Source == sarama.SourceDynamicDefaultBroker
			if one.fallback == "" && s.Source != sarama.SourceDynamicBroker {
				one.fallback = s.ConfigValue
			}
		}
		current[c.Name] = one
	}
	for _, name := range names {
		if isReplicationRate(name) {
			current[name] = clusterWideRate(settings, name)
		}
	}
	return current, err
}

func isReplicationRate(name string) bool { return slices.Contains(adminapi.ReplicationRates, name) }

// clusterWideRate returns the default of a replication rate. A broker's own rate belongs to a reassignment, and the one in
// server.properties has no effect, so a restart changes nothing.
func clusterWideRate(settings []*sarama.ConfigEntry, name string) effectiveSetting {
	for _, c := range settings {
		for _, s := range c.Synonyms {
			if s.ConfigName == name && s.Source == sarama.SourceDynamicDefaultBroker {
				return effectiveSetting{value: s.ConfigValue, overridden: true, persistent: true}
			}
		}
	}
	return effectiveSetting{persistent: true}
}

// threadSettings lists the settings that can at most be halved or doubled in one dynamic update
// (DynamicThreadPool.validateReconfiguration, and its LogCleaner equivalent).
var threadSettings = []string{
	"background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads",
	"num.recovery.threads.per.data.dir", "num.replica.fetchers",
}

// stepThreadCounts moves a running broker's thread counts one step toward want. It returns an error while steps
// remain, so that the caller retries. A broker rejects the next step while it is still creating threads.
func (a *Admin) stepThreadCounts(ctx context.Context, client sarama.Client, id int32, current map[string]effectiveSetting, want map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		steps := threadSteps(current[name].value, want[name])
		if !slices.Contains(threadSettings, name) || len(steps) == 0 {
			continue
		}
		next := steps[0]
		err := a.alter(ctx, client, id, map[string]string{name: next})
		if errors.Is(err, sarama.ErrInvalidConfig) || errors.Is(err, sarama.ErrInvalidRequest) {
			return errors.New(err.Error()) // not a permanent rejection
		} else if err != nil {
			return err
		}
		if len(steps) > 1 {
			return fmt.Errorf("%s is now %s on broker %d, with a target of %s: each update can at most halve or double it", name, next, id, want[name])
		}
	}
	return nil
}

// threadSteps returns the values to step through from one thread count to another, including the target. Each
// step at most halves or doubles the previous value.
func threadSteps(from, to string) (steps []string) {
	now, err := strconv.Atoi(from)
	end, err2 := strconv.Atoi(to)
	if err != nil || err2 != nil || now <= 0 || end <= 0 {
		return nil // let the broker report the invalid value
	}
	for now != end {
		if end > now {
			now = min(2*now, end)
		} else {
			now = max(now/2, end)
		}
		steps = append(steps, strconv.Itoa(now))
	}
	return steps
}
