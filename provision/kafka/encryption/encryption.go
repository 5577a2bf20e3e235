// Package encryption gives running brokers listeners with TLS, or takes them away.
package encryption

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/address"
	"weir/provision/broker"
	"weir/provision/broker/login"
	"weir/provision/certificate"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/rolling"
	"weir/provision/remote"
	"weir/provision/timeout"
)

// Encryption moves running brokers to an inter-broker listener with TLS, back to one without, and to
// another certificate authority. Each broker must have that listener, and trust the others, before the first
// uses it. So they reach each other without TLS meanwhile.
type Encryption struct {
	// Spec is the declared one.
	Spec kafka.Spec
	// Was has the specs declared before, the latest first; their certificates may be in use.
	Was  []kafka.Spec
	Roll rolling.Roll
	// Part are the gates of each step but the last, Whole those of that one.
	Part, Whole fleet.Guard
	// Choose, when set, looks for the listener by which all brokers can be asked.
	Choose func(ctx context.Context)
	// CloseAnyway closes the open ports although clients use them.
	CloseAnyway bool
}

// What a person reads of the steps.
const (
	textPlaintext = "restart the brokers one by one: they reach each other without TLS"
	textOpen      = "restart the brokers one by one: they open the listeners with TLS"
	textRenew     = "restart the brokers one by one, with certificates from a new authority: clients with TLS need its certificate (ops certificate)"
	textTLS       = "restart the brokers one by one: they reach each other with TLS"
	textClose     = "restart the brokers one by one: they close the listeners with TLS"
)

// Steps returns the rolls that are left; there are none where a single one is enough.
func (e Encryption) Steps(ctx context.Context) ([]fleet.Step, error) {
	e.Spec = e.Spec.WithDefaults()
	if e.Spec.Phase() < kafka.Severed || e.Spec.OwnListeners() { // TLS is not for these, or is their owner's
		return nil, nil
	}
	if e.Choose != nil {
		e.Choose(ctx)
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
	steps, err := e.tlsSteps(now)
	if err != nil || len(steps) == 0 && !e.interBrokerChanges(now) {
		return steps, err
	}
	if unreachable != nil { // it may need a listener that the others are about to give up
		return nil, fmt.Errorf("the inter-broker listener changes, and some brokers did not answer; stop them, or wait until they answer: %w", unreachable)
	}
	if e.Spec.TLS == nil {
		return steps, nil
	}
	s := e.Spec.WithDefaults()
	return steps, e.Roll.CheckReach(ctx, s.InterBrokerAddresses(), "by which brokers are to reach each other")
}

// free fails where another program listens at a port that a running broker is to open.
func (e Encryption) checkPortsFree(ctx context.Context, now map[string]kafka.Login) error {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	s := e.Spec.WithDefaults()
	listeners := s.SecuredListeners()
	dialer := login.Unsecured(e.Roll.Admin.Access().Dialer)
	errs := make([]error, len(s.Brokers)*len(listeners))
	var wg sync.WaitGroup
	for i, b := range s.Brokers {
		current, runs := now[b.Machine]
		for j, l := range listeners {
			if !runs || current.Has(l.Port) {
				continue
			}
			wg.Go(func() {
				if conn, err := dialer.DialContext(ctx, "tcp", address.WithPort(b.Address, l.Port)); err == nil {
					_ = conn.Close()
					errs[i*len(listeners)+j] = fmt.Errorf("machine %s: port %d is in use by another program; write another under kafka.tls", b.Machine, l.Port)
				}
			})
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

// from returns the steps that lead from the listeners of the running brokers, by machine,
// to the declared ones.
func (e Encryption) tlsSteps(now map[string]*kafka.TLS) ([]fleet.Step, error) {
	s := e.Spec.WithDefaults()
	var used *kafka.TLS // what some brokers are to give up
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
		if !runs && !e.mayHaveBroker(b.Machine) || len(e.Roll.Leaving) > 0 {
			return nil, backoff.Permanent(errors.New("machines join or leave the cluster while its inter-broker listener changes: set kafka.tls back, run ops up, and change it then"))
		}
		switch {
		case current != nil:
			leave[b.Machine] = e.withKnownCertificates(current)
		case !runs && used != nil && used.Certificates[b.Machine] != "":
			leave[b.Machine] = used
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
		steps = append(steps, fleet.Step{Text: part.text, States: s.StatesWithPlainInterBroker(part.tls), Guard: e.Part})
	}
	last := textTLS
	if s.TLS == nil {
		last = textClose
	}
	return append(steps, fleet.Step{Text: last, Guard: e.Whole}), nil
}

// moves says that the inter-broker listener changes, or its port. Where no broker has answered, it
// is what was declared that tells.
func (e Encryption) interBrokerChanges(now map[string]*kafka.TLS) bool {
	for _, t := range now {
		if t != nil && (t.PlainInterBroker || e.Spec.TLS == nil || t.BrokersPort != e.Spec.TLS.BrokersPort) {
			return true
		}
	}
	return len(now) == 0 && slices.ContainsFunc(e.Was, func(was kafka.Spec) bool { return (was.TLS == nil) != (e.Spec.TLS == nil) })
}

// had says that a machine may have a broker: an earlier spec names one, or there is no
// earlier spec.
func (e Encryption) mayHaveBroker(name string) bool {
	return len(e.Was) == 0 || slices.ContainsFunc(e.Was, func(was kafka.Spec) bool {
		return slices.ContainsFunc(was.Brokers, func(b kafka.Broker) bool { return b.Machine == name })
	})
}

// known returns the TLS of a broker, with the declared certificate where there is one: a machine may
// have lost its own.
func (e Encryption) withKnownCertificates(current *kafka.TLS) *kafka.TLS {
	for _, s := range e.Was {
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

// running says how the brokers that run let others in, by machine.
// The error is of those that did not answer, and may run.
func (e Encryption) running(ctx context.Context) (map[string]kafka.Login, error) {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	config := e.Roll.Admin.Access().Config(ctx)
	responses, errs := make([]map[string]string, len(e.Spec.Brokers)), make([]error, len(e.Spec.Brokers))
	var wg sync.WaitGroup
	for i, address := range e.Spec.Bootstrap() {
		wg.Go(func() {
			settings, err := broker.WithConn(ctx, config, address, func(b *sarama.Broker) ([]*sarama.ConfigEntry, error) {
				return broker.SettingsOf(b, broker.One(e.Spec.Brokers[i].ID), kafka.LoginKeys()...)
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
