package provider

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"weir/provision/broker/login"
	"weir/provision/certificate"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// recoverCertificates reads the CA bundle and the nodes' certificates from the machines, if the stack's state has no CA.
// The CA is nil for a new cluster. It has no key if the cluster uses a company CA, or was set up by an early
// version of weir. Unreachable machines are skipped, because the plan reports them. company is the declared CA, if any.
func (k *KafkaArgs) recoverCertificates(ctx context.Context, e *Env, company *Certificate) (ca *Certificate, nodes map[string]Certificate, err error) {
	ours := func(ca string) bool {
		return certificate.IsOf(ca, k.Cluster) || company != nil && ca == company.bundle().Signer()
	}
	var mu sync.Mutex
	var found []Certificate
	spec, nodes := k.Spec(), map[string]Certificate{}
	err = parallel.Each(k.certified(), func(s *Server) error {
		m := login.Machine{Runner: e.Fleet.Pool.On(s.Connection.host(s.Machine)), Config: spec.ConfigFile()}
		if !slices.ContainsFunc(k.Brokers, func(b KafkaBroker) bool { return b.Machine == s.Machine }) {
			m.Config = spec.ControllerFile()
		}
		f, err := m.Files(ctx)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
			return nil
		}
		if err != nil || !slices.ContainsFunc(certificate.Bundle(f.CA).CAs(), ours) {
			return err
		}
		bundle := Certificate{f.CA, f.CAKey}
		if bundle.pair().Check() != nil {
			bundle.PrivateKey = ""
		}
		mu.Lock()
		defer mu.Unlock()
		nodes[s.Machine], found = parseCertificateFile(f.KeyPair), append(found, bundle)
		return nil
	})
	if err != nil || len(found) == 0 {
		return nil, nil, err
	}
	// In an interrupted step of a rotation, the longest bundle is the one that is compatible with all machines.
	longest := slices.MaxFunc(found, func(a, b Certificate) int {
		return cmp.Or(cmp.Compare(len(a.Certificate), len(b.Certificate)), cmp.Compare(b.Certificate, a.Certificate), cmp.Compare(a.PrivateKey, b.PrivateKey))
	})
	return &longest, nodes, nil
}
