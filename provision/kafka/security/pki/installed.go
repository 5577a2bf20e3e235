package pki

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// nodeStores holds the trust store that a node is configured with, together with the key of its first CA if the machine has
// it, and the node's key store.
type nodeStores struct{ ca, node certificate.Pair }

// installedStores reads the nodes' stores, keyed by machine. It omits machines that have none, and unreachable ones, which
// the plan reports.
func (c *Change) installedStores(ctx context.Context) (map[string]nodeStores, error) {
	var mu sync.Mutex
	spec, all, down := c.Now.Spec, map[string]nodeStores{}, c.unreachable()
	err := parallel.Each(c.Now.certified(), func(s node) error {
		if _, is := down[s.Machine]; is {
			return nil
		}
		m := login.Machine{Runner: c.Fleet.Pool.On(c.Now.Hosts[s.Machine]), Config: spec.ConfigFile()}
		if !slices.ContainsFunc(c.Now.Spec.Brokers, func(b kafka.Broker) bool { return b.Machine == s.Machine }) {
			m.Config = spec.ControllerFile()
		}
		f, err := m.Files(ctx)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
			return nil
		}
		if err != nil || f.CA == "" {
			return err
		}
		bundle := certificate.Pair{Certificate: f.CA, Key: f.CAKey}
		if bundle.Check() != nil {
			bundle.Key = ""
		}
		mu.Lock()
		defer mu.Unlock()
		all[s.Machine] = nodeStores{ca: bundle, node: parseCertificateFile(f.KeyPair)}
		return nil
	})
	return all, err
}

// recoverCertificates fills Was with the CAs and the nodes' certificates from the machines, if the stack's state has no CA.
// The CA stays nil for a new cluster. It has no key if the cluster uses a company CA, or was set up by an early
// version of weir. company is the declared CA, if any.
func (c *Change) recoverCertificates(ctx context.Context, company *certificate.Pair) error {
	ours := func(ca string) bool {
		return certificate.IsOf(ca, c.Now.Spec.Cluster) || company != nil && ca == company.Bundle().Signer()
	}
	installed, err := c.installedStores(ctx)
	var found []certificate.Pair
	c.Was.Nodes = map[string]certificate.Pair{}
	for machine, is := range installed {
		if slices.ContainsFunc(is.ca.Bundle().CAs(), ours) {
			c.Was.Nodes[machine], found = is.node, append(found, is.ca)
		}
	}
	if err != nil || len(found) == 0 {
		return err
	}
	// In an interrupted step of a rotation, the longest bundle is the one that is compatible with all machines.
	slices.SortFunc(found, func(a, b certificate.Pair) int {
		return cmp.Or(cmp.Compare(len(a.Certificate), len(b.Certificate)), cmp.Compare(b.Certificate, a.Certificate), cmp.Compare(a.Key, b.Key))
	})
	c.Was.CA = &found[len(found)-1]
	c.Was.OldCA = c.Was.OldCAAfter(Certificates{CA: &found[0]})
	return nil
}

// unrecordedCA returns the CA that a step 1 installed on some machines without reaching the state, or nil if there is none.
// The Pulumi CLI discards the inputs of an update that was killed.
func (c *Change) unrecordedCA(ctx context.Context) (*certificate.Pair, error) {
	installed, err := c.installedStores(ctx)
	current := c.Was.CA.Bundle()
	for _, machine := range slices.Sorted(maps.Keys(installed)) {
		ca := installed[machine].ca
		signer := ca.Bundle().Signer()
		if ca.Key != "" && certificate.IsOf(signer, c.Now.Spec.Cluster) && !current.Contains(signer) && ca.Bundle() == current.RotateTo(signer) {
			return &certificate.Pair{Certificate: signer, Key: ca.Key}, err
		}
	}
	return nil, err
}
