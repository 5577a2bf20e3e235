package restartgate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/procedure/reconfigure"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Settings holds the changes that are applied to running brokers without a restart.
type Settings struct {
	// Dynamic holds the declared dynamic settings, by broker ID; see [kafka.Dynamic].
	Dynamic map[int32]map[string]string
	// Removed holds, by broker ID, the settings that were removed from server.properties or would override it. A dynamic
	// value survives restarts until it is deleted.
	Removed map[int32][]string
	// Renewals holds the certificates that the running brokers should present; see [kafka.Renewals].
	Renewals map[int32]kafka.Renewal
	Logging  Logging
	// RelaxTopics, if set, lowers topic-level values of min.insync.replicas before the first restart.
	RelaxTopics func(context.Context)
	// MayReconfigure, if set, is called before the dynamic settings of a running broker are changed or deleted.
	MayReconfigure func(ctx context.Context, id int32) error
	// Reconfigured and OnOverridesDeleted, if set, are called with the settings that were changed or deleted on a
	// running broker.
	Reconfigured       func(machine string, settings map[string]string)
	OnOverridesDeleted func(machine string, settings []string)
}

// applyDynamic applies the dynamic settings and renewed certificates to the running brokers.
func (r Roll) applyDynamic(ctx context.Context) error {
	if r.hasDeclaredSettings(ctx) {
		return nil
	}
	if err := r.revertListeners(ctx); err != nil {
		return err
	}
	var tried []string
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		if err := r.renew(ctx, machine); err != nil {
			return err
		}
		names, err := r.pendingTrials(ctx, r.Brokers[machine])
		// A change to the log cleaner reallocates its 128 MB buffer, which can crash any broker with a small heap.
		risky := slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "log.cleaner.") })
		if err == nil && risky && r.partial {
			r.warnDeferred(machine)
			continue
		}
		if err == nil && risky {
			err = r.checkAllResponsive(ctx)
		}
		if err != nil {
			return err
		}
		var period time.Duration
		if risky {
			period = cleanerRestartDelay
		}
		for _, name := range names {
			if setting := name + "=" + r.Dynamic[r.Brokers[machine]][name]; !slices.Contains(tried, setting) {
				tried, period = append(tried, setting), reconfigure.Period
			}
		}
		if err := r.trySettings(ctx, machine, names, period); err != nil {
			return err
		}
	}
	return nil
}

// compareTimeout limits the delay that a broker with unreachable listeners adds to their repair.
const compareTimeout = 2 * time.Second

// hasDeclaredSettings reports whether every broker confirms that applyDynamic has nothing to do, as after most
// restarts. It queries them concurrently, whereas a change goes to one at a time.
func (r Roll) hasDeclaredSettings(ctx context.Context) bool {
	ctx, cancel := timeout.Limit(ctx, compareTimeout)
	defer cancel()
	want, removed := map[int32]map[string]string{}, map[int32][]string{}
	for _, id := range r.Brokers {
		want[id], removed[id] = r.Dynamic[id], r.Removed[id]
	}
	ids := slices.Sorted(maps.Keys(want))
	var stale []bool
	var wg sync.WaitGroup
	wg.Go(func() { stale = parallel.Map(ids, func(id int32) bool { return len(r.staleKeyStores(ctx, id)) > 0 }) })
	outdated, err := r.Admin.OutdatedOnBrokers(ctx, want, nil)
	var overrides map[int32][]string
	if err == nil {
		overrides, err = r.Admin.OverridesOnBrokers(ctx, removed)
	}
	wg.Wait()
	differs := func(id int32) bool {
		changed, hasSettings := outdated[id]
		obsolete, hasOverrides := overrides[id]
		silent := (len(want[id]) > 0 && !hasSettings) || (len(removed[id]) > 0 && !hasOverrides)
		return silent || len(changed)+len(obsolete) > 0
	}
	return cmp.Or(err, ctx.Err()) == nil && !slices.Contains(stale, true) && !slices.ContainsFunc(ids, differs)
}

// trySettings reconfigures a broker, and restores the named settings unless it stays healthy for a period, which may be 0.
func (r Roll) trySettings(ctx context.Context, machine string, names []string, period time.Duration) error {
	if period == 0 {
		return r.setDynamic(ctx, machine)
	}
	b := reconfigure.Brokers{Admin: r.Admin, Store: r.store()}
	err := b.Try(ctx, r.Brokers[machine], names, period, func(ctx context.Context) error { return r.setDynamic(ctx, machine) })
	if errors.As(err, new(*reconfigure.FailedError)) {
		return backoff.Permanent(hint.Wrap(err, "revert this change and run `ops up` before any broker restarts, because server.properties has the new value (%s)", reconfigure.Manual))
	}
	return err
}

// warnDeferred warns that the log cleaner settings are deferred until all brokers are running.
func (r Roll) warnDeferred(machine string) {
	if r.Warn != nil {
		var f health.Findings
		f.Add("log cleaner settings", "", "will not be applied to this broker until all brokers are running")
		r.Warn(machine, f)
	}
}

// pendingTrials returns the sorted settings that have yet to change on a broker, and that need a trial.
func (r Roll) pendingTrials(ctx context.Context, id int32) (names []string, err error) {
	toSet := maps.Clone(r.Dynamic[id])
	if maps.DeleteFunc(toSet, func(name, _ string) bool { return !reconfigure.NeedsTrial(name) }); len(toSet) > 0 {
		toSet, err = r.Admin.Outdated(ctx, id, toSet, false)
	}
	// Any other deletion returns to a value that the broker has started with.
	toDelete := slices.DeleteFunc(slices.Clone(r.Removed[id]), func(name string) bool {
		return !strings.HasPrefix(name, "log.cleaner.") || !reconfigure.NeedsTrial(name)
	})
	if err == nil && len(toDelete) > 0 {
		names, err = r.Admin.DynamicOverrides(ctx, id, toDelete)
	}
	return slices.Sorted(slices.Values(slices.AppendSeq(names, maps.Keys(toSet)))), err
}

// checkAllResponsive returns nil if every broker responds directly and the cluster is healthy. A crashed broker
// stays registered for several seconds.
func (r Roll) checkAllResponsive(ctx context.Context) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		if err := r.Admin.PingBroker(ctx, r.Brokers[machine]); err != nil {
			return err
		}
	}
	return r.Healthy(ctx)
}

// cleanerRestartDelay is how long a broker takes to reallocate the log cleaner's buffer or run out of memory.
const cleanerRestartDelay = time.Second

// setDynamic sets one broker's declared dynamic settings and deletes the withdrawn ones.
func (r Roll) setDynamic(ctx context.Context, machine string) error {
	id := r.Brokers[machine]
	if r.MayReconfigure != nil && len(r.Dynamic[id])+len(r.Removed[id]) > 0 {
		if err := r.MayReconfigure(ctx, id); err != nil {
			return err
		}
	}
	if len(r.Dynamic[id]) > 0 {
		applied, err := r.Admin.Reconfigure(ctx, id, r.Dynamic[id])
		if err != nil {
			return err
		}
		if len(applied) > 0 && r.Reconfigured != nil {
			r.Reconfigured(machine, applied)
		}
	}
	if len(r.Removed[id]) == 0 {
		return nil
	}
	deleted, err := r.Admin.DeleteOverrides(ctx, id, r.Removed[id])
	if len(deleted) > 0 && err == nil && r.OnOverridesDeleted != nil {
		r.OnOverridesDeleted(machine, deleted)
	}
	return err
}

// repeatedRates returns a function that reports whether a setting is a replication rate that it has seen before. Those are
// cluster-wide, so only the first broker changes them.
func repeatedRates() func(name string) bool {
	seen := map[string]bool{}
	return func(name string) (repeated bool) {
		repeated, seen[name] = seen[name], slices.Contains(adminapi.ReplicationRates, name)
		return repeated
	}
}

// StaleOverrides returns the dynamic settings that [Roll.Completion] would delete from the running brokers, by machine.
func (r Roll) StaleOverrides(ctx context.Context) (map[string][]string, error) {
	removed := map[int32][]string{}
	for _, id := range r.Brokers {
		removed[id] = r.Removed[id]
	}
	found, err := r.Admin.OverridesOnBrokers(ctx, removed) // Finish checks a stopped broker at the end of the change
	if err != nil {
		return nil, err
	}
	all, repeated := map[string][]string{}, repeatedRates()
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		if overrides := slices.DeleteFunc(found[r.Brokers[machine]], repeated); len(overrides) > 0 {
			all[machine] = overrides
		}
	}
	return all, nil
}

// Outdated returns the dynamic settings that [Roll.Completion] would change on the running brokers, by machine. restarted
// lists the machines whose brokers will have been restarted by then.
func (r Roll) Outdated(ctx context.Context, restarted []string) (map[string]map[string]string, error) {
	want := map[int32]map[string]string{}
	var restarts []int32
	for machine, id := range r.Brokers {
		want[id] = r.Dynamic[id]
		if slices.Contains(restarted, machine) {
			restarts = append(restarts, id)
		}
	}
	found, err := r.Admin.OutdatedOnBrokers(ctx, want, restarts) // a stopped broker reads its file at startup
	if err != nil {
		return nil, err
	}
	all, repeated := map[string]map[string]string{}, repeatedRates()
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		changed := found[r.Brokers[machine]]
		maps.DeleteFunc(changed, func(name, _ string) bool { return repeated(name) })
		if len(changed) > 0 {
			all[machine] = changed
		}
	}
	return all, nil
}

// Drift lists, by machine, the settings of running brokers that differ from server.properties and that Finish
// would revert. Settings that are not in the file are unmanaged and ignored.
func (r Roll) Drift(ctx context.Context, s kafka.Spec) (map[string][]machine.Difference, error) {
	listeners, r := r.listenerOverrides(ctx)
	outdated, err := r.Outdated(ctx, nil)
	if err != nil {
		return nil, err
	}
	stale, err := r.StaleOverrides(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string][]machine.Difference{}
	for _, b := range s.WithDefaults().Brokers {
		names := slices.Sorted(maps.Keys(outdated[b.Machine]))
		names = append(names, stale[b.Machine]...)
		is := listeners[b.Machine]
		if len(names) == 0 {
			names = slices.Sorted(maps.Keys(is))
		} else if is, err = r.Admin.Settings(ctx, b.ID, names...); err != nil {
			return nil, err
		}
		for _, name := range names {
			all[b.Machine] = append(all[b.Machine], machine.Difference{
				Kind: "setting", Target: name, Found: machine.Printable(cmp.Or(is[name], "no value")) + " on the running broker",
				Expected: s.Setting(b, name) + ", as in server.properties",
			})
		}
	}
	return all, nil
}

// rereadTimeout is how long a broker has to present a reloaded certificate; a busy one takes up to three
// seconds. Each network thread reloads independently and connections are assigned round-robin, so the check
// makes networkThreads connections.
const (
	rereadTimeout  = 15 * time.Second
	networkThreads = 16
)

// renew makes a running broker reload its certificate if it still presents an older one. Kafka reports success
// regardless of the file's content, so renew verifies each listener afterward.
func (r Roll) renew(ctx context.Context, machine string) error {
	id := r.Brokers[machine]
	want, files := r.Renewals[id], r.staleKeyStores(ctx, id)
	if len(files) == 0 {
		return nil
	}
	if err := r.Admin.ReloadFiles(ctx, id, files); err != nil {
		return err
	}
	if r.Reconfigured != nil {
		r.Reconfigured(machine, files)
	}
	var old []string
	err := rollout.Wait(ctx, timeout.Scaled(ctx, rereadTimeout), func(ctx context.Context) error {
		for range networkThreads {
			if old = r.staleCertAddresses(ctx, want); len(old) > 0 {
				return errors.New("the broker still presents its old certificate")
			}
		}
		return nil
	}, nil)
	if ctx.Err() != nil || err == nil || r.Warn == nil {
		return ctx.Err()
	}
	var f health.Findings // only warn, because the old certificate stays valid for months and any restart replaces it
	f.Add(fmt.Sprintf("broker %d", id), "the new certificate; load it by restarting the broker with `ops roll`", "still presents its old certificate at %s", strings.Join(old, ", "))
	r.Warn(machine, f)
	return nil
}

// staleKeyStores returns the settings that make a broker reload the certificates that [Roll.renew] replaces.
func (r Roll) staleKeyStores(ctx context.Context, id int32) map[string]string {
	want, files := r.Renewals[id], map[string]string{}
	for _, address := range r.staleCertAddresses(ctx, want) {
		files[want.Settings[address]] = want.File
	}
	return files
}

// staleCertAddresses returns the addresses at which a broker presents an older weir-issued certificate instead
// of the declared one.
func (r Roll) staleCertAddresses(ctx context.Context, want kafka.Renewal) []string {
	var addresses []string
	for address := range want.Settings {
		addresses = append(addresses, address)
	}
	slices.Sort(addresses)
	other := parallel.Map(addresses, func(address string) bool {
		shown := r.presentedCert(ctx, address)
		return !bytes.Equal(shown, want.Certificate) && certificate.CanReplace(want.Certificate, shown, want.TrustedCAs)
	})
	var old []string
	for i, address := range addresses {
		if other[i] {
			old = append(old, address)
		}
	}
	return old
}

// handshakeTimeout is the timeout for one TLS connection to a busy broker.
const handshakeTimeout = 5 * time.Second

// presentedCert returns the DER-encoded certificate that a server presents, or nil if the handshake fails.
func (r Roll) presentedCert(ctx context.Context, address string) []byte {
	ctx, cancel := timeout.Limit(ctx, handshakeTimeout)
	defer cancel()
	is, err := login.PeerCertificate(ctx, login.Unsecured(r.Admin.Access().Dialer), address)
	if err != nil {
		return nil
	}
	return is.Raw
}
