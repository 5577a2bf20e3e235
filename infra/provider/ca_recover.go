package provider

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"weir/provision/broker/login"
	"weir/provision/certificate"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// nodeStores holds the trust store that a node is configured with, together with the key of its first CA if the machine has
// it, and the node's key store.
type nodeStores struct{ ca, node Certificate }

// installedStores reads the nodes' stores, keyed by machine. It omits machines that have none, and unreachable ones, which
// the plan reports.
func (k *KafkaArgs) installedStores(ctx context.Context, e *Env, was *KafkaArgs) (map[string]nodeStores, error) {
	var mu sync.Mutex
	spec, all, down := k.Spec(), map[string]nodeStores{}, k.unreachable(was)
	err := parallel.Each(k.certified(), func(s *Server) error {
		if _, is := down[s.Machine]; is {
			return nil
		}
		m := login.Machine{Runner: e.Fleet.Pool.On(s.Connection.host(s.Machine)), Config: spec.ConfigFile()}
		if !slices.ContainsFunc(k.Brokers, func(b KafkaBroker) bool { return b.Machine == s.Machine }) {
			m.Config = spec.ControllerFile()
		}
		f, err := m.Files(ctx)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
			return nil
		}
		if err != nil || f.CA == "" {
			return err
		}
		bundle := Certificate{f.CA, f.CAKey}
		if bundle.pair().Check() != nil {
			bundle.PrivateKey = ""
		}
		mu.Lock()
		defer mu.Unlock()
		all[s.Machine] = nodeStores{ca: bundle, node: parseCertificateFile(f.KeyPair)}
		return nil
	})
	return all, err
}

// recoverCertificates fills was with the CAs and the nodes' certificates from the machines, if the stack's state has no CA.
// The CA stays nil for a new cluster. It has no key if the cluster uses a company CA, or was set up by an early
// version of weir. company is the declared CA, if any.
func (k *KafkaArgs) recoverCertificates(ctx context.Context, e *Env, was *KafkaArgs, company *Certificate) error {
	ours := func(ca string) bool {
		return certificate.IsOf(ca, k.Cluster) || company != nil && ca == company.bundle().Signer()
	}
	installed, err := k.installedStores(ctx, e, was)
	var found []Certificate
	was.Certificates = map[string]Certificate{}
	for machine, is := range installed {
		if slices.ContainsFunc(is.ca.bundle().CAs(), ours) {
			was.Certificates[machine], found = is.node, append(found, is.ca)
		}
	}
	if err != nil || len(found) == 0 {
		return err
	}
	// In an interrupted step of a rotation, the longest bundle is the one that is compatible with all machines.
	slices.SortFunc(found, func(a, b Certificate) int {
		return cmp.Or(cmp.Compare(len(a.Certificate), len(b.Certificate)), cmp.Compare(b.Certificate, a.Certificate), cmp.Compare(a.PrivateKey, b.PrivateKey))
	})
	was.Authority = &found[len(found)-1]
	was.OldAuthority = was.oldCA(&KafkaArgs{Authority: &found[0]})
	return nil
}

// unrecordedCA returns the CA that a step 1 installed on some machines without reaching the state, or nil if there is none.
// The Pulumi CLI discards the inputs of an update that was killed.
func (k *KafkaArgs) unrecordedCA(ctx context.Context, e *Env, was *KafkaArgs) (*Certificate, error) {
	installed, err := k.installedStores(ctx, e, was)
	current := was.Authority.bundle()
	for _, machine := range slices.Sorted(maps.Keys(installed)) {
		ca := installed[machine].ca
		signer := ca.bundle().Signer()
		if ca.PrivateKey != "" && certificate.IsOf(signer, k.Cluster) && !current.Contains(signer) && ca.bundle() == current.RotateTo(signer) {
			return &Certificate{signer, ca.PrivateKey}, err
		}
	}
	return nil, err
}
