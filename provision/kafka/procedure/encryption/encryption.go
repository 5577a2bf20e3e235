// Package encryption enables and disables TLS and authentication on a running cluster.
//
// Changing the inter-broker listener takes two rolling restarts, because every broker must offer the listener before any
// broker uses it. Running brokers report their listeners and CA, so a run can resume in either direction. Between restarts,
// the metadata must contain each controller's new address (KIP-853), which controllers before Kafka 4.1 rarely report to the
// leader.
//
// This package is not part of weir's public API.
package encryption

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Encryption plans the rolling restarts that move inter-broker traffic to TLS, back to plaintext, or to a
// different CA. Every broker must have the new listener and trust its peers before any broker uses it, so
// inter-broker traffic stays on plaintext in the meantime.
type Encryption struct {
	// Spec is the desired spec.
	Spec kafka.Spec
	// Previous lists the previously declared specs, newest first. Their certificates may still be in use.
	Previous []kafka.Spec
	Roll     restartgate.Roll
	// IntermediateGates holds the health gates for the intermediate steps, and Whole those for the final step.
	IntermediateGates, FinalGates fleet.Gates
	// SelectListener, if set, selects a listener on which all brokers can be reached.
	SelectListener func(ctx context.Context)
	// ForceClosePorts closes the unauthenticated ports even if clients are connected to them.
	ForceClosePorts bool
	// Machines lists the machines on which weir's own jobs and Connect workers may run.
	Machines []remote.Runner

	// others holds the result of otherLevels.
	others levels
}

// Step descriptions shown to the user.
const (
	textPlaintext = "rolling restart: switch inter-broker traffic to plaintext"
	textOpen      = "rolling restart: add the TLS listeners"
	textRenew     = "rolling restart: install certificates from a new CA; TLS clients will need the new CA certificate from `ops certificate`"
	textTLS       = "rolling restart: switch inter-broker traffic to TLS"
	textClose     = "rolling restart: remove the TLS listeners"
)

// Steps returns the remaining rolling restarts, or nil if one ordinary rolling restart is enough. If an unreachable broker
// blocks them, it returns them together with the error.
func (e Encryption) Steps(ctx context.Context) ([]fleet.Step, error) {
	e.Spec = e.Spec.WithDefaults()
	if e.Spec.Phase() < kafka.Severed || e.Spec.Endpoints().AreCustom() { // TLS is unsupported with ZooKeeper, and user-managed with custom listeners
		return nil, nil
	}
	if e.SelectListener != nil {
		e.SelectListener(ctx)
	}
	logins, unreachable := e.running(ctx)
	now := map[string]*kafka.TLS{}
	for name, l := range logins {
		now[name] = l.TLS
	}
	if err := e.checkPortsFree(ctx, logins); err != nil {
		return nil, err
	}
	if steps, err := e.securitySteps(ctx, logins, unreachable); len(steps) > 0 || err != nil {
		return steps, err
	}
	maps.Copy(now, e.installedTLS(ctx, logins))
	steps, err := e.tlsSteps(now)
	if err != nil || len(steps) == 0 && !e.interBrokerChanges(now) {
		return steps, err
	}
	if unreachable != nil { // an unreachable broker may depend on the listener that is being removed
		return steps, fmt.Errorf("cannot change the inter-broker listener while some brokers are unresponsive; stop them, or wait until they respond: %w", unreachable)
	}
	if e.Spec.TLS == nil {
		return steps, nil
	}
	s := e.Spec.WithDefaults()
	return steps, e.Roll.CheckReach(ctx, s.InterBrokerAddresses(), "the inter-broker TLS listener")
}

// installedTLS returns the TLS configurations in the brokers' files, if TLS is being enabled or disabled. A broker may be
// starting with its file, or be started with it after this run is killed. The file of a running broker counts only if it needs
// an intermediate step, as after a reverted run that was killed before the restart.
func (e Encryption) installedTLS(ctx context.Context, running map[string]kafka.Login) map[string]*kafka.TLS {
	if !e.switchesTLS() {
		return nil
	}
	brokers := slices.DeleteFunc(slices.Clone(e.Spec.Brokers), func(b kafka.Broker) bool { return !e.mayHaveBroker(b) })
	all := map[string]*kafka.TLS{}
	for i, settings := range parallel.Map(brokers, func(b kafka.Broker) map[string]string { return e.installed(ctx, b.Machine, e.Spec.ConfigFile()) }) {
		_, runs := running[brokers[i].Machine]
		t := kafka.ReadTLS(settings)
		needsStep := e.Spec.TLS != nil && t == nil || e.Spec.TLS == nil && t != nil && !t.PlainInterBroker
		if len(settings) > 0 && (!runs || needsStep) {
			all[brokers[i].Machine] = t
		}
	}
	return all
}

func (e Encryption) switchesTLS() bool {
	return slices.ContainsFunc(e.Previous, func(was kafka.Spec) bool { return (was.TLS == nil) != (e.Spec.TLS == nil) })
}

// checkPortsFree returns an error if another program is listening on a port that a running broker is about to
// open.
func (e Encryption) checkPortsFree(ctx context.Context, now map[string]kafka.Login) error {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	s := e.Spec.WithDefaults()
	listeners := s.Endpoints().Encrypted()
	dialer := login.Unsecured(e.Roll.Admin.Access().Dialer)
	errs := make([]error, len(s.Brokers)*len(listeners))
	var wg sync.WaitGroup
	for i, b := range s.Brokers {
		current, runs := now[b.Machine]
		for j, l := range listeners {
			// In a cluster that is already secured, a dedicated controller that is about to leave may hold the controller port.
			skip := l.Purpose == kafka.ForControllers && (current.Security != nil || !s.BrokerNode(b).IsController())
			if !runs || skip || slices.Contains(current.Ports, l.Port) {
				continue
			}
			wg.Go(func() {
				if conn, err := dialer.DialContext(ctx, "tcp", address.WithPort(b.Address, l.Port)); err == nil {
					_ = conn.Close()
					errs[i*len(listeners)+j] = fmt.Errorf("machine %s: port %d is in use by another program; choose a different port for listener %s", b.Machine, l.Port, l.Name)
				}
			})
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

// tlsSteps returns the steps that lead from the running brokers' TLS configuration, keyed by machine, to the
// declared one.
func (e Encryption) tlsSteps(now map[string]*kafka.TLS) ([]fleet.Step, error) {
	s := e.Spec.WithDefaults()
	var used *kafka.TLS // the TLS configuration that some brokers must stop using
	opens := false
	for _, t := range now {
		differs := s.TLS != nil && (t == nil || !e.canFollow(t))
		if t != nil && !t.PlainInterBroker && (s.TLS == nil || differs) {
			used = e.withKnownCertificates(t)
		}
		opens = opens || differs
	}
	if used == nil && !opens {
		return nil, nil
	}
	leave, open := map[string]*kafka.TLS{}, map[string]*kafka.TLS{}
	for _, b := range s.Brokers {
		current, runs := now[b.Machine]
		if err := e.checkMachines(procedure.TLSSwitch, !runs && !e.mayHaveBroker(b)); err != nil {
			return nil, err
		}
		switch {
		case current != nil:
			leave[b.Machine] = e.withKnownCertificates(current)
		case !runs && used != nil && used.Certificates[b.Machine] != "":
			leave[b.Machine] = used
		case !runs && used != nil && s.TLS == nil && e.Roll.IsReplaced(b.ID):
			return nil, backoff.Permanent(hint.Wrap(fmt.Errorf("cannot disable TLS while %s replaces another machine: it has no certificate, so the brokers that still use TLS could not replicate from it", b.Machine),
				"restore kafka.tls and run `ops up`, then remove it and run `ops up` again"))
		case !runs:
			leave[b.Machine] = s.TLS
		}
		open[b.Machine] = s.TLS
	}
	text := textOpen
	if used != nil {
		text = textRenew
	}
	var steps []fleet.Step
	for _, part := range []struct {
		wanted bool
		text   string
		tls    map[string]*kafka.TLS
	}{{used != nil, textPlaintext, leave}, {opens, text, open}} {
		if !part.wanted {
			continue
		}
		steps = append(steps, fleet.Step{Text: part.text, States: s.StatesWithPlainInterBroker(part.tls), Gates: e.IntermediateGates})
	}
	last := textTLS
	if s.TLS == nil {
		last = textClose
	}
	return append(steps, fleet.Step{Text: last, Gates: e.FinalGates}), nil
}

// interBrokerChanges reports whether the inter-broker listener or its port changes. If no broker responded, it
// compares the previous specs with the current one.
func (e Encryption) interBrokerChanges(now map[string]*kafka.TLS) bool {
	for _, t := range now {
		if t != nil && (t.PlainInterBroker || e.Spec.TLS == nil || t.BrokersPort != e.Spec.TLS.BrokersPort) {
			return true
		}
	}
	return len(now) == 0 && e.switchesTLS()
}

// mayHaveBroker reports whether a broker may already exist, because a previous spec lists it, possibly on a machine that
// has been replaced, or because there is no previous spec.
func (e Encryption) mayHaveBroker(b kafka.Broker) bool {
	return len(e.Previous) == 0 || slices.ContainsFunc(e.Previous, func(was kafka.Spec) bool {
		return slices.ContainsFunc(was.Brokers, func(before kafka.Broker) bool { return before.Machine == b.Machine || before.ID == b.ID })
	})
}

// withKnownCertificates returns the previously declared TLS configuration for a broker's CA, if there is one,
// because the machine may have lost its certificate files. Otherwise it returns current.
func (e Encryption) withKnownCertificates(current *kafka.TLS) *kafka.TLS {
	for _, s := range e.Previous {
		if s.TLS != nil && s.TLS.AuthorityMark == current.AuthorityMark {
			return s.TLS
		}
	}
	return current
}

// canFollow reports whether one rolling restart leads from a running broker's trust store to the declared one.
func (e Encryption) canFollow(running *kafka.TLS) bool {
	return e.Spec.TLS.CanFollow(running.AuthorityMark, certificate.Bundle(e.withKnownCertificates(running).Authority))
}

// running returns the encryption and authentication configuration of each running broker, by machine. The error
// covers brokers that did not respond but may be running.
func (e Encryption) running(ctx context.Context) (map[string]kafka.Login, error) {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	config := e.Roll.Admin.Access().Config(ctx)
	responses, errs := make([]map[string]string, len(e.Spec.Brokers)), make([]error, len(e.Spec.Brokers))
	var wg sync.WaitGroup
	for i, address := range e.Spec.Bootstrap() {
		wg.Go(func() {
			settings, err := adminapi.WithConn(ctx, config, address, func(b *sarama.Broker) ([]*sarama.ConfigEntry, error) {
				return adminapi.SettingsOf(b, adminapi.OneBroker(e.Spec.Brokers[i].ID), kafka.LoginKeys()...)
			})
			if remote.Refused(err) {
				return
			}
			if errs[i] = err; err != nil {
				return
			}
			responses[i] = map[string]string{}
			for _, c := range settings {
				responses[i][c.Name] = c.Value
			}
		})
	}
	wg.Wait()
	all := map[string]kafka.Login{}
	for i, lines := range responses {
		if lines != nil {
			all[e.Spec.Brokers[i].Machine] = kafka.ReadLogin(lines)
		}
	}
	return all, errors.Join(errs...)
}

// checkMachines returns an error if brokers join or leave, and the kind of switch does not allow that.
func (e Encryption) checkMachines(kind procedure.Kind, joins bool) (err error) {
	if joins {
		err = procedure.Check(kind, procedure.Expansion)
	}
	return backoff.Permanent(cmp.Or(err, e.Roll.CheckDepartures(kind)))
}
