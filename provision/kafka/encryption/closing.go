package encryption

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// The stages of a running cluster from an open one to a closed one: neighbours understand each
// other. What a person reads of the roll to each is in toClosed and toOpen.
var (
	order     = []kafka.Stage{kafka.Opened, kafka.Moved, kafka.Closed}
	toSecured = []string{
		"", "restart the brokers one by one: they open the listeners for certificates and passwords, and still serve everybody",
		"restart the brokers one by one: they reach the controllers with certificates",
		"restart the brokers one by one: they close the ports without TLS, and refuse who has no certificate or password",
	}
	toUnsecured = []string{
		"restart the brokers one by one: they close the listeners for certificates and passwords",
		"restart the brokers one by one: they reach the controllers without TLS",
		"restart the brokers one by one: they serve everybody again, and open the ports without TLS",
	}
)

const textAwaitVoterListeners = "wait until the controllers know each other's new addresses"

// closed says how far a broker is closed: from 0, open, to 3.
func securityLevel(s *kafka.Security) int {
	if s == nil {
		return 0
	}
	return slices.Index(order, s.Stage) + 1
}

// closing returns the rolls that are left to the declared stage; none where the running brokers
// have reached it.
func (e Encryption) securitySteps(ctx context.Context, now map[string]kafka.Login, unreachable error) ([]fleet.Step, error) {
	steps, err := e.planStages(now)
	if len(steps) == 0 || err != nil {
		return nil, err
	}
	if unreachable != nil {
		return nil, fmt.Errorf("who may connect changes, and some brokers did not answer; start them, or wait until they answer: %w", unreachable)
	}
	if at := e.completedLevel(now); at > 0 && e.checkVoterListeners(ctx, order[at-1]) != nil {
		return append([]fleet.Step{{Text: textAwaitVoterListeners, Do: func(ctx context.Context) error {
			return rollout.Wait(ctx, timeout.Of(ctx, recordTimeout), func(ctx context.Context) error { return e.checkVoterListeners(ctx, order[at-1]) }, nil)
		}}}, steps...), nil
	}
	if steps[0].Text == toSecured[len(order)] && !e.CloseAnyway {
		return steps, e.checkPortsUnused(ctx)
	}
	return steps, nil
}

// passed returns the stage that all brokers have reached, of the way that they are on.
func (e Encryption) completedLevel(now map[string]kafka.Login) int {
	low, high := levelRange(now)
	if high > securityLevel(e.Spec.Security) {
		return high
	}
	return low
}

// span returns how far the most open of the brokers is closed, and the most closed one.
func levelRange(now map[string]kafka.Login) (low, high int) {
	low = len(order)
	for _, l := range now {
		low, high = min(low, securityLevel(l.Security)), max(high, securityLevel(l.Security))
	}
	return low, high
}

// way returns the rolls from the stage of the running brokers to the declared one.
func (e Encryption) planStages(now map[string]kafka.Login) ([]fleet.Step, error) {
	if e.skipsRotationPhase(now) {
		return nil, backoff.Permanent(errPhaseUnfinished)
	}
	goal := securityLevel(e.Spec.Security)
	low, high := levelRange(now)
	if len(now) > 0 && high > 1 && goal > 1 && e.usesOtherCA(now) {
		return nil, backoff.Permanent(errUnknownCA)
	}
	if len(now) == 0 || low == goal && high == goal {
		return nil, nil
	}
	if v, _ := kafka.LookUp(e.Spec.Version); !v.Features.Has(kafka.MovableControllers) {
		return nil, backoff.Permanent(fmt.Errorf("a running cluster of Kafka %s can be neither closed nor opened, as its controllers do not learn each other's new ports: "+
			"set kafka.security back, go to Kafka %s (docs/upgrades.md), and change it then", e.Spec.Version, kafka.Newest))
	}
	// A broker that is down starts with the first roll, as if that restarted it.
	joins := slices.ContainsFunc(e.Spec.Brokers, func(b kafka.Broker) bool { _, runs := now[b.Machine]; return !runs && !e.mayHaveBroker(b.Machine) })
	if joins || len(e.Roll.Leaving) > 0 {
		return nil, backoff.Permanent(errors.New("machines join or leave the cluster while kafka.security changes: set it back, run ops up, and change it then"))
	}
	from, direction, texts := low, 1, toSecured
	if high > goal {
		from, direction, texts = high, -1, toUnsecured
	}
	var steps []fleet.Step
	for at := from + direction; at != goal; at += direction {
		steps = append(steps, fleet.Step{Text: texts[at], States: e.Spec.StatesWith(e.logins(now, order[at-1])), Guard: e.Part})
	}
	if e.Spec.TLS != nil && !e.usesOtherCA(now) {
		return append(steps, fleet.Step{Text: texts[goal], Guard: e.Whole}), nil
	}
	logins := e.logins(now, kafka.Opened)
	for name, l := range logins {
		logins[name] = kafka.Login{TLS: l.TLS}
	}
	steps = append(steps, fleet.Step{Text: texts[goal], States: e.Spec.StatesWith(logins), Guard: e.Part}, fleet.Step{Text: textPlaintext})
	if e.Spec.TLS == nil {
		return append(steps, fleet.Step{Text: textClose}), nil
	}
	return append(steps, fleet.Step{Text: textRenew}, fleet.Step{Text: textTLS}), nil
}

// errOtherAuthority: brokers that ask for certificates would not know each other meanwhile.
var errUnknownCA = errors.New("the brokers have certificates that the stack's state does not know, as when it was restored from an old copy\n" +
	"hint: restore the latest state; if there is none, run ops down --forget, which touches no machine, and ops up rebuilds it")

// strange reports whether running brokers have certificates of another authority than the declared one.
func (e Encryption) usesOtherCA(now map[string]kafka.Login) bool {
	for _, l := range now {
		if l.TLS != nil && e.Spec.TLS != nil && !e.canFollow(l.TLS) {
			return true
		}
	}
	return false
}

// recordTimeout bounds the wait for controllers to tell their leader where they listen. They do so
// some seconds after they have started.
const recordTimeout = time.Minute

// recorded fails until the cluster's metadata has the controllers' listeners of a stage (KIP-853).
func (e Encryption) checkVoterListeners(ctx context.Context, stage kafka.Stage) error {
	v, err := e.Roll.Admin.View(ctx)
	if err != nil || v.Quorum == nil {
		return err
	}
	want := kafka.Spec{Mode: kafka.KRaft, Security: &kafka.Security{Stage: stage}}.ControllerListeners()
	for _, voter := range v.Quorum.Voters {
		for _, name := range want {
			if !slices.Contains(strings.Split(voter.Listeners, ","), name) {
				return fmt.Errorf("controller %d is known by %s, and not yet by %s", voter.ID, voter.Listeners, name)
			}
		}
	}
	return nil
}

// logins says how each machine's servers let others in at a stage, with the certificates in use.
func (e Encryption) logins(now map[string]kafka.Login, stage kafka.Stage) map[string]kafka.Login {
	common, plain := kafka.Login{TLS: e.Spec.TLS, Security: e.Spec.Security}, false
	for _, l := range now {
		plain = plain || l.TLS == nil || l.TLS.PlainInterBroker
		if l.TLS != nil && (e.Spec.TLS == nil || !e.canFollow(l.TLS)) {
			common.TLS = e.withKnownCertificates(l.TLS)
		}
		if common.Security == nil {
			common.Security = l.Security
		}
	}
	tls, security := *common.TLS, *common.Security
	tls.PlainInterBroker, security.Stage = plain && stage == kafka.Opened, stage
	all := map[string]kafka.Login{}
	for _, b := range e.Spec.Brokers {
		all[b.Machine] = kafka.Login{TLS: &tls, Security: &security}
	}
	for _, c := range e.Spec.Controllers {
		all[c.Machine] = kafka.Login{TLS: &tls, Security: &security}
	}
	return all
}

// unused fails while clients are connected to the ports that close.
func (e Encryption) checkPortsUnused(ctx context.Context) error {
	left, err := e.UnauthenticatedClients(ctx)
	if err != nil || len(left) == 0 {
		return err
	}
	return backoff.Permanent(&InUseError{left})
}

// Left returns the clients at the ports that are open to everybody, other than the cluster's own
// servers.
func (e Encryption) UnauthenticatedClients(ctx context.Context) ([]string, error) {
	s, own := e.Spec.WithDefaults(), map[string]bool{}
	for _, b := range s.Brokers {
		own[b.Address] = true
	}
	all, err := Connected(ctx, e.Roll.Disks, s.Listeners[0].Port, s.TLS.Port)
	var left []string
	for _, c := range all {
		switch {
		case c.Port == s.Listeners[0].Port:
			left = append(left, c.String())
		case !own[c.Address.String()]: // jobs of the cluster have certificates
			left = append(left, c.String()+" (perhaps with a certificate)")
		}
	}
	return left, err
}

// InUseError says who would lose the connection to a cluster that closes.
type InUseError struct{ Clients []string }

func (e *InUseError) Error() string {
	return "clients without a certificate or password are connected: " + strings.Join(e.Clients, ", ") +
		"; move them to another port (docs/clients.md) and run ops up again, or close it all the same: ops up --yes-close"
}
