package pki

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/fleet/departure"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

// chooseCA sets the CA bundle, the signer's key and the chain. It starts a CA rotation if the declared CA differs from the
// one in use, and advances one only as far as the user has confirmed. If the state was lost, it fills Was from the machines.
func (c *Change) chooseCA(ctx context.Context) error {
	ca, chain, err := c.companyCA()
	if err != nil {
		return err
	}
	if c.Was.CA == nil {
		if err := c.recoverCertificates(ctx, ca); err != nil {
			return err
		}
	}
	if ca == nil {
		if ca, err = c.generatedCA(ctx); err != nil {
			return err
		}
	}
	bundle, err := c.nextBundle(ca.Bundle())
	if err != nil {
		return err
	}
	c.Now.CA, c.Now.Chain = &certificate.Pair{Certificate: string(bundle), Key: ca.Key}, c.clientChain(bundle, chain, c.Was.Chain)
	c.Now.OldCA = c.Now.OldCAAfter(c.Was.Certificates)
	if c.startsRotation() && bundle.Phase() == certificate.Trusted {
		c.Warn("this change starts a CA rotation: nodes restart to trust the new CA, and keep their certificates until you continue it (docs/clients.md#rotate-the-ca)")
	}
	if c.Now.CA.Kept() || c.startsRotation() { // a plan that is declined must not overwrite the key in use
		return nil
	}
	return c.store().Save(*c.Now.CA)
}

// companyCA returns the CA in kafka.tls.authority and the certificates above it, or nil if that key is unset.
func (c *Change) companyCA() (ca *certificate.Pair, chain string, err error) {
	if c.Now.External == nil {
		return nil, "", nil
	}
	file := c.Now.External.File
	declared, chain, err := certificate.LoadExternalCA(c.Root, file, c.Now.External.Sign)
	same := c.Was.CA != nil && c.Was.CA.Kept() && c.Was.External != nil && c.Was.External.File == file
	if same && certificate.Unavailable(err) { // a colleague has the file, which is only needed to issue certificates
		if c.Phase == certificate.Dropped {
			signer := certificate.Bundle(c.Was.CA.Bundle().Signer())
			return c.Was.CA, strings.Join(signer.Ancestors(c.Was.Chain), ""), nil
		}
		return c.Was.CA, c.Was.Chain, nil
	}
	if err == nil {
		err = c.checkCA(declared.Certificate + chain)
	}
	if err != nil {
		return nil, "", fmt.Errorf("kafka.tls.authority: %w", err)
	}
	return &declared, chain, nil
}

// generatedCA returns the CA that weir created for the cluster, or creates one.
func (c *Change) generatedCA(ctx context.Context) (*certificate.Pair, error) {
	current := c.Was.CA
	if current != nil && current.Key != "" && !current.Kept() {
		if c.Phase != certificate.Trusted || current.Bundle().Phase() != certificate.Dropped {
			return current, nil
		}
	} else {
		stored, err := c.store().Load()
		// A stored CA that the cluster no longer trusts may have been dropped because its key was exposed.
		if err != nil || stored != nil && (current == nil || current.Bundle().Contains(stored.Bundle().Signer())) {
			return stored, err
		}
		if current != nil && current.Key == "" {
			c.Warn("the private key of the cluster's CA is missing; creating a new CA")
		}
	}
	if current != nil {
		if installed, err := c.unrecordedCA(ctx); installed != nil || err != nil {
			return installed, err
		}
	}
	created, err := certificate.NewCA(c.Now.Spec.Cluster, c.Time)
	return &created, err
}

// nextBundle returns the bundle that follows the previous one, given the CA that is to sign.
func (c *Change) nextBundle(ca certificate.Bundle) (next certificate.Bundle, err error) {
	if c.Was.CA == nil {
		return ca, nil
	}
	current := c.Was.CA.Bundle()
	switch {
	case current.Signer() == ca.Signer():
		next, err = current.Advance(c.Phase)
	case len(c.Was.Nodes) == 0: // no node uses TLS
		return certificate.Bundle(ca.Signer()), nil
	case c.Phase == certificate.Reissued || c.Phase == certificate.Dropped:
		return "", hint.Wrap(errors.New("cannot continue the CA rotation: kafka.tls.authority now refers to a different CA that the cluster does not trust yet"),
			"run `ops up` first")
	default:
		next = current.RotateTo(ca.Signer())
	}
	if err == nil && next != current && c.Phase != "" {
		err = c.checkReachable()
	}
	return next, err
}

// checkReachable refuses a step of a rotation while a machine is unreachable: its node would come back in the wrong phase.
func (c *Change) checkReachable() error {
	down := c.unreachable()
	for _, s := range c.Now.certified() {
		if why, is := down[s.Machine]; is {
			return hint.Wrap(fmt.Errorf("cannot continue the CA rotation: machine %s is unreachable: %s", s.Machine, why),
				"restore or replace the machine (docs/machines.md), then run this command again")
		}
	}
	return nil
}

// unreachable returns the reason for each declared machine that the last refresh could not reach. It omits machines that
// this change replaces, and containers, which it starts.
func (c *Change) unreachable() map[string]string {
	all := map[string]string{}
	for _, old := range c.Was.certified() {
		why, down := c.Unreachable[old.Machine]
		before := c.Was.Hosts[old.Machine]
		for _, s := range c.Now.certified() {
			now := c.Now.Hosts[s.Machine]
			if down && !now.Container && departure.Unchanged(before, now) {
				all[s.Machine] = why
			}
		}
	}
	return all
}

// clientChain returns the certificates that clients need besides the bundle: the chain of the declared CA, and the chains of
// the old CAs until those are dropped. OpenSSL only accepts a path that ends in a root.
func (c *Change) clientChain(bundle certificate.Bundle, declared, previous string) string {
	chain := declared
	if bundle.Phase() != certificate.Dropped {
		for _, cert := range bundle.Ancestors(previous) {
			if !strings.Contains(chain, cert) {
				chain += cert
			}
		}
	}
	return chain
}

// startsRotation reports whether this change makes another CA the signer.
func (c *Change) startsRotation() bool {
	return c.Was.CA != nil && c.Was.CA.Bundle().Signer() != c.Now.CA.Bundle().Signer()
}

// entersPhase reports whether this change takes a rotation to a phase.
func (c *Change) entersPhase(phase certificate.Phase) bool {
	return c.Was.CA != nil && c.Was.CA.Bundle().Phase() != phase && c.Now.CA.Bundle().Phase() == phase
}

var errRenewWhileRotating = hint.Wrap(errors.New("cannot renew certificates in step 1 of a CA rotation: clients may not trust the new CA yet"),
	"once clients have the new CA bundle, replace all keys and certificates with `ops certificate --reissue`")

// ofOldCA returns the machines whose certificates have yet to be reissued, sorted.
func (c *Change) ofOldCA() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Now.Nodes)), func(machine string) bool {
		leaf, err := certificate.Parse(c.Now.Nodes[machine].Certificate)
		return err != nil || c.Now.CA.Bundle().Phase() != certificate.Trusted || c.Now.CA.Bundle().Signed(leaf)
	})
}

// warnOfOldCA warns if a paused rotation holds up the renewal of a certificate.
func (c *Change) warnOfOldCA() {
	for _, machine := range c.ofOldCA() {
		leaf, err := certificate.Parse(c.Now.Nodes[machine].Certificate)
		if err == nil && certificate.ValidityOf(leaf).Reached(certificate.RenewalThreshold(), c.Time) {
			c.Warn(fmt.Sprintf("the certificate for %s expires on %s and cannot be renewed until the CA rotation continues; to see the next step, run `ops status`",
				machine, leaf.NotAfter.Format(time.DateOnly)))
			return
		}
	}
}

// checkCA rejects a CA that cannot issue working certificates for this cluster, before any node restarts to trust it.
func (c *Change) checkCA(certificates string) error {
	needs := certificate.Requirements{Mutual: c.Now.Spec.Security != nil}
	for _, s := range c.Now.certified() {
		needs.Addresses = append(append(needs.Addresses, s.Address), c.Now.Spec.ExternalNames(s.Machine)...)
	}
	if err := certificate.CheckCA(certificates, needs, c.Time); err != nil {
		return hint.Wrap(fmt.Errorf("%s: %w", c.Now.External.File, err), "request an issuing CA that meets the requirements in docs/clients.md")
	}
	return nil
}
