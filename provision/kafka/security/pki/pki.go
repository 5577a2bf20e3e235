// Package pki decides which CA and which node certificates a Kafka cluster has after a change. It starts and advances
// CA rotations, and recovers the certificates from the machines if the stack's state is lost.
//
// This package is not part of weir's public API.
package pki

import (
	"context"
	"slices"
	"time"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
)

// Certificates holds a cluster's CAs and the certificates of its nodes.
type Certificates struct {
	// CA is the trust bundle together with the key of its signer. It is nil if the cluster never had TLS.
	CA *certificate.Pair
	// OldCA is the CA that is being rotated out, which signs for new nodes until the certificates are reissued.
	OldCA *certificate.Pair
	// Chain holds the certificates that clients need besides the bundle.
	Chain string
	// Nodes is keyed by machine.
	Nodes map[string]certificate.Pair
}

// OldCAAfter returns the CA that signs the certificates of new nodes until step 2 of a rotation, given the certificates
// before the change. It is nil in other phases, and if the CA's key is unknown. c must have a CA.
func (c Certificates) OldCAAfter(was Certificates) *certificate.Pair {
	switch {
	case c.CA.Bundle().Phase() != certificate.Trusted || was.CA == nil:
		return nil
	case was.CA.Bundle().Phase() == certificate.Trusted:
		return was.OldCA
	case was.CA.Key == "":
		return nil
	}
	return &certificate.Pair{Certificate: was.CA.Bundle().Signer(), Key: was.CA.Key}
}

// ExternalCA is the user's own CA.
type ExternalCA struct {
	// File is the path of its PEM file. Sign is the command that signs, or "" if the file has the key.
	File, Sign string
}

// Cluster is a declared cluster and its certificates.
type Cluster struct {
	kafka.Declaration
	// External is nil if weir generates the CA.
	External *ExternalCA
	Certificates

	// mayBeSecured gives the dedicated controllers certificates although they end up without TLS. One that is added or
	// rebuilt while authentication is being disabled needs a certificate until then.
	mayBeSecured bool
}

// node is a broker or a dedicated controller.
type node struct {
	Machine, Address string
	ID               int32
}

// certified returns the nodes that need a certificate.
func (c Cluster) certified() (all []node) {
	for _, b := range c.Spec.Brokers {
		all = append(all, node{b.Machine, b.Address, b.ID})
	}
	if c.Spec.Security == nil && !c.mayBeSecured {
		return all
	}
	for _, n := range c.Spec.Controllers {
		all = append(all, node{n.Machine, n.Address, n.ID})
	}
	return all
}

// Change is a change to a cluster, as far as it concerns certificates.
type Change struct {
	// Now is the desired cluster, whose certificates are ignored. Was has no brokers if the cluster is new or the
	// stack's state was lost.
	Now, Was Cluster
	// Unreachable gives the reason for each machine of Was that the last refresh could not reach.
	Unreachable map[string]string
	// Phase is the phase of a CA rotation that the user has confirmed. If it is empty, a rotation stays in its phase.
	Phase certificate.Phase
	// Renew requests new keys and certificates for all nodes.
	Renew bool
	// Root is the project directory, or "" if there is no project initialized by ops.
	Root string
	// Time is the current time.
	Time  time.Time
	Fleet *fleet.Fleet
	// Warn is called with each warning. It is required.
	Warn func(string)
}

func (c *Change) store() Store { return Store{Root: c.Root, Cluster: c.Now.Spec.Cluster} }

// mayBeSecured reports whether the controllers may still use mTLS. Was describes only the last update, which may have followed
// an unfinished one that disables authentication, so every new controller of a cluster with TLS counts too.
func (c *Change) mayBeSecured() bool {
	was := c.Was.Spec
	adds := slices.ContainsFunc(c.Now.Spec.Controllers, func(n kafka.Controller) bool {
		return !slices.ContainsFunc(was.Controllers, func(old kafka.Controller) bool { return old.Machine == n.Machine })
	})
	return was.Security != nil || len(c.Was.Nodes) > len(was.Brokers) || was.TLS != nil && adds
}

// Certify returns the certificates after the change. It replaces missing and expiring certificates, and keeps the
// rest. It changes no machine, but may save a generated CA in the project.
func Certify(ctx context.Context, c Change) (Certificates, error) {
	// Keep the CA even if TLS is disabled, because clients trust it and TLS may be enabled again.
	c.Now.Certificates = Certificates{CA: c.Was.CA, OldCA: c.Was.OldCA}
	if c.Now.Spec.TLS == nil {
		return c.Now.Certificates, nil
	}
	if err := c.chooseCA(ctx); err != nil {
		return Certificates{}, err
	}
	issuer, err := c.nodeIssuer(ctx)
	if err != nil {
		return Certificates{}, err
	}
	c.Now.mayBeSecured = c.mayBeSecured()
	c.Now.Nodes = map[string]certificate.Pair{}
	for _, s := range c.Now.certified() {
		if c.Now.Nodes[s.Machine], err = c.certificateOf(s, issuer); err != nil {
			return Certificates{}, err
		}
	}
	if c.Renew && len(c.ofOldCA()) > 0 {
		return Certificates{}, errRenewWhileRotating
	}
	c.warnOfOldCA()
	return c.Now.Certificates, nil
}
