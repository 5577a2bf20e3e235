package encryption

import (
	"errors"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

var errPhaseUnfinished = hint.Wrap(errors.New("cannot continue the CA rotation: some brokers have not been restarted for the previous step"),
	"finish that step with `ops up`")

// skipsRotationPhase reports whether a running broker is more than one phase behind the declared CA rotation. It would
// reject the brokers that restart before it, or be rejected by them.
func (e Encryption) skipsRotationPhase(now map[string]kafka.Login) bool {
	if e.Spec.TLS == nil {
		return false
	}
	signer := certificate.Bundle(e.Spec.TLS.Authority).Signer()
	rotating := slices.ContainsFunc(e.Previous, func(was kafka.Spec) bool {
		if was.TLS == nil {
			return false
		}
		earlier := certificate.Bundle(was.TLS.Authority)
		return earlier.Phase() != certificate.Dropped && earlier.Signer() == signer && was.TLS.Authority != e.Spec.TLS.Authority
	})
	return rotating && e.usesOtherCA(now)
}
