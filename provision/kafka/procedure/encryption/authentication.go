package encryption

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// order lists the stages from an unauthenticated cluster to a secured one. Nodes in adjacent stages can talk to
// each other. toSecured and toUnsecured describe the rolling restart into each stage, in either direction.
var (
	order     = []kafka.Stage{kafka.Opened, kafka.Moved, kafka.Closed}
	toSecured = []string{
		"", "rolling restart: add the mTLS and SCRAM listeners; unauthenticated clients can still connect",
		"rolling restart: switch controller connections to mTLS",
		"rolling restart: close the plaintext ports and reject unauthenticated clients",
	}
	toUnsecured = []string{
		"rolling restart: remove the mTLS and SCRAM listeners",
		"rolling restart: switch controller connections to plaintext",
		"rolling restart: reopen the plaintext ports and allow unauthenticated clients",
	}
)

const (
	textAwaitVoterListeners = "wait for the controllers to register their new listeners with the quorum"
	textStart               = "start the nodes with the listeners that they had when they stopped"
)

// securityLevel returns a broker's position in order, from 0 (unauthenticated) to 3 (fully secured).
func securityLevel(s *kafka.Security) int {
	if s == nil {
		return 0
	}
	return slices.Index(order, s.Stage) + 1
}

// securitySteps returns the remaining rolling restarts to reach the declared security stage, or nil if the
// running brokers have reached it.
func (e Encryption) securitySteps(ctx context.Context, now map[string]kafka.Login, unreachable error) ([]fleet.Step, error) {
	e.others = e.otherLevels(ctx)
	steps, err := e.planStages(now)
	if len(steps) == 0 || err != nil {
		return nil, err
	}
	if len(now) > 0 {
		steps, err = e.withRevocation(ctx, steps, now)
	}
	if unreachable != nil {
		return steps, fmt.Errorf("cannot change authentication while some brokers are unreachable; start them, or wait until they respond: %w", unreachable)
	}
	if len(now) == 0 { // the first step starts the nodes, and the next call checks the rest
		return steps, nil
	}
	if err != nil {
		return nil, err
	}
	if from, direction := e.origin(now); from > 0 && from < len(order) { // reopening the ports keeps the controllers' listener
		next, _, _ := strings.Cut(controllerListeners()[from+direction], ",")
		if check := func(ctx context.Context) error { return e.checkVoterListener(ctx, next) }; check(ctx) != nil {
			return append([]fleet.Step{{Text: textAwaitVoterListeners, Do: func(ctx context.Context) error {
				err := rollout.Wait(ctx, timeout.Scaled(ctx, recordTimeout), check, nil)
				if _, down := e.Roll.Admin.View(ctx); err != nil && down != nil {
					return remedy.For(remedy.StartNodes).Wrap(err)
				}
				return err
			}}}, steps...), nil
		}
	}
	if steps[0].Text == toSecured[len(order)] && !e.ForceClosePorts {
		return steps, e.checkPortsUnused(ctx)
	}
	if steps[0].Text == toSecured[1] && !e.ForceClosePorts {
		return steps, e.checkExternalListenersUnused(ctx, now)
	}
	return steps, nil
}

// levelRange returns the lowest and highest security level among the nodes.
func (e Encryption) levelRange(now map[string]kafka.Login) (low, high int) {
	return append(levelsOf(now), e.others...).bounds()
}

// origin returns the security level that all nodes have reached, and the direction of the change: 1 or -1.
func (e Encryption) origin(now map[string]kafka.Login) (from, direction int) {
	low, high := e.levelRange(now)
	if high > securityLevel(e.Spec.Security) {
		return high, -1
	}
	return low, 1
}

// planStages returns the rolling restarts that lead from the running brokers' security stage to the declared
// one.
func (e Encryption) planStages(now map[string]kafka.Login) ([]fleet.Step, error) {
	if e.skipsRotationPhase(now) {
		return nil, backoff.Permanent(errPhaseUnfinished)
	}
	goal := securityLevel(e.Spec.Security)
	low, high := e.levelRange(now)
	if len(now) > 0 && high > 1 && goal > 1 && e.usesOtherCA(now) {
		return nil, backoff.Permanent(errUnknownCA)
	}
	if low > high || low == goal && high == goal {
		return nil, nil
	}
	if err := e.checkCanSwitch(); err != nil {
		return nil, backoff.Permanent(err)
	}
	// A broker that is down starts during the first rolling restart, as if it had been restarted.
	joins := slices.ContainsFunc(e.Spec.Brokers, func(b kafka.Broker) bool { _, runs := now[b.Machine]; return !runs && !e.mayHaveBroker(b) })
	if err := e.checkMachines(procedure.AuthenticationSwitch, joins); err != nil {
		return nil, err
	}
	from, direction := e.origin(now)
	texts := toSecured
	if direction < 0 {
		texts = toUnsecured
	}
	var steps []fleet.Step
	if len(now) == 0 && from > 0 && from < len(order) { // the checks before the next stage need a running cluster
		steps = append(steps, fleet.Step{Text: textStart, States: e.Spec.StatesWith(e.logins(now, order[from-1])), Gates: e.IntermediateGates})
	}
	for at := from + direction; at != goal; at += direction {
		steps = append(steps, fleet.Step{Text: texts[at], States: e.Spec.StatesWith(e.logins(now, order[at-1])), Gates: e.IntermediateGates})
	}
	// Authentication may have been enabled in the same run as TLS, which some brokers then do not use yet.
	otherCA := e.usesOtherCA(now)
	if !otherCA && (goal > 0 || !usesPlaintext(now)) {
		return append(steps, fleet.Step{Text: texts[goal], Gates: e.FinalGates}), nil
	}
	logins := e.logins(now, kafka.Opened)
	for name, l := range logins {
		logins[name] = kafka.Login{TLS: l.TLS}
	}
	steps = append(steps, fleet.Step{Text: texts[goal], States: e.Spec.StatesWith(logins), Gates: e.IntermediateGates})
	if otherCA {
		steps = append(steps, fleet.Step{Text: textPlaintext}, fleet.Step{Text: textRenew})
	}
	return append(steps, fleet.Step{Text: textTLS}), nil
}

// usesPlaintext reports whether any broker connects to the others without TLS.
func usesPlaintext(now map[string]kafka.Login) bool {
	for _, l := range now {
		if l.TLS == nil || l.TLS.PlainInterBroker {
			return true
		}
	}
	return false
}

// checkCanSwitch returns an error if the spec does not allow a running cluster to enable or disable authentication.
func (e Encryption) checkCanSwitch() error {
	if v, _ := kafka.LookUp(e.Spec.Version); !kafka.SwitchAuthentication.SupportedBy(v) {
		err := fmt.Errorf("cannot enable or disable authentication on a running Kafka %s cluster: its controllers cannot change ports", e.Spec.Version)
		for _, was := range e.Previous { // such as that of an interrupted run, which has begun the switch
			if v, _ := kafka.LookUp(was.Version); kafka.SwitchAuthentication.SupportedBy(v) {
				return hint.Wrap(err, "set kafka.version to the newer version, %s, and downgrade in a separate run", was.Version)
			}
		}
		keys := "kafka.security"
		if e.Spec.TLS == nil {
			keys = "kafka.tls and kafka.security"
		}
		return hint.Wrap(err, "revert %s, upgrade to Kafka %s (docs/upgrades.md), then change it again", keys, kafka.SwitchAuthentication.Versions())
	}
	if e.Spec.TLS == nil {
		return errRemovesTLS
	}
	return nil
}

// errRemovesTLS keeps the inter-broker TLS listener until the end of a run that disables authentication. The gates of that
// run use it, and so does the removal of the users' passwords and quotas, which follows the last restart.
var errRemovesTLS = hint.Wrap(errors.New("cannot remove kafka.security and kafka.tls in the same run"),
	"restore kafka.tls and run `ops up`, then remove it and run `ops up` again")

// previousOAuth returns the identity provider of the last secured spec, or nil. Running brokers do not report it.
func (e Encryption) previousOAuth() *kafka.OAuth {
	for _, was := range e.Previous {
		if was.Security != nil {
			return was.Security.OAuth
		}
	}
	return nil
}

// errUnknownCA prevents a switch to an unrelated CA, during which brokers that require client certificates
// would reject each other.
var errUnknownCA = hint.Wrap(errors.New("the brokers use certificates that are not in the stack's state; pulumi up may have been killed during a CA rotation, or the state restored from an old copy"),
	"repeat a killed pulumi up with the same %s; otherwise restore the latest state, or rebuild it with `ops down --forget`, which changes no machine, and then `ops up`",
	certificate.PhaseVariable)

// usesOtherCA reports whether any running broker uses a CA that is unrelated to the declared CA, so that one
// rolling restart cannot switch the broker to the declared trust store.
func (e Encryption) usesOtherCA(now map[string]kafka.Login) bool {
	for _, l := range now {
		if l.TLS != nil && e.Spec.TLS != nil && !e.canFollow(l.TLS) {
			return true
		}
	}
	return false
}

// recordTimeout is how long to wait for the controllers to report their listeners to the quorum leader. They do
// so a few seconds after starting.
const recordTimeout = time.Minute

// checkVoterListener returns an error unless the cluster metadata lists a listener for every running voter (KIP-853).
// A voter that is down reports its listeners when it starts.
func (e Encryption) checkVoterListener(ctx context.Context, name string) error {
	v, err := e.Roll.Admin.View(ctx)
	if err != nil || v.Quorum == nil {
		return err
	}
	for _, voter := range v.Quorum.Voters {
		if cluster.CaughtUp(voter) && !slices.Contains(strings.Split(voter.Listeners, ","), name) {
			return fmt.Errorf("controller %d is registered with listeners %s, but not yet with %s", voter.ID, voter.Listeners, name)
		}
	}
	return nil
}

// logins returns each machine's encryption and authentication configuration for a stage, keeping the
// certificates that are in use.
func (e Encryption) logins(now map[string]kafka.Login, stage kafka.Stage) map[string]kafka.Login {
	common := kafka.Login{TLS: e.Spec.TLS, Security: e.Spec.Security}
	for _, l := range now {
		if l.TLS != nil && !e.canFollow(l.TLS) {
			common.TLS = e.withKnownCertificates(l.TLS)
		}
		if common.Security == nil {
			common.Security = l.Security
		}
	}
	for _, was := range e.Previous { // no secured broker may be running
		common.Security = cmp.Or(common.Security, was.Security)
	}
	tls, security := *common.TLS, *cmp.Or(common.Security, &kafka.Security{})
	// A broker that still waits for the quorum does not respond, but keeps the listeners that it was started with.
	mayUsePlaintext := usesPlaintext(now) || len(now) == 0 && slices.ContainsFunc(e.Previous, func(was kafka.Spec) bool { return was.TLS == nil })
	tls.PlainInterBroker, security.Stage = mayUsePlaintext && stage == kafka.Opened, stage
	if security.Disabling = e.Spec.Security == nil; security.Disabling { // tokens work for as long as passwords
		security.OAuth = e.previousOAuth()
	}
	all := map[string]kafka.Login{}
	for _, b := range e.Spec.Brokers {
		all[b.Machine] = kafka.Login{TLS: &tls, Security: &security}
	}
	for _, c := range e.Spec.Controllers {
		all[c.Machine] = kafka.Login{TLS: &tls, Security: &security}
	}
	return all
}

// checkPortsUnused returns an error if clients are connected to the ports that are about to close.
func (e Encryption) checkPortsUnused(ctx context.Context) error {
	left, err := e.UnauthenticatedClients(ctx)
	if err != nil || len(left) == 0 {
		return err
	}
	return backoff.Permanent(&InUseError{left})
}

// maxListedClients limits how many clients of external listeners an error lists.
const maxListedClients = 5

// checkExternalListenersUnused returns an error if clients are connected to an external listener of a broker that has
// no authentication yet. Unlike the built-in listeners, it requires credentials after the broker's first restart.
func (e Encryption) checkExternalListenersUnused(ctx context.Context, now map[string]kafka.Login) error {
	var ports []int
	unsecured := map[string]storage.Disk{}
	for name, disk := range e.Roll.Disks {
		for _, x := range e.Spec.ExternalListeners {
			if l := now[name]; l.Security == nil && slices.Contains(l.Ports, x.Port) {
				unsecured[name], ports = disk, append(ports, x.Port)
			}
		}
	}
	if len(unsecured) == 0 {
		return nil
	}
	all, err := Connected(ctx, unsecured, ports...)
	if err != nil || len(all) == 0 {
		return err
	}
	var clients []string
	for _, c := range all {
		clients = append(clients, c.String())
	}
	return backoff.Permanent(hint.Wrap(
		errors.New("external listeners require authentication from the first rolling restart, but clients are connected to them: "+phrase.JoinTruncated(clients, maxListedClients)),
		"stop these clients until they have credentials and run `ops up` again, or disconnect them with `ops up --yes-disconnect-clients`"))
}

// UnauthenticatedClients returns the clients, other than the cluster's own services, that are connected to the
// built-in ports which do not require authentication.
func (e Encryption) UnauthenticatedClients(ctx context.Context) ([]string, error) {
	s, own, disks := e.Spec.WithDefaults(), map[string]bool{}, maps.Clone(e.Roll.Disks)
	for _, b := range s.Brokers {
		own[b.Address] = true
	}
	maps.DeleteFunc(disks, func(name string, _ storage.Disk) bool { // a departing machine may be lost
		return !slices.ContainsFunc(s.Brokers, func(b kafka.Broker) bool { return b.Machine == name })
	})
	all, err := connections(ctx, disks, s.BaseListener().Port, s.TLS.Port)
	encrypted := func(c connection) bool { return c.Port == s.TLS.Port }
	// The cluster's own jobs and Connect workers have client certificates.
	all = slices.DeleteFunc(all, func(c connection) bool { return encrypted(c) && own[c.Address.String()] })
	if slices.ContainsFunc(all, encrypted) {
		services := ownConnections(ctx, e.Machines)
		all = slices.DeleteFunc(all, func(c connection) bool { return encrypted(c) && slices.Contains(services, c) })
	}
	var left []string
	for _, c := range clientsOf(all) {
		if c.Port == s.BaseListener().Port {
			left = append(left, c.String())
		} else {
			left = append(left, c.String()+" (may be using a client certificate)")
		}
	}
	return left, err
}

// InUseError lists the clients that would be disconnected by requiring authentication.
type InUseError struct{ Clients []string }

func (e *InUseError) Error() string {
	return "unauthenticated clients are still connected: " + strings.Join(e.Clients, ", ") + "; move them to an authenticated listener (docs/clients.md) and run `ops up` again, or disconnect them with `ops up --yes-disconnect-clients`"
}
