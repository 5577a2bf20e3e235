package rolling

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker/login"
	"weir/provision/certificate"
	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Settings has the settings that running brokers take without a restart.
type Settings struct {
	// Dynamic are the declared ones, by broker; see [kafka.Dynamic].
	Dynamic map[int32]map[string]string
	// Withdrawn are the names, by broker, of settings that no file has any more. A running broker
	// keeps a dynamic value through restarts until it is deleted.
	Withdrawn map[int32][]string
	// Renewals are the certificates that running brokers should show; see [kafka.Renewals].
	Renewals map[int32]kafka.Renewal
	// Reconfigured and TakenBack, when set, are called with what a running broker has changed.
	Reconfigured func(machine string, settings map[string]string)
	TakenBack    func(machine string, settings []string)
}

// settle tells the brokers what they take without a restart.
func (r Roll) applyDynamic(ctx context.Context) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		if err := r.renew(ctx, machine); err != nil {
			return err
		}
		risky, err := r.restartsLogCleaner(ctx, r.Brokers[machine])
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
		changed, err := r.reconfigure(ctx, machine)
		if err == nil && changed && risky {
			err = r.checkSurvived(ctx, r.Brokers[machine])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tellLater warns of settings for which the cluster must be healthy.
func (r Roll) warnDeferred(machine string) {
	if r.Warn != nil {
		var f health.Findings
		f.Add("settings of the log cleaner", "", "the running broker takes them once all brokers run")
		r.Warn(machine, f)
	}
}

// cleansAnew says that a broker is yet to take, or to forget, settings of what compacts topics:
// it makes buffers of 128 MB anew then, of which one with a small heap has died.
func (r Roll) restartsLogCleaner(ctx context.Context, id int32) (bool, error) {
	other := func(name string) bool { return !strings.HasPrefix(name, "log.cleaner.") }
	toSet := maps.Clone(r.Dynamic[id])
	maps.DeleteFunc(toSet, func(name, _ string) bool { return other(name) })
	if len(toSet) > 0 {
		if changed, err := r.Admin.Outdated(ctx, id, toSet, false); err != nil || len(changed) > 0 {
			return err == nil, err
		}
	}
	toDelete := slices.DeleteFunc(slices.Clone(r.Withdrawn[id]), other)
	if len(toDelete) == 0 {
		return false, nil
	}
	overrides, err := r.Admin.DynamicOverrides(ctx, id, toDelete)
	return len(overrides) > 0, err
}

// allServe holds while all brokers answer themselves: one that has died is registered for
// seconds more.
func (r Roll) checkAllResponsive(ctx context.Context) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		if err := r.Admin.Answers(ctx, r.Brokers[machine]); err != nil {
			return err
		}
	}
	return r.Healthy(ctx)
}

// remade is the time in which a broker makes its buffers, or fails for lack of memory.
const cleanerRestartDelay = time.Second

// endures holds if a broker answers a moment after it has taken other settings.
func (r Roll) checkSurvived(ctx context.Context, id int32) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(cleanerRestartDelay):
		return r.Admin.Answers(ctx, id)
	}
}

// reconfigure tells one broker what it is to have, and what no longer.
func (r Roll) reconfigure(ctx context.Context, machine string) (changed bool, err error) {
	id := r.Brokers[machine]
	if len(r.Dynamic[id]) > 0 {
		applied, err := r.Admin.Reconfigure(ctx, id, r.Dynamic[id])
		if err != nil {
			return false, err
		}
		changed = len(applied) > 0
		if changed && r.Reconfigured != nil {
			r.Reconfigured(machine, applied)
		}
	}
	if len(r.Withdrawn[id]) == 0 {
		return changed, nil
	}
	deleted, err := r.Admin.DeleteOverrides(ctx, id, r.Withdrawn[id])
	if len(deleted) > 0 && err == nil && r.TakenBack != nil {
		r.TakenBack(machine, deleted)
	}
	return changed || len(deleted) > 0, err
}

// Outlived says what Finish would have the running brokers forget, by machine.
func (r Roll) StaleOverrides(ctx context.Context) (map[string][]string, error) {
	all := map[string][]string{}
	for machine, id := range r.Brokers {
		if len(r.Withdrawn[id]) == 0 {
			continue
		}
		overrides, err := r.Admin.DynamicOverrides(ctx, id, r.Withdrawn[id])
		if errors.Is(err, sarama.ErrBrokerNotFound) {
			continue // what it was told is found at the end of the change
		}
		if err != nil {
			return nil, err
		}
		if len(overrides) > 0 {
			all[machine] = overrides
		}
	}
	return all, nil
}

// Outdated says what Finish would have the running brokers take, by machine;
// restarted are the machines whose broker will have been restarted by then.
func (r Roll) Outdated(ctx context.Context, restarted []string) (map[string]map[string]string, error) {
	all := map[string]map[string]string{}
	for machine, id := range r.Brokers {
		if len(r.Dynamic[id]) == 0 {
			continue
		}
		changed, err := r.Admin.Outdated(ctx, id, r.Dynamic[id], slices.Contains(restarted, machine))
		if errors.Is(err, sarama.ErrBrokerNotFound) {
			continue // it is down, and reads its file when it starts
		}
		if err != nil {
			return nil, err
		}
		if len(changed) > 0 {
			all[machine] = changed
		}
	}
	return all, nil
}

// Drift lists, by machine, the settings of running brokers that differ from their
// server.properties: Finish sets them back. Settings that are not in the file are left to
// those who set them.
func (r Roll) Drift(ctx context.Context, s kafka.Spec) (map[string][]machine.Difference, error) {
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
		if len(names) == 0 {
			continue
		}
		is, err := r.Admin.Settings(ctx, b.ID, names...)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			all[b.Machine] = append(all[b.Machine], machine.Difference{
				Kind: "setting", Target: name, Found: machine.Printable(is[name]) + " on the running broker",
				Expected: s.Setting(b, name) + ", as server.properties says",
			})
		}
	}
	return all, nil
}

// rereadTimeout is for a busy broker to show the certificate that it was told to read: it takes up to
// three seconds. Each of its network threads does so by itself, and connections go round them.
const (
	rereadTimeout  = 15 * time.Second
	networkThreads = 16
)

// renew has a running broker read its certificate again where it shows an older one. Kafka says yes
// whatever the file holds, so that each listener is looked at afterwards.
func (r Roll) renew(ctx context.Context, machine string) error {
	id := r.Brokers[machine]
	want, has := r.Renewals[id]
	if !has {
		return nil
	}
	old := r.staleCertAddresses(ctx, want)
	if len(old) == 0 {
		return nil
	}
	files := map[string]string{}
	for _, address := range old {
		files[want.Settings[address]] = want.File
	}
	if err := r.Admin.Reread(ctx, id, files); err != nil {
		return err
	}
	if r.Reconfigured != nil {
		r.Reconfigured(machine, files)
	}
	err := rollout.Wait(ctx, timeout.Of(ctx, rereadTimeout), func(ctx context.Context) error {
		for range networkThreads {
			if old = r.staleCertAddresses(ctx, want); len(old) > 0 {
				return errors.New("it shows its old certificate")
			}
		}
		return nil
	}, nil)
	if ctx.Err() != nil || err == nil || r.Warn == nil {
		return ctx.Err()
	}
	var f health.Findings // the old one is good for months: any restart until then is enough
	f.Add(fmt.Sprintf("broker %d", id), "the new one, which it shows once it has restarted: bin/ops roll", "it still shows its old certificate at %s", strings.Join(old, ", "))
	r.Warn(machine, f)
	return nil
}

// showOther returns the addresses at which a broker shows another certificate of weir's than the declared one.
func (r Roll) staleCertAddresses(ctx context.Context, want kafka.Renewal) []string {
	var addresses []string
	for address := range want.Settings {
		addresses = append(addresses, address)
	}
	slices.Sort(addresses)
	other := parallel.Map(addresses, func(address string) bool {
		shown := r.presentedCert(ctx, address)
		return !bytes.Equal(shown, want.Certificate) && certificate.Succeeds(want.Certificate, shown, want.Authority)
	})
	var old []string
	for i, address := range addresses {
		if other[i] {
			old = append(old, address)
		}
	}
	return old
}

// shownTimeout is for one connection to a busy broker.
const handshakeTimeout = 5 * time.Second

// shown returns the certificate that a server shows, in DER; nil if none does.
func (r Roll) presentedCert(ctx context.Context, address string) []byte {
	ctx, cancel := timeout.Limit(ctx, handshakeTimeout)
	defer cancel()
	is, err := login.PeerCertificate(ctx, login.Unsecured(r.Admin.Access().Dialer), address)
	if err != nil {
		return nil
	}
	return is.Raw
}
