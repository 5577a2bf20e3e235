package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"weir/provision/certificate"
	"weir/provision/hint"
)

// chooseCA sets the CA bundle, the signer's key and the chain. It starts a CA rotation if the declared CA differs from the
// one in use, and advances one only as far as the user has confirmed. If the state was lost, it fills was from the machines.
func (k *KafkaArgs) chooseCA(ctx context.Context, e *Env, was *KafkaArgs, now time.Time) error {
	ca, chain, err := k.companyCA(e, was, now)
	if err != nil {
		return err
	}
	if was.Authority == nil {
		if err := k.recoverCertificates(ctx, e, was, ca); err != nil {
			return err
		}
	}
	if ca == nil {
		if ca, err = k.generatedCA(ctx, e, was, now); err != nil {
			return err
		}
	}
	bundle, err := k.nextBundle(e, was, ca.bundle())
	if err != nil {
		return err
	}
	k.Authority, k.Chain = &Certificate{string(bundle), ca.PrivateKey}, k.clientChain(bundle, chain, value(was.Chain))
	k.OldAuthority = k.oldCA(was)
	if k.startsRotation(was) && bundle.Phase() == certificate.Trusted {
		warn(ctx, "this change starts a CA rotation: nodes restart to trust the new CA, and keep their certificates until you continue it (docs/clients.md#rotate-the-ca)")
	}
	if k.Authority.pair().Kept() || k.startsRotation(was) { // a plan that is declined must not overwrite the key in use
		return nil
	}
	return e.storeCA(k.Cluster, *k.Authority)
}

// companyCA returns the CA in kafka.tls.authority and the certificates above it, or nil if that key is unset.
func (k *KafkaArgs) companyCA(e *Env, was *KafkaArgs, now time.Time) (ca *Certificate, chain string, err error) {
	if k.TLS.Authority == nil {
		return nil, "", nil
	}
	file := *k.TLS.Authority
	declared, chain, err := certificate.LoadExternalCA(e.root(), file, value(k.TLS.Sign))
	same := was.Authority != nil && was.Authority.pair().Kept() && was.TLS != nil && value(was.TLS.Authority) == file
	if same && certificate.Unavailable(err) { // a colleague has the file, which is only needed to issue certificates
		if e.CAPhase == certificate.Dropped {
			signer := certificate.Bundle(was.Authority.bundle().Signer())
			return was.Authority, strings.Join(signer.Ancestors(value(was.Chain)), ""), nil
		}
		return was.Authority, value(was.Chain), nil
	}
	if err == nil {
		err = k.checkCA(declared.Certificate+chain, now)
	}
	if err != nil {
		return nil, "", fmt.Errorf("kafka.tls.authority: %w", err)
	}
	return &Certificate{declared.Certificate, declared.Key}, chain, nil
}

// generatedCA returns the CA that weir created for the cluster, or creates one.
func (k *KafkaArgs) generatedCA(ctx context.Context, e *Env, was *KafkaArgs, now time.Time) (*Certificate, error) {
	current := was.Authority
	if current != nil && current.PrivateKey != "" && !current.pair().Kept() {
		if e.CAPhase != certificate.Trusted || current.bundle().Phase() != certificate.Dropped {
			return current, nil
		}
	} else {
		stored, err := e.storedCA(k.Cluster)
		// A stored CA that the cluster no longer trusts may have been dropped because its key was exposed.
		if err != nil || stored != nil && (current == nil || current.bundle().Contains(stored.bundle().Signer())) {
			return stored, err
		}
		if current != nil && current.PrivateKey == "" {
			warn(ctx, "the private key of the cluster's CA is missing; creating a new CA")
		}
	}
	if current != nil {
		if installed, err := k.unrecordedCA(ctx, e, was); installed != nil || err != nil {
			return installed, err
		}
	}
	created, err := certificate.NewCA(k.Cluster, now)
	return &Certificate{created.Certificate, created.Key}, err
}

// nextBundle returns the bundle that follows the previous one, given the CA that is to sign.
func (k *KafkaArgs) nextBundle(e *Env, was *KafkaArgs, ca certificate.Bundle) (next certificate.Bundle, err error) {
	if was.Authority == nil {
		return ca, nil
	}
	current := was.Authority.bundle()
	switch {
	case current.Signer() == ca.Signer():
		next, err = current.Advance(e.CAPhase)
	case len(was.Certificates) == 0: // no node uses TLS
		return certificate.Bundle(ca.Signer()), nil
	case e.CAPhase == certificate.Reissued || e.CAPhase == certificate.Dropped:
		return "", hint.Wrap(errors.New("cannot continue the CA rotation: kafka.tls.authority now refers to a different CA that the cluster does not trust yet"),
			"run `ops up` first")
	default:
		next = current.RotateTo(ca.Signer())
	}
	if err == nil && next != current && e.CAPhase != "" {
		err = k.checkReachable(was)
	}
	return next, err
}

// checkReachable refuses a step of a rotation while a machine is unreachable: its node would come back in the wrong phase.
func (k *KafkaArgs) checkReachable(was *KafkaArgs) error {
	down := k.unreachable(was)
	for _, s := range k.certified() {
		if why, is := down[s.Machine]; is {
			return hint.Wrap(fmt.Errorf("cannot continue the CA rotation: machine %s is unreachable: %s", s.Machine, why),
				"restore or replace the machine (docs/machines.md), then run this command again")
		}
	}
	return nil
}

// unreachable returns the reason for each declared machine that the last refresh could not reach. It omits machines that
// this change replaces, and containers, which it starts.
func (k *KafkaArgs) unreachable(was *KafkaArgs) map[string]string {
	all := map[string]string{}
	for _, old := range was.certified() {
		why, before := was.Machines[old.Machine].Unreachable, old.Connection.host(old.Machine)
		for _, s := range k.certified() {
			now := s.Connection.host(s.Machine)
			if why != nil && !now.Container && sameHost(now, before) && (before.InstanceID == "" || now.InstanceID == before.InstanceID) {
				all[s.Machine] = *why
			}
		}
	}
	return all
}

// clientChain returns the certificates that clients need besides the bundle: the chain of the declared CA, and the chains of
// the old CAs until those are dropped. OpenSSL only accepts a path that ends in a root.
func (k *KafkaArgs) clientChain(bundle certificate.Bundle, declared, previous string) *string {
	chain := declared
	if bundle.Phase() != certificate.Dropped {
		for _, c := range bundle.Ancestors(previous) {
			if !strings.Contains(chain, c) {
				chain += c
			}
		}
	}
	if chain == "" && k.TLS.Authority == nil {
		return nil
	}
	return &chain
}

// startsRotation reports whether this change makes another CA the signer.
func (k *KafkaArgs) startsRotation(was *KafkaArgs) bool {
	return was.Authority != nil && was.Authority.bundle().Signer() != k.Authority.bundle().Signer()
}

// entersPhase reports whether this change takes a rotation to a phase.
func (k *KafkaArgs) entersPhase(phase certificate.Phase, was *KafkaArgs) bool {
	return was.Authority != nil && was.Authority.bundle().Phase() != phase && k.Authority.bundle().Phase() == phase
}

var errRenewWhileRotating = hint.Wrap(errors.New("cannot renew certificates in step 1 of a CA rotation: clients may not trust the new CA yet"),
	"once clients have the new CA bundle, replace all keys and certificates with `ops certificate --reissue`")

// ofOldCA returns the machines whose certificates have yet to be reissued, sorted.
func (k *KafkaArgs) ofOldCA() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k.Certificates)), func(machine string) bool {
		leaf, err := certificate.Parse(k.Certificates[machine].Certificate)
		return err != nil || k.Authority.bundle().Phase() != certificate.Trusted || k.Authority.bundle().Signed(leaf)
	})
}

// warnOfOldCA warns if a paused rotation holds up the renewal of a certificate.
func (k *KafkaArgs) warnOfOldCA(ctx context.Context, now time.Time) {
	for _, machine := range k.ofOldCA() {
		leaf, err := certificate.Parse(k.Certificates[machine].Certificate)
		if err == nil && certificate.ValidityOf(leaf).Reached(certificate.RenewalThreshold(), now) {
			warn(ctx, fmt.Sprintf("the certificate for %s expires on %s and cannot be renewed until the CA rotation continues; to see the next step, run `ops status`",
				machine, leaf.NotAfter.Format(time.DateOnly)))
			return
		}
	}
}

func caPhaseFromEnvironment() (certificate.Phase, error) {
	switch phase := certificate.Phase(os.Getenv(certificate.PhaseVariable)); phase {
	case "", certificate.Trusted, certificate.Reissued, certificate.Dropped:
		return phase, nil
	default:
		return "", fmt.Errorf("invalid %s value %q: expected trusted, reissued or dropped", certificate.PhaseVariable, phase)
	}
}
