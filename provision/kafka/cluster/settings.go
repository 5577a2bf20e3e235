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

	"weir/provision/broker"
	"weir/provision/configdef"
	"weir/provision/kafka"
)

// RefusedSettingError says that a running broker does not take a setting.
type RefusedSettingError struct {
	Broker   int32
	Settings map[string]string
	Err      error
}

func (e *RefusedSettingError) Error() string {
	return fmt.Sprintf("broker %d refuses %s while it runs: %v; choose a value that it takes, or restart it: its server.properties holds the value",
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

// Reconfigure makes a running broker's settings those of want and returns the
// ones that it changed. A value that the broker refuses is a
// *RefusedSettingError, which no waiting makes go away.
func (a *Admin) Reconfigure(ctx context.Context, id int32, want map[string]string) (map[string]string, error) {
	changed := map[string]string{}
	err := a.do(ctx, fmt.Sprintf("changing the settings of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, slices.Sorted(maps.Keys(want)))
		if err != nil {
			return err
		}
		if changed = outdated(want, current, false); len(changed) == 0 {
			return nil
		}
		if err := a.stepThreadCounts(client, id, current, changed); err != nil {
			return err
		}
		err = a.alter(client, id, changed)
		refused, ok := errors.AsType[*broker.RefusedError](err)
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

// Reread has a running broker read files again that its settings name, although their names stay. Nothing of
// that outlives the call.
func (a *Admin) Reread(ctx context.Context, id int32, files map[string]string) error {
	return a.change(ctx, fmt.Sprintf("having broker %d read its certificate again", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		b, err := find(client, id)
		if err != nil {
			return err
		}
		if err := broker.Alter(b, broker.One(id), broker.Change{Set: files}, false); err != nil {
			return err
		}
		return broker.Alter(b, broker.One(id), broker.Change{Unset: slices.Sorted(maps.Keys(files))}, false)
	})
}

// tell changes settings of a running broker. A setting that all brokers must have alike is
// changed for the whole cluster: a single broker refuses it.
func (a *Admin) alter(client sarama.Client, id int32, settings map[string]string) error {
	perBroker := maps.Clone(settings)
	if value, set := perBroker[kafka.MinISRKey]; set && a.version.Features.Has(kafka.ClusterMinISR) {
		delete(perBroker, kafka.MinISRKey)
		if err := broker.AlterByAny(client, broker.All(), broker.Change{Set: map[string]string{kafka.MinISRKey: value}}); err != nil || len(perBroker) == 0 {
			return err
		}
	}
	b, err := find(client, id)
	if err != nil {
		return err
	}
	return broker.Alter(b, broker.One(id), broker.Change{Set: perBroker}, false)
}

// Told returns the settings that were changed on a running broker and that outlive
// restarts, whatever its file says, sorted.
func (a *Admin) DynamicOverrides(ctx context.Context, id int32, names []string) (found []string, err error) {
	err = a.do(ctx, fmt.Sprintf("asking broker %d for its dynamic settings", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, names)
		found = nil
		for _, name := range slices.Sorted(maps.Keys(current)) {
			if current[name].overridden {
				found = append(found, name)
			}
		}
		return err
	})
	return found, err
}

// TakeBack deletes the dynamic values of these settings of a running broker: its file, or the
// default, is in force again. It returns those that had one.
func (a *Admin) DeleteOverrides(ctx context.Context, id int32, names []string) ([]string, error) {
	found, err := a.DynamicOverrides(ctx, id, names)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found, a.do(ctx, fmt.Sprintf("taking settings of broker %d back", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, found)
		if err != nil {
			return err
		}
		fallback := map[string]string{}
		for _, name := range found {
			fallback[name] = current[name].fallback
		}
		if err := a.stepThreadCounts(client, id, current, fallback); err != nil {
			return err
		}
		b, err := find(client, id)
		if err != nil {
			return err
		}
		if err := broker.Alter(b, broker.One(id), broker.Change{Unset: found}, false); err != nil {
			return err
		}
		all := slices.DeleteFunc(slices.Clone(found), func(name string) bool { return !kafka.HasSynonyms(name) })
		if len(all) == 0 {
			return nil
		}
		return broker.AlterByAny(client, broker.All(), broker.Change{Unset: all})
	})
}

// Settings returns the values in effect on a running broker, its own dynamic
// ones included, for those of the names that it knows.
func (a *Admin) Settings(ctx context.Context, id int32, names ...string) (map[string]string, error) {
	values := map[string]string{}
	err := a.do(ctx, fmt.Sprintf("asking broker %d for its settings", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, names)
		for k, setting := range current {
			values[k] = setting.value
		}
		return err
	})
	return values, err
}

// Outdated says what Reconfigure would change, without changing it; restarts
// says that the broker will have read its server.properties anew by then.
func (a *Admin) Outdated(ctx context.Context, id int32, want map[string]string, restarts bool) (map[string]string, error) {
	var changed map[string]string
	err := a.do(ctx, fmt.Sprintf("asking for the settings of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, slices.Sorted(maps.Keys(want)))
		changed = outdated(want, current, restarts)
		return err
	})
	return changed, err
}

// inEffect is a setting of a running broker.
type effectiveSetting struct {
	value string
	// taken says that the value was set while the broker ran, outlives that it stays in
	// force after a restart. Both also hold for cluster-wide values.
	overridden, persistent bool
	// beneath is the value that is in force once the broker forgets its own.
	fallback string
}

// outdated returns the settings of want whose reported values differ. With restarts, those
// that come from a file or a default are right after the restart, except
// min.insync.replicas: a roll holds it until the last restart.
func outdated(want map[string]string, current map[string]effectiveSetting, restarts bool) map[string]string {
	changed, known := map[string]string{}, configdef.Of(kafka.DefaultVersion)
	for k, v := range want {
		if now, found := current[k]; found && !known.Equal(configdef.Broker, k, now.value, v) && (now.persistent || !restarts || k == kafka.MinISRKey) {
			changed[k] = v
		}
	}
	return changed
}

// find returns a broker with its connection.
func find(client sarama.Client, id int32) (*sarama.Broker, error) {
	b, err := client.Broker(id)
	if errors.Is(err, sarama.ErrBrokerNotFound) { // it may have registered since the client looked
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
	_ = b.Open(client.Config()) // one that is open stays so; what fails shows when it is asked
	return b, nil
}

// unregistered is sarama.ErrBrokerNotFound with a message that says what is wrong.
type unregistered struct{}

func (unregistered) Error() string { return "it is not registered in the cluster" }

func (unregistered) Unwrap() error { return sarama.ErrBrokerNotFound }

// brokerSettings returns the values in effect on a running broker, as it reports them.
func brokerSettings(client sarama.Client, id int32, names []string) (map[string]effectiveSetting, error) {
	b, err := find(client, id)
	if err != nil {
		return nil, err
	}
	settings, err := broker.SettingsOf(b, broker.One(id), names...)
	current := map[string]effectiveSetting{}
	for _, c := range settings {
		// A cluster-wide value gives way to the broker's own, except where its file sets
		// the same by another name: weir gives the broker none then.
		overridden := c.Source == sarama.SourceDynamicBroker || c.Source == sarama.SourceDynamicDefaultBroker && kafka.HasSynonyms(c.Name)
		one := effectiveSetting{value: c.Value, overridden: overridden, persistent: c.Source == sarama.SourceDynamicBroker || c.Source == sarama.SourceDynamicDefaultBroker}
		for _, s := range c.Synonyms { // the one in force first
			if one.fallback == "" && s.Source != sarama.SourceDynamicBroker {
				one.fallback = s.ConfigValue
			}
		}
		current[c.Name] = one
	}
	return current, err
}

// threadSettings can at most be halved or doubled on a running broker (DynamicThreadPool.validateReconfiguration, and LogCleaner's).
var threadSettings = []string{
	"background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads",
	"num.recovery.threads.per.data.dir", "num.replica.fetchers",
}

// approach brings a running broker's numbers of threads to those that it is to have. It fails
// while they are on their way, and is called again then: a broker that still makes threads
// refuses more.
func (a *Admin) stepThreadCounts(client sarama.Client, id int32, current map[string]effectiveSetting, want map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		steps := threadSteps(current[name].value, want[name])
		if !slices.Contains(threadSettings, name) || len(steps) == 0 {
			continue
		}
		next := steps[0]
		if err := a.alter(client, id, map[string]string{name: next}); err != nil {
			return err
		}
		if len(steps) > 1 {
			return fmt.Errorf("%s=%s of broker %d is on its way to %s: it changes by half or double at a time", name, next, id, want[name])
		}
	}
	return nil
}

// between returns the numbers from one to another, the last included. Each is at least half
// and at most twice the one before.
func threadSteps(from, to string) (steps []string) {
	now, err := strconv.Atoi(from)
	end, err2 := strconv.Atoi(to)
	if err != nil || err2 != nil || now <= 0 || end <= 0 {
		return nil // the broker says what is wrong with it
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
