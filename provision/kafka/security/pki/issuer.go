package pki

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

// nodeIssuer issues the certificates of nodes for one change.
type nodeIssuer struct {
	*Change
	// trustStores holds the bundle of each working node, by machine. It is empty except in step 1 of a rotation, the only
	// phase in which a node may not trust the CA that signs.
	trustStores map[string]certificate.Bundle
}

func (c *Change) nodeIssuer(ctx context.Context) (nodeIssuer, error) {
	i := nodeIssuer{Change: c, trustStores: map[string]certificate.Bundle{}}
	bundle := c.Now.CA.Bundle()
	if bundle.Phase() != certificate.Trusted {
		return i, nil
	}
	installed, err := c.installedStores(ctx)
	for _, s := range c.Now.certified() {
		is, read := installed[s.Machine]
		if !read && c.startsRotation() {
			is = nodeStores{ca: *c.Was.CA, node: c.Was.Nodes[s.Machine]}
		}
		// A node whose certificate has expired, or that belongs to another cluster, accepts no peer whichever CA signs.
		if trusted := is.ca.Bundle(); bundle.Contains(trusted.Signer()) && trusted.Accepts(is.node, c.Time) {
			i.trustStores[s.Machine] = trusted
		}
	}
	return i, err
}

// rejecting returns the other machines whose nodes would reject a node's certificate, sorted.
func (i nodeIssuer) rejecting(s node, cert certificate.Pair) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(i.trustStores)), func(machine string) bool {
		return machine == s.Machine || i.trustStores[machine].Accepts(cert, i.Time)
	})
}

// issue returns a new certificate for a node. Until step 2 of a rotation it prefers the old CA, because neither the nodes
// that have yet to restart nor the clients are known to trust the new one.
func (i nodeIssuer) issue(s node, names []string) (certificate.Pair, error) {
	if i.Now.CA.Bundle().Phase() != certificate.Trusted {
		return i.signedBy(*i.Now.CA, s, names)
	}
	cert, unavailable := i.signedByOldCA(s, names)
	if unavailable == nil {
		return cert, nil
	}
	cert, err := i.signedBy(*i.Now.CA, s, names)
	switch rejecting := i.rejecting(s, cert); {
	case err != nil:
		return cert, err
	case len(rejecting) > 0 && len(i.Was.Spec.Brokers) > 0: // without a state, an unreachable node looks like a new one
		return cert, hint.Wrap(fmt.Errorf("cannot issue a certificate for %s: the nodes on %s do not trust the new CA yet, and the old CA cannot sign: %s",
			s.Machine, strings.Join(rejecting, ", "), hint.Message(unavailable)),
			"make the old CA available again (docs/clients.md#add-or-replace-a-machine-during-a-rotation), then run `ops up`")
	case i.newCAInUse():
	case i.addsBroker(s):
		return cert, hint.Wrap(fmt.Errorf("cannot add machine %s: clients may not trust the new CA yet, and the old CA cannot sign: %s", s.Machine, hint.Message(unavailable)),
			"add the machine after step 2 of the CA rotation (docs/clients.md#rotate-the-ca)")
	default: // refusing a replacement would block step 2, which requires all machines
		i.Warn(fmt.Sprintf("the certificate for %s will be signed by the new CA, so clients need the bundle from `ops certificate` to connect to it", s.Machine))
	}
	return cert, nil
}

func (i nodeIssuer) signedByOldCA(s node, names []string) (certificate.Pair, error) {
	if i.Now.OldCA == nil {
		return certificate.Pair{}, errors.New("its key is not in the stack's state")
	}
	return i.signedBy(*i.Now.OldCA, s, names)
}

func (i nodeIssuer) signedBy(ca certificate.Pair, s node, names []string) (certificate.Pair, error) {
	return ca.In(i.Root).IssueBroker(i.Now.Chain, s.Address, i.Now.Spec.Security != nil, i.Time, names...)
}

// newCAInUse reports whether clients already have to trust the new CA, because a node has one of its certificates.
func (i nodeIssuer) newCAInUse() bool {
	signer := certificate.Bundle(i.Now.CA.Bundle().Signer())
	return slices.ContainsFunc(slices.Collect(maps.Values(i.Was.Nodes)), func(cert certificate.Pair) bool { return signer.Accepts(cert, i.Time) })
}

// addsBroker reports whether a node is a further broker of a cluster that clients already connect to over TLS.
func (i nodeIssuer) addsBroker(s node) bool {
	hasID := func(b kafka.Broker) bool { return b.ID == s.ID }
	return len(i.Was.Spec.Brokers) > 0 && len(i.Was.Nodes) > 0 && slices.ContainsFunc(i.Now.Spec.Brokers, hasID) && !slices.ContainsFunc(i.Was.Spec.Brokers, hasID)
}

// certificateOf returns the node's previous certificate if it can keep it, or a new one. Its machine may have been renamed.
func (c *Change) certificateOf(s node, issuer nodeIssuer) (certificate.Pair, error) {
	bundle := c.Now.CA.Bundle()
	previous := []certificate.Pair{c.Was.Nodes[s.Machine]}
	for _, machine := range slices.Sorted(maps.Keys(c.Was.Nodes)) {
		previous = append(previous, c.Was.Nodes[machine])
	}
	if c.entersPhase(certificate.Reissued) {
		previous = nil
	}
	names := c.Now.Spec.ExternalNames(s.Machine)
	// A broker refuses to reload a certificate that has lost a name, so names are dropped now, when it restarts anyway.
	dropped := slices.ContainsFunc(c.Was.Spec.ExternalNames(s.Machine), func(name string) bool { return !slices.Contains(names, name) })
	for _, cert := range previous {
		if len(issuer.rejecting(s, cert)) > 0 {
			continue
		}
		missing := cert.MissingHosts(names)
		if bundle.AwaitsReissue(cert, s.Address, c.Time) {
			if len(missing) > 0 {
				return cert, hint.Wrap(fmt.Errorf("cannot add %s to the certificate for %s during a CA rotation, because clients may not trust the new CA yet", missing[0], s.Machine),
					"revert kafka.externalListeners, finish the rotation (docs/clients.md#rotate-the-ca), then change it again")
			}
			if c.startsRotation() { // the node is about to restart, and an earlier version may have left an unloadable chain
				cert.Certificate = cert.Complete("")
			}
			return cert, nil
		}
		if !c.Renew && !dropped && len(missing) == 0 && cert.Serves(bundle.Signer(), s.Address, c.Time) && (c.Now.Spec.Security == nil || cert.CheckClient(bundle.Signer(), c.Time) == nil) {
			return cert, nil
		}
	}
	return issuer.issue(s, names)
}
