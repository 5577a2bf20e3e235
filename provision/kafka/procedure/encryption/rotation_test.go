package encryption

import (
	"errors"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
)

func TestCARotation_OnePhasePerRollingRestart(t *testing.T) {
	old := certificate.Bundle(newCA(t).Certificate)
	trusted := old.RotateTo(newCA(t).Certificate)
	reissued, _ := trusted.Advance(certificate.Reissued)
	dropped, _ := reissued.Advance(certificate.Dropped)
	type bundles = []certificate.Bundle
	for _, c := range []struct {
		name         string
		to           certificate.Bundle
		was, running bundles
		want         error
	}{
		{"step 1", trusted, bundles{old}, bundles{old, old}, nil},
		{"step 2", reissued, bundles{trusted}, bundles{trusted, trusted}, nil},
		{"step 3", dropped, bundles{reissued}, bundles{reissued, reissued}, nil},
		{"step 3 resumed", dropped, bundles{dropped, reissued}, bundles{dropped, reissued}, nil},
		{"back to the old CA", trusted.RotateTo(string(old)), bundles{trusted}, bundles{trusted, trusted}, nil},
		{"another CA after step 2", reissued.RotateTo(newCA(t).Certificate), nil, bundles{reissued, reissued}, nil},
		{"state lost in step 1", trusted, nil, bundles{trusted, old}, nil},
		{"state lost in step 2", reissued, nil, bundles{reissued, trusted}, nil},
		{"state lost in step 3", reissued, nil, bundles{dropped, reissued}, nil},
		{"step 2 before all trust the new CA", reissued, bundles{trusted, old}, bundles{trusted, old}, errPhaseUnfinished},
		{"step 3 before all have restarted", dropped, bundles{reissued, trusted}, bundles{reissued, trusted}, errPhaseUnfinished},
		{"state restored from step 1", trusted, bundles{trusted}, bundles{dropped, dropped}, errUnknownCA},
	} {
		t.Run(c.name, func(t *testing.T) {
			e, now := Encryption{Spec: kafkatest.Secured(string(c.to))}, map[string]kafka.Login{}
			for _, b := range c.was {
				e.Previous = append(e.Previous, kafkatest.Secured(string(b)))
			}
			tls := map[string]*kafka.TLS{}
			for i, b := range c.running {
				machine := e.Spec.Brokers[i].Machine
				tls[machine] = &kafka.TLS{AuthorityMark: certificate.ShortFingerprint(string(b))}
				now[machine] = kafka.Login{TLS: tls[machine], Security: e.Spec.Security}
			}
			steps, err := e.planStages(now)
			if err == nil && len(steps) == 0 {
				steps, err = e.tlsSteps(tls)
			}
			if len(steps) > 0 || !errors.Is(err, c.want) {
				t.Errorf("got %d extra steps and error %v, want none and %v", len(steps), err, c.want)
			}
		})
	}
}
