package provider

import (
	"fmt"
	"time"

	"weir/provision/certificate"
	"weir/provision/hint"
)

// checkCA rejects a CA that cannot issue working certificates for this cluster, before any node restarts to trust it.
func (k *KafkaArgs) checkCA(certificates string, now time.Time) error {
	needs := certificate.Requirements{Mutual: k.Security != nil}
	for _, s := range k.certified() {
		needs.Addresses = append(append(needs.Addresses, s.Address), k.Spec().ExternalNames(s.Machine)...)
	}
	if err := certificate.CheckCA(certificates, needs, now); err != nil {
		return hint.Wrap(fmt.Errorf("%s: %w", value(k.TLS.Authority), err), "request an issuing CA that meets the requirements in docs/clients.md")
	}
	return nil
}
